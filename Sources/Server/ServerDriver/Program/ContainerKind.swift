import SystemCalls

/// The kind of container that a process runs in.
package enum ContainerKind: Sendable {
    case podman
    case other

    /// The container of this process, judged by the files and variables of container engines; nil if
    /// there is none.
    package static var current: ContainerKind? {
        let engine = ProcessEnvironment["container"]
        if engine == "podman" || Files.may([], "/run/.containerenv") { return .podman }
        let isPod = ProcessEnvironment["KUBERNETES_SERVICE_HOST"] != nil
        let isDocker = Files.may([], "/.dockerenv")
        return OwnProcess.id == 1 || engine != nil || isPod || isDocker ? .other : nil
    }
}
