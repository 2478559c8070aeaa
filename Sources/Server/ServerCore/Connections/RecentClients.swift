import AviaryRecords
import DequeModule
import Formats
import Storage

/// The last records of clients, for a backup that asks for them over HTTP.
///
/// The file with all of them is on the disk of this server, where a backup on another host cannot read
/// it.
struct RecentClients {
    /// The most bytes of all records, and of those in one answer.
    private static let sizeMax = 2 << 20
    private static let answerSizeMax = 1 << 20

    private var records: Deque<ClientRecord> = []
    private var size = 0
    /// The number of the first record.
    private var first: Int64

    /// Begins without a record; the numbers are higher than those before a restart.
    init(now milliseconds: Int64) { first = milliseconds * 1000 }

    /// Adds the next record.
    mutating func take(_ record: ClientRecord) {
        records.append(record)
        size += record.size
        while size > RecentClients.sizeMax, let oldest = records.popFirst() {
            size -= oldest.size
            first += 1
        }
    }

    /// Returns records from a number on, and the number of the next one.
    ///
    /// `isComplete`: whether no record between the two answers is missing.
    func from(_ number: Int64) -> (records: [ClientRecord], next: Int64, isComplete: Bool) {
        let isComplete = number >= first && number <= first + Int64(records.count)
        let start = isComplete ? Int(number - first) : 0
        var found: [ClientRecord] = []
        var size = 0
        for record in records[start...] {
            size += record.size
            guard size <= RecentClients.answerSizeMax else { break }
            found.append(record)
        }
        return (found, first + Int64(start + found.count), isComplete)
    }
}

extension Replica {
    /// Returns the fields with the records from a number on: the answer to `connections?records=N`.
    ///
    /// If some of them are gone, the open connections come first. So a backup that begins now knows the
    /// clients that have been there for months.
    func recordFields(from number: Int64) -> [JSONValue.Field] {
        let (records, next, isComplete) = recentClients.from(number)
        let open =
            isComplete || !settings.recordsClients
            ? [] : clients.sorted.filter { $0.session != .none }.suffix(Replica.openCountMax)
        let begun = open.map { record(.connected, $0, at: $0.statistics.establishedAt) }
        return [
            JSONValue.Field(
                "client_records",
                .list((begun + records).map { .string(String($0.line.dropLast())) })),
            JSONValue.Field("next_client_record", .number(next)),
        ]
    }

    /// The most open connections in one answer.
    private static var openCountMax: Int { 10_000 }
}
