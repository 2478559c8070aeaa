#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The kind of container that a process runs in.
package enum ContainerKind: Sendable {
    case podman
    case other

    /// The container of this process, judged by the files and variables of container engines; nil if
    /// there is none.
    package static var current: ContainerKind? {
        let engine = unsafe getenv("container").map { unsafe String(cString: $0) }
        if engine == "podman" || exists("/run/.containerenv") { return .podman }
        let isPod = unsafe getenv("KUBERNETES_SERVICE_HOST") != nil
        return getpid() == 1 || engine != nil || isPod || exists("/.dockerenv") ? .other : nil
    }

    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }
}
