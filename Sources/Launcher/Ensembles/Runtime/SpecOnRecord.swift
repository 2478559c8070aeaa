// The spec file that the ensemble was started from or changed to last, and whether it is up to
// date.

import Configuration
package import Messages
internal import ServerHosts
package import Specs
internal import Storage
import SystemCalls

extension EnsembleState {
    /// Takes the absolute path of the ensemble's spec file, unless that is a pipe.
    package mutating func rememberSpecFile(_ file: String) {
        if !NamedFile.isPassing(file) { specFile = Files.absolute(file) }
    }

    /// Returns the ensemble's spec file, if it is in another folder than `file`.
    ///
    /// Such files belong to two projects. Only the servers of this machine count: a spec for other
    /// hosts means the same servers in every copy.
    package func specOfOtherProject(than file: String) -> String? {
        guard let own = specFile, !NamedFile.isPassing(file), !NamedFile.isPassing(own),
            let runtime = spec?.runtime, runtime != .ssh
        else { return nil }
        return SpecFolders.folder(of: own) == SpecFolders.folder(of: file) ? nil : own
    }

    /// The ensemble's spec file, if `apply` would change the ensemble with it; otherwise nil.
    package var staleSpecFile: String? {
        guard let standing = specStanding, !standing.changes.isEmpty else { return nil }
        return standing.file
    }

    /// The meaning of the ensemble's spec file now; nil if the file cannot be read.
    package var specStanding: SpecStanding? {
        guard let file = specFile, let spec = specInFile, let desired = try? DesiredState(self)
        else { return nil }
        return SpecStanding(file, spec, desired)
    }

    /// What the ensemble's spec file says now; nil if it cannot be read.
    var specInFile: EnsembleSpec? {
        guard let file = specFile, !NamedFile.isPassing(file),
            let bytes = (try? AtomicFile.read(file, in: POSIXFileSystem(), sizeMax: 2 << 20)) ?? nil
        else { return nil }
        return SpecParser.parse(
            FileText.decode(bytes), file: file, defaultName: name, folders: SpecFolders(of: file)
        ).spec
    }
}

extension SpecFolders {
    /// Creates the folders for a spec file; for a pipe, the working directory stands for its folder.
    package init(of file: String) {
        let folder = SpecFolders.folder(of: NamedFile.isPassing(file) ? "-" : file)
        self.init(spec: folder, home: ProcessEnvironment["HOME"])
    }

    /// Returns the folder of a file, the same by every link that leads there.
    fileprivate static func folder(of file: String) -> String {
        let path = Files.resolved(file) ?? Files.absolute(file)
        let folder = "/" + path.split(separator: "/").dropLast().joined(separator: "/")
        return Files.resolved(folder) ?? folder
    }
}

/// The changes that `apply` would make to an ensemble with its spec file.
package struct SpecStanding: Equatable, Sendable {
    /// The path of the file.
    package var file: String
    /// The changes; if they are impossible, one text with the reason.
    package var changes: [String]
    /// The ids of former members in the file, with the ids of the servers that have replaced them.
    package var standIns: [Int: Int]
    /// The servers that the file leaves on other hosts than it names.
    var displacements: [Displacement] = []

    init(_ file: String, _ spec: EnsembleSpec, _ desired: DesiredState) {
        self.file = file
        var other = desired
        // A look at the file must not wait for a new host.
        other.isMachine = { _, _ in false }
        do throws(LauncherError) {
            try other.adopt(spec)
            changes = SpecDifference.between(desired.spec, other.spec).map(\.text)
            (standIns, displacements) = (other.standIns, other.displacements)
        } catch {
            changes = [error.description]
            standIns = [:]
        }
    }

    /// Returns what the user must know about the file after a change that did not come from it; nil
    /// if nothing.
    ///
    /// `newIDs` are those that the change has given.
    package func note(ensemble: String, newIDs: [Int]) -> Message? {
        guard changes.isEmpty else {
            return
                "The file \(file) is out of date: \(run: .apply, file) would undo later "
                ++ "changes. Edit it, or write it again without its comments: "
                ++ "\(run: .spec, "--ensemble", ensemble) > \(file)"
        }
        let new = standIns.filter { newIDs.contains($0.value) }
        return SpecStanding.text(new, in: file).map {
            "\($0): an id is never used twice."
                ++ (displacements.isEmpty ? " The file needs no edit." : "")
        }
    }

    /// Names the servers that the old ids in a spec file stand for; nil if there are no old ids.
    package static func text(_ standIns: [Int: Int], in file: String) -> String? {
        let pairs = standIns.sorted { $0.key < $1.key }.map { "server \($0) is now server \($1)" }
        guard !pairs.isEmpty else { return nil }
        return "In \(file), \(pairs.joined(separator: ", "))"
    }
}
