// swift-tools-version: 6.3
import PackageDescription

/// Returns the dependencies with these names: our targets, or products of other packages.
func dependencies(_ names: [String]) -> [Target.Dependency] {
    let packages = [
        "ArgumentParser": "swift-argument-parser", "Crypto": "swift-crypto",
        "CryptoExtras": "swift-crypto",
        "DequeModule": "swift-collections", "HeapModule": "swift-collections",
        "NIOSSL": "swift-nio-ssl", "SwiftASN1": "swift-asn1",
        "X509": "swift-certificates",
    ]
    return names.map { name in
        let package = packages[name] ?? (name.hasPrefix("NIO") ? "swift-nio" : nil)
        return package.map { .product(name: name, package: $0) } ?? .target(name: name)
    }
}

func name(_ path: String) -> String { String(path.drop { $0 != "/" }.dropFirst()) }

func module(_ path: String, _ uses: [String], exclude: [String] = []) -> Target {
    .target(
        name: name(path), dependencies: dependencies(uses), path: "Sources/" + path,
        exclude: exclude)
}

func program(_ path: String, _ uses: [String]) -> Target {
    .executableTarget(name: name(path), dependencies: dependencies(uses), path: "Sources/" + path)
}

func tests(_ path: String, _ uses: [String], exclude: [String] = []) -> Target {
    .testTarget(
        name: name(path), dependencies: dependencies(uses), path: "Tests/" + path, exclude: exclude)
}

