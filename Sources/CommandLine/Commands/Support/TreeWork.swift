// What the commands share that work on whole subtrees of a running ensemble.

import AviaryClient
import AviaryRecords
import Ensembles
import GuardedCommands
import Messages
import Specs
import TreeFiles

/// An error after a command has begun to change znodes.
struct Unfinished: Error {
    /// What the error has left behind, as a clause.
    let state: String
    let cause: any Error
}

extension ClientOptions {
    /// The ensemble of this machine that the options name; nil for other servers.
    var ownFolder: EnsembleFolder? {
        server == nil ? (try? ensemble.place.home.find(ensemble.name)) : nil
    }

    /// Performs requests in a session that ends afterwards, and explains their errors.
    ///
    /// In an ensemble of this machine the user is its administrator, unless the options name another.
    func perform(_ work: (ZooKeeperClient, Chroot) async throws -> Void) async throws {
        try await Program.run {
            let addresses = try addresses()
            var user = self
            if credential == nil, let folder = ownFolder, folder.operatorCredential != nil {
                user.credential = folder.path + "/operator"
            }
            let client = try await user.connect(addresses)
            do {
                try await work(client, addresses.chroot)
            } catch {
                await client.close()
                throw ClientOptions.explained(error, addresses)
            }
            await client.close()
        }
    }

    private static func explained(_ error: any Error, _ addresses: ConnectString) -> any Error {
        if let error = error as? ZooKeeperError { return LauncherError(error, at: addresses) }
        guard let unfinished = error as? Unfinished else { return error }
        let cause = explained(unfinished.cause, addresses)
        let complaint = LauncherError(forUser: cause) ?? LauncherError(String(describing: cause))
        return LauncherError(
            complaint.code,
            "\(complaint)\n\(unfinished.state). Repeat the command, and it does the rest")
    }
}

extension ZnodeRequests {
    /// What no client can bring back.
    static let noteOnNewStats =
        "Versions, times and zxids are new: a created znode begins with version 0. Check programs "
        + "that compare them with earlier ones"

    /// Raises sequence counters, says what has become of them, and returns those that stay too low.
    func raiseAndTell(_ counters: [SequenceCounter]) async throws -> [SequenceCounter] {
        var raised: [SequenceCounter] = []
        var low: [SequenceCounter] = []
        for (counter, outcome) in try await raise(counters) {
            if outcome == .raised { raised.append(counter) }
            guard case .low(let present, let reason) = outcome else { continue }
            low.append(counter)
            Program.note(
                "Warning: the sequence counter of \(counter.path) stays at \(present) instead of "
                    + "\(counter.wanted): \(reason). New sequential znodes there get lower numbers "
                    + "than earlier ones")
        }
        SequenceCounter.tell(raised, "was raised")
        return low
    }
}

extension SequenceCounter {
    /// Names the first counters of a list, with what happens to them.
    static func tell(_ counters: [SequenceCounter], _ action: String) {
        for counter in counters.prefix(20) {
            Program.note("The sequence counter of \(counter.path) \(action) to \(counter.wanted)")
        }
        if counters.count > 20 { Program.note("and \(counters.count - 20) more") }
    }
}
