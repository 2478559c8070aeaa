// What a takeover has replaced on this host. It is kept until the old server is back.

import ServerHosts
internal import Specs
internal import Storage
import SystemCalls

/// The old server at a client port, and how it was started.
struct TakeoverRecord: Equatable {
    /// The path of its zoo.cfg.
    var configuration: String
    /// The way in which it was started; nil if a systemd unit did it.
    var image: ProcessImage?
    /// The systemd unit.
    var unit: String?

    /// The folder of all records of this host and user.
    static var folder: String {
        func variable(_ name: String) -> String? {
            ProcessEnvironment[name].flatMap { $0.isEmpty ? nil : $0 }
        }
        if let home = variable("AVIARY_HOME"), home.hasPrefix("/") { return home + "/.replaced" }
        if OwnProcess.user == 0 { return SSHSettings().directory + "/.replaced" }
        return (variable("HOME") ?? "/tmp") + "/.local/state/aviary/.replaced"
    }

    static func path(_ port: Int) -> String { "\(folder)/\(port)" }

    /// Reads the record of a port; nil if there is none.
    init?(port: Int) { self.init(file: TakeoverRecord.path(port)) }

    init?(file: String) {
        guard var bytes = try? AtomicFile.read(file, in: POSIXFileSystem()),
            let message = try? HostMessage.take(from: &bytes), message.words.count >= 9,
            message.words[0] == "replaced-1"
        else { return nil }
        let words = message.words
        configuration = words[1]
        unit = words[2].isEmpty ? nil : words[2]
        guard let user = UInt32(words[5]), let group = UInt32(words[6]),
            let count = Int(words[8]), count > 0, count <= words.count - 9
        else { return }
        image = ProcessImage(
            words: Array(words[9..<(9 + count)]), environment: Array(words[(9 + count)...]),
            directory: words[3], output: words[4].isEmpty ? nil : words[4], user: user,
            group: group, openFilesMax: Int(words[7]))
    }

    init(configuration: String, image: ProcessImage?, unit: String?) {
        self.configuration = configuration
        self.image = image
        self.unit = unit
    }

    /// Writes the record.
    ///
    /// The environment of a server can contain passwords, so only this user may read it.
    func write(port: Int) throws {
        try TakeoverRecord.makeFolder()
        try AtomicFile.write(bytes, to: TakeoverRecord.path(port), in: POSIXFileSystem())
    }

    var bytes: [UInt8] {
        var words = ["replaced-1", configuration, unit ?? ""]
        words += [image?.directory ?? "", image?.output ?? ""]
        words += [image?.user, image?.group].map { $0.map { String($0) } ?? "" }
        words.append(image?.openFilesMax.map { String($0) } ?? "")
        words.append(String(image?.words.count ?? 0))
        words += (image?.words ?? []) + (image?.environment ?? [])
        return HostMessage(words: words).bytes
    }

    static func makeFolder(_ folder: String = folder) throws(StorageError) {
        try POSIXFileSystem().makeDirectory(folder)
        try? Files.setMode(0o700, of: folder)
    }

    static func remove(port: Int) { try? POSIXFileSystem().remove(path(port)) }
}
