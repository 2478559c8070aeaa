// Which member lists of other servers count, and where their servers are dialed.

import AviaryJute
import AviaryRecords
import Configuration
import Testing

@testable import Quorum

private func list(of count: Int, wildcardFor own: Int? = nil) -> Membership {
    var members = (1...count).map { Scenario.member($0, .participant) }
    if let own { members[own - 1].election.host = ByteString("0.0.0.0") }
    return Membership(version: 0, members: members)
}

@Test func `a list counts from when its holders with data are a majority of it`() {
    var lists = MemberLists()
    let (own, other) = (list(of: 3), list(of: 5))
    for server in own.voters { lists.heard(own, of: server, hasData: true, own: own) }
    for (server, hasData, counts) in [
        (5, true, false), (4, false, false), (3, true, false), (4, true, true), (5, false, false),
    ] {
        lists.heard(other, of: ServerID(Int64(server)), hasData: hasData, own: own)
        _ = lists.update(own: own)
        #expect(lists.others == (counts ? [other] : []))
    }
}

@Test func `an observer more or less makes no other list`() {
    var (lists, other) = (MemberLists(), list(of: 3))
    other.members.append(Scenario.member(4, .observer))
    lists.mayGovern(other, own: list(of: 3))
    _ = lists.update(own: list(of: 3))
    #expect(lists.others.isEmpty)
}

@Test(arguments: [[1, 5], [5, 1]])
func `a server whose own line has a wildcard gets its address from another list`(order: [Int]) {
    var lists = MemberLists()
    for server in order { lists.mayGovern(list(of: 5, wildcardFor: server), own: list(of: 3)) }
    _ = lists.update(own: list(of: 3))
    #expect(lists.others.map { $0.member(ServerID(5))?.election.host } == [ByteString("host5")])
}

@Test func `a stored list counts, but its addresses are neither dialed nor passed on`() {
    var lists = MemberLists(stored: [list(of: 5)])
    _ = lists.update(own: list(of: 3))
    #expect(lists.others == [list(of: 5)])
    #expect(lists.outsiders.isEmpty && lists.member(ServerID(5)) == nil)
    #expect(lists.passedOn(own: list(of: 3)).isEmpty)
}

@Test func `a stored list that needs removed servers counts only once one of them calls`() {
    var lists = MemberLists(stored: [list(of: 5)])
    _ = lists.update(own: list(of: 2))
    #expect(lists.others.isEmpty)
    lists.heard(list(of: 5), of: ServerID(3), hasData: true, own: list(of: 2))
    _ = lists.update(own: list(of: 2))
    #expect(lists.others == [list(of: 5)])
}

@Test func `only a leader with another list causes a write`() {
    var lists = MemberLists(stored: [list(of: 3)])
    for server in list(of: 5).voters {
        lists.heard(list(of: 5), of: server, hasData: true, own: list(of: 5))
    }
    for (count, written) in [(3, nil), (5, [list(of: 5)]), (5, nil)] {
        lists.established(by: list(of: count))
        _ = lists.update(own: list(of: 5))
        #expect(lists.takeUnstored() == written)
    }
}

@Test func `the file keeps the quorums of each list, and no address`() throws {
    let lines = "server.1=a b:1:2,server.2=c:1:2,server.3=d:1:2:observer,group.1=1:2:3,weight.2=5"
    let weighted = try Membership(text: Array(lines.replacing(",", with: "\n").utf8))
    let text = StoredLists.text(of: [list(of: 3), weighted])
    #expect(text.starts(with: "server.1 server.2 server.3\nserver.1 server.2 group.1=".utf8))
    let read = try StoredLists.lists(in: text, own: list(of: 3))
    try #require(read.count == 2)
    #expect(read[0] == list(of: 3) && read[1].hasSameQuorums(as: weighted))
}

@Test func `a damaged file is no empty one`() {
    #expect(throws: MembershipProblem.self) {
        try StoredLists.lists(in: Array("server.1 serwer.2\n".utf8), own: list(of: 3))
    }
}

@Test func `a list that has counted keeps its voters until they show another list`() {
    var lists = MemberLists(stored: [list(of: 3)])
    let own = list(of: 7)
    _ = lists.update(own: own)
    lists.established(by: own)
    for (server, counts) in [(3, true), (2, false)] {
        lists.heard(own, of: ServerID(Int64(server)), hasData: true, own: own)
        _ = lists.update(own: own)
        #expect(lists.others == (counts ? [list(of: 3)] : []))
    }
}
