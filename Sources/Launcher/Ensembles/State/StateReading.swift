import Formats
import Messages

/// The state that a folder's files mean; this decides which of them to believe, without I/O.
///
/// Earlier releases write the same files. So a file that differs from the store's copy wins, unless no
/// release can have left it so.
struct StateReading: Sendable {
    /// The content of `state.json`, whose replacement commits an update.
    struct Copy: Codable, Equatable {
        static let name = "state.json"

        var version = 1
        var files = StateTexts()
        /// The checksums of the last texts that updates have replaced.
        var replaced: [String: [String]] = [:]
        /// The checksums of the files that the last update may not have replaced yet.
        var pending: [String: String] = [:]

        /// Returns the FNV-1a hash.
        static func checksum(_ text: String?) -> String {
            let hash = text?.utf8.reduce(0xcbf2_9ce4_8422_2325) {
                ($0 ^ UInt64($1)) &* 0x100_0000_01b3
            }
            return String(hash ?? 0, radix: 36)
        }
    }

    /// What the disk has.
    let found: StateTexts
    let copy: Copy?
    /// What it must have.
    private(set) var texts: StateTexts
    private(set) var state: EnsembleState
    /// The files that do not count.
    private(set) var faults: [String: StateFile.Fault] = [:]

    init(_ found: StateTexts, in folder: EnsembleFolder) throws(LauncherError) {
        self.found = found
        copy = JSONFile.value(found[Copy.name])
        texts = copy?.files ?? [:]
        state = EnsembleState(folder: folder)
        if let text = found[Copy.name], copy?.version != 1 {
            if StateText.isNewer(text, isSpec: false) { throw refusal(Copy.name, .newer) }
            faults[Copy.name] = .damaged
        }
        for file in StateFile.all(with: Array(found.keys) + texts.keys) {
            let name = file.name
            if found[name] != texts[name], !isPending(name) {
                faults[name] = fault(of: file)
                if faults[name] == nil { texts[name] = found[name] }
            } else if isPending(name), found[name].flatMap(file.fault(of:)) == .damaged {
                // A repair was interrupted before it moved this file aside.
                faults[name] = .damaged
            }
            if let fault = faults[name],
                fault == .newer || copy == nil && !file.traits.contains(.dispensable)
            {
                throw refusal(name, fault)
            }
            guard let text = texts[name] else { continue }
            do { try file.decode(text, into: &state) } catch { throw refusal(Copy.name, error) }
        }
    }

    /// Whether the files and their copy agree.
    var isSettled: Bool { faults.isEmpty && copy?.files == texts && copy?.pending == [:] }

    private func isPending(_ name: String) -> Bool {
        copy?.pending[name].map { found[name] == nil || $0 == Copy.checksum(found[name]) } ?? false
    }

    private func fault(of file: StateFile) -> StateFile.Fault? {
        guard let text = found[file.name] else {
            return file.traits.contains(.deletable) ? nil : .missing
        }
        if let fault = file.fault(of: text) { return fault }
        let saved = texts[file.name] ?? ""
        if !file.traits.contains(.shrinking), isOwn(saved, file), !saved.isEmpty,
            saved.utf8.starts(with: text.utf8),
            !StateText.isUnique(spec: text)
        {
            return .damaged
        }
        return copy?.replaced[file.name]?.contains(Copy.checksum(text)) == true ? .older : nil
    }

    /// False for a spec of an earlier release, which may shorten it or write it again.
    private func isOwn(_ text: String, _ file: StateFile) -> Bool {
        !file.traits.contains(.spec) || StateText.isUnique(spec: text)
    }

    /// Returns the copy that commits these texts.
    func copy(for next: StateTexts) -> Copy {
        var new = Copy(files: next, replaced: copy?.replaced ?? [:])
        for file in StateFile.all(with: Array(found.keys) + next.keys) {
            let name = file.name
            if found[name] != next[name] { new.pending[name] = Copy.checksum(found[name]) }
            guard let old = texts[name], old != next[name], isOwn(old, file),
                !file.traits.contains(.repeating)
            else { continue }
            new.replaced[name] = (new.replaced[name] ?? []).suffix(255) + [Copy.checksum(old)]
        }
        return new
    }

    /// Returns the texts after an edit of the state.
    func texts(after edit: (inout EnsembleState) throws -> Void) throws -> StateTexts {
        var new = state
        try edit(&new)
        guard new != state else { return texts }
        var next = texts
        for file in Set(state.holds.keys).union(new.holds.keys).map(StateFile.hold) + StateFile.all
        {
            next[file.name] = try file.encode(new, after: state, whose: texts[file.name])
        }
        return next
    }

    private func refusal(_ name: String, _ fault: StateFile.Fault) -> LauncherError {
        let path = ShellWord.quoted("\(state.folder.path)/\(name)")
        if fault == .newer {
            return LauncherError(.wrong, "\(path) is \(fault.rawValue). Upgrade aviary here")
        }
        let next: [String: Message] = [
            "launcher": " && \(run: .up, "SPEC", "--detach")",
            "restoring": "   # then type the restore again",
            "identity.next": "   # then type the recovery again",
        ]
        return LauncherError(
            .wrong,
            "\(path) is damaged, and aviary has no copy of it. The servers' data is not affected. "
                ++ "Copy the file back, or do without it: mv \(path) \(path).damaged"
                ++ (next[name] ?? ""))
    }
}
