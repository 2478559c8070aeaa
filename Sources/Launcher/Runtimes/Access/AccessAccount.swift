import AviaryClient
package import Configuration
package import Ensembles
package import Formats
package import Messages
import ServerHosts
package import Specs

/// A change of applications or revoked certificates, for people and programs.
package struct AccessAccount: Sendable {
    package let report: AccessChange.Report
    /// The connected clients that are no application.
    package let shutOut: [String]
    let gaps: [String]

    package init(
        _ report: AccessChange.Report, _ census: ClientCensus? = nil, to wanted: Applications? = nil
    ) {
        self.report = report
        shutOut = census?.strangers(to: wanted ?? .off) ?? []
        gaps = census?.gaps ?? []
    }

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
            + (report.undoneCount > 0 ? ["\(report.undoneCount) back to their former ACLs"] : [])
        let warnings =
            report.harms.prefix(100).map { "Warning: " + $0 }
            + (report.harms.count > 100
                ? ["--json has \(report.harms.count - 100) more warnings"] : [])
        return [
            "Znodes that change: \(parts.isEmpty ? "none" : list(parts))",
            "Clients that are shut out: \(shutOut.isEmpty ? "none" : list(shutOut))",
        ]
            + (report.unowned.isEmpty
                ? [] : ["Without an owner, and open to all applications: \(list(report.unowned))"])
            + warnings + gaps
    }

    package var json: JSONValue {
        .fields([
            "znodes": .integer(report.total), "shutOut": .list(shutOut.map(JSONValue.string)),
            "unowned": .list(report.unowned.map(JSONValue.string)),
            "warnings": .list(report.harms.map(JSONValue.string)),
            "closed": .list(report.closed.map(JSONValue.string)),
        ])
    }
}

extension AccessChange.Report {
    /// A sentence about `closed`; nil if there is none.
    package var closure: String? {
        closed.isEmpty
            ? nil
            : "the ACLs of former applications still keep other clients from changing "
                + closed.prefix(20).joined(separator: ", ") + (closed.count > 20 ? " and more" : "")
                + caution
    }

    /// A further sentence if an undo would open more than was open.
    package var caution: String {
        lacksNotes
            ? ". Release 0.2 has kept no former ACLs, so an undo also opens the private znodes there"
            : ""
    }
}

extension ManagedEnsemble {
    private var access: EnsembleAccess {
        get throws {
            EnsembleAccess(
                try ConnectString(of: spec.servers, in: spec), state.credential, of: folder)
        }
    }

    /// Returns a report of the znodes that would stay closed with these applications.
    package func closedZnodes(with wanted: Applications, seconds: Double) async throws
        -> AccessChange.Report
    {
        try await AccessChange(access, isPlan: true, seconds: seconds).foresee(wanted)
    }

    /// Gives the running servers these applications and the revoked certificates; nil if they have them.
    package func changeAccess(
        to wanted: Applications?, isPlan: Bool = false, undoes: Bool = false,
        resume: Message = "\(run: .apply)", seconds: Double,
        isInterrupted: @escaping () -> Bool = { false }
    ) async throws -> AccessAccount? {
        let revoked = state.revoked
        guard wanted != nil || undoes || !revoked.isEmpty else { return nil }
        var census = ClientCensus(of: spec, in: state)
        if census.policies.contains(where: { $0.applications != wanted ?? $0.applications }) {
            census = ClientCensus(of: spec, in: state, withUses: true)
        }
        if wanted?.hasListsOrReaders == true, !census.knowsReaders, !isPlan {
            throw LauncherError(
                "some servers know neither lists of paths nor the key reads. "
                    ++ "Upgrade them: \(spec.upgrade)"
            )
        }
        if census.hasOtherProgram, !isPlan, wanted ?? .off != .off || !revoked.isEmpty {
            throw LauncherError(
                "some servers run a program that knows neither applications nor revoked certificates, and they admit "
                    ++ "every client. Upgrade them: \(spec.upgrade)")
        }
        let change = AccessChange(
            try access, isPlan: isPlan, seconds: seconds, isInterrupted: isInterrupted)
        change.undoes = undoes
        change.clients = census.clients
        do {
            let report = try await change.run(revoking: revoked) { _ in wanted }
            return report.hasChanges ? AccessAccount(report, census, to: wanted) : nil
        } catch let error as LauncherError where !isPlan {
            throw LauncherError(
                error.code,
                error.message ++ "\nTo continue: \(resume)")
        }
    }
}

extension EnsembleSpec {
    /// Whether clients can show a certificate.
    package var hasClientTLS: Bool {
        tlsStage != .off
            || ServerFolder.all(of: self, in: "/dev/null").contains {
                $0.settings.tls.keyStore.location?.isEmpty == false
            }
    }

    /// The command that gives the servers another program.
    package var upgrade: Remedy {
        Remedy(.roll, [runtime == .docker ? "--image IMAGE" : "--binary PROGRAM"])
    }
}
