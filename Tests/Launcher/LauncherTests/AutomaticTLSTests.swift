import Certificates
import EnsemblePlan
import ServerProbes
import Specs
import Testing

@testable import Ensembles
@testable import Runtimes

/// The decisions behind the key `tls`.
@Suite struct AutomaticTLSTests {
    private func parsed(_ text: String) -> (spec: EnsembleSpec?, problems: [SpecProblem]) {
        SpecParser.parse(text, file: "spec", defaultName: "a")
    }

    @Test(arguments: [
        "auto", "off", "{lifetime: 90s, plainClients: true, names: [a.example, '::2']}",
    ])
    func `the key survives the record and the printed spec`(value: String) throws {
        let spec = try #require(parsed("servers: 3\ntls: \(value)").spec)
        #expect(spec.tls != nil && parsed(spec.yaml).spec?.tls == spec.tls)
        #expect(EnsembleRecord.spec(EnsembleRecord.text(of: spec), name: "a").tls == spec.tls)
    }

    @Test(arguments: [
        ("true", "known: auto, manual, off"), ("manual", "needs ssl.keyStore.location"),
        ("{lifetime: 90}", "such as 90d"), ("{names: ['a:2181']}", "without a port"),
        ("auto\nconfig: {ssl.keyStore.location: /a}", "tls: manual"),
        ("auto\nconfig: {portUnification: true}", "sets portUnification itself"),
        ("auto\nruntime: external", "AVIARY_CLIENT_CONFIGURATION"),
    ])
    func `a mistake names its cause`(value: String, cause: String) {
        let (spec, problems) = parsed("servers: 3\ntls: \(value)")
        #expect(spec == nil && problems.contains { $0.message.contains(cause) }, "\(problems)")
    }

    @Test(arguments: TLSStage.allCases, TLSStage.allCases)
    func `no round takes a server two stages away from another one`(
        reached: TLSStage, goal: TLSStage
    ) {
        for other in TLSStage.allCases where abs(other.rawValue - reached.rawValue) <= 1 {
            let rounds = reached.rounds(to: goal, running: [reached, other])
            #expect(rounds.last == goal)
            for (before, after) in [(other, rounds[0])] + zip([reached] + rounds, rounds) {
                #expect(abs(before.rawValue - after.rawValue) <= 1)
            }
            // The launcher looks for plain clients only between two rounds.
            #expect(rounds[0] != .required || max(reached, other) == .required)
        }
    }

    @Test func `a certificate is due after two thirds of its life, or for other CAs`() throws {
        let (now, other) = (Int64(1_800_000_000), try CertificateAuthority(ensemble: "a", now: 0))
        let authority = try CertificateAuthority(ensemble: "a", now: now)
        func order(_ trusted: String = "") -> ServerCertificateOrder {
            ServerCertificateOrder(name: "server-1", hosts: ["a"], lifetime: 60, trusted: trusted)
        }
        let issued = try #require(CertificateFacts(pem: try authority.issue(order(), now: now).pem))
        #expect(order().isMet(by: issued, issuer: authority, now: now + 39))
        #expect(!order().isMet(by: issued, issuer: authority, now: now + 40))
        #expect(!order().isMet(by: issued, issuer: other, now: now))
        #expect(!order("more").isMet(by: issued, issuer: authority, now: now))
    }

    @Test func `holders of neighbouring phases trust each other and the launcher`() throws {
        var phases = [try AuthorityRecord(ensemble: "a", now: 1_800_000_000)]
        var record = phases[0]
        try record.beginReplacement(ensemble: "a", now: 1_800_000_000)
        for _ in 0..<4 {
            phases.append(try #require(AuthorityRecord(record.text)))
            record.beginNextPhase()
        }
        for (first, second) in Array(zip(phases, phases.dropFirst()))
            + zip(phases.dropFirst(), phases)
        {
            #expect(first.trusted.contains(second.issuerOfServers.own.certificate))
        }
        for (before, after) in zip(phases, phases.dropFirst()) {
            #expect(before.trusted.contains(after.current.authority.own.certificate))
        }
        #expect(record.phase == .single && !record.trusted.contains(phases[0].trusted))
    }

    @Test func `an absent server stops a replacement, but no renewal`() {
        #expect(
            CertificatePlanner.decide([.unreachable, .outdated], isFinishing: true) == .issue([1]))
        #expect(
            CertificatePlanner.decide([.unreachable, .notShown], isFinishing: true)
                == .wait([0, 1]))
        #expect(CertificatePlanner.decide([.current], isFinishing: true) == .beginNextPhase)
    }

    @Test func `a session without a connection may belong to a plain client`() {
        let figures = ServerFigures(
            "zk_global_sessions\t2\nzk_tls_sessions\t1\nzk_plain_sessions\t0\n")
        #expect(
            !PlainClientCount([figures]).isComplete
                && PlainClientCount([figures, figures]).isComplete)
        #expect(PlainClientCount([figures, ServerFigures(nil)]).warning != nil)
    }
}
