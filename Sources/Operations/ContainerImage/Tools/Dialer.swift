// Connections for the small programs of the image: `nc` and `curl`.

import SystemCalls

/// Connects to a server, at the first of its addresses that answers.
struct Dialer {
    /// The reason why a connection failed.
    enum Failure: Error {
        /// The name has no address.
        ///
        /// The text is the resolver's reason.
        case unknownHost(String)
        /// No address has answered.
        ///
        /// The error is that of the last attempt.
        case noAnswer(SystemError)
    }

    var host: String
    var port: Int
    /// 4 or 6 to try only addresses of that IP version; nil for both.
    var version: Int?
    /// Whether the host is a numeric address; names are then not resolved.
    var isNumeric = false
    /// Seconds to wait for each address.
    var seconds: Int?

    /// Returns a connected socket that does not block.
    func connect() throws(Failure) -> CInt {
        let addresses: [NetworkAddress]
        do {
            addresses = try NetworkAddress.resolve(
                host, port, version: version, isNumeric: isNumeric)
        } catch {
            throw .unknownHost(error.reason)
        }
        var reason = SystemError.unsupportedAddressFamily
        for address in addresses {
            do {
                return try StreamSocket.connect(
                    to: address, seconds: seconds.map(Double.init) ?? .infinity)
            } catch {
                // On a host without IPv6, the failure of IPv4 says more.
                if error != .unsupportedAddressFamily { reason = error }
            }
        }
        throw .noAnswer(reason)
    }
}

/// Writes a line of `nc` or `curl` to standard error.
func printError(_ line: String) {
    try? Descriptor.write(Array((line + "\n").utf8), to: Descriptor.standardError)
}
