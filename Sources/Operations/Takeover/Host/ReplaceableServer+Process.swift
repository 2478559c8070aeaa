// Replaces a server that no supervisor has started: a process takes the place of another one.

import Messages
internal import ServerProbes
internal import Storage
import SystemCalls

extension ReplaceableServer {
    /// Ends the process, if it runs, and starts the other server.
    ///
    /// With `isUpgrade`, both are servers of Aviary, and the way back to Apache ZooKeeper stays on
    /// record.
    func replaceProcess(by product: ServerProduct, isUpgrade: Bool) throws {
        let port = place.port
        let known = TakeoverRecord(port: port)
        let running = pid.flatMap { ProcessImage(of: $0) }
        guard product == .aviary else {
            guard let old = known?.image, known?.configuration == configuration else {
                throw unknownStart
            }
            try exchange(running, for: old)
            try starts?.restore()
            return
        }
        guard let configuration, let old = running ?? known?.image else { throw unknownStart }
        if running != nil, !isUpgrade {
            try TakeoverRecord(configuration: configuration, image: old, unit: nil)
                .write(port: port)
        }
        let program = try InstalledProgram()
        try program.install()
        let new = old.successor(program.path, configuration)
        do {
            try starts?.disable(for: new) { try $0.text(new.words, like: old) }
            try exchange(old, for: new) { if isUpgrade { program.putBack() } }
        } catch { throw isUpgrade ? error : restoringStarts(after: error) }
        program.removeOthers()
    }

    /// Ends the running process and starts another one; if that ends at once, the old one comes
    /// back.
    ///
    /// `prepare` is called before the old one starts again.
    private func exchange(
        _ old: ProcessImage?, for new: ProcessImage, _ prepare: () -> Void = {}
    ) throws(LauncherError) {
        if let pid {
            let starter = ServerStarter(of: pid)
            try EndingProcess(pid).end()
            if case .terminal(let shell) = starter, shell.goesOn() {
                throw LauncherError(
                    "\(shell.title) goes on in its terminal after the end of the server, and may "
                        + "start it again. Type on that host: kill -HUP \(shell.pid)\n"
                        + "Then type the same again")
            }
        }
        let log = TakeoverRecord.path(place.port) + ".log"
        let started = new.start(logging: log)
        if let started, isUp(started) { return note(started) }
        let reason =
            "the new server exited at once. Its output is in \(new.output ?? log)"
        prepare()
        guard let old, let again = old.start(logging: log) else { throw LauncherError(reason) }
        let end = isUp(again) ? "The old server was started again" : "The old server exited, too"
        note(again)
        throw LauncherError("\(reason). \(end)")
    }

    /// Waits until the server answers or ends; returns whether it runs.
    private func isUp(_ pid: Int32) -> Bool {
        for _ in Attempts(seconds: 30, pause: 20) {
            ProcessEnding.reap()
            do { try Signal.probe.send(to: pid) } catch { return false }
            if ReplaceableServer.answers(place) { return true }
        }
        return true
    }

    /// Writes the process id where Apache's scripts look for it.
    func note(_ new: Int32) {
        guard let configuration, let image = ProcessImage(of: new),
            let path = image.pidFile(configuration)
        else { return }
        // The user of the server chooses this path, so root writes only a file of that user, or one that
        // names the old server.
        guard let descriptor = try? Descriptor.open(path, [.write, .noFollow, .nonBlocking]) else {
            return
        }
        defer { Descriptor.close(descriptor) }
        guard let file = FileStatus(descriptor: descriptor), file.kind == .file else { return }
        let named = KernelFile.lines(path).first.flatMap { Int32($0) }
        guard file.owner == image.user || (named != nil && named == pid) else { return }
        Descriptor.overwrite(descriptor, with: "\(new)\n")
    }
}
