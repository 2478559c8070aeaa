import AviaryClient
import AviaryJute

/// `addauth`: adds a credential to the session.
struct AddAuthCommand: ShellCommand {
    let name = "addauth"
    let usage = "scheme auth"

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard let word = arguments.words.first else { throw misuse }
        let scheme = ByteString(word)
        // `x509` and `ip` need no more than their name.
        let auth = Array(arguments.words.dropFirst().first?.utf8 ?? "".utf8)
        let session = try shell.connected()
        try await asking { () async throws(ZooKeeperError) in
            try await session.addAuth(scheme: scheme, auth: auth)
        }
    }
}
