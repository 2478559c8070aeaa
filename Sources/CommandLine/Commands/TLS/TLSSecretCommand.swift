import ArgumentParser
import Formats
import Kubernetes
import Messages
import Specs

/// The subcommand `aviary tls secret NAME`.
struct TLSSecretCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "secret",
        abstract:
            "In a pod of the chart: print a Secret with an application's key and certificate.",
        discussion: "kubectl exec POD -- aviary tls secret NAME | kubectl apply -f -")

    @Argument(help: "The name of the application. ACLs name it as x509:CN=NAME.")
    var name: String

    @Option(name: .long, help: "The folder at which the application mounts the Secret.")
    var mountPath = "/run/zookeeper-tls"

    @Option(
        name: .long, help: "The life of the certificate. Default: 365d.",
        transform: TLSClientCommand.seconds)
    var lifetime = TLSSpec.usualLifetime

    func validate() throws {
        // It becomes a part of the Secret's name.
        guard (1...64).contains(name.count), name.last != "-",
            name.allSatisfy({ $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") })
        else {
            throw ValidationError(
                "the name has at most 64 small letters, digits and inner '-': \(name)")
        }
    }

    func run() async throws {
        try await Program.run {
            guard let pod = Pod.current else {
                throw LauncherError(
                    .misused, "this is no pod of the chart. Here, type: \(run: .tlsClient, name)")
            }
            let secret = try await pod.secret(
                for: name, lifetime: Int64(lifetime), folder: mountPath)
            Program.show(secret.text)
        }
    }
}
