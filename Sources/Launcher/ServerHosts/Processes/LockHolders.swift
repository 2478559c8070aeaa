// Finds the processes that hold the lock of a pid file: the server, a script that has started it,
// and anything that they have left running. The process id in the file may belong to another
// process by now, or to none.

internal import Storage
import SystemCalls

/// The processes that hold an exclusive lock on a file, according to `/proc`.
///
/// Without `/proc`, and for the processes of another user, nothing is known.
package struct LockHolders {
    private let file: FileStatus

    /// Creates the list for a file that is open here.
    init?(of descriptor: CInt) {
        guard let status = FileStatus(descriptor: descriptor) else { return nil }
        file = status
    }

    /// Whether this process holds the lock; nil if that is unknown.
    func contains(_ pid: Int32) -> Bool? {
        // The launcher gives its servers the lock at this descriptor.
        if isHeld(by: pid, through: "9") { return true }
        guard let descriptors = try? POSIXFileSystem().list("/proc/\(pid)/fd") else {
            return Processes.exists(pid) ? nil : false
        }
        return descriptors.contains { isHeld(by: pid, through: $0) }
    }

    /// All known holders, in ascending order.
    ///
    /// A child of this process has copies of all open files until it runs another program, so it
    /// does not count.
    var all: [Int32] {
        let own = KernelFile.text("/proc/self/cmdline")
        return ProcessTable.ids.filter { pid in
            contains(pid) == true && KernelFile.text("/proc/\(pid)/cmdline") != own
        }
    }

    /// Whether the process holds the exclusive lock through this descriptor.
    ///
    /// A process that only checks whether a server runs also has the file open for a moment.
    private func isHeld(by pid: Int32, through descriptor: String) -> Bool {
        guard file.isSameFile(as: FileStatus("/proc/\(pid)/fd/\(descriptor)"))
        else { return false }
        let lines = KernelFile.lines("/proc/\(pid)/fdinfo/\(descriptor)")
        return lines.contains { $0.contains("FLOCK") && $0.contains("WRITE") }
    }

    /// Returns a running process of the group; nil if there is none.
    ///
    /// An ended process stays a member until its parent collects it, but it does nothing any more.
    static func member(ofGroup group: Int32) -> Int32? {
        guard Processes.exists(-group) else { return nil }
        let all = ProcessTable.ids
        // Without /proc, a group that accepts a signal counts as running.
        guard !all.isEmpty else { return group }
        return all.first { Processes.group(of: $0) == group && isRunning($0) }
    }

    private static func isRunning(_ pid: Int32) -> Bool {
        #if canImport(Darwin)
            return ProcessTable.isRunning(pid)
        #else
            guard let fields = KernelFile.text("/proc/\(pid)/stat"),
                let name = fields.lastIndex(of: ")")
            else { return false }
            let words = fields[fields.index(after: name)...].split(separator: " ")
            // The state is that of the first thread. The sockets stay open until the last one ends.
            let threadCount = words.dropFirst(17).first.flatMap { Int($0) } ?? 1
            return threadCount > 1 || words.first != "Z" && words.first != "X"
        #endif
    }
}
