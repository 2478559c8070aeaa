import Configuration
package import Formats
package import Messages

// The formats of a plan: text for people, and JSON.

extension Message {
    /// The advice of an obstacle as a sentence; it begins with a command, or is a sentence already.
    package var asNextStep: Message { plainText.hasPrefix("aviary ") ? "Type: \(self)" : self }
}

extension ChangePlan {
    /// Returns the plan as text for people.
    package func text(ensemble: String) -> String {
        let version = ChangePlan.hexadecimal(madeFor)
        let leader = leader.map { ", led by server \($0)" } ?? ""
        guard !entries.isEmpty || obstacle != nil else {
            return "\(ensemble) already matches: no changes (configuration \(version)\(leader))"
        }
        let count = "\(entries.count) step\(entries.count == 1 ? "" : "s")"
        var lines = ["\(ensemble): \(count), made for configuration \(version)\(leader)", ""]
        let texts = entries.map { $0.step.text(because: $0.reasons) }
        // One long step must not push the margins of all others off the screen.
        let width = min(texts.map(\.count).max() ?? 0, 60)
        for (place, entry) in entries.enumerated() {
            let number = String(place + 1)
            let text = texts[place]
            lines.append(
                String(repeating: " ", count: max(0, 3 - number.count)) + "\(number)  \(text)"
                    + String(repeating: " ", count: max(0, width - text.count))
                    + "  \(entry.margin.outlook)")
        }
        if let cost { lines += ["", cost] }
        if let obstacle {
            lines += [
                "",
                "The plan ends here: \(obstacle.reason). \(obstacle.advice.asNextStep.plainText)",
            ]
        }
        return lines.joined(separator: "\n")
    }

    /// What the plan does to the connections of applications; nil if that is unknown.
    private var cost: String? {
        let ending = entries.filter { $0.step.endedServer != nil }
        guard !ending.isEmpty else { return entries.isEmpty ? nil : "No server restarts." }
        let counts = ending.compactMap(\.connections)
        guard counts.count == ending.count else { return nil }
        let parts = zip(ending, counts).map { "\($1) at server \($0.step.server?.number ?? 0)" }
        let total = counts.reduce(0, &+)
        guard total > 0 else { return "No application is connected to these servers." }
        let text = "This closes \(total.counted("connection")): \(parts.joined(separator: ", "))."
        guard ending.count > 1 else { return text }
        let restarted = Set(ending.filter { $0.step.name == "restart" }.map(\.step.server))
        guard steersClients, restarted.count == ending.count else {
            return text + " A client that moves to a later one reconnects again."
        }
        // Only the clients of the first server find none that has restarted.
        let tenths = Int((Double(counts[0]) * 10 / Double(total)).rounded()) + 10
        return text
            + " The clients of the first may move twice: expect \(tenths / 10).\(tenths % 10) disconnects for each client,"
            + " and more with session timeouts below 10 s."
    }

    /// Returns the plan as JSON; Documentation/Reference/CHANGE.md lists the fields.
    package func json(ensemble: String) -> JSONValue {
        let steps = entries.map { entry in
            JSONValue.fields([
                "step": .string(entry.step.name), "server": JSONValue(entry.step.server?.number),
                "text": .string(entry.step.text), "reasons": .list(entry.reasons.map(\.json)),
                "connections": JSONValue(entry.connections),
                "margin": .fields([
                    "count": .integer(entry.margin.count), "needed": .integer(entry.margin.needed),
                    "synced": .integer(entry.margin.synced),
                    "mayFail": JSONValue(entry.margin.mayFail),
                ]),
            ])
        }
        return .fields([
            "ensemble": .string(ensemble), "madeFor": .string(ChangePlan.hexadecimal(madeFor)),
            "leader": JSONValue(leader?.number), "changes": .bool(!entries.isEmpty),
            "steps": .list(steps),
            "obstacle": obstacle.map {
                .fields(["reason": .string($0.reason), "advice": .string($0.advice.plainText)])
            } ?? .null,
        ])
    }

    /// Returns a version in hexadecimal, as the servers write it.
    package static func hexadecimal(_ version: Int64) -> String {
        String(UInt64(bitPattern: version), radix: 16)
    }
}
