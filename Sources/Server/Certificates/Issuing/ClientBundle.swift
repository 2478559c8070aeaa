import Configuration
import Storage
import SystemCalls

/// The files with which an application connects.
package enum ClientBundle {
    /// One of these files.
    package struct File: Sendable {
        package let name: String
        package let bytes: [UInt8]
        /// Whether it has the private key, so that only its owner may read it.
        package let isSecret: Bool
    }

    /// Java wants a password for a key store; only the mode of the file protects the key.
    private static let storePassword = "changeit"

    /// Returns the files for a folder with this absolute path; `trusted` are the CAs as PEM.
    package static func files(
        _ own: KeyAndCertificate, trusted: String, folder: String
    ) throws -> [File] {
        let lines = javaSettings(folder: folder).map {
            "\($0.key)=\(PropertiesFile.escaped($0.value))\n"
        }
        return [
            File(name: "ca.pem", bytes: Array(trusted.utf8), isSecret: false),
            File(name: "client.pem", bytes: Array(own.pem.utf8), isSecret: true),
            File(
                name: "client.p12", bytes: try own.pkcs12(password: storePassword), isSecret: true),
            File(name: "client.properties", bytes: Array(lines.joined().utf8), isSecret: false),
        ]
    }

    /// Writes these files; an application that reads one meanwhile finds the old or the new content.
    package static func write(_ own: KeyAndCertificate, trusted: String, to folder: String) throws {
        try POSIXFileSystem().makeDirectory(folder)
        for file in try files(own, trusted: trusted, folder: folder) {
            let path = "\(folder)/\(file.name)"
            let temporary = "\(path).\(String(UInt64.random(in: .min ... .max), radix: 36)).tmp"
            do throws(SystemError) {
                try Files.create(temporary, with: file.bytes, mode: file.isSecret ? 0o600 : 0o644)
                try Files.move(temporary, to: path)
            } catch {
                try? Files.removeFile(temporary)
                throw StorageError(.inputOutput, "cannot be written (\(error))", path: path)
            }
        }
    }

    /// Returns the properties of a Java client that uses the files in this folder.
    package static func javaSettings(folder: String) -> [(key: String, value: String)] {
        [
            ("zookeeper.client.secure", "true"),
            ("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty"),
            ("zookeeper.ssl.keyStore.location", folder + "/client.p12"),
            ("zookeeper.ssl.keyStore.password", storePassword),
            ("zookeeper.ssl.trustStore.location", folder + "/ca.pem"),
        ]
    }
}
