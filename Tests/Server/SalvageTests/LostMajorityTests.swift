import AviaryJute
import AviaryRecords
import Salvage
import Storage
import Testing

private func members(_ voters: [Int], version: Int64 = 0, observers: [Int] = []) -> Membership {
    Membership(
        version: version,
        members: (voters + observers).map { id in
            let endpoint = Endpoint(host: "host", port: UInt16(id))
            return Member(
                id: ServerID(Int64(id)), quorum: endpoint, election: endpoint, client: nil,
                role: observers.contains(id) ? .observer : .participant)
        })
}

private func disk(
    _ server: Int?, _ epoch: Int32?, _ last: (Int32, UInt32), isDamaged: Bool = false
) -> Remains {
    var remains = Remains(
        server: server.map { ServerID(Int64($0)) }, epoch: epoch.map { Epoch($0) },
        last: Zxid(epoch: Epoch(last.0), counter: last.1))
    remains.isRestored = last.0 == 1004
    if isDamaged { remains.damage = StorageError(.damaged, "has a hole", path: "/log") }
    return remains
}

private func ids(_ numbers: Int...) -> Set<ServerID> { Set(numbers.map { ServerID(Int64($0)) }) }

private func refusal(_ disaster: LostMajority, without lost: Set<ServerID>) -> LostMajority.Refusal?
{
    do throws(LostMajority.Refusal) {
        _ = try disaster.report(without: lost)
        return nil
    } catch { return error }
}

@Test func `two of three disks may have had writes that the third one lacks`() throws {
    let disaster = LostMajority(inForce: [members([1, 2, 3])], remains: [disk(1, 4, (4, 9))])
    let report = try disaster.report(without: ids(2, 3))
    #expect(!report.isComplete && report.last == Zxid(epoch: Epoch(4), counter: 9))
}

@Test func `two of four disks prove everything`() throws {
    // A quorum is three servers, so one of them is left.
    let disaster = LostMajority(
        inForce: [members([1, 2, 3, 4])], remains: [disk(1, 4, (4, 7)), disk(2, 4, (4, 9))])
    let report = try disaster.report(without: ids(3, 4))
    #expect(report.isComplete && report.source == 1)
}

@Test func `a damaged disk proves nothing, but its history can be the best one`() throws {
    let disaster = LostMajority(
        inForce: [members([1, 2, 3, 4])],
        remains: [disk(1, 4, (4, 9), isDamaged: true), disk(2, 4, (4, 7))])
    let report = try disaster.report(without: ids(3, 4))
    #expect(!report.isComplete && report.source == 0)
}

@Test func `the best history is that of the last leader, however short it is`() throws {
    let remains = [disk(1, 4, (4, 9)), disk(2, 5, (4, 5)), disk(nil, 3, (3, 20))]
    let disaster = LostMajority(inForce: [members([1, 2, 3, 4, 5])], remains: remains)
    #expect(try disaster.report(without: ids(3, 4, 5)).source == 1)
}

@Test(arguments: [(6, 1), (3, 0)] as [(UInt32, Int)])
func `a backup wins if it reaches further`(end: UInt32, source: Int) throws {
    let remains = [disk(1, 5, (4, 5)), disk(nil, nil, (4, end))]
    let disaster = LostMajority(inForce: [members([1, 2, 3])], remains: remains)
    let report = try disaster.report(without: ids(2, 3))
    #expect(report.source == source && !report.isComplete)
}

@Test func `while members change, the old and the new ones must be proven`() throws {
    let old = members([1, 2, 3], version: Zxid(epoch: Epoch(1), counter: 0).rawValue)
    let change = Zxid(epoch: Epoch(4), counter: 8)
    var left = [disk(1, 4, (4, 9)), disk(3, 4, (4, 7))]
    left[0].members = [old, members([1, 2, 4], version: change.rawValue)]
    // Servers 2 and 4 may have decided alone after the change.
    let disaster = LostMajority(inForce: [old], remains: left)
    #expect(try !disaster.report(without: ids(2, 4)).isComplete)
    left[0].members = [old]
    #expect(
        refusal(LostMajority(inForce: [old], remains: left), without: ids(2))
            == .startable([ServerID(1), ServerID(3)]))
}

@Test func `a change of members that no history has shows that writes are missing`() throws {
    let later = Zxid(epoch: Epoch(4), counter: 12)
    let disaster = LostMajority(
        inForce: [members([1, 2, 3, 4], version: later.rawValue)],
        remains: [disk(1, 4, (4, 9)), disk(2, 4, (4, 9))])
    let report = try disaster.report(without: ids(3, 4))
    #expect(!report.isComplete && report.laterMembers == later)
}

