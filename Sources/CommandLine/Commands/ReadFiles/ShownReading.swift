import Storage
import Synchronization
import SystemCalls

/// A file system for long histories: a line on standard error shows how far the reading is.
final class ShownReading: FileSystem {
    private let files: any FileSystem

    /// Shows what is read from `files`.
    init(_ files: any FileSystem) { self.files = files }

    func open(_ path: String, _ mode: OpenMode) throws(StorageError) -> any FileHandle {
        ShownFile(try files.open(path, mode))
    }

    func list(_ directory: String) throws(StorageError) -> [String] { try files.list(directory) }
    func exists(_ path: String) throws(StorageError) -> Bool { try files.exists(path) }
    func size(of path: String) throws(StorageError) -> Int64 { try files.size(of: path) }
    func rename(_ path: String, to newPath: String) throws(StorageError) {
        try files.rename(path, to: newPath)
    }
    func remove(_ path: String) throws(StorageError) { try files.remove(path) }
    func makeDirectory(_ path: String) throws(StorageError) { try files.makeDirectory(path) }
    func syncDirectory(_ path: String) throws(StorageError) { try files.syncDirectory(path) }
    func freeSpace(at path: String) throws(StorageError) -> Int64 {
        try files.freeSpace(at: path)
    }
}

private final class ShownFile: FileHandle {
    private let file: any FileHandle
    private let name: String

    init(_ file: any FileHandle) {
        self.file = file
        name = file.path.split(separator: "/").last.map(String.init) ?? file.path
    }

    var path: String { file.path }

    func read(at offset: Int64, count: Int) throws(StorageError) -> [UInt8] {
        let bytes = try file.read(at: offset, count: count)
        ReadingLine.add(bytes.count, of: name)
        return bytes
    }

    func size() throws(StorageError) -> Int64 { try file.size() }
    func write(_ bytes: RawSpan, at offset: Int64) throws(StorageError) {
        try file.write(bytes, at: offset)
    }
    func sync() throws(StorageError) { try file.sync() }
    func truncate(to size: Int64) throws(StorageError) { try file.truncate(to: size) }
    func forget(_ bytes: Range<Int64>) { file.forget(bytes) }
}

/// The line that shows what this program reads, or how far other long work is.
enum ReadingLine {
    private struct State {
        var progress: Progress?
        var byteCount = 0
    }

    private static let state = Mutex(State())

    /// Whether the line would disturb another program, such as a pager, that reads the output and has
    /// the same terminal.
    private static let isSilent =
        Descriptor.isTerminal(Descriptor.standardError)
        && FileStatus(descriptor: Descriptor.standardOutput)?.kind == .pipe

    static func add(_ count: Int, of name: String) {
        let byteCount = state.withLock { state in
            state.byteCount += count
            return state.byteCount
        }
        show("reading", detail: " \(name), \(byteCount >> 20) MiB so far")
    }

    static func show(_ work: String, detail: String) {
        if isSilent { return }
        state.withLock { state in
            var progress = state.progress ?? Progress()
            progress.update(work, detail: detail)
            state.progress = progress
        }
    }

    /// Removes the line from the terminal, before the program writes something else there.
    static func hide() { state.withLock { $0.progress?.finish() } }
}
