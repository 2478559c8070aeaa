package import EnsemblePlan
package import ServerProbes

extension ObservedServer.Mode {
    /// Reads the mode from a server's answer; nil if it does not serve clients, or runs standalone.
    package init?(_ summary: ServerSummary) {
        guard let mode = summary.mode else { return nil }
        self.init(rawValue: mode)
    }
}
