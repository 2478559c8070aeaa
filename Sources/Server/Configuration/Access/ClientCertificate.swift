package import Formats

/// What a server knows of the certificate that a client has shown.
package struct ClientCertificate: Hashable, Sendable {
    /// The names, in the form of the scheme `x509`.
    package let subject: String, issuer: String
    /// The serial number in small hexadecimal digits, without leading zeroes.
    package let serial: String
    /// The dates, in seconds since 1970.
    package let start: Int64, end: Int64

    package init(subject: String, issuer: String, serial: String, start: Int64, end: Int64) {
        (self.subject, self.issuer, self.serial, self.start, self.end) = (
            subject, issuer, serial, start, end
        )
    }

    /// Reads a serial number as OpenSSL and others print it; nil if the text is none.
    package static func serial(_ text: String) -> String? {
        let digits = text.lowercased().filter { $0 != ":" }
        guard !digits.isEmpty, digits.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
            return nil
        }
        return String(digits.dropLast().drop { $0 == "0" } + digits.suffix(1))
    }

    /// Whether a subject is that of a server or a launcher, from Aviary's own CA.
    package static func isOwn(_ subject: String) -> Bool { subject.hasSuffix(",O=Aviary") }

    /// Whether it is in its last 30 days, and past the point at which others renew it.
    package func isEnding(now: Int64) -> Bool { end - now < min(30 * 86_400, (end - start) / 3) }

    package var json: JSONValue {
        .fields([
            "subject": .string(subject), "issuer": .string(issuer), "serial": .string(serial),
            "start": .number(start),
            "end": .number(end),
        ])
    }

    /// Reads the value of `json`.
    package init?(json: JSONValue) {
        guard let subject = json["subject"]?.string, let issuer = json["issuer"]?.string,
            let serial = json["serial"]?.string,
            let start = json["start"]?.integer, let end = json["end"]?.integer
        else { return nil }
        self.init(
            subject: subject, issuer: issuer, serial: serial, start: Int64(start), end: Int64(end))
    }
}
