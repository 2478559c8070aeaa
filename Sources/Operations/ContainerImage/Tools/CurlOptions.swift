// The arguments of `curl` that health checks and scripts around a server use.

/// The parsed arguments of `curl`.
struct CurlOptions: Equatable {
    /// An argument that this curl does not support, with curl's exit code.
    struct Refusal: Error, Equatable {
        var message: String
        var code: Int32 = 2
    }

    /// Whether an HTTP status of 400 or more is a failure; the page is then not printed (`-f`).
    var fails = false
    var isSilent = false
    var showsErrors = false
    var includesHead = false
    var followsRedirects = false
    var method = "GET"
    var headers: [String] = []
    /// The file to write the page to; nil is standard output.
    var output: String?
    /// The time limit of the whole request.
    var seconds: Double?
    var connectSeconds: Double?
    /// The text to print after the page (`-w`).
    var format = ""
    var version: Int?
    var host = ""
    var port = 80
    var path = "/"

    init(_ words: [String]) throws(Refusal) {
        var words = words[...]
        var addresses: [String] = []
        while let word = words.popFirst() {
            if word.hasPrefix("--") {
                let name = String(word.dropFirst(2))
                try set(CurlOptions.long[name].map(String.init) ?? name, word) { words.popFirst() }
            } else if word.hasPrefix("-"), word.count > 1 {
                var letters = word.dropFirst()
                while let letter = letters.popFirst() {
                    try set(String(letter), "-\(letter)") {
                        defer { letters = "" }
                        return letters.isEmpty ? words.popFirst() : String(letters)
                    }
                }
            } else {
                addresses.append(word)
            }
        }
        guard let address = addresses.first, addresses.count == 1 else {
            throw Refusal(message: "one URL is needed, as in: curl -f http://localhost:8080/livez")
        }
        try read(address)
    }

    private static let long: [String: Character] = [
        "fail": "f", "silent": "s", "show-error": "S", "output": "o", "max-time": "m",
        "write-out": "w", "include": "i", "head": "I", "location": "L", "header": "H",
        "request": "X", "no-buffer": "N", "ipv4": "4", "ipv6": "6", "get": "G", "globoff": "g",
        "disable": "q", "insecure": "k", "verbose": "v",
    ]

    /// Applies one option; `value` returns the argument that follows it.
    private mutating func set(
        _ option: String, _ written: String, _ value: () -> String?
    ) throws(Refusal) {
        func word() throws(Refusal) -> String {
            guard let text = value() else { throw Refusal(message: "\(written) needs a value") }
            return text
        }
        func number() throws(Refusal) -> Double {
            let text = try word()
            guard let number = Double(text), number > 0, number < 1e6 else {
                throw Refusal(message: "\(written) \(text): a number of seconds is needed")
            }
            return number
        }
        switch option {
        case "f": fails = true
        case "s": isSilent = true
        case "S": showsErrors = true
        case "i": includesHead = true
        case "I": (method, includesHead) = ("HEAD", true)
        case "L": followsRedirects = true
        case "4", "6": version = Int(option)
        // Options for certificates and connections that make no difference here.
        case "N", "G", "g", "q", "k", "v", "no-progress-meter": break
        case "o": output = try word()
        case "m": seconds = try number()
        case "connect-timeout": connectSeconds = try number()
        case "H": headers.append(try word())
        case "w": format = try CurlOptions.checked(try word())
        case "X":
            method = try word()
            guard ["GET", "HEAD", "POST"].contains(method) else {
                throw Refusal(message: "-X \(method): this curl has only GET, HEAD and POST")
            }
        default:
            throw Refusal(
                message: "\(written): this image has a small curl for health checks, without this "
                    + "option. It has -f -s -S -o -m -w -i -I -L -H -X and --connect-timeout")
        }
    }

    /// Returns the format if all its variables are known.
    private static func checked(_ format: String) throws(Refusal) -> String {
        let rest = variables.reduce(format) { text, name in
            text.split(separator: "%{\(name)}", omittingEmptySubsequences: false).joined()
        }
        guard !rest.contains("%") else {
            throw Refusal(message: "-w \(format): this curl knows only %{http_code}")
        }
        return format
    }

    private static let variables = ["http_code", "response_code"]

    /// Returns the text that `-w` prints for an HTTP status.
    func footer(_ status: Int) -> String {
        let digits = String(status)
        let code = String(repeating: "0", count: max(0, 3 - digits.count)) + digits
        var text = format
        for (mark, value) in CurlOptions.variables.map({ ("%{\($0)}", code) })
            + [("\\n", "\n"), ("\\t", "\t"), ("\\r", "\r")]
        {
            text = text.split(separator: mark, omittingEmptySubsequences: false)
                .joined(separator: value)
        }
        return text
    }

    private mutating func read(_ address: String) throws(Refusal) {
        var rest = address[...]
        if let mark = rest.firstRange(of: "://") {
            let scheme = rest[..<mark.lowerBound].lowercased()
            guard scheme == "http" else {
                throw Refusal(
                    message: "\(address): this curl speaks only HTTP without TLS", code: 1)
            }
            rest = rest[mark.upperBound...]
        }
        rest = rest.prefix { $0 != "#" }
        let authority = rest.prefix { $0 != "/" && $0 != "?" }
        let page = rest[authority.endIndex...]
        path = page.hasPrefix("/") ? String(page) : "/" + page
        var name = authority
        if let colon = authority.lastIndex(of: ":"), authority.last != "]" {
            name = authority[..<colon]
            port = Int(authority[authority.index(after: colon)...]) ?? 0
        }
        if name.first == "[", name.last == "]" { name = name.dropFirst().dropLast() }
        let isPlain = path.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f }
        guard !name.isEmpty, !name.contains("@"), (1...65535).contains(port), isPlain else {
            throw Refusal(
                message: "\(address) is not a URL of the form http://HOST:PORT/PATH", code: 3)
        }
        host = String(name)
    }
}
