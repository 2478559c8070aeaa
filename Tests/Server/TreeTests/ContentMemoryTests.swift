import AviaryJute
import AviaryRecords
import Testing

@testable import Tree

/// Replaces, removes and adds contents of all sizes, and compares them with plain arrays.
@Test(arguments: [1, 2, 3] as [UInt64])
func `contents stay the same while others come and go`(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    let slab = ZnodeSlab()
    var indexes: [ZnodeIndex] = []
    var expected: [ZnodeIndex: (path: [UInt8], data: [UInt8]?, place: Int32)] = [:]
    func bytes(_ count: Int) -> [UInt8] {
        Array(repeating: UInt8.random(in: 0...255, using: &random), count: count)
    }
    func someData() -> [UInt8]? {
        let sizes = [nil, 0, 20, 200, 700, 1024, 1025, 3000]
        return sizes[Int.random(in: 0..<8, using: &random)].map {
            bytes(Int.random(in: $0 / 2...$0, using: &random))
        }
    }
    for step in 0..<20_000 {
        // The number of znodes grows, and shrinks again.
        if indexes.isEmpty || Int.random(in: 0..<20_000, using: &random) > step {
            let (path, data) = (bytes(step % 40), someData())
            // Every fourth znode has an owner, and so a place among the owner's znodes.
            let place: Int32 = step % 4 == 0 ? Int32(step) : -1
            let stat = StatPersisted(ephemeralOwner: place < 0 ? 0 : 7)
            guard
                let index = slab.allocate(path: path.rawSpan, data: data?.rawSpan, stat: stat)
            else {
                Issue.record("no record is left")
                return
            }
            slab.setOwnedPlace(of: index, to: place)
            #expect(expected.updateValue((path, data, place), forKey: index) == nil)
            indexes.append(index)
            continue
        }
        let place = Int.random(in: indexes.indices, using: &random)
        let index = indexes[place]
        if step % 3 == 0 {
            let data = someData()
            slab.replaceData(of: index, with: data?.rawSpan)
            slab.replaceStat(of: index, with: StatPersisted(version: 1))
            expected[index]?.data = data
        } else {
            slab.free(index)
            expected[index] = nil
            indexes.swapAt(place, indexes.count - 1)
            indexes.removeLast()
        }
    }
    #expect(slab.count == expected.count)
    for (index, content) in expected {
        #expect(slab.copyPath(of: index) == content.path)
        #expect(slab.copyData(of: index) == content.data)
        #expect(slab.ownedPlace(of: index) == content.place)
        #expect(slab[index].stat.ephemeralOwner == (content.place < 0 ? 0 : 7))
    }
    slab.removeAll()
    let (path, data) = ([1, 2] as [UInt8], [3] as [UInt8])
    let first = slab.allocate(path: path.rawSpan, data: data.rawSpan)
    #expect(first == .root)
    #expect(slab.copyData(of: .root) == data)
}

@Test func `contents of every size fit into their blocks`() {
    let slab = ZnodeSlab()
    let contents = (0...1100).map { [UInt8](repeating: UInt8($0 % 251), count: $0) }
    var indexes: [ZnodeIndex] = []
    for content in contents {
        if let index = slab.allocate(path: RawSpan(), data: content.rawSpan) {
            indexes.append(index)
        }
    }
    #expect(indexes.map { slab.copyData(of: $0) } == contents)
}

@Test func `a znode takes 104 bytes and its contents`() {
    #expect(MemoryLayout<Znode>.stride == 104)
    for size in Array(4...5000) + [65_532, 65_533, 1 << 20, Int(Int32.max)] {
        let spare = ContentMemory.blockSize(ContentMemory.sizeClass(size)) - 4 - size
        #expect(spare >= 0 && spare < (size <= 252 ? 4 : size / 16 + 1), "\(size)")
    }
}

@Test func `scattered deletes free their memory for other sizes`() {
    let slab = ZnodeSlab()
    var kept: [(index: ZnodeIndex, data: [UInt8])] = []
    for size in [900, 2000, 9000, 300_000, 1_100_000] {
        var all: [(index: ZnodeIndex, data: [UInt8])] = []
        for number in 0..<6_000_000 / size {
            let data = [UInt8](repeating: UInt8(number % 251 + 1), count: size)
            if let index = slab.allocate(path: RawSpan(), data: data.rawSpan) {
                all.append((index, data))
            }
        }
        for (number, each) in all.enumerated() {
            if number % 5 == 4 { kept.append(each) } else { slab.free(each.index) }
        }
        let (held, live) = (slab.heldContentSize, kept.reduce(0) { $0 + $1.data.count })
        #expect(held <= live + live / 15 + (2 << 20))
    }
    let areWhole = kept.allSatisfy { slab.copyData(of: $0.index) == $0.data }
    #expect(areWhole)
}
