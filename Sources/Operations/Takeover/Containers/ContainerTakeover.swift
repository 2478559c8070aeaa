// Replaces the image of a container: a new container gets everything that the user has chosen for
// the old one. The name of the old image stays with it, for the way back.

import Formats
import Messages
internal import ServerProbes
internal import Specs
import SystemCalls

/// A container that runs a server.
struct ContainerTakeover {
    /// Its name.
    let name: String
    let engine: EngineConnection
    /// Whether a killed takeover has set it aside, and has not started another one in its place.
    let isInterrupted: Bool

    /// The label with the image that a takeover has replaced.
    static let label = "aviary.takeover.image"
    /// The end of the name that the old container has until the new one serves.
    private static let mark = "-before-takeover"
    private var aside: String { name + ContainerTakeover.mark }

    /// Returns the container at a client address; nil if there is none.
    static func find(_ place: ProbeAddress) throws(LauncherError) -> ContainerTakeover? {
        guard let engine = EngineConnection() else { return nil }
        let addresses = Probe.names(of: place.host) ?? []
        let running = try engine.ask("GET", "/containers/json").elements
        if let found = listener(in: running, place.port, addresses) {
            return ContainerTakeover(named: found, engine)
        }
        let all = try engine.ask("GET", "/containers/json?all=1").elements
        return all.compactMap { ContainerTakeover(named: $0, engine) }.first { container in
            guard container.isInterrupted, let shown = try? container.shown() else { return false }
            return publishes(shown, place.port, addresses)
        }
    }

    private init?(named container: JSONValue, _ engine: EngineConnection) {
        guard let name = container["Names"]?.elements.first?.string?.drop(while: { $0 == "/" })
        else { return nil }
        isInterrupted = name.hasSuffix(ContainerTakeover.mark)
        self.name = String(isInterrupted ? name.dropLast(ContainerTakeover.mark.count) : name)
        self.engine = engine
    }

    /// Returns whether a stopped container would publish this port, or use it itself.
    static func publishes(_ container: JSONValue, _ port: Int, _ addresses: [String]) -> Bool {
        let bindings = container["HostConfig"]?["PortBindings"]?.fields ?? []
        let published = bindings.flatMap { $0.value.elements }
        guard published.isEmpty else {
            return published.contains {
                $0["HostPort"]?.string == String(port) && covers($0["HostIp"], addresses)
            }
        }
        return container["Config"]?["ExposedPorts"]?["\(port)/tcp"] != nil
    }

    /// Returns the container that has one of these addresses itself, or else the one that publishes the
    /// port there.
    static func listener(in containers: [JSONValue], _ port: Int, _ addresses: [String])
        -> JSONValue?
    {
        func ports(_ container: JSONValue) -> [JSONValue] { container["Ports"]?.elements ?? [] }
        let owner = containers.first { container in
            let networks = container["NetworkSettings"]?["Networks"]?.fields ?? []
            let own = networks.compactMap { $0.value["IPAddress"]?.string }
            return own.contains { !$0.isEmpty && addresses.contains($0) }
                && ports(container).contains { $0["PrivatePort"]?.integer == port }
        }
        return owner
            ?? containers.first { container in
                ports(container).contains {
                    $0["PublicPort"]?.integer == port && covers($0["IP"], addresses)
                }
            }
    }

    /// Returns whether a port that is published at this address can be reached at one of the others.
    private static func covers(_ published: JSONValue?, _ addresses: [String]) -> Bool {
        (["", "0.0.0.0", "::"] + addresses).contains(published?.string ?? "")
    }

    /// The way in which it is replaced, for people.
    var account: String {
        "container \(name)" + (isInterrupted ? ", set aside by an interrupted takeover" : "")
    }

    private func shown() throws(LauncherError) -> JSONValue {
        try engine.ask("GET", "/containers/\(isInterrupted ? aside : name)/json")
    }

    /// Returns what must be done; throws if the container cannot be replaced.
    func standing(
        for product: ServerProduct, image: String
    ) throws(LauncherError) -> ReplaceableServer.Standing {
        let old = try shown()
        let isTakenOver = old["Config"]?["Labels"]?[ContainerTakeover.label] != nil
        let isOurs = old["Config"]?["Entrypoint"]?.elements.first?.string == "aviary"
        if product == .apache, !isTakenOver, !isOurs { return .done }
        if product == .aviary, isOurs, !isTakenOver { return .done }
        let target = try target(old, product, image)
        try checkUpdate(old)
        guard product == .aviary, isTakenOver else { return .replaceable }
        let desired = try engine.ask("GET", "/images/\(target)/json")["Id"]?.string
        let present = old["Image"]?.string ?? ""
        return desired == present ? .done : .outdated("image \(present.prefix(19))")
    }

