import ArgumentParser
import AviaryRecords
import DataHistory

/// The option with which a user names a zxid that the files do not show.
struct SeenOptions: ParsableArguments {
    /// Later epochs would leave too few for the elections to come.
    private static let epochMax = Epoch(1 << 30)

    @Option(
        name: .long,
        help: ArgumentHelp(
            "With --into: continue above this zxid, which clients have seen. All servers need the same.",
            valueName: "zxid"))
    var above: String?

    func validate() throws {
        guard let above else { return }
        guard case .zxid(let zxid)? = Moment(above), zxid >= .zero, zxid.epoch < Self.epochMax
        else { throw ValidationError("--above is a zxid such as 0x3ea00000005, not \(above)") }
    }

    /// The epoch of that zxid; nil without one.
    var epoch: Epoch? {
        guard case .zxid(let zxid)? = above.flatMap({ Moment($0) }) else { return nil }
        return zxid.epoch
    }
}
