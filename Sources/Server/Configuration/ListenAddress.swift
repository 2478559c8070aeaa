/// The address where a server listens.
package enum ListenAddress {
    /// Returns the address without brackets, and without the name of an interface, such as `::1%lo`.
    ///
    /// Java accepts an interface in every IPv6 address, but only link-local addresses need it.
    package static func plain(_ address: String) -> String {
        if address.hasPrefix("["), address.hasSuffix("]") {
            return plain(String(address.dropFirst().dropLast()))
        }
        guard let zone = address.firstIndex(of: "%"), address.contains(":"),
            !["fe8", "fe9", "fea", "feb", "ff"].contains(where: address.lowercased().hasPrefix)
        else { return address }
        return String(address[..<zone])
    }
}
