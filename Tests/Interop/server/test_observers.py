"""Observers that learn from a follower instead of the leader, and observers that keep nothing on disk."""
import pathlib
import time

import pytest

from harness import places, trees
from harness.clients import kazoo, let_go
from harness.waiting import eventually

pytestmark = pytest.mark.budget(180)

# The port for observers is the same on all hosts, so each server needs its own address.
HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4"]


def figure(server, name):
    """Returns a value of mntr, or None if mntr does not show it."""
    for line in server.word("mntr").splitlines():
        key, _, value = line.partition("\t")
        if key == name:
            return value
    return None


def masters(ensemble):
    """Returns the followers with an observer."""
    return [s for s in ensemble.followers() if float(figure(s, "zk_synced_observers") or 0) == 1]


@pytest.mark.parametrize("voting, watching", [("ours", "ours"), ("ours", "apache"), ("apache", "ours")])
def test_observer_learns_from_another_follower_when_its_follower_dies(make_ensemble, under_test, voting, watching):
    kinds = [under_test if kind == "ours" else kind for kind in (voting, voting, voting, watching)]
    port = places.free_port()
    ensemble = make_ensemble(kinds, config={"observerMasterPort": port}, observers=(4,), hosts=HOSTS)
    ensemble.start_led_by(2)
    leader, observer = ensemble[2], ensemble[4]
    eventually(lambda: observer.mode() == "observer", what="the observer")
    eventually(lambda: len(masters(ensemble)) == 1, 40, "one follower with an observer")
    assert float(figure(leader, "zk_synced_observers")) == 0, "the observer learns from the leader"

    client = kazoo(observer.address, timeout=20)
    try:
        client.create("/through", b"1")
        client.create("/through/e", ephemeral=True)
        for number in range(20):
            client.set("/through", b"%d" % number)
        client.sync("/through")
        assert client.get("/through")[0] == b"19"
        # A client sees the writes of the other one after a sync.
        other = kazoo(leader.address)
        other.set("/through", b"from the leader")
        assert other.get_children("/through") == ["e"]
        client.sync("/through")
        assert client.get("/through")[0] == b"from the leader"

        master = masters(ensemble)[0]
        master.kill()
        # The observer and its client may not have noticed the failure yet, so the test asks the other followers.
        eventually(lambda: len(masters(ensemble)) == 1, 60, "another follower with the observer")
        client.retry(client.set, "/through", b"again")
        assert client.exists("/through/e").ephemeralOwner == client.client_id[0], "the session was lost"
        other.sync("/through")
        assert other.get("/through")[0] == b"again"
        let_go(other)
        master.start()
        ensemble.wait_ready()
    finally:
        let_go(client)
    before = trees.dump(leader)
    for server in ensemble:
        eventually(lambda: trees.difference(before, trees.dump(server)) == {}, 40, f"the leader's tree on {server}")


def test_pings_through_observer_and_follower_keep_a_session_alive(make_ensemble):
    port = places.free_port()
    ensemble = make_ensemble(4, config={"observerMasterPort": port, "tickTime": 500, "initLimit": 40, "syncLimit": 20}, observers=(4,), hosts=HOSTS)
    ensemble.start_led_by(2)
    eventually(lambda: len(masters(ensemble)) == 1, 40, "one follower with an observer")
    client = kazoo(ensemble[4].address, timeout=2)
    watching = kazoo(ensemble[1].address)
    try:
        def surviving():
            path = client.create("/e", ephemeral=True, sequence=True)
            # This is longer than the session timeout. Only pings go through the follower to the leader.
            time.sleep(4)
            watching.sync(path)
            return watching.exists(path) and path
        # A pause of the machine can end a session, too. But without pings at the leader, every session expires meanwhile.
        path = eventually(surviving, 60, "a session whose pings reach the leader")
        ensemble[4].kill()
        eventually(lambda: watching.exists(path) is None, 40, "the deletion of the ephemeral after the timeout")
    finally:
        let_go(client)
        let_go(watching)


@pytest.mark.parametrize("voting", ["ours", "apache"])
def test_observer_with_sync_disabled_writes_no_log(make_ensemble, under_test, voting):
    kinds = [under_test if voting == "ours" else voting] * 3 + [under_test]
    ensemble = make_ensemble(kinds, config={"syncEnabled": "false"}, observers=(4,)).start().wait_ready()
    observer = ensemble[4]
    session = observer.session()
    for number in range(30):
        assert trees.create(session, f"/n-{number}", b"x") == f"/n-{number}"
    session.close()
    files = [p.name for p in pathlib.Path(observer.data).rglob("*") if p.is_file()]
    # Only the empty snapshot of the first start is there, as with Apache ZooKeeper.
    assert [name for name in files if name.startswith(("log.", "snapshot."))] == ["snapshot.0"], files
    assert list(pathlib.Path(ensemble[1].data).rglob("log.*")), "a voter has no log"
    # After a restart, the observer gets the whole tree again.
    observer.kill()
    observer.start()
    ensemble.wait_ready()
    assert trees.difference(trees.dump(ensemble[1]), trees.dump(observer)) == {}
