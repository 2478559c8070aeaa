import Configuration
import Formats

/// The settings of a rendering that are not in the spec.
package struct RenderOptions: Sendable {
    /// The image of the containers.
    package var image = "aviary"
    /// The path of the program on the hosts (systemd).
    package var binary = "/usr/local/bin/aviary"
    /// The `user:password` of the administrator, who may change the members; nil if the pods make one.
    package var authentication: String?
    /// The secret between the servers (systemd).
    package var secret = SecretFile.random()

    package init(authentication: String? = nil) { self.authentication = authentication }
}

/// A rendered file.
package struct RenderedFile: Equatable, Sendable {
    /// The name of the file, without a folder.
    package var name: String
    /// The content of the file.
    package var text: String
}

/// Formats text for the rendered files.
package enum RenderText {
    /// Returns any text as a YAML string.
    static func quoted(_ text: String) -> String { JSONValue.string(text).text }

    /// Returns the text as a YAML string in which `$` stays a `$`.
    ///
    /// Compose would replace `$NAME`, and Kubernetes `$(NAME)`. Both read `$$` as one `$`.
    static func quotedForExpansion(_ text: String) -> String {
        quoted(text.escaping(["$": "$$"]))
    }

    /// Returns "1 server", "3 servers" and so on.
    static func servers(_ count: Int) -> String { count == 1 ? "1 server" : "\(count) servers" }
}
