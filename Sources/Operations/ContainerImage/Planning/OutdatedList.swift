// With reconfigEnabled, an edit of the list in the environment changes no member.

internal import AviaryRecords
internal import Configuration
internal import Messages
internal import Specs

/// A list of servers in the environment that differs from the members in the data volume.
package struct OutdatedList: Equatable, Sendable {
    /// Both lists.
    package let text: String
    package let cure: String

    /// Compares ids, roles and the ports between servers; nil if they agree, or if there is no list.
    init?(_ settings: ContainerSettings, members: Membership) {
        let lines = settings.all.filter { $0.key.hasPrefix("server.") }
        let text = lines.map { "\($0.key)=\($0.value)\n" }.joined()
        guard let source = lines.first?.source,
            let listed = try? DynamicFile.parse(text, file: source)
        else { return nil }
        let isSame =
            listed.members.count == members.members.count
            && listed.members.allSatisfy { own in
                members.member(own.id).map { $0.role == own.role && $0.isAt(own) } ?? false
            }
        guard !isSame else { return nil }
        func words(_ list: Membership) -> String {
            list.members.map { "server.\($0.id)=\($0.description)" }.joined(separator: " ")
        }
        self.text =
            "\(source) has no effect, and differs from the members. It lists: \(words(listed)). "
            + "The members are: \(words(members))"
        let setting = settings.all.first { $0.key == "reconfigEnabled" }?.source ?? "the settings"
        let wait: Message = "\(run: .wait, "--for", "synced")"
        // Majorities of two lists always overlap only if the lists differ by one server.
        cure =
            "write the members into \(source), and run one container for each. To change the members "
            + "by that list, also take reconfigEnabled out of \(setting). Then add or remove only one "
            + "server with each edit, because a larger step can lose writes. After each edit, type "
            + "'docker compose up -d --remove-orphans', and in a container '\(wait.plainText)'"
    }
}
