public import AviaryRecords

// Where a client connects: `host:port,host:port/chroot`, the form of all ZooKeeper clients, or
// `dns-srv://name/chroot`, which Java's clients know from 3.10 on.

/// The address of a server's client port.
///
/// The client resolves the host name again for each connection.
public struct ServerAddress: Hashable, Sendable, CustomStringConvertible {
    /// A host name or the text of an IP address.
    public var host: String
    /// The number of the client port.
    public var port: Int

    /// Creates the address of a client port.
    public init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    /// The address as `host:port`, with an IPv6 address in brackets.
    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}

/// The servers of an ensemble, and the znode that the client uses as its root.
public struct ConnectString: Equatable, Sendable {
    /// The port of servers that are written without a port: 2181.
    public static let defaultPort = 2181

    private static let servicePrefix = "dns-srv://"

    /// The servers to connect to.
    ///
    /// If the list is empty, and there is no `service`, the client never connects.
    public var servers: [ServerAddress]
    /// The DNS name whose SRV records list the servers, from `dns-srv://name`; nil if `servers` lists
    /// them.
    ///
    /// The client asks DNS again when it has lost a server.
    public var service: String?
    /// The znode that all paths of the client are relative to.
    public var chroot: Chroot

    /// Creates a connect string from servers and a chroot.
    public init(servers: [ServerAddress], chroot: Chroot = .none) {
        self.servers = servers
        self.chroot = chroot
    }

    /// Creates a connect string from a DNS name whose SRV records list the servers.
    public init(service: String, chroot: Chroot = .none) {
        self.servers = []
        self.service = service
        self.chroot = chroot
    }

    /// Parses `host[:port][,host[:port]…][/chroot]` or `dns-srv://name[/chroot]`.
    ///
    /// An IPv6 address with a port needs brackets: `[::1]:2181`. Throws `badArguments` if the text
    /// names no server, or contains an invalid address or path.
    public init(_ text: String) throws(ZooKeeperError) {
        let isService = text.hasPrefix(Self.servicePrefix)
        let whole = isService ? text.dropFirst(Self.servicePrefix.count) : Substring(text)
        var list = whole
        var chroot = Chroot.none
        if let cut = whole.firstIndex(of: "/") {
            list = whole[..<cut]
            let path = Path(whole[cut...])
            if list.hasSuffix(":"), whole[cut...].hasPrefix("//") {
                throw ZooKeeperError(
                    .badArguments,
                    "leave out \(list)// in the connect string; its form is "
                        + "host:port,host:port/chroot")
            }
            guard path.isValid else {
                throw ZooKeeperError(
                    .badArguments, "\(path) in the connect string is not a valid path")
            }
            chroot = Chroot(path)
        }
        if isService {
            guard !list.isEmpty, !list.contains(where: { ":, []".contains($0) }) else {
                throw ZooKeeperError(
                    .badArguments,
                    "\(text) needs one DNS name without a port, as in dns-srv://zk.example/chroot: "
                        + "its SRV records have the hosts and ports")
            }
            self.init(service: String(list), chroot: chroot)
            return
        }
        var servers: [ServerAddress] = []
        for part in list.split(separator: ",") {
            servers.append(try Self.address(part))
        }
        guard !servers.isEmpty else {
            throw ZooKeeperError(
                .badArguments,
                "the connect string \"\(text)\" names no server; write host:port,host:port/chroot")
        }
        self.init(servers: servers, chroot: chroot)
    }

