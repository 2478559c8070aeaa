import AviaryRecords
import DataHistory
import Messages
import Storage
import SystemCalls

/// Lets servers without data elect the running server that has these files.
///
/// If that server is empty too, they begin a history without the servers that they wait for.
package struct EmptyServersAcceptance {
    private let folder: String
    private let fileSystem = POSIXFileSystem()

    /// `path`: the zoo.cfg or the data directory of that server.
    package init(_ path: String) throws {
        let place = try DataPlace.findSome(path, in: POSIXFileSystem())
        guard let snapshot = place.snapshots.first else {
            throw LauncherError(
                "\(place.name) has no snapshot. Name the server's zoo.cfg or dataDir")
        }
        folder = snapshot.directory
    }

    /// Gives the server the consent, and returns its new epoch once a majority has accepted it.
    ///
    /// `goesOn` returns false to end the wait.
    package func perform(timeout: Double, while goesOn: () -> Bool) throws -> Int {
        let epochs = EpochFiles(beside: folder, in: fileSystem)
        let before = try epochs.stored().current ?? .zero
        let consent = EmptyServersConsent(beside: folder, in: fileSystem)
        // The server looks every two seconds.
        let seconds = min(timeout, 10)
        try consent.give(until: WallClock.milliseconds() + Int64(seconds * 1000))
        guard try wait(seconds, while: goesOn, until: { try !consent.isWaiting }) else {
            try consent.take(at: 0)
            throw LauncherError(
                "nothing was changed: no running server with the data in \(folder) waits for empty "
                    ++ "servers. Start that server first, then the empty ones. If several servers "
                    ++ "have data, their logs say which one has the most. If none has data, a "
                    ++ "majority must run")
        }
        var epoch = before
        let hasLeader = try wait(timeout, while: goesOn) {
            epoch = try epochs.stored().current ?? .zero
            return epoch > before
        }
        guard hasLeader else {
            throw LauncherError(
                .unreachable,
                "the server has asked the empty servers for their votes, but no leader is elected "
                    + "yet. If their version-2 folders have files left, stop them, move those folders away, "
                    + "and try again. Release 0.3 ignores the request")
        }
        return Int(epoch.rawValue)
    }

    private func wait(
        _ seconds: Double, while goesOn: () -> Bool, until isMet: () throws -> Bool
    ) rethrows -> Bool {
        let end = MonotonicClock.seconds() + seconds
        while try !isMet() {
            guard MonotonicClock.seconds() < end, goesOn() else { return false }
            MonotonicClock.sleep(milliseconds: 50)
        }
        return true
    }
}
