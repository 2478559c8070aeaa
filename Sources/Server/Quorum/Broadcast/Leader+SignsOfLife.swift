import AviaryMutants
import AviaryRecords

// Signs of life: frequent pings that let the followers notice within a fraction of a second that
// their leader is gone. The leader itself notices after some seconds that no majority answers.
//
// The leader sends them only while all voters know them. An Apache ZooKeeper server among the
// voters would follow a silent leader for `syncLimit` ticks, and the others have to wait for it.

/// The signs of life of a leader.
struct LifeSigns {
    /// When the next sign is due; nil while the leader gives none.
    var next: Int64?
    /// Whether this server has long work to do, and may be silent meanwhile.
    fileprivate var isBusy = false
    /// The milliseconds of work that can begin without an announcement.
    var slack: Int64 = 0
    /// Whether the followers have got signs.
    fileprivate(set) var haveBegun = false
    /// The last round of pings that a majority has answered.
    fileprivate var confirmed: Int64 = 0
    /// Measures how long no majority has answered; nil before the first answer.
    fileprivate var majority: SilenceWatch?
}

extension Leader {
    /// Gives a sign if it is due.
    ///
    /// A leader that a majority does not answer ends, so that its clients find the next one. It is
    /// patient, because it does not know whether there is a next one.
    mutating func giveSignIfDue(_ context: inout PeerContext) {
        if let next = signs.next, context.now >= next {
            judgeLinks(&context)
            giveSign(&context)
            heartbeats.add(round: syncs.sent, now: context.now)
        }
        signs.majority?.check(now: context.now)
        guard let silence = signs.majority?.silence,
            silence >= context.times.unanswered(limit: context.silenceLimit()),
            !isLoaded(context), context.fires(.unansweredLeader)
        else { return }
        context.health.lostContact(for: silence, now: context.now)
        end(.noAnswers(silence: silence))
    }

    /// Whether healthy followers may answer late: heartbeats wait behind proposals and announced work.
    func isLoaded(_ context: PeerContext) -> Bool {
        context.history.tail.byteCount >= 1 << 16 || learners.contains(where: \.isBusy)
    }

    /// Gives a sign now, or says that no more will follow.
    mutating func giveSign(_ context: inout PeerContext) {
        guard isEstablished, let interval = context.signInterval,
            context.everyVoter.allSatisfy({ $0 == context.settings.myID || context.readsSigns($0) })
        else {
            if signs.haveBegun { send(SignOfLife(next: 0), &context) }
            signs = LifeSigns()
            return
        }
        signs.haveBegun = true
        signs.next = context.now + interval
        let promise =
            signs.isBusy && context.fires(.longWork) ? context.syncTime : interval + signs.slack
        send(SignOfLife(next: Int32(clamping: promise)), &context)
    }

    /// Tells the followers that this server begins or ends long work.
    mutating func announce(isBusy: Bool, _ context: inout PeerContext) {
        guard signs.haveBegun else { return }
        signs.isBusy = isBusy
        giveSign(&context)
    }

    /// Tells the followers that the next sign may be late, because this server writes the files of its
    /// members now.
    mutating func announceFiles(_ context: inout PeerContext) {
        guard signs.haveBegun else { return }
        let wasBusy = signs.isBusy
        announce(isBusy: true, &context)
        signs.isBusy = wasBusy && signs.haveBegun
        context.effects.flush()
    }

    /// Handles the message that a learner begins or ends long work.
    mutating func learner(at index: Int, isBusy: Bool, _ context: PeerContext) {
        // The learner answers the waiting pings only after this message, so the silence begins anew.
        if learners[index].isBusy, !isBusy, signs.majority != nil {
            signs.majority = context.silenceWatch(promise: 0)
        }
        learners[index].isBusy = isBusy
    }

    private mutating func send(_ sign: SignOfLife, _ context: inout PeerContext) {
        let readers = context.signReaders
        ping(&context, sign.data) { $0.phase == .serving && readers.contains($0.server) }
    }

    /// Handles the last round of pings that a majority has answered.
    mutating func majorityAnswered(_ round: Int64, _ context: inout PeerContext) {
        guard signs.haveBegun, round > signs.confirmed, round < .max else { return }
        signs.confirmed = round
        if signs.majority == nil { signs.majority = context.silenceWatch(promise: 0) }
        let silence = signs.majority?.heard(promise: 0, now: context.now) ?? 0
        if silence > 0 { context.learn(silence: silence) }
    }

    /// When the leader has to give a sign, or to count the silence of the others.
    var signDeadline: Int64 { min(signs.next ?? .max, signs.majority?.nextCheck ?? .max) }
}

extension PeerContext {
    /// The time between two signs of life, in milliseconds; nil if the settings allow none.
    var signInterval: Int64? { knowsSigns ? times.heartbeat : nil }

    /// Whether this server gives and reads signs of life.
    var knowsSigns: Bool { times.hasHeartbeats }

    /// Records whether a server reads signs of life.
    ///
    /// It may become a voter later. But any program can introduce itself, with any id.
    mutating func introduced(_ server: ServerID, readsSigns: Bool) {
        guard readsSigns else {
            signReaders.remove(server)
            return
        }
        if signReaders.count >= 1024 { signReaders.formIntersection(everyVoter) }
        signReaders.insert(server)
    }

    /// Returns whether a server is known to read signs of life.
    func readsSigns(_ server: ServerID) -> Bool { signReaders.contains(server) }

    /// Returns a watch for a server that has promised a message within `promise` milliseconds.
    func silenceWatch(promise: Int64) -> SilenceWatch {
        SilenceWatch(step: times.silenceStep, promise: promise, now: now)
    }

    /// The silence, in milliseconds, after which another server is suspected.
    mutating func silenceLimit() -> Int64 {
        if Mutant.leaderLeftEarly.isOn { return times.silenceStep }
        return times.silenceLimit(longestHarmless: silences.longest(now: now))
    }
}
