// What a member of a group does with its own znode, and with that of another member of the same name.

import AviaryRecords
import Testing

@testable import AviaryRecipeMachines

private func member() -> Conversation<PresenceMachine> {
    var conversation = Conversation(PresenceMachine(path: "/group/a", data: [], acl: ACL.open))
    conversation.tell(.started)
    return conversation
}

/// The stat of a znode that a session owns; that of the tests is 7.
private func owned(by session: Int64, version: Int32 = 0) -> Stat {
    var stat = Stat.created(30, version: version)
    stat.ephemeralOwner = session
    return stat
}

/// Returns a member whose znode is in place.
private func presentMember() -> Conversation<PresenceMachine> {
    var member = member()
    member.reply("create", .made("/group/a", 30))
    member.reply("get", .data([], owned(by: 7)))
    _ = member.take()
    return member
}

@Test func `a member that leaves deletes its znode`() {
    var member = presentMember()
    member.tell(.commanded(.leave))
    member.reply("sync", .done)
    member.reply("exists", .existence(owned(by: 7, version: 2)))
    member.reply("delete", .failed(.badVersion))
    member.reply("exists", .existence(owned(by: 7, version: 3)))
    member.reply("delete", .done)
    #expect(
        member.take() == [
            "sync /group/a", "exists /group/a", "delete /group/a 2", "exists /group/a",
            "delete /group/a 3", "left", "finished",
        ])
}

@Test func `a member that gives up leaves alone the znode of another one with its name`() {
    var member = member()
    member.reply("create", .failed(.nodeExists))
    member.reply("get", .data([], owned(by: 8)))
    #expect(member.take() == ["create /group/a ephemeral", "get /group/a watch"])
    member.tell(.commanded(.leave))
    member.reply("sync", .done)
    member.reply("exists", .existence(owned(by: 8)))
    #expect(member.take() == ["sync /group/a", "exists /group/a", "left", "finished"])
}

@Test func `a member that gives up deletes a znode whose creation is not answered yet`() {
    var member = member()
    member.tell(.commanded(.leave))
    member.reply("create", .made("/group/a", 30))
    member.reply("sync", .done)
    member.reply("exists", .existence(owned(by: 7)))
    #expect(member.take().last == "delete /group/a 0")
}

@Test func `a member whose place another one has taken does not change its data`() {
    var member = presentMember()
    member.fire("get /group/a watch")
    member.reply("get", .data([], owned(by: 8)))
    _ = member.take()
    member.tell(.commanded(.update([65])))
    #expect(member.take() == [])
    member.fire("get /group/a watch")
    member.reply("get", .failed(.noNode))
    member.reply("create", .made("/group/a", 50))
    member.reply("get", .data([65], owned(by: 7)))
    #expect(member.take().last == "present")
}
