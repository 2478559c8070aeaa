// The launcher's own small files. They are replaced as a whole, and only their owner can read them.

import AviaryJute
package import Storage
import SystemCalls

/// Small files that are always complete: a reader finds the old or the new content, even while
/// another process writes.
///
/// They contain passwords if the spec has some, so only their owner may read them.
package enum LauncherFile {
    /// Replaces the file at `path`; the new content is durable on return.
    ///
    /// Several launchers may write the same file at once, so each one uses its own temporary file.
    package static func write(
        _ text: String, to path: String, in fileSystem: any FileSystem = POSIXFileSystem()
    ) throws(StorageError) {
        let mark = String(UInt64.random(in: .min ... .max), radix: 36)
        let temporary = "\(path).\(mark).tmp"
        do throws(StorageError) {
            try (fileSystem as? any PrivateFileSystem)?.createPrivately(temporary)
            let file = try fileSystem.open(temporary, .replace)
            try file.write(Array(text.utf8).rawSpan, at: 0)
            try file.sync()
            try fileSystem.rename(temporary, to: path)
        } catch {
            try? fileSystem.remove(temporary)
            throw error
        }
        let directory = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
        try fileSystem.syncDirectory(directory.isEmpty ? "/" : directory)
    }

    /// Replaces a file without a sync, which would delay the log of a server.
    package static func writeNote(_ text: String, to path: String, _ fileSystem: any FileSystem) {
        let bytes = Array(text.utf8)
        do throws(StorageError) {
            try fileSystem.open(path + ".tmp", .replace).write(bytes.rawSpan, at: 0)
            try fileSystem.rename(path + ".tmp", to: path)
        } catch {
            // The former file stays, so its readers see a lag that grows.
        }
    }

    /// Returns the text of a file; nil if there is none.
    package static func text(
        _ path: String, in fileSystem: any FileSystem = POSIXFileSystem()
    ) throws(StorageError) -> String? {
        try AtomicFile.read(path, in: fileSystem, sizeMax: 64 << 20).map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// Returns the first line of a file on this machine; nil if there is no file, or if the line is
    /// empty.
    package static func firstLine(_ path: String) -> String? {
        guard let bytes = try? AtomicFile.read(path, in: POSIXFileSystem()) else { return nil }
        let text = String(decoding: bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
        return text.isEmpty ? nil : text
    }

    /// Writes a file that the user has asked for; if it contains a credential, only that user can
    /// read it.
    package static func write(_ text: String, asked path: String) throws {
        guard holdsCredential(text) else {
            return try AtomicFile.write(Array(text.utf8), to: path, in: POSIXFileSystem())
        }
        try write(text, to: path)
    }

    /// Whether a text contains a value that only its owner should know.
    package static func holdsCredential(_ text: String) -> Bool {
        let words = ["password", "passwd", "secret", "superdigest"]
        return text.split(separator: "\n").contains { line in
            let line = line.lowercased()
            guard !line.drop(while: { $0 == " " }).hasPrefix("#") else { return false }
            return words.contains { line.contains($0) }
        }
    }

    /// Creates a directory that only its owner can read, and the directories above it.
    package static func makeDirectory(
        _ path: String, in fileSystem: any FileSystem
    ) throws(StorageError) {
        if try fileSystem.exists(path) { return }
        if let slash = path.lastIndex(of: "/"), slash != path.startIndex {
            try fileSystem.makeDirectory(String(path[..<slash]))
        }
        try (fileSystem as? any PrivateFileSystem)?.makeDirectoryPrivately(path)
        try fileSystem.makeDirectory(path)
    }
}

/// A file system that can hide files from other users.
protocol PrivateFileSystem {
    /// Creates an empty file that only its owner can read; the file must not exist.
    func createPrivately(_ path: String) throws(StorageError)
    /// Creates a directory that only its owner can read; one that exists stays open to its group.
    func makeDirectoryPrivately(_ path: String) throws(StorageError)
}

extension POSIXFileSystem: PrivateFileSystem {
    package func createPrivately(_ path: String) throws(StorageError) {
        do {
            Descriptor.close(try Descriptor.open(path, [.write, .create, .exclusive], mode: 0o600))
        } catch {
            throw failure(error, path)
        }
    }

    func makeDirectoryPrivately(_ path: String) throws(StorageError) {
        do { try Files.makeDirectory(path, mode: 0o700) } catch {
            if error != .exists { throw failure(error, path) }
            guard let mode = FileStatus(path)?.mode, mode & 0o007 != 0 else { return }
            do { try Files.setMode(mode & ~0o007, of: path) } catch {
                // The folder of another user is that user's choice.
                guard error != .notPermitted else { return }
                throw StorageError(
                    .permission, "cannot be closed to other users (\(error))", path: path)
            }
        }
    }

    private func failure(_ error: SystemError, _ path: String) -> StorageError {
        let code: StorageError.Code =
            switch error {
            case .notFound, .notDirectory: .notFound
            case .noSpace, .overQuota: .noSpace
            case .accessDenied, .notPermitted, .readOnly: .permission
            default: .inputOutput
            }
        return StorageError(code, "cannot be created (\(error))", path: path)
    }
}
