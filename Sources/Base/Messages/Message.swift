/// Joins two messages.
///
/// Another overload of `+` would make the compiler many times slower in every sum of string literals.
infix operator ++ : AdditionPrecedence

/// Text for the user in which each proposed command stays a value.
///
/// Write a command as `"Type: \(run: .apply, "--abandon")"`. Only the command line knows whether
/// the command must name its ensemble, so only it makes the final text.
package struct Message: Hashable, Sendable {
    private enum Part: Hashable {
        case text(String)
        case remedy(Remedy)
    }

    private var parts: [Part] = []

    /// Creates a message that proposes no command.
    package init(_ text: String) { append(.text(text)) }

    package var isEmpty: Bool { parts.isEmpty }

    /// The proposed commands, in their order.
    package var remedies: [Remedy] {
        parts.compactMap { if case .remedy(let remedy) = $0 { remedy } else { nil } }
    }

    /// Returns the text, with each remedy as `command` writes it.
    package func text(_ command: (Remedy) -> String) -> String {
        parts.map { part in
            switch part {
            case .text(let text): text
            case .remedy(let remedy): command(remedy)
            }
        }.joined()
    }

    /// The text for files and other processes: no command gets the name of an ensemble.
    package var plainText: String { text { $0.command() } }

    /// Returns the message with one more sentence; nothing changes if that is empty.
    package func followed(by sentence: Message) -> Message {
        guard !sentence.isEmpty else { return self }
        if case .text(let last)? = parts.last, last.hasSuffix(".") { return "\(self) \(sentence)" }
        return "\(self). \(sentence)"
    }

    package static func ++ (first: Message, second: Message) -> Message {
        var sum = first
        for part in second.parts { sum.append(part) }
        return sum
    }

    private mutating func append(_ part: Part) {
        guard part != .text("") else { return }
        if case .text(let new) = part, case .text(let last)? = parts.last {
            parts[parts.count - 1] = .text(last + new)
        } else {
            parts.append(part)
        }
    }
}

extension Message: ExpressibleByStringInterpolation {
    package struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var message: Message = ""

        package init(literalCapacity: Int, interpolationCount: Int) {}

        package mutating func appendLiteral(_ text: String) { message.append(.text(text)) }

        package mutating func appendInterpolation<Value>(_ value: Value) {
            switch value {
            case let part as Message: message = message ++ part
            case let remedy as Remedy: message.append(.remedy(remedy))
            case let error as LauncherError: message = message ++ error.message
            default: appendLiteral("\(value)")
            }
        }

        package mutating func appendInterpolation(
            run subcommand: Remedy.Subcommand, _ arguments: any CustomStringConvertible...
        ) {
            let words = arguments.map(\.description).filter { !$0.isEmpty }
            message.append(.remedy(Remedy(subcommand, words)))
        }
    }

    package init(stringLiteral text: String) {
        self.parts = text.isEmpty ? [] : [.text(text)]
    }

    package init(stringInterpolation: StringInterpolation) { self = stringInterpolation.message }
}

extension [Message] {
    /// Returns the messages as one, with `separator` between them.
    package func joined(separator: String) -> Message {
        dropFirst().reduce(first ?? "") { "\($0)\(separator)\($1)" }
    }
}

// A plain string would lose the remedies, so the compiler refuses these interpolations.
extension DefaultStringInterpolation {
    @available(*, deprecated, message: "make the literal a Message, or use plainText")
    package mutating func appendInterpolation(_ message: Message) {
        appendLiteral(message.plainText)
    }

    @available(*, deprecated, message: "make the literal a Message, or use description")
    package mutating func appendInterpolation(_ error: LauncherError) {
        appendLiteral(error.description)
    }

    @available(*, deprecated, message: "make the literal a Message")
    package mutating func appendInterpolation(_ remedy: Remedy) { appendLiteral(remedy.command()) }
}
