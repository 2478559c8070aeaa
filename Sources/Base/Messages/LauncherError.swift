/// The error of an operation on an ensemble: what happened, and what to type next.
package struct LauncherError: Error, CustomStringConvertible, Sendable {
    /// The kind of failure, which determines the exit code.
    package enum Kind: Sendable {
        /// The operation was tried, and failed.
        case failed
        /// The command names something that does not exist.
        case misused
        /// The spec or a file of the ensemble is wrong.
        case wrong
        /// There is no such ensemble, or it has no quorum.
        case unreachable
    }

    /// The kind of failure.
    package let kind: Kind
    /// The text for people.
    package let description: String

    /// Returns the same error with another sentence, which begins with the period of the previous
    /// one.
    package func adding(_ text: String) -> LauncherError {
        let isEnded = !text.isEmpty && description.hasSuffix(".")
        return LauncherError(kind, description + (isEnded ? text.dropFirst() : text[...]))
    }
    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }

    /// Creates an error for an operation that was tried and failed.
    package init(_ description: String) { self.init(.failed, description) }
}
