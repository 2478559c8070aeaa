import SystemCalls

/// Runs the observer of a backup for another process, which is at the other end of this one's input and
/// output.
///
/// It ends with the input, so that no container outlives its backup.
package enum ObserverService {
    /// The line that asks for a snapshot.
    static let snapshotWord = "snapshot"

    /// Runs until the input ends or the observer does, and returns the exit code of the observer.
    ///
    /// `folder` is that of the backup. `show` sends a line.
    package static func run(_ folder: String, show: (String) -> Void) -> Int32 {
        let observer = ObserverRun(BackupParts(path: folder))
        var isStopped = false
        while true {
            let ending = observer.ending
            for warning in observer.takeWarnings() { show(ObserverMessage.warning(warning).line) }
            if observer.takeSuccessor() { show(ObserverMessage.successor.line) }
            if let ending {
                show(ObserverMessage.ended(ending).line)
                return ending.code
            }
            let now = Int64(MonotonicClock.seconds() * 1000)
            show(ObserverMessage(observer.look(), now: now).line)
            guard !isStopped else {
                MonotonicClock.sleep(milliseconds: 20)
                continue
            }
            switch question() {
            case .end:
                isStopped = true
                observer.stop()
            case .snapshot: observer.takeSnapshot()
            case nil: break
            }
        }
    }

    private enum Question {
        case snapshot
        case end
    }

    /// Waits a moment for the other process.
    private static func question() -> Question? {
        let input = Descriptor.standardInput
        if Descriptor.wait(toRead: [input], seconds: 0.1).isEmpty { return nil }
        // Every line asks for a snapshot.
        return ((try? Descriptor.read(input, count: 4096)) ?? []).isEmpty ? .end : .snapshot
    }
}
