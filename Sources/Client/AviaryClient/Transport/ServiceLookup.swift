import AviaryResolver

/// Finds the servers of an ensemble in DNS.
enum ServiceLookup {
    /// The servers in the SRV records of a name.
    struct Answer: Sendable {
        var servers: [ServerAddress]
        /// Why there is no server, in words for users.
        var problem: String?
    }

    /// The maximum size of a DNS message.
    private static let bytesMax = 65_535

    /// Asks the system's resolver.
    ///
    /// The call blocks for some seconds if no DNS server answers.
    static func answer(for name: String) -> Answer {
        var bytes = [UInt8](repeating: 0, count: bytesMax)
        // The resolver keeps neither pointer.
        let length = unsafe bytes.withUnsafeMutableBufferPointer { buffer in
            unsafe aviary_find_services(name, buffer.baseAddress, Int32(buffer.count))
        }
        guard length != -2 else {
            return Answer(servers: [], problem: "no DNS server answers the question for \(name)")
        }
        let records = length < 0 ? [] : ServiceRecords.servers(in: Array(bytes.prefix(Int(length))))
        guard let records else {
            return Answer(servers: [], problem: "the answer of DNS for \(name) cannot be read")
        }
        return Answer(
            servers: records,
            problem: records.isEmpty ? "DNS has no SRV records with servers for \(name)" : nil)
    }
}
