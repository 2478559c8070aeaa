// Asks servers at their client addresses. Two ensembles on one machine can use the same ports, so
// an answer counts only if it is known to come from the right server. Every command asks here.

package import AviaryRecords
internal import Configuration
package import ServerHosts
package import ServerProbes
import Specs
internal import Storage

/// A server that is asked for its state.
package struct AskedServer {
    /// The address for clients.
    var place: ProbeAddress
    /// The server's files; nil if another launcher has started it: then only its address is known.
    var files: ServerFolder?
    /// The id of its process, if it runs.
    var pid: Int32?
    /// The server in the ensemble's configuration, if there are no files.
    var member: Member?
    /// Whether the question is skipped if the host does not answer, so that it delays no other one.
    package var needsProcess = false

    /// Creates a server with what is known about it.
    package init(
        place: ProbeAddress, files: ServerFolder? = nil, pid: Int32? = nil, member: Member? = nil
    ) {
        self.place = place
        self.files = files
        self.pid = pid
        self.member = member
    }

    /// Whether the server itself may listen at its address.
    ///
    /// A server that does not run is not asked. If its host cannot be reached, the launcher does not
    /// know whether the server runs, so it asks.
    var mayAnswer: Bool {
        files == nil || pid != nil || !needsProcess && files?.host.problem != nil
    }

    /// Whether a signal has paused its process.
    ///
    /// Then it cannot answer, and a caller that asked it would wait for nothing.
    var isPaused: Bool {
        guard let pid, let files else { return false }
        return files.host.usage(of: files, pid)?.isPaused ?? false
    }

    /// The address of the AdminServer; nil if this machine cannot ask it, because it is in a
    /// container.
    var adminPlace: ProbeAddress? {
        guard pid != nil, let files, files.host.clientHost == nil else { return nil }
        return files.server.ports.admin.map {
            ProbeAddress(host: place.host, port: $0, security: place.security)
        }
    }

    /// Whether this answer to `conf` comes from the server itself.
    ///
    /// A running server holds its port, so an answer without a data directory also counts. If the
    /// server has no process, only the data directory is a proof.
    func isOwn(_ configuration: String?) -> Bool {
        guard let files else {
            let shown = Membership.shown(in: configuration ?? "")
            guard let member, let shown else { return true }
            return shown.member(member.id)?.quorum == member.quorum
        }
        return files.isDataDirectory(shownIn: configuration ?? "") ?? (pid != nil)
    }
}

/// The answers of one server.
package struct ServerAnswer {
    /// The answer to `srvr`; empty if the server does not answer.
    package private(set) var summary = ServerSummary(nil)
    /// The answer to `mntr`, if the server serves clients.
    package private(set) var figures = ServerFigures(nil)
    /// The answer to `conf`, if the server serves clients.
    package private(set) var configuration = ""
    /// Whether the server has answered anything at all.
    package private(set) var hasAnswered = false
    /// Why the client port has not answered, if the AdminServer has.
    private(set) var clientPortFailure: ProbeFailure?
    /// Why it has not; nil if it has, or if it was not asked.
    package private(set) var failure: ProbeFailure?

    /// The id of the member that has answered; nil if it does not tell, or stands alone.
    var memberID: Int? {
        guard summary.mode != "standalone" else { return nil }
        return PropertiesFile(configuration)["serverId"].flatMap { Int($0.value) }
    }

    /// Asks all servers at the same time, and ignores answers from servers of other ensembles.
    ///
    /// `mayWantTLS`: the caller does not know their settings.
    package static func ask(_ servers: [AskedServer], mayWantTLS: Bool = false) -> [ServerAnswer] {
        var answers = servers.map { _ in ServerAnswer() }
        let asked = servers.indices.filter { servers[$0].mayAnswer && !servers[$0].isPaused }
        // Ask `srvr` first and alone: then the number of connections includes only one of the
        // launcher's.
        let all = asked.map { servers[$0].place }
        let summaries = mayWantTLS ? Probe.examine(all) : Probe.ask(["srvr"], all).map { $0[0] }
        for (index, summary) in zip(asked, summaries) { answers[index].failure = summary.failure }
        let answered = zip(asked, summaries).filter { $1.failure == nil }
        let places = answered.map { servers[$0.0].place }
        let more = Probe.ask(["mntr", "conf"], places)
        for (place, (index, summary)) in answered.enumerated() {
            let configuration = try? more[place][1].get()
            guard servers[index].isOwn(configuration) else {
                answers[index].failure = ProbeFailure(.foreign, "another ensemble has its port")
                continue
            }
            answers[index].hasAnswered = true
            answers[index].summary = ServerSummary(try? summary.get())
            answers[index].figures = ServerFigures(try? more[place][0].get())
            answers[index].configuration = configuration ?? ""
        }
        let silent = asked.filter { !answers[$0].hasAnswered && servers[$0].adminPlace != nil }
        let adminPlaces = silent.compactMap { servers[$0].adminPlace }
        for (index, answer) in zip(silent, AdminState.ask(adminPlaces)) {
            answers[index].read(answer, of: servers[index])
        }
        return answers
    }

    /// Takes the answer of the AdminServer, because the client port rejects the launcher.
    private mutating func read(_ answer: AdminState, of server: AskedServer) {
        guard let told = answer.summary, server.isOwn(answer.configuration) else { return }
        (hasAnswered, clientPortFailure, failure) = (true, failure, nil)
        summary = told
        figures = answer.figures
        configuration = answer.configuration
        if !configuration.contains("version=") { configuration += server.files?.membersText ?? "" }
    }
}

extension ServerFolder {
    /// Whether the answer to `conf` names this server's data directory; nil if it names none.
    func isDataDirectory(shownIn configuration: String) -> Bool? {
        let name = "dataDir="
        let line = configuration.split(separator: "\n").first { $0.hasPrefix(name) }
        guard let line else { return nil }
        var shown = ServerFolder.parts(of: line.dropFirst(name.count))
        // The answer may name the subdirectory for snapshots.
        if shown.last == "version-2" { shown.removeLast() }
        if shown == ServerFolder.parts(of: dataDirectory[...]) { return true }
        // The server may still run from a directory that the spec does not name any more.
        let started = PropertiesFile(text(of: stampPath) ?? "")["dataDir"]
        return started.map { shown == ServerFolder.parts(of: $0.value[...]) } ?? false
    }

    /// The members that the server has saved as active, with their version.
    fileprivate var membersText: String? {
        guard let file = (try? membersOfServer(in: fileSystem)) ?? nil,
            let version = file.split(separator: ".").last,
            let bytes = (try? AtomicFile.read(file, in: fileSystem)) ?? nil
        else { return nil }
        return "\n" + String(decoding: bytes, as: UTF8.self) + "\nversion=\(version)\n"
    }

    private static func parts(of path: Substring) -> [Substring] {
        path.split(separator: "/").filter { $0 != "." }
    }
}
