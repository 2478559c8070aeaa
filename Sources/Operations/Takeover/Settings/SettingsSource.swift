// Tells whether Aviary would start from the settings of another server.

import Configuration
import ContainerImage
import ServerDriver
import Storage

/// The settings of a server.
enum SettingsSource {
    /// A zoo.cfg of this host, with the files that belong to it.
    case file(String)
    /// A container that would be started with these variables and arguments, and with these files on
    /// its volumes.
    case container(
        variables: [String: String], arguments: [String], hostName: String,
        files: ContainerFiles)

    /// What a server of Aviary would make of these settings.
    var verdict: SettingsVerdict {
        switch self {
        case .file(let path):
            let (refusal, notes) = ServerProgram.verdict(on: path)
            return SettingsVerdict(refusal: refusal, notes: notes)
        case .container(let variables, let arguments, let hostName, let files):
            let situation = ContainerSituation(
                variables: variables, arguments: arguments, hostName: hostName,
                read: { path in
                    ((try? AtomicFile.read(path, in: files)) ?? nil).map {
                        String(decoding: $0, as: UTF8.self)
                    }
                }, list: { _ in nil })
            let plan: ContainerPlan
            do { plan = try ContainerPlanner.plan(situation) } catch {
                return SettingsVerdict(refusal: error.messages.joined(separator: "\n").plainText)
            }
            guard let path = plan.startedConfiguration else { return SettingsVerdict() }
            for file in plan.files { files.add(file.text, at: file.path) }
            var all = variables.merging(plan.variables) { $1 }
            all["HOSTNAME"] = all["HOSTNAME"] ?? hostName
            // The old image sets these, so they need no note.
            for name in ServerEnvironment(variables: all).withoutEffect { all[name] = nil }
            let (refusal, notes) = ServerProgram.verdict(
                on: path, in: files, variables: all)
            return SettingsVerdict(refusal: refusal, notes: notes)
        }
    }
}

/// What Aviary makes of the settings.
struct SettingsVerdict: Equatable, Sendable {
    /// Why no server would start; nil if one would.
    var refusal: String?
    /// The settings without effect, each with the reason.
    var notes: [String] = []
}
