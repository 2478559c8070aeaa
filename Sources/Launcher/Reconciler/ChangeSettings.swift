package import AviaryRecords

/// The options of a change.
package struct ChangeSettings {
    /// The longest time that the change waits for one step, in seconds.
    package var timeout = 60.0
    /// Allows steps that interrupt service for clients while they last.
    package var isOutageAccepted = false
    /// Whether a step goes back if a new client cannot work after it.
    package var triesClients = true
    /// Lets the servers refuse plain connections although clients still use them.
    package var dropsPlainClients = false
    /// Unrecorded members that may be removed; nil if a spec lists all members that stay.
    package var unrecordedLeaving: [Int]? = []
    /// Called often; when it returns true, the change ends after its current step.
    package var isInterrupted: () -> Bool = { false }
    /// The successor of a leader that loses its vote, if that leader lets the launcher name one.
    package var successor: ServerID?
    /// Members that are away, and for which the change does not wait.
    package var absent: Set<ServerID> = []
    /// Whether the desired state differs from the record, even if no server must do anything for it.
    package var hasEdits = false
    /// The name of the spec file in proposed commands.
    package var specFile = "SPEC"
    /// Receives progress reports.
    package var tell: (ChangeProgress) -> Void = { _ in }

    package init() {}
}
