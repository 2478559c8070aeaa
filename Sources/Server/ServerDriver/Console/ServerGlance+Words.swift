import AviaryRecords
import Formats
import ServerCore
import ServerProbes

// The figures of other servers: from the JSON of ours, and from the four letter words of all.

extension ServerGlance {
    /// Reads the answers to `srvr` and `mntr`; the second one is nil if the server does not allow it.
    init(id: ServerID, summary: String, figures: String?) {
        self.init(id: id)
        let summary = ServerSummary(summary), figures = ServerFigures(figures)
        func number(_ name: Substring) -> Int64? { summary[name].flatMap { Int64($0) } }
        // Another answer than the usual one is the refusal of a server that serves no clients.
        state = summary.mode.map { State(rawValue: $0) } ?? .noQuorum
        version = summary.version
        zxid = summary.zxid
        // The question has a connection of its own.
        connections = number("Connections").map { max(1, $0) - 1 }
        outstanding = number("Outstanding")
        received = number("Received")
        sent = number("Sent")
        let latency = summary["Latency min/avg/max"]?.split(separator: "/") ?? []
        if latency.count == 3 {
            latencyAverage = Double(latency[1])?.sane
            latencyMax = Int64(latency[2])
        }
        znodes = number("Node count")
        watches = figures.count("zk_watch_count").map { Int64($0) }
        dataSize = figures.count("zk_approximate_data_size").map { Int64($0) }
        uptime = figures.count("zk_uptime").map { Int64($0) }
        syncAverage = figures["zk_avg_fsynctime"].flatMap { Double($0)?.sane }
        for (name, figure) in OverviewFigure.byMetric {
            overview[figure] = figures["zk_\(name)"].flatMap { Double($0)?.sane }
        }
        adminPort = figures["zk_admin_port"].flatMap { UInt16($0) }
        for kind in EarlyWarning.allCases.map(\.rawValue) {
            guard let count = figures.count("zk_\(kind)_early_warnings"), count > 0 else {
                continue
            }
            earlyWarnings[kind] = Int64(count)
        }
    }

    /// Reads what `json` has written; nil if the answer is something else.
    init?(_ value: JSONValue) {
        guard let id = value["id"]?.integer else { return nil }
        self.init(id: ServerID(Int64(id)))
        func number(_ name: String) -> Int64? { value[name]?.integer.map { Int64($0) } }
        state = value["state"]?.string.flatMap { State(rawValue: $0) }
        leader = number("leader").map { ServerID($0) }
        version = value["version"]?.string
        zone = value["zone"]?.string
        zxid = value["zxid"]?.string.flatMap { text in
            UInt64(text.dropFirst(2), radix: 16).map { Zxid(Int64(bitPattern: $0)) }
        }
        connections = number("connections")
        outstanding = number("outstanding")
        received = number("received")
        sent = number("sent")
        latencyAverage = value["latencyAverage"]?.number
        latencyMax = number("latencyMax")
        latencySum = number("latencySum")
        latencyCount = number("latencyCount")
        znodes = number("znodes")
        watches = number("watches")
        dataSize = number("dataSize")
        uptime = number("uptime")
        syncAverage = value["syncAverage"]?.number
        for figure in OverviewFigure.allCases {
            overview[figure] = number(figure.rawValue).map { Double($0) }
        }
        adminPort = number("adminPort").flatMap { UInt16(exactly: $0) }
        for kind in EarlyWarning.allCases.map(\.rawValue) {
            guard let count = value["earlyWarnings"]?[kind]?.integer, count > 0 else { continue }
            earlyWarnings[kind] = Int64(count)
        }
        events = (value["events"]?.elements ?? []).prefix(100).compactMap { event in
            guard let time = event["time"]?.integer, let text = event["text"]?.string else {
                return nil
            }
            return ServerEvent(time: Int64(time), text: text)
        }
    }

    /// The figures that the page shows.
    var figures: [JSONValue.Field] {
        func field(_ name: String, _ number: Int64?) -> JSONValue.Field {
            JSONValue.Field(name, JSONValue(number.map { Int($0) }))
        }
        let more = OverviewFigure.allCases.map { figure in
            field(figure.rawValue, overview[figure].flatMap { Int64(exactly: $0.rounded()) })
        }
        return [
            JSONValue.Field("state", JSONValue(state?.rawValue)),
            JSONValue.Field("version", JSONValue(version)),
            JSONValue.Field("zone", JSONValue(zone)),
            JSONValue.Field("zxid", JSONValue(zxid?.description)),
            field("connections", connections), field("outstanding", outstanding),
            field("received", received), field("sent", sent),
            JSONValue.Field("latencyAverage", JSONValue(latencyAverage)),
            field("latencyMax", latencyMax), field("latencySum", latencySum),
            field("latencyCount", latencyCount), field("znodes", znodes),
            field("watches", watches), field("dataSize", dataSize), field("uptime", uptime),
            JSONValue.Field("syncAverage", JSONValue(syncAverage)),
        ] + more
    }

    /// Everything that another server of ours reads.
    var json: JSONValue {
        .object(
            [
                JSONValue.Field("id", .integer(Int(id.rawValue))),
                JSONValue.Field("leader", JSONValue(leader.map { Int($0.rawValue) })),
                JSONValue.Field("adminPort", JSONValue(adminPort.map { Int($0) })),
                JSONValue.Field(
                    "earlyWarnings",
                    .object(
                        earlyWarnings.sorted { $0.key < $1.key }.map {
                            JSONValue.Field($0.key, .integer(Int($0.value)))
                        })),
                JSONValue.Field(
                    "events",
                    .list(
                        events.map { event in
                            .fields([
                                "time": .integer(Int(event.time)), "text": .string(event.text),
                            ])
                        })),
            ] + figures)
    }
}

extension Double {
    /// The number, or nil for one that no figure of a server can have.
    fileprivate var sane: Double? { isFinite && magnitude < 1e12 ? self : nil }
}

extension JSONValue {
    /// The value of a number that another server has reported, whole or not.
    var number: Double? {
        switch self {
        case .integer(let number): Double(number).sane
        case .decimal(let number): number.sane
        default: nil
        }
    }
}
