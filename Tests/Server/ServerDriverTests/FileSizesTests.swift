import Dispatch
import Testing

@testable import ServerDriver

@Test func `the sizes of files are measured for each question`() {
    let meter = FileSizes(patience: 600_000)
    #expect(meter.sizes { (1, 2) } == (1, 2))
    #expect(meter.sizes { (3, 4) } == (3, 4))
    #expect(meter.sizes { (5, 6) } == (5, 6))
}

@Test func `a disk that hangs gives the last sizes, and gets no further question`() {
    let (meter, disk) = (FileSizes(patience: 1), DispatchSemaphore(value: 0))
    defer { disk.signal() }
    #expect(meter.sizes { (1, 2) } == (1, 2))
    let late = meter.sizes {
        disk.wait()
        return (3, 4)
    }
    #expect(late == (1, 2))
    #expect(meter.sizes { (5, 6) } == (1, 2))
}
