// Servers of this machine that listen for clients at one address instead of all.

internal import AviaryJute
internal import AviaryRecords
import Configuration
import Messages
internal import ServerProbes
import Specs
internal import Storage
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

extension ServerFolder {
    /// The address at which the client port is open, or will be after a start; nil is every
    /// address.
    ///
    /// A server of this machine listens at the address that the members have agreed on, because
    /// members and changes look for it there. A start may only open the port to every address, or
    /// restrict an open port to this machine: clients and members then still find the server in the
    /// same place.
    package var clientAddress: String? {
        let wanted = spec.clientAddress(of: server)
        if let wanted, HostName.isWildcard(wanted) { return wanted }
        guard spec.runtime == .process,
            let member = members?.member(ServerID(Int64(server.id))), let agreed = member.client
        else { return wanted }
        guard agreed.isWildcard else { return agreed.host.description }
        return wanted == "127.0.0.1" && server.host.lowercased() == "localhost" ? wanted : nil
    }
}

extension ServerFolder {
    /// The address for clients, if no port of this machine can be opened there.
    package var unavailableAddress: String? {
        guard spec.runtime == .process, let address = clientAddress, !HostName.isWildcard(address),
            let free = PortReservation.take(0, isLoopback: false, orAny: false)
        else { return nil }
        defer { free.close() }
        return free.move(to: address) ? nil : address
    }
}

/// This machine, for servers that listen at one address.
///
/// The launcher reserves the client port at all addresses. It then moves the port to the server's
/// own address before the server gets it.
final class ListeningSite: ServerSite {
    private static let shared = ListeningSite()
    private var local: LocalSite { .shared }

    /// Returns the site of a server, according to the runtime of its spec.
    static func site(of server: ServerSpec, in spec: EnsembleSpec) -> any ServerSite {
        let site = Sites.site(of: server, in: spec)
        return site is LocalSite ? shared : site
    }

    var fileSystem: any FileSystem { local.fileSystem }
    var clientHost: String? { local.clientHost }
    var reservesPorts: PortUse { local.reservesPorts }

    func home(_ folder: String) -> String { local.home(folder) }
    func pid(of folder: ServerFolder) -> Int32? { local.pid(of: folder) }
    func usage(of folder: ServerFolder, _ pid: Int32) -> ProcessUsage? {
        local.usage(of: folder, pid)
    }
    func signal(_ number: CInt, to folder: ServerFolder) throws(LauncherError) -> Bool {
        try local.signal(number, to: folder)
    }
    func dismantle(_ folders: [ServerFolder]) { local.dismantle(folders) }

    func start(
        _ folder: ServerFolder, _ binary: String,
        _ sockets: [(name: String, socket: PortReservation)]
    ) throws(LauncherError) {
        for (name, socket) in sockets where name == "client" {
            guard let address = folder.clientAddress, address != "0.0.0.0",
                !socket.move(to: address)
            else { continue }
            throw LauncherError(
                "server \(folder.server.id) cannot listen for clients at "
                    + "\(HostName.bracketed(address)):\(socket.port): \(Platform.text(of: errno)). "
                    + "'ip address' lists the addresses of this machine. Write one of them into "
                    + "the spec as listen")
        }
        try local.start(folder, binary, sockets)
    }
}

extension PortReservation {
    /// Binds the port at one address instead of all; returns false, with `errno`, if that fails.
    ///
    /// No other program can take the port in between: the new socket is bound while the first one
    /// still is. The descriptor stays the same, so its owner can close it as before.
    package func move(to address: String) -> Bool {
        guard let place = FourLetterClient.resolve(address, port).first else {
            errno = EADDRNOTAVAIL
            return false
        }
        let isIPv6 = place.count == MemoryLayout<sockaddr_in6>.size
        let new = socket(isIPv6 ? AF_INET6 : AF_INET, Platform.streamSocket, 0)
        guard new >= 0 else { return false }
        defer { _ = Platform.close(new) }
        // Sockets of one user may share a port if all of them have this option.
        PortReservation.set(SO_REUSEPORT, true, on: descriptor)
        PortReservation.set(SO_REUSEPORT, true, on: new)
        // Earlier connections to the port may still be closing.
        PortReservation.set(SO_REUSEADDR, true, on: new)
        guard PortReservation.bind(new, to: place) else { return false }
        PortReservation.set(SO_REUSEPORT, false, on: new)
        PortReservation.set(SO_REUSEADDR, false, on: new)
        // A server that has just been started holds a copy of the first socket until the system has
        // loaded its program. That must not keep this server from listening.
        PortReservation.set(SO_REUSEPORT, false, on: descriptor)
        PortReservation.set(SO_REUSEADDR, true, on: descriptor)
        return dup2(new, descriptor) >= 0 && fcntl(descriptor, F_SETFD, FD_CLOEXEC) >= 0
    }

    /// Binds a socket to an address in the resolver's format.
    static func bind(_ descriptor: CInt, to address: [UInt8]) -> Bool {
        let result = unsafe address.withUnsafeBytes { bytes -> CInt in
            guard let start = bytes.baseAddress else { return -1 }
            return unsafe Platform.bind(
                descriptor, start.assumingMemoryBound(to: sockaddr.self), socklen_t(bytes.count))
        }
        return result == 0
    }
}
