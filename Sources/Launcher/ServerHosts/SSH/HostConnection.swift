// A connection to a host by ssh. At its other end runs this same program, which is copied there
// first.

import Formats
package import Messages
package import Specs
import SystemCalls

/// An open connection to HostService on a host.
package struct HostConnection: ~Copyable {
    private var child: ChildProgram
    private var received: [UInt8] = []
    private let host: String

    private static let timeoutSeconds = 30.0

    /// Connects, and copies the program to the host if it is missing there.
    package init(
        _ host: String, _ settings: SSHSettings, program: HostProgram
    ) throws(LauncherError) {
        self.host = host
        let words = HostConnection.ssh(host, settings)
        do {
            child = try HostConnection.greeted(words, program, host)
        } catch {
            guard error.isMissing else { throw LauncherError("\(host): \(error.text)") }
            try program.put(on: host, words)
            do { child = try HostConnection.greeted(words, program, host) } catch {
                throw LauncherError("\(host): \(error.text)")
            }
        }
    }

    /// Returns the ssh command for a host; the remote command comes after it.
    static func ssh(_ host: String, _ settings: SSHSettings) -> [String] {
        var words = ["ssh", "-o", "BatchMode=yes", "-T"]
        // If an option is there twice, ssh uses the first one, so the options of the spec come
        // first.
        for option in settings.options { words += ["-o", option] }
        // What ~/.ssh/config has for logins at a terminal would disturb a command.
        words += ["-o", "RemoteCommand=none", "-o", "ClearAllForwardings=yes"]
        words += ["-o", "ForwardAgent=no", "-o", "ConnectTimeout=5"]
        words += ["-o", "ServerAliveInterval=5", "-o", "ServerAliveCountMax=3"]
        if let user = settings.user { words += ["-l", user] }
        if let port = settings.port { words += ["-p", String(port)] }
        if let identity = settings.identity { words += ["-i", identity] }
        return words + ["--", host]
    }

    /// Starts this program as a service of this machine.
    ///
    /// It has a session of its own, so it completes what it has begun even if the launcher is killed.
    package init(here program: String) throws(LauncherError) {
        host = "this machine"
        do { child = try HostConnection.greeted([program, "host-service"]) } catch {
            throw LauncherError(error.text)
        }
    }

    struct Refusal: Error {
        var text: String
        /// Whether the program is missing on the host, or incomplete.
        var isMissing: Bool
    }

    /// Starts the program on the host, and waits for its greeting for at most `seconds`.
    static func greeted(
        _ words: [String], _ program: HostProgram, _ host: String,
        seconds: Double = timeoutSeconds
    ) throws(Refusal) -> ChildProgram {
        let command = program.command(
            "\(program.sizeTest(ShellWord.quoted(program.remotePath))) || exit 127; "
                + "exec \(ShellWord.quoted(program.remotePath)) host-service")
        return try greeted(words + [command], seconds: seconds)
    }

    /// Starts a service by this command, and waits for its greeting.
    private static func greeted(
        _ words: [String], seconds: Double = timeoutSeconds
    ) throws(Refusal) -> ChildProgram {
        guard let child = ChildProgram(words, input: -1) else {
            throw Refusal(text: "\(words[0]) cannot be started: is it installed?", isMissing: false)
        }
        var received: [UInt8] = []
        let hello = HostMessage(words: ["hello"])
        if HostConnection.send(hello.bytes, to: child.input),
            let answer = try? HostConnection.receive(
                child.output, &received, isFirst: true, seconds: seconds),
            answer.words == HostConnection.greeting
        {
            return child
        }
        // The program has already had its time to answer.
        var result = child.finish(seconds: min(seconds, 2))
        if result.errors.isEmpty {
            result.output = String(decoding: received, as: UTF8.self) + result.output
        }
        guard result.code != CommandResult.tookTooLong else {
            throw Refusal(
                text: "no answer within \(Int(seconds)) s. Check whether "
                    + "'\(words.dropLast().joined(separator: " ")) true' works",
                isMissing: false)
        }
        let isMissing = [126, 127].contains(result.code) && !result.errors.contains("libraries")
        throw Refusal(text: result.complaint, isMissing: isMissing)
    }

    /// The first answer of the program on a host.
    static let greeting = ["ok", "aviary-host-1"]
    /// The largest number of bytes that a login may print before the greeting.
    private static let loginSizeMax = 1 << 20

    /// Removes the output of the login before the greeting, such as a line from ~/.bashrc.
    ///
    /// Returns false until the greeting has come.
    static func skipLogin(_ received: inout [UInt8]) -> Bool {
        guard let found = received.firstRange(of: HostMessage(words: greeting).bytes) else {
            return received.count > loginSizeMax
        }
        received.removeFirst(found.lowerBound)
        return true
    }

    /// Sends a question and waits for the answer.
    package mutating func ask(
        _ question: HostMessage, seconds: Double = timeoutSeconds
    ) throws(LauncherError) -> HostMessage {
        guard HostConnection.send(question.bytes, to: child.input) else {
            throw LauncherError("\(host): the connection is lost")
        }
        return try HostConnection.receive(child.output, &received, seconds: seconds)
    }

    /// Sends all bytes; returns false if that fails or takes too long.
    static func send(_ bytes: [UInt8], to socket: CInt) -> Bool {
        StreamSocket.sendAll(bytes, to: socket, seconds: timeoutSeconds)
    }

    private static func receive(
        _ descriptor: CInt, _ received: inout [UInt8], isFirst: Bool = false,
        seconds: Double = timeoutSeconds
    ) throws(LauncherError) -> HostMessage {
        let end = MonotonicClock.seconds() + seconds

        while true {
            if !isFirst || HostConnection.skipLogin(&received) {
                if let message = try HostMessage.take(from: &received) { return message }
            }
            let left = end - MonotonicClock.seconds()
            guard left > 0, !Descriptor.wait(toRead: [descriptor], seconds: left).isEmpty else {
                throw LauncherError("no answer within \(Int(seconds)) s")
            }
            guard let chunk = try? Descriptor.read(descriptor), !chunk.isEmpty else {
                throw LauncherError("the connection is lost")
            }
            received += chunk
        }
    }
}

