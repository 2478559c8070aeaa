import ServerProbes
import Testing

@testable import Commands

struct ConsoleCommandTests {
    @Test func `a file leads the browser to the console, whatever the credential contains`() {
        let page = ConsoleCommand.page(
            to: "http://localhost:8080/console", as: "super:a b</script>\"é")
        #expect(
            page.contains(
                #"location.replace("http://localhost:8080/console#login=super%3Aa%20b%3C%2F"#
                    + #"script%3E%22%C3%A9")"#))
        #expect(page.components(of: "</script>") == 1)
        #expect(ConsoleCommand.page(to: "http://h/<", as: nil).contains("http://h/\\u003c\""))
    }

    @Test func `the command in the console's own findings can be typed`() throws {
        _ = try AviaryCommand.parseAsRoot(["health", "--live", "--server", "zk1:2181"])
    }
}

extension String {
    /// How often a text occurs.
    fileprivate func components(of text: String) -> Int {
        ranges(of: text).count
    }
}