// The order of the targets shows the design: a target imports only targets that stand before it.
// Documentation/Internals/ARCHITECTURE.md explains the groups.
let package = Package(
    name: "aviary",
    platforms: [.macOS(.v26)],
    // The programs need no products. A product for them would bring the names of all modules into every
    // application that uses a library, and `Configuration` is also a module of Apple.
    products: [
        .library(name: "AviaryClient", targets: ["AviaryClient"]),
        .library(name: "AviaryRecipes", targets: ["AviaryRecipes"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser.git", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-asn1.git", from: "1.7.4"),
        .package(url: "https://github.com/apple/swift-certificates.git", from: "1.21.1"),
        .package(url: "https://github.com/apple/swift-collections.git", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-crypto.git", from: "4.5.2"),
        // TLSEngine.swift and MovingLoop.swift rely on how these two work inside. Run `make test-all`
        // before you allow a later minor version.
        .package(url: "https://github.com/apple/swift-nio.git", .upToNextMinor(from: "2.101.2")),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", .upToNextMinor(from: "2.37.6")),
    ],
    targets: [
        // MARK: Base: encodings, formats and the operating system

        // The encoding of all records
        module("Base/AviaryJute", []),
        // Deliberate bugs, for the mutation tests
        module("Base/AviaryMutants", []),
        // The call by which the C library gives back free memory
        module("Base/CAllocator", []),
        // Checksums that need special instructions
        module("Base/CChecksum", []),
        // The call by which a process becomes the parent of orphans
        module("Base/CReaper", []),
        .systemLibrary(
            name: "CYAML", path: "Sources/Base/CYAML", pkgConfig: "yaml-0.1",
            providers: [.apt(["libyaml-dev"]), .brew(["libyaml"])]),
        .systemLibrary(name: "CZlib", path: "Sources/Base/CZlib"),
        // A YAML tree in which every value knows its line
        module("Base/YAML", ["CYAML"]),
        // The records of the protocol and of the files
        module("Base/AviaryRecords", ["AviaryJute"]),
        // Logins with user and password, on both sides
        module("Base/AviaryDigestMD5", ["AviaryJute", "Crypto"]),
        // The calls of MIT's Kerberos library, which is loaded at run time
        module("Base/AviaryGSSAPI", []),
        // Logins with Kerberos, on both sides and on threads of their own
        module("Base/AviaryKerberos", ["AviaryGSSAPI", "AviaryRecords"]),
        // JSON, tables, and text for shells, logs and terminals
        module("Base/Formats", []),
        // Errors and messages in which proposed commands are values
        module("Base/Messages", []),
        // Files, sockets, processes, signals and clocks: the wrapper of the C library
        module("Base/SystemCalls", ["CReaper"]),

        // MARK: Client: the library for applications

        // The part of the system's resolver that Swift does not offer
        .target(
            name: "AviaryResolver", path: "Sources/Client/AviaryResolver",
            linkerSettings: [.linkedLibrary("resolv", .when(platforms: [.macOS]))]),
        // Locks, elections and other recipes, as state machines without I/O
        module("Client/AviaryRecipeMachines", ["AviaryJute", "AviaryMutants", "AviaryRecords"]),
        // Sessions, requests and watches
        module(
            "Client/AviaryClient",
            [
                "AviaryDigestMD5", "AviaryJute", "AviaryKerberos", "AviaryRecords",
                "AviaryResolver", "DequeModule", "NIOConcurrencyHelpers", "NIOCore", "NIOPosix",
                "NIOSSL",
            ]),
        // Recipes over the client library
        module(
            "Client/AviaryRecipes",
            [
                "AviaryClient", "AviaryJute", "AviaryRecipeMachines", "AviaryRecords",
                "NIOConcurrencyHelpers", "NIOCore", "NIOPosix",
            ]),

        // MARK: Server: one server, and its files

        // zoo.cfg and the list of members
        module("Server/Configuration", ["AviaryJute", "AviaryRecords", "Formats"]),
        // Znodes, watches, ACLs and quotas
        module(
            "Server/Tree",
            ["AviaryJute", "AviaryMutants", "AviaryRecords", "CAllocator", "CChecksum"]),
        // The transaction log, snapshots and recovery
        module(
            "Server/Storage",
            ["AviaryJute", "AviaryMutants", "AviaryRecords", "CChecksum", "CZlib"]),
        // Elections and the order of transactions, as state machines without I/O
        module("Server/Quorum", ["AviaryJute", "AviaryMutants", "AviaryRecords", "Configuration"]),
        // Passwords that only the server at the other end of a connection can read
        module("Server/PasswordSealing", ["Crypto"]),
        // All decisions of a server
        module(
            "Server/ServerCore",
            [
                "AviaryDigestMD5", "AviaryJute", "AviaryMutants", "AviaryRecords", "Configuration",
                "Crypto", "DequeModule", "Formats", "HeapModule", "PasswordSealing", "Quorum",
                "Storage", "Tree",
            ]),
        // Keys, certificates and TLS, for servers and clients
        module(
            "Server/Certificates",
            [
                "AviaryRecords", "Configuration", "Crypto", "CryptoExtras", "Formats",
                "NIOConcurrencyHelpers", "NIOCore", "NIOPosix", "NIOSSL", "Storage", "SwiftASN1",
                "SystemCalls", "X509",
            ]),
        // The login of a client, from a JAAS file; and krb5.conf, also for servers
        module("Server/ClientLogins", ["AviaryClient", "Configuration", "Storage", "SystemCalls"]),
        // The console's page, which only C can put into the program
        module(
            "Server/ConsolePage", [],
            exclude: ["console.html", "console.css", "console.js", "script"]),
        // The state of a server, as it answers at its ports
        module(
            "Server/ServerProbes",
            [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Certificates", "ClientLogins",
                "Configuration", "Formats", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL",
                "PasswordSealing", "Storage", "SystemCalls",
            ]),
        // What the files of a server tell: transactions, snapshots, and the history of a znode
        module(
            "Server/DataHistory",
            [
                "AviaryJute", "AviaryRecords", "Configuration", "Formats", "Messages", "ServerCore",
                "Storage", "SystemCalls", "Tree",
            ]),
        // Runs a server: sockets, threads and files
        module(
            "Server/ServerDriver",
            [
                "AviaryClient", "AviaryJute", "AviaryKerberos", "AviaryRecipeMachines",
                "AviaryRecords", "CAllocator", "CChecksum", "Certificates", "ClientLogins",
                "Configuration",
                "ConsolePage", "Crypto", "DataHistory", "Formats", "Messages",
                "NIOConcurrencyHelpers", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL", "NIOTLS",
                "PasswordSealing", "Quorum", "ServerCore", "ServerProbes", "Storage", "SystemCalls",
            ]),
        // What is left of an ensemble that has lost a majority of its disks
        module(
            "Server/Salvage",
            ["AviaryJute", "AviaryMutants", "AviaryRecords", "Configuration", "Storage"]),

        // MARK: Launcher: from a spec to running servers

        // The planner: the next safe step of a change
        module(
            "Launcher/EnsemblePlan",
            ["AviaryJute", "AviaryRecords", "Configuration", "Formats", "Messages"]),
        // One pass from the observed to the desired state, over any runtime
        module(
            "Launcher/Reconciler", ["AviaryRecords", "Configuration", "EnsemblePlan", "Messages"]),
        // The format of specs
        module(
            "Launcher/Specs",
            [
                "AviaryRecords", "Configuration", "EnsemblePlan", "Formats", "Messages", "Storage",
                "YAML",
            ]),
        // The files and processes of servers: on this machine, in containers and on other hosts
        module(
            "Launcher/ServerHosts",
            [
                "AviaryJute", "AviaryRecords", "ClientLogins", "Configuration", "EnsemblePlan",
                "Formats", "Messages", "ServerProbes", "Specs", "Storage", "SystemCalls",
            ]),
        // Ensembles that the launcher has started: their record, start, stop and status
        module(
            "Launcher/Ensembles",
            [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Certificates", "Configuration",
                "Crypto", "EnsemblePlan", "Formats", "Messages", "ServerCore", "ServerHosts",
                "ServerProbes", "Specs", "Storage", "SystemCalls",
            ]),
        // The runtimes that the reconciler drives
        module(
            "Launcher/Runtimes",
            [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Configuration", "EnsemblePlan",
                "Ensembles", "Formats", "Messages", "Reconciler", "ServerHosts", "ServerProbes",
                "Specs", "Storage", "SystemCalls",
            ]),

        // MARK: Operations: what operators do with an ensemble

        // Commands of the user that run under a guard, and end with their lock
        module(
            "Operations/GuardedCommands",
            [
                "AviaryClient", "AviaryRecipes", "AviaryRecords", "Messages", "ServerDriver",
                "ServerHosts", "Storage", "SystemCalls",
            ]),
        // The container image: its entrypoint, from environment variables to one server, and its tools
        module(
            "Operations/ContainerImage",
            [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Configuration", "Formats",
                "Messages", "NIOSSL", "ServerDriver", "ServerHosts", "ServerProbes", "Specs",
                "Storage",
                "SystemCalls",
            ]),
        // Specs from the configuration files of Apache ZooKeeper, or from a running ensemble
        module(
            "Operations/SpecImport",
            [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Configuration", "EnsemblePlan",
                "Formats", "Messages", "ServerProbes", "Specs", "Storage", "SystemCalls",
            ]),
        // Replaces Apache ZooKeeper's servers by Aviary's, and back
        module(
            "Operations/Takeover",
            [
                "AviaryRecords", "Configuration", "ContainerImage", "EnsemblePlan", "Ensembles",
                "Formats", "Messages", "Runtimes", "ServerDriver", "ServerHosts", "ServerProbes",
                "SpecImport", "Specs", "Storage", "SystemCalls",
            ]),
        // Running copies of an ensemble's history
        module(
            "Operations/Backups",
            [
                "AviaryJute", "AviaryRecords", "Configuration", "DataHistory", "Ensembles",
                "Formats", "Messages", "ServerCore", "ServerDriver", "ServerHosts", "ServerProbes",
                "SpecImport", "Specs", "Storage", "SystemCalls",
            ]),
        // Subtrees as files: export, comparison and import; and the changes of a subtree
        module(
            "Operations/TreeFiles",
            [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Configuration", "DataHistory",
                "Formats", "GuardedCommands", "Messages", "ServerHosts", "Storage", "SystemCalls",
            ]),
        // Restore to a past moment, and recovery after the loss of a majority
        module(
            "Operations/EnsembleRecovery",
            [
                "AviaryClient", "AviaryRecords", "Backups", "Configuration", "DataHistory",
                "Ensembles", "Formats", "Messages", "Salvage", "ServerHosts", "ServerProbes",
                "Specs", "Storage", "SystemCalls", "TreeFiles",
            ]),
        // Pods that manage their ensemble: Kubernetes as a runtime
        module(
            "Operations/Kubernetes",
            [
                "AviaryClient", "AviaryRecords", "Certificates", "Configuration", "ContainerImage",
                "DataHistory", "EnsemblePlan", "EnsembleRecovery", "Ensembles", "Formats",
                "Messages",
                "Reconciler", "Runtimes", "ServerCore", "ServerDriver", "ServerHosts",
                "ServerProbes", "Specs", "Storage", "SystemCalls",
            ]),
        // The temporary ensemble of `aviary test`, and the faults of `--chaos`
        module(
            "Operations/Faults",
            [
                "AviaryRecords", "Ensembles", "GuardedCommands", "Messages", "NIOCore", "NIOPosix",
                "ServerHosts", "Specs", "Storage", "SystemCalls",
            ]),
        // Files for other tools: Docker Compose, Kubernetes and systemd
        module(
            "Operations/Manifests",
            [
                "Configuration", "ContainerImage", "Ensembles", "Formats", "Messages",
                "ServerHosts", "Specs", "Storage",
            ]),
        // What runs beside an ensemble: restarts, renewals, the backup, repairs and the preferred leader
        module(
            "Operations/Supervision",
            [
                "AviaryRecords", "Backups", "EnsemblePlan", "Ensembles", "Formats", "Messages",
                "Reconciler", "Runtimes", "ServerHosts", "Specs", "Storage", "SystemCalls",
            ]),
        // Finds what is wrong with an ensemble, and repairs what is safe
        module(
            "Operations/EnsembleDoctor",
            [
                "AviaryClient", "AviaryRecords", "Backups", "Certificates", "Configuration",
                "EnsemblePlan", "Ensembles", "Formats", "Messages", "Runtimes", "ServerDriver",
                "ServerHosts", "ServerProbes", "Specs", "Storage", "Supervision", "SystemCalls",
            ]),
        // Finds the console of an ensemble, relays a port to it, and opens it in a browser
        module(
            "Operations/ConsoleAccess",
            [
                "Configuration", "EnsembleDoctor", "Ensembles", "Formats", "Messages",
                "ServerDriver", "ServerHosts", "ServerProbes", "Specs", "SystemCalls",
            ]),

        // MARK: CommandLine: arguments and output

        // The commands of `aviary cli`
        module(
            "CommandLine/InteractiveShell",
            [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Certificates", "ClientLogins",
                "Configuration", "Formats", "NIOConcurrencyHelpers", "NIOCore", "NIOPosix",
                "ServerProbes", "Storage", "SystemCalls",
            ]),
        // The subcommands of the program
        module(
            "CommandLine/Commands",
            [
                "ArgumentParser", "AviaryClient", "AviaryRecipes", "AviaryRecords", "Backups",
                "Certificates", "Configuration", "ConsoleAccess", "ContainerImage", "DataHistory",
                "EnsembleDoctor", "EnsemblePlan", "EnsembleRecovery", "Ensembles", "Faults",
                "Formats", "GuardedCommands", "InteractiveShell", "Kubernetes", "Manifests",
                "Messages", "Quorum", "Reconciler", "Runtimes", "ServerCore", "ServerDriver",
                "ServerHosts", "ServerProbes", "SpecImport", "Specs", "Storage", "Supervision",
                "SystemCalls",
                "Takeover", "TreeFiles",
            ]),
        // `make` sets these variables. Other builds do not know their commit.
        .target(
            name: "CCommit", path: "Sources/CommandLine/CCommit",
            cSettings: ["AVIARY_COMMIT", "AVIARY_TAG"].compactMap { name in
                Context.environment[name].map { .define(name, to: "\"\($0)\"") }
            }),
        program("CommandLine/aviary", ["ArgumentParser", "CCommit", "Commands"]),

        // MARK: Testing: the simulator and the fuzzer

        // Ensembles from a seed, and the checkers that watch them
        module(
            "Testing/Simulation",
            [
                "AviaryJute", "AviaryRecipeMachines", "AviaryRecords", "Configuration",
                "DataHistory", "EnsemblePlan", "Quorum", "Reconciler", "Salvage", "ServerCore",
                "Storage",
            ]),
        // Invalid input for every decoder
        module(
            "Testing/Fuzzing",
            [
                "AviaryJute", "AviaryRecords", "Certificates", "Configuration", "NIOSSL", "Quorum",
                "ServerCore", "Simulation", "Specs", "Storage", "YAML",
            ]),
        program(
            "Testing/simulate", ["AviaryMutants", "Quorum", "Simulation", "Storage", "SystemCalls"]),
        program("Testing/fuzz", ["Fuzzing", "SystemCalls"]),

        // MARK: Tests, in the same groups

        // Rules for the sources themselves, such as the order of these targets
        .testTarget(name: "TidyTests", exclude: ["Interface.txt"]),
        tests("Base/FormatsTests", ["Formats"]),
        tests("Base/JuteTests", ["AviaryJute"]),
        tests("Base/RecordsTests", ["AviaryJute", "AviaryRecords"]),
        tests("Base/YAMLTests", ["YAML"]),
        tests(
            "Client/AviaryClientTests",
            [
                "AviaryClient", "AviaryDigestMD5", "AviaryJute", "AviaryRecords",
                "NIOConcurrencyHelpers", "NIOCore", "NIOPosix",
            ]),
        tests(
            "Client/AviaryRecipesTests",
            [
                "AviaryClient", "AviaryJute", "AviaryRecipeMachines", "AviaryRecipes",
                "AviaryRecords", "NIOCore", "NIOPosix",
            ]),
        tests(
            "Client/RecipeMachinesTests", ["AviaryJute", "AviaryRecipeMachines", "AviaryRecords"]),
        tests(
            "Server/CertificatesTests",
            [
                "AviaryRecords", "Certificates", "Configuration", "Crypto", "NIOCore", "NIOSSL",
                "Simulation", "SwiftASN1", "X509",
            ]),
        tests("Server/ConfigurationTests", ["AviaryRecords", "Configuration", "Formats"]),
        tests(
            "Server/DataHistoryTests",
            ["AviaryJute", "AviaryRecords", "DataHistory", "Simulation", "Storage"]),
        tests(
            "Server/QuorumTests",
            ["AviaryJute", "AviaryRecords", "Configuration", "Quorum", "Simulation"],
            exclude: ["Scenarios"]),
        tests(
            "Server/SalvageTests",
            ["AviaryJute", "AviaryRecords", "Salvage", "Simulation", "Storage"]),
        tests(
            "Server/ServerCoreTests",
            [
                "AviaryDigestMD5", "AviaryJute", "AviaryRecords", "Configuration", "Formats",
                "PasswordSealing", "Quorum", "ServerCore", "Simulation", "Storage", "Tree",
            ]),
        tests(
            "Server/ServerDriverTests",
            [
                "AviaryJute", "AviaryRecords", "Configuration", "Formats", "NIOConcurrencyHelpers",
                "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix", "NIOSSL", "ServerCore",
                "ServerDriver", "ServerProbes", "Simulation", "Storage", "SystemCalls",
            ]),
        tests("Server/StorageTests", ["AviaryJute", "AviaryRecords", "Simulation", "Storage"]),
        tests("Server/TreeTests", ["AviaryJute", "AviaryRecords", "Tree"]),
        tests(
            "Launcher/LauncherTests",
            [
                "AviaryJute", "AviaryRecords", "Certificates", "Configuration", "EnsemblePlan",
                "Ensembles", "Formats", "Messages", "Reconciler", "Runtimes", "ServerHosts",
                "ServerProbes", "Simulation", "Specs", "Storage", "SystemCalls",
            ]),
        tests(
            "Operations/BackupsTests",
            [
                "AviaryJute", "AviaryRecords", "Backups", "DataHistory", "Ensembles",
                "ServerDriver", "ServerHosts", "ServerProbes", "Simulation", "Specs", "Storage",
                "SystemCalls",
            ]),
        tests(
            "Operations/OperationsTests",
            [
                "ArgumentParser", "AviaryJute", "AviaryRecords", "Certificates", "Commands",
                "Configuration", "ConsoleAccess", "ContainerImage", "EnsembleDoctor",
                "EnsemblePlan", "EnsembleRecovery", "Ensembles", "Faults", "Formats",
                "GuardedCommands", "Kubernetes", "Manifests", "Messages", "ServerDriver",
                "ServerHosts", "ServerProbes", "SpecImport", "Specs", "Storage", "SystemCalls",
                "Takeover", "TreeFiles",
            ]),
        tests(
            "CommandLine/CommandsTests",
            [
                "ArgumentParser", "AviaryJute", "AviaryRecords", "Commands", "Configuration",
                "EnsemblePlan", "Ensembles", "Formats", "Messages", "ServerCore", "ServerDriver",
                "ServerProbes", "Storage", "Takeover",
            ]),
        tests(
            "CommandLine/InteractiveShellTests",
            [
                "AviaryClient", "AviaryJute", "AviaryRecords", "ClientLogins", "Configuration",
                "InteractiveShell", "Simulation",
            ]),
        tests("Testing/FuzzingTests", ["Fuzzing"]),
        tests(
            "Testing/SimulationTests",
            ["AviaryJute", "AviaryMutants", "AviaryRecords", "Quorum", "Simulation", "Storage"]),
    ]
)

let upcoming = [
    "ExistentialAny", "ImmutableWeakCaptures", "InferIsolatedConformances",
    "InternalImportsByDefault", "MemberImportVisibility", "NonisolatedNonsendingByDefault",
]
// Some targets see CoreFoundation through swift-certificates. CoreFoundation re-exports
// structures of the C library, so with MemberImportVisibility these targets would have to import them from
// CoreFoundation in some builds and from Glibc in others.
@MainActor func seesCoreFoundation(_ target: Target) -> Bool {
    target.name == "Certificates"
        || target.dependencies.contains { dependency in
            guard case .targetItem(let name, _) = dependency else { return false }
            return package.targets.contains { $0.name == name && seesCoreFoundation($0) }
        }
}
// What the simulator runs. To optimize a target takes five times as long as to compile it.
let simulated: Set = [
    "AviaryJute", "AviaryRecords", "AviaryRecipeMachines", "Configuration", "DataHistory",
    "EnsemblePlan", "Quorum", "Reconciler", "Salvage", "ServerCore", "Simulation", "Storage",
    "Tree",
]
// Tests/runner/build.sh sets these two variables.
let isQuickBuild = Context.environment["AVIARY_BUILD"] == "quick"
let buildsSimulations = Context.environment["AVIARY_BUILD"] == "simulations"
let countsLines = Context.environment["AVIARY_BUILD"] == "coverage"
let testIndex = Context.environment["AVIARY_TEST_INDEX"]
// .ci/run sets this one. A new warning of a later compiler must not stop the build of a user.
let refusesWarnings = Context.environment["AVIARY_WARNINGS"] == "errors"
package.targets.removeAll {
    $0.name == "SimulationTests" ? isQuickBuild : $0.isTest && buildsSimulations
}
for target in package.targets where target.type != .system {
    let isStrict = !seesCoreFoundation(target)
    let features = upcoming.filter { $0 != "MemberImportVisibility" || isStrict }
    target.swiftSettings =
        features.map { .enableUpcomingFeature($0) }
        + [.enableExperimentalFeature("Lifetimes"), .strictMemorySafety()]
    if refusesWarnings { target.swiftSettings?.append(.treatAllWarnings(as: .error)) }
    // Simulated ensembles take seconds with optimized sources.
    if buildsSimulations || countsLines, simulated.contains(target.name) {
        target.swiftSettings?.append(.unsafeFlags(["-O", "-assert-config", "Debug"]))
    }
    if let testIndex, target.isTest {
        target.swiftSettings?.append(
            .unsafeFlags([
                "-index-store-path", testIndex, "-index-ignore-system-modules",
                "-index-ignore-clang-modules",
            ]))
    }
    // Tests are debug builds. Sources/Base/AviaryMutants explains the use of this flag.
    if !isQuickBuild {
        target.swiftSettings?.append(.define("MUTANTS", .when(configuration: .debug)))
    }
}
