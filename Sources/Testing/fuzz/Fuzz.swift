import Fuzzing
import SystemCalls

/// Feeds inputs to the parsers until one of them crashes or the time is over.
///
/// The program writes each input to a file before it parses it. After a crash, `fuzz --input FILE
/// TARGET` parses this input again.
@main
struct Fuzz {
    static func main() {
        var seconds: Int64 = 10
        var seed: UInt64 = 1
        var file: String?
        var names: [String] = []
        var arguments = Array(CommandLine.arguments.dropFirst())[...]
        while let argument = arguments.popFirst() {
            switch argument {
            case "--seconds": seconds = arguments.popFirst().flatMap(Int64.init) ?? seconds
            case "--seed": seed = arguments.popFirst().flatMap(UInt64.init) ?? seed
            case "--input": file = arguments.popFirst()
            default: names.append(argument)
            }
        }
        let targets = FuzzTarget.all.filter { names.isEmpty || names.contains($0.name) }
        guard !targets.isEmpty, names.allSatisfy({ name in targets.contains { $0.name == name } })
        else {
            print("usage: fuzz [--seconds S] [--seed N] [--input FILE] [TARGET ...]")
            print("targets: " + FuzzTarget.all.map(\.name).joined(separator: " "))
            OwnProcess.end(2)
        }
        for target in targets {
            if let file, let input = contents(file) {
                print("\(target.name): \(target.run(input))")
            } else {
                run(target, seed: seed, seconds: seconds)
            }
        }
    }

    private static func run(_ target: FuzzTarget, seed: UInt64, seconds: Int64) {
        let path = "fuzz-\(target.name).input"
        let descriptor = (try? Descriptor.open(path, [.readWrite, .create, .truncate])) ?? -1
        var fuzzing = FuzzRun(target, seed: seed)
        let clock = ContinuousClock()
        let end = clock.now + .seconds(seconds)
        var slowest = Duration.zero
        while clock.now < end {
            let began = clock.now
            fuzzing.step { input in
                Descriptor.resize(descriptor, to: input.count)
                Descriptor.writeOnce(input, to: descriptor, at: 0)
            }
            slowest = max(slowest, clock.now - began)
        }
        Descriptor.close(descriptor)
        try? Files.removeFile(path)
        print(
            "\(target.name): \(fuzzing.count) inputs, \(fuzzing.outcomeCount) outcomes, "
                + "the slowest took \(slowest.components.attoseconds / 1_000_000_000_000_000) ms")
    }

    private static func contents(_ path: String) -> [UInt8]? {
        try? Descriptor.read(Descriptor.open(path), count: 1 << 20)
    }
}
