import AviaryClient
import AviaryRecipes
import Foundation

enum ServiceExamples {
    static func shop(_ client: ZooKeeperClient) async throws {
        let registry = ServiceRegistry(client, "/services") {
            Array(try JSONEncoder().encode($0))
        } decode: {
            try JSONDecoder().decode(ServiceInstance.self, from: Data($0))
        }
        try await registry.register(ServiceInstance(name: "shop", address: "10.0.0.1", port: 80))
        for try await instances in registry.instances(of: "shop") {
            print(instances.map(\.address))
        }
    }
}
