import NIOCore
import SystemCalls

extension Channel {
    /// How long ago the last bytes came from the other side, in milliseconds; nil if the system does not
    /// tell.
    ///
    /// The system knows this also of bytes that were not read yet.
    var silentMilliseconds: Int64? {
        descriptor.flatMap { StreamSocket.silentMilliseconds(of: $0) }
    }

    /// The socket of an open channel; nil if it has none.
    var descriptor: CInt? {
        try? pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
            $0
        }
    }
}
