import AviaryRecords
import Certificates
import NIOCore
import NIOPosix
import ServerProbes
import SystemCalls

/// Reaches a member whose address has changed while DNS still gives the old one.
///
/// A server that starts calls the election ports of all voters. If it calls from another address than
/// its name has, and nothing answers at the name, this server dials the caller's address instead. The
/// check keeps the address of a proxy or a NAT gateway from replacing one that works.
///
/// The class is confined to the event loop.
final class PeerAddresses {
    private struct Dial {
        let endpoint: Endpoint
        let bootstrap: ClientBootstrap
        let result: EventLoopPromise<any Channel>
        var attempt = 0
        /// The name or address that is being dialed; nil during its lookup.
        var target: String?
    }

    /// How long the address of a name may be silent before the caller's address replaces it.
    private static let probeTimeout = TimeAmount.milliseconds(100)
    /// How long a caller's address is used; DNS has the same one by then.
    private static let lifetime = TimeAmount.minutes(2)

    private let loop: any EventLoop
    private let serverLog: ServerLog
    private let names: PeerNames
    private var moved: [String: (address: String, until: NIODeadline)] = [:]
    /// The hosts whose call is being checked, with the caller's address.
    private var checked: [String: String] = [:]
    private var dials: [Int: Dial] = [:]
    private var dialCount = 0
    /// Whether a caller may replace an address that DNS gives, as a restarted pod must.
    ///
    /// Elsewhere such a caller can be a clone whose original restarts.
    var expectsStaleNames = false

    init(loop: any EventLoop, names: PeerNames, serverLog: ServerLog) {
        self.loop = loop
        self.names = names
        self.serverLog = serverLog
        names.onChange = { [weak self] name, addresses in
            for (number, dial) in self?.dials ?? [:] where dial.target == name {
                self?.attempt(number, to: name, at: addresses)
            }
        }
    }

    /// Looks up the members while DNS works: a new one may lead before this server has dialed it.
    func prepare(for membership: Membership) {
        for place in membership.members.flatMap(\.quorumEndpoints) {
            resolve(place.host.description) { _ in }
        }
    }

    private func resolve(_ host: String, _ body: @escaping ([SocketAddress]) -> Void) {
        names.resolve(KnownAddresses[host] ?? host, body)
    }

    /// Connects to a server; if its address changes meanwhile, to the new one.
    func connect(_ bootstrap: ClientBootstrap, to place: Endpoint) -> EventLoopFuture<any Channel> {
        dialCount += 1
        let dial = Dial(endpoint: place, bootstrap: bootstrap, result: loop.makePromise())
        dials[dialCount] = dial
        attempt(dialCount)
        return dial.result.futureResult
    }

    private func attempt(_ number: Int) {
        dials[number]?.attempt += 1
        guard let dial = dials[number] else { return }
        let host = dial.endpoint.host.description
        if let entry = moved[host], entry.until < .now() { moved[host] = nil }
        let target = moved[host]?.address ?? KnownAddresses[host] ?? host
        dials[number]?.target = nil
        names.resolve(target) { [self] addresses in
            if dials[number]?.attempt == dial.attempt { attempt(number, to: target, at: addresses) }
        }
    }

    private func attempt(_ number: Int, to target: String, at addresses: [SocketAddress]) {
        dials[number]?.attempt += 1
        dials[number]?.target = target
        guard let dial = dials[number] else { return }
        dial.bootstrap.dialing(addresses, on: loop)
            .connect(host: target, port: Int(dial.endpoint.port))
            .hop(to: loop).assumeIsolated()
            .whenComplete { [self] result in
                guard dials[number]?.attempt == dial.attempt else {
                    if case .success(let channel) = result { channel.close(promise: nil) }
                    return
                }
                dials[number] = nil
                dial.result.completeWith(result)
            }
    }

    /// Uses `address` for a host, or else its name; dials that wait begin again.
    func use(_ address: String?, for host: String) {
        moved[host] = address.map { ($0, .now() + PeerAddresses.lifetime) }
        for (number, dial) in dials where dial.endpoint.host.description == host { attempt(number) }
    }

    /// Handles a call of the member with this election address.
    func called(by member: Endpoint, from source: String) {
        let host = member.host.description
        guard (try? SocketAddress(ipAddress: host, port: 0)) == nil, moved[host]?.address != source,
            !source.hasPrefix("127."), source != "::1", checked[host] != source
        else { return }
        checked[host] = source
        resolve(host) { [self] addresses in
            guard checked[host] == source else { return }
            guard addresses.contains(where: { $0.host == source || !expectsStaleNames }) else {
                return probe(member, at: addresses, calledFrom: source)
            }
            checked[host] = nil
            if moved[host] != nil { use(nil, for: host) }
        }
    }

    private func probe(_ member: Endpoint, at addresses: [SocketAddress], calledFrom source: String)
    {
        let host = member.host.description
        let replace = { [self] in
            guard checked[host] == source, moved[host]?.address != source else { return }
            serverLog.inform("\(host) does not answer, but has called from \(source): dialing that")
            use(source, for: host)
        }
        let late = loop.assumeIsolated().scheduleTask(in: PeerAddresses.probeTimeout, replace)
        ClientBootstrap(group: loop).dialing(addresses, on: loop)
            .connect(host: host, port: Int(member.port))
            .hop(to: loop).assumeIsolated()
            .whenComplete { [self] result in
                late.cancel()
                if case .success(let channel) = result {
                    channel.close(promise: nil)
                    if moved[host]?.address == source { use(nil, for: host) }
                } else {
                    replace()
                }
                if checked[host] == source { checked[host] = nil }
            }
    }
}

extension ServerID {
    /// Reads the id from the first bytes of a call at the election port; nil if they are too few.
    init?(greeting bytes: ByteBuffer) {
        // A negative number is the version of the protocol, and the id follows it.
        var bytes = bytes
        guard let first = bytes.readInteger(as: Int64.self),
            let id = first < 0 ? bytes.readInteger(as: Int64.self) : first
        else { return nil }
        self.init(id)
    }
}
