import Storage

/// What a server adds to its last log line if its disk is full.
enum FullDisk {
    static let advice =
        ". To delete old snapshots and logs, type: aviary clean (for a zoo.cfg of your own: aviary "
        + "clean --ensemble ZOO_CFG)"

    /// A failed write can leave some room, in bytes.
    private static let freeBytesMin: Int64 = 16 << 20

    static func isAt(_ directories: DataDirectories, in fileSystem: any FileSystem) -> Bool {
        [directories.snapshots, directories.logs].contains {
            (try? fileSystem.freeSpace(at: $0)) ?? .max < freeBytesMin
        }
    }
}
