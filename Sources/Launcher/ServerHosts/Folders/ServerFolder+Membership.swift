// What a server's files say about its membership.

package import AviaryRecords
import Configuration
package import EnsemblePlan
import Specs
import Storage

extension ServerFolder {
    /// What the server's files say about its membership.
    package var state: ObservedServer.Files {
        let hasConfiguration = (try? fileSystem.exists(configurationPath)) ?? false
        guard hasConfiguration else { return .none }
        guard ((try? membersOfServer(in: fileSystem)) ?? nil) != nil else {
            let isJoining = (try? fileSystem.exists(joiningPath)) ?? false
            return isJoining ? .joiner : .member
        }
        let own = members?.member(ServerID(Int64(server.id)))
        return own == nil ? .former : .member
    }

    /// The members in the server's numbered dynamic file.
    package var members: Membership? {
        guard let file = try? membersOfServer(in: fileSystem) else { return nil }
        return text(of: file).flatMap { try? DynamicFile.parse($0, file: file) }
    }
}

extension ServerFolder {
    /// Records that the server has become a member: deletes the file that marks it as joining.
    package func hasJoined() throws {
        if try fileSystem.exists(joiningPath) { try fileSystem.remove(joiningPath) }
    }

    /// Moves a former member's files on another host to a place where no command finds them.
    package func putAside(version: Int64) throws {
        guard host.isRemote, try fileSystem.exists(path) else { return }
        let version = String(UInt64(bitPattern: version), radix: 16)
        try SetAside.move(
            path, into: ensemblePath + "/removed", as: "\(server.id)-\(version)", in: fileSystem)
    }
}
