import AviaryJute

// The frames of the client protocol: a length, and so many bytes.

extension [UInt8] {
    /// Makes a frame of what `body` writes.
    init(frame body: (inout JuteWriter) -> Void) {
        var writer = JuteWriter()
        let start = writer.beginFrame()
        body(&writer)
        writer.endFrame(start)
        self = writer.copyBytes()
    }

    /// Removes the first frame and returns its content; nil if it is not complete.
    mutating func takeFrame() -> [UInt8]? {
        let bytes = self
        var reader = JuteReader(bytes.rawSpan)
        guard let length = try? reader.readInt32(), length >= 0,
            let frame = try? reader.readBytes(count: Int(length))
        else { return nil }
        removeFirst(4 + Int(length))
        return frame
    }
}
