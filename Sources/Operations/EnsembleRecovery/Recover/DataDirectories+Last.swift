package import AviaryRecords
import Salvage
package import Storage

// How far the data of a server reaches, for a caller that must not start the server.

extension DataDirectories {
    /// Returns the last transaction that a recovery would keep; zero if it cannot read the data.
    package func lastRecoverable(of server: ServerID) -> Zxid {
        var disks = DisksLeft(RecoveryOutput(show: { _ in }, note: { _ in }, reading: { $0 }))
        disks.add(server, self, in: POSIXFileSystem())
        return max(disks.remains.first?.last ?? .zero, .zero)
    }
}
