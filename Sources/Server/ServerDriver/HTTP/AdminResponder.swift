import AviaryRecords
import Configuration
import NIOCore
import NIOHTTP1
import ServerCore

/// The AdminServer: the commands at their URL, the health probes, and a page that lists them all.
final class AdminResponder: HTTPResponder {
    private static let html = "text/html; charset=utf-8"
    /// The most bytes of a snapshot to restore.
    ///
    /// The whole snapshot is checked in memory first, and a single buffer cannot be larger than
    /// twice this.
    private static let snapshotSizeMax = 2 << 30
    private static let bodySizeMax = 64 << 10

    private let loop: any EventLoop
    private let turns: ServerTurns
    private let host: NIOLoopBound<ReplicaHost>
    private let settings: AdminConfiguration
    private let gate: NIOLoopBound<AdminGate>
    private let health: HealthCheck
    private let console: ConsoleResponder

    init(
        _ host: ReplicaHost, _ settings: AdminConfiguration, _ console: ConsoleResponder.Settings,
        _ examination: Examination, probesOn loop: any EventLoop
    ) {
        self.loop = loop
        self.turns = ServerTurns(of: host.loop, on: loop)
        self.host = NIOLoopBound(host, eventLoop: host.loop)
        self.settings = settings
        self.gate = NIOLoopBound(AdminGate(settings), eventLoop: host.loop)
        self.health = HealthCheck(host, on: loop)
        self.console = ConsoleResponder(host, console, turns, examination, on: loop)
    }

    func bodyBound(_ request: HTTPRequest) -> EventLoopFuture<HTTPBodyBound> {
        if isForConsole(request) { return loop.makeSucceededFuture(console.bodyBound(request)) }
        let small = HTTPBodyBound(sizeMax: AdminResponder.bodySizeMax)
        let isRestore = commandName(request.path).flatMap { AdminCommand(named: $0) } == .restore
        guard isRestore, request.method == .POST else { return loop.makeSucceededFuture(small) }
        // If the client may not restore a snapshot, or not now, or not on this server, its body is
        // not accepted. The client gets that reason, not the size limit.
        return turns.take { [self] in
            let refusal =
                authorize(request) ?? gate.value.refusalOfNextRestore(Clock.now())
                ?? host.value.replica.refusalOfRestore
            guard let refusal else {
                return HTTPBodyBound(
                    sizeMax: min(AdminResponder.snapshotSizeMax, host.value.replica.imageSizeMax))
            }
            countRestore(refusal)
            return HTTPBodyBound(
                sizeMax: 0, refusal: HTTPResponse(refusal, to: AdminCommand.restore.name))
        }
    }

    func respond(_ request: HTTPRequest) -> EventLoopFuture<HTTPResponse> {
        switch request.method {
        case .GET, .HEAD, .POST: break
        case .TRACE: return answer(.plain(.forbidden, "TRACE is not allowed"))
        default: return answer(.plain(.methodNotAllowed, "use GET or POST"))
        }
        if isForConsole(request) { return console.respond(request) }
        switch request.path {
        case "/livez": return health.livez()
        case "/readyz": return health.readyz()
        case "/": return answer(page(withProbes: true))
        case settings.commandURL, settings.commandURL + "/":
            return answer(page(withProbes: false))
        default: break
        }
        guard let name = commandName(request.path), !name.isEmpty else {
            return answer(.plain(.notFound, "\(request.path) does not exist; open / for a list"))
        }
        let command = AdminCommand(named: name)
        if command == .restore {
            return turns.take { [self] in announce(isBusy: true, request) }.flatMap { [self] in
                turns.take { [self] in
                    defer { announce(isBusy: false, request) }
                    return run(name, request)
                }.flatMap(finish)
            }
        }
        return turns.take { [self] in run(name, request) }.flatMap(finish)
    }

    /// Returns the response to a command, when it has ended.
    @Sendable private func finish(_ outcome: Outcome) -> EventLoopFuture<HTTPResponse> {
        switch outcome {
        case .answer(let result, let name): answer(HTTPResponse(result, to: name))
        case .listing(let text, let first, let command):
            respond(
                with: text, after: first, isStreamed: ![.connections, .stats].contains(command))
        case .snapshot(let image, let isStreaming):
            image.hop(to: loop).map { HTTPResponse($0, isStreaming: isStreaming) }
        }
    }

