internal import Storage
import SystemCalls

/// The resources that a process has used.
package struct ProcessUsage: Equatable, Sendable {
    /// The processor time in seconds.
    package var processorSeconds: Double
    /// The time since the process has started, in seconds.
    package var ageSeconds: Double
    /// The memory that the process occupies, in bytes.
    package var residentBytes: Int
    /// Whether a signal has paused the process.
    package var isPaused: Bool

    /// Creates the usage that another host has reported.
    package init(
        processorSeconds: Double, ageSeconds: Double, residentBytes: Int, isPaused: Bool
    ) {
        self.processorSeconds = processorSeconds
        self.ageSeconds = ageSeconds
        self.residentBytes = residentBytes
        self.isPaused = isPaused
    }

    /// Reads the present usage of a process.
    package static func of(_ pid: Int32) -> ProcessUsage? {
        #if canImport(Darwin)
            return ProcessTable.usage(of: pid).map {
                ProcessUsage(
                    processorSeconds: $0.processorSeconds, ageSeconds: max(0.01, $0.ageSeconds),
                    residentBytes: $0.residentBytes, isPaused: $0.isPaused)
            }
        #else
            guard let line = ProcessLine(of: pid), let uptime = KernelFile.text("/proc/uptime"),
                let up = uptime.split(separator: " ").first.flatMap({ Double($0) }),
                let user = line.number(14), let system = line.number(15),
                let started = line.beginning, let pages = line.number(24)
            else { return nil }
            let ticks = Double(OwnProcess.ticksPerSecond)
            return ProcessUsage(
                processorSeconds: Double(user + system) / ticks,
                ageSeconds: max(0.01, up - Double(started) / ticks),
                residentBytes: pages * OwnProcess.pageSize,
                isPaused: line.isPaused)
        #endif
    }
}
