import AviaryRecords
import Testing

@Test func `two restores from the same files have different epochs`() {
    // The last day of 2026, and a second later.
    let time: Int64 = 1_798_675_200_000
    let first = Epoch(restoringAfter: Epoch(7), at: time)
    let second = Epoch(restoringAfter: Epoch(7), at: time + 1000)
    #expect(first == Epoch(31_449_600) && second == first.next)
    // A wrong clock changes nothing for clients.
    #expect(Epoch(restoringAfter: second, at: 0) == Epoch(second.rawValue + 1000))
    #expect(Epoch(restoringAfter: Epoch(7), at: .max) == Epoch(1007))
    #expect(Epoch(ofClock: time) == first && Epoch(ofClock: .min) == .zero)
    #expect(Epoch(restoringAfter: Epoch(.max), at: time) == Epoch(.max))
}
