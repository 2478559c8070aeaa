import Formats
import Messages
import ServerHosts
import Storage
import Synchronization
import SystemCalls

/// The only reader and writer of an ensemble's state.
package final class StateStore: Sendable {
    private typealias Copy = StateReading.Copy
    private static let stores = Mutex<[EnsembleFolder: StateStore]>([:])

    let folder: EnsembleFolder
    private let fileSystem: any FileSystem
    /// Takes the lock of writers, and returns the function that releases it.
    private let lock: @Sendable () throws -> () -> Void
    private let say: @Sendable (String) -> Void
    /// Saves the decoding while no file changes.
    private let lastReading = Mutex<StateReading?>(nil)
    private let hasWarned = Mutex(false)
    /// Why the last synchronization has left copies of the record behind.
    let unshared = Mutex<[String]>([])

    init(
        _ folder: EnsembleFolder, in fileSystem: any FileSystem,
        say: @escaping @Sendable (String) -> Void = { _ in },
        lock: @escaping @Sendable () throws -> () -> Void = { {} }
    ) {
        self.folder = folder
        self.fileSystem = fileSystem
        self.say = say
        self.lock = lock
    }

    /// Returns the store on this machine's disk.
    static func of(_ folder: EnsembleFolder) -> StateStore {
        let new = StateStore(folder, in: POSIXFileSystem()) {
            try? Descriptor.write(
                Array("warning: \(PlainText.lines($0))\n".utf8), to: Descriptor.standardError)
        } lock: {
            let lock = try ChangeLock.local("state.lock", of: folder, for: "status")
            return {
                returnFiles(toOwnerOf: folder)
                lock.release()
            }
        }
        return stores.withLock {
            $0[folder] = $0[folder] ?? new
            return $0[folder] ?? new
        }
    }

    /// Keeps a command with sudo from shutting the owner out of the state.
    private static func returnFiles(toOwnerOf folder: EnsembleFolder) {
        guard OwnProcess.effectiveUser == 0, let owner = FileStatus(folder.path)?.owner, owner != 0
        else { return }
        let files = StateFile.all(with: (try? POSIXFileSystem().list(folder.path)) ?? [])
        for name in files.map(\.name) + [Copy.name, "state.lock"] {
            try? Files.setOwner(owner, .max, of: "\(folder.path)/\(name)", followingLink: false)
        }
    }

    // MARK: Reading

    /// Returns the state; it has no spec if there is no ensemble.
    package func read() throws -> EnsembleState { try reading().state }

    /// Whether there is an ensemble, also a damaged one.
    func exists() throws(StorageError) -> Bool {
        if try fileSystem.exists(path("launcher")) { return true }
        return try fileSystem.exists(path(Copy.name))
    }

    /// Whether it is certain that there is none.
    package var isGone: Bool { (try? exists()) == false }

    func reading() throws -> StateReading {
        while true {
            let copy = try text(of: Copy.name, hasCopy: false)
            var found = StateTexts()
            found[Copy.name] = copy
            for file in StateFile.all(with: try names(in: folder.path) ?? []) {
                found[file.name] = try text(of: file.name, hasCopy: copy != nil)
            }
            // An update replaces the copy before and after the other files.
            guard try text(of: Copy.name, hasCopy: false) == copy else { continue }
            if let last = lastReading.withLock({ $0 }), last.found == found { return last }
            let reading = try StateReading(found, in: folder)
            lastReading.withLock { $0 = reading }
            return reading
        }
    }

    private func path(_ name: String) -> String { "\(folder.path)/\(name)" }

    private func names(in path: String) throws(StorageError) -> [String]? {
        do { return try fileSystem.list(path) } catch  where error.code == .notFound { return nil }
    }

    private func text(of name: String, hasCopy: Bool) throws -> String? {
        do throws(StorageError) {
            if name == "removed" { return try names(in: path(name))?.joined(separator: "\n") }
            return try LauncherFile.text(path(name), in: fileSystem)
        } catch {
            // A zero byte makes a text damaged. But the file of another user can be newer than the copy.
            if hasCopy, error.code != .permission { return "\0" }
            let word = ShellWord.quoted(path(name))
            let cure =
                error.code == .permission
                ? "Type the same as its owner. To see the owner: ls -ld \(word)"
                : "If the file is damaged, move it away: mv \(word) \(word).damaged"
            throw LauncherError("\(word) \(error.message). \(cure)")
        }
    }

    // MARK: Writing

    /// Changes the state as a whole or not at all, gives it to the hosts, and returns it.
    ///
    /// `edit` can be called twice, and only its last result counts.
    @discardableResult
    package func update(_ edit: (inout EnsembleState) throws -> Void) throws -> EnsembleState {
        let before = try reading()
        let trial = try before.texts(after: edit)
        guard trial != before.texts else { return before.state }
        if before.state.spec == nil, trial["launcher"] != nil { try makeFolder() }
        if before.state.recoveryKey == nil || trial.shared == before.texts.shared {
            try commit { try $0.texts(after: edit) }
        } else {
            try SharedRecord(folder).publishing { try commit { try $0.texts(after: edit) } }
        }
        return try read()
    }

    /// Replaces damaged files by their copies, and completes an interrupted update.
    ///
    /// Readers do not need that, so a full disk only causes one warning.
    func heal() throws {
        let reading = try reading()
        guard !reading.isSettled, reading.state.spec != nil else { return }
        do { try commit(\.texts) } catch {
            guard !hasWarned.withLock({ exchange(&$0, with: true) }) else { return }
            say(
                "aviary cannot repair the files in \(folder.path): \(LauncherError(describing: error).description)"
            )
        }
    }

    /// Gives the files of this folder the texts that `change` returns.
    func commit(_ change: (StateReading) throws -> StateTexts) throws {
        let unlock = try lock()
        defer { unlock() }
        let reading = try reading()
        let texts = try change(reading)
        guard try StateReading(texts, in: folder).state.spec != nil else { throw folder.removal }
        var copy = reading.copy(for: texts)
        for (name, fault) in reading.faults where name == Copy.name { try putAside(name, fault) }
        try write(JSONFile.text(copy), to: Copy.name)
        guard !copy.pending.isEmpty else { return }
        for file in StateFile.all(with: copy.pending.keys) where copy.pending[file.name] != nil {
            if let fault = reading.faults[file.name] { try putAside(file.name, fault) }
            try write(texts[file.name], to: file.name)
        }
        copy.pending = [:]
        try write(JSONFile.text(copy), to: Copy.name)
    }

    private func putAside(_ name: String, _ fault: StateFile.Fault) throws {
        let text = "\(path(name)) was \(fault.rawValue), and aviary has repaired that"
        guard fault != .missing else { return say(text) }
        let parent = AtomicFile.parent(of: path(name))
        let file = name.split(separator: "/").last ?? ""
        let aside = try SetAside.move(
            path(name), into: parent, as: "\(file).damaged", in: fileSystem)
        say("\(text). The former content is in \(aside)")
    }

    private func write(_ text: String?, to name: String) throws {
        if name == "removed" {
            for each in (text ?? "").split(separator: "\n") where !each.contains("/") {
                try fileSystem.makeDirectory("\(folder.removedPath)/\(each)")
            }
        } else if let text {
            if name.contains("/") {
                try LauncherFile.makeDirectory(AtomicFile.parent(of: path(name)), in: fileSystem)
            }
            try LauncherFile.write(text, to: path(name), in: fileSystem)
        } else if try fileSystem.exists(path(name)) {
            try fileSystem.remove(path(name))
            try fileSystem.syncDirectory(AtomicFile.parent(of: path(name)))
        }
    }

    /// Creates the folder, and lets only its owner read it: it contains passwords.
    package func makeFolder() throws { try LauncherFile.makeDirectory(folder.path, in: fileSystem) }

    /// Moves a former member's folder to where no command finds it; its name there keeps the id in memory.
    package func putAside(server id: Int, version: Int64, isRemote: Bool = false) throws {
        if isRemote { try fileSystem.makeDirectory(path("\(id)")) }
        guard try fileSystem.exists(path("\(id)")) else { return }
        let name = "\(id)-\(String(UInt64(bitPattern: version), radix: 16))"
        // The record, or an earlier attempt, can have made an empty folder of this name.
        if try names(in: "\(folder.removedPath)/\(name)") == [] {
            try FileTree.removeIfThere("\(folder.removedPath)/\(name)", of: fileSystem)
        }
        try SetAside.move(path("\(id)"), into: folder.removedPath, as: name, in: fileSystem)
    }

    /// Moves the whole folder into `parent`, so that there is no ensemble.
    func setAside(into parent: String) throws {
        let unlock = try lock()
        defer { unlock() }
        try SetAside.move(folder.path, into: parent, as: folder.name, in: fileSystem)
    }

    /// Removes the ensemble with all data in its folder.
    func purge() throws {
        // If this fails, commands still find the ensemble. It also makes room for the lock.
        for name in try fileSystem.list(folder.path) where Int(name) != nil {
            try FileTree.removeIfThere(path(name), of: fileSystem)
        }
        let unlock = try lock()
        defer { unlock() }
        for name in [Copy.name, "launcher"] { try write(nil, to: name) }
        try FileTree.removeIfThere(folder.path, of: fileSystem)
    }

    /// Returns the warning about copies of the record that stay behind, once for each synchronization.
    package func takeWarning() -> String? {
        let reasons = unshared.withLock { exchange(&$0, with: []) }.joined(separator: "; ")
        guard !reasons.isEmpty else { return nil }
        return
            "the newest record of \(folder.name) is not saved everywhere, so keep \(folder.path): \(reasons)"
    }

    /// Does the same for all stores that this process has used.
    package static func takeWarnings() -> [String] {
        stores.withLock { $0.values }.compactMap { $0.takeWarning() }
    }
}
