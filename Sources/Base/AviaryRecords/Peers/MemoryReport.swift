import AviaryJute

/// What a server's memory allows, as the data of the packet `QuorumPacket.Kind.memory`.
package struct MemoryReport: Equatable, Sendable {
    /// The limit in bytes of which the tree gets a share; nil if there is none.
    package var limit: Int?
    /// The size in bytes to which the free memory lets the tree grow; nil if it is not known.
    package var treeSizeMax: Int?
    /// The number of records for znodes, also of deleted ones.
    package var recordCount: Int

    package init(limit: Int?, treeSizeMax: Int? = nil, recordCount: Int = 0) {
        self.limit = limit
        self.treeSizeMax = treeSizeMax
        self.recordCount = recordCount
    }

    /// Reads the data of a packet; nil if it is too short.
    package init?(data: [UInt8]?) {
        guard let data else { return nil }
        var reader = JuteReader(data.rawSpan)
        guard let limit = try? reader.readInt64(), let size = try? reader.readInt64(),
            let count = try? reader.readInt32()
        else { return nil }
        self.init(
            limit: limit > 0 ? Int(limit) : nil,
            treeSizeMax: size < 0 ? nil : Int(min(size, 1 << 60)),
            recordCount: Int(count))
    }

    /// The data of the packet.
    package var data: [UInt8] {
        var writer = JuteWriter(capacity: 20)
        writer.writeInt64(Int64(limit ?? -1))
        writer.writeInt64(Int64(treeSizeMax ?? -1))
        writer.writeInt32(Int32(clamping: recordCount))
        return writer.copyBytes()
    }
}
