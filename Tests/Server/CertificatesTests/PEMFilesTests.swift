import Configuration
import Foundation
import Simulation
import SwiftASN1
import Testing

@testable import Certificates

/// PEM files and password files as editors save them.
struct PEMFilesTests {
    private let fileSystem = SimulatedFileSystem()

    private func pem(_ names: String...) throws -> String {
        try names.map { name in
            try TestCertificate(name, isAuthority: true).certificate.serializeAsPEM().pemString
        }.joined(separator: "\n") + "\n"
    }

    @Test func `every authority in a trust store is trusted, whatever the encoding`() throws {
        let text = try pem("first", "second")
        let variants = [
            Data(text.utf8), Data([0xEF, 0xBB, 0xBF]) + Data(text.utf8),
            Data([0xFF, 0xFE]) + text.data(using: .utf16LittleEndian)!,
            Data(text.replacingOccurrences(of: "\n", with: "\r\n").utf8),
        ]
        try fileSystem.makeDirectory("/d")
        var store = TLSSettings.Store()
        store.location = "/d/ca.pem"
        for data in variants {
            fileSystem.install(Array(data), at: "/d/ca.pem")
            #expect(try TLSFiles.trust(store, "ssl.trustStore.location", in: fileSystem).count == 2)
        }
    }
}
