// A file that cannot be read, or is too large, does not pass for an absent or a shorter one.

import AviaryRecords
import Ensembles
import Messages
import ServerHosts
import Storage
import Testing

@testable import ContainerImage
@testable import TreeFiles

final class UnreadableFilesTests {
    private let path = "/tmp/aviary-unreadable-\(UInt64.random(in: 0 ... .max))"
    private let files = POSIXFileSystem()

    init() throws { try files.makeDirectory(path) }

    deinit { try? FileTree.remove(path, in: files) }

    /// Puts a folder in the place of a file, so that even root cannot read it.
    private func spoil(_ name: String) throws { try files.makeDirectory("\(path)/\(name)/inner") }

    @Test func `a container does not start without a file that it cannot read`() throws {
        let reader = ContainerReader()
        #expect(reader.text(path + "/myid") == nil && reader.names(in: path + "/absent") == nil)
        try reader.requireRead(configuration: path + "/zoo.cfg")
        try spoil("zoo.cfg")
        #expect(reader.text(path + "/zoo.cfg") == nil)
        let error = #expect(throws: StorageError.self) {
            try reader.requireRead(configuration: self.path + "/zoo.cfg")
        }
        #expect(error?.path == path + "/zoo.cfg")
    }

    @Test func `no other ensemble takes the place of a default that cannot be read`() throws {
        try files.makeDirectory(path + "/other")
        try LauncherFile.write("", to: path + "/other/launcher")
        let home = EnsembleHome(path)
        #expect(try home.find(nil).name == "other")
        try spoil(".current")
        let error = #expect(throws: LauncherError.self) { try home.find(nil) }
        #expect(error?.description.contains("the default ensemble is not known") == true)
        #expect(try home.find("other").name == "other")
    }

    @Test func `an ACL file is not cut at its limit`() throws {
        let text =
            "world:anyone:r\n#" + String(repeating: "-", count: 1 << 20) + "\nip:10.0.0.1:a\n"
        try LauncherFile.write(text, to: path + "/@acl")
        let error = #expect(throws: LauncherError.self) {
            try TreeFolder(self.path, dataBytesMax: 1000).check()
        }
        #expect(error?.description.contains("@acl is larger than 1 MiB") == true)
    }
}