/// The program that is copied to hosts.
///
/// Each build has its own name there.
package struct HostProgram {
    /// The path on this machine.
    var path: String
    /// The path on a host.
    var remotePath: String
    private var needsSudo = false

    init(_ path: String? = nil, _ settings: SSHSettings) {
        self.init(path ?? settings.binary ?? SSHHost.ownProgram, directory: settings.directory)
        needsSudo = settings.sudo
    }

    package init(_ path: String, directory: String) {
        self.path = path
        let status = FileStatus(path)
        let time = status?.modified ?? (0, 0)
        let mark = "\(status?.size ?? 0)-\(time.0)-\(time.1)"
        remotePath = "\(directory)/bin/aviary-\(mark)"
    }

    /// Returns the size of the whole program, which is a part of its name on a host.
    static func size(of remotePath: String) -> Int64 {
        let name = remotePath.split(separator: "/").last ?? ""
        return Int64(name.split(separator: "-").dropFirst().first ?? "") ?? 0
    }

    /// Returns a shell command that fails unless the file has that size.
    func sizeTest(_ file: String) -> String {
        "{ [ \"$(wc -c <\(file))\" -eq \(Self.size(of: remotePath)) ]; } 2>/dev/null"
    }

    /// Returns a command for the user's login shell.
    static func shell(_ command: String) -> String {
        "exec sh -c \(ShellWord.quotedForAnyShell(command))"
    }

    /// Returns the same with the rights that the program needs.
    func command(_ script: String) -> String {
        needsSudo ? "exec sudo -n sh -c \(ShellWord.quotedForAnyShell(script))" : Self.shell(script)
    }

    /// A command that fails, and says why, if the program can neither be found nor be copied.
    var folderCheck: String {
        command(
            "path=\(ShellWord.quoted(remotePath)); [ -x \"$path\" ] && exit; "
                + "until [ -e \"$path/\" ]; do path=${path%/*}; done; [ -w \"$path/\" ] || { "
                + "echo \"this user may not write to $path. Write 'sudo: true' or another directory under ssh in the spec\" >&2; exit 1; }"
        )
    }

    /// Copies the program to the host.
    ///
    /// Several launchers can do this at once. To the host, a broken connection looks like the end of
    /// the file, so the copy gets its name only if it has the right size.
    func put(on host: String, _ ssh: [String]) throws(LauncherError) {
        let descriptor: CInt
        do { descriptor = try Descriptor.open(path) } catch {
            throw LauncherError("\(path): \(error)")
        }
        defer { Descriptor.close(descriptor) }
        let target = ShellWord.quoted(remotePath)
        let folder = ShellWord.quoted(String(remotePath.prefix(upTo: lastSlash)))
        let part = target + ".$$"
        // With SELinux, systemd starts no program below /var/lib without this label.
        let command = command(
            kindCheck
                + "umask 022; mkdir -p \(folder) && cat > \(part) && \(sizeTest(part)) && chmod 755 \(part) && "
                + "{ chcon -t bin_t \(part) 2>/dev/null; sync \(part) 2>/dev/null; mv -f \(part) \(target); } || "
                + "{ rm -f \(part); exit 1; }")
        let result = Command.run(ssh + [command], input: descriptor, seconds: 600)
        if result.code == HostProgram.otherKindCode {
            let kind = result.output.split(separator: "\n").last ?? "another system"
            throw LauncherError(
                "\(host) runs \(kind), and this program is for \(HostProgram.ownKind). Run aviary "
                    + "on a machine like that host, or name a program for it in the spec: "
                    + "'ssh: {binary: PATH}'")
        }
        guard result.code == 0 else {
            let advice =
                result.complaint.contains("No space left")
                ? "Make room on that disk"
                : ["mkdir:", "cannot create", "Read-only", "\(remotePath)."].contains(
                    where: result.errors.contains)
                    ? "Add 'sudo: true' under ssh, or name a folder that the user may write to in the spec: 'ssh: {directory: DIR}'"
                    : "Check the connection, and run the command again"
            throw LauncherError(
                "\(host): the program cannot be copied to \(remotePath): \(result.complaint). \(advice)"
            )
        }
    }

    /// The system and the processor of this machine, as `uname -sm` prints them.
    private static var ownKind: String {
        "\(OwnMachine.names.system) \(OwnMachine.names.processor)"
    }
    private static let otherKindCode: Int32 = 97

    /// Shell commands that print the kind of a host and end, if this program cannot run there.
    ///
    /// The operator answers for any other program.
    private var kindCheck: String {
        guard path == SSHHost.ownProgram || path == OwnProcess.program else { return "" }
        return
            "if kind=$(uname -sm) && [ \"$kind\" != \(ShellWord.quoted(HostProgram.ownKind)) ]; "
            + "then echo \"$kind\"; exit \(HostProgram.otherKindCode); fi; "
    }

    private var lastSlash: String.Index { remotePath.lastIndex(of: "/") ?? remotePath.startIndex }
}
