import ArgumentParser
import Certificates
import Configuration
import Ensembles
import Formats
import Kubernetes
import Messages
import Runtimes
import ServerHosts

/// The subcommand `aviary tls revoke CERTIFICATE`.
struct TLSRevokeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "revoke",
        abstract: "Refuse a certificate from now on, and close its connections.",
        discussion:
            "Other certificates stay valid, also later ones of the same application. This cannot be undone."
    )

    @Argument(
        help:
            "A serial number from 'aviary tls', a .pem file, or the name of an application for all its certificates.",
        completion: .file())
    var certificate: String

    @OptionGroup var options: TLSCommand.Options
    @OptionGroup var wait: TLSCommand.Wait

    func run() async throws {
        try await Program.run {
            if Pod.current != nil, options.ensemble.ownServer != nil {
                throw LauncherError(
                    .misused, "add the serial number to the chart's value tls.revoked")
            }
            let found = try options.find()
            let (census, file) = (ClientCensus(of: found.spec, in: found.state), try read())
            let all = try CertificateKeeper(found.folder).revoke(
                file?.serial ?? certificate, others: file.map { [$0] } ?? census.certificates)
            if !found.isStopped {
                _ = try await ManagedEnsemble(found.folder).changeAccess(
                    to: nil, seconds: wait.timeout)
            }
            let serials = all.compactMap(\.serial),
                users = census.users { serials.contains($0.serial) }
            let lines =
                all.map { "Revoked the certificate \($0.serial ?? "") of \($0.name)" }
                + users.map { "Disconnected \($0)" }
            options.output.show(
                .fields([
                    "revoked": .list(serials.map(JSONValue.string)),
                    "disconnected": .list(users.map(JSONValue.string)),
                ]),
                lines.joined(separator: "\n"))
            if found.isStopped { Program.note("The servers learn it from the next '\(run: .up)'") }
        }
    }

    /// Returns the certificate in the file; nil if the argument names no file.
    private func read() throws -> ClientCertificate? {
        guard certificate.contains("/") || certificate.hasSuffix(".pem") else { return nil }
        guard let found = try LauncherFile.text(certificate).flatMap({ ClientCertificate(pem: $0) })
        else {
            throw LauncherError(.misused, "\(certificate) is no file with a certificate as PEM")
        }
        return found
    }
}
