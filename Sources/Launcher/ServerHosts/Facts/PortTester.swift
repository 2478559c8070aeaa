// Tries the ports between servers from the machines of those servers. The launcher's own machine may
// reach other ports than they do.

import Dispatch
package import Specs
import Storage
import Synchronization
import SystemCalls

/// The result of a connection to a port.
package enum DialResult: Equatable, Sendable {
    case accepted, refused
    /// Any other end, in words.
    case failed(String)

    package var text: String {
        switch self {
        case .accepted: "accepted"
        case .refused: "connection refused"
        case .failed(let reason): reason
        }
    }

    init(text: String) {
        self = [DialResult.accepted, .refused].first { $0.text == text } ?? .failed(text)
    }
}

/// A machine that can listen at ports, and dial others.
package protocol PortTester: AnyObject, Sendable {
    /// Listens as a server would, at `host` or, for nil, at every address.
    ///
    /// - Returns: Why that fails; empty if it works, and nil if this machine cannot be asked.
    func listen(at host: String?, ports: [Int]) -> String?
    func stopListening()
    /// Returns one result for each port; nil if this machine cannot be asked.
    func dial(_ host: String, ports: [Int]) -> [DialResult]?
}

extension DialResult {
    /// Dials a port from this machine.
    package init(dialing host: String, port: Int) {
        self = LocalPorts.shared.dial(host, ports: [port])?.first ?? .refused
    }
}

/// This machine.
final class LocalPorts: PortTester {
    static let shared = LocalPorts()
    /// Enough for two lost packets.
    private static let dialSeconds = 4.0
    private let listeners = Mutex<[CInt]>([])

    func listen(at host: String?, ports: [Int]) -> String? {
        for port in ports {
            let own = host.flatMap { NetworkAddress.resolve($0, port).first }
            do throws(SystemError) {
                if let own {
                    try listen(at: own)
                } else if (try? NetworkAddress.resolve("::", port).first.map(listen)) == nil {
                    try listen(at: NetworkAddress(isLoopback: false, port: port))
                }
            } catch { return "port \(port): \(error)" }
        }
        return ""
    }

    private func listen(at address: NetworkAddress) throws(SystemError) {
        let socket = try StreamSocket.open(for: address)
        listeners.withLock { $0.append(socket) }
        StreamSocket.set(.reuseAddress, true, on: socket)
        if address.isIPv6 { StreamSocket.includeIPv4(in: socket) }
        try StreamSocket.bind(socket, to: address)
        try StreamSocket.listen(socket, backlog: 512)
    }

    func stopListening() {
        listeners.withLock { sockets in
            for socket in sockets { Descriptor.close(socket) }
            sockets = []
        }
    }

    func dial(_ host: String, ports: [Int]) -> [DialResult]? {
        // One question to a slow DNS is enough.
        let addresses = NetworkAddress.resolve(host, 0).compactMap(\.numericHost)
        return ports.map { port in
            var results: [DialResult] = []
            for address in addresses.prefix(2).flatMap({ NetworkAddress.resolve($0, port) })
            where !results.contains(.accepted) {
                results.append(dial(address))
            }
            return [.accepted, .refused].first(where: results.contains) ?? results.first
                ?? .failed("the name does not resolve")
        }
    }

    private func dial(_ address: NetworkAddress) -> DialResult {
        do throws(SystemError) {
            Descriptor.close(try StreamSocket.connect(to: address, seconds: LocalPorts.dialSeconds))
            return .accepted
        } catch { return error == .connectionRefused ? .refused : .failed(error.description) }
    }

    /// Answers the questions of `SSHHost`; nil for any other.
    func answer(_ words: [String]) -> [String]? {
        let (host, ports) = (
            words.dropFirst().first ?? "", words.dropFirst(2).compactMap { UInt16($0) }
        )
        switch words.first {
        case "listen":
            return listen(at: host.isEmpty ? nil : host, ports: ports.map(Int.init)).map { [$0] }
        case "dial": return dial(host, ports: ports.map(Int.init))?.map(\.text)
        case "unlisten":
            stopListening()
            return []
        default: return nil
        }
    }
}

extension SSHHost: PortTester {
    package func listen(at host: String?, ports: [Int]) -> String? {
        (try? ask(["listen", host ?? ""] + ports.map(String.init))).map { $0.words.first ?? "" }
    }

    package func stopListening() { _ = try? ask(["unlisten"]) }

    package func dial(_ host: String, ports: [Int]) -> [DialResult]? {
        guard let words = try? ask(["dial", host] + ports.map(String.init)).words,
            words.count == ports.count
        else { return nil }
        return words.map(DialResult.init)
    }
}

extension ServerFolder {
    /// The machine of this server; nil for a container, whose ports are in a network of its own.
    package var portTester: (any PortTester)? {
        spec.runtime == .process ? LocalPorts.shared : host as? SSHHost
    }
}

extension [ServerFolder] {
    /// Lets the machine of each of these servers dial ports of a host, once and at the same time.
    ///
    /// - Returns: The first server of each machine with its results; nil if it cannot be asked.
    package func dial(_ host: String, ports: [Int]) -> [(from: ServerSpec, results: [DialResult]?)]
    {
        var seen: Set<ObjectIdentifier> = []
        let all = filter {
            $0.portTester.map { seen.insert(ObjectIdentifier($0)).inserted } ?? false
        }
        let answers = Mutex([[DialResult]?](repeating: nil, count: all.count))
        DispatchQueue.concurrentPerform(iterations: all.count) { index in
            let answer = all[index].portTester?.dial(host, ports: ports)
            answers.withLock { $0[index] = answer }
        }
        return zip(all, answers.withLock { $0 }).map { ($0.server, $1) }
    }
}
