// Puts this program where the servers of a host find it after a takeover.

import Formats
import Messages
import ServerHosts
internal import Specs
internal import Storage
import SystemCalls

/// The program that the servers of this host run after a takeover.
///
/// Its path stays the same in later versions, so units and crontabs can name it.
struct InstalledProgram {
    /// Where packages install it.
    private static let places = ["/usr/bin/aviary", "/usr/local/bin/aviary"]
    private static var folder: String { SSHSettings().directory + "/bin/" }

    /// The path that a server is started with.
    let path: String
    /// The program that must be copied there; nil if `path` is the program itself.
    private let source: String?

    /// Chooses the same program where a package has installed it, or this one.
    ///
    /// A service may not see programs in the folders of users, so root gets a copy of those.
    init() throws(LauncherError) {
        guard let own = Files.target(ofLink: "/proc/self/exe") else {
            throw LauncherError("/proc does not show the path of this program")
        }
        let installed = InstalledProgram.places.first {
            $0 != own && InstalledProgram.isSame(own, $0)
        }
        let isCopy = own.hasPrefix(InstalledProgram.folder)
        let isLasting = ["/usr/", "/opt/"].contains { own.hasPrefix($0) }
        if let installed {
            (path, source) = (installed, nil)
        } else if isCopy || OwnProcess.user == 0 && !isLasting {
            (path, source) = (InstalledProgram.folder + "aviary", own)
        } else {
            (path, source) = (own, nil)
        }
    }

    /// The program that a person lets a new server run.
    struct Choice: Equatable {
        /// This program.
        var own: String
        /// Where services find it.
        var path: String
        /// The command that copies it there; nil if it is there.
        var installation: String?
    }

    /// Chooses the same program where a package has installed it, or this one.
    static func choice() -> Choice {
        let usual = places[1]
        guard let own = Files.target(ofLink: "/proc/self/exe") else {
            return Choice(own: usual, path: usual)
        }
        if ["/usr/", "/opt/"].contains(where: { own.hasPrefix($0) }) {
            return Choice(own: own, path: own)
        }
        if let installed = places.first(where: { isSame(own, $0) }) {
            return Choice(own: own, path: installed)
        }
        return Choice(
            own: own, path: usual,
            installation: "install -m 755 \(ShellWord.quoted(own)) \(usual)")
    }

    /// Returns the version and the commit of a program; nil if it does not tell them.
    private static func version(of program: String) -> String? {
        let shown = Command.run([program, "--version"], seconds: 10)
        return shown.code == 0 ? "\(shown.output) \(shown.errors)" : nil
    }

    /// The version that a process runs, for people, such as `0.1.0 (67fa324d6c)`.
    ///
    /// The program is not asked if another user could have written it.
    static func title(of pid: Int32) -> String {
        let program = "/proc/\(pid)/exe"
        let isTrusted =
            FileStatus(program).map {
                [0, OwnProcess.effectiveUser].contains($0.owner) && $0.mode & 0o022 == 0
            } ?? false
        return title(in: (isTrusted ? version(of: program) : nil) ?? "of another version")
    }

    /// Returns the version and the beginning of the commit in the output of `--version`.
    static func title(in output: String) -> String {
        let words = output.split(whereSeparator: \.isWhitespace)
        guard words.count >= 3, words[words.count - 2] == "commit" else {
            return words.joined(separator: " ")
        }
        return "\(words[0]) (\(words[words.count - 1].prefix(10)))"
    }

    /// Whether this process runs the program that this version would start now.
    func isRunning(in pid: Int32) -> Bool {
        InstalledProgram.isSame("/proc/\(pid)/exe", source ?? path)
    }

    /// Copies the program to its path.
    ///
    /// The former one stays beside it, as `aviary.old`.
    func install() throws {
        guard let source, !InstalledProgram.isSame(source, path) else { return }
        removeParts()
        let new = "\(path).\(OwnProcess.id)"
        // A copy that came by ssh is in the same folder, and needs no second one.
        let result = Command.run(
            source.hasPrefix(InstalledProgram.folder)
                ? ["ln", "-f", source, new] : ["install", "-D", "-m", "755", source, new])
        guard result.code == 0 else {
            throw LauncherError("\(path): the program cannot be copied: \(result.complaint)")
        }
        // With SELinux, systemd starts no program below /var/lib without this label.
        _ = Command.run(["chcon", "-t", "bin_t", new])
        _ = Command.run(["ln", "-f", path, path + ".old"])
        try POSIXFileSystem().rename(new, to: path)
    }

    /// Removes incomplete copies of processes that were killed.
    private func removeParts() {
        let fileSystem = POSIXFileSystem()
        for name in (try? fileSystem.list(InstalledProgram.folder)) ?? [] {
            guard name.hasPrefix("aviary."), let pid = Int32(name.dropFirst(7)),
                (try? Signal.probe.send(to: pid)) == nil
            else { continue }
            try? fileSystem.remove(InstalledProgram.folder + name)
        }
    }

    /// Brings the former program back, after the new one has failed.
    func putBack() {
        guard source != nil else { return }
        try? POSIXFileSystem().rename(path + ".old", to: path)
    }

    /// Removes copies of other versions that neither a process nor a unit uses.
    ///
    /// A launcher that needs one of them on this host copies it again.
    func removeOthers() {
        let fileSystem = POSIXFileSystem()
        let copies = ((try? fileSystem.list(InstalledProgram.folder)) ?? []).filter {
            $0.hasPrefix("aviary-") && !$0.contains(".")
        }
        guard source != nil, !copies.isEmpty else { return }
        let running = ProcessTable.ids.compactMap { Files.target(ofLink: "/proc/\($0)/exe") }
        for name in copies where !running.contains(InstalledProgram.folder + name) {
            let units = Command.run(["grep", "-rqF", "--", name, "/etc/systemd/system"])
            // 1 says that no file has the name.
            if units.code == 1 { try? fileSystem.remove(InstalledProgram.folder + name) }
        }
    }

    /// Whether two files have the same content.
    private static func isSame(_ one: String, _ other: String) -> Bool {
        guard let first = FileStatus(one), let second = FileStatus(other) else { return false }
        if first.isSameFile(as: second) { return true }
        let fileSystem = POSIXFileSystem()
        guard first.size == second.size, let left = try? fileSystem.open(one, .read),
            let right = try? fileSystem.open(other, .read)
        else { return false }
        let step = 1 << 20
        for offset in stride(from: 0, to: first.size, by: step) {
            guard let part = try? left.read(at: offset, count: step),
                part == (try? right.read(at: offset, count: step))
            else { return false }
        }
        return true
    }
}
