import Testing

@testable import Certificates

struct CertificateNamesTests {
    @Test(arguments: [
        ("zk1.example", "ZK1.example."), ("*.example", "zk1.example"), ("zk-*.a", "zk-12.a"),
        ("zk_1", "zk_1"),
    ])
    func `a certificate is valid for the host that it names`(_ pattern: String, _ host: String) {
        #expect(CertificateNames.matches(pattern, host))
    }

    @Test(arguments: [
        ("zk1.example", "zk2.example"), ("*.example", "a.b.example"), ("*.example", "example"),
        ("*.example", ".example"), ("*", "zk1"), ("zk*1.a", "zk1.a"), ("a.*.b", "a.x.b"),
        ("**.a", "xy.a"), ("", ""),
    ])
    func `a certificate is not valid for any other host`(_ pattern: String, _ host: String) {
        #expect(!CertificateNames.matches(pattern, host))
    }
}
