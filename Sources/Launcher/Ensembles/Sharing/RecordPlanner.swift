/// Decides what a folder pulls from the hosts' records, what it pushes, and when it refuses.
struct RecordPlanner {
    /// A record that the folder's key has opened.
    struct Generation: Comparable {
        let number: Int64
        let time: Int64
        /// The sealed file.
        let text: String
        let files: StateTexts
        /// Whether it is sealed with a key that is being replaced.
        var hasFormerKey = false

        static func < (one: Self, other: Self) -> Bool {
            (one.number, one.time, one.text) < (other.number, other.time, other.text)
        }
    }

    /// A host that does not answer has no record, and is not writable.
    struct Host {
        var votes: Int
        var isWritable: Bool
        var record: Generation?
        /// Whether it has a record that the key does not open.
        var hasOtherKey = false
    }

    enum Step: Equatable {
        case done
        /// The folder's edits must wait, because too few hosts can take them.
        case wait
        /// The hosts belong to a folder with another key.
        case refuse
        /// Give the folder these files, with this generation as their base.
        case pull(Generation, StateTexts)
        case copy(Generation, host: Int)
        /// Seal a new generation for this host; without hosts, for the folder.
        case publish(number: Int64, StateTexts, host: Int?)
    }

    /// The folder's shared files.
    var files: StateTexts
    /// The generation that the folder has seen last.
    var base: Generation?
    var hosts: [Host]

    func decide() -> Step {
        let records = hosts.compactMap(\.record)
        // A new host can have the record of an earlier ensemble with this name.
        if hosts.count(where: \.hasOtherKey) > records.count, !RecordMutant.otherKeyIgnored.isOn {
            return .refuse
        }
        let seen = records + [base].compactMap(\.self)
        guard let newest = RecordMutant.firstHostTrusted.isOn ? seen.first : seen.max() else {
            return publish(1, files, after: nil)
        }
        let known = newest.files.known
        let merged = files.updated(from: base?.files.known, to: known)
        if newest != base || merged != files { return .pull(newest, merged) }
        if let late = hosts.firstIndex(where: { $0.isWritable && $0.record != newest }),
            !RecordMutant.lateHostsLeft.isOn
        {
            return .copy(newest, host: late)
        }
        guard files != known || newest.hasFormerKey else { return .done }
        // A recovery must also come after the generations that only the lost hosts have.
        let isRecovery = files.hasOtherIdentity(than: known) && !RecordMutant.recoveryOvertaken.isOn
        let unknown = newest.files.filter {
            known[$0.key] == nil && !RecordMutant.unknownDropped.isOn
        }
        return publish(
            newest.number + (isRecovery ? 1_000_000 : 1), files.merging(unknown) { $1 },
            after: newest)
    }

    /// Half of the voters must have the generation before; otherwise one host could get ahead of all others.
    private func publish(_ number: Int64, _ files: StateTexts, after last: Generation?) -> Step {
        let ready = hosts.filter { last == nil ? $0.isWritable : $0.record == last }
        let isEnough = ready.map(\.votes).reduce(0, +) * 2 >= hosts.map(\.votes).reduce(0, +)
        let first = hosts.firstIndex(where: \.isWritable)
        guard isEnough || RecordMutant.minorityPublishes.isOn, first != nil || hosts.isEmpty else {
            return .wait
        }
        return .publish(number: number, files, host: first)
    }
}

/// A deliberate bug in one rule of the record, which its simulation must detect; only debug builds have them.
enum RecordMutant: CaseIterable {
    case otherKeyIgnored, firstHostTrusted, lateHostsLeft, minorityPublishes, recoveryOvertaken
    case unknownDropped, editsDropped, ownEditWins, groupsSplit, lossSpreads, damageSpreads
    case revocationLost

    #if DEBUG
        @TaskLocal static var current: RecordMutant?

        var isOn: Bool { Self.current == self }
    #else
        var isOn: Bool { false }
    #endif
}
