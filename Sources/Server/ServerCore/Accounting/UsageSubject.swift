import AviaryJute
import AviaryRecords

// What a row of the accounting is about, and how a request tells it.

/// The tables of the accounting.
package enum UsageView: String, CaseIterable, Sendable {
    /// By the application, login or certificate of the client; without one, by its address.
    case application
    /// By the address of the client.
    case client
    /// By the address and port of the client.
    case connection
    /// By the znode of the request.
    case path
    /// By the znode whose changes notify clients.
    case watch
    /// By the kind of request.
    case kind
}

/// A client, a znode or a kind of request.
enum UsageSubject: Hashable, Sendable {
    /// A client's address, 4 or 16 bytes.
    case client([UInt8])
    case connection([UInt8], port: UInt16)
    /// The session of a client that is connected to another server.
    case session(SessionID)
    case application(String)
    case path(Path)
    case kind(OpCode)
    /// A kind of request, and its znode if it has one.
    case request(OpCode, Path?)
}

extension Connection {
    var usageApplication: UsageSubject { name.map(UsageSubject.application) ?? usageClient }
    var usageClient: UsageSubject { .client(address) }
    var usageSubject: UsageSubject { .connection(address, port: port) }
}

extension OpCode {
    /// The most bytes of a path that the accounting keeps.
    private static let pathSizeMax = 1000

    /// Returns the path of a request of this type, or the first one if it has several.
    ///
    /// `body` is the request without its header. Returns nil if the request has no path, or a very long
    /// one.
    func path(in body: RawSpan) -> Path? {
        var reader = JuteReader(body)
        switch ordinary {
        case .create, .create2, .createContainer, .createTTL, .delete, .exists, .getData, .setData,
            .getACL, .setACL, .getChildren, .getChildren2, .sync, .addWatch, .checkWatches,
            .removeWatches, .getAllChildrenNumber:
            break
        case .multi, .multiRead: guard (try? MultiHeader(from: &reader)) != nil else { return nil }
        default: return nil
        }
        guard let span = try? reader.readBufferSpan(), span.byteCount <= OpCode.pathSizeMax else {
            return nil
        }
        return Path(Array(copying: span))
    }

    /// The name of the request in the client libraries.
    package var name: String {
        switch ordinary {
        case .create, .create2: "create"
        case .createContainer: "createContainer"
        case .createTTL: "createTTL"
        case .delete, .deleteContainer: "delete"
        case .exists: "exists"
        case .getData: "getData"
        case .setData: "setData"
        case .getACL: "getACL"
        case .setACL: "setACL"
        case .getChildren, .getChildren2: "getChildren"
        case .sync: "sync"
        case .ping: "ping"
        case .check: "check"
        case .multi: "multi"
        case .multiRead: "multiRead"
        case .reconfig: "reconfig"
        case .addWatch: "addWatch"
        case .checkWatches: "checkWatches"
        case .removeWatches: "removeWatches"
        case .setWatches, .setWatches2: "setWatches"
        case .auth, .sasl: "auth"
        case .getEphemerals: "getEphemerals"
        case .getAllChildrenNumber: "getAllChildrenNumber"
        case .whoAmI: "whoAmI"
        case .createSession: "connect"
        case .closeSession: "close"
        default: FourLetterWords.Word(rawValue: rawValue)?.name ?? "unknown \(rawValue)"
        }
    }
}

extension TransactionBody {
    /// The path that the transaction changes, or the first one if it changes several.
    ///
    /// A new znode counts by the path in its request: those of a queue all have different names.
    var changedPath: Path? {
        switch self {
        case .delete(let path, _), .setData(let path, _, _), .setACL(let path, _, _): path
        case .multi(let bodies): bodies.first?.changedPath
        default: nil
        }
    }
}
