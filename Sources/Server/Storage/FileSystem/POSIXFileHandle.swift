#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// An open file of the real file system.
final class POSIXFileHandle: FileHandle {
    let path: String
    private let descriptor: Int32

    init(_ descriptor: Int32, path: String) {
        self.descriptor = descriptor
        self.path = path
    }

    deinit { _ = close(descriptor) }

    func size() throws(StorageError) -> Int64 {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else {
            throw StorageError(errno: errno, "has no readable size", path: path)
        }
        return Int64(status.st_size)
    }

    func read(at offset: Int64, count: Int) throws(StorageError) -> [UInt8] {
        let available = max(0, min(Int64(count), try size() - offset))
        var failure: Int32 = 0
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: Int(available)) { buffer, filled in
            while filled < available {
                // The range is within bounds: `filled` is less than the capacity, and only the rest
                // is read.
                let result = retryingInterrupted {
                    unsafe pread(
                        descriptor, buffer.baseAddress.map { unsafe $0 + filled },
                        Int(available) - filled, off_t(offset) + off_t(filled))
                }
                if result <= 0 {
                    failure = result < 0 ? errno : 0
                    return
                }
                filled += result
            }
        }
        if failure != 0 {
            throw StorageError(errno: failure, "cannot be read", path: path, offset: offset)
        }
        return bytes
    }

    func write(_ bytes: RawSpan, at offset: Int64) throws(StorageError) {
        let (failure, written) = unsafe bytes.withUnsafeBytes { buffer in
            var written = 0
            while written < buffer.count {
                // The range is within bounds: it is the part that was not written yet.
                let result = retryingInterrupted {
                    unsafe pwrite(
                        descriptor, buffer.baseAddress.map { unsafe $0 + written },
                        buffer.count - written, off_t(offset) + off_t(written))
                }
                if result < 0 { return (errno, written) }
                written += result
            }
            return (0, written)
        }
        if failure != 0 {
            throw StorageError(
                errno: failure, "cannot be written", path: path, offset: offset + Int64(written))
        }
    }

    func sync() throws(StorageError) {
        if PassingFiles.areUsed { return }
        #if canImport(Darwin)
            let result = syncFully(descriptor)
        #else
            let result = retryingInterrupted { fdatasync(descriptor) }
        #endif
        guard result == 0 else {
            throw StorageError(errno: errno, "cannot be synced", path: path)
        }
    }

    func forget(_ bytes: Range<Int64>) {
        #if !canImport(Darwin)
            // This is advice. The system ignores it where it has none to follow.
            _ = posix_fadvise(
                descriptor, off_t(bytes.lowerBound), off_t(bytes.count), POSIX_FADV_DONTNEED)
        #endif
    }

    func truncate(to size: Int64) throws(StorageError) {
        guard retryingInterrupted({ ftruncate(descriptor, off_t(size)) }) == 0 else {
            throw StorageError(errno: errno, "cannot be truncated", path: path, offset: size)
        }
    }
}

/// Brings a file or a directory to the disk, with all its metadata; returns 0, or -1 and sets `errno`.
func syncFully(_ descriptor: Int32) -> Int32 {
    #if canImport(Darwin)
        // A plain fsync leaves the bytes in the cache of the drive. It is only for file systems that
        // lack F_FULLFSYNC: after a failed write, it could report success for bytes that are lost.
        let result = retryingInterrupted { fcntl(descriptor, F_FULLFSYNC) }
        guard result == -1 else { return 0 }
        guard [ENOTSUP, ENOTTY, EINVAL].contains(errno) else { return -1 }
    #endif
    return retryingInterrupted { fsync(descriptor) }
}
