internal import Specs

/// The settings of a pod's server whose certificates come from the pods' own CA.
package enum PodTLS {
    /// The variable with the name of a `TLSStage`.
    package static let variable = "AVIARY_POD_TLS"
    /// The files that the pod's first process writes, on a volume in memory.
    package static let keyStore = "/run/aviary/tls/server.pem"
    package static let trustStore = "/run/aviary/tls/ca.pem"

    static func apply(_ name: String?, to settings: inout ContainerSettings) {
        guard let stage = name.flatMap(TLSStage.init(name:)), stage != .off else { return }
        for entry in stage.keys where !entry.key.hasPrefix("admin.") {
            settings.set(entry.key, entry.value, variable)
        }
        // The kubelet has no certificate for its probes.
        settings.set("admin.portUnification", "true", variable)
        // Other users of the cluster can create DNS names, so DNS must not identify a server.
        settings.set("ssl.quorum.allowReverseDnsLookup", "false", variable)
        for prefix in ["ssl.", "ssl.quorum."] {
            settings.set(prefix + "keyStore.location", keyStore, variable)
            settings.set(prefix + "trustStore.location", trustStore, variable)
        }
    }
}
