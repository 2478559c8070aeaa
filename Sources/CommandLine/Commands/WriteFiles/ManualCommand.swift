import ArgumentParser
import Formats

/// The subcommand `aviary man`: a manual page made from the command tree that also parses the arguments.
struct ManualCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "man", abstract: "Print the manual page.",
        discussion: "aviary man | man -l -")

    func run() {
        let root = AviaryCommand.configuration
        var page = """
            .TH AVIARY 1 "" "aviary \(root.version)"
            .SH NAME
            aviary \\- \(ManualCommand.roff(root.abstract))
            .SH SYNOPSIS
            .B aviary
            .I SUBCOMMAND
            [options]
            .SH DESCRIPTION
            Aviary starts, changes and examines ZooKeeper ensembles.
            .B aviary help
            .I SUBCOMMAND
            explains the options of a subcommand.

            """
        for group in root.groupedSubcommands {
            page += ".SH \(group.name.uppercased())\n"
            for each in group.subcommands.map({ $0.configuration }) {
                page += ".SS \(each.commandName ?? "")\n\(ManualCommand.roff(each.abstract))\n"
                for inner in each.subcommands.map({ $0.configuration }) {
                    page +=
                        ".TP\n.B \(inner.commandName ?? "")\n\(ManualCommand.roff(inner.abstract))\n"
                }
            }
        }
        Program.show(page + ManualCommand.end)
    }

    private static let end = """
        .SH EXIT STATUS
        0 done; 1 failed; 2 a plan has changes; 64 wrong usage; 65 the spec or a configuration is
        wrong; 69 the ensemble cannot be reached or has no quorum; 75 interrupted, run the same
        command again to continue.
        .SH ENVIRONMENT
        .TP
        .B AVIARY_HOME
        The folder of all ensembles; --dir overrides it.
        .TP
        .B NO_COLOR
        If it is set and not empty, the output has no colours.
        .SH SEE ALSO
        The manual, in share/doc/aviary of the package or tarball.
        """

    /// Escapes text so that the formatter takes no character for a command.
    private static func roff(_ text: String) -> String {
        text.split(separator: "\n", omittingEmptySubsequences: false).map { line in
            let escaped = line.escaping(["\\": "\\e", "-": "\\-"])
            return line.first == "." || line.first == "'" ? "\\&" + escaped : escaped
        }.joined(separator: "\n")
    }
}
