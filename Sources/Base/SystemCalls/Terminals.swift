// The terminal: raw input, and the process group in the foreground.

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

/// The terminal of standard input, with its own line editing switched off until `leave` is called.
package struct RawTerminal {
    private let before: termios

    package init?() {
        var settings = termios()
        guard unsafe tcgetattr(STDIN_FILENO, &settings) == 0 else { return nil }
        before = settings
        settings.c_lflag &= ~tcflag_t(ICANON | ECHO | ISIG | IEXTEN)
        settings.c_iflag &= ~tcflag_t(IXON | ICRNL)
        guard unsafe tcsetattr(STDIN_FILENO, TCSADRAIN, &settings) == 0 else { return nil }
    }

    package func leave() {
        var settings = before
        _ = unsafe tcsetattr(STDIN_FILENO, TCSADRAIN, &settings)
    }

    /// The width of the terminal of standard output; nil if it is unknown.
    package static var columns: Int? {
        var size = winsize()
        let result = unsafe ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size)
        return result == 0 && size.ws_col > 0 ? Int(size.ws_col) : nil
    }
}

/// The terminal of this process.
///
/// One process group at a time can read it and gets its signals, such as that of Ctrl-C.
package struct ControllingTerminal {
    private let descriptor: CInt

    /// Opens the terminal; nil if this process has none.
    package init?() {
        guard let descriptor = try? Descriptor.open("/dev/tty", .readWrite) else { return nil }
        self.descriptor = descriptor
        // Otherwise, a process in the background would stop when it takes the terminal back.
        Signal.terminalOutput.ignore()
    }

    /// Whether this process still has a terminal.
    package static var isOpen: Bool {
        let terminal = ControllingTerminal()
        terminal?.close()
        return terminal != nil
    }

    /// The group that has the terminal.
    package var owner: Int32 { tcgetpgrp(descriptor) }

    /// Gives the terminal to a group of this session.
    package func give(to group: Int32) { tcsetpgrp(descriptor, group) }

    package func close() { Descriptor.close(descriptor) }
}
