// Keeps other code from the files of the launcher's state.

import Testing

@Test func `only the store touches the launcher's state`() throws {
    let names =
        #"launcher|wanted|begun|former|leftovers|successors|restoring|copies|held-|recovery-key|"#
        + #"identity\.\w+|tls/ca\.json|tls/issued\.json|repairs\.json|state\.json"#
    let path = try Regex(#"(" ?|\))/(\#(names))(?![\w-]| is)"#)
    let shown = try Regex(
        #"(File|Files|fileSystem)\.\w+\(.*(identity|credential|authority|removed)Path"#)
    for file in Project.sources where !file.path.contains("/Ensembles/State/") {
        for (number, line) in file.lines.enumerated() {
            let isPath =
                line.contains("ath")
                && (line.contains("/") && line.contains(path)
                    || line.contains("older.") && line.contains(shown))
            if isPath || line.hasPrefix("extension EnsembleFolder") {
                Issue.record(
                    "\(file.path):\(number + 1): use StateStore; an EnsembleFolder is only a path")
            }
        }
    }
}
