// The files that keys of a spec name: keys and certificates for TLS, and a JAAS file. A container
// has only files that are mounted.

import Configuration
import Formats
package import Messages
package import Specs

/// Finds the files that keys of zoo.cfg name.
package enum MountedFiles {
    /// Returns the paths, each once, in the order of the keys.
    package static func paths(_ entries: [ConfigEntry]) throws(LauncherError) -> [String] {
        var paths: [String] = []
        for entry in entries where isFile(entry.key) && !entry.value.isEmpty {
            try requireAbsolute(entry.value, of: entry.key)
            if !paths.contains(entry.value) { paths.append(entry.value) }
        }
        return paths
    }

    static func requireAbsolute(_ path: String, of key: String) throws(LauncherError) {
        guard path.hasPrefix("/"), path.unicodeScalars.allSatisfy({ $0.value >= 32 }) else {
            throw LauncherError(
                .wrong,
                "\(key) names a mounted file, so it must be an absolute path that begins "
                    + "with /: \(JSONValue.string(path).text)")
        }
    }

    /// Returns the paths for one server, whose own keys override those of the ensemble.
    package static func paths(_ server: ServerSpec, of spec: EnsembleSpec) throws(LauncherError)
        -> [String]
    {
        let own = Set(server.config.map(\.key))
        return try pathsWithKeytabs(spec.config.filter { !own.contains($0.key) } + server.config)
    }

    package static func isFile(_ key: String) -> Bool {
        key == "java.security.auth.login.config" || key == "java.security.krb5.conf"
            || key == SecretFile.key
            || (key.hasPrefix("ssl.") || key.hasPrefix("metricsProvider.ssl."))
                && [".location", ".passwordPath"].contains { key.hasSuffix($0) }
    }

    /// Returns a unique name for each file in a Kubernetes secret.
    ///
    /// It is the file's own name, as far as Kubernetes allows.
    package static func names(_ paths: [String]) -> [(path: String, name: String)] {
        var taken: Set<String> = []
        return paths.map { path in
            let last = path.split(separator: "/").last ?? "file"
            let plain = String(
                last.map { letter in
                    let isAllowed =
                        letter.isASCII
                        && (letter.isLetter || letter.isNumber || "-_.".contains(letter))
                    return isAllowed ? letter : "-"
                }.prefix(200))
            var name = plain.hasPrefix(".") ? "file" + plain : plain
            var number = 2
            while !taken.insert(name).inserted {
                name = "\(number)-\(plain)"
                number += 1
            }
            return (path, name)
        }
    }
}
