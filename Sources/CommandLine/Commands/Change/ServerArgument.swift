import ArgumentParser
import Messages

/// A server id, or the spec of servers that aviary does not start.
///
/// Other commands take such a spec, so users also type it here.
enum ServerArgument: ExpressibleByArgument {
    case id(Int)
    case spec(String)

    init?(argument: String) {
        if let id = Int(argument) {
            self = .id(id)
        } else if argument.hasSuffix(".yaml") || argument.hasSuffix(".yml") {
            self = .spec(argument)
        } else {
            return nil
        }
    }
}

extension [ServerArgument] {
    /// Returns the ids, if all arguments are ids.
    ///
    /// - Throws: a complaint that tells what to do with a spec instead.
    func ids(for subcommand: String) throws -> [Int] {
        try map { argument in
            switch argument {
            case .id(let id): return id
            case .spec(let path): throw try SpecFile.refusal(path, for: subcommand)
            }
        }
    }
}

extension SpecFile {
    /// Returns the complaint of a command that edits the launcher's record and takes no spec.
    static func refusal(_ path: String, for subcommand: String) throws -> LauncherError {
        let spec = try read(path)
        guard spec.runtime == .external else {
            return LauncherError(
                .misused,
                "\(subcommand) takes the name of an ensemble, not a spec: type --ensemble "
                    ++ "\(spec.name) instead of \(path). To apply the spec: '\(run: .apply, path)'")
        }
        return LauncherError(
            .misused,
            "aviary does not start the servers of \(spec.name) (runtime external). Edit "
                ++ "'servers' in \(path). Then '\(run: .plan, path)' shows the steps, and "
                ++ "'\(run: .apply, path, "--credential", "FILE")' carries them out")
    }
}
