// The files of a container that another one would find, too: those on its volumes. They are read
// through the engine, so the container may be stopped.

import Formats
internal import Storage
internal import Synchronization

/// The files on the volumes of a container, for reading only.
final class ContainerFiles: FileSystem {
    private let name: String
    private let engine: EngineConnection
    private let volumes: [String]
    private let added = Mutex<[String: [UInt8]]>([:])

    /// `shown` is the description of the container.
    init(of name: String, _ shown: JSONValue, _ engine: EngineConnection) {
        self.name = name
        self.engine = engine
        volumes = (shown["Mounts"]?.elements ?? []).compactMap { $0["Destination"]?.string }
        // The kernel's list of mounts, in which the fifth word is the place.
        add(volumes.map { "0 0 0:0 / \($0) rw\n" }.joined(), at: "/proc/self/mountinfo")
    }

    /// Adds a file that exists nowhere else, or replaces one.
    func add(_ text: String, at path: String) { added.withLock { $0[path] = Array(text.utf8) } }

    private func content(_ path: String) -> [UInt8]? {
        if let known = added.withLock({ $0[path] }) { return known }
        guard volumes.contains(where: { path == $0 || path.hasPrefix($0 + "/") }) else {
            return nil
        }
        return (try? engine.file(path, in: name)) ?? nil
    }

    func open(_ path: String, _ mode: OpenMode) throws(StorageError) -> any FileHandle {
        guard case .read = mode else { throw readOnly(path) }
        guard let bytes = content(path) else {
            throw StorageError(.notFound, "there is no such file", path: path)
        }
        return ReadBytes(path: path, bytes: bytes)
    }

    func exists(_ path: String) throws(StorageError) -> Bool {
        volumes.contains(path) || content(path) != nil
    }
    func size(of path: String) throws(StorageError) -> Int64 { try open(path, .read).size() }
    // The engine sends a folder only with all its content, which can be gigabytes.
    func list(_ directory: String) throws(StorageError) -> [String] { [] }
    func freeSpace(at path: String) throws(StorageError) -> Int64 { .max }
    func syncDirectory(_ path: String) throws(StorageError) {}

    func rename(_ path: String, to newPath: String) throws(StorageError) { throw readOnly(path) }
    func remove(_ path: String) throws(StorageError) { throw readOnly(path) }
    func makeDirectory(_ path: String) throws(StorageError) { throw readOnly(path) }

    private func readOnly(_ path: String) -> StorageError {
        StorageError(.permission, "files of this container are only read", path: path)
    }
}

/// A file that was read as a whole.
private final class ReadBytes: FileHandle {
    let path: String
    private let bytes: [UInt8]

    init(path: String, bytes: [UInt8]) {
        self.path = path
        self.bytes = bytes
    }

    func size() throws(StorageError) -> Int64 { Int64(bytes.count) }
    func read(at offset: Int64, count: Int) throws(StorageError) -> [UInt8] {
        Array(bytes.dropFirst(Int(offset)).prefix(count))
    }
    func sync() throws(StorageError) {}
    func write(_ bytes: RawSpan, at offset: Int64) throws(StorageError) { throw readOnly }
    func truncate(to size: Int64) throws(StorageError) { throw readOnly }

    private var readOnly: StorageError {
        StorageError(.permission, "files of this container are only read", path: path)
    }
}

extension ContainerFiles {
    /// Whether a server's data outlives its container; `changes` lists what was written outside of volumes.
    static func outlive(_ container: JSONValue, changes: JSONValue) -> Bool {
        // Kind 2 is a deleted file.
        let paths = changes.elements.filter { $0["Kind"]?.integer != 2 }.compactMap {
            $0["Path"]?.string
        }
        return !(container["Mounts"]?.elements ?? []).isEmpty
            && !paths.contains {
                $0.contains("/version-2/log.") || $0.contains("/version-2/snapshot.")
            }
    }
}
