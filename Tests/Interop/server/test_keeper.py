"""The extensions of ClickHouse Keeper, as bytes. test_clickhouse.py has the real client."""
import re
import socket
import struct

import pytest

from conformance import zkwire as w
from harness import trees
from harness.replicas import assert_equal
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(180)]

FILTERED_LIST, CHECK_NOT_EXISTS, CREATE_IF_NOT_EXISTS, REMOVE_RECURSIVE, CHECK_STAT, TRY_REMOVE, LIST_WITH_DATA, LIST_RECURSIVE = range(500, 508)
FLAGS = "/keeper/feature_flags"
END = struct.pack(">i?i", -1, True, -1)
NO_NODE, NO_AUTH, BAD_VERSION, NODE_EXISTS, NOT_EMPTY, BAD_ARGUMENTS = -101, -102, -103, -110, -111, -8


def keeper(server, flags=b"\xf7\x72"):
    session = server.session(io_timeout=60)
    assert trees.get(session, FLAGS)[0] == flags
    return session


def numbered(code, path, number=-1, more=b""):
    return code, w.Out().string(path).int(number).raw(more).bytes()


def flagged(code, path, *flags):
    return code, w.Out().string(path).raw(bytes(flags or [0])).bytes()


def create(path, data=b"", flags=0, code=CREATE_IF_NOT_EXISTS):
    return code, w.Out().string(path).buffer(data).acl(w.OPEN_ACL).int(flags).bytes()


def multi(*operations, code=w.MULTI):
    return code, b"".join(struct.pack(">i?i", each, False, -1) + body for each, body in operations) + END


def result(code, body=b"", error=0):
    return struct.pack(">i?i", code, False, error) + body


def failures(*errors):
    return b"".join(result(-1, struct.pack(">i", each), each) for each in errors) + END


def name(path):
    return w.Out().string(path).bytes()


def errors(session, *requests):
    """Sends the requests without waiting, so that each one meets pending changes."""
    for each in requests:
        session.send(*each)
    return [session.read_reply().err for _ in requests]


def test_the_dialect_belongs_to_a_connection(make_server):
    server = make_server(**{"aviary.zone": "north"}).start().wait_serving()
    session, other = keeper(server), server.session()
    assert [trees.get(session, f"/keeper/{each}")[0] for each in ("availability_zone", "max_request_size")] == [b"north", b"67108864"]
    assert trees.children(session, "/") == trees.children(other, "/") == ["zookeeper"]
    assert errors(other, flagged(w.GET_DATA, FLAGS), multi(create("/a")), create("/a")) == [NO_NODE, -5, -6]
    # A copy of Keeper's tree has such a znode.
    assert errors(session, create("/keeper"), create(FLAGS, b"stored")) == [0, 0]
    keeper(server)
    without = make_server(folder="without", **{"aviary.keeperExtensions": "false"}).start().wait_serving()
    assert errors(without.session(), flagged(w.GET_DATA, FLAGS), flagged(FILTERED_LIST, "/", 0, 0)) == [NO_NODE, -6]


def test_lists_and_multi_reads(server):
    session = keeper(server)
    assert errors(session, create("/p"), create("/p/e", b"1", flags=1), create("/p/s", b"22"), create("/p/s/deep")) == [0] * 4

    def names(*request):
        return w.In(session.call(*request).body).strings()
    assert [sorted(names(*flagged(FILTERED_LIST, "/p", 0, kind))) for kind in range(3)] == [["e", "s"], ["s"], ["e"]]
    assert names(*numbered(LIST_RECURSIVE, "/p", 9))[2:] == ["/p/s/deep"] and len(names(*numbered(LIST_RECURSIVE, "/p", 2))) == 2
    parent, child = (session.call(*flagged(w.EXISTS, each)).body for each in ("/p", "/p/s"))
    listed = w.Out().strings(["s"]).raw(parent).int(1).raw(child).int(1).buffer(b"22").bytes()
    reads = multi(flagged(w.EXISTS, "/later", 1), flagged(LIST_WITH_DATA, "/p", 1, 1, 1, 1), code=w.MULTI_READ)
    assert session.call(*reads).body == result(w.EXISTS, error=NO_NODE) + result(LIST_WITH_DATA, listed) + END
    trees.create(session, "/later")
    trees.create(session, "/p/secret", b"x", acl=((2, "world", "anyone"),))
    assert [each.path for each in session.take_events()] == ["/later", "/p"]
    assert errors(session, flagged(LIST_WITH_DATA, "/p", 0, 0, 0, 1), flagged(FILTERED_LIST, "/p", 0, 0)) == [NO_AUTH, 0]
    assert "/p/secret" not in names(*numbered(LIST_RECURSIVE, "/p", 9))
    assert errors(session, numbered(REMOVE_RECURSIVE, "/p", 9), flagged(w.EXISTS, "/p/s/deep")) == [NO_AUTH, 0]


