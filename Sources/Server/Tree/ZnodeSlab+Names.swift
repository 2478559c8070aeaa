// Compares the names of znodes in place, for walks over many of them.

package import AviaryJute

extension ZnodeSlab {
    private func nameStart(_ index: ZnodeIndex) -> Int {
        guard let parent = self[index].parent.asOptional else { return 0 }
        return Int(self[parent].pathLength) + 1
    }

    func copyName(of index: ZnodeIndex) -> [UInt8] {
        let start = nameStart(index)
        return Array(copying: path(of: index).extracting(droppingFirst: start))
    }

    /// Returns a negative number if the name comes before `other`, byte by byte, and 0 if both are
    /// equal.
    func compareName(of index: ZnodeIndex, with other: ByteString) -> Int {
        let start = nameStart(index)
        let path = path(of: index)
        let count = path.byteCount - start
        for place in 0..<min(count, other.count) {
            let difference = Int(path.byte(at: start + place)) - Int(other.bytes[place])
            if difference != 0 { return difference }
        }
        return count - other.count
    }

    /// Returns whether the name contains a text, which must have no uppercase ASCII letters.
    func hasName(_ index: ZnodeIndex, containing text: [UInt8]) -> Bool {
        var start = nameStart(index)
        let path = path(of: index)
        let last = path.byteCount - text.count
        while start <= last {
            var count = 0
            while count < text.count, path.byte(at: start + count).asLowercase == text[count] {
                count += 1
            }
            if count == text.count { return true }
            start += 1
        }
        return false
    }

    /// Returns the number at the end of the name: ten digits; nil if there is none.
    func sequenceNumber(of index: ZnodeIndex) -> Int32? {
        let first = nameStart(index)
        let path = path(of: index)
        let start = path.byteCount - 10
        guard start >= first else { return nil }
        var value: Int64 = 0
        for place in start..<path.byteCount {
            let digit = path.byte(at: place)
            guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(digit) else { return nil }
            value = value * 10 + Int64(digit - UInt8(ascii: "0"))
        }
        return Int32(exactly: value)
    }
}

extension UInt8 {
    /// The ASCII letter in lowercase; other bytes stay the same.
    fileprivate var asLowercase: UInt8 {
        (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(self) ? self | 0x20 : self
    }
}

extension DataTree {
    /// Returns the parent of a znode; nil for the root.
    package func parent(of index: ZnodeIndex) -> ZnodeIndex? { slab[index].parent.asOptional }

    /// Returns the name of a znode; empty for the root.
    package func name(of index: ZnodeIndex) -> ByteString { ByteString(slab.copyName(of: index)) }

    /// Whether the name of a znode comes before `other`, byte by byte.
    package func hasName(_ index: ZnodeIndex, before other: ByteString) -> Bool {
        slab.compareName(of: index, with: other) < 0
    }

    /// Whether the name of a znode comes after `other`, byte by byte.
    package func hasName(_ index: ZnodeIndex, after other: ByteString) -> Bool {
        slab.compareName(of: index, with: other) > 0
    }

    /// Whether the name of a znode contains a text, without regard to the case of ASCII letters.
    ///
    /// `text` must have no uppercase ASCII letters.
    package func hasName(_ index: ZnodeIndex, containing text: [UInt8]) -> Bool {
        slab.hasName(index, containing: text)
    }

    /// Returns the number that the server has appended to the name of a sequential znode; nil if the
    /// name does not end with one.
    ///
    /// It has ten digits. Negative numbers, which follow after 2,147,483,647, count as none.
    package func sequenceNumber(of index: ZnodeIndex) -> Int32? { slab.sequenceNumber(of: index) }
}
