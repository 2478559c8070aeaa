import AviaryJute
import AviaryRecords
import Testing

@testable import Tree

struct TreeWalkTests {
    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func `a walk visits each znode that stays once, whatever changes meanwhile`(seed: UInt64) {
        var leader = RandomLeader(seed: seed)
        let tree = DataTree(seed: seed)
        for _ in 0..<300 { tree.apply(leader.next()) }
        let before = tree.dump()
        let walk = TreeWalk(tree)
        var counts: [Path: Int] = [:]
        while walk.next(
            countMax: 3, canList: { _ in true }, { counts[tree.path(of: $0), default: 0] += 1 })
        {
            tree.apply(leader.next())
        }
        walk.end()
        let after = tree.dump()
        // A znode that was deleted and created again has another czxid.
        let stayed = before.filter { after[$0.key]?.stat.czxid == $0.value.stat.czxid }
        for path in stayed.keys { #expect(counts[path] == 1, "\(path)") }
        #expect(tree.cursors.isEmpty)
    }

    /// A tree with these znodes.
    private func tree(_ paths: [Path]) -> DataTree {
        let tree = DataTree(seed: 1)
        for (place, path) in paths.enumerated() {
            tree.apply(transaction(Int64(place) + 1, create(path, cversion: -1)))
        }
        return tree
    }

    @Test func `a walk leaves a subtree when it may not be listed any more`() throws {
        let tree = tree(["/z", "/a", "/a/b", "/a/b/c", "/a/b/d"])
        let closed = try #require(tree.find("/a"))
        var isOpen = true
        var seen: [Path] = []
        let walk = TreeWalk(tree)
        func next(_ countMax: Int) -> Bool {
            walk.next(countMax: countMax, canList: { isOpen || $0 != closed }) {
                seen.append(tree.path(of: $0))
            }
        }
        while seen.last != "/a/b" { #expect(next(1)) }
        isOpen = false
        #expect(!next(100))
        #expect(seen.prefix(4) == ["/", "/a", "/a/b", "/z"])
        #expect(!seen.contains { $0.isWithin("/a/b") && $0 != "/a/b" })
        walk.end()
    }

    @Test func `the children of a znode are visited in slices, and nothing after them`() throws {
        let tree = tree(["/z", "/a", "/a/1", "/a/1/x", "/a/2", "/a/3", "/y"])
        for isLastDeleted in [false, true] {
            let walk = TreeWalk(tree, childrenOf: try #require(tree.find("/a")))
            var seen: [Path] = []
            #expect(walk.nextChildren(countMax: 2) { seen.append(tree.path(of: $0)) })
            if isLastDeleted {
                for path in ["/a/1/x", "/a/1"] as [Path] {
                    tree.apply(transaction(100, .delete(path, isContainer: false)))
                }
            }
            #expect(!walk.nextChildren(countMax: 2) { seen.append(tree.path(of: $0)) })
            #expect(seen.sorted() == (isLastDeleted ? [] : ["/a/1"]) + ["/a/2", "/a/3"])
            walk.end()
        }
    }

    @Test func `names are compared in place`() throws {
        let tree = tree(["/app", "/app/Lock-0000000012", "/7", "/x-2147483648"])
        let lock = try #require(tree.find("/app/Lock-0000000012"))
        #expect(tree.name(of: lock) == "Lock-0000000012")
        #expect(tree.name(of: .root) == "")
        for text in ["lock", "k-0", "12", ""] {
            #expect(tree.hasName(lock, containing: Array(text.utf8)), "\(text)")
        }
        for text in ["app", "lock-00000000123", "x"] {
            #expect(!tree.hasName(lock, containing: Array(text.utf8)), "\(text)")
        }
        #expect(tree.hasName(lock, after: "Lock") && tree.hasName(lock, before: "a"))
        #expect(!tree.hasName(lock, after: "Lock-0000000012"))
        #expect(tree.sequenceNumber(of: lock) == 12)
        for path in ["/", "/app", "/7", "/x-2147483648"] as [Path] {
            #expect(tree.sequenceNumber(of: try #require(tree.find(path))) == nil, "\(path)")
        }
    }

    @Test func `a session shows its newest ephemerals and the number of all`() {
        let tree = DataTree(seed: 1)
        for number in 1...5 {
            tree.apply(
                transaction(Int64(number), create("/\(number)", ephemeral: true), session: 9))
        }
        let (znodes, count) = tree.newestEphemerals(of: SessionID(9), countMax: 2)
        #expect(znodes.map { tree.path(of: $0) } == ["/5", "/4"] && count == 5)
    }

    @Test func `a watcher shows some of its paths and the number of all watches`() {
        var table = WatchTable()
        for path in ["/c", "/a", "/b"] as [Path] { table.add(WatcherID(1), path, in: .data) }
        table.add(WatcherID(1), "/a", in: .child)
        let some = table.watches(of: WatcherID(1), pathsMax: 2)
        #expect(some.count == 4 && some.paths.count == 2 && some.paths == some.paths.sorted())
        #expect(table.watches(of: WatcherID(1), pathsMax: 9).paths == ["/a", "/b", "/c"])
        #expect(table.watches(of: WatcherID(2), pathsMax: 9).count == 0)
    }
}
