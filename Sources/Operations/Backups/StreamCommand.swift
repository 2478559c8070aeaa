import SystemCalls

/// A command of the user that reads a stream from its standard input.
///
/// It has no part in Ctrl-C: it ends when the stream does.
struct StreamCommand: ~Copyable {
    private let pid: Int32
    private var input: CInt
    private var ending: ProcessEnding?

    /// Starts a command with the shell; nil if that fails.
    ///
    /// `variables` are added to its environment.
    init?(_ text: String, adding variables: [String]) {
        guard let pipe = try? Descriptor.makePipe() else { return nil }
        // A command that stops reading must not stop this program.
        Descriptor.setBlocking(false, pipe.write)
        let pid = try? Processes.spawn(
            "/bin/sh", ["-c", text], adding: variables, [(pipe.read, 0)])
        Descriptor.close(pipe.read)
        guard let pid else {
            Descriptor.close(pipe.write)
            return nil
        }
        self.pid = pid
        input = pipe.write
    }

    deinit { Descriptor.close(input) }

    /// Writes as many of the bytes as the command takes soon, perhaps none; returns their number, or
    /// nil if it does not read any more.
    func write(_ bytes: ArraySlice<UInt8>) -> Int? {
        do { return try Descriptor.writeSome(bytes, to: input) } catch {
            guard error == .wouldBlock else { return nil }
        }
        _ = Descriptor.wait(toWrite: [input], seconds: 0.25)
        return 0
    }

    /// Returns how the command has ended; nil if it runs.
    mutating func ended() -> ProcessEnding? {
        if ending == nil { ending = (try? Processes.collect(pid))?.ending }
        return ending
    }

    /// Closes its input, and waits for its end; nil if it still runs after `seconds`.
    mutating func finish(seconds: Double) -> ProcessEnding? {
        Descriptor.close(input)
        input = -1
        return wait(seconds: seconds)
    }

    /// Does the same, and then ends it with signals.
    ///
    /// The next command could write to the same place.
    mutating func end(seconds: Double) -> ProcessEnding? {
        if let ending = finish(seconds: seconds) { return ending }
        for signal in [Signal.terminate, .kill] {
            // The command has a process group of its own.
            try? signal.send(to: -pid)
            if let ending = wait(seconds: 10) { return ending }
        }
        return nil
    }

    private mutating func wait(seconds: Double) -> ProcessEnding? {
        let end = MonotonicClock.seconds() + seconds
        while MonotonicClock.seconds() < end {
            if let ending = ended() { return ending }
            MonotonicClock.sleep(milliseconds: 10)
        }
        return ended()
    }
}
