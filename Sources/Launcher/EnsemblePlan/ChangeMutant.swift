/// A deliberate bug in a change of members.
///
/// The unit tests must detect each of them. Only debug builds contain them, and there a mutant is on
/// only in the task that has set `current`.
package enum ChangeMutant: CaseIterable, Sendable {
    // MARK: Places
    /// The record does not say which place a new server fills.
    case placeForgotten
    /// The old file takes from a replacement what the launcher has chosen for it.
    case chosenValueLost
    /// A replacement keeps what the launcher has chosen, although its entry was edited.
    case editIgnored
    /// A spec may name one place twice, by its first id and by that of its replacement.
    case placeNamedTwice
    /// The record of an earlier release is read in one way, although two fit.
    case readingGuessed
    /// A new server leaves a vacant place empty.
    case vacantPlaceIgnored

    // MARK: Hosts
    /// A server keeps its id on another host.
    case moveKeepsID
    /// A server leaves before its successor votes.
    case leaveBeforeJoin
    /// A host that has had a server is no spare again.
    case formerHostUnused
    /// A host is a spare while its former server may still run.
    case leftoverIgnored
    /// A change ends when a host dies.
    case lostHostEndsChange

    // MARK: Checks
    /// A change does not try new hosts, ports and folders.
    case addressUnproved
    /// A change begins although its plan has an obstacle.
    case obstacleIgnored
    /// A refused change stays open.
    case refusalKept
    /// Each turn of two waits begins the timeout anew.
    case waitsTakeTurns
    /// A change does not try a new client after a step.
    case clientsUntried
    /// A change fails for clients that did not work before either.
    case oldFaultBlamed
    /// A server that got a harmful setting before the first step counts as broken before.
    case earlyHarmExcused
    /// A roll restarts a server while the clients of the last one look for another.
    case rollOutrunsClients

    // MARK: Dead servers
    /// A change fails with a server that was dead before.
    case deadServerNeeded
    /// A change goes on without a server that it has broken itself.
    case brokenServerLeftBehind
    /// A server that is down must start before it gets a new address.
    case startBeforeMove
    /// `scale` removes healthy servers before dead ones.
    case scaleIgnoresHealth
    /// `scale` does not keep the spread over the zones.
    case scaleIgnoresZones
    /// `scale` removes the highest ids, not the last places.
    case scaleByID

    #if DEBUG
        /// The mutant that is on in this task.
        @TaskLocal package static var current: ChangeMutant?

        /// Whether the code must behave like this mutant.
        package var isOn: Bool { ChangeMutant.current == self }
    #else
        /// Always false: this build contains no mutants.
        @inlinable package var isOn: Bool { false }
    #endif
}
