import AviaryRecords
import Formats
import NIOConcurrencyHelpers
import NIOCore
import ServerCore
import ServerProbes

// The last hour: each server records its own, and the asked one collects them.

extension ConsoleResponder {
    /// Takes a sample at regular times, until the server's loop ends; call this on that loop.
    func recordPast() {
        let interval = TimeAmount.milliseconds(ServerPast.interval)
        host.value.loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: interval) {
            [host, loop, recorded] _ in
            let now = Clock.now(), replica = host.value.replica
            let glance = replica.glance(now), absent = replica.absentMembers
            loop.execute {
                let memory = ProcessMetrics.residentSize
                recorded.withLockedValue {
                    $0.add(glance, memory: memory, absent: absent, at: now.monotonicMilliseconds)
                }
            }
        }
    }

    /// Answers `/data/part?seconds=3600`: the past of this server.
    func ownPast(_ request: HTTPRequest) async throws(ConsoleRefusal) -> JSONValue {
        let age = try seconds(in: request) * 1000
        let (id, leaders, now) = try await ask {
            ($0.serverID, $0.leaderChanges($1), $1.monotonicMilliseconds)
        }
        let samples = recorded.withLockedValue { $0 }.json(within: age, at: now)
        return .fields(["id": .integer(Int(id.rawValue)), "samples": samples, "leaders": leaders])
    }

    /// Answers `/data/past?seconds=3600`; a server that tells no past is missing.
    func past(_ request: HTTPRequest) async throws(ConsoleRefusal) -> JSONValue {
        let seconds = try seconds(in: request)
        let (own, membership) = try await ask { replica, _ in
            (replica.serverID, replica.currentMembership)
        }
        let places = places(of: membership, own)
        let answers = try await answers(of: membership, besides: own)
        let time = Clock.now().wallMilliseconds
        var parts: [EventLoopFuture<ByteBuffer>] = []
        for (id, answer) in answers {
            guard let port = answer.partPort, let place = places[id] else { continue }
            var fetch = MemberProbe.fetch(at: place.host, port, settings.parts)
            fetch.path += "?seconds=\(seconds)"
            parts.append(fetch.send(on: loop).map { $0.body })
        }
        var servers = [try await ownPast(request)]
        for part in parts {
            // An earlier release answers with its present state.
            guard let body = try? await part.get(),
                let value = JSONValue(parsing: String(buffer: body)), value["samples"] != nil
            else { continue }
            servers.append(value)
        }
        return .fields(["time": .integer(Int(time)), "servers": .list(servers)])
    }

    private func seconds(in request: HTTPRequest) throws(ConsoleRefusal) -> Int64 {
        let most = ServerPast.span / 1000
        guard let text = request.query["seconds"] else { return most }
        guard let seconds = Int64(text), (0...most).contains(seconds) else {
            throw ConsoleRefusal(400, "seconds is a number from 0 to \(most).")
        }
        return seconds
    }

    /// Returns the state of this server with the figures of the overview, and the members.
    func ownGlance() async throws(ConsoleRefusal) -> (ServerGlance, Membership) {
        // The list of all metrics costs the server as much as a scrape, so pages share one for a while.
        if overview.withLockedValue({ $0.until }) < NIODeadline.now() {
            var figures = OverviewFigure.all(in: try await ask { $0.metricSamples($1) })
            figures[.memory] = ProcessMetrics.residentSize.map { Double($0) }
            overview.withLockedValue { $0 = (figures, NIODeadline.now() + .seconds(5)) }
        }
        var (glance, membership) = try await ask { ($0.glance($1), $0.currentMembership) }
        glance.overview = overview.withLockedValue { $0.figures }
        return (glance, membership)
    }
}
