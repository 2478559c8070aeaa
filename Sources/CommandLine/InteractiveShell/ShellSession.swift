import AviaryClient
import AviaryJute
import AviaryRecords

/// The part of a client that the shell's commands use.
///
/// `ZooKeeperClient` implements it, and tests implement it with a tree in memory.
protocol ShellSession: Sendable {
    var current: SessionProgress { get }
    func waitUntilConnected(
        patience: Duration, isPersistent: Bool
    ) async throws(ZooKeeperError)
    func close() async
    func addAuth(scheme: ByteString, auth: [UInt8]) async throws(ZooKeeperError)

    func exists(_ path: Path, watch: WatchOption) async throws(ZooKeeperError) -> Stat?
    func getData(
        _ path: Path, watch: WatchOption
    ) async throws(ZooKeeperError) -> ZnodeData
    func getChildren(
        _ path: Path, watch: WatchOption
    ) async throws(ZooKeeperError) -> ZnodeChildren
    func getACL(_ path: Path) async throws(ZooKeeperError) -> ZnodeACL
    func addWatch(_ path: Path, mode: WatchMode) async throws(ZooKeeperError)
    func removeWatches(
        _ path: Path, _ selection: WatchKind, alsoOffline: Bool
    ) async throws(ZooKeeperError)
    func sync(_ path: Path) async throws(ZooKeeperError)
    func getEphemerals(_ prefix: Path) async throws(ZooKeeperError) -> [Path]
    func getAllChildrenNumber(_ path: Path) async throws(ZooKeeperError) -> Int32
    func whoAmI() async throws(ZooKeeperError) -> [Identity]
    func getConfig(watch: WatchOption) async throws(ZooKeeperError) -> ZnodeData
    func reconfigure(
        joining: ByteString?, leaving: ByteString?, members: ByteString?, version: Int64
    ) async throws(ZooKeeperError) -> ZnodeData

    @discardableResult
    func create(
        _ path: Path, data: [UInt8]?, acl: [ACL], mode: CreateMode
    ) async throws(ZooKeeperError) -> CreatedZnode
    func delete(_ path: Path, version: Int32) async throws(ZooKeeperError)
    @discardableResult
    func setData(
        _ path: Path, data: [UInt8]?, version: Int32
    ) async throws(ZooKeeperError) -> Stat
    @discardableResult
    func setACL(
        _ path: Path, acl: [ACL], version: Int32
    ) async throws(ZooKeeperError) -> Stat
}

extension ZooKeeperClient: ShellSession {}
