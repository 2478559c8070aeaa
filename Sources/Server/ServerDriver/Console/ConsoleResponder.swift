import AviaryRecords
import Configuration
import Formats
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import ServerCore
import ServerProbes

/// The console: a page that shows the ensemble, and its data.
///
/// Every answer has exactly what the caller may read through the client port. The replica answers in
/// short turns, and the text is made on other threads.
final class ConsoleResponder: Sendable {
    /// The settings that the responder needs.
    struct Settings: Sendable {
        var console = ConsoleConfiguration()
        /// The name of the ensemble; nil if it has none.
        var ensemble: String?
        /// The port of this server for clients without TLS; nil if there is none.
        var clientPlace: ProbeAddress?
        var parts = PartSettings()
        var history: HistoryReader?
        /// Whether a trusted proxy names the addresses of callers.
        var trustsForwardedFor = false
        /// Whether a caller with the server's own address uses this machine.
        var trustsOwnAddress = false
        /// Whether no client port serves a client without a certificate.
        var needsCertificate = false
    }

    /// The caller of a request, and what it may see.
    struct Caller: Sendable {
        let identities: [Identity]
        let isAdministrator: Bool
        /// The names by which it sees sessions.
        let names: SessionNames
        /// Whether it uses this machine.
        let isLocal: Bool
    }

    /// The path of the page; all data is below it.
    static let path = "/console"
    /// The most bytes of a request: data of 64 KiB in base64, or the ids of some thousand sessions.
    private static let bodySizeMax = 128 << 10

    let settings: Settings
    let host: NIOLoopBound<ReplicaHost>
    let collector: MemberCollector
    let examination: Examination
    let searches: NIOLoopBound<SearchTable>
    let loop: any EventLoop
    private let turns: ServerTurns
    let recorded = NIOLockedValueBox(ServerPast())
    let overview = NIOLockedValueBox(
        (figures: [OverviewFigure: Double](), until: NIODeadline.distantPast))

    /// Creates the responder; call this on the loop of the server.
    init(
        _ host: ReplicaHost, _ settings: Settings, _ turns: ServerTurns,
        _ examination: Examination, on loop: any EventLoop
    ) {
        self.settings = settings
        self.host = NIOLoopBound(host, eventLoop: host.loop)
        self.collector = MemberCollector(settings.parts, on: loop)
        self.examination = examination
        self.searches = NIOLoopBound(SearchTable(), eventLoop: host.loop)
        self.loop = loop
        self.turns = turns
        if settings.console.audience != .off { recordPast() }
    }

    /// Returns the name in the mark of an ensemble, which is `NAME.` and 16 digits if the launcher has
    /// made it.
    static func ensembleName(_ mark: String) -> String {
        let digits = mark.utf8.suffix(17)
        guard mark.utf8.count > 17, digits.first == UInt8(ascii: "."),
            digits.dropFirst().allSatisfy({ Character(UnicodeScalar($0)).isHexDigit })
        else { return mark }
        return String(mark.dropLast(17))
    }

    /// Whether a request is for the console.
    static func owns(_ request: HTTPRequest) -> Bool {
        request.path == path || request.path.hasPrefix(path + "/")
    }

    /// Returns the limit for the body of a request.
    func bodyBound(_ request: HTTPRequest) -> HTTPBodyBound {
        HTTPBodyBound(sizeMax: ConsoleResponder.bodySizeMax)
    }

    func respond(_ request: HTTPRequest) -> EventLoopFuture<HTTPResponse> {
        loop.makeFutureWithTask { [self] in
            let kind = String(request.path.dropFirst(ConsoleResponder.path.count))
            let isPage = kind.isEmpty || kind == "/"
            do throws(ConsoleRefusal) {
                let caller = try await admit(request, opensPage: isPage)
                if isPage { return page }
                return HTTPResponse(200, try await data(kind, request, caller))
            } catch {
                guard isPage else { return error.response }
                var response = HTTPResponse.plain(
                    HTTPResponseStatus(statusCode: error.status), error.text)
                response.protect()
                return response
            }
        }
    }

    private var page: HTTPResponse {
        let document = ConsoleDocument.built
        var response = HTTPResponse(.ok, "text/html; charset=utf-8", document.html)
        response.headers.add(name: "Content-Security-Policy", value: document.policy)
        response.protect()
        return response
    }

    private func data(
        _ kind: String, _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        let isPost = request.method == .POST
        switch kind {
        case "/data/change" where isPost: return try await change(request, caller)
        case "/data/part" where isPost: return try await connections(request, caller)
        case ToldFindings.kind where isPost: return try hear(request, caller)
        case "/data/change", ToldFindings.kind:
            throw ConsoleRefusal(405, "\(request.path) needs POST.")
        case _ where isPost: throw ConsoleRefusal(405, "Use GET to read data.")
        case "/data/part" where request.query["by"] != nil: return try await usage(request, caller)
        case "/data/part" where request.query["seconds"] != nil: return try await ownPast(request)
        case "/data/part": return try await part()
        case "/data/state": return try await state(request, caller)
        case "/data/znode": return try await znode(request, caller)
        case "/data/past": return try await past(request)
        case "/data/history": return try await history(request, caller)
        case "/data/search": return try await search(request, caller)
        case "/data/sessions": return try await sessions(request, caller)
        case "/data/queues": return try await queues(request, caller)
        case "/data/top": return try await top(request, caller)
        default: throw ConsoleRefusal(404, "\(request.path) does not exist.")
        }
    }

