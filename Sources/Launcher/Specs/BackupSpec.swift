package import Formats
import YAML

/// The key `backup` of a spec.
///
/// Durations stay as the user has written them.
package struct BackupSpec: Equatable, Sendable {
    /// The folder, on the machine of the launcher; nil if only the command keeps the backup.
    package var folder: String?
    /// The command that reads the backup as a tar stream.
    package var command: String?
    /// How far back the folder reaches; nil for ever.
    package var keep: String?
    /// The time after which the command gets the end of its stream, and starts again.
    package var rotate: String?
    /// The time between two trial restores; nil for an hour.
    package var trial: String?

    fileprivate static var keys: [(name: String, path: WritableKeyPath<BackupSpec, String?>)] {
        [
            ("folder", \.folder), ("command", \.command), ("keep", \.keep), ("rotate", \.rotate),
            ("trial", \.trial),
        ]
    }

    package init(folder: String? = nil) { self.folder = folder }

    /// Reads what `json` has written.
    package init(_ json: JSONValue) {
        for (name, path) in BackupSpec.keys { self[keyPath: path] = json[name]?.string }
        folder = folder ?? json.string
    }

    /// The value in a spec and in the launcher's record.
    package var json: JSONValue {
        if let folder, self == BackupSpec(folder: folder) { return .string(folder) }
        return .object(
            BackupSpec.keys.compactMap { name, path in
                self[keyPath: path].map { JSONValue.Field(name, .string($0)) }
            })
    }

    /// Returns the milliseconds of a duration.
    package static func milliseconds(_ text: String?) -> Int64? {
        text.flatMap { DurationText.milliseconds($0, bareUnit: nil) }
    }

    /// The milliseconds between two streams; nil for one endless stream.
    package var interval: Int64? { Self.milliseconds(rotate) ?? Self.usualInterval(of: command) }

    /// The programs for object stores, which store a stream only when it ends.
    private static let uploaders: Set<Substring> = [
        "rclone", "aws", "s3cmd", "s5cmd", "mc", "mcli", "gsutil", "gcloud", "az", "azcopy", "b2",
        "oci", "restic", "borg", "kopia", "curl",
    ]

    /// Returns the milliseconds between two streams of a command without `rotate`.
    package static func usualInterval(of command: String?) -> Int64? {
        let words = command?.split { $0.isWhitespace || "|;&('\"".contains($0) } ?? []
        let names = words.compactMap { $0.split(separator: "/").last }
        return uploaders.isDisjoint(with: names) ? nil : 300_000
    }

    /// Returns the changes without the text of a command, which may hold a password.
    package static func differences(_ old: BackupSpec?, _ new: BackupSpec?) -> [SpecDifference] {
        if old != nil, new == nil {
            return [SpecDifference(kind: .reach, text: "the backup stops")]
        }
        return keys.compactMap { name, path in
            let (before, after) = (old?[keyPath: path], new?[keyPath: path])
            guard before != after else { return nil }
            let change =
                name != "command"
                ? "\(before ?? "unset") → \(after ?? "unset")" : after == nil ? "removed" : "set"
            return SpecDifference(kind: .reach, text: "backup \(name) \(change)")
        }
    }
}

extension SpecReader {
    /// Reads the key `backup`.
    mutating func backup(_ node: YAMLNode) -> BackupSpec? {
        var nodes = ["folder": node]
        if case .mapping = node.content {
            nodes = fields(node, of: "backup", known: SpecForm.backup.names)
        }
        var backup = BackupSpec()
        for (name, path) in BackupSpec.keys {
            guard let node = nodes[name], let text = text(node, "the backup's \(name)") else {
                continue
            }
            backup[keyPath: path] = text
            if name == "folder" {
                backup.folder = folder(node, "the backup's folder", isHere: true)
            } else if name == "command" {
                if text.allSatisfy(\.isWhitespace) { note("command must not be empty", at: node) }
            } else if BackupSpec.milliseconds(text) ?? 0 < 1000 {
                note("\(name) must be a duration of at least 1s, such as 12h or 7d", at: node)
            }
        }
        if runtime == .external {
            note("backup is for servers that the launcher starts. Remove the key", at: node)
        } else if nodes["folder"] == nil, nodes["command"] == nil {
            note("backup needs a folder or a command, as in backup: /backup", at: node)
        } else if nodes["folder"] == nil, let keep = nodes["keep"] {
            note("keep needs a folder: aviary cannot delete what a command has stored", at: keep)
        } else if nodes["command"] == nil, let rotate = nodes["rotate"] {
            note("rotate needs a command", at: rotate)
        }
        return backup
    }
}
