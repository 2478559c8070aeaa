import AviaryRecords
import Formats
import ServerCore

/// Requests as spans in the format of OpenTelemetry: OTLP as JSON.
///
/// Each request is a trace of its own, because the protocol of ZooKeeper has no place for the ids of
/// the client's trace. The parts of its time are child spans.
struct SpanBatch: Sendable {
    /// The server that the spans come from.
    struct Resource: Sendable {
        var server: ServerID
        /// The name of the ensemble; nil if it has none.
        var ensemble: String?
        var version: String
    }

    /// The kinds of spans, as numbers in the format.
    private enum Kind: Int {
        case part = 1
        case server = 2
    }

    let traces: [RequestTrace]
    let resource: Resource
    /// Both clocks at one moment, which turn the times of requests into dates.
    let now: Moment
    /// The source of the ids.
    let seed: UInt64

    /// The body of a request to the collector.
    var json: JSONValue {
        var random = SeededGenerator(seed: seed)
        var spans: [JSONValue] = []
        for trace in traces { spans += self.spans(of: trace, &random) }
        let ofScope = JSONValue.object([
            .init("scope", .object([.init("name", .string("aviary"))])),
            .init("spans", .list(spans)),
        ])
        let ofServer = JSONValue.object([
            .init("resource", .object([.init("attributes", resource.attributes)])),
            .init("scopeSpans", .list([ofScope])),
        ])
        return .object([.init("resourceSpans", .list([ofServer]))])
    }

    private func spans(
        of trace: RequestTrace, _ random: inout SeededGenerator
    ) -> [JSONValue] {
        let id = SpanBatch.id(&random) + SpanBatch.id(&random)
        let parent = SpanBatch.id(&random)
        var spans = [
            span(id, parent, trace.type.name, .server, trace.begin...trace.end, trace.attributes)
        ]
        var begin = trace.begin
        for step in trace.steps {
            let end = begin + step.milliseconds
            let part = span(id, SpanBatch.id(&random), step.cause.name, .part, begin...end, [])
            spans.append(part.adding([.init("parentSpanId", .string(parent))]))
            begin = end
        }
        return spans
    }

    private func span(
        _ trace: String, _ id: String, _ name: String, _ kind: Kind, _ time: ClosedRange<Int64>,
        _ attributes: [JSONValue]
    ) -> JSONValue {
        .object([
            .init("traceId", .string(trace)), .init("spanId", .string(id)),
            .init("name", .string(name)), .init("kind", .integer(kind.rawValue)),
            .init("startTimeUnixNano", .string(nanoseconds(time.lowerBound))),
            .init("endTimeUnixNano", .string(nanoseconds(time.upperBound))),
            .init("attributes", .list(attributes)),
        ])
    }

    /// Returns a time of the monotonic clock as nanoseconds since 1970.
    private func nanoseconds(_ time: Int64) -> String {
        "\(now.wallMilliseconds - (now.monotonicMilliseconds - time))000000"
    }

    /// Returns 16 hexadecimal digits, not all of them 0.
    private static func id(_ random: inout SeededGenerator) -> String {
        let digits = String(max(1, random.next()), radix: 16)
        return String(repeating: "0", count: 16 - digits.utf8.count) + digits
    }

    /// Returns how many spans the collector has refused, from its answer.
    static func refusedCount(_ answer: String) -> Int {
        let count = JSONValue(parsing: answer)?["partialSuccess"]?["rejectedSpans"]
        return max(0, count?.integer ?? count?.string.flatMap { Int($0) } ?? 0)
    }

    /// Returns the collector's reason for a refusal or a warning, from its answer.
    static func reason(_ answer: String) -> String? {
        let json = JSONValue(parsing: answer)
        let text = json?["partialSuccess"]?["errorMessage"]?.string ?? json?["message"]?.string
        return text == "" ? nil : text
    }
}

extension SpanBatch.Resource {
    fileprivate var attributes: JSONValue {
        var attributes = [
            JSONValue.attribute("service.name", "zookeeper"),
            .attribute("service.instance.id", "\(server)"),
            .attribute("service.version", version),
        ]
        if let ensemble { attributes.append(.attribute("service.namespace", ensemble)) }
        return .list(attributes)
    }
}

extension RequestTrace {
    /// The attributes of the request.
    ///
    /// The names are those of OpenTelemetry's conventions for remote procedure calls. There is none
    /// for the path of a znode.
    fileprivate var attributes: [JSONValue] {
        var attributes = [
            JSONValue.attribute("rpc.system.name", "zookeeper"),
            .attribute("rpc.method", type.name),
            .attribute("rpc.response.status_code", "\(code.rawValue)"),
            .attribute("client.address", host),
            .attribute("client.port", Int(port)),
            .attribute("zookeeper.response.size", answerSize),
        ]
        if let path { attributes.append(.attribute("zookeeper.path", path.description)) }
        return attributes
    }
}

extension JSONValue {
    fileprivate static func attribute(_ name: String, _ value: String) -> JSONValue {
        attribute(name, Field("stringValue", .string(value)))
    }

    fileprivate static func attribute(_ name: String, _ value: Int) -> JSONValue {
        // The format has 64-bit numbers as strings.
        attribute(name, Field("intValue", .string("\(value)")))
    }

    private static func attribute(_ name: String, _ value: Field) -> JSONValue {
        .object([.init("key", .string(name)), .init("value", .object([value]))])
    }
}
