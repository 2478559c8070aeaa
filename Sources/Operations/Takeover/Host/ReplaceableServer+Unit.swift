// Replaces a server that systemd runs: the same unit starts the other product.

import Messages
import ServerHosts
internal import ServerProbes
import SystemCalls

extension ReplaceableServer {
    /// Ends the server of a unit, and starts one of the other product in it.
    ///
    /// The units that depend on it run afterwards as they did before, also after an error.
    func replace(_ takeover: UnitTakeover, by product: ServerProduct) throws {
        let dependants = takeover.dependants
        try dependants.remember()
        do { try exchange(in: takeover, for: product) } catch {
            do { try dependants.restart() } catch let other {
                throw LauncherError("\(error). \(other.description)")
            }
            throw error
        }
        try dependants.restart()
    }

    private func exchange(in takeover: UnitTakeover, for product: ServerProduct) throws {
        guard product == .aviary else {
            try starts?.retire()
            try takeover.restore(ending: pid)
            // A job of cron must not start a second one before.
            _ = isBack(takeover)
            try starts?.restore()
            return
        }
        guard let configuration, let pid, let old = ProcessImage(of: pid) else {
            throw LauncherError(
                "it does not run. Start it first: systemctl start \(takeover.unit)")
        }
        let record = TakeoverRecord(configuration: configuration, image: nil, unit: takeover.unit)
        try record.write(port: place.port)
        // Without effect, a drop-in is not what ran before.
        let former = self.product == .aviary ? takeover.dropIn : nil
        let program = try InstalledProgram()
        try program.install()
        let words = [program.path, "server", configuration]
        do {
            try starts?.disable(for: nil) { try $0.text(words, like: old) }
            let text = try takeover.text(words, like: old)
            try takeover.start(text, after: former, ending: pid)
        } catch {
            guard former != nil else { throw takingBack(takeover, after: error) }
            try? takeover.restart()
            throw error
        }
        for _ in Attempts(seconds: 30, pause: 50) {
            if ReplaceableServer.answers(place) { break }
            guard takeover.hasFailed else { continue }
            let error = LauncherError(
                "Aviary has exited at once in \(takeover.unit). The reason is in the journal: "
                    + "journalctl --unit \(takeover.unit)")
            guard let former else { throw takingBack(takeover, after: error) }
            program.putBack()
            try takeover.start(former, after: former)
            throw error.adding(". \(outcome(isBack(takeover)))")
        }
        program.removeOthers()
    }

    /// Lets the unit run the old server again, and then brings back what else starts it; returns what to
    /// report.
    private func takingBack(_ takeover: UnitTakeover, after error: any Error) -> any Error {
        let isUp = LocalServer.all(atClientPort: place.port).contains {
            LocalServer.product(of: $0.pid) == .apache
        }
        do {
            if isUp, !takeover.hasFailed {
                try takeover.withdraw()
                return restoringStarts(after: error)
            }
            // Something else may have started the old server meanwhile.
            try takeover.restore(isStarting: !isUp)
        } catch let other {
            return restoringStarts(after: LauncherError("\(error). Then \(other)"))
        }
        let isBack = isBack(takeover)
        if isBack { TakeoverRecord.remove(port: place.port) }
        return restoringStarts(after: LauncherError("\(error). \(outcome(isBack))"))
    }

    private func outcome(_ isBack: Bool) -> String {
        isBack ? "The old server was started again" : "The old server does not answer either"
    }

    /// Waits until the old server answers or has failed, too; returns whether it answers.
    private func isBack(_ takeover: UnitTakeover) -> Bool {
        for _ in Attempts(seconds: 30, pause: 50) {
            if ReplaceableServer.answers(place) { return true }
            if takeover.hasFailed { return false }
        }
        return false
    }
}
