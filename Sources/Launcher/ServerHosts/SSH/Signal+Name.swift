// Signals by name, because their numbers differ between platforms.

import SystemCalls

extension Signal {
    private static let names: [Signal: String] = [
        .terminate: "TERM", .kill: "KILL", .stop: "STOP", .resume: "CONT", .probe: "NONE",
    ]

    /// The name of the signal; nil if the launcher does not send it.
    var name: String? { Signal.names[self] }

    init?(name: String) {
        guard let known = Signal.names.first(where: { $0.value == name }) else { return nil }
        self = known.key
    }
}
