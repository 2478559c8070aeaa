#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Files that are deleted when a test ends.
///
/// `aviary test` sets the variable for itself and its servers. Then no process waits for the disk:
/// nothing has to survive a loss of power.
package enum PassingFiles {
    /// The environment variable that says so, if it is not empty.
    package static let variable = "AVIARY_PASSING_FILES"

    /// Whether this process has only such files.
    static let areUsed = unsafe getenv(variable).map { unsafe $0.pointee != 0 } ?? false
}
