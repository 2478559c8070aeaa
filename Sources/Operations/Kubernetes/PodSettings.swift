import ContainerImage
import Messages
import ServerCore
import ServerDriver
import Synchronization
import SystemCalls

/// Gives the running server the live keys that the chart keeps in a ConfigMap.
///
/// The ConfigMap is also the pod's `envFrom`, so a start needs no API server.
final class PodSettings {
    private final class Answer: Sendable {
        let refusal = Mutex<String??>(nil)
    }

    /// The variable of the ConfigMap that names its others.
    private static let listName = "AVIARY_POD_SETTINGS"

    private let context: PodContext
    private let arguments: [String]
    /// The variables that the pod adds, and without a value those that the ConfigMap had at the start.
    private var base: [String: String?]
    private var offered: [String: String] = [:]
    private let answer = Answer()

    /// Returns nil if the pod has no such ConfigMap.
    init?(_ context: PodContext, arguments: [String], variables: [String: String]) {
        guard let list = ProcessEnvironment[PodSettings.listName] else { return nil }
        (self.context, self.arguments, base) = (context, arguments, variables)
        for name in list.split(separator: " ").map(String.init) + [PodSettings.listName] {
            offered[name] = ProcessEnvironment[name]
            base.updateValue(nil, forKey: name)
        }
        context.watch.followSettings()
    }

    func pass() {
        if let refusal = answer.refusal.withLock({ $0.take() }) { tell(refusal) }
        guard let wanted = context.watch.state.settings, wanted != offered,
            context.control.standing() != nil
        else { return }
        offered = wanted
        var variables = base
        for (name, value) in wanted { variables[name] = value }
        do {
            guard let text = try Container.configuration(arguments, changing: variables) else {
                return tell("it has a zoo.cfg of its own")
            }
            context.control.reload(text) { [answer] refusal in
                answer.refusal.withLock { $0 = .some(refusal) }
            }
        } catch { tell(error.messages.map(\.plainText).joined(separator: "; ")) }
    }

    private func tell(_ refusal: String?) {
        let name = context.pod.name
        guard let refusal else {
            return context.events.step("Reloaded", "\(name) has new settings")
        }
        context.events.state(.warning, "NotReloaded", "\(name) keeps its settings: \(refusal)")
    }
}
