"""Aviary and Apache ZooKeeper open each other's data directories, and find the same tree in them."""
import os
import pathlib
import re

import pytest

from harness import trees
from harness.waiting import eventually


def fill(server, name, count=30):
    """Creates all kinds of persistent content: data, versions, ACLs, sequential znodes, deletions, and empty and null values."""
    session = server.session()
    for i in range(count):
        trees.create(session, f"/{name}-{i}", b"%s %d" % (name.encode(), i) * (i % 7))
        trees.create(session, f"/{name}-{i}/child-", None if i % 2 else b"x", flags=2)
    w = trees.w
    digest = ((31, "digest", "user:smGaoVKd/cQkjm7b88GyorAUz20="), (1, "world", "anyone"))
    trees.create(session, f"/{name}-acl", b"secret", acl=digest)
    for version in range(3):
        assert session.call(w.SET_DATA, w.Out().string(f"/{name}-1").buffer(b"v%d" % version).int(version).bytes()).err == 0
    assert session.call(w.DELETE, w.Out().string(f"/{name}-2/child-0000000000").int(-1).bytes()).err == 0
    body = w.Out()
    for opcode, part in ((w.CREATE, w.Out().string(f"/{name}-multi").buffer(b"m").acl(w.OPEN_ACL).int(0)),
                         (w.SET_DATA, w.Out().string(f"/{name}-multi").buffer(b"n").int(0)),
                         (w.DELETE, w.Out().string(f"/{name}-2").int(-1))):
        body.int(opcode).bool(False).int(-1).raw(part.bytes())
    assert session.call(w.MULTI, body.int(-1).bool(True).int(-1).bytes()).err == 0
    session.close()


@pytest.fixture(params=["apache", "debian"])
def reference(request):
    """The other kind of server: Apache ZooKeeper 3.9.5, or Debian's package of 3.8."""
    return request.param


@pytest.mark.parametrize("snapshots", [False, True], ids=["log", "snapshots-and-logs"])
def test_aviary_and_apache_open_each_others_standalone_data(make_server, under_test, reference, snapshots):
    server = make_server(kind=reference, **({"snapCount": 20} if snapshots else {}))
    for turn, kind in enumerate((reference, under_test, reference, under_test)):
        server.kind = kind
        server.start().wait_serving()
        if turn:
            now = trees.dump(server)
            assert trees.difference(before, now) == {}, f"the tree is different after {kind} opened the data"
        fill(server, f"turn{turn}")
        before = trees.dump(server)
        server.stop() if turn % 2 else server.kill()


def test_sessions_and_ephemerals_survive_a_change_of_the_server_kind(make_server, under_test):
    server = make_server(kind="apache").start().wait_serving()
    owner = server.session(timeout_ms=20000)
    trees.create(owner, "/e", b"x", flags=1)
    server.kill()
    owner.abandon()
    server.kind = under_test
    server.start().wait_serving()
    again = server.session(session=(owner.id, owner.passwd))
    assert again.id == owner.id, "the session that the other kind of server created was refused"
    assert trees.get(again, "/e")[1].ephemeralOwner == owner.id
    trees.create(again, "/f", b"y", flags=1)
    server.kill()
    again.abandon()
    server.kind = "apache"
    server.start().wait_serving()
    last = server.session(session=(owner.id, owner.passwd))
    assert last.id == owner.id
    last.close()
    other = server.session()
    assert (trees.get(other, "/e"), trees.get(other, "/f")) == (-101, -101)


@pytest.mark.budget(240)
@pytest.mark.parametrize("snapshots", [False, True], ids=["log", "snapshots-and-logs"])
def test_aviary_and_apache_open_each_others_ensemble_data(make_ensemble, under_test, snapshots):
    ensemble = make_ensemble(["apache"] * 3, config={"snapCount": 20} if snapshots else {})
    for turn, kind in enumerate(("apache", under_test, "apache")):
        for server in ensemble:
            server.kind = kind
        ensemble.start().wait_ready()
        if turn:
            for server in ensemble:
                assert trees.difference(before, trees.dump(server)) == {}, f"the tree is different after {server} opened the data"
        fill(ensemble[turn + 1], f"turn{turn}")
        before = trees.dump(ensemble[1])
        for server in ensemble:
            assert trees.difference(before, trees.dump(server)) == {}
        ensemble.kill() if turn else ensemble.stop()


