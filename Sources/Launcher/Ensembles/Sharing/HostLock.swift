import Messages
import ServerHosts
import Synchronization
import SystemCalls

/// A lock on all hosts of an ensemble that answer, against launchers on other machines.
///
/// The caller must hold the folder's lock of the same name. Without hosts, this one is always free.
package final class HostLock: Sendable {
    /// Who holds a lock.
    package struct Holder: Error, Equatable, Sendable {
        package let subcommand: String
        /// The user, the machine and the process.
        package let name: String

        fileprivate init(_ text: String) {
            subcommand = String(text.prefix { $0 != " " })
            name = text.split(separator: " ").dropFirst(2).joined(separator: " ")
        }
    }

    /// This user and this machine.
    static var ownName: String {
        let user = ProcessEnvironment["SUDO_USER"] ?? ProcessEnvironment["USER"]
        return "\(user ?? "user \(OwnProcess.user)") on \(OwnProcess.hostName)"
    }

    /// The name of the lock of the active supervisor.
    package static let supervisor = "supervisor.lock"

    private let folder: EnsembleFolder
    private let file: String
    private let text: String
    private let taken = Mutex<[String: RecordHost]>([:])

    /// Takes the lock, or throws its holder at once.
    package init(_ file: String, of folder: EnsembleFolder, for subcommand: String) throws {
        self.folder = folder
        self.file = file
        let mark = String(UInt64.random(in: .min ... .max), radix: 36)
        text = "\(subcommand) \(mark) \(Self.ownName) (process \(OwnProcess.id))"
        for host in try RecordHost.all(in: folder) {
            guard case .held(let other) = take(on: host) else { continue }
            release()
            throw Holder(other)
        }
    }

    /// Takes the lock; it waits for a short command, also until the lock of a lost machine expires.
    static func waiting(
        _ file: String, of folder: EnsembleFolder, for subcommand: String
    ) throws -> HostLock {
        let begun = MonotonicClock.seconds()
        while true {
            do { return try HostLock(file, of: folder, for: subcommand) } catch let error as Holder
            {
                let isChange = error.subcommand == ChangeLock.change
                guard MonotonicClock.seconds() - begun < (isChange ? 2 : LockLease.seconds + 10)
                else {
                    let work =
                        isChange || error.subcommand == ChangeLock.repair
                        ? "a \(error.subcommand)" : "'aviary \(error.subcommand)'"
                    throw LauncherError(
                        "\(error.name) is busy with \(work) of \(folder.name). Wait until that is "
                            + "done. If that machine is lost, its lock expires after "
                            + "\(Int(LockLease.seconds)) s")
                }
                MonotonicClock.sleep(milliseconds: .random(in: 20...100))
            }
        }
    }

    private func take(on host: RecordHost) -> LockLease {
        // After an edit of the login, the lock stays with the first connection.
        let host = taken.withLock { $0[host.name] } ?? host
        let lease = host.remote.lock(host.path(file), as: text)
        if lease == .new { taken.withLock { $0[host.name] = host } }
        // Two names can lead to one host.
        return lease == .held(text) ? .unavailable : lease
    }

    /// Takes the lock on new and restarted hosts; returns false if another launcher can have had it.
    package func renew() throws -> Bool {
        let hosts = try RecordHost.all(in: folder)
        let hadAny = taken.withLock { !$0.isEmpty }
        let leases = hosts.map(take)
        let own = zip(hosts, leases).filter { $1 == .new || $1 == .kept }.map(\.0)
        let isContested = leases.contains { if case .held = $0 { true } else { false } }
        if isContested, own.votes * 2 <= hosts.votes { return false }
        return !hadAny || own.isEmpty || leases.contains(.kept)
    }

    /// Without this call, the lock ends with the process.
    package func release() {
        for host in taken.withLock({ exchange(&$0, with: [:]) }).values {
            host.remote.unlock(host.path(file))
        }
    }

    /// Returns who holds a lock now.
    static func holder(of file: String, on hosts: [RecordHost]) -> Holder? {
        for host in hosts {
            if let text = host.remote.holder(of: host.path(file)) { return Holder(text) }
        }
        return nil
    }
}

extension ManagedEnsemble {
    /// Who runs the active supervisor, and with it the backup; nil if none runs from another folder.
    package var supervisorElsewhere: String? {
        let hosts = RecordHost.all(of: spec, in: folder)
        guard let name = HostLock.holder(of: HostLock.supervisor, on: hosts)?.name else {
            return nil
        }
        let own = LauncherFile.firstLine("\(folder.path)/\(HostLock.supervisor)")?.prefix {
            $0 != " "
        }
        return name.hasSuffix(" \(OwnProcess.hostName) (process \(own ?? ""))") ? nil : name
    }
}
