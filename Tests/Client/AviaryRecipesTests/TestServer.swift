import AviaryClient
import Foundation
import NIOCore
import NIOPosix
import Testing

/// A real server for the tests of this target, on a free port of this machine.
///
/// It ends with the process of the tests.
final class TestServer: Sendable {
    /// The server that all tests share.
    static let shared = Task { try await TestServer() }

    private let port: Int

    private init() async throws {
        port = try await Self.freePort()
        let folder = FileManager.default.temporaryDirectory
            .appendingPathComponent("aviary-recipes-\(port)-\(getpid())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        let configuration = folder.appendingPathComponent("zoo.cfg")
        try """
        tickTime=100
        dataDir=\(folder.path)/data
        clientPort=\(port)
        clientPortAddress=127.0.0.1
        admin.enableServer=false
        """.write(to: configuration, atomically: true, encoding: .utf8)
        // On macOS, a program of the toolchain loads the tests, so Tests/run.py names the folder.
        let programs =
            ProcessInfo.processInfo.environment["TEST_PROGRAMS"].map { URL(fileURLWithPath: $0) }
            ?? URL(fileURLWithPath: CommandLine.arguments[0]).deletingLastPathComponent()
        let program = programs.appendingPathComponent("aviary")
        // The shell ends the server when this process, and with it the pipe, is gone.
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/bin/sh")
        process.arguments = [
            "-c", "\"$0\" server \"$1\" & read line; kill -9 $!; rm -rf \"$2\"", program.path,
            configuration.path, folder.path,
        ]
        process.standardInput = Pipe()
        process.standardOutput = FileHandle.nullDevice
        process.standardError = FileHandle.nullDevice
        try process.run()
    }

    /// Returns a free port below those that the system gives to outgoing connections.
    private static func freePort() async throws -> Int {
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        while true {
            let port = Int.random(in: 12_000...30_000)
            guard let probe = try? await bootstrap.bind(host: "127.0.0.1", port: port).get() else {
                continue
            }
            try await probe.close()
            return port
        }
    }

    /// Returns a new client of the server, with a session timeout of two seconds.
    static func client() async throws -> ZooKeeperClient {
        let server = try await shared.value
        let client = ZooKeeperClient(try ConnectString("127.0.0.1:\(server.port)"), timeout: 2_000)
        try await client.waitUntilConnected(patience: .seconds(30), isPersistent: true)
        return client
    }
}

/// Waits until a condition holds, and fails after 30 seconds.
func eventually(
    _ what: String, _ condition: () async throws -> Bool,
    sourceLocation: SourceLocation = #_sourceLocation
) async throws {
    let end = ContinuousClock.now + .seconds(30)
    while try await !condition() {
        guard ContinuousClock.now < end else {
            Issue.record("not within 30 seconds: \(what)", sourceLocation: sourceLocation)
            return
        }
        try await ContinuousClock().sleep(for: .milliseconds(5))
    }
}
