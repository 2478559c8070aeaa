import NIOCore
import SystemCalls

extension Channel {
    /// How long ago the last bytes came from the other side, in milliseconds; nil if the system does not
    /// tell.
    ///
    /// The system knows this also of bytes that were not read yet.
    var silentMilliseconds: Int64? {
        let found = try? pipeline.syncOperations.withUnsafeTransportIfAvailable(
            of: NIOBSDSocket.Handle.self
        ) { StreamSocket.silentMilliseconds(of: $0) }
        return found ?? nil
    }
}
