// Transactions and znodes as lines for people, and as JSON for programs.

internal import AviaryJute
package import AviaryRecords
package import Formats
internal import ServerCore

/// The texts of this module.
package enum HistoryText {
    /// Returns a time in UTC: `2026-12-23T06:17:05.123Z`.
    package static func time(_ milliseconds: Int64) -> String {
        let (date, clock) = CalendarDate.parts(milliseconds: max(0, milliseconds))
        let fraction = String(1000 + max(0, milliseconds) % 1000).dropFirst()
        return "\(date)T\(clock).\(fraction)Z"
    }

    /// Returns the text of bytes that a user has stored, on one line.
    ///
    /// Characters that would change the terminal or the line are escaped.
    package static func line(_ bytes: [UInt8], isQuoted: Bool = false) -> String {
        var result = ""
        for scalar in String(decoding: bytes, as: UTF8.self).unicodeScalars {
            switch scalar {
            case "\\": result += "\\\\"
            case "\"" where isQuoted: result += "\\\""
            case "\n": result += "\\n"
            case "\t": result += "\\t"
            default:
                let kind = scalar.properties.generalCategory
                if [.control, .format, .lineSeparator, .paragraphSeparator].contains(kind) {
                    result += "\\u{" + String(scalar.value, radix: 16) + "}"
                } else {
                    result.unicodeScalars.append(scalar)
                }
            }
        }
        return result
    }

    /// Returns data as the end of a phrase; nothing without data.
    static func value(_ data: [UInt8]?) -> String {
        data.map { ", data \"" + line($0, isQuoted: true) + "\"" } ?? ""
    }

    /// Returns data as a field of JSON, in Base64.
    static func field(_ data: [UInt8]?) -> JSONValue.Field {
        JSONValue.Field(
            "data", JSONValue(data.map { String(decoding: Base64.encode($0), as: UTF8.self) }))
    }

    static func size(_ data: [UInt8]?) -> String {
        guard let data else { return "no data" }
        return data.count == 1 ? "1 byte" : "\(data.count) bytes"
    }

    /// Returns an ACL as the shell shows it: `world:anyone:cdrwa`.
    static func acl(_ list: [ACL]) -> String {
        list.map { entry in
            let letters: [(Permissions, String)] = [
                (.create, "c"), (.delete, "d"), (.read, "r"), (.write, "w"), (.admin, "a"),
            ]
            let granted = letters.filter { entry.permissions.contains($0.0) }.map(\.1).joined()
            let identity = entry.identity
            return line(identity.scheme.bytes) + ":" + line(identity.id.bytes) + ":" + granted
        }.joined(separator: ",")
    }
}

extension Transaction {
    /// Returns the transaction as one line, with the client that it came from.
    package func line(from client: RecordedClients.Connection?, showsData: Bool = false) -> String {
        "\(header.zxid)  \(HistoryText.time(header.time))  \(header.origin(client))  "
            + (header.cxid == .moved ? "reconnect" : body.account(showsData: showsData))
    }

    /// Returns the transaction as JSON on one line, with the client that it came from.
    package func json(from client: RecordedClients.Connection?, showsData: Bool = false)
        -> JSONValue
    {
        .object(
            [
                JSONValue.Field("zxid", .string(header.zxid.description)),
                JSONValue.Field("time", .string(HistoryText.time(header.time))),
                JSONValue.Field("session", .string(header.session.description)),
                JSONValue.Field("xid", .integer(Int(header.cxid.rawValue))),
                JSONValue.Field(
                    "operations", .list(body.parts.map { $0.json(showsData: showsData) })),
            ] + header.fields(client))
    }
}

extension TransactionBody {
    /// The operations of a multi, or this one.
    package var parts: [TransactionBody] {
        if case .multi(let all) = self { all } else { [self] }
    }

    /// Whether the transaction concerns a znode, or one below it.
    package func concerns(_ wanted: Path) -> Bool {
        if case .closeSession(let ephemerals?) = self {
            return ephemerals.contains { wanted.isAtOrAbove($0.bytes.rawSpan) }
        }
        return parts.contains { $0.path.map { wanted.isAtOrAbove($0.bytes.rawSpan) } ?? false }
    }

