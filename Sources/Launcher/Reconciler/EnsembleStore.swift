package import AviaryRecords
package import EnsemblePlan

/// Keeps the desired state of a change, so that another process can continue it.
///
/// It keeps no progress: the next pass observes the ensemble, and so finds the steps that are left.
package protocol EnsembleStore: AnyObject {
    /// Saves the desired state, because the first step follows.
    func saveDesired() async throws

    /// Restores the previous desired state, because the first step was refused.
    func dropDesired() async throws

    /// Updates the record from an observation; throws if the change must not go on.
    func record(_ view: EnsembleView) async throws

    /// Returns the members that the store has no record of: another tool has added them.
    func strangers(in committed: Membership) -> [ServerID]

    /// Records that the ensemble has reached its desired state.
    func finish() async throws
}
