import Dispatch
import NIOCore
import ServerProbes

/// Resolves the names of servers, so that an election does not depend on DNS.
///
/// Every use of a name asks DNS. If the answer is late or DNS fails, the last answer counts. A name
/// that DNS denies has no address: another container may have its former one.
///
/// The class is confined to the event loop.
final class PeerNames {
    private struct Name {
        var addresses: [SocketAddress] = []
        /// When the present lookup began; nil if there is none.
        var asked: NIODeadline?
        var waiting: [([SocketAddress]) -> Void] = []
        /// Whether the log has said that DNS is slow or fails.
        var isReported = false
    }

    /// How long a lookup may take before the last answer is used.
    private static let patience = TimeAmount.milliseconds(100)
    /// How long a lookup may take before the log reports it.
    private static let slow = TimeAmount.seconds(1)
    /// The most names, which can come from greetings of unknown servers.
    private static let countMax = 1000

    /// Is called when a name has lost all its addresses, with the new ones.
    var onChange: (String, [SocketAddress]) -> Void = { _, _ in }
    private let loop: any EventLoop
    private let gate: LoopGate
    private let serverLog: ServerLog
    private var names: [String: Name] = [:]

    init(loop: any EventLoop, gate: LoopGate, serverLog: ServerLog) {
        self.loop = loop
        self.gate = gate
        self.serverLog = serverLog
    }

    /// Calls `body` with the addresses of a host, which have no port; with none if it does not resolve.
    func resolve(_ host: String, _ body: @escaping ([SocketAddress]) -> Void) {
        if let address = try? SocketAddress(ipAddress: host, port: 0) { return body([address]) }
        if names.count >= PeerNames.countMax { names = names.filter { $0.value.asked != nil } }
        names[host, default: Name()].waiting.append(body)
        guard let asked = names[host]?.asked else { return lookUp(host) }
        if asked + PeerNames.patience <= .now() { useLastAnswer(host) }
    }

    private func lookUp(_ host: String) {
        names[host]?.asked = .now()
        let timers = loop.assumeIsolated()
        let late = timers.scheduleTask(in: PeerNames.patience) { self.useLastAnswer(host) }
        let slow = timers.scheduleTask(in: PeerNames.slow) { self.report("is slow", host) }
        let done = gate.passing(to: loop) { (result: ResolvedHost) in
            late.cancel()
            slow.cancel()
            self.received(result, host)
        }
        // With a common queue, one slow name would delay all others.
        DispatchQueue(label: "peer name").async { done(ResolvedHost(lookingUp: host)) }
    }

    private func received(_ result: ResolvedHost, _ host: String) {
        guard let former = names[host], let asked = former.asked else { return }
        names[host]?.asked = nil
        defer { answer(host) }
        guard !result.isUnanswered else {
            if !former.addresses.isEmpty { report("fails", host) }
            return
        }
        names[host]?.addresses = result.addresses
        if former.isReported, .now() < asked + PeerNames.slow {
            names[host]?.isReported = false
            serverLog.inform("DNS answers for \(host) again")
        }
        guard !former.addresses.isEmpty, Set(former.addresses).isDisjoint(with: result.addresses)
        else { return }
        // Containers that restart can get each other's addresses.
        for other in Array(names.keys) where other != host {
            names[other]?.addresses.removeAll { result.addresses.contains($0) }
        }
        onChange(host, result.addresses)
    }

    private func useLastAnswer(_ host: String) {
        if names[host]?.addresses.isEmpty == false { answer(host) }
    }

    private func answer(_ host: String) {
        guard let name = names[host] else { return }
        names[host]?.waiting = []
        for body in name.waiting { body(name.addresses) }
    }

    private func report(_ problem: String, _ host: String) {
        guard let name = names[host], !name.isReported else { return }
        names[host]?.isReported = true
        let action = name.addresses.first?.ipAddress.map { "using its last address, \($0)" }
        serverLog.write(
            .warning, "DNS \(problem) for \(host): \(action ?? "waiting for an answer")")
    }
}
