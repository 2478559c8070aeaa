import AviaryJute
import AviaryRecipeMachines
import AviaryRecords

/// Two znodes with the same number, and a third one that has it in its name.
///
/// All of them change in one transaction. So a copy of the tree in which they differ equals no state
/// of the tree.
enum Twins {
    static let left: Path = "/guests/settings/left"
    private static let right: Path = "/guests/settings/right"

    private static func marker(_ round: Int64) -> Path {
        RecipeGuests.settings.appending(ByteString("round-\(round)"))
    }

    /// Returns the number in a copy of the tree, 0 before the first one; nil if the znodes differ.
    static func round(_ znodes: [Path: CachedZnode]) -> Int64? {
        let markers = znodes.keys.filter { $0.name.description.hasPrefix("round-") }
        guard let text = znodes[left]?.text else {
            return markers.isEmpty && znodes[right] == nil ? 0 : nil
        }
        guard let round = Int64(text), znodes[right]?.text == text else { return nil }
        return markers == [marker(round)] ? round : nil
    }

    /// Gives the next number to all three znodes.
    struct Procedure: AviaryRecipeMachines.Procedure {
        mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Void> {
            switch reply {
            case .data(let data, let stat):
                guard let round = Int64(String(decoding: data, as: UTF8.self)) else {
                    return .fail(.marshallingError, left)
                }
                let text = Array(String(round + 1).utf8)
                return .commit([
                    .setData(left, data: text, version: stat.version),
                    .delete(marker(round), version: -1),
                    .create(marker(round + 1), data: [], acl: ACL.open, .persistent),
                    .setData(right, data: text, version: -1),
                ])
            case .failed(.noNode):
                let text = Array("1".utf8)
                return .commit(
                    [left, right].map { .create($0, data: text, acl: ACL.open, .persistent) }
                        + [.create(marker(1), data: [], acl: ACL.open, .persistent)])
            case nil: return .ask(.getData(left, watch: false))
            // The changes have happened, or another guest was faster.
            default: return .done(())
            }
        }
    }
}