@Test func `groups and weights decide what a majority is`() throws {
    var grouped = members([1, 2, 3, 4, 5, 6, 7, 8, 9])
    grouped.isHierarchical = true
    grouped.groups = [1: [1, 2, 3], 2: [4, 5, 6], 3: [7, 8, 9]].mapValues {
        $0.map { ServerID(Int64($0)) }
    }
    // The lost servers are a majority in each group.
    let left = [disk(1, 4, (4, 9)), disk(4, 4, (4, 9)), disk(7, 4, (4, 8))]
    #expect(
        try !LostMajority(inForce: [grouped], remains: left)
            .report(without: ids(2, 3, 5, 6, 8, 9)).isComplete)
    // … and here in two of three.
    let more = [disk(1, 4, (4, 9)), disk(2, 4, (4, 9)), disk(4, 4, (4, 9)), disk(7, 4, (4, 8))]
    #expect(
        try !LostMajority(inForce: [grouped], remains: more)
            .report(without: ids(3, 5, 6, 8, 9)).isComplete)
    grouped.weights = [ServerID(4): 2]
    // Servers 5 and 6 have only half of the weight of their group.
    let heavy = [disk(1, 4, (4, 9)), disk(2, 4, (4, 9)), disk(4, 4, (4, 9))]
    #expect(
        try LostMajority(inForce: [grouped], remains: heavy)
            .report(without: ids(3, 5, 6, 7, 8, 9)).isComplete)
}

@Test func `a promise to a later leader is evidence`() throws {
    var left = disk(1, 4, (4, 9))
    left.promised = Epoch(6)
    let disaster = LostMajority(inForce: [members([1, 2, 3])], remains: [left])
    let promise = DataLossReport.Promise(server: ServerID(1), epoch: Epoch(6))
    #expect(try disaster.report(without: ids(2, 3)).laterLeader == promise)
    left.promised = Epoch(4)
    let other = LostMajority(inForce: [members([1, 2, 3])], remains: [left])
    #expect(try other.report(without: ids(2, 3)).laterLeader == nil)
}

@Test func `every reason against a recovery is named`() {
    let known = members([1, 2, 3], observers: [4])
    let one = [disk(1, 4, (4, 9))]
    let two = one + [disk(2, 4, (4, 9))]
    func refused(
        _ remains: [Remains], without lost: Set<ServerID>, answering: Set<ServerID> = [],
        isServing: Bool = false
    ) -> LostMajority.Refusal? {
        refusal(
            LostMajority(
                inForce: [known], remains: remains, isServing: isServing, answering: answering),
            without: lost)
    }
    #expect(refused(one, without: ids(2, 3, 4), isServing: true) == .serves)
    #expect(refused([], without: ids(1, 2, 3, 4)) == .nothingLeft)
    #expect(refused(two, without: ids(3, 4)) == .startable([ServerID(1), ServerID(2)]))
    #expect(refused(one, without: ids(2, 3, 4, 7)) == .unknown([ServerID(7)]))
    #expect(refused(one, without: ids(2, 3, 4), answering: ids(4)) == .alive([ServerID(4)]))
    #expect(refused(one, without: ids(1, 2, 3, 4)) == .readable([ServerID(1)]))
    let missing = [2, 3, 4].map { ServerID($0) }
    #expect(refused(one, without: []) == .missing(missing))
    #expect(refused(one, without: ids(2, 3)) == .missing(missing))
    #expect(refused(one, without: ids(2, 3, 4)) == nil)
}

@Test(arguments: [[1, 2, 3, 4], [1, 2, 3]])
func `after an interruption, the first report counts`(voters: [Int]) throws {
    let lost = Set(voters.dropFirst(2).map { ServerID(Int64($0)) })
    var disaster = LostMajority(
        inForce: [members(voters)],
        remains: [disk(1, 4, (4, 9)), disk(2, 4, (4, 7), isDamaged: true)])
    let first = try disaster.report(without: lost)
    #expect(!first.isComplete && !first.isRepeated)
    disaster.attempt = LostMajority.Attempt(report: first, latestEpoch: Epoch(4))
    // No server has its new data yet.
    #expect(try disaster.report(without: lost) == first)
    // Both have it, and look like a majority, or like a part of each one.
    disaster.remains = [disk(2, 1004, (1004, 3)), disk(1, 1004, (1004, 3))]
    let next = try disaster.report(without: lost)
    #expect(next.isRepeated && !next.isComplete && next.last == first.last && next.source == 0)
    #expect(refusal(disaster, without: []) == .missing(lost.sorted()))
    disaster.attempt = nil
    #expect((try? disaster.report(without: lost))?.isComplete != false, "only the attempt tells it")
}

