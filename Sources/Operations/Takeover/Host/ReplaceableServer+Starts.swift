// What starts a server after a reboot, before a takeover and after it.

import Formats
import Messages
internal import ServerProbes

extension ReplaceableServer {
    /// What else can start the old server; nil for a container, which its engine starts.
    var starts: OldStarts? {
        guard let configuration else { return nil }
        var own: String?
        if case .unit(let takeover) = way { own = takeover.unit }
        return OldStarts(
            configuration: configuration, port: place.port, unit: own,
            server: pid.flatMap { ProcessImage(of: $0) })
    }

    /// Brings back what starts the old server, after a takeover has failed; returns what to report.
    func restoringStarts(after error: any Error) -> any Error {
        do { try starts?.restore() } catch let other {
            return LauncherError(
                "\(error). Not everything is back that starts the old server at boot: \(other)")
        }
        return error
    }

    /// Returns what a takeover changes in addition to the server itself, and what the operator must change.
    ///
    /// It throws if there are jobs that aviary cannot judge, unless they are accepted.
    func notesOnStarts(
        for desired: ServerProduct, image: String, areAccepted: Bool
    ) throws(LauncherError) -> [String] {
        if case .container(let takeover) = way {
            return try takeover.notes(for: desired, image: image)
        }
        guard let starts, let configuration else { return [] }
        let starter = pid.map { ServerStarter(of: $0) }
        let loops = starts.loops(except: starter?.parents ?? [])
        let survey = desired == .aviary ? starts.survey() : OldStarts.Survey()
        let problems =
            [starter?.problem].compactMap(\.self) + loops.map(\.problem) + survey.problems
        guard problems.isEmpty || (areAccepted && !survey.isBlocked) else {
            throw LauncherError(problems.joined(separator: "\n"))
        }
        let file = ShellWord.quoted(configuration)
        let advice =
            (survey.hasMentions ? "unless one of these does, " : "")
            + "no systemd unit and no crontab starts it after a reboot. If a script does, let "
        let dependants = starts.unit.map { DependentUnits(unit: $0).notes } ?? []
        guard desired == .aviary else {
            let changed =
                starts.changed.map { "\($0) starts Apache ZooKeeper again, as before" }
                + starts.withdrawals.map {
                    "to undo what was typed for the takeover, type on that host: \($0)"
                }
            guard changed.isEmpty, starts.unit == nil else { return dependants + changed }
            return [advice + "that start from now on: zkServer.sh start \(file)"]
        }
        guard !survey.hasSuccessor else { return dependants + survey.notes }
        let program = try InstalledProgram().path
        // The server must not hold up the script, and keeps its user, its options and its log.
        let server = starts.server?.successor(program, configuration)
        let log = TakeoverRecord.path(place.port) + ".log"
        let command =
            server?.line(of: "root", logging: log)
            ?? "\(ShellWord.quoted(program)) server \(file) </dev/null &"
        var notes = survey.notes + [advice + "that start from now on: \(command)"]
        // Only root may change the user.
        if let server, server.user != 0, let owner = server.ownerNames?.name,
            let line = server.line(of: owner, logging: log)
        {
            notes.append("if that script runs as \(owner) and not as root, use this line: \(line)")
        }
        return notes
    }
}
