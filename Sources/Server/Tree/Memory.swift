// Memory for the unsafe code of the tree: large, zeroed, and resident only where it was touched.

#if canImport(Glibc)
    internal import Glibc
#elseif canImport(Musl)
    internal import Musl
#elseif canImport(Darwin)
    internal import Darwin
#endif

/// The size from which memory comes directly from the system.
///
/// The allocator may return used memory, and would have to clear all of it at once. Huge pages are
/// not requested: they made lookups in a large tree 10 % faster, but clearing 2 MiB at the first
/// touch delayed single writes by milliseconds.
private let mappedSizeMin = 1 << 20

/// The size of the system's pages: 4 KiB, and up to 64 KiB on some ARM machines.
private let systemPageSize = sysconf(Int32(_SC_PAGESIZE))

/// Returns zeroed memory.
///
/// The system makes each page resident when it is touched.
@unsafe
func zeroedMemory<Element>(of type: Element.Type, count: Int) -> UnsafeMutablePointer<Element> {
    let size = count * MemoryLayout<Element>.stride
    let memory = size < mappedSizeMin ? unsafe calloc(1, size) : unsafe mappedMemory(size)
    // The server cannot continue with an incomplete tree.
    guard let memory = unsafe memory else { fatalError("out of memory: \(size) bytes refused") }
    return unsafe memory.bindMemory(to: type, capacity: count)
}

/// Releases memory from `zeroedMemory`, for the same number of elements.
@unsafe
func freeZeroedMemory<Element>(_ memory: UnsafeMutablePointer<Element>, count: Int) {
    let size = count * MemoryLayout<Element>.stride
    if size < mappedSizeMin {
        unsafe free(memory)
    } else {
        unsafe munmap(memory, size)
    }
}

/// Gives the end of `byteCount` mapped bytes back to the system: all pages from `offset` on.
///
/// Their content is lost. They are resident again when they are touched.
@unsafe
func forgetMemory(_ memory: UnsafeMutableRawPointer, from offset: Int, byteCount: Int) {
    let start = (offset + systemPageSize - 1) / systemPageSize * systemPageSize
    guard start < byteCount else { return }
    #if canImport(Darwin)
        _ = unsafe madvise(memory + start, byteCount - start, MADV_FREE)
    #else
        _ = unsafe madvise(memory + start, byteCount - start, MADV_DONTNEED)
    #endif
}

/// Keeps mapped memory out of huge pages, which would make its unused parts resident.
@unsafe
func avoidHugePages(_ memory: UnsafeMutableRawPointer, byteCount: Int) {
    #if !canImport(Darwin)
        _ = unsafe madvise(memory, byteCount, MADV_NOHUGEPAGE)
    #endif
}

@unsafe
private func mappedMemory(_ size: Int) -> UnsafeMutableRawPointer? {
    let memory = unsafe mmap(nil, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANON, -1, 0)
    guard let memory = unsafe memory, unsafe memory != MAP_FAILED else { return nil }
    return unsafe memory
}

/// Returns whether two areas of memory hold the same bytes.
@unsafe @inline(__always)
func equalMemory(_ left: UnsafeRawPointer, _ right: UnsafeRawPointer, count: Int) -> Bool {
    unsafe memcmp(left, right, count) == 0
}
