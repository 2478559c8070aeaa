package import Formats
import YAML

/// The key `repair` of a spec.
package struct RepairSpec: Equatable, Sendable {
    /// A host that can take the server of a lost one.
    package struct Spare: Equatable, Sendable {
        package var host: String
        package var zone: String?

        package init(host: String, zone: String? = nil) { (self.host, self.zone) = (host, zone) }
    }

    /// The seconds for which a server must be away.
    package var waitingTime = 600
    /// The most attempts in a day.
    package var budget = 2
    package var spares: [Spare] = []

    /// The value in a spec, and in the launcher's record.
    package var json: JSONValue {
        let hosts = spares.map {
            JSONValue.fields(["host": .string($0.host)]).setting(
                "zone", $0.zone.map(JSONValue.string))
        }
        return JSONValue.fields([
            "after": .string(waitingTime % 60 == 0 ? "\(waitingTime / 60)m" : "\(waitingTime)s"),
            "budget": .integer(budget),
        ]).setting("spares", hosts.isEmpty ? nil : .list(hosts))
    }

    /// Reads the text of `json`.
    package static func parse(_ text: String) -> RepairSpec? {
        var reader = SpecReader()
        reader.runtime = .ssh
        return reader.repair(try? YAMLParser.parse(text))
    }
}

extension SpecReader {
    mutating func flag(_ node: YAMLNode?, _ what: String) -> Bool? {
        // The booleans of YAML 1.1, which tools such as Ansible write.
        if case .scalar(let text, _)? = node?.content {
            if ["true", "yes", "on"].contains(text.lowercased()) { return true }
            if ["false", "no", "off"].contains(text.lowercased()) { return false }
        }
        return word(node, what, of: ["true", "false"]).map { $0 == "true" }
    }

    /// Reads the key `repair`.
    mutating func repair(_ node: YAMLNode?) -> RepairSpec? {
        guard let node else { return nil }
        var values: [String: YAMLNode] = [:]
        if case .mapping = node.content {
            values = fields(node, of: "repair", known: SpecForm.repair.names)
        } else if flag(node, "repair") != true {
            return nil
        }
        if runtime == .external { note("repair is for servers that the launcher starts", at: node) }
        let lists = configs.joined().filter { $0.key == "4lw.commands.whitelist" }.map(\.value)
        if !lists.allSatisfy({ $0.contains("*") || $0.contains("mntr") }) {
            note(
                "repair asks the leader with mntr. Add that word to 4lw.commands.whitelist",
                at: node)
        }
        var repair = RepairSpec()
        if let node = values["after"], let text = text(node, "after") {
            repair.waitingTime = Int((DurationText.milliseconds(text, bareUnit: nil) ?? 0) / 1000)
            if repair.waitingTime < 15 {
                note("after must be a duration of at least 15s, such as 10m", at: node)
            }
        }
        repair.budget = integer(values["budget"], "budget", in: 1...100) ?? repair.budget
        guard let spares = values["spares"] else { return repair }
        guard runtime == .ssh, case .sequence(let items) = spares.content, items.count <= 100 else {
            note(
                "spares is a list of at most 100 hosts for runtime: ssh, as in [{host: zk4, zone: a}]",
                at: spares)
            return repair
        }
        repair.spares = items.compactMap { spare($0) }
        return repair
    }

    private mutating func spare(_ node: YAMLNode) -> RepairSpec.Spare? {
        guard case .mapping = node.content else {
            return word(node, "a spare").map { .init(host: $0) }
        }
        let values = fields(node, of: "a spare", known: ["host", "zone"])
        if values["host"] == nil { note("host is missing", at: node) }
        let zone = token(values["zone"], "zone")
        return word(values["host"], "host").map { .init(host: $0, zone: zone) }
    }
}
