internal import CZlib

/// The result of one call that lets zlib compress or expand bytes.
struct ZlibStep {
    let status: CInt
    /// The numbers of bytes that zlib has taken from the input, and has added to the output.
    let taken: Int, written: Int

    /// Lends the input, and the output from `start` on, to the stream for the time of `call`.
    @unsafe init(
        _ stream: UnsafeMutablePointer<z_stream>, from input: ArraySlice<UInt8>,
        into output: inout [UInt8], at start: Int, _ call: () -> CInt
    ) {
        let room = output.count - start
        status = unsafe input.withUnsafeBufferPointer { input in
            unsafe output.withUnsafeMutableBufferPointer { output in
                // zlib only reads the input.
                unsafe stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                unsafe stream.pointee.avail_in = UInt32(input.count)
                unsafe stream.pointee.next_out = output.baseAddress?.advanced(by: start)
                unsafe stream.pointee.avail_out = UInt32(room)
                return call()
            }
        }
        taken = input.count - Int(unsafe stream.pointee.avail_in)
        written = room - Int(unsafe stream.pointee.avail_out)
    }
}
