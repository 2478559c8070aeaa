import AviaryJute
import Configuration
package import Specs
internal import Storage
import SystemCalls

/// Reads the state of this machine.
///
/// Nothing is changed. Only a file of a few kilobytes is written to measure the disk, and deleted.
package enum MachineProbe {
    /// The longest wait for a sync, in milliseconds.
    ///
    /// A slower disk is reported with this time.
    package static let syncTimeout = 1500.0

    /// Inspects a directory; if it is still to be made, the nearest existing directory above it.
    ///
    /// With `measuresSpeed` false, nothing is written.
    package static func inspect(
        _ path: String, isToBeMade: Bool = false, measuresSpeed: Bool = true
    ) -> DirectoryFacts {
        var facts = DirectoryFacts(path)
        let fileSystem = POSIXFileSystem()
        facts.exists = (try? fileSystem.exists(path)) ?? false
        var place = path
        while isToBeMade, !facts.exists, let slash = place.lastIndex(of: "/") {
            place = slash == place.startIndex ? "/" : String(place[..<slash])
            facts.exists = (try? fileSystem.exists(place)) ?? false
        }
        guard facts.exists else { return facts }
        facts.isWritable = Files.may([.write, .execute], place)
        facts.freeBytes = try? fileSystem.freeSpace(at: place)
        if facts.isWritable, measuresSpeed {
            // `Files.may` answers for root, also while it acts as the user of the servers.
            do throws(StorageError) { facts.syncMilliseconds = try timeOfSync(in: place) } catch {
                facts.isWritable = error.code != .permission
            }
        }
        do throws(StorageError) {
            facts.identity = try IdentityCheck.Place(lookingAt: path, in: fileSystem)
        } catch { facts.isIdentityDamaged = error.code == .damaged }
        return facts
    }

    /// Returns the median time of up to five syncs of a page, in milliseconds.
    private static func timeOfSync(in directory: String) throws(StorageError) -> Double? {
        let fileSystem = POSIXFileSystem()
        let path = directory + "/.aviary-doctor"
        if OwnMachine.diskHangs(at: path, milliseconds: Int(syncTimeout)) { return syncTimeout }
        let file = try fileSystem.open(path, .replace)
        defer { try? fileSystem.remove(path) }
        let page = [UInt8](repeating: 0, count: 4096)
        var times: [Double] = []
        for number in 0..<5 {
            let begun = MonotonicClock.seconds()
            guard (try? file.write(page.rawSpan, at: Int64(number * 4096))) != nil,
                (try? file.sync()) != nil
            else { return nil }
            times.append((MonotonicClock.seconds() - begun) * 1000)
            if times.reduce(0, +) > syncTimeout { break }
        }
        return times.sorted()[times.count / 2]
    }

    /// Whether a host is this machine: a socket can be bound to one of its addresses.
    package static func isHere(_ host: String) -> Bool {
        if HostName.isLoopback(host) { return true }
        return NetworkAddress.resolve(host, 0).contains { address in
            guard let socket = try? StreamSocket.open(for: address) else { return false }
            defer { Descriptor.close(socket) }
            return (try? StreamSocket.bind(socket, to: address)) != nil
        }
    }

    /// Returns those of the ports that other programs use.
    package static func taken(_ ports: Ports) -> [ServerFacts.TakenPort] {
        ports.needed.filter { !isFree($0.port) }
            .map { ServerFacts.TakenPort(name: $0.name, port: $0.port) }
    }

    /// Whether another program uses the port.
    package static func isTaken(_ port: Int) -> Bool { !isFree(port) }

    private static func isFree(_ port: Int) -> Bool {
        guard
            let socket = PortReservation.take(port, isLoopback: false, orAny: false)
        else { return false }
        socket.close()
        return true
    }

    /// Whether users other than the owner may read or write the file.
    package static func isOpenToOthers(_ path: String) -> Bool {
        (FileStatus(path, followingLink: false)?.mode ?? 0) & 0o077 != 0
    }

}
