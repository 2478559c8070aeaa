internal import Configuration

/// The secret between the servers, if the environment has it.
struct ContainerSecret {
    private static let name = ContainerVariables.secretName
    private let text: String?

    init(_ environment: inout ContainerEnvironment) { text = environment.place(Self.name) }

    /// Returns the file from which the server with this zoo.cfg reads the secret.
    func file(
        beside path: String, _ configuration: ServerConfiguration
    ) throws(ContainerProblems) -> [ContainerPlan.File] {
        guard let text else { return [] }
        guard configuration.secretFile == nil else {
            throw ContainerProblems(
                "\(Self.name) and \(SecretFile.key) are both set: remove one of them")
        }
        do { _ = try SecretFile.secret(in: text, file: Self.name) } catch {
            throw ContainerProblems("\(Self.name): \(error.message)")
        }
        let file = SecretFile.path(beside: path)
        return [ContainerPlan.File(path: file, text: text + "\n", isPrivate: true)]
    }

    /// Throws if there is a secret, because the user's own zoo.cfg would leave the server open.
    func refuse(with path: String) throws(ContainerProblems) {
        guard text != nil else { return }
        throw ContainerProblems(
            "\(Self.name) has no effect, because \(path) is used unchanged. Remove the variable, and "
                + "name a file with the secret there: \(SecretFile.key)")
    }
}