    /// Returns the restart policy of a container; nil if the engine never starts it again.
    static func restartPolicy(of container: JSONValue) -> JSONValue? {
        let policy = container["HostConfig"]?["RestartPolicy"]
        return ["", "no"].contains(policy?["Name"]?.string ?? "") ? nil : policy
    }

    /// Throws if the engine cannot change the restart policy; it tries with the policy that is set.
    private func checkUpdate(_ old: JSONValue) throws(LauncherError) {
        guard let policy = ContainerTakeover.restartPolicy(of: old) else { return }
        do { try setRestartPolicy(policy, of: isInterrupted ? aside : name) } catch {
            throw LauncherError(
                "the restart policy of the container \(name) cannot be changed, as with Podman 4, so "
                    ++ "the old server could start beside the new one: \(error). Use --switch COMMAND"
            )
        }
    }

    /// Returns the settings of the container that would replace this one by one of Aviary.
    func settings(image: String) throws(LauncherError) -> SettingsSource {
        let old = try shown()
        let defaults = try engine.ask("GET", "/images/\(old["Image"]?.string ?? "")/json")
        let new = ContainerTakeover.description(
            old, defaults["Config"] ?? .null, image: image, isWayBack: false)
        let variables = (new.body["Env"]?.elements ?? []).compactMap { entry in
            entry.string.flatMap { text in
                text.firstIndex(of: "=").map {
                    (String(text[..<$0]), String(text[text.index(after: $0)...]))
                }
            }
        }
        let arguments = (new.body["Cmd"]?.elements ?? []).compactMap(\.string)
        return .container(
            variables: Dictionary(variables) { $1 }, arguments: arguments,
            hostName: old["Config"]?["Hostname"]?.string ?? "",
            files: ContainerFiles(of: isInterrupted ? aside : name, old, engine))
    }

    /// Completes or reverts what a killed takeover has left.
    ///
    /// The old container starts again if no other one serves in its place.
    func settle(at place: ProbeAddress) throws(LauncherError) {
        guard (try? engine.ask("GET", "/containers/\(aside)/json")) != nil else { return }
        let new = try? engine.ask("GET", "/containers/\(name)/json")
        if new?["State"]?["Running"] == .bool(true), (try? awaitAnswer(place)) != nil {
            _ = try engine.ask("DELETE", "/containers/\(aside)")
        } else {
            // The new container has the restart policy that the old one had.
            try bringBack(aside, new?["HostConfig"]?["RestartPolicy"])
        }
    }

    /// Returns the image of the new container.
    private func target(
        _ old: JSONValue, _ product: ServerProduct, _ image: String
    ) throws(LauncherError) -> String {
        let former = old["Config"]?["Labels"]?[ContainerTakeover.label]?.string
        guard let target = product == .aviary ? image : former else {
            throw LauncherError(
                "no takeover has replaced the container \(name), so its old image is not "
                    + "known. Use --switch COMMAND")
        }
        guard old["HostConfig"]?["AutoRemove"] != .bool(true) else {
            throw LauncherError(
                "the container \(name) was started with --rm, so it could not come back after a "
                    + "failure. Use --switch COMMAND")
        }
        let changes = try engine.ask("GET", "/containers/\(old["Id"]?.string ?? name)/changes")
        guard ContainerFiles.outlive(old, changes: changes) else {
            throw LauncherError(
                "the container \(name) has no volume for its data, so that would be deleted with it. "
                    + "Use --switch COMMAND")
        }
        do { _ = try engine.ask("GET", "/images/\(target)/json") } catch {
            let remedy = ContainerTakeover.remedy(missing: target, isOurs: product == .aviary)
            throw LauncherError("\(error.description). \(remedy)")
        }
        return target
    }

    /// Returns what to type if the engine does not have an image.
    static func remedy(missing image: String, isOurs: Bool) -> String {
        let name = ShellWord.quoted(image)
        // No registry has an image of Aviary, except one to which a user has pushed it.
        guard isOurs, !image.contains("/") else { return "Type on its host: docker pull \(name)" }
        return
            "Build the image in a checkout of Aviary: docker build -f docker/Dockerfile -t \(name) .\n"
            + "To copy it to another host: docker save \(name) | ssh HOST docker load"
    }

