"""Ensembles of one kind of server: a lost leader, a lost quorum, sessions that move, killed clients, and garbage on every port."""

import pytest

from conformance import zkwire as w
from harness import clients, places, trees
from harness.garbage import GARBAGE, shout
from harness.replicas import assert_equal, refuses_clients, write
from harness.waiting import eventually

pytestmark = pytest.mark.budget(120)


@pytest.mark.parametrize("count", [3, 5])
def test_ensemble_serves_clients_only_while_a_majority_runs(make_ensemble, count):
    ensemble = make_ensemble(count).start().wait_ready()
    write(ensemble[1], "/before", 10)
    minority = count // 2
    for each in [ensemble.leader(), *ensemble.followers()][:minority]:
        each.kill()
    eventually(ensemble.ready, 40, "service by the majority")
    write(ensemble.running[0], "/between", 10)
    victim = ensemble.followers()[0]
    victim.kill()
    # The servers notice the loss one after the other.
    eventually(lambda: all(refuses_clients(s) for s in ensemble.running), 30, "the end of service without a quorum")
    victim.start()
    eventually(ensemble.ready, 40, "service by the new majority")
    for each in ensemble:
        if not each.alive:
            each.process = None
            each.start()
    ensemble.wait_ready()
    tree = assert_equal(ensemble)
    assert all(f"/{when}-{i}" in tree for when in ("before", "between") for i in range(10))


def test_a_paused_leader_is_replaced_and_steps_down(ensemble):
    old = ensemble.leader()
    write(old, "/before", 5)
    others = [s for s in ensemble if s is not old]
    old.pause()
    eventually(lambda: sorted(str(s.mode()) for s in others) == ["follower", "leader"], 40, "a new leader with a follower")
    write(others[0], "/without-it", 5)
    old.resume()
    eventually(lambda: old.mode() == "follower", 40, "the old leader as follower")
    tree = assert_equal(ensemble)
    assert "/without-it-4" in tree


def test_a_frozen_leader_is_replaced_long_before_sync_limit(make_ensemble, under_test):
    if under_test != "aviary":
        pytest.skip("Apache ZooKeeper waits for syncLimit")
    ensemble = make_ensemble(3, config={"syncLimit": 100, "aviary.leaderTimeoutMs": None}).start().wait_ready()
    old = ensemble.leader()
    others = [s for s in ensemble if s is not old]
    old.pause()
    # syncLimit would be 200 s.
    eventually(lambda: sorted(str(s.mode()) for s in others) == ["follower", "leader"], 40, "a new leader with a follower")
    write(others[0], "/without-it", 5)
    old.resume()
    eventually(lambda: old.mode() == "follower", 40, "the old leader as follower")
    assert "/without-it-4" in assert_equal(ensemble)


def test_tree_is_complete_after_all_servers_were_killed(ensemble):
    write(ensemble[2], "/w", 50)
    before = assert_equal(ensemble)
    for _ in range(3):
        ensemble.kill()
        ensemble.start().wait_ready()
        for server in ensemble:
            assert trees.difference(before, trees.dump(server)) == {}


@pytest.mark.parametrize("late", [1, 2, 3])
def test_server_that_starts_late_joins_the_ensemble(ensemble, late):
    write(ensemble[1], "/w", 5)
    ensemble.stop()
    ensemble.start(*[s.identity for s in ensemble if s.identity != late])
    eventually(ensemble.ready, 40, "service by two of three servers")
    ensemble[late].start()
    ensemble.wait_ready()
    write(ensemble[late], "/late", 5)
    assert_equal(ensemble)


def test_kazoo_keeps_its_session_and_ephemerals_when_its_server_dies(ensemble, kazoo):
    zk, other = kazoo(ensemble.addresses, timeout=15), kazoo(ensemble.addresses, timeout=15)
    zk.create("/mine", b"x", ephemeral=True)
    session = zk.client_id[0]
    for _ in range(3):
        host, port = zk._connection._socket.getpeername()[:2]
        server = next(s for s in ensemble if s.client_port == port)
        server.kill()
        eventually(lambda: zk.retry(zk.exists, "/mine"), 40, "kazoo on another server")
        assert zk.client_id[0] == session
        # The server of the other client may learn of the znode a little later.
        assert eventually(lambda: other.retry(other.exists, "/mine"), 20, "the ephemeral on another server").owner_session_id == session
        server.start()
        ensemble.wait_ready()
    zk.stop()
    eventually(lambda: other.retry(other.exists, "/mine") is None, 20, "the deletion of the ephemeral of a closed session")


def test_c_library_loses_no_write_when_the_leader_dies(ensemble):
    session = ensemble[1].session()
    trees.create(session, "/c")
    session.close()
    with clients.c_client_held(ensemble.addresses, "write", "/c", "3000") as writer:
        acknowledged = [writer.stdout.readline().strip()]
        victim = ensemble.leader()
        victim.kill()
        eventually(ensemble.ready, 40, "a new leader")
        acknowledged += [line.strip() for line in writer.stdout if line.startswith("/c/")]
        assert writer.wait(60) == 0
    victim.start()
    ensemble.wait_ready()
    for server in ensemble:
        session = server.session()
        trees.sync(session)
        there = {f"/c/{name}" for name in trees.children(session, "/c")}
        assert len(acknowledged) == 3000 and not set(acknowledged) - there


