import Ensembles
import Formats
import SystemCalls

/// Shows something every second: in place on a terminal, table after table in a file.
struct LiveView {
    /// What there is to show at a moment.
    struct Picture {
        /// The name of the ensemble, and what the table is about.
        var title: String
        var json: JSONValue
        /// Returns the table; a line has at most `width` characters, and nil means any number.
        var text: (_ width: Int?) -> String
    }

    private let output: OutputOptions
    private let look: () -> Picture

    init(_ output: OutputOptions, look: @escaping () -> Picture) {
        self.output = output
        self.look = look
    }

    /// Shows the status of an ensemble.
    init(_ output: OutputOptions, isAboutLoad: Bool, look: @escaping () -> EnsembleStatus) {
        var earlier: EnsembleStatus?
        self.init(output) {
            let status = look()
            let table = StatusTable(status, since: earlier, isLive: isAboutLoad)
            let json = status.json(since: earlier)
            earlier = status
            return Picture(title: status.name, json: json) { width in
                table.text(width: width, isColoured: Program.isColoured)
            }
        }
    }

    /// Shows one picture after the other, until Ctrl-C or SIGTERM.
    func run() {
        let interruption = Interruption()
        var linesAbove = 0
        var width: Int?
        repeat {
            let picture = look()
            if output.json {
                Program.show(picture.json.text)
            } else {
                let newWidth = Program.size?.width
                // A narrower terminal has broken the lines of the last picture: begin at the top.
                if let width, let newWidth, newWidth < width {
                    print("\u{1b}[H\u{1b}[2J", terminator: "")
                    linesAbove = 0
                }
                width = newWidth
                linesAbove = draw(picture, over: linesAbove)
            }
        } while !interruption.wait(milliseconds: 1000)
    }

    /// Draws the table, and returns the number of lines between its first line and the cursor.
    private func draw(_ picture: Picture, over linesAbove: Int) -> Int {
        let size = Program.size
        let text = "\(picture.title)  \(WallClock.localTime)\n" + picture.text(size?.width) + "\n"
        guard Program.isTerminal else {
            Program.show(text)
            return 0
        }
        // Keep one line free for the cursor, or the terminal would scroll.
        var lines = Program.plain(text).split(separator: "\n", omittingEmptySubsequences: false)
            .dropLast()
        if let height = size?.height, lines.count >= height, height > 1 {
            lines = lines.prefix(height - 1)
        }
        let start = linesAbove > 0 ? "\u{1b}[\(linesAbove)A\r" : ""
        print(
            start + lines.map { $0 + "\u{1b}[K\n" }.joined() + "\u{1b}[J", terminator: "")
        Program.flush()
        return lines.count
    }
}
