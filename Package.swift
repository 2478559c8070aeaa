// swift-tools-version: 6.3
import PackageDescription

// The order of the targets shows the design: a target imports only targets above it.
// Documentation/Internals/ARCHITECTURE.md explains what each target contains, and why.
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
        .package(url: "https://github.com/apple/swift-nio.git", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", from: "2.37.6"),
    ],
    targets: [
        // Encodings, and the deliberate bugs of the mutation tests
        .target(name: "AviaryJute"),
        .target(name: "AviaryMutants"),
        .target(name: "CChecksum"),
        // `make` sets these variables. Other builds do not know their commit.
        .target(
            name: "CCommit",
            cSettings: ["AVIARY_COMMIT", "AVIARY_TAG"].compactMap { name in
                Context.environment[name].map { .define(name, to: "\"\($0)\"") }
            }),
        // The call by which a process becomes the parent of orphans
        .target(name: "CReaper"),
        // The part of the system's resolver that Swift does not offer
        .target(
            name: "AviaryResolver",
            linkerSettings: [.linkedLibrary("resolv", .when(platforms: [.macOS]))]),
        // The console's page, which only C can put into the program
        .target(
            name: "ConsolePage",
            exclude: ["console.html", "console.css", "console.js", "script"]),
        .systemLibrary(
            name: "CYAML", pkgConfig: "yaml-0.1",
            providers: [.apt(["libyaml-dev"]), .brew(["libyaml"])]),
        .target(name: "YAML", dependencies: ["CYAML"]),
        // The records of the protocol and of the files
        .target(name: "AviaryRecords", dependencies: ["AviaryJute"]),
        // Logins with user and password, on both sides
        .target(
            name: "AviaryDigestMD5",
            dependencies: [
                "AviaryJute",
                .product(name: "Crypto", package: "swift-crypto"),
            ]),
        // Settings, the tree and the storage, independent of each other
        .target(name: "Configuration", dependencies: ["AviaryJute", "AviaryRecords"]),
        .target(
            name: "Tree",
            dependencies: ["AviaryJute", "AviaryMutants", "AviaryRecords", "CChecksum"]),
        .target(
            name: "Storage",
            dependencies: ["AviaryJute", "AviaryMutants", "AviaryRecords", "CChecksum"]),
        // The launcher's planner: the next safe step of a change
        .target(name: "EnsemblePlan", dependencies: ["AviaryJute", "AviaryRecords"]),
        // The format of specs
        .target(
            name: "Specs",
            dependencies: [
                "AviaryJute", "AviaryRecords", "Configuration", "EnsemblePlan", "YAML",
            ]),
        // What is left of an ensemble that has lost a majority of its disks
        .target(
            name: "Salvage",
            dependencies: [
                "AviaryJute", "AviaryMutants", "AviaryRecords", "Configuration", "EnsemblePlan",
                "Storage",
            ]),
        // Keys, certificates and TLS, for servers and clients
        .target(
            name: "Certificates",
            dependencies: [
                "AviaryRecords", "Configuration", "Storage",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "X509", package: "swift-certificates"),
            ]),
        // Elections and the order of transactions, as state machines without I/O
        .target(
            name: "Quorum",
            dependencies: ["AviaryJute", "AviaryMutants", "AviaryRecords", "Configuration"]),
        // All decisions of a server
        .target(
            name: "ServerCore",
            dependencies: [
                "AviaryDigestMD5", "AviaryJute", "AviaryMutants", "AviaryRecords", "Configuration",
                "Quorum", "Storage", "Tree",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "Crypto", package: "swift-crypto"),
            ]),
        // Locks, elections and other recipes, as state machines without I/O
        .target(
            name: "AviaryRecipeMachines",
            dependencies: ["AviaryJute", "AviaryMutants", "AviaryRecords"]),
        // The client library
        .target(
            name: "AviaryClient",
            dependencies: [
                "AviaryDigestMD5", "AviaryJute", "AviaryRecords", "AviaryResolver",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
            ]),
        // Recipes over the client library
        .target(
            name: "AviaryRecipes",
            dependencies: [
                "AviaryClient", "AviaryJute", "AviaryRecipeMachines", "AviaryRecords",
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        // Ensembles from a seed, and the checkers that watch them
        .target(
            name: "Simulation",
            dependencies: [
                "AviaryJute", "AviaryRecipeMachines", "AviaryRecords", "Configuration",
                "DataHistory", "EnsemblePlan", "Quorum", "Salvage", "ServerCore", "Storage",
            ]),
        // Runs a server: sockets, threads and files
        .target(
            name: "AviaryServer",
            dependencies: [
                "AviaryClient", "AviaryJute", "AviaryRecipeMachines", "AviaryRecords", "CChecksum",
                "Certificates", "Configuration", "ConsolePage", "EnsemblePlan", "Quorum",
                "ServerCore", "ServerProbes", "Specs", "Storage",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOTLS", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
            ]),

        // The commands of `aviary cli`
        .target(
            name: "AviaryShell",
            dependencies: [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Certificates", "Configuration",
                "Storage",
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),

        // What the files of a server tell: transactions, snapshots, and the history of a znode
        .target(
            name: "DataHistory",
            dependencies: [
                "AviaryJute", "AviaryRecords", "EnsemblePlan", "ServerCore", "Storage", "Tree",
            ]),

        // The launcher, from what it asks a server to what it changes and repairs.
        // The state of a server, as it answers at its ports
        .target(
            name: "ServerProbes",
            dependencies: [
                "AviaryJute", "AviaryRecords", "Configuration", "EnsemblePlan", "Specs", "Storage",
            ]),
        // The files and processes of servers: on this machine, in containers and on other hosts
        .target(
            name: "ServerHosts",
            dependencies: [
                "AviaryJute", "AviaryRecords", "Configuration", "EnsemblePlan", "ServerProbes",
                "Specs", "Storage",
            ]),
        // The entrypoint of the container image: from environment variables to one server
        .target(
            name: "ContainerImage",
            dependencies: [
                "AviaryJute", "AviaryRecords", "Configuration", "ServerHosts", "ServerProbes",
                "Specs",
            ]),
        // Specs from the configuration files of Apache ZooKeeper, or from a running ensemble
        .target(
            name: "SpecImport",
            dependencies: [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Configuration", "EnsemblePlan",
                "ServerProbes", "Specs", "Storage",
            ]),
        // Ensembles that the launcher has started: their record, start, stop and status
        .target(
            name: "AviaryEnsemble",
            dependencies: [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Configuration", "EnsemblePlan",
                "ServerCore", "ServerHosts", "ServerProbes", "Specs", "Storage",
            ]),
        // Running copies of an ensemble's history
        .target(
            name: "Backups",
            dependencies: [
                "AviaryRecords", "AviaryServer", "DataHistory", "EnsemblePlan", "ServerCore",
                "ServerHosts", "ServerProbes", "Specs", "Storage", "Tree",
            ]),
        // Subtrees as files: export, comparison and import; and their way back to a moment
        .target(
            name: "TreeFiles",
            dependencies: [
                "AviaryClient", "AviaryJute", "AviaryRecords", "Configuration", "DataHistory",
                "EnsemblePlan", "ServerHosts", "ServerProbes", "Specs", "Storage",
            ]),
        // Servers that fail by plan, for `aviary test --chaos`
        .target(
            name: "Faults",
            dependencies: [
                "AviaryRecords", "ServerHosts",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        // Files for other tools: Docker Compose, Kubernetes and systemd
        .target(
            name: "Manifests",
            dependencies: [
                "AviaryEnsemble", "AviaryJute", "ContainerImage", "EnsemblePlan", "ServerHosts",
                "Specs",
            ]),
        // Changes of running ensembles, step by step
        .target(
            name: "EnsembleChanges",
            dependencies: [
                "AviaryClient", "AviaryEnsemble", "AviaryJute", "AviaryRecords", "Configuration",
                "EnsemblePlan", "ServerHosts", "ServerProbes", "Specs", "Storage",
            ]),
        // Finds what is wrong with an ensemble, and repairs what is safe
        .target(
            name: "EnsembleDoctor",
            dependencies: [
                "AviaryClient", "AviaryEnsemble", "AviaryJute", "AviaryRecords", "Configuration",
                "EnsemblePlan", "ServerHosts", "ServerProbes", "Specs", "Storage",
            ]),

        // Invalid input for every decoder
        .target(
            name: "Fuzzing",
            dependencies: [
                "AviaryJute", "AviaryRecords", "Configuration", "Quorum", "ServerCore",
                "Simulation", "Specs", "Storage", "YAML",
            ]),

        // The verbs of the program
        .target(
            name: "AviaryCommands",
            dependencies: [
                "AviaryClient", "AviaryEnsemble", "AviaryRecipes", "AviaryRecords", "AviaryServer",
                "AviaryShell", "Backups", "Configuration", "ContainerImage", "CReaper",
                "DataHistory", "EnsembleChanges", "EnsembleDoctor", "EnsemblePlan", "Faults",
                "Manifests", "Salvage", "ServerCore", "ServerHosts", "ServerProbes", "SpecImport",
                "Specs", "Storage", "TreeFiles",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        // The three programs
        .executableTarget(
            name: "aviary",
            dependencies: [
                "AviaryCommands", "CCommit",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        .executableTarget(
            name: "simulate", dependencies: ["AviaryMutants", "Simulation", "Storage"]),
        .executableTarget(name: "fuzz", dependencies: ["Fuzzing"]),

        // Rules for the sources themselves, such as the layers of these targets
        .testTarget(name: "TidyTests", exclude: ["Interface.txt"]),
        .testTarget(name: "YAMLTests", dependencies: ["YAML"]),
        .testTarget(name: "JuteTests", dependencies: ["AviaryJute"]),
        .testTarget(name: "RecordsTests", dependencies: ["AviaryJute", "AviaryRecords"]),
        .testTarget(name: "ConfigurationTests", dependencies: ["Configuration", "AviaryRecords"]),
        .testTarget(
            name: "CertificatesTests",
            dependencies: [
                "AviaryRecords", "Certificates", "Configuration", "Simulation",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "X509", package: "swift-certificates"),
            ]),
        .testTarget(name: "TreeTests", dependencies: ["AviaryJute", "AviaryRecords", "Tree"]),
        .testTarget(
            name: "StorageTests",
            dependencies: ["AviaryJute", "AviaryRecords", "Simulation", "Storage"]),
        .testTarget(
            name: "AviaryClientTests",
            dependencies: [
                "AviaryClient", "AviaryDigestMD5", "AviaryJute", "AviaryRecords",
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(
            name: "RecipesTests",
            dependencies: ["AviaryJute", "AviaryRecipeMachines", "AviaryRecords"]),
        .testTarget(
            name: "AviaryRecipesTests",
            dependencies: [
                "AviaryClient", "AviaryJute", "AviaryRecipeMachines", "AviaryRecipes",
                "AviaryRecords",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(
            name: "AviaryShellTests",
            dependencies: [
                "AviaryClient", "AviaryJute", "AviaryRecords", "AviaryShell", "Simulation",
            ]),
        .testTarget(
            name: "EnsembleTests",
            dependencies: [
                "AviaryCommands", "AviaryEnsemble", "AviaryJute", "AviaryRecords", "Configuration",
                "ContainerImage", "EnsembleChanges", "EnsembleDoctor", "EnsemblePlan", "Faults",
                "Manifests", "ServerHosts", "ServerProbes", "SpecImport", "Specs", "Storage",
                "TreeFiles",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        .testTarget(
            name: "QuorumTests",
            dependencies: [
                "AviaryJute", "AviaryRecords", "Configuration", "Quorum", "Simulation",
            ],
            exclude: ["Scenarios"]),
        .testTarget(
            name: "AviaryServerTests",
            dependencies: [
                "AviaryJute", "AviaryRecords", "AviaryServer", "Configuration", "EnsemblePlan",
                "ServerCore", "ServerProbes", "Simulation", "Storage",
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
            ]),
        .testTarget(
            name: "DataHistoryTests",
            dependencies: [
                "AviaryJute", "AviaryRecords", "DataHistory", "Simulation", "Storage",
            ]),
        .testTarget(
            name: "BackupsTests",
            dependencies: [
                "AviaryJute", "AviaryRecords", "AviaryServer", "Backups", "DataHistory",
                "ServerHosts", "ServerProbes", "Simulation", "Specs", "Storage",
            ]),
        .testTarget(
            name: "SalvageTests",
            dependencies: [
                "AviaryJute", "AviaryRecords", "Configuration", "Salvage", "Simulation", "Storage",
            ]),
        .testTarget(name: "FuzzingTests", dependencies: ["Fuzzing"]),
        .testTarget(
            name: "SimulationTests",
            dependencies: [
                "AviaryJute", "AviaryMutants", "AviaryRecords", "Simulation", "Storage",
            ]),
        .testTarget(
            name: "ServerCoreTests",
            dependencies: [
                "AviaryDigestMD5", "AviaryJute", "AviaryRecords", "Configuration", "Quorum",
                "ServerCore", "Simulation", "Storage", "Tree",
            ]),
    ]
)

let upcoming = [
    "ExistentialAny", "ImmutableWeakCaptures", "InferIsolatedConformances",
    "InternalImportsByDefault", "MemberImportVisibility", "NonisolatedNonsendingByDefault",
]
// These targets see CoreFoundation through swift-certificates. CoreFoundation re-exports
// structures of the C library, so with MemberImportVisibility these targets would have to import them from
// CoreFoundation in some builds and from Glibc in others.
let seesCoreFoundation: Set = [
    "Certificates", "CertificatesTests", "AviaryServer", "AviaryServerTests", "AviaryShell",
    "AviaryShellTests", "AviaryCommands", "Backups", "BackupsTests", "EnsembleTests", "aviary",
]
// What the simulator runs, and the unit tests that compute most. To optimize a target takes five times
// as long as to compile it.
let computing: Set = [
    "AviaryJute", "AviaryRecords", "AviaryRecipeMachines", "Configuration", "DataHistory",
    "EnsemblePlan", "Fuzzing", "Quorum", "Salvage", "ServerCore", "Simulation", "Storage", "Tree",
]
for target in package.targets where target.type != .system {
    let features = upcoming.filter {
        $0 != "MemberImportVisibility" || !seesCoreFoundation.contains(target.name)
    }
    target.swiftSettings =
        features.map { .enableUpcomingFeature($0) }
        + [
            .enableExperimentalFeature("Lifetimes"),
            .strictMemorySafety(),
            .treatAllWarnings(as: .error),
        ]
    // Tests/run.py sets this variable. Simulated ensembles take seconds with optimized sources.
    if Context.environment["AVIARY_TEST_BUILD"] != nil, computing.contains(target.name) {
        target.swiftSettings?.append(.unsafeFlags(["-O", "-assert-config", "Debug"]))
    }
    // Tests are debug builds. Sources/AviaryMutants explains the use of this flag.
    target.swiftSettings?.append(.define("MUTANTS", .when(configuration: .debug)))
}
