// The epochs of restores that are ahead of the clock.

import AviaryRecords
import Ensembles
import Foundation
import Messages
import Testing

@testable import EnsembleRecovery

@Test func `a home remembers restores until the clock has passed their epochs`() throws {
    let home = EnsembleHome(NSTemporaryDirectory() + "aviary-home-\(UInt64.random(in: 0 ... .max))")
    defer { try? FileManager.default.removeItem(atPath: home.path) }
    func at(_ second: Int64) -> RestoredEpochs {
        RestoredEpochs(in: home, at: (1_767_225_600 + second) * 1000)
    }
    // The clock knows the first one. The second one comes from a wrong clock.
    try at(50_000).remember(Epoch(50_000))
    #expect(throws: LauncherError.self) { try at(50_000).remember(Epoch(900_000_000)) }
    #expect(at(50_000).latest == .zero && !FileManager.default.fileExists(atPath: home.path))
    for epoch in [Epoch(52_000), Epoch(51_000)] { try at(50_000).remember(epoch) }
    #expect(at(50_001).latest == Epoch(52_000) && at(52_999).latest == Epoch(52_000))
    #expect(at(53_000).latest == .zero && home.names.isEmpty)
}
