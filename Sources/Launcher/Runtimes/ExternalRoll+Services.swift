// The part of a takeover that replaces servers itself, through a service on each host.

internal import AviaryRecords
internal import EnsemblePlan
package import Messages
package import ServerHosts
internal import ServerProbes
import Specs

/// What the hosts say about a takeover before it begins.
package struct TakeoverSurvey {
    /// How each server that is left will be replaced.
    package var accounts: [String] = []
    /// What the operator should know.
    package var notes: [String] = []
    /// Whether other servers are left than before.
    package var hasNews = false
    /// Why servers cannot be replaced; nil if all can.
    package var obstacle: LauncherError?

    package init() {}

    /// Adds the notes about a server; the same one about several servers is there once.
    package mutating func add(_ notes: [String], about id: Int) {
        for text in notes {
            if let place = self.notes.firstIndex(where: { $0.hasSuffix(": \(text)") }) {
                let ids = self.notes[place].dropLast(text.count + 2)
                self.notes[place] = "\(ids), \(id): \(text)"
            } else {
                self.notes.append("server \(id): \(text)")
            }
        }
    }
}

extension ExternalRoll {
    /// Asks all hosts what will be done.
    package func survey(_ hosts: TakeoverHosts) throws -> TakeoverSurvey {
        guard let product else { return TakeoverSurvey() }
        var survey = TakeoverSurvey()
        var problems: [LauncherError] = []
        let before = left
        for member in try spec.membership().members {
            let id = member.id.number
            let place = doors[id] ?? ServerPlace(member)
            do throws(LauncherError) {
                let found = try hosts.look(at: place, on: host(of: member), replacedBy: product)
                outdated[id] = found.outdated
                if found.isDone { left.removeAll { $0 == id } }
                if found.outdated != nil, !left.contains(id) { left = (left + [id]).sorted() }
                guard left.contains(id) else { continue }
                survey.accounts.append("server \(id) at \(place.text): \(found.account)")
                survey.add(found.notes, about: id)
            } catch {
                // Another server already belongs to the product, whatever has started it.
                guard before.contains(id) else { continue }
                problems.append(
                    LauncherError(error.code, "server \(id) at \(place.text): \(error)"))
            }
        }
        if !problems.isEmpty {
            let isWrong = problems.contains { $0.code == .wrong }
            survey.obstacle = LauncherError(
                isWrong ? .wrong : .failed,
                problems.map(\.description).joined(separator: "\n") + "\nNothing was changed")
        }
        survey.hasNews = left != before
        return survey
    }

    /// Returns why a server restarts.
    func pending(_ id: ServerID, running: String?) -> [SettingChange] {
        guard let product else { return [] }
        if let version = outdated[id.number] {
            return [SettingChange("program", version, "this one")]
        }
        return [SettingChange("product", running ?? "unknown", product.name)]
    }

    /// Completes the replacements of an earlier takeover that was killed.
    func settle(_ hosts: TakeoverHosts) throws {
        guard let product else { return }
        for member in try spec.membership().members {
            let place = doors[member.id.number] ?? ServerPlace(member)
            do throws(LauncherError) {
                try hosts.settle(place, on: host(of: member), by: product)
            } catch {
                // A server that answers needs nothing more, but its host can.
                guard error.code != .wrong else {
                    throw LauncherError(
                        "server \(member.id) at \(place.text): \(error). To go on: \(resume)")
                }
                guard !answers(place) else { continue }
                throw failure(of: member, at: place, error)
            }
        }
    }

    /// Removes what only the way back needed.
    func forget(_ hosts: TakeoverHosts) {
        for member in (try? spec.membership().members) ?? [] {
            let place = doors[member.id.number] ?? ServerPlace(member)
            try? hosts.forget(place, on: host(of: member))
        }
    }

    func replace(
        _ member: Member, at place: ServerPlace, through hosts: TakeoverHosts
    ) throws(LauncherError) {
        guard let product else { return }
        do { try hosts.replace(place, on: host(of: member), by: product) } catch {
            throw failure(of: member, at: place, error)
        }
    }

    private func failure(
        of member: Member, at place: ServerPlace, _ error: LauncherError
    ) -> LauncherError {
        LauncherError(
            .failed,
            "server \(member.id) at \(place.text) was not replaced: \(error). Nothing more is "
                + "replaced. To go on: \(resume)")
    }
}
