/// A table for people, with as many columns as fit the terminal.
package struct TextTable {
    /// A column with a cell for each row.
    package struct Column {
        var title: String
        /// The columns with the highest rank are left out first; those with 0 never.
        var rank: Int
        var isNumber: Bool
        var cells: [String]

        package init(title: String, rank: Int, isNumber: Bool = false, cells: [String]) {
            self.title = title
            self.rank = rank
            self.isNumber = isNumber
            self.cells = cells.map(PlainText.line)
        }

        fileprivate var width: Int { cells.reduce(title.count) { max($0, $1.count) } }
    }

    private let columns: [Column]

    package init(columns: [Column]) { self.columns = columns }

    /// Returns the line of titles and a line for each row.
    ///
    /// A line has at most `width` characters; nil means any number. `colour` returns the escape
    /// sequence for the cell of a column in a row.
    package func lines(
        width: Int?, colour: (_ title: String, _ row: Int) -> String? = { _, _ in nil }
    ) -> [String] {
        var chosen = columns
        while let width, TextTable.width(of: chosen) > width,
            let last = chosen.map(\.rank).max(), last > 0
        {
            chosen.removeAll { $0.rank == last }
        }
        let titles = TextTable.line(chosen.map { ($0, $0.title, nil) })
        return [titles]
            + (columns.first?.cells.indices ?? 0..<0).map { row in
                TextTable.line(chosen.map { ($0, $0.cells[row], colour($0.title, row)) })
            }
    }

    private static func width(of columns: [Column]) -> Int {
        columns.reduce(-2) { $0 + $1.width + 2 }
    }

    private static func line(_ cells: [(Column, text: String, colour: String?)]) -> String {
        var line = ""
        for (place, (column, text, colour)) in cells.enumerated() {
            let blanks = String(repeating: " ", count: column.width - text.count)
            let painted = colour.map { "\($0)\(text)\u{1b}[0m" } ?? text
            let isLast = place == cells.count - 1
            line += column.isNumber ? blanks + painted : painted + (isLast ? "" : blanks)
            if !isLast { line += "  " }
        }
        return line
    }
}
