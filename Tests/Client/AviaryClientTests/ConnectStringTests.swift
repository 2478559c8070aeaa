import AviaryRecords
import NIOCore
import Testing

@testable import AviaryClient

@Suite struct ConnectStringTests {
    @Test func `a connect string has servers, default ports, IPv6 addresses and a chroot`() throws {
        let parsed = try ConnectString("a:1,b, [::1]:3,[fe80::1]/app/one")
        #expect(
            parsed.servers == [
                ServerAddress(host: "a", port: 1), ServerAddress(host: "b", port: 2181),
                ServerAddress(host: "::1", port: 3), ServerAddress(host: "fe80::1", port: 2181),
            ])
        #expect(parsed.chroot == Chroot("/app/one"))
        #expect(try ConnectString("a:1/").chroot == .none)
        #expect(parsed.description == "a:1,b:2181,[::1]:3,[fe80::1]:2181/app/one")
    }

    @Test func `a connect string can name a service in DNS`() throws {
        let parsed = try ConnectString("dns-srv://_client._tcp.zk.example/app")
        #expect(parsed == ConnectString(service: "_client._tcp.zk.example", chroot: Chroot("/app")))
        #expect(parsed.description == "dns-srv://_client._tcp.zk.example/app")
        #expect(try ConnectString("dns-srv://zk/").chroot == .none)
    }

    @Test(arguments: [
        "", ",", "/x", "a:0", "a:70000", "a:x", ":2181", "a:1/x/", "a:1//x", "a b:1", "[::1]2:3",
        "[::1", "zk://a:1/x", "dns-srv://", "dns-srv:///x", "dns-srv://zk:2181", "dns-srv://a,b",
    ])
    func `invalid connect strings are rejected`(_ text: String) {
        #expect(throws: ZooKeeperError.self) { try ConnectString(text) }
    }

    @Test func `a chroot is added to paths and removed from them`() {
        let chroot = Chroot("/app")
        #expect(chroot.absolute("/") == "/app")
        #expect(chroot.absolute("/x") == "/app/x")
        #expect(chroot.relative("/app") == "/")
        #expect(chroot.relative("/app/x") == "/x")
        #expect(chroot.relative("/apple") == "/apple")
        #expect(Chroot.none.absolute("/x") == "/x")
    }

    @Test func `frames are complete even if their bytes arrive in pieces`() {
        let stream: [UInt8] = [0, 0, 0, 2, 7, 8, 0, 0, 0, 0, 0, 0, 0, 1, 9]
        for size in 1...stream.count {
            var cutter = FrameCutter()
            var frames: [[UInt8]] = []
            for start in stride(from: 0, to: stream.count, by: size) {
                var part = ByteBuffer(bytes: stream[start..<min(start + size, stream.count)])
                cutter.append(&part)
                while case .frame(let frame) = cutter.next() { frames.append(frame) }
            }
            #expect(frames == [[7, 8], [], [9]])
        }
    }

    @Test func `invalid frame lengths are detected`() {
        for length: Int32 in [-1, .min, .max, 64 * 1024 * 1024 + 1] {
            var cutter = FrameCutter()
            var bytes = ByteBuffer(integer: length)
            cutter.append(&bytes)
            #expect(cutter.next() == .nonsense(length))
        }
    }

    @Test func `many watches are set again in several requests of limited size`() {
        var registry = WatchRegistry()
        let name = String(repeating: "x", count: 1_000)
        for number in 0..<300 {
            let path = Path("/\(name)\(number)")
            registry.left(WatchIntent(kind: .data, path: path, watcher: .session), error: .ok)
            registry.left(WatchIntent(kind: .children, path: path, watcher: .session), error: .ok)
        }
        let requests = registry.requests(since: Zxid(4))
        #expect(requests.count == 5)
        #expect(requests.reduce(0) { $0 + ($1.dataWatches?.count ?? 0) } == 300)
        #expect(requests.reduce(0) { $0 + ($1.childWatches?.count ?? 0) } == 300)
    }
}
