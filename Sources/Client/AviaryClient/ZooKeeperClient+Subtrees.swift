public import AviaryRecords

// Whole paths and subtrees. Each of these calls sends several requests.

extension ZooKeeperClient {
    /// Creates those znodes of a path that do not exist, without data.
    ///
    /// With the path `/` this creates the chroot of the client.
    ///
    /// ```swift
    /// try await client.ensureExists("/jobs/waiting")
    /// ```
    public func ensureExists(_ path: Path, acl: [ACL] = ACL.open) async throws(ZooKeeperError) {
        guard try await exists(path) == nil else { return }
        // The last one is created first. These are paths on the server, because the chroot may be
        // missing too.
        var missing = [absolute(path)]
        while let next = missing.last {
            do throws(ZooKeeperError) {
                let request = CreateRequest(path: next, data: nil, acl: acl, flags: 0)
                _ = try await call(.create2, path: path) { request.write(to: &$0) }
                missing.removeLast()
            } catch {
                switch error.code {
                case .nodeExists: missing.removeLast()
                case .noNode:
                    guard let parent = next.parent else { throw error }
                    missing.append(parent)
                default: throw error
                }
            }
        }
    }

    /// Deletes a znode and all znodes below it.
    ///
    /// Does nothing if the znode does not exist. This is no transaction: if the call throws, it may
    /// have deleted a part of the znodes.
    public func deleteSubtree(_ path: Path) async throws(ZooKeeperError) {
        var left = [path]
        while let next = left.last {
            do throws(ZooKeeperError) {
                do throws(ZooKeeperError) {
                    try await delete(next)
                    left.removeLast()
                } catch {
                    guard error.code == .notEmpty else { throw error }
                    left += try await getChildren(next).children.map { next.appending($0) }
                }
            } catch {
                // Another client was faster.
                guard error.code == .noNode else { throw error }
                left.removeLast()
            }
        }
    }
}
