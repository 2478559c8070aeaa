// The client port, which several variables and the list of servers can set.

extension ContainerEnvironment {
    /// Takes the port from `ZOO_PORT`, a variable of the ZooKeeper 3.4 image.
    ///
    /// Later images have the port in the list of servers.
    mutating func takeClientPort(
        _ value: String, _ name: String, in settings: inout ContainerSettings
    ) {
        let isListed = settings.all.contains {
            $0.key.hasPrefix("server.") && $0.value.contains(";")
        }
        guard !isListed else {
            notes.append("\(name)=\(value) has no effect: the list of servers has client ports")
            return
        }
        set("clientPort", value, name, in: &settings)
    }
}