def test_old_connection_cannot_write_after_its_session_moved(ensemble):
    first = ensemble[1].session()
    trees.create(first, "/moving", flags=1)
    second = ensemble[2].session(session=(first.id, first.passwd))
    assert second.id == first.id
    trees.sync(second)
    assert trees.get(second, "/moving")[1].ephemeralOwner == first.id
    try:
        reply = first.call(w.SET_DATA, w.Out().string("/moving").buffer(b"no").int(-1).bytes())
        assert reply.err == -118
    except (w.Disconnected, OSError):
        pass
    assert trees.get(second, "/moving")[0] == b""
    second.close()


@pytest.mark.parametrize("kinds", [("ours",) * 4, ("ours", "apache", "ours", "apache")], ids=["ours", "with-apache"])
def test_writes_and_syncs_in_one_pipeline_are_answered_in_order(make_ensemble, under_test, kinds):
    # Followers of Apache ZooKeeper expect the answer to a sync before the commit of any later write.
    ensemble = make_ensemble([under_test if kind == "ours" else kind for kind in kinds], observers=(4,)).start_led_by(3)
    sessions = [server.session() for server in ensemble for _ in range(2)]
    trees.create(sessions[0], "/a")
    write = w.Out().string("/a").buffer(b"x").int(-1).bytes()
    sent = {id(each): [] for each in sessions}
    for number in range(300):
        for each in sessions:
            opcode, body = (w.SYNC, w.Out().string("/").bytes()) if (number + each.id) % 3 == 0 else (w.SET_DATA, write)
            sent[id(each)].append(each.send(opcode, body))
    for each in sessions:
        replies = [each.read_reply() for _ in sent[id(each)]]
        assert [reply.xid for reply in replies] == sent[id(each)] and not any(reply.err for reply in replies)


@pytest.mark.ours
@pytest.mark.parametrize("followers", ["aviary", "apache"])
def test_read_after_a_sync_at_a_replaced_leader_shows_no_old_data(make_ensemble, followers):
    # With shorter ticks, a slow machine would replace the leader before the test does.
    ensemble = make_ensemble([followers, followers, "aviary"], config={"maxSessionTimeout": 60_000}).start_led_by(3)
    old = ensemble.leader()
    client = old.session(timeout_ms=60_000)
    trees.create(client, "/a", b"old")
    old.pause()
    others = [each for each in ensemble if each is not old]
    eventually(lambda: sorted(str(each.mode()) for each in others) == ["follower", "leader"], 40, "the next leader")
    writer = others[0].session()
    trees.sync(writer)
    assert writer.call(w.SET_DATA, w.Out().string("/a").buffer(b"new").int(-1).bytes()).err == 0
    # The old leader finds these requests before it can notice that it was replaced.
    client.send(w.SYNC, w.Out().string("/").bytes())
    client.send(w.GET_DATA, w.Out().string("/a").bool(False).bytes())
    old.resume()
    try:
        synced, read = client.read_reply(), client.read_reply()
    except (w.Disconnected, OSError):
        return
    assert synced.err or read.err or w.In(read.body).buffer() == b"new"


def test_garbage_on_every_port_does_not_harm_the_ensemble(make_ensemble):
    for_observers = places.free_port()
    # All servers use the same port for observers, so each server needs its own address.
    hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
    ensemble = make_ensemble(3, config={"observerMasterPort": for_observers}, hosts=hosts).start().wait_ready()
    ends = [(host, int(port)) for line, host in zip(ensemble.members, hosts) for port in line.split(":")[1:3]]
    ends += [("127.0.0.1", s.client_port) for s in ensemble] + [(hosts[s.identity - 1], for_observers) for s in ensemble.followers()]
    session = ensemble[1].session()
    # Valid messages of an observer. The loop adds garbage after them.
    known = w.Out().int(16).long(0).buffer((9).to_bytes(8, "big") + b"\0\1\0\0" + bytes(8)).int(-1).bytes()
    promise = w.Out().int(18).long(0).buffer(bytes(4)).int(-1).bytes()
    for host, port in ends:
        for data in GARBAGE + [b"\xff" * 64, (-65536).to_bytes(8, "big", signed=True) + b"\x7f" * 20,
                               (-65536).to_bytes(8, "big", signed=True) + bytes(7) + b"\x01" + b"\x7f\xff\xff\xff",
                               bytes(7) + b"\x02" + b"\x00\x00\x00\x28" + b"\xff" * 40, b"\x00\x00\x00\x0b" + b"\xff" * 40,
                               known + b"\xff" * 30, known + promise + b"\xff" * 30]:
            shout(host, port, data)
        # The garbage may take longer than the timeout of a session that sends nothing.
        session.call(w.PING, xid=w.XID_PING)
    assert all(s.alive for s in ensemble)
    assert trees.create(session, "/still-there") == "/still-there"
    ensemble.wait_ready()
    assert_equal(ensemble)


def test_four_letter_words_show_the_state_of_an_ensemble(ensemble):
    leader, follower = ensemble.leader(), ensemble.followers()[0]
    said = leader.word("srvr")
    assert "Mode: leader" in said and "Proposal sizes last/min/max: " in said
    values = dict(line.split("\t", 1) for line in leader.word("mntr").splitlines())
    assert values["zk_server_state"] == "leader"
    assert (values["zk_synced_followers"], values["zk_learners"]) == ("2", "2")
    assert "zk_synced_followers" not in follower.word("mntr")
    said = follower.word("conf")
    for line in ("initLimit=10", "syncLimit=5", "electionAlg=3", "peerType=0", "membership: ", *ensemble.members):
        assert line in said
