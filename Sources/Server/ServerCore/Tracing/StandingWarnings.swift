// What a server knows to be wrong, for as long as it holds.
//
// The log has each warning once. The metric `early_warnings` counts them by kind. `mntr` has their
// sentences, and the doctor reads them there. Every client can ask for `mntr`, so a sentence names only
// znodes that every client may know. It has no figure that differs between servers: the doctor merges
// equal sentences.

import AviaryJute
package import AviaryRecords
import Quorum
import Tree

/// One thing that is wrong, or soon will be.
package struct StandingWarning: Equatable, Sendable {
    /// The sentence; if there is a znode, the part after its name.
    let text: String
    /// Whether clients or servers fail already.
    let isError: Bool
    /// The znode with which the sentence begins.
    private(set) var znode: Path?
    /// The folder of this server that the operator names in the command for the cure.
    let folder: String?

    /// Creates a warning that names no znode.
    package init(_ text: String, isError: Bool = false, folder: String? = nil) {
        self.folder = folder
        self.text = text
        self.isError = isError
    }

    init(about znode: Path, _ text: String, isError: Bool = false) {
        self.init(text, isError: isError)
        self.znode = znode
    }
}

/// The znode of a warning, for a link in the console.
package struct WarnedZnode: Sendable {
    package let path: Path
    package let kind: String
    package let sentence: String
}

extension Replica {
    /// The most sentences of one kind in `mntr`.
    private static let toldCountMax = 10

    /// The warnings that hold now, by kind; `EarlyWarning` has the same kinds for the launcher.
    var standingWarnings: [(kind: String, all: [StandingWarning])] {
        let acls = znodesWithoutACL.map {
            StandingWarning(about: $0, "has no known ACL: clients get error -5 for it")
        }
        let tree = StandingWarning("its tree differs from the leader's", isError: true)
        return [
            ("acls", acls), ("answers", answerWarnings), ("applications", applicationWarnings),
            ("certificates", warnings.certificates),
            ("clients", clientCertificateWarnings),
            ("counters", counterWarnings), ("disks", diskWarnings),
            ("files", warnings.fileProblems.map { StandingWarning($0) }),
            ("health", symptoms.map { StandingWarning($0) }),
            ("memory", memoryWarnings),
            ("tree", differsFromLeader ? [tree] : []), ("watches", watchWarnings),
        ] + (warnings.pod.map { [(kind: "pod", all: $0)] } ?? []) + historyWarnings
            + (former.alarming.isEmpty ? [] : [(kind: "former", all: formerHistoryWarnings)])
            + (secret.warnings.isEmpty ? [] : [(kind: "secret", all: secret.warnings)])
    }

    /// Notes a refused client; a follower may only be behind.
    func noteClient(ahead zxid: Zxid) {
        switch role {
        case .standalone, .leading: warnings.clientAhead = (zxid, now.monotonicMilliseconds)
        case .looking, .following, .observing, .failed: break
        }
    }

    private var historyWarnings: [(kind: String, all: [StandingWarning])] {
        guard let (zxid, time) = warnings.clientAhead, zxid > lastZxid,
            now.monotonicMilliseconds - time < 60_000
        else { return [] }
        let text =
            "it refuses a client that has seen later data, as after wiped or replaced data. The log has its address"
        return [("history", [StandingWarning(text)])]
    }

    /// The sentences of the warnings, such as `zk_answers_finding_1  warning: /a has …`.
    var warningSamples: [MetricSample] {
        standingWarnings.flatMap { samples(of: $0.all, kind: $0.kind) } + incidentSamples
    }

    func samples(of all: [StandingWarning], kind: String) -> [MetricSample] {
        func line(_ text: String) -> String { String(text.map { $0.isWhitespace ? " " : $0 }) }
        let told = (all.filter(\.isError) + all.filter { !$0.isError }).prefix(Replica.toldCountMax)
        return zip(1..., told).flatMap { number, warning in
            // Some monitors refuse all of `mntr` if a value does not begin with a letter or digit.
            let start = warning.isError ? "error: " : "warning: "
            let name = warning.znode.map { publicName(of: $0) + " " } ?? ""
            let text = start + name + line(warning.text)
            let finding = MetricSample("\(kind)_finding_\(number)", .text(text))
            guard let folder = warning.folder else { return [finding] }
            return [finding, MetricSample("\(kind)_folder_\(number)", .text("in " + line(folder)))]
        }
    }

