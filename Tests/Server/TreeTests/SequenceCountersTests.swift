import AviaryRecords
import Testing

@testable import Tree

/// The tree knows the znodes whose sequence counter is near its end.
struct SequenceCountersTests {
    @Test func `a counter is news when it becomes high, and at its end`() throws {
        let tree = DataTree(seed: 1)
        var stat = StatPersisted()
        stat.cversion = SequenceCounters.high - 1
        try tree.insertLoaded(path: "/a" as Path, data: nil, aclIndex: -1, stat: stat)
        let index = try #require(tree.find("/a" as Path))
        #expect(tree.highCounters.isEmpty)
        var news: [Bool] = []
        for counter in [SequenceCounters.high, SequenceCounters.high + 1, .max] {
            stat.cversion = counter
            tree.replaceStat(of: index, with: stat)
            news.append(tree.takeCounterNews())
        }
        #expect(news == [true, false, true])
        #expect(tree.highCounters.map(\.isUsedUp) == [true])
        tree.removeSubtree(index)
        #expect(tree.highCounters.isEmpty)
    }
}
