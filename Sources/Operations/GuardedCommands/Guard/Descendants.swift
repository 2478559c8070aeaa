import Storage
import SystemCalls

/// The processes that this one has started, those that they have started, and so on.
enum Descendants {
    /// A running process.
    struct Row {
        var pid: Int32
        var parent: Int32
        var group: Int32

        /// Takes over what the kernel says; nil if the process has ended.
        init?(_ line: ProcessLine) {
            guard !line.hasEnded, let parent = line.parent, let group = line.group else {
                return nil
            }
            (pid, self.parent, self.group) = (line.pid, parent, group)
        }
    }

    /// Returns the descendants of a process.
    ///
    /// A process whose parent has ended is still found by its group, if a descendant leads that.
    static func find(of root: Int32, in rows: [Row]) -> [Int32] {
        let children = Dictionary(grouping: rows, by: \.parent)
        let members = Dictionary(grouping: rows, by: \.group)
        return find(of: root) { ((children[$0] ?? []) + (members[$0] ?? [])).map(\.pid) }
    }

    /// Returns the descendants of a process that come from no stranger.
    ///
    /// Groups do not count: in a pipeline, this program shares its own group with others.
    static func find(of root: Int32, in rows: [Row], except strangers: Set<Int32>) -> [Int32] {
        let children = Dictionary(grouping: rows, by: \.parent)
        return find(of: root, except: strangers) { (children[$0] ?? []).map(\.pid) }
    }

    private static func find(
        of root: Int32, except strangers: Set<Int32> = [], _ relatives: (Int32) -> [Int32]
    ) -> [Int32] {
        var (found, next) = ([root], 0)
        var seen = strangers.union([root])
        while next < found.count {
            found += relatives(found[next]).filter { seen.insert($0).inserted }
            next += 1
        }
        return Array(found.dropFirst())
    }

    /// The descendants of this process that run now.
    static var running: [Int32] {
        #if canImport(Darwin)
            return find(of: OwnProcess.id, ProcessTable.relatives)
        #else
            return find(of: OwnProcess.id, in: rows)
        #endif
    }

    /// Returns what runs of a command whose guard has ended, without the descendants of strangers.
    ///
    /// `group` is the group of the guard.
    static func left(by group: Int32, except strangers: Set<Int32>) -> [Int32] {
        #if canImport(Darwin)
            return find(of: group, except: strangers, ProcessTable.relatives)
        #else
            return find(of: OwnProcess.id, in: rows, except: strangers)
        #endif
    }

    #if !canImport(Darwin)
        private static var rows: [Row] {
            ProcessTable.ids.compactMap { pid in ProcessLine(of: pid).flatMap { Row($0) } }
        }
    #endif
}
