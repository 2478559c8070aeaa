public import AviaryJute

// The headers of all frames, and the bodies of the handshake, which has no header.

/// The first frame of a client, which asks for a new session or continues one.
public struct ConnectRequest: Equatable, Sendable {
    /// The version of the client protocol; always 0.
    public var protocolVersion: Int32
    /// The highest zxid that the client has seen.
    ///
    /// A server with less history must refuse the client.
    public var lastZxidSeen: Zxid
    /// The requested session timeout, in milliseconds.
    public var timeout: Int32
    /// The session to continue; `.none` for a new one.
    public var session: SessionID
    /// The password of the session.
    public var password: [UInt8]?
    /// Whether the client accepts a read-only server; nil from clients that are too old for the
    /// question.
    public var readOnly: Bool?

    /// Makes a request for a session.
    public init(
        protocolVersion: Int32 = 0, lastZxidSeen: Zxid, timeout: Int32, session: SessionID,
        password: [UInt8]?, readOnly: Bool?
    ) {
        self.protocolVersion = protocolVersion
        self.lastZxidSeen = lastZxidSeen
        self.timeout = timeout
        self.session = session
        self.password = password
        self.readOnly = readOnly
    }

    /// Reads the frame.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.protocolVersion = try reader.readInt32()
        self.lastZxidSeen = Zxid(try reader.readInt64())
        self.timeout = try reader.readInt32()
        self.session = SessionID(try reader.readInt64())
        self.password = try reader.readBuffer()
        self.readOnly = reader.remaining > 0 ? try reader.readBool() : nil
    }

    /// Writes the frame.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt32(protocolVersion)
        writer.writeInt64(lastZxidSeen.rawValue)
        writer.writeInt32(timeout)
        writer.writeInt64(session.rawValue)
        writer.writeBuffer(password)
        if let readOnly { writer.writeBool(readOnly) }
    }
}

/// The server's answer to a `ConnectRequest`.
public struct ConnectResponse: Equatable, Sendable {
    /// The version of the client protocol; always 0.
    public var protocolVersion: Int32
    /// The timeout of the session, in milliseconds; 0 if the session has expired.
    public var timeout: Int32
    /// The id of the session.
    public var session: SessionID
    /// The password of the session.
    public var password: [UInt8]?
    /// Whether the server is read-only; nil for clients that are too old for the answer.
    public var readOnly: Bool?

    /// Makes an answer to a request for a session.
    public init(
        protocolVersion: Int32 = 0, timeout: Int32, session: SessionID, password: [UInt8]?,
        readOnly: Bool?
    ) {
        self.protocolVersion = protocolVersion
        self.timeout = timeout
        self.session = session
        self.password = password
        self.readOnly = readOnly
    }

    /// Reads the frame.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.protocolVersion = try reader.readInt32()
        self.timeout = try reader.readInt32()
        self.session = SessionID(try reader.readInt64())
        self.password = try reader.readBuffer()
        self.readOnly = reader.remaining > 0 ? try reader.readBool() : nil
    }

    /// Writes the frame.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt32(protocolVersion)
        writer.writeInt32(timeout)
        writer.writeInt64(session.rawValue)
        writer.writeBuffer(password)
        if let readOnly { writer.writeBool(readOnly) }
    }
}

/// The header of every request after the first: 8 bytes.
public struct RequestHeader: Equatable, Sendable {
    /// The number of the request, which the reply repeats.
    public var xid: Xid
    /// The type of the request.
    public var type: OpCode

    /// Makes a header.
    public init(xid: Xid, type: OpCode) {
        self.xid = xid
        self.type = type
    }

    /// Reads the header.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.xid = Xid(try reader.readInt32())
        self.type = OpCode(rawValue: try reader.readInt32())
    }

    /// Writes the header.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt32(xid.rawValue)
        writer.writeInt32(type.rawValue)
    }
}

/// The header of every reply and notification: 16 bytes.
public struct ReplyHeader: Equatable, Sendable {
    /// The number of the request, or a negative number such as `Xid.notification`.
    public var xid: Xid
    /// The last transaction that the server had applied when it answered.
    public var zxid: Zxid
    /// The result of the request.
    public var error: ErrorCode

    /// Makes a header.
    public init(xid: Xid, zxid: Zxid, error: ErrorCode) {
        self.xid = xid
        self.zxid = zxid
        self.error = error
    }

    /// Reads the header.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.xid = Xid(try reader.readInt32())
        self.zxid = Zxid(try reader.readInt64())
        self.error = ErrorCode(rawValue: try reader.readInt32())
    }

    /// Writes the header.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt32(xid.rawValue)
        writer.writeInt64(zxid.rawValue)
        writer.writeInt32(error.rawValue)
    }
}

/// The body of a watch notification.
public struct WatcherEvent: Equatable, Sendable {
    /// The type of the event: 1 created, 2 deleted, 3 data changed, 4 children changed.
    public var type: Int32
    /// The state of the connection: always 3, which means connected.
    public var state: Int32
    /// The path of the znode.
    public var path: Path

    /// Makes a notification about `path`.
    public init(type: Int32, state: Int32 = 3, path: Path) {
        self.type = type
        self.state = state
        self.path = path
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.type = try reader.readInt32()
        self.state = try reader.readInt32()
        self.path = try reader.readPath()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt32(type)
        writer.writeInt32(state)
        writer.writeBuffer(path.bytes)
    }
}

/// The body of a request that adds credentials to a connection.
public struct AuthPacket: Equatable, Sendable {
    /// A number without meaning; always 0.
    public var type: Int32
    /// The scheme of the credentials; nil for null.
    public var scheme: ByteString?
    /// The credentials in the form of the scheme, such as `user:password` for `digest`.
    public var auth: [UInt8]?

    /// Makes a request to add credentials of `scheme`.
    public init(scheme: ByteString, auth: [UInt8]) {
        self.type = 0
        self.scheme = scheme
        self.auth = auth
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.type = try reader.readInt32()
        self.scheme = try reader.readString()
        self.auth = try reader.readBuffer()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt32(type)
        writer.writeString(scheme)
        writer.writeBuffer(auth)
    }
}
