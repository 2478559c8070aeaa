import AviaryJute
import AviaryRecords
import Testing

@testable import Tree

@Test func `the digest of a new tree is the same as in Apache ZooKeeper`() {
    let zero = StatPersisted()
    #expect(TreeDigest.node(path: "", data: [], stat: zero) == 0x0412_8908)
    #expect(TreeDigest.node(path: "/", data: [], stat: zero) == 0x0412_8908)
    #expect(TreeDigest.node(path: "/zookeeper", data: [], stat: zero) == 0x4db4_4d58)
    #expect(TreeDigest.node(path: "/zookeeper/quota", data: [], stat: zero) == 0)
    #expect(DataTree(seed: 1).digest == 0x51c6_d660)
}

@Test(arguments: ["", "/", "/a", "/zookeeper", "/zookeeper/config", "/zookeeperx/y"] as [Path])
func `a znode's digest is the CRC of path, data and stat, except for system znodes`(
    path: Path
) {
    let stat = StatPersisted(
        czxid: Zxid(1), mzxid: Zxid(2), ctime: 3, mtime: 4, version: 5, cversion: 6, aversion: 7,
        ephemeralOwner: 8, pzxid: Zxid(9))
    for data in [nil, [], Array(0...200)] as [[UInt8]?] {
        var writer = JuteWriter()
        if path != "/" { writer.writeBytes(path.bytes) }
        writer.writeBytes(data ?? [])
        for long in [1, 2, 9, 3, 4] as [Int64] { writer.writeInt64(long) }
        for int in [5, 6, 7] as [Int32] { writer.writeInt32(int) }
        writer.writeInt64(8)
        let expected =
            path == "/zookeeper/config" ? 0 : UInt64(plainChecksum(writer.copyBytes()))
        #expect(TreeDigest.node(path: path, data: data, stat: stat) == expected)
        #expect(ContentDigest(path: path, data: data).withStat(stat) == expected)
    }
}

@Test(arguments: [256, 257, 1023, 1024, 1025, 2055, 5000])
func `long data has the checksum of its bytes, however it is cut`(count: Int) {
    let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 7919 >> 3) }
    for cut in [0, 3, count - 1024, count] where cut >= 0 {
        var checksum = Checksum()
        checksum.update(bytes.rawSpan.extracting(first: cut))
        checksum.update(bytes.rawSpan.extracting(droppingFirst: cut))
        #expect(checksum.value == plainChecksum(bytes))
    }
}

@Test(arguments: [0, 7, 256, 1023, 1024, 1025, 2055, 70_001])
func `processors without the instruction for folding get the same checksum`(count: Int) {
    let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 7919 >> 3) }
    var (fast, portable) = (Checksum(), Checksum())
    fast.update(bytes.rawSpan)
    portable.updateByTables(bytes.rawSpan, from: 0)
    #expect(portable.value == fast.value)
    #expect(portable.value == plainChecksum(bytes))
}

@Test func `the leader predicts the digest from the stored checksums`() throws {
    let tree = DataTree(seed: 1)
    tree.apply(transaction(1, create("/a", data: [1, 2, 3])))
    let index = try #require(tree.find("/a"))
    var stat = tree.persistedStat(of: index)
    #expect(tree.digest(of: index) == TreeDigest.node(path: "/a", data: [1, 2, 3], stat: stat))
    stat.cversion = 1
    stat.pzxid = Zxid(2)
    let child = StatPersisted(
        czxid: Zxid(2), mzxid: Zxid(2), ctime: 2000, mtime: 2000, pzxid: Zxid(2))
    let predicted =
        tree.digest &- tree.digest(of: index) &+ tree.contentDigest(of: index).withStat(stat)
        &+ TreeDigest.node(path: "/a/b", data: nil, stat: child)
    tree.apply(transaction(2, create("/a/b", data: nil)))
    #expect(tree.digest == predicted)
    let config = try #require(tree.find("/zookeeper/config"))
    #expect(tree.digest(of: config) == 0)
    #expect(tree.contentDigest(of: config).withStat(stat) == 0)
}
