import EnsembleDoctor
import Messages

// Checks the dates of certificates before a change.

extension ChangeOptions {
    /// Warns about certificates near their end, before a change of servers on this machine.
    ///
    /// Refuses the change if one between the servers has expired: a restarted server could not join.
    func checkCertificates(of source: DesiredStateSource) throws {
        let (texts, hasExpired) = Doctor.examineCertificates(
            of: source.wanted, in: ensemble.place.home.folder(source.name))
        for text in texts { Program.note("warning: \(text)") }
        guard hasExpired, !acceptOutage else { return }
        throw LauncherError(
            "nothing was changed: a server that starts with an expired certificate cannot join the "
                + "others. Renew the file and type the command again, or add --accept-outage")
    }
}
