/// Characters that look like a space, or are invisible.
///
/// Java trims the characters up to the space. Web pages and word processors use the others in its
/// place, so copied text contains them.
enum Blank {
    static func contains(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0...0x20, 0x85, 0xa0, 0x2000...0x200b, 0x2028, 0x2029, 0x202f, 0x205f, 0x2060, 0x3000,
            0xfeff:
            true
        default: false
        }
    }
}

extension String {
    /// The items of a list separated by commas, without spaces around them.
    var items: [String] {
        split(separator: ",").map { String($0).trimmed }.filter { !$0.isEmpty }
    }
}
