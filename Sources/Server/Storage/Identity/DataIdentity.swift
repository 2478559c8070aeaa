package import AviaryRecords

/// The owner of the data in a directory, from its file `identity`.
///
/// Apache ZooKeeper ignores the file. A directory without one was written by Apache ZooKeeper, and
/// is taken over as it is.
package struct DataIdentity: Equatable, Sendable {
    /// The name of the file.
    package static let fileName = "identity"

    /// The ensemble, from `aviary.ensemble` in zoo.cfg; nil if it was not set.
    package var ensemble: String?
    /// The id of the server.
    package var server: ServerID
    /// The path of the directory at the last start of the server.
    package var directory: String
    /// The version of the configuration that removed the server; nil if it was not removed.
    package var removed: Int64?

    /// Makes an identity.
    package init(
        ensemble: String?, server: ServerID, directory: String, removed: Int64? = nil
    ) {
        self.ensemble = ensemble
        self.server = server
        self.directory = directory
        self.removed = removed
    }

    /// Returns the path of the file in a data directory.
    package static func path(in directory: String) -> String { "\(directory)/\(fileName)" }

    /// The text of the file.
    package var text: String {
        var lines = ["# Whose data these are; only Aviary reads this."]
        if let ensemble { lines.append("ensemble \(ensemble)") }
        lines += ["server \(server)", "directory \(directory)"]
        if let removed { lines.append("removed \(String(UInt64(bitPattern: removed), radix: 16))") }
        return lines.joined(separator: "\n") + "\n"
    }

    /// Reads the text of the file; nil if it does not name the server.
    package init?(_ text: String) {
        var values: [Substring: Substring] = [:]
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            let words = line.split(separator: " ", maxSplits: 1)
            if words.count == 2 { values[words[0]] = words[1] }
        }
        guard let server = values["server"].flatMap({ Int64($0) }) else { return nil }
        self.init(
            ensemble: values["ensemble"].map(String.init), server: ServerID(server),
            directory: values["directory"].map(String.init) ?? "",
            removed: values["removed"].flatMap { UInt64($0, radix: 16) }
                .map { Int64(bitPattern: $0) })
    }

    /// Reads the identity of a directory; nil if there is none.
    package static func read(
        in directory: String, of fileSystem: any FileSystem
    ) throws(StorageError) -> DataIdentity? {
        let file = path(in: directory)
        guard let bytes = try AtomicFile.read(file, in: fileSystem, sizeMax: 65536) else {
            return nil
        }
        guard let identity = DataIdentity(String(decoding: bytes, as: UTF8.self)) else {
            throw StorageError(
                .damaged, "does not name the server that owns the data", path: file,
                advice: "if the data is this server's, remove the file; it is written again")
        }
        return identity
    }

    /// Replaces the file; durable on return.
    package func write(
        in directory: String, of fileSystem: any FileSystem
    ) throws(StorageError) {
        try AtomicFile.write(
            Array(text.utf8), to: DataIdentity.path(in: directory), in: fileSystem)
    }
}
