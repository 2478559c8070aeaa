package import Configuration
package import Storage
import Synchronization
import SystemCalls

/// A krb5.conf, as far as Java reads it differently from MIT's library.
package struct KerberosFile {
    private static let variable = "KRB5_CONFIG"
    /// The paths of this process's copies, by their text.
    private static let copies = Mutex<[String: String]>([:])

    private let isNamed: Bool
    private let paths: [String]
    private let fileSystem: any FileSystem

    /// Takes the file of `java.security.krb5.conf`, or for nil those that the library would read.
    package init(_ path: String?, in fileSystem: any FileSystem) {
        let list = path ?? ProcessEnvironment[Self.variable] ?? "/etc/krb5.conf"
        // The variable can name a copy of the process that has started this one.
        paths = list.split(separator: ":").map { String($0) }
            .filter { $0 == list || !$0.hasPrefix("/proc/") }
        isNamed = path != nil
        self.fileSystem = fileSystem
    }

    /// The keytab of a JAAS section that names none (`default_keytab_name`).
    package var defaultKeytab: String? {
        var isInDefaults = false
        for line in paths.flatMap(lines).map(Self.bare) {
            if line.hasPrefix("[") { isInDefaults = line.hasPrefix("[libdefaults]") }
            let parts = line.split(separator: "=", maxSplits: 1).map(Self.bare)
            guard isInDefaults, parts.count == 2, parts[0] == "default_keytab_name" else {
                continue
            }
            return String(parts[1]).filter { $0 != "\"" }
        }
        return nil
    }

    /// Makes the library of this process read the file.
    ///
    /// The library skips all lines before the first section that is not indented. So it gets a copy
    /// without indentation of such a file.
    package func activate() throws(ConfigurationProblem) {
        var list: [String] = []
        for path in paths {
            let all = lines(path)
            if all.first(where: { Self.bare($0).hasPrefix("[") })?.hasPrefix("[") == false {
                list.append(try copy(all.map(Self.bare).joined(separator: "\n") + "\n", of: path))
            }
            list.append(path)
        }
        let value = list.joined(separator: ":")
        guard isNamed || list != paths, ProcessEnvironment[Self.variable] != value else { return }
        ProcessEnvironment[Self.variable] = value
    }

    /// Returns the path of a file with this text, which ends with the process.
    private func copy(_ text: String, of path: String) throws(ConfigurationProblem) -> String {
        if let known = Self.copies.withLock({ $0[text] }) { return known }
        do throws(SystemError) {
            let descriptor = try Files.openUnnamed(Files.temporaryFolder + "/krb5-")
            try Descriptor.write(Array(text.utf8), to: descriptor)
            let made = "\(Files.resolved("/proc/self") ?? "/proc/self")/fd/\(descriptor)"
            Self.copies.withLock { $0[text] = made }
            return made
        } catch {
            throw ConfigurationProblem(
                .error,
                "remove the blanks before the first section: MIT's library skips it otherwise, "
                    + "and no copy can be written to \(Files.temporaryFolder): \(error)",
                file: path, line: nil)
        }
    }

    private func lines(_ path: String) -> [Substring] {
        let bytes = try? AtomicFile.read(Files.absolute(path), in: fileSystem)
        return FileText.decode(bytes ?? []).split(whereSeparator: \.isNewline)
    }

    private static func bare(_ text: Substring) -> Substring {
        var rest = text.drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return rest
    }
}
