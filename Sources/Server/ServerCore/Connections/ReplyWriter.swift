import AviaryJute
import AviaryRecords

// The frames that are sent to clients.

extension JuteWriter {
    /// Begins a reply and returns its start.
    ///
    /// `endFrame` completes it.
    mutating func beginReply(_ xid: Xid, zxid: Zxid, _ code: ErrorCode) -> Int {
        let start = beginFrame()
        writeInt32(xid.rawValue)
        writeInt64(zxid.rawValue)
        writeInt32(code.rawValue)
        return start
    }

    /// Writes a reply that has only a header.
    mutating func writeReply(_ xid: Xid, zxid: Zxid, _ code: ErrorCode) {
        endFrame(beginReply(xid, zxid: zxid, code))
    }

    /// Writes a watch notification.
    ///
    /// The only state that is ever sent is 3, connected.
    mutating func writeNotification(type: Int32, path: Path, zxid: Zxid) {
        let start = beginReply(.notification, zxid: zxid, .ok)
        writeInt32(type)
        writeInt32(3)
        writeBuffer(path.bytes)
        endFrame(start)
    }

    /// Writes the answer to a connect request.
    ///
    /// A `timeout` of 0 tells the client that the session has expired.
    mutating func writeConnectResponse(
        version: Int32, timeout: Int32, session: SessionID, password: [UInt8], isReadOnly: Bool?
    ) {
        let start = beginFrame()
        writeInt32(version)
        writeInt32(timeout)
        writeInt64(session.rawValue)
        writeBuffer(password)
        if let isReadOnly { writeBool(isReadOnly) }
        endFrame(start)
    }
}
