import AviaryRecords
import NIOCore
import ServerProbes

/// Collects the state of the other members, for all pages together.
///
/// It asks only while pages ask, and each member at most once a second. A member that does not answer
/// delays no page: it is not asked again before its answer or its failure has come.
final class MemberCollector: Sendable {
    private static let interval = TimeAmount.milliseconds(950)
    /// How long a page waits for the present state; later answers are for its next question.
    private static let patience = TimeAmount.milliseconds(250)

    private struct View {
        var answer: MemberAnswer?
        var askedAt: NIODeadline?
        /// The question without an answer; nil if there is none.
        var pending: EventLoopFuture<Void>?
        /// Whether the last question has got no answer.
        var isSilent = false
    }

    private let loop: any EventLoop
    private let settings: PartSettings
    private let views: NIOLoopBoundBox<[ServerID: View]>
    private let trail: NIOLoopBoundBox<ZxidTrail>

    init(_ settings: PartSettings, on loop: any EventLoop) {
        self.loop = loop
        self.settings = settings
        self.views = .makeBoxSendingValue([:], eventLoop: loop)
        self.trail = .makeBoxSendingValue(ZxidTrail(), eventLoop: loop)
    }

    /// Returns the latest zxids of all servers, with this one of the asked server.
    func trail(adding own: ZxidTrail.Reading, of id: ServerID) -> EventLoopFuture<ZxidTrail> {
        loop.submit { [self] in
            trail.value.keep(Set(views.value.keys).union([id]))
            trail.value.add(own, of: id)
            return trail.value
        }
    }

    /// Returns the latest answer of each member; one without an answer is missing.
    func look(
        at members: [(member: Member, place: ProbeAddress)]
    ) -> EventLoopFuture<[ServerID: MemberAnswer]> {
        loop.flatSubmit { [self] in
            let ids = Set(members.map(\.member.id))
            views.value = views.value.filter { ids.contains($0.key) }
            for (member, place) in members { ask(member, place) }
            // A page does not wait for a member that was silent before.
            let awaited = views.value.values.filter { !$0.isSilent }.compactMap(\.pending)
            let done = loop.makePromise(of: Void.self)
            // The first result counts.
            let alarm = loop.scheduleTask(in: MemberCollector.patience) { done.succeed() }
            EventLoopFuture.andAllComplete(awaited, on: loop).whenComplete { _ in
                alarm.cancel()
                done.succeed()
            }
            return done.futureResult.map { [self] in views.value.compactMapValues(\.answer) }
        }
    }

    private func ask(_ member: Member, _ place: ProbeAddress) {
        var view = views.value[member.id] ?? View()
        let now = NIODeadline.now()
        guard view.pending == nil,
            view.askedAt.map({ now - $0 >= MemberCollector.interval }) ?? true
        else { return }
        let probe = MemberProbe(
            member: member, place: place, settings: settings, latest: view.answer)
        view.askedAt = now
        let answer = probe.ask(on: loop)
        view.pending = answer.map { _ in }
        views.value[member.id] = view
        let id = member.id
        answer.whenComplete { [self] result in
            // The member may have left the ensemble.
            guard var view = views.value[id] else { return }
            view.pending = nil
            view.answer = try? result.get()
            view.isSilent = view.answer == nil
            views.value[id] = view
            guard let zxid = view.answer?.glance.zxid else { return }
            trail.value.add(
                ZxidTrail.Reading(zxid: zxid, askedAt: now, answeredAt: .now()), of: id)
        }
    }
}