def exercise_writes(session):
    anything = b"\xff" * 68
    steps = [(create("/a", b"1"), 0), (create("/a", b"2"), 0), (create("/no/a"), NO_NODE), (create("/s", flags=2), BAD_ARGUMENTS),
             (create("/a/b"), 0), (numbered(CHECK_NOT_EXISTS, "/a"), NODE_EXISTS), (numbered(CHECK_NOT_EXISTS, "/a", 7), 0),
             (numbered(CHECK_NOT_EXISTS, "/no/a"), 0), (numbered(CHECK_STAT, "/a", 0, anything), 0),
             (numbered(CHECK_STAT, "/a", -1, anything[:60] + bytes(8)), BAD_VERSION), (numbered(CHECK_STAT, "/no", -1, anything), NO_NODE),
             (numbered(TRY_REMOVE, "/a"), 0), (numbered(TRY_REMOVE, "/a/b", 7), 0), (numbered(TRY_REMOVE, "/no"), 0),
             (numbered(REMOVE_RECURSIVE, "/a", 1), NOT_EMPTY), (numbered(REMOVE_RECURSIVE, "/", 99), BAD_ARGUMENTS),
             (numbered(REMOVE_RECURSIVE, "/no", 1), 0), (numbered(w.CHECK, "/a", 7), BAD_VERSION),
             ((CREATE_IF_NOT_EXISTS, w.Out().string("/null").buffer(b"").int(-1).int(0).bytes()), -5)]
    assert errors(session, *(request for request, _ in steps)) == [error for _, error in steps]
    assert trees.get(session, "/a")[0] == b"1" and session.call(*create("/a")).body == name("/a")
    stat = session.call(*flagged(w.EXISTS, "/a/b", 1)).body
    work = [numbered(CHECK_STAT, "/a/b", -1, stat), create("/a/b/c"), numbered(REMOVE_RECURSIVE, "/a", 3), create("/a", code=w.CREATE)]
    assert session.call(*multi(*work, numbered(CHECK_NOT_EXISTS, "/a"), create("/z"))).body == failures(0, 0, 0, 0, NODE_EXISTS, -2)
    assert session.call(*multi(*work, numbered(TRY_REMOVE, "/a"))).body == (
        result(CHECK_STAT) + result(CREATE_IF_NOT_EXISTS, name("/a/b/c")) + result(REMOVE_RECURSIVE) + result(w.CREATE, name("/a"))
        + result(TRY_REMOVE) + END)
    assert [(each.type, each.path) for each in session.take_events()] == [(2, "/a/b")] and "a" not in trees.children(session, "/")


def test_audit_history_and_quotas_see_what_extended_writes_do(make_server, aviary):
    server = make_server(enforceQuota="true", **{"audit.enable": "true"}).start().wait_serving()
    session = keeper(server)
    exercise_writes(session)
    done = ["create /a", "create /a/b", "create /a/b/c", "delete /a/b/c", "delete /a/b", "delete /a", "create /a", "delete /a"]
    eventually(lambda: list(map(" ".join, re.findall(r"operation=(\w+)\tznode=(\S+).*result=success", server.log))) == done, 10, "the audit")
    assert re.findall("created|deleted", aviary("history", "/a/b", "--data", str(server.data))[1]) == ["created", "deleted"]
    quota = [create("/q"), create("/zookeeper/quota/q"), create("/zookeeper/quota/q/zookeeper_limits", b"count=-1,bytes=-1=;countHardLimit=2"),
             create("/zookeeper/quota/q/zookeeper_stats", b"count=0,bytes=0")]
    steps = [*quota, create("/q/1"), create("/q/1"), create("/q/2"), numbered(REMOVE_RECURSIVE, "/q/1", 1), create("/q/2")]
    assert [session.call(*each).err for each in steps] == [0] * 6 + [-125, 0, 0]


def test_create_if_not_exists_needs_no_permission_for_a_znode_that_exists(server):
    session = keeper(server)
    trees.create(session, "/clickhouse", b"old")
    assert session.call(w.SET_ACL, w.Out().string("/").acl([(1, "world", "anyone")]).int(-1).bytes()).err == 0
    session.call(*multi(create("/clickhouse"), create("/clickhouse/tables")))
    assert trees.children(session, "/clickhouse") == ["tables"] and trees.get(session, "/clickhouse")[0] == b"old"
    assert errors(session, create("/clickhouse"), create("/other"), create("/clickhouse", code=w.CREATE)) == [0, NO_AUTH, NO_AUTH]


def test_one_read_loads_a_long_queue_also_between_writes(server):
    session, entry = keeper(server), "/" + "q" * 102
    trees.create(session, entry, bytes(400))
    one = result(w.GET_DATA, session.call(*flagged(w.GET_DATA, entry)).body)
    for request in (create("/a"), multi(*[flagged(w.GET_DATA, entry)] * 150_000, code=w.MULTI_READ), create("/b")):
        session.send(*request)
    replies = [session.read_reply() for _ in range(3)]
    assert [each.err for each in replies] == [0] * 3 and replies[1].body.count(one) == 150_000


