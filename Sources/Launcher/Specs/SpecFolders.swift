import YAML

/// The folders from which the paths in a spec start, so that a team can share the file.
package struct SpecFolders: Sendable {
    private let spec: String
    private let home: String?

    /// Both paths are absolute: the folder of the spec file, and the user's home.
    package init(spec: String, home: String?) { (self.spec, self.home) = (spec, home) }

    /// Returns the absolute form of a path that begins with `~/`, or is relative to the spec.
    func absolute(_ path: String) -> String? {
        var whole = "\(spec)/\(path)"
        if path.hasPrefix("~") {
            guard let home, home.hasPrefix("/"), path.hasPrefix("~/") else { return nil }
            whole = home + path.dropFirst()
        }
        var names: [Substring] = []
        for name in whole.split(separator: "/") where name != "." {
            if name == ".." { _ = names.popLast() } else { names.append(name) }
        }
        return "/" + names.joined(separator: "/")
    }
}

extension SpecReader {
    /// Reads a folder as an absolute path, which does not depend on the working directory of a server.
    ///
    /// `isHere`: the folder is on the machine that reads the spec.
    mutating func folder(_ node: YAMLNode?, _ what: String, isHere: Bool) -> String? {
        guard let node, let path = text(node, what) else { return nil }
        if path.hasPrefix("/") { return path }
        guard isHere, let folders, !path.isEmpty else {
            note("\(what) must begin with /" + (isHere ? "" : ": it is on another host"), at: node)
            return nil
        }
        let isWord = ["true", "false", "on", "off", "yes", "no", "none", "auto"].contains(
            path.lowercased())
        guard !isWord, !path.prefix(while: { $0 != "/" }).contains(":") else {
            note(
                "\(what) must be a folder of this machine, such as ./data. For none, remove the key",
                at: node)
            return nil
        }
        guard !path.hasPrefix("$"), let absolute = folders.absolute(path) else {
            note("\(what) must begin with / or ~/, or be relative to the spec", at: node)
            return nil
        }
        return absolute
    }
}
