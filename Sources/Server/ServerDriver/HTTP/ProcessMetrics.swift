import ServerCore
import Storage
import SystemCalls

/// Metrics of the process, with the names that every Prometheus client uses.
///
/// Two have the names of a JVM, because common alerts divide one by the other: the memory in use
/// and the memory available.
enum ProcessMetrics {
    /// Returns the text; `hasLaterNames` adds the names that the JMX exporter has since its release 1.0.
    static func text(hasLaterNames: Bool = false) -> String {
        var lines: [String] = []
        func add(_ name: String, _ type: String, _ value: String, labels: String = "") {
            lines.append(
                PrometheusText.header(name, type: type) + "\(name)\(labels) \(value)\n")
        }
        add("process_cpu_seconds_total", "counter", seconds(OwnProcess.processorMicroseconds))
        for figure in ServerProcess.figures() {
            let isMax = figure.key.hasPrefix("max")
            add(isMax ? "process_max_fds" : "process_open_fds", "gauge", figure.value + ".0")
        }
        if let start = startSeconds {
            add("process_start_time_seconds", "gauge", "\(start)")
        }
        if let resident = memory("VmRSS:"), let virtual = memory("VmSize:") {
            add("process_resident_memory_bytes", "gauge", "\(resident).0")
            add("process_virtual_memory_bytes", "gauge", "\(virtual).0")
            add("jvm_memory_bytes_used", "gauge", "\(resident).0", labels: "{area=\"heap\"}")
            add("jvm_memory_bytes_max", "gauge", "\(memoryMax).0", labels: "{area=\"heap\"}")
            if hasLaterNames {
                add("jvm_memory_used_bytes", "gauge", "\(resident).0", labels: "{area=\"heap\"}")
                add("jvm_memory_max_bytes", "gauge", "\(memoryMax).0", labels: "{area=\"heap\"}")
            }
        }
        if let threads = field("Threads:") {
            add("jvm_threads_current", "gauge", "\(threads).0")
        }
        return lines.joined()
    }

    private static func seconds(_ microseconds: Int64) -> String {
        let fraction = String(1_000_000 + microseconds % 1_000_000).dropFirst()
        return "\(microseconds / 1_000_000).\(fraction)"
    }

    /// Returns a number from `/proc/self/status`; nil if it does not exist.
    private static func field(_ name: String) -> Int64? {
        KernelFile.lines("/proc/self/status").first { $0.hasPrefix(name) }
            .flatMap { $0.split { $0 == "\t" || $0 == " " }.dropFirst().first }
            .flatMap { Int64($0) }
    }

    private static func memory(_ name: String) -> Int64? { field(name).map { $0 << 10 } }

    /// The memory limit of the container, else the memory of the machine.
    private static var memoryMax: Int64 {
        MemoryLimit().least.map { Int64($0) } ?? OwnMachine.memorySize
    }

    /// The memory that the process occupies, in bytes; nil if the system does not report it.
    static var residentSize: Int64? { memory("VmRSS:") }

    /// The start of the process, in seconds since 1970.
    ///
    /// The kernel reports it in ticks since the machine has started.
    private static let startSeconds: Double? = {
        guard let own = KernelFile.text("/proc/self/stat").flatMap({ ProcessLine($0) }),
            let machine = KernelFile.lines("/proc/stat").first(where: { $0.hasPrefix("btime ") }),
            let base = Double(machine.dropFirst(6)), let ticks = own.beginning
        else { return nil }
        return base + Double(ticks) / Double(OwnProcess.ticksPerSecond)
    }()
}
