// Every proposed command can be typed, and no message spells a command as plain text.

import ArgumentParser
import Foundation
import Messages
import Testing

@testable import Commands

/// Code that writes for programs: manifests, marks in crontabs, a plan's header, a health check.
private let generators = [
    "Operations/Manifests/", "Operations/Takeover/OldStarts/", "Launcher/Runtimes/ChangePlanFile",
    "Launcher/ServerHosts/Docker/DockerHost",
]

/// The code of the sources without comments, by path; literals that continue in the next line are joined.
private let sources: [String: String] = {
    let root =
        (0..<4).reduce(URL(fileURLWithPath: #filePath)) { url, _ in
            url.deletingLastPathComponent()
        }.path + "/Sources/"
    var sources: [String: String] = [:]
    for path in FileManager.default.subpaths(atPath: root) ?? [] where path.hasSuffix(".swift") {
        guard
            ["Launcher/", "Operations/", "CommandLine/Commands/"].contains(where: path.hasPrefix),
            let text = try? String(contentsOfFile: root + path, encoding: .utf8)
        else { continue }
        sources[path] = text.replacingOccurrences(
            of: #"(?m)^ *//.*|"\n *\+\+? ""#, with: "", options: .regularExpression)
    }
    return sources
}()

/// Returns the parser's command that the first words name, and their number.
private func command(_ words: [String]) -> (type: any ParsableCommand.Type, depth: Int) {
    var found: (type: any ParsableCommand.Type, depth: Int) = (AviaryCommand.self, 0)
    for word in words {
        let next = found.type.configuration.subcommands.first {
            $0.configuration.commandName == word
        }
        guard let next else { break }
        found = (next, found.depth + 1)
    }
    return found
}

private func words(of subcommand: Remedy.Subcommand) -> [String] {
    subcommand.rawValue.split(separator: " ").map(String.init)
}

/// Returns the literal options in the remedies of this code that their subcommands do not have.
private func unknownOptions(in code: String) -> [String] {
    code.components(separatedBy: #"\(run: ."#).dropFirst().flatMap { rest -> [String] in
        var depth = 1
        let call = rest.prefix { character in
            depth += character == "(" ? 1 : character == ")" ? -1 : 0
            return depth > 0
        }
        let all = call.split { !$0.isLetter && $0 != "-" }.map(String.init).prefix { $0 != "--" }
        let subcommand = Remedy.Subcommand.allCases.first { "\($0)" == all.first }
        guard let subcommand else { return [String(call)] }
        let options = all.filter { $0.hasPrefix("-") && $0 != "-" }
        // The shell of `cli` has a parser of its own.
        guard !options.isEmpty, subcommand != .cli else { return [] }
        let type = command(words(of: subcommand) + all.dropFirst()).type
        let usage = AviaryCommand.usageString(for: type, includeHidden: true)
        let help = AviaryCommand.helpMessage(for: type, includeHidden: true)
        let known = (usage + help).split { !$0.isLetter && $0 != "-" }
        return options.filter { !known.contains($0[...]) }.map { "\(subcommand) \($0)" }
    }
}

/// Returns the commands that this code spells as plain text, outside of help texts.
private func spelledCommands(in code: String) -> [String] {
    let help =
        #"(abstract:|discussion:|examples =|help:|Help\(|shellCommand\()\s*("""(?s:.*?)"""|".*")"#
    return code.replacingOccurrences(of: help, with: "", options: .regularExpression)
        .components(separatedBy: "aviary ").dropFirst()
        .map { String($0.prefix { $0.isLetter || $0 == "-" }) }
        .filter { Remedy.Subcommand(rawValue: $0) != nil }
}

@Test(arguments: Remedy.Subcommand.allCases)
func `the parser has every subcommand of a remedy`(subcommand: Remedy.Subcommand) {
    #expect(command(words(of: subcommand)).depth == words(of: subcommand).count)
}

@Test func `every option in a remedy is one of its subcommand`() {
    #expect(unknownOptions(in: #""\(run: .apply, f(x), "--abandon", "--no")""#) == ["apply --no"])
    #expect(sources.values.count { $0.contains(#"\(run: ."#) } > 20)
    for (path, code) in sources { #expect(unknownOptions(in: code) == [], "\(path)") }
}

@Test func `no message spells a command as plain text`() {
    #expect(spelledCommands(in: "help: \"aviary ls\"\nnote(\"Type: aviary up\")") == ["up"])
    for (path, code) in sources where !generators.contains(where: path.hasPrefix) {
        #expect(spelledCommands(in: code) == [], "\(path): write \\(run: …) in a Message")
    }
}
