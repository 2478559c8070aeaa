import AviaryJute
import AviaryRecords
import Testing

@testable import Tree

/// The tree names znodes that have become too large for an answer, before a client reads them.
@Suite struct LargeZnodesTests {
    private func create(_ path: Path, _ data: [UInt8] = [], in tree: DataTree) {
        let stat = StatPersisted()
        let bytes = path.bytes.rawSpan
        guard let parent = tree.findParent(of: bytes) else { return }
        tree.addZnode(
            bytes, parent: parent, data: data.rawSpan, aclSlot: ACLTable.open, stat: stat)
    }

    @Test func `a list is named with its size, and again when it has grown`() throws {
        let tree = DataTree(seed: 1, largeSize: 20_000)
        create("/jobs", in: tree)
        var counts: [Int] = []
        for number in 0..<3000 {
            create(Path("/jobs/\(String(repeating: "n", count: number % 50))\(number)"), in: tree)
            guard tree.hasLargeZnodes else { continue }
            let found = try #require(tree.takeLargeZnodes().first)
            let index = try #require(tree.find(Path("/jobs")))
            var list = JuteWriter()
            tree.writeChildren(of: index, to: &list)
            #expect(found.path == "/jobs" && found.listSize == list.count)
            counts.append(found.childCount)
        }
        #expect(counts == [768, 1024, 2048])
    }

    @Test func `large data is named when it is created and when it is replaced`() throws {
        let tree = DataTree(seed: 1, largeSize: 1000)
        create("/a", Array(repeating: 1, count: 995), in: tree)
        #expect(!tree.hasLargeZnodes)
        create("/b", Array(repeating: 1, count: 996), in: tree)
        let index = try #require(tree.find(Path("/a")))
        let data = [UInt8](repeating: 1, count: 2000)
        for _ in 0..<3 {
            tree.replaceData(of: index, with: data.rawSpan, stat: tree.persistedStat(of: index))
        }
        #expect(tree.takeLargeZnodes().map(\.path) == ["/b", "/a"])
        #expect(!tree.hasLargeZnodes)
    }

    @Test func `a list is looked at seldom`() {
        var large = LargeZnodes()
        let looks = stride(from: 256, through: 1 << 20, by: 256).count {
            large.isDue(.root, childCount: $0)
        }
        // Four times until its length has doubled.
        #expect(looks == 8 + 4 * 9)
        // A queue that always has about the same length.
        let isDue = (0..<10).map { _ in large.isDue(.root, childCount: 4096) }
        #expect(isDue == [true] + Array(repeating: false, count: 9))
    }
}
