import AviaryRecords
import NIOCore
import NIOPosix
import ServerProbes

/// Opens the ports for other servers, and retries until it succeeds.
///
/// A name that does not resolve yet must not stop the server. It then listens on all addresses, and
/// logs that once.
final class PeerListeners {
    let names: PeerNames
    private var member: Member
    private let listensOnAllAddresses: Bool
    private let observerMasterPort: UInt16?
    private let inherited: InheritedSockets
    private let loop: any EventLoop

    private struct HasMoved: Error {}
    private struct HasNoAddress: Error, CustomStringConvertible {
        let description = "the name does not resolve"
    }

    init(
        member: Member, listensOnAllAddresses: Bool, observerMasterPort: UInt16?,
        inherited: InheritedSockets, names: PeerNames, loop: any EventLoop
    ) {
        self.names = names
        self.member = member
        self.observerMasterPort = observerMasterPort
        self.listensOnAllAddresses = listensOnAllAddresses
        self.inherited = inherited
        self.loop = loop
    }

    /// Applies new addresses.
    ///
    /// Returns true if the election port has changed.
    func move(to new: Member) -> Bool {
        let hasElectionMoved = new.electionEndpoints != member.electionEndpoints
        // The inherited socket is only for a server with a single address.
        if new.quorum != member.quorum || !new.further.isEmpty { inherited.release(.quorum) }
        member = new
        return hasElectionMoved
    }

    /// Stops the use of a port until it is opened again.
    func rest(_ port: PeerPort) {
        if port == .quorum { inherited.rest(.quorum) }
    }

    /// Returns the addresses where a port must listen: one for each address of the server.
    func places(of port: PeerPort) -> [Endpoint] {
        var places: [Endpoint] = []
        for address in member.addresses {
            var place =
                switch port {
                case .election: address.election
                case .quorum: address.quorum
                case .observers:
                    Endpoint(host: address.quorum.host, port: observerMasterPort ?? 0)
                }
            if listensOnAllAddresses { place.host = "0.0.0.0" }
            if !places.contains(place) { places.append(place) }
        }
        return places
    }

    /// Opens a port at one address.
    ///
    /// The future completes when the port is open, and fails if the address no longer belongs to
    /// this server.
    func open(
        _ port: PeerPort, at place: Endpoint, _ bootstrap: ServerBootstrap,
        _ serverLog: ServerLog
    ) -> EventLoopFuture<any Channel> {
        // A socket from the launcher is only for a server with a single address.
        let purpose: InheritedSockets.Purpose? =
            switch port {
            case .election: .election
            case .quorum: .quorum
            case .observers: nil
            }
        guard let purpose, member.further.isEmpty, let descriptor = inherited.take(purpose) else {
            return bind(port, at: place, bootstrap, serverLog)
        }
        let listeners = NIOLoopBound((self, bootstrap), eventLoop: loop)
        return bootstrap.withBoundSocket(descriptor).hop(to: loop).flatMapError { _ in
            // Another program has the port after all.
            let (this, bootstrap) = listeners.value
            return this.bind(port, at: place, bootstrap, serverLog)
        }
    }

    /// Opens a port at one address without a socket from the launcher.
    private func bind(
        _ port: PeerPort, at place: Endpoint, _ bootstrap: ServerBootstrap,
        _ serverLog: ServerLog
    ) -> EventLoopFuture<any Channel> {
        let promise = loop.makePromise(of: (any Channel).self)
        attempt(port, place, bootstrap, serverLog, promise, isFirst: true)
        return promise.futureResult
    }

    /// Listens on IPv6 and IPv4, or only on IPv4 if the machine has no IPv6.
    private func bindEverywhere(
        _ port: UInt16, _ bootstrap: ServerBootstrap
    ) -> EventLoopFuture<any Channel> {
        let kept = NIOLoopBound(bootstrap, eventLoop: loop)
        return bootstrap.bind(host: "::", port: Int(port)).hop(to: loop).flatMapError { _ in
            kept.value.bind(host: "0.0.0.0", port: Int(port))
        }
    }

    /// Resolves a name; the result is nil if it has no address.
    ///
    /// The event loop is not blocked.
    private func resolve(_ host: String, _ port: UInt16) -> EventLoopFuture<SocketAddress?> {
        let promise = loop.makePromise(of: SocketAddress?.self)
        names.resolve(host) { addresses in
            var address = addresses.first
            address?.port = Int(port)
            promise.succeed(address)
        }
        return promise.futureResult
    }

    private func attempt(
        _ port: PeerPort, _ endpoint: Endpoint, _ bootstrap: ServerBootstrap,
        _ serverLog: ServerLog, _ promise: EventLoopPromise<any Channel>, isFirst: Bool
    ) {
        guard places(of: port).contains(endpoint) else { return promise.fail(HasMoved()) }
        let own = endpoint.host.description
        let listeners = NIOLoopBound((self, bootstrap), eventLoop: loop)
        let isOnlyPlace = member.further.isEmpty
        resolve(own, endpoint.port).flatMap { address in
            let (this, bootstrap) = listeners.value
            if own == "0.0.0.0" { return this.bindEverywhere(endpoint.port, bootstrap) }
            if let address { return bootstrap.bind(to: address) }
            // Other addresses of this server may already use the port, so it cannot listen on all
            // addresses.
            guard isOnlyPlace else { return this.loop.makeFailedFuture(HasNoAddress()) }
            if isFirst {
                serverLog.write(
                    .warning,
                    "\(own) does not resolve: listening on every address at port \(endpoint.port)")
            }
            return this.bindEverywhere(endpoint.port, bootstrap)
        }.hop(to: loop).whenComplete { result in
            switch result {
            case .success(let channel): promise.succeed(channel)
            case .failure(let error):
                if isFirst {
                    serverLog.write(
                        .warning,
                        "cannot listen on \(endpoint): \(error.inWords); trying again. "
                            + "Another program may use the port, or this server's server.N line "
                            + "may have a wrong address. "
                            + "Behind NAT, set quorumListenOnAllIPs=true")
                }
                listeners.value.0.loop.scheduleTask(in: .milliseconds(100)) {
                    let (this, bootstrap) = listeners.value
                    this.attempt(port, endpoint, bootstrap, serverLog, promise, isFirst: false)
                }
            }
        }
    }
}