    /// Returns the response with a listing, of which `begun` is made already.
    ///
    /// Launchers read the connections, and need their size in advance. All else is streamed.
    private func respond(
        with text: NIOLoopBound<LongText>, after begun: HTTPResponse.BodySlice, isStreamed: Bool
    ) -> EventLoopFuture<HTTPResponse> {
        let next = { @Sendable [turns] in
            turns.take { (text.value.next(), text.value.isComplete) as HTTPResponse.BodySlice }
        }
        var response = HTTPResponse(.ok, "application/json", bytes: begun.bytes)
        guard !begun.isLast else { return answer(response) }
        response.rest = next
        return isStreamed ? answer(response) : response.completed(on: loop)
    }

    /// Whether a request is for the console, unless the commands have its path.
    private func isForConsole(_ request: HTTPRequest) -> Bool {
        ConsoleResponder.owns(request) && settings.commandURL != ConsoleResponder.path
    }

    /// Tells the other servers about the long work that an administrator has ordered.
    private func announce(isBusy: Bool, _ request: HTTPRequest) {
        guard !isBusy || authorize(request) == nil else { return }
        host.value.replica.announce(isBusy: isBusy, Clock.now())
        host.value.perform()
    }

    private func answer(_ response: HTTPResponse) -> EventLoopFuture<HTTPResponse> {
        loop.makeSucceededFuture(response)
    }

    private func commandName(_ path: String) -> String? {
        let prefix = settings.commandURL + "/"
        return path.hasPrefix(prefix) ? String(path.dropFirst(prefix.count)) : nil
    }

    /// Returns a page with one link for each command, in the form of Apache ZooKeeper.
    private func page(withProbes: Bool) -> HTTPResponse {
        var links = AdminCommand.allCases.map(\.name).sorted()
            .map { "<a href=\"\(settings.commandURL)/\($0)\">\($0)</a>\n<br/>\n" }
        if withProbes {
            links += ["console", "livez", "readyz"].map { "<a href=\"/\($0)\">\($0)</a>\n<br/>\n" }
        }
        return HTTPResponse(.ok, AdminResponder.html, links.joined())
    }

    // MARK: Commands, on the replica's loop

    /// The result of a command.
    ///
    /// Its text is created on the HTTP loop.
    private enum Outcome: Sendable {
        case answer(AdminAnswer, String)
        case listing(NIOLoopBound<LongText>, first: HTTPResponse.BodySlice, AdminCommand)
        case snapshot(EventLoopFuture<DownloadResult>, isStreaming: Bool)
    }

    private func run(_ name: String, _ request: HTTPRequest) -> Outcome {
        guard let command = AdminCommand(named: name) else {
            return .answer(AdminAnswer(error: "Unknown command: \(name)"), name)
        }
        if let reason = ConsoleGuard.refusalOfCommand(
            request, names: host.value.replica.ownHosts.union(console.settings.console.hosts))
        {
            return .answer(AdminAnswer(error: reason, status: 403), command.name)
        }
        let isPost = request.method == .POST
        if command.needsAuthorization, let refusal = authorize(request) {
            return .answer(refusal, command.name)
        }
        guard isPost == command.takesBody else {
            let answer = AdminAnswer(
                error: "use \(command.takesBody ? "POST" : "GET") for \(command.name)",
                status: 405)
            return .answer(answer, command.name)
        }
        let host = host.value
        defer { host.perform() }
        switch command {
        case .snapshot: return takeSnapshot(request)
        case .restore: return restore(request)
        default:
            // If the port does not offer TLS, an unencrypted request is not the client's choice and
            // does not count.
            if !request.isSecure, settings.isUnified {
                host.replica.metrics.add(.insecureAdminCount)
            }
            let isAdministrator = command.dependsOnCaller && isAdministrator(request)
            let identities = identities(of: request)
            let parameters =
                command.takesBody
                ? AdminCommand.parameters(ofBody: String(buffer: request.body)) ?? [:]
                : request.query
            if let text = host.replica.listing(
                command, parameters, isAdministrator: isAdministrator, identities: identities,
                Clock.now())
            {
                return .listing(
                    NIOLoopBound(text, eventLoop: host.loop), first: (text.next(), text.isComplete),
                    command)
            }
            return .answer(
                host.replica.administer(
                    command, parameters, isAdministrator: isAdministrator, identities: identities,
                    Clock.now()),
                command.name)
        }
    }

