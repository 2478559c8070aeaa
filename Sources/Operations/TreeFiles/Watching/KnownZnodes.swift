import AviaryRecords

/// What a program knows about some znodes, so that it notices each change once.
///
/// Neither an event that comes twice nor a lost connection matters: a znode has changed if it has
/// another zxid than before.
struct KnownZnodes: Equatable {
    /// A change of a znode.
    enum Change: String {
        case created, changed, deleted
    }

    /// The zxids of the last change of the data.
    private var zxids: [Path: Zxid] = [:]

    /// The paths of the znodes.
    var paths: Dictionary<Path, Zxid>.Keys { zxids.keys }

    /// Whether the znode is known in this state; nil stands for a znode that does not exist.
    func contains(_ path: Path, _ zxid: Zxid?) -> Bool { zxids[path] == zxid }

    /// Records the state of a znode, and returns how it has changed.
    @discardableResult
    mutating func note(_ path: Path, _ zxid: Zxid?) -> Change? {
        let before = zxids[path]
        zxids[path] = zxid
        return switch (before, zxid) {
        case (nil, _?): .created
        case (_?, nil): .deleted
        case (let before, let zxid): before == zxid ? nil : .changed
        }
    }
}
