import NIOCore
import NIOHTTP1

/// Decides whether a request may come to the console.
///
/// Every website can make a browser send requests to the machine of its user. So it is not enough that
/// a request comes from this machine: it must also come from the console's own page.
enum ConsoleGuard {
    /// Whether a request comes from this machine: from a loopback address, or from `own`, the address
    /// at which it has reached this server.
    ///
    /// A proxy on this machine passes on the requests of others, and says so in its headers.
    static func isLocal(_ address: [UInt8], own: [UInt8]? = nil, _ headers: HTTPHeaders) -> Bool {
        guard isLoopback(address) || address == own, !headers.contains(name: "Forwarded") else {
            return false
        }
        let senders =
            headers[canonicalForm: "X-Forwarded-For"] + headers["X-Real-IP"].map { $0[...] }
        return senders.allSatisfy { sender in
            let parsed = try? SocketAddress(ipAddress: String(sender), port: 0)
            return parsed.map { isLoopback($0.rawBytes) } ?? false
        }
    }

    /// Returns why a command that has come to a loopback address is refused; nil if it is not.
    ///
    /// Operators rely on that address to keep others out, but every web page can send requests there.
    static func refusalOfCommand(_ request: HTTPRequest, names: @autoclosure () -> Set<String>)
        -> String?
    {
        guard request.ownAddress.map(isLoopback) ?? false else { return nil }
        let host = request.headers.first(name: "Host")
        // A browser always names the host.
        if let host, !isOwnHost(host, []), !isOwnHost(host, names()) {
            return refusal(ofHost: host)
        }
        let isOwn =
            isOwnOrigin(request.headers.first(name: "Origin"), host: host)
            && isOwnPage(request.headers, opensPage: false)
        return isOwn ? nil : refusalOfWebsite
    }

    static let refusalOfWebsite = "Another website has caused this request."

    static func refusal(ofHost name: String?) -> String {
        "\(name ?? "An empty name") is not known as a name of this server. To allow it, "
            + "write it into aviary.console.hosts."
    }

    /// Whether a request from the server's own address comes from this machine.
    ///
    /// In a container it may not: the port forwarder of rootless Podman gives that address to all
    /// callers. But a port that listens only there cannot be reached by loopback, and
    /// `aviary console` must get through. So other containers keep the rule for such a port.
    static func trustsOwnAddress(in container: ContainerKind?, listensOnOne: Bool) -> Bool {
        container == nil || (container == .other && listensOnOne)
    }

    private static func isLoopback(_ address: [UInt8]) -> Bool {
        address.count == 4
            ? address.first == 127 : address == Array(repeating: 0, count: 15) + [1]
    }

    /// Whether the header `Host` names this server.
    ///
    /// A website can give its own name the address of this machine, and would then be allowed to read
    /// the answers. It cannot do that with an address or with `localhost`. `names` are further names of
    /// this server, in lowercase.
    static func isOwnHost(_ header: String?, _ names: Set<String>) -> Bool {
        guard let host = header.flatMap(host(in:)) else { return false }
        return host == "localhost" || names.contains(host)
            || (try? SocketAddress(ipAddress: host, port: 0)) != nil
    }

    /// Returns the host of `host:port` in lowercase, and an IPv6 address without its brackets.
    static func host(in authority: String) -> String? {
        var host = authority.lowercased()[...]
        if host.first == "[" {
            guard let end = host.firstIndex(of: "]") else { return nil }
            host = host[host.index(after: host.startIndex)..<end]
        } else if let colon = host.firstIndex(of: ":") {
            host = host[..<colon]
        }
        if host.last == "." { host.removeLast() }
        return host.isEmpty ? nil : String(host)
    }

    /// Whether the header `Origin`, if there is one, names the same server as `Host`.
    static func isOwnOrigin(_ origin: String?, host: String?) -> Bool {
        guard let origin else { return true }
        guard let host, let mark = origin.firstRange(of: "://") else { return false }
        return origin[mark.upperBound...].lowercased() == host.lowercased()
    }

    /// Whether a browser says that the console's own page, or its user, has caused the request.
    ///
    /// Links of other pages may open the page of the console itself: it has no data.
    static func isOwnPage(_ headers: HTTPHeaders, opensPage: Bool) -> Bool {
        guard let site = headers.first(name: "Sec-Fetch-Site") else { return true }
        if site == "same-origin" || site == "none" { return true }
        return opensPage && headers.first(name: "Sec-Fetch-Mode") == "navigate"
            && headers.first(name: "Sec-Fetch-Dest") == "document"
    }
}
