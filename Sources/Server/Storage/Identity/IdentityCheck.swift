package import AviaryRecords

/// Decides whether a server may start from its data directories.
///
/// The check only uses the given facts, and changes nothing. It refuses every start that could lose
/// writes. A server with the history of another one would confirm writes that it never had. And of
/// two servers with the same identity, each loses writes that the other has confirmed.
package struct IdentityCheck: Equatable, Sendable {
    /// The facts about one directory.
    package struct Place: Equatable, Sendable {
        /// The absolute path of the directory.
        package var path: String
        /// The content of the directory's file `identity`; nil if there is none.
        package var identity: DataIdentity?
        /// Whether the directory holds a snapshot or a log.
        ///
        /// Without history it belongs to no server yet.
        package var hasHistory: Bool
        /// Whether `identity` names another directory that still exists and has the same identity.
        package var originalExists: Bool

        /// Makes the facts about a directory.
        package init(
            path: String, identity: DataIdentity?, hasHistory: Bool, originalExists: Bool = false
        ) {
            self.path = path
            self.identity = identity
            self.hasHistory = hasHistory
            self.originalExists = originalExists
        }
    }

    /// The reasons why a server must not start from a directory.
    package enum Refusal: Equatable, Sendable {
        /// The directory holds the data of another ensemble.
        case ofEnsemble(String)
        /// The directory holds the data of another server.
        case ofServer(ServerID)
        /// The server was removed by this version of the configuration.
        case removed(version: Int64)
        /// Another directory holds the same data.
        case copy(of: String)
    }

    /// The decision of the check.
    package enum Verdict: Equatable, Sendable {
        /// The server may start after these identities were written to their directories.
        case start(writing: [Place])
        /// The server must not start.
        case refuse(StorageError)
    }

    /// The ensemble in zoo.cfg; nil if it names none.
    package var ensemble: String?
    /// The id in `myid`.
    package var server: ServerID
    /// The version of the server's configuration; 0 if it was never committed.
    package var version: Int64
    /// The data directory, and the directory of the log if it is another one.
    package var places: [Place]

    /// Makes a check.
    package init(ensemble: String?, server: ServerID, version: Int64, places: [Place]) {
        self.ensemble = ensemble
        self.server = server
        self.version = version
        self.places = places
    }

    /// The decision: to start, or why not.
    package var verdict: Verdict {
        for place in places {
            if let refusal = refusal(of: place) { return .refuse(error(refusal, place)) }
        }
        let changed = places.compactMap { place -> Place? in
            let identity = DataIdentity(
                ensemble: ensemble ?? place.known?.ensemble, server: server,
                directory: place.path)
            guard place.identity != identity else { return nil }
            var place = place
            place.identity = identity
            return place
        }
        return .start(writing: changed)
    }

    /// Returns why this server must not start from a directory; nil if it may.
    package func refusal(of place: Place) -> Refusal? {
        guard let identity = place.known else { return nil }
        if let ensemble, let other = identity.ensemble, other != ensemble {
            return .ofEnsemble(other)
        }
        if identity.server != server { return .ofServer(identity.server) }
        if let removed = identity.removed, version <= removed { return .removed(version: removed) }
        return place.originalExists ? .copy(of: identity.directory) : nil
    }

    private func error(_ refusal: Refusal, _ place: Place) -> StorageError {
        switch refusal {
        case .ofEnsemble(let other):
            return refused(
                place,
                "holds the data of the ensemble \(other), but zoo.cfg names \(ensemble ?? "none")",
                "name the right dataDir, or an empty one for a new server. To use this directory, "
                    + "move its data away: mv \(place.path) \(place.path).old")
        case .ofServer(let other):
            return refused(
                place,
                "holds the data of server \(other), but myid says \(server): directories "
                    + "were mixed up, or one is a copy",
                "give each server its own directory back; if this is a copy for a "
                    + "new server, remove \(DataIdentity.path(in: place.path))")
        case .removed(let version):
            let hex = String(UInt64(bitPattern: version), radix: 16)
            return refused(
                place,
                "holds the data of a server that was removed from its ensemble (by configuration "
                    + "\(hex))",
                "'aviary add' makes a new server; to let this one join again as an observer with "
                    + "its own configuration, remove \(DataIdentity.path(in: place.path))")
        case .copy(let original):
            return refused(
                place,
                "is a copy of \(original), which is still there: two servers with the same "
                    + "identity would lose each other's writes",
                "start the server from \(original), or remove that directory; to use the copy "
                    + "for a new server, remove its version-2 or its "
                    + DataIdentity.fileName)
        }
    }

    private func refused(_ place: Place, _ message: String, _ advice: String) -> StorageError {
        StorageError(.refused, message, path: place.path, advice: advice)
    }
}

extension IdentityCheck.Place {
    /// The identity of the history in the directory, if there is any.
    fileprivate var known: DataIdentity? { hasHistory ? identity : nil }
}

extension DataIdentity {
    /// Returns the identity after a configuration came into force; nil if nothing changes.
    ///
    /// `wasMember` is whether an earlier configuration had the server. A joining server is in none
    /// yet.
    package func after(version: Int64, isMember: Bool, wasMember: Bool) -> DataIdentity? {
        var next = self
        if isMember {
            next.removed = nil
        } else if wasMember, removed == nil {
            next.removed = version
        }
        return next == self ? nil : next
    }
}
