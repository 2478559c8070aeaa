import AviaryClient
import AviaryRecords

/// `whoami`: prints the identities that the server has recorded for this connection.
struct WhoAmICommand: ShellCommand {
    let name = "whoami"

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        let session = try shell.connected()
        let credentials = try await asking { () async throws(ZooKeeperError) in
            try await session.whoAmI()
        }
        shell.console.result("Auth scheme: User")
        for credential in credentials {
            shell.console.result("\(credential.scheme): \(credential.id)")
        }
    }
}
