internal import AviaryRecords

/// Finds out which bytes of a damaged log or snapshot are wrong, for the message to the operator.
///
/// The reader of a file notices damage at a checksum, or where the bytes make no sense any more. The wrong
/// byte is often far before that.
package enum DamageSearch {
    /// Returns an error with the place of the damage, and with the transaction, as far as the file shows
    /// them.
    ///
    /// It reads the file again. An error that has another reason comes back as it is.
    package static func located(
        _ error: StorageError, in fileSystem: any FileSystem
    ) -> StorageError {
        guard error.code == .damaged, let slash = error.path.lastIndex(of: "/") else {
            return error
        }
        let name = String(error.path[error.path.index(after: slash)...])
        let directory = String(error.path[..<slash])
        var located = error
        if let file = DataFile(.snapshot, named: name, in: directory) {
            guard let found = ((try? damage(of: file, in: fileSystem)) ?? nil) else { return error }
            located.offset = found.first
            located.message =
                "\(error.message). \(found.account). The file is the state at \(file.zxid)"
        } else if let file = DataFile(.log, named: name, in: directory), let offset = error.offset {
            guard let found = ((try? DamagedRecord(in: file, at: offset, of: fileSystem)) ?? nil)
            else { return error }
            located.offset = found.bytes.first
            let zxid = found.zxid.map { ". The damaged one is transaction \($0)" } ?? ""
            located.message = "\(error.message)\(zxid). \(found.bytes.account)"
        }
        return located
    }

    /// Returns the damaged bytes of a snapshot; nil if there are none, or nothing tells them.
    static func damage(
        of snapshot: DataFile, in fileSystem: any FileSystem
    ) throws(StorageError) -> DamagedBytes? {
        if let found = try BlockSums.damage(of: snapshot.path, in: fileSystem) { return found }
        // The checksum of a compressed file is that of its content.
        guard SnapshotCompression(of: snapshot.name) == nil else { return nil }
        let file = try fileSystem.open(snapshot.path, .read)
        let end = try file.size() - Int64(SnapshotFormat.sealSize)
        guard end > 0 else { return nil }
        // The last seal covers everything before it.
        let seal = try file.read(at: end, count: SnapshotFormat.sealSize)
        let wrong = zip(seal.suffix(5), SnapshotFormat.sealEnd).enumerated().filter { $1.0 != $1.1 }
        guard wrong.isEmpty else {
            // Without this end, the file is perhaps only a part.
            return wrong.count == 1 ? .one(end + 8 + Int64(wrong[0].offset)) : nil
        }
        let sum = seal.prefix(8).reduce(0 as Int64) { $0 << 8 | Int64($1) }
        let found = try DamagedBytes.checksum(of: 0..<end, in: file)
        guard Int64(found) != sum else { return nil }
        if let place = DamagedBytes.find(in: sum, insteadOf: Int64(found), at: end) { return place }
        return try DamagedBytes.find(
            in: 0..<end, of: file, checksum: UInt32(truncatingIfNeeded: sum), found: found)
    }
}
