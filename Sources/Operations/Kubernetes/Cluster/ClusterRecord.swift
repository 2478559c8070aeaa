import AviaryRecords
import Formats

/// What the pods keep outside their volumes, in a ConfigMap that is empty at first.
///
/// Once it has members, the ensemble is founded, and a pod with an empty volume only joins it.
struct ClusterRecord: Equatable, Sendable {
    /// What a pod without a leader says about its volume.
    enum Report: Equatable, Sendable {
        /// It has no data; the token tells this volume from a later one of the same pod.
        case empty(token: String)
        case data(last: Zxid)
        /// It has the data of a pod of another StatefulSet.
        case copy(last: Zxid)
    }

    /// The members, without a version; a removed one stays here until its pod may end.
    var members: Membership?
    /// The value of `aviary.ensemble`; nil if the ensemble has begun without one.
    var identity: String?
    /// The tokens of the volumes that may begin the history; the first leader clears them.
    var founders: [String] = []
    /// Whether all pods run the manager; until then, some can be Apache ZooKeeper's or older ones.
    var isManaged = false
    /// Whether `aviary recover` has replaced the history, so that data with another identity is old.
    var isRecovered = false
    /// The backup with which the ensemble has begun.
    var restoredFrom: String?
    var reports: [ServerID: Report] = [:]

    /// The pods that have reported an empty volume.
    var empty: [ServerID] { reports.keys.filter { token(of: $0) != nil } }

    func token(of id: ServerID) -> String? {
        guard case .empty(let token)? = reports[id] else { return nil }
        return token
    }
}

extension ClusterRecord {
    private static let reportPrefix = "server-"

    /// Reads a ConfigMap.
    init(_ object: JSONValue) {
        let data = object["data"]
        members = Membership(lines: data?["members"]?.string)
        identity = data?["identity"]?.string
        founders = (data?["founders"]?.string ?? "").split(separator: " ").map(String.init)
        restoredFrom = data?["restored"]?.string
        isManaged = data?["managed"]?.string == "true"
        isRecovered = data?["recovered"]?.string == "true"
        for field in data?.fields ?? [] where field.name.hasPrefix(ClusterRecord.reportPrefix) {
            let words = (field.value.string ?? "").split(separator: " ")
            guard
                let id = UInt16(field.name.dropFirst(ClusterRecord.reportPrefix.count)).map(
                    Int64.init),
                words.count == 2
            else { continue }
            if words[0] == "empty" {
                reports[ServerID(id)] = .empty(token: String(words[1]))
            } else if let last = Int64(words[1].dropFirst(2), radix: 16) {
                reports[ServerID(id)] =
                    words[0] == "copy" ? .copy(last: Zxid(last)) : .data(last: Zxid(last))
            }
        }
    }

    /// The `data` of the ConfigMap.
    var data: [String: String] {
        var data: [String: String] = [:]
        data["members"] = members.map { $0.lines.joined(separator: "\n") + "\n" }
        data["identity"] = identity
        data["restored"] = restoredFrom
        data["founders"] = founders.isEmpty ? nil : founders.joined(separator: " ")
        data["managed"] = isManaged ? "true" : nil
        data["recovered"] = isRecovered ? "true" : nil
        for (id, report) in reports {
            data[ClusterRecord.reportPrefix + id.description] =
                switch report {
                case .empty(let token): "empty \(token)"
                case .copy(let last): "copy 0x\(String(last.rawValue, radix: 16))"
                case .data(let last): "data 0x\(String(max(0, last.rawValue), radix: 16))"
                }
        }
        return data
    }
}
