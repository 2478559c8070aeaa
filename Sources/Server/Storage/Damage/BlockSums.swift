internal import AviaryJute

/// The checksums of all blocks of a file, in a file of our own.
///
/// A snapshot has one checksum for everything, which cannot tell where a large file is damaged. So a
/// backup keeps these for its snapshots.
package enum BlockSums {
    /// Small enough for a checksum that finds a wrong byte.
    static let blockSize: Int64 = 32 << 10

    /// Returns the path of the checksums of a file in `DIRECTORY/version-2`.
    package static func path(of file: String) -> String? {
        let parts = file.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count > 2, parts[parts.count - 2] == "version-2" else { return nil }
        return parts.dropLast(2).joined(separator: "/") + "/sums/" + parts[parts.count - 1]
    }

    /// Writes the checksums of a sound file.
    package static func write(
        for path: String, in fileSystem: any FileSystem
    ) throws(StorageError) {
        guard let sums = BlockSums.path(of: path), let slash = sums.lastIndex(of: "/") else {
            return
        }
        try fileSystem.makeDirectory(String(sums[..<slash]))
        let file = try fileSystem.open(path, .read)
        let size = try file.size()
        var bytes: [UInt8] = []
        var offset: Int64 = 0
        while offset < size {
            let block = try file.read(at: offset, count: Int(min(blockSize, size - offset)))
            guard !block.isEmpty else { return }
            let sum = Adler32.checksum(block.rawSpan)
            for shift in [24, 16, 8, 0] as [UInt32] {
                bytes.append(UInt8(truncatingIfNeeded: sum >> shift))
            }
            offset += Int64(block.count)
        }
        try AtomicFile.write(bytes, to: sums, in: fileSystem)
    }

    /// Returns the damaged bytes of a file; nil without checksums, or if all of them match.
    static func damage(
        of path: String, in fileSystem: any FileSystem
    ) throws(StorageError) -> DamagedBytes? {
        guard let sums = BlockSums.path(of: path),
            let bytes = try AtomicFile.read(sums, in: fileSystem, sizeMax: 256 << 20)
        else { return nil }
        let file = try fileSystem.open(path, .read)
        let size = try file.size()
        var found: DamagedBytes?
        for index in 0..<Int64(bytes.count / 4) {
            let start = index * blockSize
            guard start < size else { return found ?? DamagedBytes(range: size..<size + 1) }
            let sum = bytes[Int(4 * index)..<Int(4 * index + 4)].reduce(0 as UInt32) {
                $0 << 8 | UInt32($1)
            }
            let block = start..<min(size, start + blockSize)
            let present = try DamagedBytes.checksum(of: block, in: file)
            guard present != sum else { continue }
            let next = try DamagedBytes.find(in: block, of: file, checksum: sum, found: present)
            guard let before = found else {
                found = next
                continue
            }
            found = DamagedBytes(range: before.range.lowerBound..<block.upperBound)
        }
        return found
    }
}
