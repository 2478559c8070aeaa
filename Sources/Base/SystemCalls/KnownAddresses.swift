import Synchronization

/// Addresses of hosts that this process knows better than DNS, whose cache keeps old answers.
package enum KnownAddresses {
    private static let addresses: Mutex<[String: String]> = Mutex([:])

    /// The numeric address of a host; nil if the resolver must be asked.
    package static subscript(host: String) -> String? {
        get { addresses.withLock { $0[host] } }
        set { addresses.withLock { $0[host] = newValue } }
    }
}
