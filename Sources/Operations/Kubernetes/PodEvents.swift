import AviaryRecords
import Formats
import ServerCore
import ServerDriver
import SystemCalls

/// Tells what a pod does, in its log and as events of the StatefulSet.
final class PodEvents {

    private let pod: Pod
    private let api: KubernetesAPI
    private let watch: ClusterWatch
    private let log: ServerLog
    /// Until when each text is not told again.
    private var told: [String: Double] = [:]
    /// The request of the last event; the next one waits for it, so that they keep their order.
    private var sending: Task<Void, Never>?

    init(_ pod: Pod, _ api: KubernetesAPI, _ watch: ClusterWatch, _ options: LogOptions) {
        (self.pod, self.api, self.watch) = (pod, api, watch)
        log = ServerLog(name: "kubernetes", options)
    }

    /// Tells a step; `reason` is one word.
    func step(_ reason: String, _ text: String) {
        told = [:]
        tell(.info, reason, text)
    }

    /// Tells a state that lasts, unless it was told a short time ago.
    func state(_ level: LogLevel, _ reason: String, _ text: String, every seconds: Double = 300) {
        let now = MonotonicClock.seconds()
        told = told.filter { now < $0.value }
        guard told[text] == nil else { return }
        told[text] = now + seconds
        tell(level, reason, text)
    }

    private func tell(_ level: LogLevel, _ reason: String, _ text: String) {
        log.write(level, text)
        let state = watch.state
        guard state.isCurrent, let uid = state.set?.uid else { return }
        let (date, clock) = CalendarDate.parts(milliseconds: WallClock.milliseconds())
        let time = JSONValue.string("\(date)T\(clock)Z")
        let event = JSONValue.fields([
            "metadata": .fields(["generateName": .string(pod.set + ".")]),
            "involvedObject": .fields([
                "apiVersion": .string("apps/v1"), "kind": .string("StatefulSet"),
                "namespace": .string(api.namespace), "name": .string(pod.set), "uid": .string(uid),
            ]),
            "type": .string(level == .info ? "Normal" : "Warning"), "reason": .string(reason),
            "message": .string(text), "source": .fields(["component": .string(pod.name)]),
            "firstTimestamp": time, "lastTimestamp": time, "count": .integer(1),
        ])
        sending = Task { [api, earlier = sending] in
            await earlier?.value
            // The log has the same line.
            try? await api.create(.events, event)
        }
    }
}