    /// Returns nil if the client is an administrator, else the refusal.
    private func authorize(_ request: HTTPRequest) -> AdminAnswer? {
        host.value.replica.authorize(
            header: request.headers.first(name: "Authorization"), address: address(of: request),
            subject: host.value.replica.subject(of: request.certificate))
    }

    /// Whether the client may see session ids, with which it could take over a session.
    private func isAdministrator(_ request: HTTPRequest) -> Bool {
        host.value.replica.isAdministrator(
            header: request.headers.first(name: "Authorization"), address: address(of: request),
            subject: host.value.replica.subject(of: request.certificate))
    }

    private func identities(of request: HTTPRequest) -> [Identity] {
        host.value.replica.identities(
            header: request.headers.first(name: "Authorization"), address: address(of: request),
            subject: host.value.replica.subject(of: request.certificate))
    }

    /// Returns the client's address.
    ///
    /// If a trusted proxy names the address of the client, that address counts.
    private func address(of request: HTTPRequest) -> [UInt8] {
        settings.trustsForwardedFor
            ? request.forwardedAddress ?? request.address : request.address
    }

    private func takeSnapshot(_ request: HTTPRequest) -> Outcome {
        let now = Clock.now()
        let replica = host.value.replica
        if let refusal = gate.value.refusalOfSnapshot(now) {
            if refusal.status == 429 { replica.metrics.add(.snapshotRateLimitedCount) }
            return .answer(refusal, AdminCommand.snapshot.name)
        }
        do throws(SnapshotRefusal) {
            let image = host.value.complete(
                try replica.beginDownload(for: identities(of: request), now))
            return .snapshot(image, isStreaming: request.query["streaming"] != "false")
        } catch {
            return .answer(error.answer, AdminCommand.snapshot.name)
        }
    }

    private func restore(_ request: HTTPRequest) -> Outcome {
        let now = Clock.now()
        let replica = host.value.replica
        let name = AdminCommand.restore.name
        if let refusal = gate.value.refusalOfRestore(now) {
            countRestore(refusal)
            return .answer(refusal, name)
        }
        let answer = replica.restore(
            request.body.readableBytesSpan, for: identities(of: request), now)
        replica.metrics.record(
            .restoreTime, Clock.now().monotonicMilliseconds - now.monotonicMilliseconds)
        return .answer(answer, name)
    }

    private func countRestore(_ refusal: AdminAnswer) {
        if refusal.status == 429 {
            host.value.replica.metrics.add(.restoreRateLimitedCount)
        }
    }
}

extension HTTPResponse {
    /// Creates the response to a command.
    fileprivate init(_ answer: AdminAnswer, to command: String) {
        self.init(
            HTTPResponseStatus(statusCode: answer.status), "application/json",
            answer.json(command: command))
    }

    /// Creates the response to `snapshot`, which has the file if `isStreaming` is true.
    fileprivate init(_ result: DownloadResult, isStreaming: Bool) {
        let name = AdminCommand.snapshot.name
        switch result {
        case .failure(let refusal): self.init(refusal.answer, to: name)
        case .success(let image) where !isStreaming && !image.isSaved:
            let reason =
                "the server has lost its leader during the snapshot, and has written no file"
            self.init(AdminAnswer(error: reason, status: 503), to: name)
        case .success(let image):
            let bytes = image.bytes
            if isStreaming {
                self.init(.ok, "application/octet-stream", bytes: bytes)
            } else {
                self.init(AdminAnswer(error: nil), to: name)
            }
            headers.add(name: "last_zxid", value: "0x\(image.zxid.hex)")
            headers.add(name: "snapshot_size", value: "\(bytes.count)")
        }
    }
}
