import AviaryJute
import Testing

@testable import ServerCore

struct CertificateCredentialTests {
    @Test(arguments: [
        ("CN=a", true), ("CN=a,O=b\\,c", true), ("", true), ("a", false), ("CN=a,b", false),
        ("=a", false), (",", false),
    ])
    func `an id in an ACL is a list of names and values`(_ id: String, _ isValid: Bool) {
        #expect(CertificateCredential.isValid(id: ByteString(id)) == isValid)
    }
}
