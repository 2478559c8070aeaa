// Reads all Swift files of the project for the tidy tests. Paths start at the place of this file.

import Foundation

/// One Swift file.
struct SourceFile: Sendable {
    /// The path in the project, such as `Sources/Tree/DataTree.swift`.
    var path: String
    var lines: [Substring]

    /// The target of the file: the part of its path after the group.
    var target: String { path.split(separator: "/").dropFirst(2).first.map(String.init) ?? "" }

    /// The names of the imported modules, with the number of the line.
    var imports: [(module: String, line: Int)] {
        lines.enumerated().compactMap { index, line in
            var words = line.split(separator: " ")[...]
            while let first = words.first, first.hasPrefix("@") || accessLevels.contains(first) {
                words.removeFirst()
            }
            guard words.popFirst() == "import", var module = words.popFirst() else { return nil }
            if importKinds.contains(module), let next = words.popFirst() { module = next }
            return (module.split(separator: ".").first.map(String.init) ?? "", index + 1)
        }
    }
}

private let accessLevels: Set<Substring> = [
    "public", "package", "internal", "private", "fileprivate",
]
private let importKinds: Set<Substring> = ["struct", "class", "enum", "protocol", "func", "var"]

/// The project's own Swift files.
enum Project {
    static let top = URL(fileURLWithPath: #filePath)
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    /// The targets of Package.swift with their groups, the lowest first.
    static let targets: [(group: String, name: String)] = {
        let text = try? String(
            contentsOf: top.appendingPathComponent("Package.swift"), encoding: .utf8)
        let declaration = /(?:(?:module|program)\(\s*"|path: "Sources\/)(\w+)\/(\w+)"/
        return (text ?? "").matches(of: declaration).map { (String($0.1), String($0.2)) }
    }()

    static let sources = files(in: "Sources")
    static let tests = files(in: "Tests")

    private static func files(in folder: String) -> [SourceFile] {
        let root = top.appendingPathComponent(folder)
        let found = FileManager.default.enumerator(at: root, includingPropertiesForKeys: nil)
        var files: [SourceFile] = []
        while let url = found?.nextObject() as? URL {
            guard url.pathExtension == "swift",
                let text = try? String(contentsOf: url, encoding: .utf8)
            else { continue }
            let path = String(url.path.dropFirst(top.path.count + 1))
            files.append(
                SourceFile(
                    path: path, lines: text.split(separator: "\n", omittingEmptySubsequences: false)
                ))
        }
        return files.sorted { $0.path < $1.path }
    }
}
