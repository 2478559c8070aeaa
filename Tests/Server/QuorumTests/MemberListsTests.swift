// Which member lists of other servers count, and where their servers are dialed.

import AviaryJute
import AviaryRecords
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
