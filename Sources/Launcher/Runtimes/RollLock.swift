// Allows one roll at a time, on this machine, of servers that another tool starts.

import Messages
internal import ServerHosts
internal import ServerProbes
internal import Specs
internal import Storage
import SystemCalls

/// The lock of a roll, which the roll's restart command also holds.
///
/// If the roll is killed, the next one begins only after that command has ended. So two servers are
/// never absent at the same time.
struct RollLock: ~Copyable {
    private let lock: FileLock
    var descriptor: CInt { lock.descriptor }

    /// Takes the lock, or fails after this many seconds.
    ///
    /// `tick` is called while another process holds the lock.
    init(
        _ spec: EnsembleSpec, in home: String, seconds: Double, tick: () throws -> Void
    ) throws {
        let name = spec.name
        try LauncherFile.makeDirectory(home, in: POSIXFileSystem())
        // This name is free: names of ensembles never begin with a dot.
        let path = "\(home)/.\(RollLock.mark(of: spec)).roll"
        let end = MonotonicClock.seconds() + seconds
        var taken: FileLock?
        repeat {
            do { taken = try FileLock(path, seconds: 0.02) } catch {
                throw LauncherError(
                    "\(path): \(error). Each roll of \(name) needs this file while it runs. To see "
                        + "who may write there: ls -ld \(home). To use another folder: --dir DIR")
            }
            if taken == nil { try tick() }
        } while taken == nil && MonotonicClock.seconds() < end
        guard let taken else {
            throw LauncherError(
                "another roll of \(name) still runs, or the last command of a killed one. To "
                    + "see the process: fuser \(path). Type the same again when it has ended")
        }
        lock = taken
    }

    /// Returns the same text for the same servers, whatever the ensemble is called.
    ///
    /// The servers are known by their addresses: another host can have the same ids and ports.
    private static func mark(of spec: EnsembleSpec) -> String {
        let first = spec.servers.min { $0.id < $1.id }
        let host = first.map { Probe.names(of: $0.host)?.min() ?? $0.host } ?? ""
        let letters = "\(host)-\(first?.ports.quorum ?? 0)".map { $0 == "/" ? "-" : $0 }
        return String(letters)
    }
}
