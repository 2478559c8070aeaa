extension Int {
    /// Returns the number with the noun, such as "1 step" or "2 steps".
    package func counted(_ noun: String) -> String { "\(self) \(noun)\(self == 1 ? "" : "s")" }
}
