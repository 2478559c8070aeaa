// A certificate from a wrong clock would take the place of a valid one on all servers at once.

import AviaryRecords
import Certificates
import Messages
import ServerHosts

extension CertificateKeeper {
    /// Half of the time by which certificates are backdated, in seconds.
    private static let differenceMax = 1800.0

    /// Throws if most hosts have another time than this machine, or if the CA has not begun by its clock.
    package func requireRightClock(for record: AuthorityRecord?) throws {
        let clocks = try RecordHost.all(in: folder).compactMap(\.remote.clock?.ahead)
        let far = clocks.filter { abs($0) > Self.differenceMax }
        if far.count * 2 > clocks.count, let minutes = Int(exactly: (far[0] / 60).rounded()) {
            throw LauncherError(
                "the clock of this machine is \(abs(minutes)) minutes \(minutes < 0 ? "ahead of" : "behind") "
                    + "those of the hosts, so aviary issues no certificate. Correct the clock")
        }
        guard let record, let start = CertificateFacts(pem: record.newest.own.certificate)?.start,
            now < start
        else { return }
        let parts = CalendarDate.parts(milliseconds: start * 1000)
        throw LauncherError(
            "the CA is valid only from \(parts.date) \(parts.clock) UTC, so aviary issues no "
                ++ "certificate. Correct the clock. If it is right, make a new CA: \(run: .tlsReplaceCA) && "
                ++ "\(run: .tlsReplaceCA, "--finish")")
    }
}
