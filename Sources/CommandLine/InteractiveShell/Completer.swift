import AviaryClient
import AviaryJute
import AviaryRecords

/// Completes the word that a user types: a command at the start of a line, then its options, its
/// words, or a path.
struct Completer: Sendable {
    /// The maximum number of names offered for one word; a znode may have a million children.
    static let offersMax = 500

    let session: (any ShellSession)?

    /// Returns the words that can replace the last word of `line`, sorted.
    func offers(for line: String) async -> [String] {
        var words = line.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        let word = words.popLast() ?? ""
        words.removeAll(where: \.isEmpty)
        guard let name = words.first else {
            return Completer.choose(CommandTable.commands.map(\.name), word)
        }
        if word.hasPrefix("/") { return await paths(word) }
        guard let command = CommandTable.command(name) else { return [] }
        let rules = command.options
        if let last = rules.first(where: { "-\($0.name)" == words.last }), last.takesValue {
            return Completer.choose(last.choices, word)
        }
        if word.hasPrefix("-") {
            return Completer.choose(
                rules.map { "-\($0.name)" }.filter { !words.contains($0) }, word)
        }
        guard command.choices.isEmpty else { return Completer.choose(command.choices, word) }
        return word.isEmpty && command.usage.contains("path") ? ["/"] : []
    }

    private static func choose(_ names: [String], _ beginning: String) -> [String] {
        names.filter { $0.hasPrefix(beginning) }.sorted()
    }

    private func paths(_ word: String) async -> [String] {
        guard let slash = word.lastIndex(of: "/"), let session, session.current.state.isConnected
        else { return [] }
        let parent = slash == word.startIndex ? Path.root : Path(word[..<slash])
        guard let response = try? await session.getChildren(parent, watch: .none) else { return [] }
        let beginning = Array(word[word.index(after: slash)...].utf8)
        let names = response.children.filter { $0.bytes.starts(with: beginning) }.sorted()
        return names.prefix(Self.offersMax).map { parent.appending($0).description }
    }

    /// Returns the longest common prefix of all offers.
    static func commonBeginning(_ offers: [String]) -> String {
        guard var common = offers.first.map({ Substring($0) }) else { return "" }
        for offer in offers.dropFirst() {
            while !offer.hasPrefix(common) { common = common.dropLast() }
        }
        return String(common)
    }
}
