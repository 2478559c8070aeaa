import Quorum
import Simulation
import SystemCalls

/// One process of a campaign.
///
/// It reports to the campaign in lines of text.
final class CampaignJob {
    /// A report of a job.
    enum Word {
        case began(SimulationRun.Kind, seed: UInt64)
        case failed(String)
        case ended(elapsed: Int64)
        case fired(FailoverRule)

        /// The report as a line of text.
        var line: String {
            switch self {
            case .began(let kind, let seed): "\(kind.rawValue) \(seed)"
            case .failed(let reason):
                "failed \(reason.split(separator: "\n").joined(separator: " "))"
            case .fired(let rule): "fired \(rule)"
            case .ended(let elapsed): "elapsed \(elapsed)"
            }
        }

        init?(line: Substring) {
            guard let blank = line.firstIndex(of: " ") else { return nil }
            let rest = line[line.index(after: blank)...]
            switch line[..<blank] {
            case "failed": self = .failed(String(rest))
            case "fired":
                guard let rule = FailoverRule(rawValue: String(rest)) else { return nil }
                self = .fired(rule)
            case "elapsed":
                guard let elapsed = Int64(rest) else { return nil }
                self = .ended(elapsed: elapsed)
            case let kind:
                guard let kind = SimulationRun.Kind(rawValue: String(kind)),
                    let seed = UInt64(rest)
                else { return nil }
                self = .began(kind, seed: seed)
            }
        }
    }

    /// The number of the job in the campaign.
    let number: Int
    /// The last seed that the job has started.
    private(set) var last: (kind: SimulationRun.Kind, seed: UInt64)?
    private var hasFailures = false
    /// The exit code of the process as a shell reports it; nil while the process runs.
    ///
    /// It is also 0 if the process has reported failures and ended normally.
    private(set) var ending: Int32?
    private var pid: Int32 = 0
    /// The pipe for the reports of the process; negative if the process does not run.
    private var descriptor: CInt = -1
    private var unread: [UInt8] = []

    /// Starts this program with other arguments.
    init(_ number: Int, _ words: [String]) {
        self.number = number
        do {
            let pipe = try Descriptor.makePipe()
            descriptor = pipe.read
            defer { Descriptor.close(pipe.write) }
            pid = try Processes.spawn(
                CommandLine.arguments[0], words, [(pipe.write, Descriptor.standardOutput)],
                sharesTerminal: true)
        } catch {
            end(127)
        }
    }

    private func end(_ code: Int32) {
        Descriptor.close(descriptor)
        descriptor = -1
        ending = code == 1 && hasFailures ? 0 : code
    }

    /// Waits until some jobs have reports or have ended, and returns these jobs.
    static func whoSpeak(of jobs: [CampaignJob]) -> [CampaignJob] {
        let dead = jobs.filter { $0.ending != nil }
        guard dead.isEmpty else { return dead }
        let ready = Descriptor.wait(toRead: jobs.map(\.descriptor), seconds: .infinity)
        return jobs.filter { ready.contains($0.descriptor) }
    }

    /// Reads the new reports of the job.
    func hear() -> [Word] {
        guard ending == nil else { return [] }
        guard let bytes = try? Descriptor.read(descriptor), !bytes.isEmpty else {
            end((try? Processes.collect(pid, waiting: true))?.ending.code ?? 127)
            return []
        }
        unread += bytes
        guard let end = unread.lastIndex(of: UInt8(ascii: "\n")) else { return [] }
        let lines = String(decoding: unread[..<end], as: UTF8.self)
        unread.removeSubrange(...end)
        return lines.split(separator: "\n").compactMap { line in
            let word = Word(line: line)
            switch word {
            case .began(let kind, let seed): last = (kind, seed)
            case .failed: hasFailures = true
            case .ended, .fired, nil: break
            }
            return word
        }
    }
}

extension Campaign {
    /// Runs every `step`-th seed in a job's process, and prints a line for each report.
    func work(step: UInt64) -> Bool {
        let end = ContinuousClock.now + .seconds(seconds)
        var isWell = true
        var seed = first
        func say(_ word: CampaignJob.Word) {
            print(word.line)
            OwnProcess.flushOutput()
        }
        while seedCount.map({ seed < first + $0 * step }) ?? (ContinuousClock.now < end) {
            for kind in kinds {
                say(.began(kind, seed: seed))
                let report = SimulationRun(kind, seed: seed, limits: limits).report()
                if let failure = report.failure {
                    say(.failed(failure))
                    isWell = false
                }
                for rule in report.rules where kind == .sickness { say(.fired(rule)) }
                say(.ended(elapsed: report.elapsed))
            }
            seed += step
        }
        return isWell
    }
}
