import AviaryRecords
import Messages
import Runtimes
import ServerCore
import ServerDriver
import ServerHosts
import Storage
import SystemCalls

/// The rare work of a running pod: its Secrets, the backup's metrics, stranded pods, and warnings.
final class PodUpkeep {
    private static let seconds = 5.0
    /// The API server restarts now and then, so only a longer failure is a warning.
    private static let patience = 20.0
    private static let backupLagMax: Int64 = 120_000

    private let context: PodContext
    private let access: PodAccess
    private let secret: PodSecret?
    /// The administrator's `user:password` with which the server has started.
    private let credential: String
    private var next = 0.0
    private var failingSince: Double?
    private var stranded = StrandedPods()
    /// The domain that the kubelet has given this pod; nil with a DNS configuration of the user.
    private let clusterDomain = (try? LauncherFile.text("/etc/resolv.conf"))?.split(
        whereSeparator: \.isWhitespace
    ).first { $0.hasPrefix("svc.") }?.dropFirst(4)

    private var pod: Pod { context.pod }

    init(_ context: PodContext, _ access: PodAccess, _ secret: PodSecret?, credential: String) {
        (self.context, self.access, self.credential) = (context, access, credential)
        self.secret = secret
    }

    /// Does the work if it is due, or if the pod's server has just stopped.
    func pass(_ hold: PodHold?, isLast: Bool = false) async {
        let (now, cluster) = (context.thread.now, context.watch.state)
        if !isLast {
            access.pass()
            await secret?.pass()
        }
        guard now >= next || isLast else { return }
        next = now + PodUpkeep.seconds
        let wishes = cluster.set?.wishes ?? [:]
        if cluster.isCurrent, wishes["own-password"] == nil,
            await pod.putBack(credential, context.api)
        {
            context.events.step(
                "Restored",
                "\(pod.name) has put the password back into the Secret \(pod.secretName)")
        }
        guard !isLast else { return }
        context.control.allowSearch(milliseconds: cluster.searchMilliseconds)
        await replaceStranded(now: now)
        var warnings = cluster.set == nil ? [] : backupWarnings(service: wishes["backup"])
        failingSince = cluster.isCurrent ? nil : failingSince ?? now
        if now - (failingSince ?? now) >= PodUpkeep.patience {
            warnings.append(
                "the members do not follow the replicas, so do not scale down: \(cluster.problem ?? "the API server is silent")"
            )
        }
        if let mounted = try? pod.mountedCredential(), mounted != credential {
            warnings.append(
                "the administrator's password has changed, and servers read it at their start: "
                    + "\(pod.kubectl) rollout restart statefulset/\(pod.set)")
        }
        if let real = clusterDomain, let domain = pod.domain,
            real.split(separator: ".") != domain.split(separator: ".")
        {
            warnings.append(
                "clusterDomain is \(domain), but the cluster has \(real): the backup cannot find the servers"
            )
        }
        if let source = wishes["restore-from"], let record = cluster.record, record.members != nil,
            record.restoredFrom != source
        {
            warnings.append(
                "restore.from has no effect, because the ensemble exists already. Remove the value. "
                    + "To replace the data: uninstall, delete the claims, and install again")
        }
        warnings += [access.warning, secret?.warning].compactMap(\.self)
        for text in warnings { context.events.state(.warning, "Trouble", "\(pod.name): \(text)") }
        if let hold, case .quorum = hold { warnings.append(hold.text(about: pod, cluster.set)) }
        context.control.warn(warnings)
        // Helm does not print the notes of a sub-chart.
        if let ignored = wishes["ignored"], context.control.standing()?.isLeader == true {
            context.events.state(.warning, "IgnoredValues", ignored, every: 3000)
        }
    }

    private func replaceStranded(now: Double) async {
        for id in stranded.suspects(in: context.watch.state, now: now) where id != pod.id {
            let name = pod.name(of: id)
            do throws(LauncherError) {
                let object = try await context.api.get(.pods, name)
                guard let set = context.watch.state.set, StrandedPods.isStranded(object, in: set)
                else { continue }
                guard try await context.api.delete(.pods, name, ifStill: object) else { continue }
                context.events.step(
                    "Replacing",
                    "\(name) is down with a withdrawn template, so \(pod.name) has deleted it")
            } catch {
                // The pod may not exist yet, and the Role of an earlier chart has no rights on pods.
                if error.description.contains("not found") { continue }
                context.events.state(
                    .warning, "Waiting",
                    "\(name) is down in a roll. If you have taken that roll back, delete the pod: \(error.description)"
                )
            }
        }
    }

    /// Fetches the backup's note in the background, and judges the last one.
    private func backupWarnings(service: String?) -> [String] {
        let path = context.volume.backupNotePath
        guard let service else {
            try? Files.removeFile(path)
            return []
        }
        let now = WallClock.milliseconds()
        guard let note = context.volume.backupNote else {
            // A backup that never starts is behind from now on.
            LauncherFile.writeNote(
                BackupNote(complete: now, tried: 0, hasPassed: true).text, to: path,
                POSIXFileSystem())
            return []
        }
        Task {
            let text = await HTTPSClient.plainText(
                "/" + BackupNote.fileName, host: service, port: 8080)
            if let new = text.flatMap(BackupNote.init) {
                LauncherFile.writeNote(new.text, to: path, POSIXFileSystem())
            }
        }
        let log = "\(pod.kubectl) logs deploy/\(service)"
        guard note.hasPassed else { return ["the trial restore of the backup has failed: \(log)"] }
        return now - note.complete > PodUpkeep.backupLagMax
            ? ["the backup is over two minutes behind, or does not run: \(log)"] : []
    }
}
