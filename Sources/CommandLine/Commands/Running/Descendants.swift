import Storage

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The processes that this one has started, those that they have started, and so on.
enum Descendants {
    /// A running process.
    struct Row {
        var pid: pid_t
        var parent: pid_t
        var group: pid_t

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
    static func find(of root: pid_t, in rows: [Row]) -> [pid_t] {
        let children = Dictionary(grouping: rows, by: \.parent)
        let members = Dictionary(grouping: rows, by: \.group)
        return find(of: root) { ((children[$0] ?? []) + (members[$0] ?? [])).map(\.pid) }
    }

    /// Returns the descendants of a process that come from no stranger.
    ///
    /// Groups do not count: in a pipeline, this program shares its own group with others.
    static func find(of root: pid_t, in rows: [Row], except strangers: Set<pid_t>) -> [pid_t] {
        let children = Dictionary(grouping: rows, by: \.parent)
        return find(of: root, except: strangers) { (children[$0] ?? []).map(\.pid) }
    }

    private static func find(
        of root: pid_t, except strangers: Set<pid_t> = [], _ relatives: (pid_t) -> [pid_t]
    ) -> [pid_t] {
        var (found, next) = ([root], 0)
        var seen = strangers.union([root])
        while next < found.count {
            found += relatives(found[next]).filter { seen.insert($0).inserted }
            next += 1
        }
        return Array(found.dropFirst())
    }

    /// The descendants of this process that run now.
    static var running: [pid_t] {
        #if canImport(Darwin)
            return find(of: getpid(), relatives)
        #else
            return find(of: getpid(), in: rows)
        #endif
    }

    /// Returns what runs of a command whose guard has ended, without the descendants of strangers.
    ///
    /// `group` is the group of the guard.
    static func left(by group: pid_t, except strangers: Set<pid_t>) -> [pid_t] {
        #if canImport(Darwin)
            return find(of: group, except: strangers, relatives)
        #else
            return find(of: getpid(), in: rows, except: strangers)
        #endif
    }

    #if canImport(Darwin)
        private static func relatives(of pid: pid_t) -> [pid_t] {
            list(PROC_PPID_ONLY, pid) + list(PROC_PGRP_ONLY, pid)
        }

        private static func list(_ kind: CInt, _ value: pid_t) -> [pid_t] {
            var pids = [pid_t](repeating: 0, count: 1024)
            let size = CInt(pids.count * MemoryLayout<pid_t>.size)
            let used = unsafe proc_listpids(UInt32(kind), UInt32(value), &pids, size)
            return pids.prefix(max(0, Int(used)) / MemoryLayout<pid_t>.size).filter { $0 != 0 }
        }
    #else
        private static var rows: [Row] {
            let names = (try? POSIXFileSystem().list("/proc")) ?? []
            return names.compactMap { pid_t($0) }.compactMap { pid in
                ProcessLine(of: pid).flatMap { Row($0) }
            }
        }
    #endif
}
