import Ensembles
import Messages
import ServerHosts
import Storage

/// The ensemble's record in the folder of a backup; a failure must not end the backup of the data.
package final class RecordCopy {
    typealias Report = (BackupStatus, Int64?) -> Void

    /// The beginning of the backup's problem, if the copy fails.
    package static let complaint = "the backup lacks the newest record of the ensemble"

    private let owner: EnsembleFolder?
    private let folder: String
    private let say: (Message) -> Void
    private var problem: String?

    init(of owner: EnsembleFolder?, in folder: String, say: @escaping (Message) -> Void) {
        (self.owner, self.folder, self.say) = (owner, folder, say)
    }

    func update() {
        do {
            try owner.map(SharedRecord.init)?.copy(into: folder)
            problem = nil
        } catch {
            let text = "\(Self.complaint): \(LauncherError(describing: error).description)"
            if problem == nil { say(Message(text)) }
            problem = text
        }
    }

    /// Returns a report that names a failed copy, unless the backup has a worse problem.
    func adding(to report: @escaping Report) -> Report {
        { status, delivered in
            var status = status
            status.problem = status.problem ?? status.command ?? self.problem
            report(status, delivered)
        }
    }
}
