"""Ensembles with servers of Aviary and Apache ZooKeeper: each kind leads, follows and synchronizes the other.

The tests choose the leader by its id: with equal histories, the highest id of the first majority leads.
"""
import shutil

import pytest

from conformance import zkwire as w
from harness import logs, trees
from harness.replicas import assert_equal, write
from harness.waiting import eventually

pytestmark = pytest.mark.budget(180)

# The kinds of servers 1, 2 and 3. Server 3 leads.
COMPOSITIONS = {"ours-leads": ("apache", "apache", "ours"), "ours-follows": ("ours", "ours", "apache"),
                "ours-leads-both-kinds": ("ours", "apache", "ours"), "ours-follows-both-kinds": ("apache", "ours", "apache")}


def composed(name, under_test):
    return [under_test if kind == "ours" else kind for kind in COMPOSITIONS[name]]


@pytest.fixture(scope="module", params=COMPOSITIONS)
def composition(request, shared, under_test):
    return shared(composed(request.param, under_test), leader=3)


@pytest.fixture
def mixed(request, composition):
    """A mixed ensemble that serves, led by server 3. The tests of this module share it, and leave its servers running."""
    yield composition
    logs.show_after_failure(request, [composition])


def other_than(kind):
    return "apache" if kind == "ours" else "ours"


def kinds_of(lagging, under_test):
    """Returns the kinds of three servers. Server 2 falls behind, and the two others are of the other kind. Server 3 leads."""
    other = other_than(lagging)
    return [under_test if kind == "ours" else kind for kind in (other, lagging, other)]


def test_every_server_accepts_writes_and_all_trees_are_equal(mixed):
    for server in mixed:
        session = server.session()
        name = f"/by-{server.identity}"
        assert trees.create(session, name, b"x") == name
        assert trees.create(session, name + "/n-", flags=2) == name + "/n-0000000000"
        assert trees.create(session, name + "/e", flags=1) == name + "/e"
        assert session.call(w.SET_DATA, w.Out().string(name).buffer(b"y").int(0).bytes()).err == 0
        assert session.call(w.SET_DATA, w.Out().string(name).buffer(b"z").int(0).bytes()).err == -103
        body = w.Out().int(w.CREATE).bool(False).int(-1).string(name + "/m").buffer(b"").acl(w.OPEN_ACL).int(0)
        body.int(w.CHECK).bool(False).int(-1).string(name).int(1).int(-1).bool(True).int(-1)
        assert session.call(w.MULTI, body.bytes()).err == 0
        tree = assert_equal(mixed)
        assert name + "/e" in tree and name + "/m" in tree
        session.close()
        tree = assert_equal(mixed)
        assert name + "/e" not in tree


def test_watches_fire_for_a_write_through_another_kind_of_server(mixed):
    sessions = [server.session() for server in mixed]
    trees.create(sessions[0], "/w", b"")
    for session in sessions:
        trees.sync(session)
        session.call(w.GET_DATA, w.Out().string("/w").bool(True).bytes())
    sessions[-1].call(w.SET_DATA, w.Out().string("/w").buffer(b"1").int(-1).bytes())
    for session in sessions:
        trees.sync(session)
        assert [(e.type, e.path) for e in session.take_events()] == [(3, "/w")]


def test_session_moves_between_kinds_of_servers_with_its_password(mixed):
    session = mixed[1].session(timeout_ms=20000)
    trees.create(session, "/mine", flags=1)
    for server in (mixed[2], mixed[3], mixed[1]):
        session.abandon()
        last = session.xid
        session = server.session(session=(session.id, session.passwd), timeout_ms=20000)
        # Clients continue their numbers, too. Apache ZooKeeper mistakes a request with a used number for the earlier request.
        session.xid = last
        assert session.id != 0
        trees.sync(session)
        assert trees.get(session, "/mine")[1].ephemeralOwner == session.id
        assert trees.create(session, f"/on-{server.identity}") == f"/on-{server.identity}"
    session.close()
    assert "/mine" not in assert_equal(mixed)


def test_silent_sessions_expire_at_every_kind_of_server(mixed):
    def leave(server):
        silent, path = server.session(timeout_ms=4000), f"/silent-{server.identity}"
        try:
            return trees.create(silent, path, flags=1) == path
        finally:
            silent.abandon()
    for server in mixed:
        # A busy machine can let the session expire before its request arrives.
        eventually(lambda: leave(server), 40, f"an ephemeral through {server}")
    session = mixed[1].session()

    def gone():
        trees.sync(session)
        return all(trees.get(session, f"/silent-{i}") == -101 for i in (1, 2, 3))
    eventually(gone, 40, "the deletion of the ephemerals of silent sessions")
    assert_equal(mixed)


