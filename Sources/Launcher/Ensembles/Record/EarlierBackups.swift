// The backups that a folder has kept from earlier ensembles.

import Formats
import Storage

/// Backups of other ensembles, set aside in the folder that a spec names: `FOLDER/earlier-IDENTITY`.
///
/// Each one is a complete backup. Only the operator deletes it.
package enum EarlierBackups {
    private static let prefix = "earlier-"

    /// Returns the name for the backup of an ensemble; `identity` is nil if the backup has none.
    package static func name(for identity: String?) -> String {
        // The identity comes from a file, and must not lead out of the folder.
        prefix + (identity ?? "unnamed").escaping(["/": "-"])
    }

    /// Returns their paths, in the order of their names.
    package static func all(in folder: String) -> [String] {
        let names = (try? POSIXFileSystem().list(folder)) ?? []
        let parent = folder.hasSuffix("/") ? folder : folder + "/"
        return names.filter { $0.hasPrefix(prefix) }.map { parent + $0 }
    }
}