    // MARK: The server's turns

    /// Asks the replica one question, when its turn comes.
    func ask<Answer: Sendable>(
        _ question: @escaping @Sendable (Replica, Moment) -> Answer
    ) async throws(ConsoleRefusal) -> Answer {
        let host = host
        return try await turn { question(host.value.replica, Clock.now()) }
    }

    /// Runs `body` on the server's loop, when its turn comes.
    func turn<Answer: Sendable>(
        _ body: @escaping @Sendable () -> Answer
    ) async throws(ConsoleRefusal) -> Answer {
        do { return try await turns.take(body).get() } catch {
            throw ConsoleRefusal(503, "This server is shutting down.")
        }
    }

    // MARK: Who asks

    /// Returns what a caller may see; refuses requests that may not come here at all.
    private func admit(
        _ request: HTTPRequest, opensPage: Bool
    ) async throws(ConsoleRefusal) -> Caller {
        let headers = request.headers
        // Other servers ask for the part of this one.
        let isPart = request.path == MemberProbe.path
        let isLocal = ConsoleGuard.isLocal(
            request.address, own: settings.trustsOwnAddress ? request.ownAddress : nil, headers)
        let name = headers.first(name: "Host")
        if let refusal = refusal(of: request, isPart: isPart, isLocal: isLocal) { throw refusal }
        guard ConsoleGuard.isOwnOrigin(headers.first(name: "Origin"), host: name),
            ConsoleGuard.isOwnPage(headers, opensPage: opensPage),
            !isPart || !headers.contains(name: "Sec-Fetch-Site")
        else { throw ConsoleRefusal(403, ConsoleGuard.refusalOfWebsite) }

        let header = headers.first(name: "Authorization")
        let address =
            settings.trustsForwardedFor
            ? request.forwardedAddress ?? request.address : request.address
        let certificate = request.certificate
        let (caller, isServed, hasCertificate, ownNames) = try await ask { replica, _ in
            let subject = replica.subject(of: certificate)
            let identities = replica.identities(
                header: header, address: address, subject: subject)
            let isAdministrator = replica.isAdministrator(
                header: header, address: address, subject: subject)
            let caller = Caller(
                identities: identities, isAdministrator: isAdministrator,
                names: replica.sessionNames(isAdministrator: isAdministrator), isLocal: isLocal)
            return (caller, replica.admits(identities), subject != nil, replica.ownHosts)
        }
        guard ConsoleGuard.isOwnHost(name, ownNames.union(settings.console.hosts)) else {
            throw ConsoleRefusal(403, ConsoleGuard.refusal(ofHost: name))
        }
        guard !opensPage else { return caller }
        guard header == nil || caller.identities.contains(where: { $0.scheme != "ip" }) else {
            throw ConsoleRefusal(401, "The user and password are not in the form that ACLs have.")
        }
        guard isServed else {
            throw ConsoleRefusal(401, "This ensemble serves only clients that have signed in.")
        }
        // The part of a server has no data of znodes, and the other servers may have no certificate here.
        guard !settings.needsCertificate || hasCertificate || caller.isAdministrator || isPart
        else {
            throw ConsoleRefusal(
                401,
                "This ensemble serves only clients with a certificate. Sign in as the administrator."
            )
        }
        return caller
    }

    private func refusal(
        of request: HTTPRequest, isPart: Bool, isLocal: Bool
    ) -> ConsoleRefusal? {
        switch settings.console.audience {
        case .off: return ConsoleRefusal(404, "The console is off (aviary.console=off).")
        case .all: return nil
        case .loopback:
            guard !isLocal, !isPart else { return nil }
            let port = settings.parts.port
            let host = request.headers.first(name: "Host").flatMap(ConsoleGuard.host(in:))
            return ConsoleRefusal(
                403,
                "The console answers only browsers on its own machine. Type on yours: ssh -L "
                    + "\(port):localhost:\(port) \(host ?? "HOST") and open "
                    + "http://localhost:\(port)/console. Or set aviary.console=all.")
        }
    }
}

extension Replica {
    /// The names and addresses of this server in the configuration of the ensemble, in lowercase.
    var ownHosts: Set<String> {
        guard let member = currentMembership.member(serverID) else { return [] }
        let endpoints =
            member.quorumEndpoints + member.electionEndpoints
            + [member.client, member.secureClient].compactMap { $0 }
        return Set(endpoints.map { $0.host.description.lowercased() })
    }
}
