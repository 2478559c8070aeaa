import AviaryClient
import AviaryRecords
import Configuration
package import ContainerImage
import EnsembleRecovery
import Ensembles
import Messages
import Runtimes
import ServerDriver
import ServerProbes
import Storage
import Synchronization
import SystemCalls

/// What all parts of a pod's program use.
struct PodContext {
    let pod: Pod
    let api: KubernetesAPI
    let watch: ClusterWatch
    let events: PodEvents
    let volume: PodVolume
    let control: ServerControl
    let thread: OwnThread
    let ending = PodEnding()
}

/// The first process of a pod: it decides how the server starts (`PodStart`), and runs it beside a
/// `PodManager`.
package final class PodProgram {
    /// The seconds for which a pod with data waits for the API server, and any pod before it says why.
    private static let patience = 3.0

    private let context: PodContext
    private let arguments: [String]
    private let clientPort: Int
    private let certificates: PodCertificates?
    /// The last transaction of a copied volume; finding it reads the whole log.
    private var lastOfCopy: Zxid?
    private var nextRestore = 0.0
    private var pod: Pod { context.pod }

    /// Creates the program; `arguments` are those of `aviary entrypoint`.
    package init(_ pod: Pod, arguments: [String]) throws {
        guard pod.member(pod.id) != nil else {
            throw LauncherError(.wrong, "AVIARY_POD_ADDRESS must be SERVICE:2888:3888;2181")
        }
        let (plan, api, control) = (
            try Container.plan(arguments), try KubernetesAPI(), ServerControl()
        )
        let watch = ClusterWatch(pod, api) { control.addressChanged(of: $0) }
        context = PodContext(
            pod: pod, api: api, watch: watch, events: PodEvents(pod, api, watch, plan.logOptions),
            volume: PodVolume(plan), control: control, thread: OwnThread("pod"))
        (self.arguments, clientPort) = (arguments, plan.client.port)
        certificates = try PodCertificates(context)
    }

    /// Runs until the server ends, and returns its exit code; `show` gets the plan of its start.
    package func run(_ show: (ContainerPlan) -> Void) async throws -> Int32 {
        let ending = context.ending
        let signals = SignalSources.start([Signal.terminate, .interrupt].map(\.number)) { _ in
            ending.begin()
        }
        defer { for signal in signals { signal.cancel() } }
        context.control.objection = "it is starting"
        context.watch.followEnsemble()
        context.watch.followAddresses()
        return try await withTaskExecutorPreference(context.thread) {
            let isEnding = {
                if self.isDeleted { ending.begin() }
                return ending.hasBegun
            }
            guard let (variables, credential) = try await admission(unless: isEnding) else {
                return 0
            }
            let plan = try Container.prepare(arguments, subcommands: [], adding: variables)
            show(plan)
            let secret = plan.startedConfiguration.map { PodSecret(context, beside: $0) }
            await secret?.pass()
            let client = ProbeAddress(
                host: plan.client.host, port: plan.client.port,
                security: plan.access.security { credential.authentication })
            let leader = PodLeader(context, client: client, credential: credential)
            let manager = PodManager(
                context, leader,
                identity: variables[PodProgram.identityName]
                    ?? ProcessEnvironment[PodProgram.identityName])
            let settings = PodSettings(context, arguments: arguments, variables: variables)
            let upkeep = PodUpkeep(
                context, PodAccess(context, leader.access), secret,
                credential: credential.authentication)
            return try await serve(plan, manager, settings, upkeep, isEnding)
        }
    }

    /// Whether the API server shows this pod as terminating.
    ///
    /// The kernel drops a SIGTERM that comes before a container's first process has its handler. The
    /// address tells this pod from its predecessor.
    private var isDeleted: Bool {
        guard let own = context.watch.state.pods?[pod.id], own.isTerminating else { return false }
        let shown = NetworkAddress.resolve(own.address, 1).first?.host
        return NetworkAddress.resolve(OwnProcess.hostName, 1).contains { $0.host == shown }
    }

    private func serve(
        _ plan: ContainerPlan, _ manager: PodManager, _ settings: PodSettings?, _ upkeep: PodUpkeep,
        _ isEnding: () -> Bool
    ) async throws -> Int32 {
        guard case .serve(let path) = plan.action else { return 0 }
        let result = Mutex<Result<Int32, any Error>?>(nil)
        OwnThread("server").run { [control = context.control] in
            let code = Result { try Container.serve(plan, path, control: control) }
            result.withLock { $0 = code }
        }
        while true {
            let code = result.withLock { $0 }
            // A replace that empties the Secrets often restarts the pods too.
            await certificates?.pass(isLast: code != nil)
            await upkeep.pass(manager.hold, isLast: code != nil)
            if let code { return try code.get() }
            settings?.pass()
            await context.thread.sleep(milliseconds: await manager.pass(isTerminating: isEnding()))
        }
    }

    // MARK: Before the server starts

    private static let identityName = "ZOO_CFG_aviary_ensemble"

    /// Takes the steps of `PodStart`; returns the server's variables, or nil if the pod must end first.
    private func admission(
        unless isEnding: () -> Bool
    ) async throws -> ([String: String], OperatorCredential)? {
        let begun = context.thread.now
        while !isEnding() {
            let isPatient = context.thread.now - begun < PodProgram.patience
            var volume = try context.volume.facts()
            volume.lastOfCopy = lastOfCopy
            let cluster = context.watch.state
            let mounted = try pod.mountedCredential()
            var pause = 50
            do throws(LauncherError) {
                guard cluster.pods != nil && cluster.set != nil || !isPatient else {
                    await context.thread.sleep(milliseconds: 10)
                    continue
                }
                let former = volume.hasMembers ? nil : await formerEnsemble(cluster)
                let step = PodStart.decide(
                    pod, volume, cluster, former: former, isPatient: isPatient)
                if case .serve(let members, let identity, let isFounder) = step {
                    var text = mounted
                    if text == nil { text = try await pod.credential(context.api) }
                    let credential = OperatorCredential(authentication: text ?? "")
                    context.watch.resolve(volume.members ?? members)
                    try await certificates?.prepare(among: volume.members ?? members)
                    if !volume.hasData { try describing { try context.volume.forgetMembers() } }
                    return (variables(members, identity, isFounder, credential), credential)
                }
                try await perform(step, volume, cluster, isQuiet: isPatient)
                if !isPatient { pause = 250 }
            } catch {
                context.events.state(
                    .warning, "Waiting", "\(pod.name) cannot start yet: \(error.description)")
                pause = 1000
            }
            await context.thread.sleep(milliseconds: pause)
        }
        return nil
    }

    private func perform(
        _ step: PodStart, _ volume: VolumeFacts, _ cluster: ClusterState, isQuiet: Bool
    ) async throws(LauncherError) {
        switch step {
        case .serve: break
        case .wait(let reason):
            if !isQuiet { context.events.state(.warning, "Waiting", "\(pod.name) \(reason)") }
        case .reportEmpty:
            try await context.api.updateRecord(of: pod) { record in
                guard record.members == nil || pod.original(in: record.members) != nil else {
                    return
                }
                record.reports[pod.id] = .empty(token: volume.token)
            }
        case .reportCopy:
            let last = lastOfCopy ?? context.volume.directories.lastRecoverable(of: pod.id)
            lastOfCopy = last
            try await context.api.updateRecord(of: pod) { $0.reports[pod.id] = .copy(last: last) }
        case .found(let members, let founders):
            let identity =
                ProcessEnvironment[PodProgram.identityName] ?? "\(pod.set).\(randomWord())"
            var isFounded = false
            try await context.api.updateRecord(of: pod) { record in
                isFounded = record == cluster.record
                guard isFounded else { return }
                record = ClusterRecord(
                    members: members, identity: identity, founders: founders, isManaged: true)
            }
            guard isFounded else { return }
            context.events.step(
                "Founded", "Founded an ensemble of \(pod.names(of: members.members.map(\.id)))")
        case .restore(let source, let moment):
            guard context.thread.now >= nextRestore else { return }
            defer { nextRestore = context.thread.now + 15 }
            try await PodRestore(context, from: source, to: moment).perform(
                replacing: cluster.record)
        case .adopt(let members):
            try await context.api.updateRecord(of: pod) { $0.members = $0.members ?? members }
        case .switchHistory:
            let identity = cluster.record?.identity ?? ""
            let folder = try describing {
                try context.volume.switchHistory(to: identity, of: pod.id)
            }
            guard volume.hasData else { return }
            context.events.step(
                "Recovered", "\(pod.name) has moved its old data to the folder \(folder)")
        }
    }

    private func describing<Value>(_ work: () throws -> Value) throws(LauncherError) -> Value {
        do { return try work() } catch { throw LauncherError(String(describing: error)) }
    }

    private func variables(
        _ members: Membership?, _ identity: String?, _ isFounder: Bool,
        _ credential: OperatorCredential
    ) -> [String: String] {
        var variables = [
            "ZOO_MY_ID": pod.id.description, "AVIARY_JOIN": pod.line(of: pod.id),
            "ZOO_CFG_db_autocreate": String(isFounder),
            "ZOO_CFG_DigestAuthenticationProvider_superDigest": credential.digest,
        ]
        variables["ZOO_SERVERS"] = members?.lines.joined(separator: " ")
        variables[PodProgram.identityName] = identity
        return variables
    }

    /// Asks the pods of an earlier chart or release for their members; nil if none tells.
    private func formerEnsemble(_ cluster: ClusterState) async -> FormerEnsemble? {
        guard cluster.set?.isRolling == true, let record = cluster.record, record.members == nil
        else {
            return nil
        }
        let places = (cluster.pods ?? [:]).filter { $0.key != pod.id }
            .map { ProbeAddress(host: $0.value.address, port: clientPort) }
        let summaries = ProbeAddress.summaries(places)
        if summaries.contains(where: { $0.mode == "standalone" }) { return .standalone }
        let serving = zip(places, summaries).first { $1.mode != nil && !$1.isLeaderOfApache }
        guard let place = serving?.0 else { return nil }
        let client = ZooKeeperClient(
            ConnectString(servers: [ServerAddress(host: place.host, port: place.port)]),
            timeout: 6000)
        try? await client.waitUntilConnected(patience: .seconds(2))
        let isConnected = client.current.state == .connected
        let data = isConnected ? try? await client.getData("/zookeeper/config").data : nil
        await client.close()
        return Membership(lines: String(decoding: data ?? [], as: UTF8.self)).map {
            .members($0.members.count)
        }
    }
}