    /// The name of the operation.
    var name: String {
        switch self {
        case .create: "create"
        case .delete: "delete"
        case .setData: "set"
        case .setACL: "setAcl"
        case .check: "check"
        case .reconfig: "reconfig"
        case .multi: "multi"
        case .createSession: "open session"
        case .closeSession: "end session"
        case .error: "failed"
        }
    }

    /// The znode of the operation; nil if it has none.
    package var path: Path? {
        switch self {
        case .create(let create): create.path
        case .delete(let path, _), .setData(let path, _, _), .setACL(let path, _, _),
            .check(let path, _), .reconfig(let path, _, _):
            path
        case .multi, .createSession, .closeSession, .error: nil
        }
    }

    /// The operation as a phrase.
    func account(showsData: Bool) -> String {
        let subject = path.map { "\(name) \(HistoryText.line($0.bytes))" } ?? name
        switch self {
        case .create(let create):
            return "\(subject)  \(create.kind), \(HistoryText.size(create.data)), "
                + HistoryText.acl(create.acl) + HistoryText.value(showsData ? create.data : nil)
        case .delete(_, let isContainer):
            let reason = "  by the server: it was empty, or its time was over"
            return subject + (isContainer ? reason : "")
        case .setData(_, let data, let version), .reconfig(_, let data, let version):
            return "\(subject)  version \(version), \(HistoryText.size(data))"
                + HistoryText.value(showsData ? data : nil)
        case .setACL(_, let acl, let version):
            return "\(subject)  version \(version), \(HistoryText.acl(acl))"
        case .check(_, let version): return "\(subject)  version \(version)"
        case .multi(let all):
            return "\(name): "
                + all.map { $0.account(showsData: showsData) }.joined(separator: "; ")
        case .createSession(let timeout): return "\(name)  timeout \(timeout) ms"
        case .closeSession(let ephemerals):
            guard let ephemerals, !ephemerals.isEmpty else { return name }
            let paths = ephemerals.map { HistoryText.line($0.bytes) }.joined(separator: ", ")
            return "\(name)  deletes \(paths)"
        case .error(let code): return "\(name)  error \(code.rawValue)"
        }
    }

    func json(showsData: Bool) -> JSONValue {
        var fields = [JSONValue.Field("type", .string(name))]
        if let path { fields.append(JSONValue.Field("path", .string(path.string.description))) }
        switch self {
        case .create(let create):
            fields += [
                JSONValue.Field("kind", .string(create.kind)),
                JSONValue.Field("bytes", JSONValue(create.data?.count)),
                JSONValue.Field("acl", .string(HistoryText.acl(create.acl))),
            ]
            if showsData { fields.append(HistoryText.field(create.data)) }
        case .setData(_, let data, let version), .reconfig(_, let data, let version):
            fields += [
                JSONValue.Field("version", .integer(Int(version))),
                JSONValue.Field("bytes", JSONValue(data?.count)),
            ]
            if showsData { fields.append(HistoryText.field(data)) }
        case .setACL(_, let acl, let version):
            fields += [
                JSONValue.Field("version", .integer(Int(version))),
                JSONValue.Field("acl", .string(HistoryText.acl(acl))),
            ]
        case .check(_, let version):
            fields.append(JSONValue.Field("version", .integer(Int(version))))
        case .createSession(let timeout):
            fields.append(JSONValue.Field("timeout", .integer(Int(timeout))))
        case .closeSession(let ephemerals):
            let paths = (ephemerals ?? []).map { JSONValue.string($0.string.description) }
            fields.append(JSONValue.Field("deletes", .list(paths)))
        case .error(let code): fields.append(JSONValue.Field("code", .integer(Int(code.rawValue))))
        case .delete, .multi: break
        }
        return .object(fields)
    }
}

extension CreateTransaction {
    /// The kind of znode, for people.
    var kind: String {
        if isEphemeral { return "ephemeral" }
        switch type {
        case .createContainer: return "container"
        case .createTTL: return "lives \(timeToLive) ms without a change"
        default: return "persistent"
        }
    }
}
