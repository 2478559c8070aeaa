internal import AviaryRecords
internal import DataHistory
internal import Dispatch
internal import Storage
internal import Synchronization

/// Copies what the servers record of their clients into a part of a backup.
///
/// The log has only the numbers of sessions. No moment needs these records, so a server that cannot be
/// read delays nothing, and errors have no consequence except missing addresses.
final class ClientCollector: Sendable {
    /// The size at which the copy of a server's records begins a new file, in bytes.
    ///
    /// A backup reaches back further than the files of a server.
    private static let sizeMax = 32 << 20
    /// More servers than an ensemble can have.
    private static let serversMax = 255

    /// The copy of one server's records.
    private struct Copy {
        var reader: ClientSource.Reader
        var file: ClientRecordFile
    }

    private struct State {
        var isBusy = false
        /// The part of the backup that the copies belong to.
        var part = ""
        var copies: [Int: Copy] = [:]
    }

    private let state: Mutex<State> = Mutex(State())
    private let queue = DispatchQueue(label: "clients", qos: .utility)
    private let find: @Sendable (Membership) -> [ClientSource]

    /// Creates the collector of an ensemble.
    ///
    /// `find` names what can be read here at this time, for the present members.
    init(_ find: @escaping @Sendable (Membership) -> [ClientSource]) { self.find = find }

    /// Copies new records in the background, unless that still goes on.
    func run(into part: String, _ members: Membership) {
        let isBusy = state.withLock { state in
            defer { state.isBusy = true }
            return state.isBusy
        }
        guard !isBusy else { return }
        queue.async {
            self.copy(into: part, members)
            self.state.withLock { $0.isBusy = false }
        }
    }

    /// Copies new records now, unless that already goes on.
    func finish(into part: String, _ members: Membership) {
        let isBusy = state.withLock { $0.isBusy }
        if !isBusy { copy(into: part, members) }
    }

    private func copy(into part: String, _ members: Membership) {
        for source in find(members).prefix(ClientCollector.serversMax) {
            let known = state.withLock { state in
                if state.part != part { (state.part, state.copies) = (part, [:]) }
                return state.copies[source.server]
            }
            guard let copy = known ?? ClientCollector.begin(source.server, of: part) else {
                continue
            }
            var (reader, file) = (copy.reader, copy.file)
            // What is missing is read the next time.
            try? reader.read(source) { (records) throws(StorageError) in
                if !records.isEmpty { try file.append(records) }
            }
            state.withLock { $0.copies[source.server] = Copy(reader: reader, file: file) }
        }
    }

    /// Continues the copy of a server's records where an earlier program has ended.
    private static func begin(_ server: Int, of part: String) -> Copy? {
        let fileSystem = POSIXFileSystem()
        let directory = BackupFolder.clientsFolder(of: part) + "/\(server)"
        do throws(StorageError) {
            try fileSystem.makePrivateDirectory(directory)
            var latest = Int64.min
            try ClientRecordFile.read(directory, of: fileSystem) { latest = max(latest, $0.time) }
            return Copy(
                reader: ClientSource.Reader(after: latest),
                file: ClientRecordFile(
                    in: directory, of: fileSystem, sizeMax: sizeMax, isCopy: true))
        } catch { return nil }
    }
}
