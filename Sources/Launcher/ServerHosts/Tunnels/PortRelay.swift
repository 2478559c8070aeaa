// Ports of servers that programs of this machine cannot reach: in containers, and on other hosts.

internal import Dispatch
package import Messages
internal import ServerProbes
internal import Synchronization
import SystemCalls

/// A port of this machine, for its own programs only, that leads to a port of a server.
///
/// Each connection becomes the input and output of a program that connects to the port where the server
/// runs, for example `docker exec`. So the server needs no further open port, and sees a caller of its own
/// machine. The relay ends with this process, or when nothing refers to it any more.
package final class PortRelay {
    /// The most connections at a time; further ones are closed at once.
    private static let connectionCountMax = 32

    /// The port of this machine.
    package let port: Int
    /// The command that connects its input and output to the port of the server.

    private let connections: Connections
    private let source: any DispatchSourceRead

    /// Opens a relay to a port of a server; nil if programs of this machine need none.
    ///
    /// The server listens there at `host`. The relay gets the same number, or another one if that is taken.
    /// If the relay adds the server's certificate, each request needs a `user:password` that it `accepts`.
    package convenience init?(
        to port: Int, at host: String = "localhost", of folder: ServerFolder,
        accepts: @escaping @Sendable (String) -> Bool
    ) throws(LauncherError) {
        guard let command = PortRelay.command(to: port, at: host, of: folder) else { return nil }
        try self.init(
            through: command, at: port, gate: folder.needsTLSRelay ? TunnelGate(accepts) : nil)
    }

    /// Opens a relay through a command.
    init(through command: [String], at wanted: Int, gate: TunnelGate? = nil) throws(LauncherError) {
        guard let socket = PortReservation.take(wanted, isLoopback: true, orAny: true) else {
            throw LauncherError("no port of this machine is free")
        }
        socket.prepareToListen()
        let listener = socket.descriptor
        Descriptor.setBlocking(false, listener)
        do { try StreamSocket.listen(listener, backlog: 64) } catch {
            socket.close()
            throw LauncherError("port \(socket.port): \(error)")
        }
        port = socket.port
        let connections = Connections(command, gate)
        self.connections = connections
        source = DispatchSource.makeReadSource(
            fileDescriptor: listener, queue: DispatchQueue(label: "relay"))
        source.setEventHandler { PortRelay.accept(listener, connections) }
        source.setCancelHandler { socket.close() }
        source.resume()
    }

    deinit { close() }

    private static func command(to port: Int, at host: String, of folder: ServerFolder) -> [String]?
    {
        folder.needsTLSRelay
            ? folder.adminTunnel(port)
            : folder.host.tunnel(to: ProbeAddress(host: host, port: port), of: folder)
    }

    /// Leads new connections to another server of the same ensemble.
    package func lead(to port: Int, at host: String, of folder: ServerFolder) {
        connections.command.withLock {
            $0 = PortRelay.command(to: port, at: host, of: folder) ?? $0
        }
    }

    /// Ends all connections, and closes the port.
    package func close() {
        source.cancel()
        connections.end()
    }

    /// Whether a connection is open, or was opened since the last question.
    package var isInUse: Bool { connections.isUsed }

    /// The reason why the server's port cannot be reached; nil if it can be.
    package var problem: String? {
        let result = Command.run(connections.command.withLock { $0 }, seconds: 10)
        // The exit code of a pipeline is that of its last program.
        return result.code == 0 && !result.errors.contains("aviary: ") ? nil : result.complaint
    }

    private static func accept(_ listener: CInt, _ connections: Connections) {
        while let socket = try? StreamSocket.accept(listener) {
            // The program gets a copy.
            defer { Descriptor.close(socket) }
            connections.begin(connections.command.withLock { $0 }, socket)
        }
    }

    /// The programs of all open connections.
    private final class Connections: Sendable {
        private let programs = Mutex<(running: [Int32], areNew: Bool, isEnded: Bool)>(
            ([], false, false))
        private let gate: TunnelGate?

        let command: Mutex<[String]>

        init(_ command: [String], _ gate: TunnelGate?) {
            self.command = Mutex(command)
            self.gate = gate
        }

        /// Returns a new descriptor from which a program reads what the caller may send.
        private func input(from socket: CInt) -> CInt? {
            guard let caller = try? Descriptor.copy(socket) else { return nil }
            guard let gate else { return caller }
            guard let (near, far) = try? StreamSocket.makePair() else {
                Descriptor.close(caller)
                return nil
            }
            DispatchQueue(label: "gate").async { gate.run(from: caller, to: near) }
            return far
        }

        func begin(_ command: [String], _ socket: CInt) {
            programs.withLock { programs in
                programs.running.removeAll { !Connections.runs($0) }
                guard !programs.isEnded, programs.running.count < PortRelay.connectionCountMax
                else { return }
                // Its messages would disturb the output of this program.
                guard let nothing = try? Descriptor.open("/dev/null", .write) else { return }
                defer { Descriptor.close(nothing) }
                guard let input = input(from: socket) else { return }
                defer { Descriptor.close(input) }
                let inherited: [(CInt, CInt)] = [(input, 0), (socket, 1), (nothing, 2)]
                guard let pid = try? Processes.spawn("/usr/bin/env", command, inherited) else {
                    return
                }
                programs.running.append(pid)
                programs.areNew = true
            }
        }

        var isUsed: Bool {
            programs.withLock { programs in
                defer { programs.areNew = false }
                programs.running.removeAll { !Connections.runs($0) }
                return programs.areNew || !programs.running.isEmpty
            }
        }

        func end() {
            programs.withLock { programs in
                programs.isEnded = true
                // The id of an ended program can belong to another one.
                for pid in programs.running where Connections.runs(pid) {
                    try? Signal.terminate.send(to: -pid)
                }
                programs.running = []
            }
        }

        private static func runs(_ pid: Int32) -> Bool {
            do { return try Processes.collect(pid) == nil } catch { return false }
        }
    }
}
