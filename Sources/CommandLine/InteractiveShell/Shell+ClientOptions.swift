package import AviaryClient
import Storage

extension Shell {
    /// Returns the TLS settings and the login of the shell, for other clients of the program.
    ///
    /// They come from the environment, and from `file` if the user names one. Throws `badArguments` with
    /// a message for the user if they cannot be used.
    package static func clientOptions(
        file: String?, warn: (String) -> Void
    ) throws(ZooKeeperError) -> ZooKeeperClient.Options {
        do throws(CommandFailure) {
            let settings = try ConnectionSettings(
                file: file, javaFlags: ConnectionSettings.javaFlags, in: POSIXFileSystem())
            settings.warnings.forEach(warn)
            var options = ZooKeeperClient.Options()
            options.tls = settings.tls
            options.login = settings.login
            return options
        } catch {
            throw ZooKeeperError(.badArguments, error.message)
        }
    }
}
