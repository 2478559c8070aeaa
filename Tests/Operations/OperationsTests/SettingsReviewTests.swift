import EnsemblePlan
import Formats
import Testing

@testable import Takeover

/// What the AdminServer of Apache ZooKeeper tells about the settings of a server.
@Suite struct SettingsReviewTests {
    private func verdict(_ more: String) throws -> (refusal: String?, notes: [String]) {
        // The first four are in every process.
        let text = """
            {"java.version": "17", "zookeeper.log.dir": "/logs", "zookeeper.admin.serverPort": "8080",
             "zookeeper.4lw.commands.whitelist": "*"\(more)}
            """
        return SettingsReview.verdict(on: try #require(JSONValue(parsing: text)))
    }

    @Test func `usual settings get only the note on administrators`() throws {
        let found = try verdict(", \"jute.maxbuffer\": \"2000000\", \"zookeeper.skipACL\": \"yes\"")
        #expect(found.refusal == nil && found.notes.map { $0.contains("super user") } == [true])
    }

    @Test func `a setting that Aviary does not have prevents the takeover`() throws {
        let found = try verdict(", \"zookeeper.ssl.crl\": \"true\"")
        #expect(found.refusal?.contains("ssl.crl=true") ?? false)
        let own = try verdict(", \"zookeeper.authProvider.1\": \"com.example.Own\"")
        #expect(own.refusal?.contains("com.example.Own") ?? false)
    }

    @Test func `settings without effect and files are named`() throws {
        let found = try verdict(
            ", \"zookeeper.snapCont\": \"5\", \"java.security.auth.login.config\": \"/etc/jaas.conf\""
        )
        #expect(found.refusal == nil && found.notes.count == 3)
        #expect(found.notes[0].contains("snapCont") && found.notes[1].contains("/etc/jaas.conf"))
        #expect(found.notes[2].contains("aviary.adminByRootACL=true"))
    }
}
