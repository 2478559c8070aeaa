import Testing

@testable import ServerDriver

/// What the server makes of the kernel's figures.
struct MemoryLimitTests {
    private func read(_ files: [String: String]) -> (MemoryLimit, MemoryUse?) {
        var all = files
        all["/proc/self/status"] =
            files["/proc/self/status"] ?? "VmRSS:\t 9 kB\nRssAnon:\t   2 kB\n"
        all["/proc/meminfo"] = "MemTotal:   100 kB\nMemFree: 1 kB\nMemAvailable:  70 kB\n"
        let lines: (String) -> [Substring] = { all[$0, default: ""].split(separator: "\n") }
        let limit = MemoryLimit(folders: ["slice", "unit"], machine: 102_400, lines: lines)
        return (limit, limit.use(lines: lines))
    }

    @Test func `the least limit of all cgroups counts, without its page cache`() {
        let (limit, use) = read([
            "slice/memory.max": "9000", "slice/memory.high": "max", "unit/memory.max": "max",
            "unit/memory.high": "5000",
            "unit/memory.stat": "anon_thp 7\nanon 3000\nfile 900\nsock 40",
        ])
        #expect(limit.hard == 9000 && limit.least == 5000)
        #expect(use == MemoryUse(size: 5000, used: 3040, own: 2048))
    }

    @Test func `without a limit the machine counts`() {
        let (limit, use) = read(["unit/memory.limit_in_bytes": "9223372036854771712"])
        #expect(limit.least == nil && use == MemoryUse(size: 102_400, used: 30_720, own: 2048))
    }

    @Test func `the cache of ZFS is free, down to its minimum`() {
        let cache =
            "c_min    4    2000\nc_max    4    50000\nsize    4    22000\nhdr_size    4    7"
        #expect(read(["/proc/spl/kstat/zfs/arcstats": cache]).1?.used == 30_720 - 20_000)
    }

    @Test func `in LXC the cache of ZFS is the host's, and frees nothing in the container`() {
        let lxcfs = "90 80 0:41 /proc/meminfo /proc/meminfo rw,nosuid - fuse.lxcfs lxcfs rw"
        let stats = "/proc/spl/kstat/zfs/arcstats"
        let files = [stats: "c_min 4 2000\nsize 4 22000", "/proc/self/mountinfo": lxcfs]
        #expect(read(files).1?.used == 30_720)
        // A cache that is larger than the used memory is no part of it.
        #expect(read([stats: "c_min 4 2000\nsize 4 900000"]).1?.used == 30_720)
    }

    @Test func `a container of version 1 sees the limit of its parent`() {
        let files = [
            "slice/memory.limit_in_bytes": "9223372036854771712",
            "slice/memory.stat": "hierarchical_memory_limit 8000\ntotal_rss 3000",
        ]
        let (limit, use) = read(files)
        #expect(limit.hard == 8000 && use == MemoryUse(size: 8000, used: 3000, own: 2048))
    }

    @Test func `gVisor tells only the resident size, and other systems nothing`() {
        #expect(read(["/proc/self/status": "VmRSS:\t9 kB"]).1?.own == 9 << 10)
        #expect(read(["/proc/self/status": ""]).1 == nil)
    }

    private func use(_ own: Int, all: Int) -> MemoryUse {
        MemoryUse(size: 8000 << 20, used: all << 20, own: own << 20)
    }

    @Test func `a server may take most of a machine of its own`() {
        #expect(use(6500, all: 6800).free > 0 && use(7000, all: 7300).free < 0)
    }

    @Test func `a neighbour does not stop a small tree`() {
        #expect(use(1000, all: 7990).free == 1000 << 20)
    }

    @Test func `three servers in one cgroup take a third each`() {
        #expect((2200..<2400).contains(use(100, all: 300).free >> 20))
    }

    @Test func `the end of a backlog trims once`() {
        var watch = MemoryWatch()
        let trims = [5, 0, 500, 5, 0, 0].map { watch.wantsTrim(unsent: $0 << 20) }
        #expect(trims == [false, false, false, false, true, false])
    }

    @Test func `a server without room trims again, although it does not grow`() {
        var watch = MemoryWatch()
        let trims = (0..<5).map { _ in watch.wantsTrim(at: use(7200, all: 7200)) }
        #expect(trims == [true, false, false, false, true])
    }
}