    /// The last fault that is over; it counts as no warning.
    private var incidentSamples: [MetricSample] {
        guard let text = peer?.incident(now: now.monotonicMilliseconds) else { return [] }
        return [MetricSample("health_incident", .text(text))]
    }

    /// Returns the znodes of the warnings that a caller may know, each with its sentence in `mntr`.
    package func warnedZnodes(credentials: [Identity]) -> [WarnedZnode] {
        standingWarnings.flatMap { kind, all in
            all.prefix(Replica.toldCountMax).compactMap { warning -> WarnedZnode? in
                guard let path = warning.znode, visiblePath(path, credentials: credentials) == path
                else { return nil }
                let sentence = "\(publicName(of: path)) \(warning.text)"
                return WarnedZnode(path: path, kind: kind, sentence: sentence)
            }
        }
    }

    /// Returns what a client without credentials may know of a path.
    private func publicName(of path: Path) -> String {
        let visible = admits([]) ? visiblePath(path, credentials: []) : Path.root
        return visible == path ? path.inLog : "a znode below \(visible.inLog) (the log names it)"
    }

    private var answerWarnings: [StandingWarning] {
        warnings.answers.keys.sorted().map { subject in
            let what = subject.registry == .child ? "a list of children" : "data"
            return StandingWarning(
                about: subject.path,
                "has \(what) near or above jute.maxbuffer: above it, clients cannot read the znode")
        }
    }

    private var watchWarnings: [StandingWarning] {
        warnings.crowds.keys.sorted().map { subject in
            let what = subject.registry == .child ? "children" : "data"
            return StandingWarning(
                about: subject.path,
                "has so many watches on its \(what) that all clients wait after the next change")
        }
    }

    private var diskWarnings: [StandingWarning] {
        disks.filter { $0.value.danger != nil }.keys.sorted().map {
            StandingWarning("the disk of \($0) will soon be full")
        }
    }

    // MARK: Sequence counters

    private var counterWarnings: [StandingWarning] {
        tree.highCounters.map {
            StandingWarning(about: $0.path, Replica.counterText($0.isUsedUp), isError: $0.isUsedUp)
        }
    }

    private static func counterText(_ isUsedUp: Bool) -> String {
        (isUsedUp
            ? "has used up its sequence numbers:"
            : "has used over 1.6 billion of its 2.1 billion sequence numbers: after the last,")
            + " each sequential create below it fails with BadArguments, which stops locks and queues"
    }

    /// Logs the counters that have become high, or have reached their end.
    func checkCounters() {
        guard tree.takeCounterNews() else { return }
        let before = warnings.loggedCounters
        warnings.loggedCounters = [:]
        for (path, isUsedUp) in tree.highCounters {
            warnings.loggedCounters[path] = isUsedUp
            guard before[path] != isUsedUp else { continue }
            log(
                isUsedUp ? .error : .warning,
                "\(path.inLog) \(Replica.counterText(isUsedUp)). Stop its clients, delete the "
                    + "znode, and create it again")
        }
    }

    /// Takes the warnings of the pod in which this server runs.
    package func examined(pod: [String]) { warnings.pod = pod.map { StandingWarning($0) } }

    // MARK: Certificates

    /// Takes the state of the certificates in use, and logs new warnings.
    ///
    /// `end`: the earliest end of a certificate that the server needs, in seconds since 1970.
    package func examined(certificates: [StandingWarning], end: Int64?) {
        for warning in certificates where !warnings.certificates.contains(warning) {
            log(
                warning.isError ? .error : .warning,
                "TLS: \(warning.text). Renew the file, then restart the server unless it reloads "
                    + "certificates")
        }
        warnings.certificates = certificates
        warnings.certificateEnd = end
    }
}
