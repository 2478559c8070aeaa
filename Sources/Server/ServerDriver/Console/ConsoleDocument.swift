import AviaryRecords
import ConsolePage
import Crypto

/// The page of the console in one piece, and the policy that keeps browsers from running anything else.
struct ConsoleDocument: Sendable {
    /// The page that is built into the program.
    static let built = ConsoleDocument(
        html: unsafe text(console_html, console_html_size),
        style: unsafe text(console_css, console_css_size),
        script: unsafe text(console_js, console_js_size))

    let html: String
    /// The value of the header `Content-Security-Policy`.
    let policy: String

    /// Puts style and script into the page, in the place of `<!--STYLE-->` and `<!--SCRIPT-->`.
    init(html: String, style: String, script: String) {
        self.html = ConsoleDocument.replace(
            "<!--SCRIPT-->", by: "<script>\(script)</script>",
            in: ConsoleDocument.replace("<!--STYLE-->", by: "<style>\(style)</style>", in: html))
        // The last two directives turn every use of text as markup into an error.
        policy =
            "default-src 'none'; connect-src 'self'; style-src \(ConsoleDocument.hash(style)); "
            + "script-src \(ConsoleDocument.hash(script)); base-uri 'none'; form-action 'none'; "
            + "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
    }

    private static func replace(_ mark: String, by text: String, in page: String) -> String {
        guard let place = page.firstRange(of: mark) else { return page }
        return "\(page[..<place.lowerBound])\(text)\(page[place.upperBound...])"
    }

    private static func hash(_ text: String) -> String {
        let digest = Base64.encode(Array(SHA256.hash(data: Array(text.utf8))))
        return "'sha256-\(String(decoding: digest, as: UTF8.self))'"
    }

    @unsafe
    private static func text(_ start: UnsafePointer<CChar>, _ count: Int) -> String {
        let bytes = unsafe UnsafeRawBufferPointer(start: start, count: count)
        return unsafe String(decoding: bytes, as: UTF8.self)
    }
}
