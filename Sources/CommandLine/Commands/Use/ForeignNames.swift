import ArgumentParser
import AviaryRecipes

/// The library whose names the znodes of a lock or an election get: `--names kazoo`.
///
/// Aviary respects the names of all libraries, but each library sees only its own.
enum ForeignNames: String, ExpressibleByArgument, CaseIterable {
    case curator
    case kazoo

    var ofLocks: LockNames { self == .kazoo ? .kazoo : .curator }
    var ofElections: ElectionNames { self == .kazoo ? .kazoo : .curator }
}