    /// Returns what the operator must change so that compose does not start the old image again.
    func notes(for product: ServerProduct, image: String) throws(LauncherError) -> [String] {
        let old = try shown()
        return ContainerTakeover.notes(
            on: old["Config"]?["Labels"] ?? .null, image: try target(old, product, image))
    }

    static func notes(on labels: JSONValue, image: String) -> [String] {
        guard let file = labels["com.docker.compose.project.config_files"]?.string,
            let service = labels["com.docker.compose.service"]?.string
        else { return [] }
        return [
            "'docker compose up' would bring the old image back. In \(file), write for the service "
                + "\(service): image: \(image)"
        ]
    }

    /// Starts a container of the other product in place of this one.
    ///
    /// If that fails, or the new server does not answer at `place`, the old container runs again.
    func replace(
        by product: ServerProduct, image: String, at place: ProbeAddress
    ) throws(LauncherError) {
        let old = try engine.ask("GET", "/containers/\(name)/json")
        let target = try target(old, product, image)
        let defaults = try engine.ask("GET", "/images/\(old["Image"]?.string ?? "")/json")
        let new = ContainerTakeover.description(
            old, defaults["Config"] ?? .null, image: target, isWayBack: product == .apache)
        // The name comes first: the next takeover finds the container by it if this one is killed.
        try engine.ask("POST", "/containers/\(name)/rename?name=\(aside)")
        do {
            try engine.ask("POST", "/containers/\(aside)/stop?t=15")
            try engine.ask("POST", "/containers/create?name=\(name)", new.body)
            for (network, endpoint) in new.networks {
                let container = JSONValue.Field("Container", .string(name))
                try engine.ask(
                    "POST", "/networks/\(network)/connect",
                    .object([container, JSONValue.Field("EndpointConfig", endpoint)]))
            }
            // After a restart of the engine, the old one must not use the data, too.
            if ContainerTakeover.restartPolicy(of: old) != nil {
                try setRestartPolicy(.fields(["Name": .string("no")]), of: aside)
            }
            try engine.ask("POST", "/containers/\(name)/start")
            try awaitAnswer(place)
        } catch {
            let failure = error.description
            do { try bringBack(aside, old["HostConfig"]?["RestartPolicy"]) } catch {
                throw LauncherError(
                    "\(failure). The old container does not run either: \(error.description). "
                        + "'docker ps --all' lists it as \(name) or \(aside)")
            }
            throw LauncherError("\(failure). The old container was started again")
        }
        // Its volumes stay, and belong to the new container.
        _ = try? engine.ask("DELETE", "/containers/\(aside)")
    }

    private func setRestartPolicy(
        _ policy: JSONValue, of container: String
    ) throws(LauncherError) {
        try engine.ask(
            "POST", "/containers/\(container)/update",
            .fields(["RestartPolicy": policy]))
    }

    /// Waits until the new server answers; throws if it ends before.
    private func awaitAnswer(_ place: ProbeAddress) throws(LauncherError) {
        for _ in Attempts(seconds: 30, pause: 50) {
            if ProbeAddress.ask("ruok", [place])[0] != nil { return }
            let shown = try engine.ask("GET", "/containers/\(name)/json")
            let hasEnded = shown["State"]?["Running"] == .bool(false)
            guard !hasEnded, shown["RestartCount"]?.integer ?? 0 == 0 else {
                let code = shown["State"]?["ExitCode"]?.integer ?? 0
                throw LauncherError("the new server has exited with code \(code)")
            }
        }
        throw LauncherError("the new server does not answer")
    }

    private func bringBack(_ aside: String, _ policy: JSONValue?) throws(LauncherError) {
        // There may be no new container. If one stays, the rename fails.
        _ = try? engine.ask("DELETE", "/containers/\(name)?force=1")
        if let policy { try setRestartPolicy(policy, of: aside) }
        try engine.ask("POST", "/containers/\(aside)/rename?name=\(name)")
        try engine.ask("POST", "/containers/\(name)/start")
    }

    /// A new container, as the engine's interface wants it.
    struct Description {
        var body: JSONValue
        /// The networks that the container joins after its creation.
        ///
        /// Older engines create it with one network only.
        var networks: [(name: String, endpoint: JSONValue)]
    }

