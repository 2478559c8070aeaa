public import AviaryClient
import AviaryJute
import AviaryRecipeMachines
public import AviaryRecords

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// One instance of a service, with the fields that Curator's service discovery uses.
public struct ServiceInstance: Codable, Equatable, Sendable {
    /// The name of the service.
    public var name: String
    /// The id of the instance, which no other instance of the service has.
    public var id: String
    /// The address at which clients reach the instance.
    public var address: String?
    /// The port without TLS.
    public var port: Int?
    /// The port with TLS.
    public var sslPort: Int?
    /// Any other text for clients.
    ///
    /// A payload that another library has written in another form is read as nil.
    public var payload: String?
    /// The time of the registration, in milliseconds since 1970.
    public var registrationTimeUTC: Int64
    /// `DYNAMIC` for instances that leave the registry with their session.
    public var serviceType = "DYNAMIC"

    /// Creates the description of an instance.
    ///
    /// Without an id it gets a new random one, and without a time the present one.
    public init(
        name: String, id: String? = nil, address: String?, port: Int?, sslPort: Int? = nil,
        payload: String? = nil, registrationTimeUTC: Int64? = nil
    ) {
        self.name = name
        self.id = id ?? RandomID.next()
        self.address = address
        self.port = port
        self.sslPort = sslPort
        self.payload = payload
        self.registrationTimeUTC = registrationTimeUTC ?? Int64(time(nil)) * 1000
    }

    /// Reads an instance; only its name and its id are required.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        name = try fields.decode(String.self, forKey: .name)
        id = try fields.decode(String.self, forKey: .id)
        address = try fields.decodeIfPresent(String.self, forKey: .address)
        port = try fields.decodeIfPresent(Int.self, forKey: .port)
        sslPort = try fields.decodeIfPresent(Int.self, forKey: .sslPort)
        payload = try? fields.decodeIfPresent(String.self, forKey: .payload)
        registrationTimeUTC =
            try fields.decodeIfPresent(Int64.self, forKey: .registrationTimeUTC) ?? 0
        serviceType =
            try fields.decodeIfPresent(String.self, forKey: .serviceType) ?? "DYNAMIC"
    }
}

/// A registry in which services find the instances of other services.
///
/// An instance is the ephemeral znode `PATH/SERVICE/ID`, as in Curator's service discovery. There the
/// data is JSON. Give this registry the functions of your JSON library:
///
/// ```swift
/// let registry = ServiceRegistry(client, "/services") {
///     Array(try JSONEncoder().encode($0))
/// } decode: {
///     try JSONDecoder().decode(ServiceInstance.self, from: Data($0))
/// }
/// try await registry.register(ServiceInstance(name: "shop", address: "10.0.0.1", port: 80))
/// for try await instances in registry.instances(of: "shop") {
///     print(instances.map(\.address))
/// }
/// ```
public struct ServiceRegistry: Sendable {
    private let client: ZooKeeperClient
    private let path: Path
    private let acl: [ACL]
    private let encode: @Sendable (ServiceInstance) throws -> [UInt8]
    private let decode: @Sendable ([UInt8]) throws -> ServiceInstance

    /// Describes the registry at `path`; this sends no request.
    public init(
        _ client: ZooKeeperClient, _ path: Path, acl: [ACL] = ACL.open,
        encode: @escaping @Sendable (ServiceInstance) throws -> [UInt8],
        decode: @escaping @Sendable ([UInt8]) throws -> ServiceInstance
    ) {
        self.client = client
        self.path = path
        self.acl = acl
        self.encode = encode
        self.decode = decode
    }

    /// Registers an instance, until `Presence.leave()` or the end of the session.
    ///
    /// Throws `RecipeError`, or the error of the function that writes the data.
    @discardableResult
    public func register(_ instance: ServiceInstance) async throws -> Presence {
        let znode = try path.child(instance.name).child(instance.id)
        return try await Presence.begin(client, znode, data: try encode(instance), acl: acl)
    }

    /// The instances of a service in the order of their ids, now and after each change.
    ///
    /// Instances whose data cannot be read are left out.
    public func instances(of service: String) -> ChangeSequence<[ServiceInstance]> {
        let folder = path.appending(ByteString(service))
        return ChangeSequence(client, folder, depthMax: 1) { [decode] znodes in
            znodes.keys.sorted().filter { $0 != folder }.compactMap { path in
                znodes[path].flatMap { try? decode($0.data) }
            }
        }
    }
}
