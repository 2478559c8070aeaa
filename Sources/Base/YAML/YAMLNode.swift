// A YAML document as a tree. Every node knows its position in the text.

/// A value in a document, with its position counted from 1.
package struct YAMLNode: Equatable, Sendable {
    /// The content of a node.
    package enum Content: Equatable, Sendable {
        /// Text.
        ///
        /// Plain text can also mean a number or a keyword, quoted text cannot.
        case scalar(String, isPlain: Bool)
        /// A list.
        case sequence([YAMLNode])
        /// Keys and values in the order of the file, with merge keys resolved.
        case mapping([YAMLEntry])
    }
    package var content: Content
    /// The line of the first character.
    package var line: Int
    /// The column of the first character, in Unicode scalars.
    package var column: Int
}

/// A key of a mapping and its value.
package struct YAMLEntry: Equatable, Sendable {
    package var key: String
    /// The line of the key.
    package var line: Int
    /// The column of the key.
    package var column: Int
    package var value: YAMLNode
}

/// The reason why a text is not an accepted document.
package struct YAMLError: Error, Equatable, Sendable {
    /// The message for the user.
    package var message: String
    /// The line, counted from 1.
    package var line: Int
    /// The column, counted from 1.
    package var column: Int
}

/// The limits of a document.
///
/// A spec that a user has written stays far below them; a malicious document may not.
package enum YAMLLimits {
    /// The most bytes of text.
    package static let bytes = 1 << 20
    /// The most levels of nesting.
    package static let depth = 100
    /// The most nodes, after every alias has been replaced by its value.
    package static let nodes = 20_000
    /// The most bytes of all scalars, after the same replacement.
    package static let expandedBytes = 4 << 20
}
