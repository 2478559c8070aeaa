import AviaryRecords
import Certificates
import Configuration
import Formats
import NIOCore
import NIOHTTP1
import ServerCore
import ServerProbes

/// How this server speaks to the AdminServers of others.
struct PartSettings: Sendable {
    /// The certificates if the AdminServers of the ensemble use TLS; nil if they do not.
    var tls: TLSContext?
    /// The certificates if the client ports accept only TLS; nil if they do not.
    var clientTLS: TLSContext?
    /// Whether the ensemble encrypts the traffic between its servers.
    ///
    /// Then ids and passwords may not leave this machine without TLS.
    var isProtected = false
    /// A hash of the ensemble's mark (`aviary.ensemble`); nil if it has none.
    var mark: String?
    /// The port of this server's AdminServer: others often have the same.
    var port: UInt16 = 8080

    /// Whether a request to this host may have the credentials of a caller and the ids of sessions.
    ///
    /// `isSecure` says whether the caller uses TLS.
    func maySendSecrets(to host: String, isSecure: Bool) -> Bool {
        tls != nil || HostName.isLoopback(host) || !isProtected && !isSecure
    }
}

/// What another server has answered.
struct MemberAnswer: Sendable {
    var glance: ServerGlance
    /// The port where the server tells more to other servers of ours; nil if it does not.
    var partPort: Int?
    /// Whether the server itself has named that port at its client port, or proves itself with TLS.
    ///
    /// Another program can have a port that was only guessed, and must get no password.
    var isPortProven = false
    /// From where browsers may open its console; nil if that is unknown.
    var audience: ConsoleConfiguration.Audience?

    /// Returns a request to the server with the credentials of `caller`; nil if they may not go there.
    func fetch(
        at place: ProbeAddress, for caller: HTTPRequest, _ settings: PartSettings
    ) -> HTTPFetch? {
        guard isPortProven, let partPort,
            settings.maySendSecrets(to: place.host, isSecure: caller.isSecure)
        else { return nil }
        var fetch = MemberProbe.fetch(at: place.host, partPort, settings)
        fetch.authorization = caller.headers.first(name: "Authorization")
        return fetch
    }
}

/// The other members of the ensemble, with their latest answers.
struct OtherMembers: Sendable {
    var members: [(id: ServerID, place: ProbeAddress)] = []
    var answers: [ServerID: MemberAnswer] = [:]

    /// Sends a request to each member that tells more than `srvr`, with the credentials of `caller`.
    ///
    /// Returns the answers in the order of `members`; nil for one without an answer.
    func ask(
        for caller: HTTPRequest, _ settings: PartSettings, on loop: any EventLoop,
        _ complete: (inout HTTPFetch) -> Void
    ) -> EventLoopFuture<[ByteBuffer?]> {
        let parts = members.map { id, place -> EventLoopFuture<ByteBuffer?> in
            guard var fetch = answers[id]?.fetch(at: place, for: caller, settings) else {
                return loop.makeSucceededFuture(nil)
            }
            complete(&fetch)
            return fetch.send(on: loop).map { $0.status == 200 ? $0.body : nil }
                .recover { _ in nil }
        }
        return EventLoopFuture.whenAllSucceed(parts, on: loop)
    }
}

/// A server of another ensemble has taken the addresses of a stopped member.
///
/// Ensembles on one machine often use the same ports. Such a server must get no password.
private struct ForeignServer: Error {}

/// Asks another member of the ensemble for its state.
///
/// It needs no credentials: every server tells this to everybody, as with `mntr`.
struct MemberProbe: Sendable {
    static let path = "/console/data/part"

    let member: Member
    let place: ProbeAddress
    let settings: PartSettings
    /// The latest answer of the server; nil if it has not answered the last question.
    var latest: MemberAnswer?

    /// Asks the server.
    func ask(on loop: any EventLoop) -> EventLoopFuture<MemberAnswer> {
        guard let latest, let port = latest.partPort else { return askWithWords(on: loop) }
        return part(at: port, isProven: latest.isPortProven, on: loop).flatMapError { _ in
            askWithWords(on: loop)
        }
    }

    /// Asks at the client port, as every ZooKeeper server answers, and then for more.
    private func askWithWords(on loop: any EventLoop) -> EventLoopFuture<MemberAnswer> {
        let port = Int(settings.port)
        // Without a known port for clients, only a server of ours can answer.
        guard place.port > 0 else { return part(at: port, on: loop) }
        let figures = word("mntr", on: loop).map { Optional($0) }.recover { _ in nil }
        return word("srvr", on: loop).and(figures).flatMap { summary, figures in
            let glance = ServerGlance(id: member.id, summary: summary, figures: figures)
            let answer = MemberAnswer(glance: glance)
            guard ServerSummary(summary).product != .apache else {
                return loop.makeSucceededFuture(answer)
            }
            let named = glance.adminPort.map { Int($0) }
            return part(at: named ?? port, isProven: named != nil, on: loop)
                .flatMapErrorThrowing { error in
                    if error is ForeignServer { throw error }
                    return answer
                }
        }.flatMapError { _ in part(at: port, on: loop) }
    }

    private func word(_ word: String, on loop: any EventLoop) -> EventLoopFuture<String> {
        Dial(host: place.host, port: place.port, tls: settings.clientTLS).ask(word, on: loop)
    }

    /// Asks a server of ours.
    ///
    /// Another server or program can have the port, so the answer must name the member.
    private func part(
        at port: Int, isProven: Bool = false, on loop: any EventLoop
    ) -> EventLoopFuture<MemberAnswer> {
        MemberProbe.fetch(at: place.host, port, settings).send(on: loop).flatMapThrowing {
            response in
            let value = JSONValue(parsing: String(buffer: response.body)) ?? .null
            // While an ensemble gets its mark, some servers have none.
            let mark = settings.mark.map { value["mark"]?.string ?? $0 }
            // A port that was only guessed says nothing about the server at the client port.
            if isProven, mark != settings.mark { throw ForeignServer() }
            guard response.status == 200, mark == settings.mark,
                value["address"]?.string == member.quorum.description,
                let glance = ServerGlance(value), glance.id == member.id
            else { throw ProbeFailure(.foreign, "another program answers at its admin port") }
            return MemberAnswer(
                glance: glance, partPort: port,
                isPortProven: isProven || settings.tls?.settings.verifiesHost == true,
                audience: value["console"]?.string.flatMap { .init(rawValue: $0) })
        }
    }

    /// Returns the request to the AdminServer of a member.
    static func fetch(at host: String, _ port: Int, _ settings: PartSettings) -> HTTPFetch {
        HTTPFetch(Dial(host: host, port: port, tls: settings.tls), path: MemberProbe.path)
    }
}
