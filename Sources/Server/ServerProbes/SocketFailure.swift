import NIOCore
import SystemCalls

extension Error {
    /// The reason of a socket error in the words of the system, without function names.
    package var inWords: String {
        guard let failure = self as? IOError else { return "\(self)" }
        return SystemError(failure.errnoCode).description
    }
}
