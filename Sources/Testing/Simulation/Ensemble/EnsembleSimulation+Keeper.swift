package import AviaryJute
package import AviaryRecords
import ServerCore

// Clients in Keeper's dialect. They express their usual operations with extended writes, so the usual
// checks judge the results.

extension EnsembleSimulation {
    /// Whether the clients of this run speak the dialect.
    var speaksKeeper: Bool { seed % 11 >= 8 && powerGoesAt == nil }

    /// Checks that a multi of extended writes has succeeded in every operation.
    func checkExtended(_ number: Int, _ operations: [OpCode], _ body: [UInt8]) {
        var reader = JuteReader(body.rawSpan)
        for type in operations {
            guard (try? MultiHeader(from: &reader)) == MultiHeader(type: type, error: .ok) else {
                return fail("client \(number) gets a wrong result for operation \(type.rawValue)")
            }
            if type == .createIfNotExists { _ = try? reader.readPath() }
        }
        count("extended write")
    }
}

extension SimulatedClient {
    private typealias Part = (type: OpCode, path: Path)

    private func extendedParts(of operation: Operation) -> [Part] {
        guard let hasAllFlags else { return [] }
        switch operation {
        case .create(let path) where EnsembleSimulation.registers.contains(path):
            return [(.createIfNotExists, path)]
        case .createTwo(let one, let other):
            return [
                (.createIfNotExists, one), (.createIfNotExists, other), (.createIfNotExists, one),
            ]
        case .createForNow(let path) where hasAllFlags:
            return [(.checkNotExists, path), (.tryRemove, path), (.createIfNotExists, path)]
        case .delete(let path) where hasAllFlags:
            let child = Path("\(path)/a"), other = Path("\(path)/b")
            return [
                (.checkStat, path), (.createIfNotExists, child), (.createIfNotExists, other),
                (.tryRemove, other), (.removeRecursive, path), (.checkNotExists, child),
            ]
        default: return []
        }
    }

    /// Writes an operation as a multi of extended writes, and returns their types; none if it has no such form.
    func writeExtended(
        _ operation: Operation, _ xid: Xid, _ data: [UInt8], to writer: inout JuteWriter
    ) -> [OpCode] {
        let parts = extendedParts(of: operation)
        guard !parts.isEmpty else { return [] }
        RequestHeader(xid: xid, type: .multi).write(to: &writer)
        for (type, path) in parts {
            MultiHeader(type: type, error: ErrorCode(rawValue: -1)).write(to: &writer)
            KeeperSamples.write(type, path, data, to: &writer)
        }
        MultiHeader.end.write(to: &writer)
        return parts.map(\.type)
    }
}

/// The bodies of extended requests, for the simulator and the fuzzer.
package enum KeeperSamples {
    /// Writes a request that accepts any version, any stat and any number of znodes.
    package static func write(
        _ type: OpCode, _ path: Path, _ data: [UInt8], to writer: inout JuteWriter
    ) {
        if type == .createIfNotExists {
            return CreateRequest(path: path, data: data, acl: ACL.open, flags: 0).write(to: &writer)
        }
        writer.writeBuffer(path.bytes)
        switch type {
        case .filteredList: writer.writeBytes([1, 1])
        case .listWithData: writer.writeBytes([1, 0, 1, 1])
        default:
            writer.writeBytes(
                [UInt8](repeating: 0xff, count: type == .checkStat ? 4 + Stat.size : 4))
        }
    }
}
