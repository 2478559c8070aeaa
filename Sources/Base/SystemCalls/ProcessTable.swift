// The processes of this machine. Linux shows them in /proc, and macOS through libproc and sysctl.

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

/// The processes of this machine, as far as the system shows them to this user.
package enum ProcessTable {
    /// The ids of all processes, in ascending order.
    package static var ids: [Int32] {
        #if canImport(Darwin)
            return list(PROC_ALL_PIDS, 0).sorted()
        #else
            guard let folder = unsafe opendir("/proc") else { return [] }
            defer { unsafe closedir(folder) }
            var found: [Int32] = []
            while let entry = unsafe readdir(folder) {
                let name = unsafe UnsafeRawPointer(entry) + nameOffset
                let text = unsafe String(cString: name.assumingMemoryBound(to: CChar.self))
                if let pid = Int32(text) { found.append(pid) }
            }
            return found.sorted()
        #endif
    }

    /// Returns the command line of a process, without empty words; none if it is unknown.
    package static func arguments(of pid: Int32) -> [String] {
        #if canImport(Darwin)
            var name = [CTL_KERN, KERN_PROCARGS2, pid]
            var size = sysconf(_SC_ARG_MAX)
            var bytes = [UInt8](repeating: 0, count: max(0, size))
            guard size > 0, unsafe sysctl(&name, 3, &bytes, &size, nil, 0) == 0 else { return [] }
            return arguments(inDarwinRecord: bytes.prefix(size))
        #else
            guard let file = try? Descriptor.open("/proc/\(pid)/cmdline") else { return [] }
            defer { Descriptor.close(file) }
            var bytes: [UInt8] = []
            while let chunk = try? Descriptor.read(file), !chunk.isEmpty { bytes += chunk }
            return bytes.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
        #endif
    }

    /// Returns the command line in an answer of macOS to `KERN_PROCARGS2`, without empty words.
    ///
    /// The answer has the number of arguments in four bytes, the path of the program, zeros as padding,
    /// the arguments, and the environment. A zero ends each string.
    package static func arguments(inDarwinRecord bytes: ArraySlice<UInt8>) -> [String] {
        let count = bytes.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
        return bytes.dropFirst(4).drop { $0 != 0 }.drop { $0 == 0 }
            .split(separator: 0, omittingEmptySubsequences: false).prefix(count)
            .filter { !$0.isEmpty }.map { String(decoding: $0, as: UTF8.self) }
    }
}

#if canImport(Darwin)
    extension ProcessTable {
        /// Whether a process exists and has not ended.
        package static func isRunning(_ pid: Int32) -> Bool {
            var info = proc_bsdshortinfo()
            let size = CInt(MemoryLayout<proc_bsdshortinfo>.size)
            return unsafe proc_pidinfo(pid, PROC_PIDT_SHORTBSDINFO, 0, &info, size) == size
                && info.pbsi_status != UInt32(SZOMB)
        }

        /// Returns the running children of a process, and the running members of the group that it leads.
        package static func relatives(of pid: Int32) -> [Int32] {
            (list(PROC_PPID_ONLY, pid) + list(PROC_PGRP_ONLY, pid)).filter(isRunning)
        }

        /// Returns what a process has used; nil if it has ended, or belongs to another user.
        package static func usage(
            of pid: Int32
        ) -> (processorSeconds: Double, ageSeconds: Double, residentBytes: Int, isPaused: Bool)? {
            var info = proc_taskallinfo()
            var tick = mach_timebase_info_data_t()
            let size = CInt(MemoryLayout<proc_taskallinfo>.size)
            guard unsafe proc_pidinfo(pid, PROC_PIDTASKALLINFO, 0, &info, size) == size,
                unsafe mach_timebase_info(&tick) == KERN_SUCCESS
            else { return nil }
            // The times are in ticks of the Mach clock, which are not nanoseconds on Apple silicon.
            let ticks = Double(info.ptinfo.pti_total_user + info.ptinfo.pti_total_system)
            let start = Double(info.pbsd.pbi_start_tvsec) + Double(info.pbsd.pbi_start_tvusec) / 1e6
            return (
                ticks * Double(tick.numer) / Double(tick.denom) / 1e9, WallClock.seconds() - start,
                Int(clamping: info.ptinfo.pti_resident_size), info.pbsd.pbi_status == UInt32(SSTOP)
            )
        }

        private static func list(_ kind: CInt, _ pid: Int32) -> [Int32] {
            let (kind, pid) = (UInt32(kind), UInt32(bitPattern: pid))
            let width = MemoryLayout<pid_t>.size
            // Without a buffer, the call returns the size for all processes. More can start until the next call.
            let count = Int(max(0, proc_listpids(kind, pid, nil, 0))) / width + 64
            var pids = [pid_t](repeating: 0, count: count)
            let used = unsafe proc_listpids(kind, pid, &pids, CInt(count * width))
            return pids.prefix(Int(max(0, used)) / width).filter { $0 != 0 }
        }
    }
#else
    /// The place of the name in an entry of a folder, which can be shorter than its type.
    private let nameOffset = MemoryLayout<dirent>.offset(of: \.d_name) ?? 0
#endif
