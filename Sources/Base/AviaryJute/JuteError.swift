/// The reasons why bytes cannot be read as a Jute value.
///
/// The error is always in the received bytes. Decoders throw it and never trap.
public enum JuteError: Error, Equatable, Sendable {
    /// The value needs more bytes than there are.
    case truncated
    /// A length is beyond the limit, or negative and not -1, which stands for null.
    case unreasonableLength(Int)
    /// The encoding is correct, but the record does not allow the value.
    case invalidValue
}
