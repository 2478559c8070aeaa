import AviaryClient
package import Configuration
package import Ensembles
package import Formats
package import Messages
package import Specs

/// A change of applications or revoked certificates, for people and programs.
package struct AccessAccount: Sendable {
    let report: AccessChange.Report
    /// The connected clients that are no application.
    let shutOut: [String]
    let gaps: [String]

    package var lines: [String] {
        func list(_ all: [String]) -> String {
            all.prefix(20).joined(separator: ", ")
                + (all.count > 20 ? " and \(all.count - 20) more" : "")
        }
        let parts =
            report.counts.filter { $0.value > 0 }.sorted { $0.key < $1.key }.map {
                "\($1) of \($0)"
            }
            + (report.otherCount > 0 ? ["\(report.otherCount) for paths and quotas"] : [])
        return [
            "Znodes that change: \(parts.isEmpty ? "none" : list(parts))",
            "Clients that are shut out: \(shutOut.isEmpty ? "none" : list(shutOut))",
        ]
            + (report.unowned.isEmpty
                ? [] : ["Without an owner, and open to all applications: \(list(report.unowned))"])
            + report.harms.prefix(20).map { "Warning: " + $0 } + gaps
    }

    package var json: JSONValue {
        .fields([
            "znodes": .integer(report.total), "shutOut": .list(shutOut.map(JSONValue.string)),
            "unowned": .list(report.unowned.map(JSONValue.string)),
            "warnings": .list(report.harms.map(JSONValue.string)),
        ])
    }
}

extension ManagedEnsemble {
    /// Gives the running servers these applications and the revoked certificates; nil if they have them.
    package func changeAccess(
        to wanted: Applications?, isPlan: Bool = false, seconds: Double,
        isInterrupted: @escaping () -> Bool = { false }
    ) async throws -> AccessAccount? {
        let revoked = state.revoked
        guard wanted != nil || !revoked.isEmpty else { return nil }
        let census = ClientCensus(of: spec, in: state)
        if census.hasOtherProgram, !isPlan, wanted ?? .off != .off || !revoked.isEmpty {
            throw LauncherError(
                "some servers run a program that knows neither applications nor revoked certificates, and they admit "
                    ++ "every client. Upgrade them: \(spec.upgrade)")
        }
        let access = EnsembleAccess(
            try ConnectString(of: spec.servers, in: spec), state.credential, of: folder)
        do {
            let report = try await AccessChange(
                access, isPlan: isPlan, seconds: seconds, isInterrupted: isInterrupted
            )
            .run(revoking: revoked) { _ in wanted }
            return report.hasChanges
                ? AccessAccount(
                    report: report, shutOut: census.strangers(to: wanted ?? .off), gaps: census.gaps
                ) : nil
        } catch let error as LauncherError where !isPlan {
            throw LauncherError(error.code, error.message ++ "\nTo continue: \(run: .apply)")
        }
    }
}

extension EnsembleSpec {
    /// The command that gives the servers another program.
    package var upgrade: Remedy {
        Remedy(.roll, [runtime == .docker ? "--image IMAGE" : "--binary PROGRAM"])
    }
}
