// The settings of a spec for its runtime.

package import YAML

extension SpecReader {
    private static let sshKeys = [
        "user", "sudo", "port", "identity", "directory", "binary", "options",
    ]

    /// Reads the image of the containers.
    package mutating func image(_ node: YAMLNode?, _ runtime: RuntimeKind) -> String? {
        guard let node else { return nil }
        let fields = fields(node, of: "docker", known: ["image"])
        if runtime != .docker {
            note("docker has an effect only with runtime: docker", at: node, severity: .warning)
        }
        return word(fields["image"], "image")
    }

    /// Reads how to reach the hosts.
    package mutating func ssh(_ node: YAMLNode?, _ runtime: RuntimeKind) -> SSHSettings? {
        guard let node else { return nil }
        let fields = fields(node, of: "ssh", known: SpecReader.sshKeys)
        if runtime != .ssh {
            note("ssh has an effect only with runtime: ssh", at: node, severity: .warning)
        }
        var settings = SSHSettings()
        settings.user = word(fields["user"], "user")
        settings.sudo = flag(fields["sudo"], "sudo") ?? false
        settings.port = integer(fields["port"], "port", in: 1...65535)
        settings.binary = text(fields["binary"], "binary")
        settings.identity = text(fields["identity"], "identity")
        if let directory = text(fields["directory"], "directory"), let place = fields["directory"] {
            if !directory.hasPrefix("/") { note("directory must begin with /", at: place) }
            settings.directory = directory
        }
        if let options = fields["options"] {
            if case .sequence(let items) = options.content {
                settings.options = items.compactMap { text($0, "an option of ssh") }
            } else {
                note(
                    "options must be a list, as in [StrictHostKeyChecking=accept-new]", at: options)
            }
        }
        return settings
    }

    mutating func serviceUser(_ node: YAMLNode?, _ runtime: RuntimeKind) -> Bool? {
        guard let node, runtime != .ssh else { return flag(node, "serviceUser") }
        note("serviceUser has an effect only with runtime: ssh", at: node, severity: .warning)
        return nil
    }

    /// Gives containers host names, by which they reach each other.
    package static func name(_ servers: inout [ServerSpec], in ensemble: String) {
        for place in servers.indices where servers[place].host == "localhost" {
            servers[place].host = containerHost(servers[place].id, in: ensemble)
        }
    }

    package static func containerHost(_ id: Int, in ensemble: String) -> String {
        "\(ensemble)-\(id)".lowercased().map { $0 == "_" || $0 == "." ? "-" : String($0) }.joined()
    }
}
