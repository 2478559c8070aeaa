// Notes for the operator about the servers of a takeover.

/// Notes in their order; the same note about several servers is there once.
struct ServerNotes {
    private var notes: [(text: String, ids: [Int])] = []

    mutating func add(_ texts: [String], about id: Int) {
        for text in texts {
            if let index = notes.firstIndex(where: { $0.text == text }) {
                notes[index].ids.append(id)
            } else {
                notes.append((text, [id]))
            }
        }
    }

    var lines: [String] { notes.map { ServerNotes.line($0.text, about: $0.ids) } }

    static func line(_ text: String, about ids: [Int]) -> String {
        "server \(ids.map(String.init).joined(separator: ", ")): \(text)"
    }
}
