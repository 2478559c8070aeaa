// Checks the layers of Documentation/Internals/ARCHITECTURE.md: a target imports only lower layers, and
// targets without I/O import no sockets, files, clocks or tasks.

import Testing

/// The targets by layer, the lowest first; targets of one layer do not import each other.
private let layers: [[String]] = [
    [
        "AviaryJute", "AviaryResolver", "CChecksum", "CCommit", "CReaper", "CYAML", "ConsolePage",
        "AviaryMutants",
    ],
    ["YAML", "AviaryDigestMD5"],
    ["AviaryRecords"],
    ["Configuration", "Tree", "Storage", "EnsemblePlan", "AviaryRecipeMachines"],
    ["Quorum", "Specs", "Certificates", "Salvage"],
    ["ServerCore", "AviaryClient", "ServerProbes"],
    ["AviaryServer", "AviaryShell", "DataHistory", "ServerHosts", "SpecImport", "AviaryRecipes"],
    ["AviaryEnsemble", "Backups", "ContainerImage", "Faults", "Simulation", "TreeFiles"],
    ["Manifests", "EnsembleChanges", "EnsembleDoctor"],
    ["AviaryCommands", "Fuzzing"],
    ["aviary", "simulate", "fuzz"],
]

private let levelOf: [String: Int] = {
    var levels: [String: Int] = [:]
    for (level, targets) in layers.enumerated() {
        for target in targets { levels[target] = level }
    }
    return levels
}()

/// Targets without I/O; they must not import the modules in `impure`.
private let pureTargets: Set<String> = [
    "AviaryJute", "YAML", "AviaryDigestMD5", "AviaryRecords", "Configuration", "Tree", "Storage",
    "Quorum", "Salvage", "ServerCore", "AviaryClient", "EnsemblePlan", "Specs",
    "AviaryRecipeMachines",
]
private let impure: [String: String] = [
    "NIOPosix": "leave sockets to a driver, in AviaryServer or AviaryClient/Transport",
    "NIOTransportServices": "leave sockets to a driver, in AviaryServer or AviaryClient/Transport",
    "NIOCore": "take bytes as a span or an array; event loops belong to drivers",
    "Foundation": "use the standard library, or Glibc behind a seam",
    "FoundationEssentials": "use the standard library, or Glibc behind a seam",
    "Dispatch": "take the time as an argument",
    "Glibc": "take time, randomness and files as arguments, or go through Storage's FileSystem",
    "Musl": "take time, randomness and files as arguments, or go through Storage's FileSystem",
    "Darwin": "take time, randomness and files as arguments, or go through Storage's FileSystem",
    "Logging": "return what happened as a value; a driver logs it",
]

/// Files in these targets that do I/O nevertheless, and the modules that they may import.
private let drivers: [(prefix: String, modules: Set<String>)] = [
    ("Sources/AviaryClient/Transport/", ["NIOPosix", "NIOCore", "Glibc", "Musl", "Darwin"]),
    ("Sources/AviaryClient/ZooKeeperClient", ["NIOPosix", "NIOCore"]),
    ("Sources/Storage/FileSystem/", ["Glibc", "Musl", "Darwin"]),
    // Allocates memory in pages, which has no effect outside the process.
    ("Sources/Tree/Memory.swift", ["Glibc", "Musl", "Darwin"]),
    // Inspects directories of this machine, for a server's start and `doctor`. Never simulated.
    ("Sources/Storage/Identity/IdentityPlace.swift", ["Glibc", "Musl", "Darwin"]),
]

@Test func `a target imports only targets of lower layers`() {
    for file in Project.sources {
        guard let level = levelOf[file.target] else {
            Issue.record(
                "\(file.path): the target \(file.target) has no layer; give it one in LayerTests")
            continue
        }
        for (module, line) in file.imports {
            guard let other = levelOf[module], other >= level else { continue }
            Issue.record(
                "\(file.path):\(line): \(file.target) (layer \(level)) imports \(module) (layer \(other)); move the shared code to a lower layer"
            )
        }
    }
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

@Test func `nothing in the release binary needs Foundation`() {
    for file in Project.sources {
        for (module, line) in file.imports where module.hasPrefix("Foundation") {
            Issue.record(
                "\(file.path):\(line): imports \(module), which adds 10 MB; use the standard library, Glibc or NIO"
            )
        }
    }
}