def test_a_multi_removes_a_subtree_again_after_it_has_created_it_again(server):
    session = keeper(server)
    trees.create(session, "/a")
    trees.create(session, "/a/old")
    rounds = [each for child in "xyx" for each in (numbered(REMOVE_RECURSIVE, "/a", 2), create("/a"), create(f"/a/{child}"))]
    session.call(*multi(*rounds))
    assert trees.children(session, "/a") == ["x"] and "zk_digest_mismatches_count\t0" in server.word("mntr")


def test_large_requests_are_served_or_refused_and_the_session_stays(server):
    session = keeper(server)
    trees.create(session, "/large", b"x" * 1_000_000)
    missing = flagged(w.GET_DATA, "/" + "m" * 50)
    assert session.call(*multi(*[missing] * 30_000, code=w.MULTI_READ)).body == result(w.GET_DATA, error=NO_NODE) * 30_000 + END
    assert session.call(*multi(create("/w", bytes(2_000_000)), create("/x"))).body == failures(BAD_ARGUMENTS, -2)
    assert errors(session, create("/w", bytes(2_000_000)), multi(*[flagged(w.GET_DATA, "/" + "m" * 1000)] * 67_000, code=w.MULTI_READ),
                  multi(*[flagged(w.GET_DATA, "/large")] * 270, code=w.MULTI_READ), create("/w")) == [BAD_ARGUMENTS] * 3 + [0]
    assert errors(session, create("/w"), *[multi(*[flagged(w.GET_DATA, "/large")] * 20, code=w.MULTI_READ)] * 4) == [0] * 5
    assert errors(session, *(create(f"/w/{number}{'n' * 100_000}") for number in range(25)), numbered(REMOVE_RECURSIVE, "/w", 99)) == (
        [0] * 25 + [NOT_EMPTY])


@pytest.mark.parametrize(("version", "flags", "xid_format"), [(11, b"\0", ">q"), (12, b"\1\0", ">q"), (12, b"\0\0", ">i")])
def test_wide_xids_and_tracing_contexts(server, version, flags, xid_format):
    def hello(flags):
        return struct.pack(">ii", 45, version) + flags + w.Out().long(0).int(30000).long(0).buffer(bytes(16)).bool(True).bytes()
    with socket.create_connection((server.host, server.client_port), 30) as stream, stream.makefile("rb") as replies:
        def frame():
            return replies.read(struct.unpack(">i", replies.read(4))[0])
        stream.sendall(hello(flags))
        assert w.In(frame()).int() == version
        first = (1 << 32) - 2 if xid_format == ">q" else 1
        requests = [(first, flagged(w.GET_DATA, FLAGS)), (-2, (w.PING, b"")), (first + 1, flagged(w.EXISTS, "/a", 1)),
                    (first + 2, create("/a", bytes(2_000_000))), (first + 3, create("/a"))]
        for xid, (code, body) in requests:
            context = b"" if version == 11 else b"\0" if xid < 0 else b"\x0100000000-0000-0000-0000-000000000001\n7\n\n1\n"
            stream.sendall(w.Out().buffer(struct.pack(xid_format + "i", xid, code) + body).raw(context).bytes())
        assert [struct.unpack_from(xid_format + "qi", frame())[::2] for _ in range(6)] == [
            (first, 0), (-2, 0), (first + 1, NO_NODE), (first + 2, BAD_ARGUMENTS), (-1, 0), (first + 3, 0)]
    with socket.create_connection((server.host, server.client_port), 30) as stream:
        stream.sendall(hello(flags[:-1] + b"\1"))
        assert stream.recv(1) == b""


def assert_in_step(ensemble):
    assert_equal(ensemble)
    for server in ensemble:
        assert "zk_digest_mismatches_count\t0" in server.word("mntr")


def test_an_apache_follower_stays_in_step(make_ensemble):
    ensemble = make_ensemble(["apache", "aviary", "aviary"]).start_led_by(3)
    for number in (2, 3):
        exercise_writes(keeper(ensemble[number]))
    assert [server.session().call(*multi(create("/a"))).err for server in ensemble] == [-5] * 3
    assert_in_step(ensemble)


def test_create_if_not_exists_works_under_an_apache_leader(make_ensemble):
    ensemble = make_ensemble(["aviary", "aviary", "apache"]).start_led_by(3)
    one, other = (keeper(ensemble[number], b"\xd5\x32") for number in (1, 2))
    # The follower has not applied the write before, so each guess is wrong at first.
    steps = [create("/a", code=w.CREATE), create("/a"), numbered(w.DELETE, "/a"), create("/a", b"new"), flagged(w.EXISTS, "/a"), create("/no/a")]
    assert errors(one, *steps) == [0] * 5 + [NO_NODE] and trees.get(one, "/a")[0] == b"new"
    for number in range(20):
        path = f"/race{number}"
        for session in (one, other):
            session.send(*multi(create(path), create(path), create(f"{path}/n", flags=2, code=w.CREATE)))
        assert {session.read_reply().body for session in (one, other)} == {
            result(CREATE_IF_NOT_EXISTS, name(path)) * 2 + result(w.CREATE, name(f"{path}/n{each:010}")) + END for each in (0, 1)}
    assert one.call(*numbered(TRY_REMOVE, "/a")).err == -6
    assert_in_step(ensemble)
