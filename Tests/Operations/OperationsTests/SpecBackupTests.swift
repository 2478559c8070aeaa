// How the doctor judges the backup of a spec, and which backup of a folder a restore reads.

import Ensembles
import Messages
import Testing

@testable import EnsembleDoctor
@testable import EnsembleRecovery

/// Returns the finding about a backup that is `lag` seconds behind; nil if there is none.
private func finding(lag: Int64? = 0, _ change: (inout SpecBackupFacts) -> Void) -> Finding? {
    var report = BackupReport(folder: "/b", at: 1_000_000)
    (report.isRunning, report.complete) = (true, lag.map { 1_000_000 - $0 * 1000 })
    var facts = SpecBackupFacts(report: report, folder: EnsembleFolder("orders", home: "/h"))
    change(&facts)
    return Doctor.examine(backup: facts).first
}

@Test func `a backup of the spec that does not run is an error`() {
    #expect(finding { _ in } == nil)
    #expect(finding { $0.report.isRunning = false }?.severity == .error)
    #expect(finding { ($0.report.isRunning, $0.isExcused) = (false, true) }?.severity == .warning)
    let alone = finding { ($0.report.isRunning, $0.hasSupervisor) = (false, false) }
    #expect(alone?.remedy.plainText == "aviary up --detach --ensemble orders")
}

@Test func `a backup that starts or copies is no error`() {
    #expect(finding(lag: nil) { _ in } == nil)
    #expect(finding(lag: 30) { _ in }?.severity == .warning)
    #expect(finding(lag: 600) { $0.report.isCopying = true }?.severity == .warning)
}

@Test func `a backup that runs and stores nothing is an error`() {
    #expect(finding(lag: 1) { $0.report.hasCommandFailed = true }?.severity == .warning)
    #expect(finding(lag: 30) { $0.report.hasCommandFailed = true }?.severity == .error)
    #expect(finding(lag: 600) { _ in }?.severity == .error)
}

@Test func `a backup on another machine is an error only without its supervisor`() {
    #expect(finding { $0.report.elsewhere = "standby" } == nil)
    for hasSupervisor in [true, false] {
        let found = finding(lag: nil) {
            ($0.report.elsewhere, $0.report.isRunning) = ("standby", false)
            $0.hasSupervisor = hasSupervisor
        }
        #expect(found?.severity == (hasSupervisor ? .warning : .error))
    }
}

@Test func `a restore passes over an empty backup, and asks if a young one has znodes`() {
    func choice(_ present: MeantBackup.Present, isNamed: Bool = false, allows: Bool = false)
        -> MeantBackup.Choice
    {
        MeantBackup(
            folder: "/b", moment: nil, isNamed: isNamed, allowsOtherEnsemble: allows,
            output: RecoveryOutput(show: { _ in }, note: { _ in }, reading: { $0 })
        ).choice(for: present)
    }
    #expect(choice(.empty) == .earlier && choice(.empty, isNamed: true) == .earlier)
    #expect(choice(.young) == .ask && choice(.young, isNamed: true) == .present)
    #expect(choice(.young, allows: true) == .earlier && choice(.usual, allows: true) == .present)
    #expect(choice(.foreign) == .earlierOfEnsemble && choice(.foreign, allows: true) == .present)
}
