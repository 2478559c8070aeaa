/// A line that the user types: its characters, the cursor and the position in the history.
struct LineBuffer: Equatable {
    /// The maximum number of characters in a line; further ones are ignored.
    static let countMax = 1 << 20

    /// What the terminal must do after a key.
    enum Outcome: Equatable {
        /// Draw the line again: it may have changed.
        case edited
        /// Return the finished line.
        case submitted
        /// Complete the word before the cursor.
        case completionAsked
        /// Discard the line.
        case interrupted
        /// End the input.
        case ended
        /// Clear the screen.
        case clearingAsked
    }

    private(set) var characters: [Character] = []
    private(set) var cursor = 0
    /// The index of the shown line in the history; nil if the user types a new line.
    private var place: Int?
    private var draft: [Character] = []
    /// The text that the user searches in the history; nil if there is no search.
    private(set) var search: String?

    var text: String { String(characters) }
    /// The characters before the cursor.
    var textBeforeCursor: String { String(characters[..<cursor]) }

    /// Applies a key to the line.
    mutating func apply(_ key: Key, history: [String]) -> Outcome {
        if continueSearch(key, history) { return .edited }
        switch key {
        case .search: search = ""
        case .text(let scalar): insert(String(Character(scalar)))
        case .enter: return .submitted
        case .tab: return .completionAsked
        case .interrupt: return .interrupted
        case .endOfInput:
            if characters.isEmpty { return .ended }
            if cursor < characters.count { characters.remove(at: cursor) }
        case .clearScreen: return .clearingAsked
        case .backspace: erase(from: max(cursor - 1, 0))
        case .delete: if cursor < characters.count { characters.remove(at: cursor) }
        case .left: cursor = max(cursor - 1, 0)
        case .right: cursor = min(cursor + 1, characters.count)
        case .home: cursor = 0
        case .end: cursor = characters.count
        case .wordLeft: cursor = wordStart
        case .wordRight: cursor = wordEnd
        case .eraseToEnd: characters.removeSubrange(cursor...)
        case .eraseToStart: erase(from: 0)
        case .eraseWord: erase(from: wordStart)
        case .up: recall(history, step: -1)
        case .down: recall(history, step: 1)
        }
        return .edited
    }

    /// Inserts text at the cursor.
    mutating func insert(_ text: String) {
        guard characters.count < Self.countMax else { return }
        // Build the array again, because a combining mark joins the character before it.
        let before = Array(textBeforeCursor + text)
        characters = before + characters[cursor...]
        cursor = before.count
    }

    private mutating func erase(from start: Int) {
        characters.removeSubrange(start..<cursor)
        cursor = start
    }

    private var wordStart: Int {
        var place = cursor
        while place > 0, characters[place - 1] == " " { place -= 1 }
        while place > 0, characters[place - 1] != " " { place -= 1 }
        return place
    }

    private var wordEnd: Int {
        var place = cursor
        while place < characters.count, characters[place] == " " { place += 1 }
        while place < characters.count, characters[place] != " " { place += 1 }
        return place
    }

    /// Applies a key to the search in the history, from the newest line to the oldest.
    ///
    /// Returns whether the search goes on. Every other key ends it and acts on the found line.
    private mutating func continueSearch(_ key: Key, _ history: [String]) -> Bool {
        guard var text = search else { return false }
        var newest = history.count - 1
        switch key {
        case .text(let scalar):
            text.unicodeScalars.append(scalar)
            newest = place ?? newest
        case .search: newest = place.map { $0 - 1 } ?? newest
        case .backspace: text = String(text.dropLast())
        default:
            search = nil
            return false
        }
        search = text
        let found = history.prefix(max(newest + 1, 0)).lastIndex { $0.contains(text) }
        guard !text.isEmpty, let found else { return true }
        if place == nil { draft = characters }
        place = found
        characters = Array(history[found])
        cursor = characters.count
        return true
    }

    private mutating func recall(_ history: [String], step: Int) {
        let current = place ?? history.count
        let next = current + step
        guard next >= 0, next <= history.count else { return }
        if place == nil { draft = characters }
        place = next == history.count ? nil : next
        characters = place.map { Array(history[$0]) } ?? draft
        cursor = characters.count
    }

    /// Returns the part of the line that fits `width` columns, and the cursor's column in it.
    func window(width: Int) -> (text: String, column: Int) {
        guard characters.count >= width else { return (text, cursor) }
        let start = max(0, min(cursor - width + 1, characters.count - width + 1))
        let end = min(start + width - 1, characters.count)
        return (String(characters[start..<end]), cursor - start)
    }
}