    /// Describes a container with another image that is otherwise like the old one.
    ///
    /// `defaults` are the settings of the old image. What the user has not changed comes from the
    /// new image.
    static func description(
        _ old: JSONValue, _ defaults: JSONValue, image: String, isWayBack: Bool
    ) -> Description {
        var config = old["Config"] ?? .object([])
        let programs = ["Cmd", "Entrypoint", "Healthcheck", "Shell", "StopSignal"]
        for name in programs + ["User", "WorkingDir"] where config[name] == defaults[name] {
            config = config.setting(name, nil)
        }
        // The files belong to the old image's user. The other image may not know its name.
        if let user = defaults["User"]?.string, config["User"] == nil, !isWayBack,
            user.first?.isNumber ?? false
        {
            config = config.setting("User", .string(user))
        }
        let known = defaults["Env"]?.elements ?? []
        let variables = (config["Env"]?.elements ?? []).filter { !known.contains($0) }
        config = config.setting("Env", .list(variables))
        let inherited = defaults["Labels"]?.fields ?? []
        var labels = (config["Labels"]?.fields ?? []).filter { !inherited.contains($0) }
        // A newer image of Aviary does not change the way back.
        let former = labels.first { $0.name == label }?.value ?? config["Image"]
        labels.removeAll { $0.name == label }
        if !isWayBack { labels.append(JSONValue.Field(label, former ?? .string(""))) }
        config = config.setting("Labels", .object(labels)).setting("Image", .string(image))
        config = config.setting("Volumes", nil)
        let host = withSources(old["HostConfig"] ?? .object([]), old)
        let mode = host["NetworkMode"]?.string ?? "default"
        let isGenerated = old["Id"]?.string?.hasPrefix(config["Hostname"]?.string ?? "-") ?? false
        let shares = mode == "host" || mode.hasPrefix("container:")
        // On the engine's own network, containers have no names.
        let isPlain = ["default", "bridge", "none"].contains(mode)
        if isGenerated || shares { config = config.setting("Hostname", nil) }
        if shares { config = config.setting("ExposedPorts", nil) }
        // On the way back, the other volumes are those that Aviary's image had of its own.
        let mounts = isWayBack ? host["Binds"] : binds(old, host)
        var networks =
            shares ? [] : endpoints(old).filter { !["bridge", "none"].contains($0.name) }
        var body = config.setting("HostConfig", host.setting("Binds", mounts))
        if !isPlain,
            let place = networks.firstIndex(where: { $0.name == mode }) ?? networks.indices.first
        {
            let first = networks.remove(at: place)
            let all = JSONValue.object([JSONValue.Field(first.name, first.endpoint)])
            body = body.setting(
                "NetworkingConfig", .fields(["EndpointsConfig": all]))
        }
        return Description(body: body, networks: networks)
    }

    /// The networks of a container, without what the engine chooses anew.
    private static func endpoints(_ old: JSONValue) -> [(name: String, endpoint: JSONValue)] {
        let id = old["Id"]?.string ?? ""
        return (old["NetworkSettings"]?["Networks"]?.fields ?? []).map { network in
            let kept = ["IPAMConfig", "Links", "DriverOpts"].compactMap { name in
                network.value[name].map { JSONValue.Field(name, $0) }
            }
            // The engine adds the short id as an alias itself.
            let aliases = (network.value["Aliases"]?.elements ?? []).filter {
                !id.hasPrefix($0.string ?? "-")
            }
            return (network.name, .object(kept + [JSONValue.Field("Aliases", .list(aliases))]))
        }
    }

    /// Names the old volume in each mount without a source, for which the engine would make a new one.
    private static func withSources(_ host: JSONValue, _ old: JSONValue) -> JSONValue {
        guard let mounts = host["Mounts"]?.elements, !mounts.isEmpty else { return host }
        let named = mounts.map { mount -> JSONValue in
            guard mount["Type"]?.string == "volume", (mount["Source"]?.string ?? "").isEmpty
            else { return mount }
            let used = old["Mounts"]?.elements.first { $0["Destination"] == mount["Target"] }
            return mount.setting("Source", used?["Name"])
        }
        return host.setting("Mounts", .list(named))
    }

    /// The mounts by path, with the volumes that the engine has made for the old container.
    private static func binds(_ old: JSONValue, _ host: JSONValue) -> JSONValue {
        let named = host["Binds"]?.elements ?? []
        var targets = named.compactMap { bind in
            bind.string?.split(separator: ":").dropFirst().first.map(String.init)
        }
        targets += (host["Mounts"]?.elements ?? []).compactMap { $0["Target"]?.string }
        let volumes = (old["Mounts"]?.elements ?? []).compactMap { mount -> JSONValue? in
            guard mount["Type"]?.string == "volume", let name = mount["Name"]?.string,
                let target = mount["Destination"]?.string, !targets.contains(target)
            else { return nil }
            return .string("\(name):\(target)")
        }
        return .list(named + volumes)
    }
}
