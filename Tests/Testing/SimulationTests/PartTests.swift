import Testing

struct PartTests {
    @Test func `ten tenths contain every element exactly once`() {
        let tenths = (1...10).flatMap { Part.of(1...48, few: 3, "\($0)/10") }
        #expect(tenths.sorted() == Array(1...48))
        #expect(Part.of(1...48, few: 3, "all") == Array(1...48))
        #expect(Part.of(1...48, few: 3, "quick") == [1, 2, 3])
        #expect(Part.of(1...48, few: 3, "11/10") == [1, 2, 3])
    }
}
