// Which of the state's files all machines share, and how two versions of them become one.

import Specs

extension StateTexts {
    /// The files with a spec in which each machine keeps its own login.
    private static let withLogin = ["launcher", "wanted"]

    /// How this machine logs in to the hosts.
    var login: [String] { EnsembleRecord.login(in: self["launcher"] ?? "") }

    func with(login: [String]) -> StateTexts {
        var texts = self
        for name in Self.withLogin {
            texts[name] = self[name].map { EnsembleRecord.text($0, login: login) }
        }
        return texts
    }

    /// The files of the record that this release knows.
    var known: StateTexts { filter { StateFile.named($0.key)?.traits.contains(.local) == false } }

    /// What a folder with these files puts into the record.
    var shared: StateTexts { known.with(login: []) }

    /// The files that need no seal; a spec can have passwords, and commands that a launcher runs.
    var withoutSecrets: StateTexts {
        filter { ["identity", "identity.former", "former", "removed"].contains($0.key) }
    }

    /// Returns the files of a folder after it has taken those of a record, which has this text.
    func taking(_ files: StateTexts, of record: String?, login: [String]) -> StateTexts {
        var texts = self
        let before = login == self.login ? shared : [:]
        let new = files.known.with(login: login)
        for name in Set(known.keys).union(new.keys)
        where files[name] == nil || files[name] != before[name] { texts[name] = new[name] }
        texts[SealedRecord.fileName] = record
        return texts
    }

    /// Whether these files are from before or after a recovery that the others lack.
    func hasOtherIdentity(than other: StateTexts) -> Bool { self["identity"] != other["identity"] }

    /// Files that change together have one group.
    private static func group(of name: String) -> String {
        let isAlone =
            name.hasPrefix("held-") || name.hasSuffix(".json")
            || ["begun", "secret/servers"].contains(name)
        return isAlone || RecordMutant.groupsSplit.isOn ? name : "launcher"
    }

    /// Returns these files with all that another machine has changed since `base`.
    ///
    /// Where both have changed a group, the other machine wins: the hosts have its version already.
    func updated(from base: StateTexts?, to newer: StateTexts) -> StateTexts {
        let names = Set(keys).union(newer.keys).union((base ?? [:]).keys)
        let changed = Set(names.filter { base == nil || base?[$0] != newer[$0] }.map(Self.group))
        var result = self
        for name in names where self[name] != newer[name] {
            guard let file = StateFile.named(name) else { continue }
            let isLasting = file.traits.contains(.lasting) && !RecordMutant.lossSpreads.isOn
            let isTheirs = changed.contains(Self.group(of: name)) || RecordMutant.editsDropped.isOn
            guard isTheirs || isLasting && self[name] == nil else { continue }
            if RecordMutant.ownEditWins.isOn, self[name] != base?[name] { continue }
            // An earlier release passes on what its folder has lost.
            let isLost = newer[name].map {
                file.fault(of: $0) == .damaged && !RecordMutant.damageSpreads.isOn
            }
            if !(isLost ?? isLasting) { result[name] = newer[name] }
        }
        if !RecordMutant.revocationLost.isOn { result.keepRevocations(of: self, newer) }
        return result
    }

    private mutating func keepRevocations(of own: StateTexts, _ other: StateTexts) {
        let name = "tls/issued.json"
        func list(_ texts: StateTexts) -> [IssuedCertificate] { JSONFile.value(texts[name]) ?? [] }
        guard own[name] != other[name] else { return }
        let present = list(self)
        let lost = Set((list(own) + list(other)).filter(\.isRevoked)).subtracting(present)
        guard !lost.isEmpty else { return }
        let serials = Set(lost.map(\.serial))
        let all =
            present.filter { !serials.contains($0.serial) }
            + lost.sorted { $0.serial ?? "" < $1.serial ?? "" }
        self[name] = (try? JSONFile.text(all)) ?? own[name]
    }
}