@pytest.mark.parametrize("name", COMPOSITIONS)
def test_server_of_the_other_kind_replaces_a_dead_leader(make_ensemble, under_test, name):
    mixed = make_ensemble(composed(name, under_test)).start_led_by(3)
    write(mixed[1], "/before", 20)
    # The newest transaction decides an election before the id does. So the last one goes through server 2.
    trees.dump(mixed[2])
    mixed[3].kill()
    eventually(lambda: mixed.leader() is mixed[2] and mixed[1].mode() == "follower", 40, "server 2 as leader")
    write(mixed[1], "/between", 20)
    mixed[3].start()
    mixed.wait_ready()
    assert eventually(mixed.leader) is mixed[2]
    write(mixed[3], "/after", 20)
    tree = assert_equal(mixed)
    assert all(f"/{when}-19" in tree for when in ("before", "between", "after"))


@pytest.mark.parametrize("lagging", ["ours", "apache"])
@pytest.mark.parametrize("how", ["stop", "kill"])
def test_diff_synchronizes_a_server_that_was_down(make_ensemble, under_test, lagging, how):
    ensemble = make_ensemble(kinds_of(lagging, under_test)).start_led_by(3)
    write(ensemble[2], "/early", 10)
    getattr(ensemble[2], how)()
    write(ensemble[1], "/late", 50)
    ensemble[2].start()
    ensemble.wait_ready()
    assert_equal(ensemble)
    said = ensemble[2].log if lagging == "apache" else ensemble[3].log
    assert "Getting a diff from the leader" in said or "Sending DIFF" in said
    write(ensemble[2], "/afterwards", 5)
    assert_equal(ensemble)


@pytest.mark.parametrize("lagging", ["ours", "apache"])
def test_log_on_disk_synchronizes_a_server_that_was_down(make_ensemble, under_test, lagging):
    """The server lacks more transactions than a leader keeps in memory (commitLogCount, 500), but only a small part of the tree."""
    kinds = [under_test if kind == "ours" else kind for kind in ("ours", lagging, "ours")]
    ensemble = make_ensemble(kinds).start_led_by(3)
    write(ensemble[1], "/large", 40, size=50000)
    # Two of three servers are enough for a write. The third one must not lack the large ones.
    eventually(lambda: len(trees.dump(ensemble[2])) == len(trees.dump(ensemble[3])), 20, "all large znodes at server 2")
    ensemble[2].stop()
    write(ensemble[1], "/late", 1200, size=200)
    said, heard = len(ensemble[3].log), len(ensemble[2].log)
    ensemble[2].start()
    ensemble.wait_ready()
    tree = assert_equal(ensemble)
    assert "/late-1199" in tree
    if under_test == "aviary":
        said, heard = ensemble[3].log[said:], ensemble[2].log[heard:]
        assert "from the log on disk to server 2" in said and "Sending snapshot" not in said
        assert "Getting a diff from the leader" in heard and "Getting a snapshot from leader" not in heard
    write(ensemble[2], "/afterwards", 5)
    before = assert_equal(ensemble)
    ensemble[2].kill()
    ensemble[2].start()
    ensemble.wait_ready()
    assert trees.difference(before, trees.dump(ensemble[2])) == {}, "the server lost transactions that the leader had sent"


@pytest.mark.parametrize("lagging", ["ours", "apache"])
def test_snapshot_synchronizes_an_empty_server(make_ensemble, under_test, lagging):
    ensemble = make_ensemble(kinds_of(lagging, under_test), config={"snapshotSizeFactor": "-1"}).start_led_by(3)
    write(ensemble[2], "/early", 10)
    ensemble[2].stop()
    write(ensemble[1], "/late", 700, size=100)
    shutil.rmtree(ensemble[2].data / "version-2")
    ensemble[2].start()
    ensemble.wait_ready()
    assert_equal(ensemble)
    if lagging == "apache":
        assert "Getting a snapshot from leader" in ensemble[2].log
    else:
        assert "Sending snapshot" in ensemble[3].log
    write(ensemble[2], "/afterwards", 5)
    before = assert_equal(ensemble)
    ensemble[2].kill()
    ensemble[2].start()
    ensemble.wait_ready()
    assert trees.difference(before, trees.dump(ensemble[2])) == {}, "the server lost data of the leader's snapshot"


@pytest.mark.ours
@pytest.mark.parametrize("lagging", ["aviary", "apache"])
def test_a_snapshot_of_many_slices_synchronizes_a_server_while_a_client_writes(make_ensemble, lagging):
    ensemble = make_ensemble(["aviary", lagging, "aviary"], config={"snapshotSizeFactor": "-1"}).start_led_by(3)
    ensemble[2].stop()
    write(ensemble[3], "/large", 40, size=300_000)
    # While the leader has its whole history in memory, which ends at 500 transactions, it would send Apache a difference.
    write(ensemble[3], "/small", 500)
    shutil.rmtree(ensemble[2].data / "version-2")
    snapshots = ensemble[3].log.count("Sending snapshot")
    ensemble[2].start()
    session, count = ensemble[3].session(), 0
    while ensemble[2].mode() != "follower":
        for _ in range(100):
            count += 1
            assert trees.create(session, f"/large-{count % 40}/{count}") == f"/large-{count % 40}/{count}"
    session.close()
    assert ensemble[3].log.count("Sending snapshot") == snapshots + 1
    assert_equal(ensemble)


