import Simulation
import Storage
import Testing

@testable import ServerDriver

/// The client ports that a server opens, depending on zoo.cfg and its own member line.
struct ServerFilesTests {
    private let fileSystem = SimulatedFileSystem()

    private func read(
        _ lines: String, own line: String, agreed: String? = nil
    ) throws -> ServerFiles {
        try fileSystem.makeDirectory("/d")
        try fileSystem.makeDirectory("/c")
        let others = "server.2=b:1:2;2181\nserver.3=c:1:2;2181\n"
        let text = "dataDir=/d\nreconfigEnabled=true\n\(lines)\nserver.1=a:1:2\(line)\n\(others)"
        fileSystem.install(Array(text.utf8), at: "/c/zoo.cfg")
        fileSystem.install(Array("1\n".utf8), at: "/d/myid")
        if let agreed {
            let text = "server.1=a:1:2:participant\(agreed)\n\(others)"
            fileSystem.install(Array(text.utf8), at: "/d/zoo.cfg.dynamic.5")
        }
        return try ServerFiles.read("/c/zoo.cfg", in: fileSystem).get()
    }

    @Test func `a member line with only a TLS port opens no other port, even without a key store`()
        throws
    {
        let closed = try read("", own: ";;2281")
        #expect(closed.plainPort == nil && closed.configuration.secureClientPort == nil)
        #expect(
            closed.warnings.contains { $0.message.contains("ssl.keyStore.location is missing") })
        let open = try read("ssl.keyStore.location=/k.pem", own: ";;2281")
        #expect(open.plainPort == nil && open.configuration.secureClientPort == 2281)
        #expect(try read("", own: "").plainPort == 2181)
        #expect(try read("clientPort=2190", own: ";;2281").plainPort == 2190)
    }

    @Test func `an id above 254 is refused with extended types`() throws {
        func install(_ id: Int, _ keys: String) throws {
            try fileSystem.makeDirectory("/d")
            try fileSystem.makeDirectory("/c")
            let text = "dataDir=/d\n\(keys)\nserver.\(id)=a:1:2;2181\nserver.2=b:1:2;2181\n"
            fileSystem.install(Array(text.utf8), at: "/c/zoo.cfg")
            fileSystem.install(Array("\(id)\n".utf8), at: "/d/myid")
        }
        try install(300, "")
        #expect(try ServerFiles.read("/c/zoo.cfg", in: fileSystem).get().server.rawValue == 300)
        try install(300, "extendedTypesEnabled=true")
        #expect(throws: (any Error).self) {
            _ = try ServerFiles.read("/c/zoo.cfg", in: fileSystem).get()
        }
    }

    @Test func `a port that the ensemble has closed stays closed if zoo.cfg is not writable`()
        throws
    {
        let keys = "ssl.keyStore.location=/k.pem\nclientPort=2181"
        #expect(try read(keys, own: ";2181", agreed: ";2181").plainPort == 2181)
        #expect(try read(keys, own: ";2181", agreed: ";;2281").plainPort == nil)
    }
}
