package import SystemCalls

/// A lock among the processes of one machine; the system releases it when its process ends.
package final class FileLock: Sendable {
    package let descriptor: CInt
    private let path: String

    /// Takes the lock and writes `note` into its file; nil if another process still has it after `seconds`.
    ///
    /// A process that only asks for the holder has the lock for a moment.
    package init?(_ path: String, note: String = "", seconds: Double) throws(SystemError) {
        let end = MonotonicClock.seconds() + seconds
        while true {
            let descriptor = try Descriptor.open(path, [.readWrite, .create], mode: 0o600)
            if Descriptor.tryLock(descriptor), Self.isOpen(path, as: descriptor) {
                Descriptor.overwrite(descriptor, with: note)
                self.descriptor = descriptor
                self.path = path
                return
            }
            Descriptor.close(descriptor)
            guard MonotonicClock.seconds() < end else { return nil }
            MonotonicClock.sleep(milliseconds: 10)
        }
    }

    /// False after the file was deleted, even if a new one has its name.
    package var isValid: Bool { Self.isOpen(path, as: descriptor) }

    private static func isOpen(_ path: String, as descriptor: CInt) -> Bool {
        FileStatus(descriptor: descriptor)?.isSameFile(as: FileStatus(path)) == true
    }

    /// Releases the lock, also for a child that has a copy of the descriptor.
    package func release() { Descriptor.unlock(descriptor) }

    deinit { Descriptor.close(descriptor) }

    /// Returns the note of the process that holds a lock; nil if none does.
    package static func holder(of path: String) -> String? {
        guard let descriptor = try? Descriptor.open(path) else { return nil }
        defer { Descriptor.close(descriptor) }
        guard Descriptor.tryLock(descriptor, isShared: true) else {
            let note = try? Descriptor.read(descriptor, count: 8192, at: 0)
            return String(decoding: note ?? [], as: UTF8.self)
        }
        Descriptor.unlock(descriptor)
        return nil
    }
}
