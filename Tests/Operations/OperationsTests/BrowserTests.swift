import Testing

@testable import ConsoleAccess

struct BrowserTests {
    @Test func `a file leads the browser to the console, whatever the credential contains`() {
        let page = Browser.page(
            to: "http://localhost:8080/console", as: "super:a b</script>\"é")
        #expect(
            page.contains(
                #"location.replace("http://localhost:8080/console#login=super%3Aa%20b%3C%2F"#
                    + #"script%3E%22%C3%A9")"#))
        #expect(page.ranges(of: "</script>").count == 1)
        #expect(Browser.page(to: "http://h/<", as: nil).contains("http://h/\\u003c\""))
    }
}
