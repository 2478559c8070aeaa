import AviaryClient
import AviaryRecipes
import Foundation
import Testing

/// The work that `Tests/Interop/client/test_recipes.py` asks for, in one line: the server, the path, the kind of
/// the lock, how often to take it, and the file to write into.
private let words: [String]? = ProcessInfo.processInfo.environment["AVIARY_TEST_WORK"]?
    .split(separator: " ").map(String.init)

/// Clients with Curator and kazoo do the same work at the same time.
@Test(.enabled(if: words?.count == 5))
func `work under a lock that other libraries use too is done alone`() async throws {
    let words = try #require(words)
    let file = URL(fileURLWithPath: words[4])
    func write(_ line: String) throws {
        let handle = try FileHandle(forWritingTo: file)
        try handle.seekToEnd()
        try handle.write(contentsOf: Data("\(line)\n".utf8))
        try handle.close()
    }
    try await ZooKeeperClient.withSession(at: words[0]) { client in
        for _ in 0..<(Int(words[3]) ?? 0) {
            let lease =
                switch words[2] {
                case "latch": try await LeaderElection(client, Path(words[1])).lead()
                case "write":
                    try await DistributedLock(client, Path(words[1]), names: .curatorReadWrite)
                        .acquire()
                case "read": try await DistributedLock(client, Path(words[1])).acquire(.shared)
                default: try await DistributedLock(client, Path(words[1])).acquire()
                }
            try write("+aviary:\(lease.token.rawValue)")
            try await ContinuousClock().sleep(for: .milliseconds(5))
            try write("-aviary:\(lease.token.rawValue)")
            await lease.release()
        }
    }
}