@pytest.mark.parametrize("meanwhile", [False, True], ids=["nothing-since", "a-new-epoch-with-writes-since"])
@pytest.mark.parametrize("lonely", ["ours", "apache"])
def test_transaction_that_only_a_dead_leader_had_logged_is_removed(make_ensemble, under_test, lonely, meanwhile):
    """The new leader sends TRUNC if there was no write since. It sends a snapshot if there is a new epoch with writes."""
    other = other_than(lonely)
    ensemble = make_ensemble([under_test if kind == "ours" else kind for kind in (other, other, lonely)]).start_led_by(3)
    write(ensemble[1], "/agreed", 10)
    session = ensemble[3].session()
    for each in (1, 2):
        ensemble[each].pause()
    mark = b"nobody-else-has-this"
    session.send(w.CREATE, w.Out().string("/lonely").buffer(mark).acl(w.OPEN_ACL).int(0).bytes())
    logs = ensemble[3].data / "version-2"
    eventually(lambda: any(mark in path.read_bytes()[:1 << 20] for path in logs.glob("log.*")), 20, "the transaction in the leader's log")
    for each in (3, 1, 2):
        ensemble[each].kill()
    ensemble.start(1, 2)
    eventually(ensemble.ready, 40, "a leader among the two others")
    if meanwhile:
        write(ensemble[1], "/later", 10)
    ensemble[3].start()
    ensemble.wait_ready()
    if not meanwhile:
        if lonely == "apache":
            assert "Truncating log to get in sync with the leader" in ensemble[3].log
        else:  # an Apache leader logs that it sends a DIFF or a snapshot, but not that it sends a TRUNC
            said = eventually(ensemble.leader).log.rpartition("Synchronizing with Learner sid: 3")
            assert said[1] and "Sending " not in said[2]
        write(ensemble[3], "/later", 10)
    before = assert_equal(ensemble)
    assert "/lonely" not in before and "/later-9" in before
    ensemble[3].kill()
    ensemble[3].start()
    ensemble.wait_ready()
    assert trees.difference(before, trees.dump(ensemble[3])) == {}, "the removed transaction came back"


def test_new_ensemble_elects_a_leader_after_an_apache_server_has_waited_long(make_ensemble, under_test):
    # Apache's server repeats its vote only after a silence. The silence has doubled, and is now longer than the other server's pauses.
    ensemble = make_ensemble([under_test, "apache", under_test]).start(2)
    eventually(lambda: "Notification time out: 3200 ms" in ensemble[2].log, 60, "the third repeated vote of server 2")
    ensemble.start(1)
    eventually(lambda: ensemble[2].mode() == "leader", 30, "server 2 as leader")


@pytest.mark.parametrize("watching", ["ours", "apache"])
def test_an_observer_of_the_other_kind_serves_and_does_not_vote(make_ensemble, under_test, watching):
    other = other_than(watching)
    kinds = [under_test if kind == "ours" else kind for kind in (other, other, other, watching)]
    ensemble = make_ensemble(kinds, observers=(4,)).start().wait_ready()
    eventually(lambda: ensemble[4].mode() == "observer", what="the observer")
    write(ensemble[4], "/through-the-observer", 10)
    assert_equal(ensemble)
    ensemble[1].kill()
    ensemble[2].kill()
    eventually(lambda: ensemble[3].mode() is None and ensemble[4].mode() is None, 30, "the end of service without a quorum")


def test_session_with_very_many_ephemerals_ends_and_all_are_deleted(make_ensemble, under_test):
    """A list of them would be too large for the followers (ZOOKEEPER-4306). So the transaction that ends the session has no list."""
    ensemble = make_ensemble([under_test, "apache", under_test], config={"jute.maxbuffer": 20000}).start_led_by(3)
    for end in ("close", "expiry"):
        # The session sends no pings, and must live until the test has seen its znodes on every server.
        session = ensemble[1].session(timeout_ms=40000 if end == "close" else 10000)
        for number in range(400):
            path = f"/{end}-{number:04}-{'x' * 90}"
            session.send(w.CREATE, w.Out().string(path).buffer(b"").acl(w.OPEN_ACL).int(1).bytes())
        assert [session.read_reply().err for _ in range(400)] == [0] * 400
        for server in ensemble:
            eventually(lambda: len(trees.children(server.session(), "/")) > 1, 10, f"ephemerals on {server}")
        session.close() if end == "close" else session.abandon()

        def gone():
            return all(trees.children(server.session(), "/") == ["zookeeper"] for server in ensemble)
        eventually(gone, 60, f"the deletion of all ephemerals after the {end}")
    assert eventually(ensemble.leader) is ensemble[3]
    write(ensemble[2], "/after", 3)
    assert_equal(ensemble)
    for server in ensemble:
        server.stop()
    ensemble.start().wait_ready()
    assert {path for path in assert_equal(ensemble) if path.startswith("/after")} == {f"/after-{i}" for i in range(3)}
    assert not any("digest mismatch" in server.log.lower() for server in ensemble)
