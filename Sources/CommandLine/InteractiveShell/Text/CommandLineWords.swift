/// Splits a line into words at spaces and tabs.
///
/// Text in single or double quotes is one word.
///
/// Within quotes of one kind, a quote of the other kind is an ordinary character. A quote that is
/// not closed ends with the line. A line that begins with `#` is a comment and has no words.
func commandLineWords(_ line: String) -> [String] {
    var words: [String] = []
    var word = ""
    var isWord = false
    var quote: Character?
    for character in line {
        if let open = quote {
            if character == open { quote = nil } else { word.append(character) }
        } else if character == "'" || character == "\"", !isWord {
            quote = character
            isWord = true
        } else if character == " " || character == "\t" {
            if isWord { words.append(word) }
            word = ""
            isWord = false
        } else {
            word.append(character)
            isWord = true
        }
    }
    if isWord { words.append(word) }
    return words.first?.hasPrefix("#") == true ? [] : words
}
