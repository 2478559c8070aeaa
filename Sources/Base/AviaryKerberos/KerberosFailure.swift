import AviaryRecords

/// Why a call of the Kerberos library has failed, in one line.
package struct KerberosFailure: Error, Sendable, CustomStringConvertible {
    /// The cause, and what to do about it.
    package private(set) var description: String
    /// The number of the error in RFC 4120, or in MIT's extension of that list.
    private var number: Int64?

    /// MIT's code for the error with the number 0.
    private static let firstCode: Int64 = -1_765_328_384

    init(_ description: String) { self.description = description }

    /// Creates a failure from the words and the code of the library.
    init(library text: String, code: Int32) {
        let number = Int64(code) - KerberosFailure.firstCode
        // The text can quote a name from the token of a stranger.
        let line = text.unicodeScalars.prefix(500).filter { $0.value >= 32 && $0.value != 127 }
        self.number = number
        description =
            String(String.UnicodeScalarView(line))
            + (KerberosFailure.advice(number).map { " (\($0))" } ?? "")
    }

    private static func advice(_ number: Int64) -> String? {
        switch number {
        case 6, 7: "the KDC does not know this principal"
        case 24, 31, 44: "the keytab does not have the key that the KDC has"
        case 32: "the ticket is too old, or the clocks of the hosts differ"
        case 33, 37, 148: "the clocks of the hosts differ: synchronize them"
        case 141, 195: "run kinit, or name a keytab"
        default: nil
        }
    }

    /// Whether no KDC serves, can be reached or can be found in DNS.
    var isTemporary: Bool { [29, 154, 156, 220].contains(number) }

    /// Whether the keytab has no key that fits a ticket.
    var isAboutKey: Bool { [31, 35, 44, 45].contains(number) }

    /// The end of the login that has met this failure.
    var step: KerberosStep { isTemporary ? .unavailable(description) : .failed(description) }

    /// Returns the failure as the cause of `subject`.
    func about(_ subject: String) -> KerberosFailure {
        var failure = self
        failure.description = "\(subject): \(description)"
        return failure
    }
}
