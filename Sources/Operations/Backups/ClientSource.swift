import Formats
internal import ServerProbes
package import Storage

/// Where a server tells what it has recorded of its clients.
package struct ClientSource: Sendable {
    /// The place of the records.
    package enum Place: Sendable {
        /// A data directory.
        case directory(String, any FileSystem)
        /// An AdminServer, with the `user:password` of its administrator.
        case administration(host: String, port: Int, authentication: String)
    }

    /// The id of the server.
    package let server: Int
    /// The place of its records.
    package let place: Place

    /// Names the place of a server's records.
    package init(server: Int, _ place: Place) {
        self.server = server
        self.place = place
    }

    /// Reads what a server has added since the last time.
    struct Reader {
        /// The most answers of a server in a row.
        private static let answersMax = 16

        private var tail: ClientRecordTail
        /// The number of the next record of an AdminServer; 0 before the first answer.
        private var next = 0
        /// Records from before this time are known, in milliseconds since 1970.
        private let latest: Int64

        init(after latest: Int64) {
            self.latest = latest
            tail = ClientRecordTail(after: latest)
        }

        /// Passes new records to `take`, some at a time.
        mutating func read(
            _ source: ClientSource, _ take: ([ClientRecord]) throws(StorageError) -> Void
        ) throws(StorageError) {
            switch source.place {
            case .directory(let path, let fileSystem): try tail.read(path, of: fileSystem, take)
            case .administration(let host, let port, let authentication):
                let place = ProbeAddress(host: host, port: port)
                for _ in 0..<Reader.answersMax {
                    let answer = Probe.command(
                        "connections?records=\(next)", [place], authentication: authentication)
                    guard let found = Reader.records(answer.first ?? nil), found.next != next else {
                        return
                    }
                    // The first answer repeats the open connections.
                    try take(next == 0 ? found.records.filter { $0.time >= latest } : found.records)
                    next = found.next
                }
            }
        }

        /// Returns the records in an answer; nil if the server tells none.
        static func records(_ answer: JSONValue?) -> (records: [ClientRecord], next: Int)? {
            guard let lines = answer?["client_records"],
                let next = answer?["next_client_record"]?.integer
            else { return nil }
            let records = lines.elements.compactMap { line in
                line.string.flatMap { ClientRecord(line: Array($0.utf8)[...]) }
            }
            return (records, next)
        }
    }
}
