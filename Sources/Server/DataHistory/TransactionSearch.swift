// Finds the transactions of one znode by their bytes. Most transactions concern other znodes, and need
// no decoding.

internal import AviaryJute
internal import AviaryRecords

extension Path {
    /// Whether a transaction can concern this znode itself.
    ///
    /// `transaction`: the bytes in the log. If they cannot be read, the answer is true, so that the
    /// caller decodes them and gets the error.
    func isNamed(in transaction: RawSpan) -> Bool {
        var reader = JuteReader(transaction)
        do throws(JuteError) {
            // The type is the last field of the header.
            try reader.skip(28)
            return try isNamed(OpCode(rawValue: try reader.readInt32()), in: &reader)
        } catch {
            return true
        }
    }

    private func isNamed(
        _ type: OpCode, in body: inout JuteReader
    ) throws(JuteError) -> Bool {
        switch type {
        case .createSession, .error: return false
        // Old logs have no list here, but may have a digest.
        case .closeSession: return (try? isListed(in: &body)) ?? false
        case .multi:
            let count = try body.readCount(elementSizeMin: 8) ?? 0
            for _ in 0..<count {
                let type = OpCode(rawValue: try body.readInt32())
                guard type != .multi, let bytes = try body.readBufferSpan() else {
                    throw .invalidValue
                }
                var inner = JuteReader(bytes)
                if try isNamed(type, in: &inner) { return true }
            }
            return false
        default:
            // All other bodies begin with the path.
            guard let path = try body.readBufferSpan() else { throw .invalidValue }
            return isEqual(to: path)
        }
    }

    private func isListed(in paths: inout JuteReader) throws(JuteError) -> Bool {
        let count = try paths.readCount(elementSizeMin: 4) ?? 0
        for _ in 0..<count {
            if let path = try paths.readBufferSpan(), isEqual(to: path) { return true }
        }
        return false
    }
}

extension RawSpan {
    /// Whether these bytes of the log are the end of a session.
    var isEndOfSession: Bool {
        var reader = JuteReader(self)
        do throws(JuteError) {
            try reader.skip(28)
            return OpCode(rawValue: try reader.readInt32()) == .closeSession
        } catch {
            return false
        }
    }
}
