import Configuration
import NIOHTTP1
import Testing

@testable import ServerDriver

/// The guards between the console and all other websites.
struct ConsoleGuardTests {
    private let here: [UInt8] = [127, 0, 0, 1]

    @Test(
        arguments: [
            ([127, 0, 0, 1], true), ([127, 9, 9, 9], true), ([10, 0, 0, 1], false),
            (Array(repeating: 0, count: 15) + [1], true), (Array(repeating: 0, count: 16), false),
        ] as [([UInt8], Bool)])
    func `a request from this machine has a loopback address`(_ address: [UInt8], _ isLocal: Bool) {
        #expect(ConsoleGuard.isLocal(address, own: [10, 0, 0, 2], [:]) == isLocal)
        #expect(ConsoleGuard.isLocal(address, own: address, [:]))
    }

    @Test func `outside containers, the server's own address is this machine`() {
        #expect(ConsoleGuard.trustsOwnAddress(in: nil, listensOnOne: false))
        #expect(!ConsoleGuard.trustsOwnAddress(in: .other, listensOnOne: false))
    }

    @Test(
        arguments: [
            (["X-Forwarded-For": "127.0.0.1"], true), (["X-Forwarded-For": "10.0.0.7"], false),
            (["X-Forwarded-For": "127.0.0.1, 10.0.0.7"], false), (["X-Real-IP": "10.0.0.7"], false),
            (["X-Forwarded-For": "unknown"], false), (["Forwarded": "for=127.0.0.1"], false),
        ] as [(HTTPHeaders, Bool)])
    func `a proxy on this machine does not make its clients local`(
        _ headers: HTTPHeaders, _ isLocal: Bool
    ) {
        #expect(ConsoleGuard.isLocal(here, headers) == isLocal)
    }

    @Test(
        arguments: [
            ("localhost:8080", true), ("LOCALHOST", true), ("127.0.0.1:8080", true),
            ("[::1]:8080", true), ("10.0.0.1", true), ("zk1.example.com:8080", true),
            ("ZK1.example.com.", true), ("evil.example.com:8080", false), ("", false),
            ("localhost.evil.example.com", false), ("[::1", false), (nil, false),
        ] as [(String?, Bool)])
    func `a host must be an address or a known name`(_ header: String?, _ isOwn: Bool) {
        #expect(ConsoleGuard.isOwnHost(header, ["zk1.example.com"]) == isOwn)
    }

    @Test(
        arguments: [
            (nil, true), ("http://localhost:8080", true), ("https://LocalHost:8080", true),
            ("http://localhost:8081", false), ("http://evil.example.com", false), ("null", false),
            ("localhost:8080", false),
        ] as [(String?, Bool)])
    func `an origin must be the same server`(_ origin: String?, _ isOwn: Bool) {
        #expect(ConsoleGuard.isOwnOrigin(origin, host: "localhost:8080") == isOwn)
        #expect(ConsoleGuard.isOwnOrigin(origin, host: nil) == (origin == nil))
    }

    @Test func `other websites can open the page, and never its data`() {
        let link: HTTPHeaders = [
            "Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate",
            "Sec-Fetch-Dest": "document",
        ]
        #expect(ConsoleGuard.isOwnPage(link, opensPage: true))
        #expect(!ConsoleGuard.isOwnPage(link, opensPage: false))
        for site in ["same-site", "cross-site"] {
            let others = [("cors", "empty"), ("no-cors", "script"), ("navigate", "iframe")]
            for (mode, destination) in others {
                let headers: HTTPHeaders = [
                    "Sec-Fetch-Site": site, "Sec-Fetch-Mode": mode, "Sec-Fetch-Dest": destination,
                ]
                #expect(!ConsoleGuard.isOwnPage(headers, opensPage: true), "\(site) \(mode)")
            }
        }
        for site in ["same-origin", "none"] {
            #expect(ConsoleGuard.isOwnPage(["Sec-Fetch-Site": site], opensPage: false))
        }
        // Programs and old browsers do not send it.
        #expect(ConsoleGuard.isOwnPage([:], opensPage: false))
    }

    @Test func `the page is one piece, and its policy names the hashes of its parts`() {
        let document = ConsoleDocument(
            html: "<head><!--STYLE--></head><!--SCRIPT-->", style: "a{}", script: "let a = 1")
        #expect(
            document.html == "<head><style>a{}</style></head><script>let a = 1</script>")
        // openssl dgst -sha256 -binary | base64
        let (style, script) = (
            "X1RutGBrXCt9KkSaXMK7tHftWiRscFHOhxsS8tv8hBk=",
            "LAfYd7pbFUgwfQu8b4q135PeTG2z+/coPEUYCd74eCQ="
        )
        #expect(document.policy.contains("style-src 'sha256-\(style)'"))
        #expect(document.policy.contains("script-src 'sha256-\(script)'"))
        let built = ConsoleDocument.built
        #expect(built.html.contains("<script>") && !built.html.contains("<!--S"))
    }

    @Test(
        arguments: [
            ("orders.0123456789abcdef", "orders"), ("a.b.0123456789abcdef", "a.b"),
            ("orders", "orders"), ("orders.prod", "orders.prod"),
        ])
    func `an ensemble is shown by its name`(_ mark: String, _ name: String) {
        #expect(ConsoleResponder.ensembleName(mark) == name)
    }
}
