// The files of another host, for the storage layer. Every operation is a question to the host.

import AviaryJute
internal import Storage

/// The files of a host.
final class RemoteFileSystem: FileSystem, TreeRemover, PrivateFileSystem {
    private unowned let remote: SSHHost

    init(_ remote: SSHHost) { self.remote = remote }

    func list(_ directory: String) throws(StorageError) -> [String] {
        try remote.ask(["list", directory]).words
    }
    func exists(_ path: String) throws(StorageError) -> Bool {
        try remote.ask(["exists", path]).words == ["1"]
    }
    func size(of path: String) throws(StorageError) -> Int64 {
        try remote.ask(["size", path]).words.first.flatMap { Int64($0) } ?? 0
    }
    func open(_ path: String, _ mode: OpenMode) throws(StorageError) -> any FileHandle {
        switch mode {
        case .replace: _ = try remote.ask(["create", path])
        case .privately: if try !exists(path) { try createPrivately(path) }
        case .read, .update: _ = try remote.ask(["size", path])
        }
        return RemoteFile(path, remote)
    }
    func rename(_ path: String, to newPath: String) throws(StorageError) {
        _ = try remote.ask(["rename", path, newPath])
    }
    func remove(_ path: String) throws(StorageError) { _ = try remote.ask(["remove", path]) }
    func removeDirectory(_ path: String) throws(StorageError) { try removeTree(path) }

    func removeTree(_ path: String) throws(StorageError) {
        if try exists(path) { _ = try remote.ask(["removetree", path]) }
    }
    func makeDirectory(_ path: String) throws(StorageError) { _ = try remote.ask(["mkdir", path]) }
    func createPrivately(_ path: String) throws(StorageError) {
        _ = try remote.ask(["createprivately", path])
    }
    func makeDirectoryPrivately(_ path: String) throws(StorageError) {
        _ = try remote.ask(["mkdirprivately", path])
    }
    func syncDirectory(_ path: String) throws(StorageError) {
        _ = try remote.ask(["syncdir", path])
    }
    func freeSpace(at path: String) throws(StorageError) -> Int64 {
        try remote.ask(["free", path]).words.first.flatMap { Int64($0) } ?? 0
    }
}

/// A file on a host.
///
/// Every question names it again.
private final class RemoteFile: FileHandle {
    let path: String
    private let remote: SSHHost

    init(_ path: String, _ remote: SSHHost) {
        self.path = path
        self.remote = remote
    }

    func size() throws(StorageError) -> Int64 {
        try remote.ask(["size", path]).words.first.flatMap { Int64($0) } ?? 0
    }
    func read(at offset: Int64, count: Int) throws(StorageError) -> [UInt8] {
        var bytes: [UInt8] = []
        // An answer has a limit, and fewer bytes would look like the end of the file.
        while true {
            let (start, left) = (offset + Int64(bytes.count), count - bytes.count)
            let part = try remote.ask(["read", path, String(start), String(left)]).payload
            bytes += part
            if part.count < HostMessage.payloadSizeMax { return bytes }
        }
    }
    func write(_ bytes: RawSpan, at offset: Int64) throws(StorageError) {
        _ = try remote.ask(["write", path, String(offset)], Array(copying: bytes))
    }
    func sync() throws(StorageError) { _ = try remote.ask(["sync", path]) }
    func truncate(to size: Int64) throws(StorageError) {
        _ = try remote.ask(["truncate", path, String(size)])
    }
}
