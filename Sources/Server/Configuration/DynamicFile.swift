import AviaryJute
package import AviaryRecords

/// The dynamic file with the members, and the rewritten zoo.cfg that refers to it.
package enum DynamicFile {
    /// Parses a dynamic file.
    ///
    /// Its version is the end of its name if that is hexadecimal, else 0.
    package static func parse(
        _ text: String, file: String
    ) throws(ConfigurationProblem) -> Membership {
        let properties = PropertiesFile(text.withoutMark)
        if let entry = properties.entries.first(where: { !Membership.isKey($0.key) }) {
            let hint = entry.key == "version" ? " (the version is part of the file's name)" : ""
            throw ConfigurationProblem(
                .error, "\(entry.key) is not allowed in a dynamic file\(hint)", file: file,
                line: entry.line)
        }
        do throws(MembershipProblem) {
            return try Membership(
                version: version(ofFile: file), entries: properties.entries)
        } catch {
            throw ConfigurationProblem(.error, error.message, file: file, line: error.line)
        }
    }

    /// Returns the hexadecimal number after the last dot of a file name; 0 if there is none.
    package static func version(ofFile file: String) -> Int64 {
        guard let suffix = file.split(separator: "/").last?.split(separator: ".").last,
            let version = UInt64(suffix, radix: 16)
        else { return 0 }
        return Int64(bitPattern: version)
    }

    /// Returns the content of a dynamic file, without a version line and without a newline at the
    /// end.
    package static func text(of membership: Membership) -> String {
        membership.lines.joined(separator: "\n")
    }

    /// Returns the path of the dynamic file for a version, next to the zoo.cfg at `path`.
    package static func path(beside path: String, version: Int64) -> String {
        "\(path).dynamic.\(String(UInt64(bitPattern: version), radix: 16))"
    }

    /// Returns zoo.cfg without its members, but with the name of the dynamic file.
    ///
    /// Comments are lost, as in Apache ZooKeeper. The keys of the client port are removed if the
    /// server's own line has a client address. The keys of the TLS port are set to the values of
    /// that line: ZooKeeper 3.10 accepts them if they agree.
    package static func rewrite(
        _ entries: [PropertiesFile.Entry], dynamicFile: String, own: Member?,
        isPlainPortClosed: Bool = false
    ) -> String {
        var last: [String: Int] = [:]
        for (index, entry) in entries.enumerated() { last[entry.key] = index }
        var text = ""
        for (index, entry) in entries.enumerated() where last[entry.key] == index {
            if Membership.isKey(entry.key) || entry.key == "dynamicConfigFile"
                || entry.key == "peerType"
            {
                continue
            }
            if own?.client != nil || isPlainPortClosed, entry.key.hasPrefix("clientPort") {
                continue
            }
            if let secure = own?.secureClient, entry.key.hasPrefix("secureClientPort") {
                guard entry.key == "secureClientPort" else { continue }
                text += "secureClientPort=\(secure.port)\n"
                if secure.host != "0.0.0.0" { text += "secureClientPortAddress=\(secure.host)\n" }
                continue
            }
            text += "\(entry.key)=\(entry.value)\n"
        }
        return text + "dynamicConfigFile=\(dynamicFile)\n"
    }
}