@Test func `an interrupted recovery is in vain if a majority comes back`() throws {
    var disaster = LostMajority(inForce: [members([1, 2, 3])], remains: [disk(1, 4, (4, 9))])
    let first = try disaster.report(without: ids(2, 3))
    disaster.attempt = LostMajority.Attempt(report: first, latestEpoch: Epoch(4))
    // Server 1 has its new data, and the others went on under a later leader.
    let (new, others) = (disk(1, 1004, (1004, 3)), [disk(2, 6, (6, 2)), disk(3, 6, (6, 2))])
    disaster.remains = [new] + others
    #expect(refusal(disaster, without: ids(2, 3)) == .returned(replaced: [ServerID(1)]))
    // So did the first leader of a history that was restored before, with an epoch from the clock.
    disaster.remains = [new, disk(2, 90_000, (90_000, 2)), disk(3, 90_000, (90_000, 2))]
    #expect(refusal(disaster, without: ids(2, 3)) == .returned(replaced: [ServerID(1)]))
    // With one of these, the recovery begins again from its history.
    disaster.remains.removeLast()
    let again = try disaster.report(without: ids(3))
    #expect(again.source == 1 && !again.isRepeated && !again.isComplete)
    // Old images of their disks lack what server 1 had.
    disaster.remains = [new, disk(2, 4, (4, 5)), disk(3, 4, (4, 5))]
    #expect(try disaster.report(without: []).isRepeated)
    // A backup has it, but does not vote.
    disaster.remains.append(disk(nil, nil, (4, 9)))
    #expect(try disaster.report(without: []).isRepeated)
    // Every majority has a server with all writes.
    disaster.remains = [new, disk(2, 4, (4, 5)), disk(3, 4, (4, 12))]
    #expect(refusal(disaster, without: []) == .returned(replaced: [ServerID(1)]))
    // One of them is no majority.
    disaster.remains = [new, others[0]]
    #expect(try disaster.report(without: ids(3)).isRepeated)
    // They can serve where their disks cannot be read.
    disaster.remains = [new]
    disaster.isServing = true
    #expect(refusal(disaster, without: ids(2, 3)) == .returned(replaced: [ServerID(1)]))
}

@Test func `a server that is being added can be lost, too`() throws {
    var disaster = LostMajority(
        inForce: [members([1, 2, 3])], remains: [disk(1, 4, (4, 9))],
        unreachable: [ServerID(3), ServerID(4)])
    // It gets no data, so the ensemble cannot continue with it.
    #expect(refusal(disaster, without: ids(2, 3)) == .missing([2, 3, 4].map { ServerID($0) }))
    #expect(refusal(disaster, without: ids(2, 3, 4)) == nil)
    #expect(refusal(disaster, without: ids(2, 3, 4, 5)) == .unknown([ServerID(5)]))
    // It has decided nothing.
    disaster.inForce = [members([1, 2])]
    disaster.remains.append(disk(2, 4, (4, 9)))
    #expect(refusal(disaster, without: ids(3, 4)) == .startable([ServerID(1), ServerID(2)]))
}

@Test func `of two equal histories the whole one is kept`() throws {
    var part = disk(1, 4, (4, 9))
    part.partlyThrough = Zxid(epoch: Epoch(4), counter: 12)
    let five = members([1, 2, 3, 4, 5])
    let both = LostMajority(inForce: [five], remains: [part, disk(2, 4, (4, 9))])
    let report = try both.report(without: ids(3, 4, 5))
    #expect(report.source == 1 && report.partlyThrough == nil)
    let alone = try LostMajority(inForce: [five], remains: [part]).report(without: ids(2, 3, 4, 5))
    #expect(alone.partlyThrough == part.partlyThrough && alone.endsSessions)
}

@Test func `a rejected history is no part of a majority, and is the last choice`() throws {
    var rejected = disk(2, 4, (4, 9))
    rejected.isRejected = true
    var disaster = LostMajority(
        inForce: [members([1, 2, 3])], remains: [disk(1, 4, (4, 7)), rejected])
    let report = try disaster.report(without: ids(3))
    #expect(!report.isComplete && report.source == 0)
    disaster.remains = [rejected]
    #expect(try disaster.report(without: ids(1, 3)).last == rejected.last)
}