def test_aviary_opens_apache_data_with_a_separate_log_directory(make_server, tmp_path, under_test):
    server = make_server(kind="apache", dataLogDir=tmp_path / "server" / "log")
    server.start().wait_serving()
    fill(server, "apart")
    before = trees.dump(server)
    server.kill()
    assert list((tmp_path / "server/log/version-2").glob("log.*")) and not list((server.data / "version-2").glob("log.*"))
    server.kind = under_test
    server.start().wait_serving()
    assert trees.difference(before, trees.dump(server)) == {}
    fill(server, "more")
    assert not list((server.data / "version-2").glob("log.*"))


def test_server_refuses_an_invalid_zoo_cfg_and_names_the_line(make_server):
    server = make_server(tickTime="soon").start()
    eventually(lambda: not server.alive, 20, "the end of the server")
    assert server.process.returncode not in (0, None) and server.process.returncode > 0
    if server.kind == "aviary":
        assert f"{server.cfg}:1" in server.log


def leave_the_newest(server):
    """Removes all older snapshots, and the logs that only they need. So the server must read the newest snapshot."""
    def number(path):
        return int(path.name.split(".")[1], 16)
    folder = server.data / "version-2"
    *older, newest = sorted(folder.glob("snapshot.*"), key=number)
    logs = sorted(folder.glob("log.*"), key=number)
    needed = max(number(each) for each in logs if number(each) <= number(newest) + 1)
    for each in older + [each for each in logs if number(each) < needed]:
        each.unlink()
    return newest


def writes_a_snapshot(server):
    """Whether a snapshot is open. Apache ZooKeeper writes it under its final name, and SIGTERM leaves the half of it."""
    folder = f"/proc/{server.process.pid}/fd"
    for each in os.listdir(folder):
        try:
            if os.path.basename(os.readlink(f"{folder}/{each}")).startswith("snapshot."):
                return True
        except FileNotFoundError:
            pass  # The server has closed it meanwhile.
    return False


def remove_the_unfinished(server):
    """Removes the snapshot that Apache ZooKeeper was writing when it ended. Even its last request may have begun one."""
    said = re.findall(r"Snapshotting: 0x[0-9a-f]+ to (\S+)|Snapshot taken in ", server.log)
    if server.kind == "apache" and said[-1]:
        pathlib.Path(said[-1]).unlink(missing_ok=True)


@pytest.mark.parametrize("method", ["gz", "snappy"])
def test_aviary_and_apache_open_each_others_compressed_snapshots(make_server, under_test, method):
    server = make_server(kind="apache", snapCount=20, **{"snapshot.compression.method": method})
    for turn, kind in enumerate(("apache", under_test, "apache", under_test)):
        server.kind = kind
        server.start().wait_serving()
        if turn:
            assert trees.difference(before, trees.dump(server)) == {}, f"the tree is different after {kind} opened the data"
        here = set((server.data / "version-2").glob("snapshot.*"))
        fill(server, f"turn{turn}")
        eventually(lambda: set((server.data / "version-2").glob("snapshot.*")) - here, 20, "a new snapshot")
        before = trees.dump(server)
        eventually(lambda: not writes_a_snapshot(server), 20, "the end of the snapshot")
        server.stop()
        remove_the_unfinished(server)
        newest = leave_the_newest(server)
        assert newest.suffix == f".{method}"
        assert newest.stat().st_size < 60 * len(before), "the snapshot is too large: without compression, a znode takes 100 bytes or more"
    server.kind = "apache"
    server.start().wait_serving()
    assert trees.difference(before, trees.dump(server)) == {}


@pytest.mark.budget(180)
def test_follower_stores_the_leaders_snapshot_compressed(make_ensemble, under_test):
    ensemble = make_ensemble(["apache", under_test, "apache"],
                             config={"snapshot.compression.method": "gz", "forceSnapshotSync": "true"})
    ensemble.start(1, 3).wait_ready()
    fill(ensemble[3], "before")
    before = trees.dump(ensemble[3])
    follower = ensemble[2].start().wait_serving()
    assert trees.difference(before, trees.dump(follower)) == {}
    assert {each.suffix for each in (follower.data / "version-2").glob("snapshot.*")} == {".gz"}
    # Apache ZooKeeper must be able to open the data that the follower has stored.
    ensemble.stop()
    follower.kind = "apache"
    ensemble.start(2, 3).wait_ready()
    assert trees.difference(before, trees.dump(follower)) == {}
