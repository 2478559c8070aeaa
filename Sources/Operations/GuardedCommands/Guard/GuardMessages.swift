/// What a guard tells the subcommand about the command, a line for each message.
enum GuardReport: Equatable {
    /// The guard can start the command.
    case ready
    /// The command has begun.
    case begun
    /// The command cannot be started, for this reason of the system.
    case failed(Int32)
    /// Ctrl-C was typed.
    case interrupted
    /// A signal has stopped the command, and it can continue.
    case stopped(signal: Int32)
    /// The command has ended, with this status of `waitpid`.
    case ended(status: Int32)

    /// The message as a line of text.
    var line: String {
        switch self {
        case .ready: "ready 0\n"
        case .begun: "begun 0\n"
        case .failed(let reason): "failed \(reason)\n"
        case .interrupted: "interrupted 0\n"
        case .stopped(let signal): "stopped \(signal)\n"
        case .ended(let status): "ended \(status)\n"
        }
    }

    /// Reads such a line.
    init?(_ line: ArraySlice<UInt8>) {
        let words = String(decoding: line, as: UTF8.self).split(separator: " ")
        guard words.count == 2, let number = Int32(words[1]) else { return nil }
        switch words[0] {
        case "ready": self = .ready
        case "begun": self = .begun
        case "failed": self = .failed(number)
        case "interrupted": self = .interrupted
        case "stopped": self = .stopped(signal: number)
        case "ended": self = .ended(status: number)
        default: return nil
        }
    }
}

/// What the subcommand tells the guard, a line for each message.
enum GuardOrder: Equatable {
    /// Start the command.
    case start
    /// The lock is certain until then.
    case hold(GuardPlan.Limit)
    /// What is left of the command may stay.
    case free

    /// The message as a line of text, with times in milliseconds.
    var line: String {
        switch self {
        case .start: "start\n"
        case .free: "free\n"
        case .hold(let limit): "\(Int(limit.asked * 1000)) \(Int(limit.killed * 1000))\n"
        }
    }

    /// Reads such a line.
    init?(_ line: ArraySlice<UInt8>) {
        let text = String(decoding: line, as: UTF8.self)
        let numbers = text.split(separator: " ").compactMap { Int($0) }
        if text == "start" {
            self = .start
        } else if text == "free" {
            self = .free
        } else if numbers.count == 2 {
            let (asked, killed) = (Double(numbers[0]) / 1000, Double(numbers[1]) / 1000)
            self = .hold(GuardPlan.Limit(asked: asked, killed: killed))
        } else {
            return nil
        }
    }
}

/// Bytes that have come, as lines.
struct LineBuffer {
    private var bytes: [UInt8] = []

    /// Adds bytes, and returns the lines that are complete now.
    mutating func add(_ more: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        bytes += more
        var parts = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        bytes = Array(parts.removeLast())
        return parts
    }
}
