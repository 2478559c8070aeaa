/// A shell's pattern with the wildcards `*` and `?`, as in `${HOSTNAME%%.*}`.
struct ShellPattern {
    private let signs: [Character]

    init(_ text: some Sequence<Character>) { signs = Array(text) }

    /// Returns the ends of all matches that begin at `start`, in ascending order.
    private func ends(in text: [Character], from start: Int) -> [Int] {
        var ends = [start]
        for sign in signs {
            guard let first = ends.first else { break }
            if sign == "*" {
                ends = Array(first...text.count)
            } else {
                ends.removeAll { $0 == text.count || sign != "?" && sign != text[$0] }
                ends = ends.map { $0 + 1 }
            }
        }
        return ends
    }

    /// Returns the value without a prefix or a suffix that matches.
    func removing(from value: String, isAtEnd: Bool, isLongest: Bool) -> String {
        let counts =
            isAtEnd
            ? ShellPattern(signs.reversed()).ends(in: value.reversed(), from: 0)
            : ends(in: Array(value), from: 0)
        let count = (isLongest ? counts.last : counts.first) ?? 0
        return String(isAtEnd ? value.dropLast(count) : value.dropFirst(count))
    }

    /// Returns the value with `new` in place of the first match, or of each.
    func replacing(in value: String, by new: String, isEverywhere: Bool) -> String {
        let text = Array(value)
        var result = "", index = 0
        while index < text.count {
            if let end = ends(in: text, from: index).last, end > index {
                result += new
                index = end
                if !isEverywhere { break }
            } else {
                result.append(text[index])
                index += 1
            }
        }
        return result + String(text[index...])
    }
}
