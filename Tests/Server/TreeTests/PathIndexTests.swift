import AviaryRecords
import Testing

@testable import Tree

/// Finds the paths of a set that are above another one.
struct PathIndexTests {
    private func index(_ paths: [Path]) -> PathIndex {
        var index = PathIndex()
        for path in paths { index.insert(path) }
        return index
    }

    @Test func `it finds the paths above, but not those that only share a prefix`() {
        let index = index(["/", "/a", "/a/b", "/a/bc", "/x", "", "a", "/a/", "//"])
        #expect(index.above("/a/b/c") == ["/a/b", "/a", "/"])
        #expect(index.above("/a/b") == ["/a", "/"])
        #expect(index.above("/a/bcd") == ["/a", "/"])
        #expect(index.above("/") == [])
        #expect(index.nearest(to: "/a/b") == "/a/b")
        #expect(index.nearest(to: "/a/bcd/e") == "/a")
        #expect(index.nearest(to: "/b") == "/")
        #expect(self.index(["/a"]).nearest(to: "/ab") == nil)
        #expect(PathIndex().nearest(to: "/a") == nil)
    }

    @Test func `a path stays until it was removed as often as it was added`() {
        var index = index(["/a", "/a", "/b"])
        index.remove("/a")
        index.remove("/nosuch")
        #expect(index.all == ["/a", "/b"] && index.contains("/a"))
        index.remove("/a")
        #expect(index.all == ["/b"] && !index.contains("/a"))
        index.remove("/b")
        #expect(index.isEmpty)
    }

    /// If every path above were copied or hashed separately, this would take many minutes.
    @Test(.timeLimit(.minutes(1)))
    func `a path of three hundred thousand levels is searched in one pass`() {
        let deep = Path(Array(repeatElement(Array("/a".utf8), count: 300_000).joined()))
        var watches = WatchTable()
        watches.add(WatcherID(1), "/a", in: .data, modes: .recursive)
        #expect(watches.fire(TreeEvent(.dataChanged, deep, acl: [])).count == 1)
        #expect(index(["/a/a"]).nearest(to: deep) == "/a/a")
    }
}
