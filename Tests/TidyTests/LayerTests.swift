// Checks the groups of Documentation/Internals/ARCHITECTURE.md: a target imports only lower targets,
// and targets without I/O import no sockets, files, clocks or tasks.

import Testing

private let groups = [
    "Base", "Client", "Server", "Launcher", "Operations", "CommandLine", "Testing",
]

/// Targets without I/O; they must not import the modules in `impure`.
private let pureTargets: Set<String> = [
    "AviaryJute", "YAML", "AviaryDigestMD5", "AviaryRecords", "Configuration", "Tree", "Storage",
    "Quorum", "Salvage", "ServerCore", "AviaryClient", "EnsemblePlan", "Specs",
    "AviaryRecipeMachines", "Formats", "Messages", "Reconciler",
]
private let impure: [String: String] = [
    "SystemCalls": "take time, randomness and files as arguments",
    "NIOPosix": "leave sockets to a driver, in ServerDriver or AviaryClient/Transport",
    "NIOTransportServices": "leave sockets to a driver, in ServerDriver or AviaryClient/Transport",
    "NIOCore": "take bytes as a span or an array; event loops belong to drivers",
    "Foundation": "use the standard library, or Glibc behind a seam",
    "FoundationEssentials": "use the standard library, or Glibc behind a seam",
    "Dispatch": "take the time as an argument",
    "Glibc": "take time, randomness and files as arguments, or go through Storage's FileSystem",
    "Musl": "take time, randomness and files as arguments, or go through Storage's FileSystem",
    "Darwin": "take time, randomness and files as arguments, or go through Storage's FileSystem",
    "AviaryKerberos": "return the token as an effect, and take a KerberosStep as an event",
    "Logging": "return what happened as a value; a driver logs it",
]

/// Files in these targets that do I/O nevertheless, and the modules that they may import.
private let drivers: [(prefix: String, modules: Set<String>)] = [
    (
        "Sources/Client/AviaryClient/Transport/",
        ["AviaryKerberos", "NIOPosix", "NIOCore", "Glibc", "Musl", "Darwin"]
    ),
    ("Sources/Client/AviaryClient/ZooKeeperClient", ["NIOPosix", "NIOCore"]),
    ("Sources/Server/Storage/FileSystem/", ["Glibc", "Musl", "Darwin"]),
    // Allocates memory in pages, which has no effect outside the process.
    ("Sources/Server/Tree/Memory.swift", ["Glibc", "Musl", "Darwin"]),
    // Inspects directories of this machine, for a server's start and `doctor`. Never simulated.
    ("Sources/Server/Storage/Identity/IdentityPlace.swift", ["Glibc", "Musl", "Darwin"]),
]

@Test func `the manifest lists the targets group by group`() {
    let ranks = Project.targets.map { groups.firstIndex(of: $0.group) ?? -1 }
    #expect(ranks == ranks.sorted() && Set(ranks) == Set(groups.indices))
}

@Test func `a target imports only targets that stand before it`() throws {
    let names = Project.targets.map(\.name)
    for file in Project.sources {
        let own = try #require(names.firstIndex(of: file.target), "\(file.path) is in no target")
        for (module, line) in file.imports where names.firstIndex(of: module) ?? -1 > own {
            Issue.record("\(file.path):\(line): imports \(module); move the shared code down")
        }
    }
}

@Test func `few files import the C library`() {
    let files = Project.sources.filter { $0.imports.contains { $0.module == "Glibc" } }
    // Applications get the client's modules, and these have no part in SystemCalls.
    let allowed = ["SystemCalls", "AviaryClient", "AviaryRecipes", "Storage", "Tree"]
    for file in files where !allowed.contains(file.target) {
        Issue.record("\(file.path): use SystemCalls instead of the C library")
    }
    #expect(files.count <= 20)
}

@Test func `targets without I/O import no sockets, files, clocks or tasks`() {
    for file in Project.sources where pureTargets.contains(file.target) {
        let allowed = drivers.first { file.path.hasPrefix($0.prefix) }?.modules ?? []
        for (module, line) in file.imports where !allowed.contains(module) {
            guard let instead = impure[module] else { continue }
            Issue.record("\(file.path):\(line): \(file.target) imports \(module); \(instead)")
        }
    }
}

@Test func `only the record's files import Foundation`() {
    for file in Project.sources where !file.path.contains("/Ensembles/Sharing/") {
        for (module, line) in file.imports where module.hasPrefix("Foundation") {
            Issue.record(
                "\(file.path):\(line): imports \(module); use JSONFile, the standard library, SystemCalls or NIO"
            )
        }
    }
}
