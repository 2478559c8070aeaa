import AviaryRecords
import Configuration
import Formats
import NIOCore
import ServerProbes

// The state of the ensemble, and this server's part of it for others.

extension ConsoleResponder {
    /// Answers `/data/state`.
    func state(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        let look = try await look(request)
        // The doctor names files of this machine.
        let isTrusted = caller.isLocal || caller.isAdministrator
        let diagnosis =
            isTrusted ? examination.diagnosis(look.servers.map(\.glance.state)) : nil
        let findings = diagnosis?.findings ?? ConsoleFinding.of(look.servers, look.margin)
        let (own, warned) = try await ask { replica, _ in
            (Int(replica.serverID.rawValue), replica.warnedZnodes(credentials: caller.identities))
        }
        let user = caller.identities.last { !["ip", "super"].contains($0.scheme) }
        return .fields([
            "ensemble": JSONValue(settings.ensemble), "asked": .integer(own),
            "time": .integer(Int(Clock.now().wallMilliseconds)), "user": JSONValue(user?.userName),
            "isAdministrator": .bool(caller.isAdministrator),
            "mayChange": .bool(settings.console.allowsChanges), "leader": JSONValue(look.leader),
            "mayFail": JSONValue(look.mayFail),
            "voters": .integer(look.servers.count(where: \.isVoter)),
            "answering": .integer(look.answering), "servers": .list(look.servers.map(\.json)),
            "findings": .list(findings.map { $0.json(linking: warned) }),
            "findingsOf": .string(diagnosis == nil ? "server" : "doctor"),
            "findingsTime": JSONValue(diagnosis.map { Int($0.time) }), "events": .list(look.events),
        ])
    }

    /// Asks this server and, through the collector, all others.
    private func look(_ request: HTTPRequest) async throws(ConsoleRefusal) -> EnsembleLook {
        let askedAt = NIODeadline.now()
        let (own, membership) = try await ownGlance()
        let reading = ZxidTrail.Reading(
            zxid: own.zxid ?? .zero, askedAt: askedAt, answeredAt: .now())
        let answers = try await answers(of: membership, besides: own.id)
        let trail: ZxidTrail
        do { trail = try await collector.trail(adding: reading, of: own.id).get() } catch {
            throw ConsoleRefusal(503, "This server is shutting down.")
        }
        let scheme = settings.parts.tls == nil ? "http" : "https"
        var look = EnsembleLook(
            own, membership, places: places(of: membership, own.id), answers, trail,
            scheme: scheme)
        if let host = request.headers.first(name: "Host") {
            look.nameConsole(of: own.id, "\(request.isSecure ? "https" : "http")://\(host)/console")
        }
        return look
    }

    /// Returns the latest answers of the other members.
    func answers(
        of membership: Membership, besides own: ServerID
    ) async throws(ConsoleRefusal) -> [ServerID: MemberAnswer] {
        let places = places(of: membership, own)
        let others = membership.members.filter { $0.id != own }.map { member in
            (member: member, place: places[member.id] ?? ProbeAddress(member))
        }
        guard !others.isEmpty else { return [:] }
        do { return try await collector.look(at: others).get() } catch {
            throw ConsoleRefusal(503, "This server is shutting down.")
        }
    }

    /// Asks all other members with the credentials of a caller; `complete` adds the question.
    ///
    /// Returns their ids, and the answers in the same order; nil for one without an answer.
    func askOthers(
        _ caller: HTTPRequest, _ complete: (inout HTTPFetch) -> Void
    ) async throws(ConsoleRefusal) -> (ids: [ServerID], answers: [ByteBuffer?]) {
        let (own, membership) = try await ask { replica, _ in
            (replica.serverID, replica.currentMembership)
        }
        let places = places(of: membership, own)
        var others = OtherMembers()
        others.members = membership.members.filter { $0.id != own }.map { member in
            (id: member.id, place: places[member.id] ?? ProbeAddress(member))
        }
        guard !others.members.isEmpty else { return ([], []) }
        others.answers = try await answers(of: membership, besides: own)
        let answers = others.ask(for: caller, settings.parts, on: loop, complete)
        do { return (others.members.map(\.id), try await answers.get()) } catch {
            throw ConsoleRefusal(503, "This server is shutting down.")
        }
    }

    /// Returns the client addresses of all members.
    ///
    /// A configuration without them is usual on hosts with one server each: then all have the same
    /// port.
    func places(of membership: Membership, _ own: ServerID) -> [ServerID: ProbeAddress] {
        var places: [ServerID: ProbeAddress] = [:]
        let ownHost = membership.member(own)?.quorum.host
        for member in membership.members {
            var place = ProbeAddress(member)
            let host = member.quorum.host
            // This is the loopback address of another machine, where this server would find itself.
            if HostName.isLoopback(place.host), host != ownHost,
                !HostName.isLoopback(host.description)
            {
                places[member.id] = ProbeAddress(host: host.description, port: 0)
                continue
            }
            if place.port == 0, member.id == own || host != ownHost {
                place.port = settings.clientPlace?.port ?? 0
            }
            places[member.id] = place
        }
        if places[own] == nil { places[own] = settings.clientPlace }
        return places
    }

    /// Answers `/data/part`: what this server tells others about itself.
    func part() async throws(ConsoleRefusal) -> JSONValue {
        let (own, membership) = try await ownGlance()
        return own.json.adding([
            JSONValue.Field(
                "address", JSONValue(membership.member(own.id)?.quorum.description)),
            JSONValue.Field("console", .string(settings.console.audience.rawValue)),
            JSONValue.Field("mark", JSONValue(settings.parts.mark)),
        ])
    }
}

extension Identity {
    /// The name of the user, without the hash of the password.
    fileprivate var userName: String {
        guard scheme == "digest" else { return id.description }
        return String(id.description.prefix { $0 != ":" })
    }
}
