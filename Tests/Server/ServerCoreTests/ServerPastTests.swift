// The last hour of a server, and the figures of the console's overview.

import AviaryJute
import AviaryRecords
import Formats
import Testing

@testable import ServerCore

@Test func `the past has one hour of rates, and none across a reset`() {
    var past = ServerPast(), glance = ServerGlance(id: ServerID(1))
    for step in Int64(1)...2000 {
        glance.received = step == 2000 ? 0 : step * 50
        past.add(glance, memory: nil, absent: [], at: step * 5000)
    }
    let all = past.json(within: .max, at: 2000 * 5000).elements
    let loads = all.map { $0["load"] ?? JSONValue.null }
    #expect(loads == Array(repeating: JSONValue.decimal(10), count: 719) + [JSONValue.null])
}

@Test func `the overview finds the backup and the fuller disk by their names`() {
    let found = OverviewFigure.all(in: [
        MetricSample("disk_free_bytes", label: "dataDir", .gauge(3)),
        MetricSample("disk_free_bytes", label: "dataLogDir", .gauge(9)),
        MetricSample("backup_lag_seconds", .decimal("1.5")),
        MetricSample("backup_trial_ok", .gauge(0)), MetricSample("uptime", .gauge(1)),
    ])
    #expect(found == [.diskFree: 3, .backupLagSeconds: 1.5, .backupTrialOk: 0])
}
