// Users, owners and local sockets, which a takeover needs.

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

/// A user of this machine.
package struct UserAccount: Sendable {
    package let name: String
    package let id: UInt32
    package let home: String

    package init?(named name: String) { unsafe self.init(getpwnam(name)?.pointee) }

    package init?(id: UInt32) { unsafe self.init(getpwuid(id)?.pointee) }

    private init?(_ entry: passwd?) {
        guard let entry = unsafe entry else { return nil }
        name = unsafe String(cString: entry.pw_name)
        id = unsafe entry.pw_uid
        home = unsafe String(cString: entry.pw_dir)
    }

    /// Returns the name of a group of users; nil if it has none.
    package static func name(ofGroup id: UInt32) -> String? {
        unsafe getgrgid(id).map { unsafe String(cString: $0.pointee.gr_name) }
    }
}

extension Files {
    /// Returns when all files are on the disks.
    package static func flushAll() { sync() }
}

extension Descriptor {
    package static func setOwner(
        _ user: UInt32, _ group: UInt32, of descriptor: CInt
    ) throws(SystemError) {
        try checked { fchown(descriptor, user, group) }
    }
}

private func connectLocally(_ socket: CInt, _ address: sockaddr_un) -> CInt {
    unsafe withUnsafePointer(to: address) {
        unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
            unsafe connect(socket, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
        }
    }
}

extension StreamSocket {
    /// Returns a blocking socket that is connected to the Unix socket at a path.
    package static func connect(toPath path: String) throws(SystemError) -> CInt {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let name = Array(path.utf8)
        guard name.count < MemoryLayout.size(ofValue: address.sun_path) else {
            throw SystemError(ENAMETOOLONG)
        }
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: name) }
        let descriptor = prepared(try checked { socket(AF_UNIX, streamSocket, 0) })
        if connectLocally(descriptor, address) == 0 { return descriptor }
        defer { Descriptor.close(descriptor) }
        throw .last
    }
}
