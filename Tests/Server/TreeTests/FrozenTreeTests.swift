import AviaryJute
import AviaryRecords
import Testing

@testable import Tree

@Suite struct FrozenTreeTests {
    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func `a frozen tree shows its first moment, whatever changes meanwhile`(seed: UInt64) throws {
        var leader = RandomLeader(seed: seed)
        let tree = DataTree(seed: seed)
        for _ in 0..<Int(seed * 10) { tree.apply(leader.next()) }
        let (znodes, digest) = (leader.model.znodes, tree.digest)
        let frozen = FrozenTree(tree)
        var writer = JuteWriter()
        while frozen.next(limitBytes: 1, into: &writer) == .more {
            for _ in 0..<seed % 8 { tree.apply(leader.next()) }
        }
        writer.writeString("/")
        let loaded = try DataTree(loading: writer.copyBytes())
        #expect(differences(loaded.dump(), znodes) == [])
        #expect(loaded.digest == digest)
        #expect(tree.frozen.isEmpty)
    }

    @Test func `a slice has little more than its limit`() {
        let tree = DataTree(seed: 1)
        for number in 1...Int64(1000) {
            tree.apply(transaction(number, create(Path(Array("/a\(number)".utf8)))))
        }
        let frozen = FrozenTree(tree)
        var writer = JuteWriter()
        #expect(frozen.next(limitBytes: 1000, into: &writer) == .more)
        #expect((500...1300).contains(writer.count))
    }

    @Test func `a reset abandons a frozen tree`() {
        let tree = DataTree(seed: 1)
        let frozen = FrozenTree(tree)
        tree.reset()
        var writer = JuteWriter()
        #expect(frozen.next(limitBytes: 1 << 20, into: &writer) == .abandoned)
    }
}
