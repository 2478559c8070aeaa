/// An error for the user: a code, and a message that says what happened and what to type next.
package struct LauncherError: Error, CustomStringConvertible, Sendable {
    /// The kind of failure, which determines the exit code.
    package enum Code: Sendable {
        /// The operation was tried, and failed.
        case failed
        /// The command names something that does not exist, or its options contradict each other.
        case misused
        /// The spec or another file is wrong.
        case wrong
        /// The input lacks something that only a server can tell that does not answer now.
        case unanswered
        /// There is no such ensemble, or it has no quorum.
        case unreachable
        /// A signal has ended the operation; the same command continues it.
        case interrupted
    }

    package let code: Code
    package let message: Message

    package init(_ code: Code, _ message: Message) {
        self.code = code
        self.message = message
    }

    package init(_ code: Code, _ text: String) { self.init(code, Message(text)) }

    /// Creates an error for an operation that was tried and failed.
    package init(_ message: Message) { self.init(.failed, message) }

    package init(_ text: String) { self.init(.failed, Message(text)) }

    /// The commands that the message proposes.
    package var remedies: [Remedy] { message.remedies }

    package func adding(_ text: String) -> LauncherError {
        let isEnded = !text.isEmpty && description.hasSuffix(".")
        return LauncherError(code, message ++ Message(isEnded ? String(text.dropFirst()) : text))
    }

    package var description: String { message.plainText }
}
