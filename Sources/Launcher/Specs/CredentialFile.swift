// The file that --credential names.

import Configuration
import Messages
import Storage

package enum CredentialFile {
    /// Returns `user:password` from the first line of a file.
    package static func read(_ credential: String) throws -> String {
        let form = "--credential takes a file whose first line is user:password"
        let found: [UInt8]?
        do throws(StorageError) {
            found = try NamedFile.read(credential)
        } catch {
            throw LauncherError(
                .wrong,
                "the credential \(credential) \(error.message). \(form); 'ls -ld \(credential)' shows "
                    + "what it is")
        }
        guard let bytes = found else {
            throw LauncherError(.wrong, "there is no file \(credential). \(form)")
        }
        let line = FileText.decode(bytes).prefix { $0 != "\n" }
        guard line.contains(":") else {
            throw LauncherError(
                .wrong,
                "the first line of \(credential) is not user:password. \(form)")
        }
        return String(line)
    }
}
