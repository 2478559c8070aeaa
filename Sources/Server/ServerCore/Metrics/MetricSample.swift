// One metric at one moment, in the two formats that monitors read: the lines of `mntr` and the text
// format of Prometheus.

package import AviaryJute
import Formats

/// The value of a metric.
package enum MetricValue: Equatable, Sendable {
    /// A word, which only `mntr` shows.
    case text(String)
    /// A whole number that can increase and decrease.
    case gauge(Int64)
    /// A number with decimals that can increase and decrease.
    case decimal(String)
    /// A number that only increases.
    case counter(Int64)
    case summary(SummaryReading)
}

/// A metric at one moment.
package struct MetricSample: Equatable, Sendable {
    /// The name without a prefix.
    package let name: String
    /// The label that separates several values of one metric, such as a path or a server.
    package let label: ByteString?
    package let value: MetricValue

    init(_ name: String, label: ByteString? = nil, _ value: MetricValue) {
        self.name = name
        self.label = label
        self.value = value
    }

    /// The value, if it is one number.
    var number: Double? {
        switch value {
        case .gauge(let number), .counter(let number): Double(number)
        case .decimal(let text): Double(text)
        case .text, .summary: nil
        }
    }

    /// The keys of `mntr` without `zk_`, with their values.
    ///
    /// A summary has several of them.
    var keysAndValues: [(key: String, value: JSONValue)] {
        // Some monitors refuse all of `mntr` if a key has a slash.
        let label = label?.bytes.first == UInt8(ascii: "/") ? nil : label
        let full = label.map { "\($0)_\(name)" } ?? name
        switch value {
        case .text(let text): return [(full, .string(text))]
        case .gauge(let number), .counter(let number): return [(full, .number(number))]
        case .decimal(let text): return [(full, .formatted(text))]
        case .summary(let reading):
            var all: [(String, JSONValue)] = [
                ("avg_" + full, .formatted(reading.mean)), ("min_" + full, .number(reading.min)),
                ("max_" + full, .number(reading.max)), ("cnt_" + full, .number(reading.count)),
                ("sum_" + full, .number(reading.sum)),
            ]
            guard reading.hasPercentiles else { return all }
            for (prefix, part) in [("p50_", 0.5), ("p95_", 0.95), ("p99_", 0.99), ("p999_", 0.999)]
            {
                all.append((prefix + full, .number(Int64(reading.quantile(part).rounded()))))
            }
            return all
        }
    }
}

/// The text format of Prometheus, version 0.0.4, with the metric names of Apache ZooKeeper.
package enum PrometheusText {
    /// The media type of the format.
    package static let mediaType = "text/plain; version=0.0.4; charset=utf-8"

    /// Returns all samples as text.
    ///
    /// Samples with the same name must be next to each other.
    package static func write(_ samples: [MetricSample]) -> String {
        var text = ""
        var last: String?
        for sample in samples {
            guard let type = type(of: sample.value) else { continue }
            if last != sample.name {
                text += header(sample.name, type: type)
                last = sample.name
            }
            write(sample, to: &text)
        }
        return text
    }

    /// Returns the two comments that stand before the values of a metric.
    package static func header(_ name: String, type: String) -> String {
        "# HELP \(name) \(MetricHelp.text(of: name))\n# TYPE \(name) \(type)\n"
    }

    private static func type(of value: MetricValue) -> String? {
        switch value {
        case .text: nil
        case .gauge, .decimal: "gauge"
        case .counter: "counter"
        case .summary: "summary"
        }
    }

    private static func write(_ sample: MetricSample, to text: inout String) {
        let key = sample.label.map { "key=\"\(escaped($0.description))\"" }
        let labels = key.map { "{\($0)}" } ?? ""
        switch sample.value {
        case .text: break
        case .gauge(let number), .counter(let number):
            text += "\(sample.name)\(labels) \(number).0\n"
        case .decimal(let number): text += "\(sample.name)\(labels) \(number)\n"
        case .summary(let reading):
            let parts = reading.hasPercentiles ? ["0.5", "0.9", "0.99"] : ["0.5"]
            for part in parts {
                let isKnown = reading.samples?.isEmpty == false
                let value = isKnown ? "\(reading.quantile(Double(part) ?? 0))" : "NaN"
                let all = ((key.map { [$0] } ?? []) + ["quantile=\"\(part)\""])
                    .joined(separator: ",")
                text += "\(sample.name){\(all)} \(value)\n"
            }
            text += "\(sample.name)_count\(labels) \(reading.count).0\n"
            text += "\(sample.name)_sum\(labels) \(reading.sum).0\n"
        }
    }

    /// Escapes the value of a label, because the name of a znode can have any characters.
    private static func escaped(_ text: String) -> String {
        var result = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\\": result += "\\\\"
            case "\"": result += "\\\""
            case "\n": result += "\\n"
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }
}
