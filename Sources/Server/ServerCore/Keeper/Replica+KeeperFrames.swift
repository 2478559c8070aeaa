import AviaryJute
import AviaryRecords
import Configuration

// How a connection gets Keeper's dialect, and which frames it may send then.

extension Replica {
    /// The most bytes of a multiRead in Keeper's dialect.
    var keeperRequestSizeMax: Int { max(keeperReplySizeMax / 4, settings.keys.requestSizeMax) }

    /// The most bytes of its reply: a replica of ClickHouse reads its whole queue at once.
    var keeperReplySizeMax: Int { max(Connection.outputMax, settings.outputMaxOfAll) }

    /// Returns the true length of a handshake: ClickHouse does not count the flags after its version.
    func handshakeLength(_ length: Int, _ reader: borrowing JuteReader, _ connection: Connection)
        -> Int
    {
        var ahead = copy reader
        guard settings.keys.hasKeeperExtensions, (44...47).contains(length),
            let version = try? ahead.readInt32(),
            case let count = KeeperFraming.flagCount(ofVersion: version), count > 0
        else { return length }
        connection.framing = KeeperFraming()
        return length <= 45 ? length + count : length
    }

    /// Reads a handshake; returns nil if the server cannot speak with this client.
    func readHandshake(_ reader: inout JuteReader, _ connection: Connection) -> ConnectRequest? {
        guard let framing = connection.framing else { return try? ConnectRequest(from: &reader) }
        let request = try? framing.readHandshake(&reader)
        // ClickHouse then connects again without compression.
        return framing.wantsCompression ? nil : request
    }

    /// Chooses the dialect by the first request.
    @inline(never)
    func chooseDialect(_ type: OpCode, _ reader: borrowing JuteReader, _ connection: Connection) {
        guard type != .auth, type != .sasl, type != .ping else { return }
        var ahead = copy reader
        let isKeeper =
            settings.keys.hasKeeperExtensions && type == .getData
            && (try? ahead.readPath()) == KeeperFlag.path
        connection.dialect = isKeeper ? .keeper : .apache
        if isKeeper, connection.framing == nil { connection.framing = KeeperFraming() }
    }

    func logRefusal(of size: Int, _ type: OpCode, _ connection: Connection) {
        let limit =
            type == .multiRead
            ? "\(keeperRequestSizeMax). \(KeeperLimits.remedy)"
            : "\(settings.keys.requestSizeMax) (jute.maxbuffer)"
        log(.warning, "request size", of: connection.address) {
            "Refusing a request of /\($0) with \(size) bytes: the limit is \(limit)"
        }
    }

    /// Skips to the next frame that the server may take; returns false if it has not arrived yet.
    ///
    /// In Keeper's dialect a request that is too large gets an error, because ClickHouse loses its
    /// session with its connection.
    @inline(never)
    func skipToFrame(_ reader: inout JuteReader, _ framing: KeeperFraming, _ connection: Connection)
        -> Bool
    {
        do throws(JuteError) {
            while connection.isOpen, try framing.skipToFrame(&reader) {
                var ahead = copy reader
                guard connection.dialect == .keeper, let length = try? ahead.readInt32(),
                    length > max(12, settings.keys.requestSizeMax)
                else { return true }
                guard ahead.remaining >= 8 + framing.xidPadding else { return false }
                try ahead.skip(4 + framing.xidPadding)
                let type = OpCode(rawValue: try ahead.readInt32())
                // The refusal of a multi needs the number of its operations.
                if type == .multiRead || type == .multi, length <= keeperRequestSizeMax {
                    return true
                }
                try reader.skip(4)
                let header = try framing.readHeader(&reader)
                framing.discardCount = Int(length) - 8 - framing.xidPadding
                logRefusal(of: Int(length), type, connection)
                load.frameSize = 0
                refuse(header.xid, header.type, with: .badArguments, connection)
                if connection.isPaused { break }
            }
        } catch {
            logClosing(connection, "tracing context", "its tracing context has no end")
            close(connection)
        }
        return false
    }
}
