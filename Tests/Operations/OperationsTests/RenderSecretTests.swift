import Foundation
import Specs
import Testing

@testable import ContainerImage
@testable import Manifests

/// The secret between servers in rendered units, and in the environment of a container.
struct RenderSecretTests {
    private let secret = String(repeating: "a", count: 32)

    private func spec(_ text: String) throws -> EnsembleSpec {
        try #require(SpecParser.parse(text, file: "s.yaml", defaultName: "shop").spec)
    }

    @Test func `a unit has no secret, and the private file beside it has all`() throws {
        let options = RenderOptions()
        let text = "servers: 2\nconfig: {ssl.keyStore.password: 'a%b\"c'}\n"
        let files = try SystemdUnits.render(try spec(text), options)
        #expect(files.suffix(2).map(\.name) == ["aviary-shop-1.env", "aviary-shop-2.env"])
        for (unit, closed) in zip(files, files.suffix(2)) {
            #expect(unit.text.contains("\nEnvironmentFile=/etc/systemd/system/\(closed.name)\n"))
            #expect(!unit.text.contains("password") && !unit.text.contains(options.secret))
            #expect(
                closed.text.split(separator: "\n").dropFirst() == [
                    #"ZOO_CFG_ssl_keyStore_password="a%b\"c""#,
                    "AVIARY_SECRET=\"\(options.secret)\"",
                ])
        }
        let own = try spec("servers: 1\nconfig: {aviary.secretFile: /etc/secret}\n")
        #expect(try !SystemdUnits.render(own, options)[1].text.contains("AVIARY_SECRET"))
    }

    @Test func `only an earlier file of the same ensemble gives the secret`() throws {
        let folder = NSTemporaryDirectory() + "units-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        func found(after name: String, _ text: String) throws -> String? {
            try text.write(toFile: "\(folder)/\(name)", atomically: false, encoding: .utf8)
            return try SystemdUnits.secret(of: try spec("servers: 3\n"), in: folder)
        }
        #expect(try found(after: "aviary-shop-test-1.env", "AVIARY_SECRET=other\n") == nil)
        for text in ["\"\(secret)\"\n", "'\(secret)' \r\n", secret] {
            #expect(try found(after: "aviary-shop-7.env", "AVIARY_SECRET=" + text) == secret)
        }
    }

    @Test func `the variable becomes a private file, or stops the start`() throws {
        let planned = try plan(["AVIARY_SECRET": secret])
        let file = ContainerPlan.File(
            path: "/conf/aviary.secret", text: secret + "\n", isPrivate: true)
        #expect(planned.files.contains(file) && !planned.notes.joined().contains(secret))
        #expect(complaints(["AVIARY_SECRET": "short"]).contains("needs at least 32"))
        #expect(
            complaints(["AVIARY_SECRET": "a" + String(repeating: " ", count: 40) + "b"]).contains(
                "has 2 characters"))
        #expect(try plan(["AVIARY_SECRET": "OFF"]).files.contains { $0.text == "OFF\n" })
        #expect(
            complaints(["AVIARY_SECRET": secret, "ZOO_CFG_aviary_secretFile": "/s"])
                .contains("are both set"))
        let own = ["/conf/zoo.cfg": "dataDir=/data\nclientPort=2181\n"]
        #expect(complaints(["AVIARY_SECRET": secret], files: own).contains("has no effect"))
    }

    @Test(arguments: [("ssl_keyStore_password", true), ("ssl_keyStore_passwordPath", false)])
    func `a generated configuration is private if it has a password`(key: String, isPrivate: Bool)
        throws
    {
        let files = try plan(["ZOO_CFG_\(key)": "/x"]).files
        #expect(files.first { $0.path == "/conf/zoo.cfg" }?.isPrivate == isPrivate)
    }
}
