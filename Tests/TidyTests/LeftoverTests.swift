// Finds forgotten notes and forbidden calls in the sources.

import Testing

/// A text that sources must not contain, the alternative, and the files with a good reason for it.
private struct Ban: Sendable {
    var words: String
    var instead: String
    var except: Set<String> = []
}

// Each text is written in two parts, so that a search for it does not find this file.
private let bans = [
    Ban(words: "TO" + "DO", instead: "do it, or open an issue and name it"),
    Ban(words: "FIX" + "ME", instead: "fix it, or open an issue and name it"),
    Ban(words: "XX" + "X", instead: "explain in a sentence what is unusual, and why"),
    Ban(
        words: "fatal" + "Error(",
        instead: "return an error for a peer's mistake, use preconditionFailure for our own bug",
        except: ["Sources/Server/Tree/Memory.swift"]),  // Without memory no error can be reported.
    Ban(words: "try" + "!", instead: "throw the error on, or catch it where it can be reported"),
    Ban(words: "as" + "! ", instead: "use an enum with the cases, or `as?` with an error"),
    Ban(
        words: "Task" + ".sleep",
        instead: "wait for the condition itself, or take the time as an argument"),
    Ban(
        words: "DispatchQueue" + ".global",
        instead: "use a serial queue: the global ones have one thread for each processor, and a "
            + "blocked thread holds up signals, timers and tasks for up to a second"),
    Ban(words: "Date" + "()", instead: "take the time as an argument"),
    Ban(
        words: "SystemRandom" + "NumberGenerator",
        instead: "take the seeded generator as an argument"),
]

@Test(arguments: bans.indices)
func `sources contain no forgotten notes and no forbidden calls`(index: Int) {
    let ban = bans[index]
    for file in Project.sources where !ban.except.contains(file.path) {
        for (number, line) in file.lines.enumerated() where line.contains(ban.words) {
            // `\uXXXX` is the name of an escape sequence.
            if ban.words.count == 3, line.contains("u" + ban.words) { continue }
            Issue.record("\(file.path):\(number + 1): \(ban.words): \(ban.instead)")
        }
    }
}

@Test func `every file begins with a comment about its purpose`() {
    for file in Project.sources {
        // The comment is above the imports or above the first declaration.
        let opening = file.lines.prefix(20).contains {
            $0.hasPrefix("//") || $0.drop(while: { $0 == " " }).hasPrefix("///")
        }
        if !opening { Issue.record("\(file.path): begin with a comment about its purpose") }
    }
}

@Test func `no source escapes by characters, which an accent can hide`() {
    let calls = ["'", #"\""#, #"\\"#, "%", "$"].map { ".replacing(\"\($0)\"," }
    for file in Project.sources where file.path.hasPrefix("Sources/") {
        for (number, line) in file.lines.enumerated() where calls.contains(where: line.contains) {
            Issue.record("\(file.path):\(number + 1): use `escaping`")
        }
    }
}
