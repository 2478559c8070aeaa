import AviaryRecords
import NIOSSL
import Testing

@testable import Certificates

struct PKCS12Tests {
    private func trusted(_ file: [UInt8], password: String = "secret1") throws -> [String?] {
        let contents = try PKCS12Contents(file)
        try contents.checkMark(password)
        return try PKCS12Check(contents, password: password).trusted()
            .map { DistinguishedName.subject(of: try $0.toDERBytes()) }
            .sorted { $0 ?? "" < $1 ?? "" }
    }

    @Test func `trusted certificates are read, whatever tool has encrypted them`() throws {
        #expect(try trusted(KeyStoreFiles.keytool) == ["CN=one", "CN=two"])
        #expect(try trusted(KeyStoreFiles.olderKeytool) == ["CN=one", "CN=two"])
        #expect(try trusted(KeyStoreFiles.tripleDES) == ["CN=one"])
        #expect(try trusted(KeyStoreFiles.unencrypted) == ["CN=one"])
    }

    @Test func `only the key's own certificate in its chain is trusted`() throws {
        for file in [KeyStoreFiles.mixed, KeyStoreFiles.olderMixed] {
            let names = try trusted(file)
            #expect(names == ["CN=leaf", "CN=two"])
        }
        let all = try trusted(KeyStoreFiles.mixedWithAuthority)
        #expect(all == ["CN=leaf", "CN=one", "CN=two"])
        let twins = try trusted(KeyStoreFiles.twins)
        #expect(twins == ["CN=zk", "CN=zk"])
    }

    @Test(arguments: [
        KeyStoreFiles.keytool, KeyStoreFiles.tripleDES, KeyStoreFiles.unencrypted,
        KeyStoreFiles.mixed,
    ])
    func `a wrong password or a damaged file is detected`(_ file: [UInt8]) throws {
        for password in ["secret2", "", "sécret1"] {
            #expect(throws: PKCS12Contents.Problem.self) { try trusted(file, password: password) }
        }
        for place in stride(from: 60, to: file.count, by: 97) {
            var damaged = file
            damaged[place] ^= 0x10
            // A damaged file never gives more certificates than the original, and never ends the
            // process.
            if let names = try? trusted(damaged) { #expect(try names == trusted(file)) }
            _ = try? trusted(Array(file[..<place]))
        }
    }
}
