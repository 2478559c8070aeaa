// Reads the systemd units of this host as systemd does: with the drop-ins that change them.

internal import Storage

/// The files of systemd's units.
struct UnitFiles {
    /// Where systemd finds units, and puts those that it makes from scripts in /etc/init.d.
    private static let places = [
        "/etc/systemd/system", "/run/systemd/system", "/run/systemd/generator.late",
        "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system",
    ]

    /// The folders and the names in them.
    ///
    /// A file hides those of the same name in later folders.
    private let folders: [(path: String, names: Set<String>)]

    /// Lists them; `root` is the folder with the system's files, for tests.
    init(below root: String = "") {
        folders = UnitFiles.places.map { place in
            (root + place, Set((try? POSIXFileSystem().list(root + place)) ?? []))
        }
    }

    /// The names of all services, without templates, which run no server themselves.
    var services: [String] {
        let all = Set(folders.flatMap(\.names)).filter { $0.hasSuffix(".service") }
        return all.filter { !$0.hasSuffix("@.service") }.sorted()
    }

    /// Returns the text of a unit and then its drop-ins, in the order in which they count; nil if it is
    /// masked, or cannot be read.
    ///
    /// What a takeover has added is left out.
    func text(of unit: String) -> String? {
        guard let folder = folders.first(where: { $0.names.contains(unit) }),
            let text = KernelFile.text("\(folder.path)/\(unit)"), !text.isEmpty
        else { return nil }
        var dropIns: [String: String] = [:]
        for name in UnitFiles.dropInFolders(of: unit) {
            for folder in folders where folder.names.contains(name) {
                let path = "\(folder.path)/\(name)"
                for file in (try? POSIXFileSystem().list(path)) ?? []
                where file.hasSuffix(".conf") && dropIns[file] == nil {
                    dropIns[file] = "\(path)/\(file)"
                }
            }
        }
        for name in UnitTakeover.names { dropIns[name] = nil }
        let others = dropIns.sorted { $0.key < $1.key }.compactMap { KernelFile.text($0.value) }
        return ([text] + others).joined(separator: "\n")
    }

    /// Returns the names of the folders with a unit's drop-ins, the one that counts most first.
    ///
    /// `a-b.service` also has those of `a-.service` and of all services.
    static func dropInFolders(of unit: String) -> [String] {
        let parts = unit.dropLast(".service".count).split(
            separator: "-", omittingEmptySubsequences: false)
        let families = (1..<max(parts.count, 1)).reversed().map { count in
            parts.prefix(count).joined(separator: "-") + "-.service.d"
        }
        return ["\(unit).d"] + families + ["service.d"]
    }
}
