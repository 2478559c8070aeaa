import AviaryRecords
import Configuration
import NIOCore
import ServerCore
import ServerProbes

/// A client port of a server.
///
/// A change of the configuration can move it; existing connections stay open.
final class ClientPort {
    private let listenerOf: ClientListener
    private let inherited: InheritedSockets?
    private var address: String?
    private var port: UInt16
    private var listener: (any Channel)?
    private var host: ReplicaHost { listenerOf.host }

    init(
        _ listener: ClientListener, address: String?, port: UInt16, _ inherited: InheritedSockets?
    ) {
        self.listenerOf = listener
        self.inherited = inherited
        self.address = address
        self.port = port
    }

    /// Opens the port.
    ///
    /// Calls `failed` if that is not possible.
    func open(_ failed: @escaping () -> Void) {
        let opened = listenerOf.open(address: address, port: port, inherited: inherited)
        let this = NIOLoopBound((self, failed, port), eventLoop: host.loop)
        opened.hop(to: host.loop).whenComplete { result in
            let (this, failed, port) = this.value
            switch result {
            case .success(let channel):
                // The port has moved in the meantime.
                guard port == this.port, this.listener == nil else {
                    return channel.close(promise: nil)
                }
                this.listener = channel
                this.announce(channel.localAddress)
            case .failure(let error):
                this.host.serverLog.write(
                    .error, ClientPort.complaint(port, error.inWords, key: this.key))
                failed()
            }
        }
    }

    /// Logs the open port in the words of Apache ZooKeeper, for which Testcontainers and scripts wait.
    private func announce(_ bound: SocketAddress?) {
        let address = bound?.ipAddress ?? "0.0.0.0"
        let place =
            HostName.isWildcard(address) ? "0.0.0.0/0.0.0.0" : "/" + HostName.bracketed(address)
        host.serverLog.write(.info, "binding to \(name) \(place):\(bound?.port ?? Int(port))")
        if case .secure = listenerOf.kind { return }
        guard host.links == nil, host.replica.isServing else { return }
        host.serverLog.write(
            .info, "ready for clients (in Apache's words: PrepRequestProcessor (sid:0) started)")
    }

    /// The words for a port that cannot be opened.
    static func complaint(_ port: UInt16, _ reason: String, key: String) -> String {
        "cannot listen for clients on port \(port): \(reason). Is another server running? Choose "
            + "another \(key), or stop it"
    }

    private var key: String {
        if case .secure = listenerOf.kind { "secureClientPort" } else { "clientPort" }
    }

    private var name: String {
        switch listenerOf.kind {
        case .plain: "port"
        case .secure: "secure port"
        case .unified: "port of plain connections and TLS"
        }
    }

    /// Stops listening until the port moves.
    ///
    /// Existing connections stay open.
    func close() {
        guard port != 0 else { return }
        host.serverLog.write(.info, "closing \(name) \(port): clients use TLS from now on")
        port = 0
        listener?.close(promise: nil)
        listener = nil
    }

    /// Listens at another address.
    ///
    /// Does nothing if the address is the same.
    func move(to endpoint: Endpoint) {
        let host = endpoint.host.description
        let newAddress = host == "0.0.0.0" ? nil : host
        guard endpoint.port != port || newAddress != address else { return }
        address = newAddress
        port = endpoint.port
        let closed = listener?.close() ?? self.host.loop.makeSucceededVoidFuture()
        listener = nil
        let this = NIOLoopBound(self, eventLoop: self.host.loop)
        // If the new port cannot be opened, the server keeps running: it still votes.
        closed.hop(to: self.host.loop).whenComplete { _ in this.value.open {} }
    }
}
