// Turns the text of a spec into a value, or reports all mistakes in it.

import YAML

/// Parses specs.
package enum SpecParser {
    static let keys = EnsembleSpec.keys.names
    static let serverKeys = ServerSpec.keys.names
    package static let portKeys = SpecForm.ports.names
    package static let runtimes = RuntimeKind.allCases.map(\.rawValue)
    package static let roles = ["participant", "observer"]

    /// Returns the problems in the order of the file, and the spec if none of them is an error.
    ///
    /// `file` is the name of the file in messages. `defaultName` is the ensemble's name if the text
    /// has none. Without `folders`, all folders in the spec must be absolute.
    package static func parse(
        _ text: String, file: String, defaultName: String, folders: SpecFolders? = nil
    ) -> (spec: EnsembleSpec?, problems: [SpecProblem]) {
        let text = TextFile.withoutMark(text)
        let mistakes = SpecMistakes(text, file: file)
        let root: YAMLNode
        do {
            if let problem = mistakes.ofWhole { return (nil, [problem]) }
            root = try YAMLParser.parse(text)
        } catch {
            return (
                nil,
                [mistakes.explaining(error.message, line: error.line, column: error.column)]
            )
        }
        var reader = SpecReader()
        reader.folders = folders
        let fields = reader.fields(root, of: "the spec", known: keys)
        _ = reader.integer(fields["version"], "version", in: 1...1)
        let named = reader.text(fields["ensemble"], "ensemble") ?? defaultName
        if !isName(named) {
            reader.note(
                "an ensemble's name has letters, digits, '.', '_' and '-' only: \(named)",
                at: fields["ensemble"] ?? root)
        }
        let runtime =
            reader.word(fields["runtime"], "runtime", of: runtimes).flatMap(RuntimeKind.init)
            ?? .process
        reader.runtime = runtime
        reader.portBase = reader.base(fields["ports"])
        let config = reader.config(fields["config"])
        var servers: [ServerSpec] = []
        if let node = fields["servers"] {
            servers = reader.servers(node, config: config)
        } else if case .mapping = root.content {
            reader.note("servers is missing. Add a line such as: servers: 3", at: root)
        }
        if runtime == .docker { SpecReader.name(&servers, in: named) }
        var spec = EnsembleSpec(name: named, runtime: runtime, config: config, servers: servers)
        spec.portBase = reader.portBase
        reader.configs = servers.map { config + $0.config }
        EnsembleSpec.keys.read(fields, into: &spec, by: &reader)
        let sorted = reader.problems.sorted { ($0.line, $0.column) < ($1.line, $1.column) }
        var isMapping = false
        if case .mapping = root.content { isMapping = true }
        let problems = mistakes.explaining(sorted, isMapping: isMapping)
        guard !problems.contains(where: { $0.severity == .error }) else { return (nil, problems) }
        if case .scalar = fields["servers"]?.content { spec.isCount = true }
        return (spec, problems)
    }

    /// Whether a spec has the key `ensemble`.
    package static func namesEnsemble(_ text: String) -> Bool {
        let root = try? YAMLParser.parse(TextFile.withoutMark(text))
        guard case .mapping(let entries)? = root?.content else { return false }
        return entries.contains { $0.key == "ensemble" }
    }

    /// Whether the text is a valid name for an ensemble, which is also the name of its folder.
    package static func isName(_ name: String) -> Bool {
        guard let first = name.utf8.first, first != UInt8(ascii: "."), name.utf8.count <= 128 else {
            return false
        }
        return name.unicodeScalars.allSatisfy {
            $0.isASCII && ($0.properties.isAlphabetic || ("0"..."9").contains($0))
                || [".", "_", "-"].contains($0)
        }
    }
}
