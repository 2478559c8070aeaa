import Storage
import SystemCalls
import Testing

@testable import ServerDriver

struct CoresTests {
    @Test(arguments: [
        (["max": "250000 100000"], [3]), (["max": "max 100000"], []),
        (["cfs_quota_us": "200000", "cfs_period_us": "100000"], [2]),
        (["cfs_quota_us": "-1", "cfs_period_us": "100000"], []),
    ])
    func `a quota counts as whole cores`(files: [String: String], cores: [Int]) throws {
        let folder = "\(Files.temporaryFolder)/cores-\(UInt64.random(in: .min ... .max))"
        try Files.makeDirectory(folder, mode: 0o700)
        for (name, text) in files {
            try AtomicFile.write(
                Array("\(text)\n".utf8), to: "\(folder)/cpu.\(name)", in: POSIXFileSystem())
        }
        #expect(Cores.quotas(in: [folder]) == cores)
        for name in files.keys { try Files.removeFile("\(folder)/cpu.\(name)") }
        try Files.removeDirectory(folder)
    }

    @Test func `the affinity counts its bits`() {
        #expect(Cores.affinity(in: ["Cpus_allowed:\t01,000000f2", "Cpus_allowed_list:\t1"]) == [6])
    }
}
