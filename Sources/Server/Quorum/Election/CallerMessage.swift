import AviaryJute
import AviaryRecords

/// A frame of the `CallerCheck`; no other frame of the election port has its size.
struct CallerMessage {
    enum Kind: Int32 {
        /// Asks for the token.
        case question = 1
        case answer
        /// Another process with the receiver's id answers at its address.
        case refusedAsCopy
        /// No process with the receiver's id answers at its address.
        case refusedAsUnreachable
    }

    private static let size = 20

    let kind: Kind
    /// The sender.
    let server: ServerID
    /// A random number that the sender has drawn at its start.
    let token: Int64

    init?(payload: [UInt8]) {
        guard payload.count == CallerMessage.size else { return nil }
        var reader = JuteReader(payload.rawSpan)
        guard let number = try? reader.readInt32(), let kind = Kind(rawValue: number),
            let server = try? reader.readInt64(), let token = try? reader.readInt64()
        else { return nil }
        (self.kind, self.server, self.token) = (kind, ServerID(server), token)
    }
}

extension PeerContext {
    mutating func send(_ kind: CallerMessage.Kind, on link: LinkID) {
        let (server, token) = (settings.myID, Int64(bitPattern: settings.token))
        let frame = FrameStream.frame {
            $0.writeInt32(kind.rawValue)
            $0.writeInt64(server.rawValue)
            $0.writeInt64(token)
        }
        effects.add(.electionSend(link, frame))
    }

    /// The first bytes of this server's calls.
    var greeting: [UInt8] {
        let hasAll = settings.greetsWithAllAddresses
        var greeting = ElectionGreeting(
            server: settings.myID, addresses: hasAll ? ownElection : Array(ownElection.prefix(1)))
        if settings.verifiesPeers { greeting.offerCheck() }
        return JuteWriter.bytes(capacity: 64) {
            greeting.write(
                to: &$0, version: hasAll ? ElectionGreeting.version2 : ElectionGreeting.version1)
        }
    }
}

extension ElectionGreeting {
    /// The address in the greeting of a call that only asks for the token.
    static let probeAddress: ByteString = "?"

    /// Whether the caller reads a `CallerMessage`: its last port then has a leading zero.
    ///
    /// A greeting has no spare field. Apache ZooKeeper and earlier releases read the same port.
    var offersCheck: Bool {
        let port = address.bytes.split(separator: UInt8(ascii: ":")).last ?? []
        return port.count > 1 && port.first == UInt8(ascii: "0")
    }

    fileprivate mutating func offerCheck() {
        var text = Array(address.bytes)
        guard text.count < ElectionGreeting.addressSizeMax,
            let colon = text.lastIndex(of: UInt8(ascii: ":"))
        else { return }
        text.insert(UInt8(ascii: "0"), at: colon + 1)
        address = ByteString(text)
    }
}
