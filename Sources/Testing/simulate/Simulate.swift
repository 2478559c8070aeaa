import Simulation
import Storage
import SystemCalls

/// Runs simulations: one seed, traced or shortened, or many seeds on all cores.
@main
struct Simulate {
    private static let usage = """
        usage: simulate [KIND] [--first N] [--seconds S | --seeds N] [--jobs N] [--limits TEXT]
               simulate [KIND] --seed N [--trace | --shrink] [--limits TEXT]
               simulate [--first N] --mutant NAME [SEEDS]
               simulate [--first N] [--seeds N] --power-losses
               simulate [KIND] [--first N] [--seeds N] --digests
               simulate [--first N] [--seeds N] --rules
               simulate --history DIR TRANSACTIONS
               simulate --serve <FRAMES
        KIND is --peers, --copies, --ensemble, --planned, --recipes, --locks, --moves, --disasters, --files, --repairs,
        --lists, --sickness or --slips
        """
    private static let serverKinds: [SimulationRun.Kind] = [.peers, .ensemble, .planned]

    private var seed: UInt64?
    private var isTraced = false
    private var isShrunk = false
    private var wantsPowerLosses = false
    private var wantsDigests = false
    private var wantsRules = false
    private var mutant: (name: String, seedCount: Int)?
    /// An empty directory that gets the files of a server, and the number of transactions in them.
    private var history: (directory: String, count: Int)?
    /// The distance between two seeds, if this process is a job of a campaign.
    private var step: UInt64?
    private var campaign = Campaign(
        kinds: [], first: 1, seedCount: nil, seconds: 10, jobs: Campaign.coreCount)

    static func main() {
        if CommandLine.arguments.last == "--serve" { return serve() }
        var program = Simulate()
        guard program.read(CommandLine.arguments.dropFirst()) else {
            print(usage)
            OwnProcess.end(2)
        }
        if program.campaign.kinds.isEmpty {
            // The servers behave no differently with recipes, or if their disks are only imagined
            // to be lost.
            program.campaign.kinds =
                serverKinds
                + (program.wantsDigests
                    ? []
                    : [
                        .lists, .recipes, .locks, .moves, .disasters, .files, .copies, .sickness,
                        .slips,
                    ])
        }
        OwnProcess.end(program.run())
    }

    /// Parses the arguments; returns false if they are invalid.
    private mutating func read(_ given: ArraySlice<String>) -> Bool {
        var arguments = given
        while let argument = arguments.popFirst() {
            switch argument {
            case "--trace": isTraced = true
            case "--shrink": isShrunk = true
            case "--power-losses": wantsPowerLosses = true
            case "--rules": wantsRules = true
            case "--digests": wantsDigests = true
            case "--peers": campaign.kinds.append(.peers)
            case "--copies": campaign.kinds.append(.copies)
            case "--lists": campaign.kinds.append(.lists)
            case "--ensemble": campaign.kinds.append(.ensemble)
            case "--planned": campaign.kinds.append(.planned)
            case "--repairs": campaign.kinds.append(.repairs)
            case "--sickness": campaign.kinds.append(.sickness)
            case "--slips": campaign.kinds.append(.slips)
            case "--moves": campaign.kinds.append(.moves)
            case "--locks": campaign.kinds.append(.locks)
            case "--recipes": campaign.kinds.append(.recipes)
            case "--disasters": campaign.kinds.append(.disasters)
            case "--files": campaign.kinds.append(.files)
            default:
                let value = arguments.popFirst() ?? ""
                if argument == "--history" {
                    guard let count = arguments.popFirst().flatMap({ Int($0) }), count > 0 else {
                        return false
                    }
                    history = (value, count)
                    continue
                }
                guard set(argument, value) else { return false }
                if argument == "--mutant", let count = arguments.first.flatMap({ Int($0) }) {
                    mutant?.seedCount = count
                    arguments.removeFirst()
                }
            }
        }
        return true
    }

    private mutating func set(_ option: String, _ value: String) -> Bool {
        switch option {
        case "--mutant": mutant = (value, 400)
        case "--limits":
            guard let limits = RunLimits(value) else { return false }
            campaign.limits = limits
        default:
            guard let number = UInt32(value) else { return false }
            switch option {
            case "--seed": seed = UInt64(number)
            case "--first": campaign.first = UInt64(number)
            case "--seeds": campaign.seedCount = UInt64(number)
            case "--seconds": campaign.seconds = Int64(number)
            case "--jobs": campaign.jobs = max(1, Int(number))
            case "--step": step = UInt64(number)
            default: return false
            }
        }
        return true
    }

    /// Runs the program and returns its exit code.
    private func run() -> Int32 {
        if let mutant {
            return MutantHunt(
                name: mutant.name, first: campaign.first, seedCount: mutant.seedCount
            ).run()
        }
        if let history { return write(history.count, to: history.directory) }
        if wantsPowerLosses {
            let count = campaign.seedCount ?? 400
            return PowerLosses(first: campaign.first, seedCount: count).run() ? 0 : 1
        }
        if wantsRules {
            RuleWorth(first: campaign.first, seedCount: campaign.seedCount ?? 400).run()
            return 0
        }
        if wantsDigests {
            campaign.printDigests()
            return 0
        }
        if let step { return campaign.work(step: step) ? 0 : 1 }
        guard let seed else { return campaign.run() ? 0 : 1 }
        var isWell = true
        for kind in campaign.kinds {
            let run = SimulationRun(kind, seed: seed, limits: campaign.limits)
            isWell = (isShrunk ? shrink(run) : tell(run)) && isWell
        }
        return isWell ? 0 : 1
    }

    /// Writes the files of a server, to measure `aviary history` and others with them.
    private func write(_ count: Int, to directory: String) -> Int32 {
        var history = WrittenHistory(count: count)
        do throws(StorageError) {
            try history.write(to: DataDirectories(data: directory), in: POSIXFileSystem())
            return 0
        } catch {
            print(error)
            return 1
        }
    }

    /// Runs one simulation and prints its events; returns true if it has not failed.
    private func tell(_ run: SimulationRun) -> Bool {
        let report = run.report(isTraced: isTraced)
        print(report.failure ?? "\(run.kind), seed \(run.seed): passed")
        print(report.counts.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" })
        return report.failure == nil
    }

    /// Searches the shortest run with the same failure; returns true if the run does not fail.
    private func shrink(_ run: SimulationRun) -> Bool {
        guard var shrinker = Shrinker(run) else {
            print("\(run.kind), seed \(run.seed): passed")
            return true
        }
        print("\(shrinker.report.failure ?? "")\n\(size(shrinker.report)); shortening the run")
        shrinker.shrink()
        print("\(shrinker.report.failure ?? "")\n\(size(shrinker.report)):")
        for (number, fault, time) in shrinker.report.faults {
            print("    \(time) us, fault \(number): \(fault)")
        }
        print(
            "reproduce: simulate --\(run.kind) --seed \(run.seed) --limits '\(shrinker.limits)'"
                + " --trace")
        return false
    }

    private func size(_ report: SimulationRun.Report) -> String {
        "\(report.faults.count) faults, \(report.operationCount) operations,"
            + " \(report.elapsed) us"
    }
}

extension Simulate {
    /// Lets three servers answer the client in the standard input, and prints the number of its successes.
    private static func serve() {
        var frames: [UInt8] = []
        while let chunk = try? Descriptor.read(Descriptor.standardInput), !chunk.isEmpty {
            frames += chunk
        }
        do { print(try QuietEnsemble().serve(frames)) } catch { print(error) }
    }
}