    private static func address(_ part: Substring) throws(ZooKeeperError) -> ServerAddress {
        var text = part.drop { $0.isWhitespace }
        while text.last?.isWhitespace == true { text.removeLast() }
        var host = text
        var portText: Substring?
        if text.hasPrefix("["), let close = text.firstIndex(of: "]") {
            host = text[text.index(after: text.startIndex)..<close]
            let rest = text[text.index(after: close)...]
            if !rest.isEmpty { portText = rest.hasPrefix(":") ? rest.dropFirst() : "" }
        } else if let colon = text.lastIndex(of: ":"), text.firstIndex(of: ":") == colon {
            host = text[..<colon]
            portText = text[text.index(after: colon)...]
        }
        let port = portText.map { Int($0) } ?? defaultPort
        let isHost = !host.isEmpty && !host.contains { $0.isWhitespace || "[]".contains($0) }
        guard let port, (1...65535).contains(port), isHost else {
            throw ZooKeeperError(.badArguments, "\"\(text)\" is not host:port")
        }
        return ServerAddress(host: String(host), port: port)
    }
}

extension ConnectString {
    /// Parses the addresses of servers that a command must ask one by one.
    ///
    /// Such a command concerns the whole ensemble, so a chroot is a mistake.
    package static func eachServer(in text: String) throws(ZooKeeperError) -> [ServerAddress] {
        let parsed = try ConnectString(text)
        guard parsed.service == nil else {
            throw ZooKeeperError(
                .badArguments,
                "each server must be asked, so name them instead of dns-srv://: HOST:PORT,HOST:PORT"
            )
        }
        guard parsed.chroot == .none else {
            let meant = parsed.withOneChroot ?? parsed
            throw ZooKeeperError(
                .badArguments,
                "\(meant.chroot.path) at the end of the addresses is for applications. Leave it out "
                    + "here: \(ConnectString(servers: meant.servers))")
        }
        return parsed.servers
    }

    /// What to tell a user if the znode of the chroot does not exist.
    package var missingChrootText: String {
        let start = "there is no znode \(chroot.path), which the address names."
        if let meant = withOneChroot {
            return "\(start) Write the path only once, after the last server: \(meant)"
        }
        var whole = self
        whole.chroot = .none
        return "\(start) Create it: 'aviary cli -server \(whole) create \(chroot.path)'"
    }

    /// What the user means by `a:2181/app,b:2181/app`; nil for other forms.
    ///
    /// All clients read that as one server with a long chroot. Kafka even creates that znode, so the
    /// form is not refused.
    private var withOneChroot: ConnectString? {
        let parts = description.split(separator: ",").map { try? ConnectString(String($0)) }
        let chroots = parts.compactMap { $0?.chroot }.filter { $0 != .none }
        guard chroot.path.description.contains(","), !parts.contains(nil), let first = chroots.first
        else { return nil }
        return ConnectString(servers: parts.flatMap { $0?.servers ?? [] }, chroot: first)
    }
}

extension ConnectString: CustomStringConvertible {
    /// The text that `init(_:)` parses.
    public var description: String {
        let place =
            service.map { Self.servicePrefix + $0 }
            ?? servers.map(\.description).joined(separator: ",")
        return chroot == .none ? place : place + chroot.path.description
    }
}

/// A znode that a client uses as its root.
///
/// The client adds its path to the paths it sends, and removes it from the paths it receives.
public struct Chroot: Equatable, Sendable {
    /// The root of the whole tree: paths stay as they are.
    public static let none = Chroot(.root)

    private let prefix: [UInt8]

    /// Creates a chroot at `path`, an absolute path on the server.
    public init(_ path: Path) { self.prefix = path == .root ? [] : path.bytes }

    /// The path of the znode.
    public var path: Path { prefix.isEmpty ? .root : Path(prefix) }

    /// Returns the path on the server for a path of the client.
    public func absolute(_ path: Path) -> Path {
        if prefix.isEmpty { return path }
        return path == .root ? Path(prefix) : Path(prefix + path.bytes)
    }

    /// Returns the path of the client for a path on the server.
    ///
    /// A path outside the chroot is returned unchanged.
    public func relative(_ path: Path) -> Path {
        if prefix.isEmpty { return path }
        guard path.isWithin(Path(prefix)) else { return path }
        return path.bytes.count == prefix.count ? .root : Path(Array(path.bytes[prefix.count...]))
    }
}
