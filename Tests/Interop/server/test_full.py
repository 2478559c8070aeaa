"""Memory and disks that are full, and the peaks of starts and joins. FULL_SECONDS=600 lets the greedy client run for that long.

FULL_SEEDS=20 runs more random orders of writes.
"""
import collections
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time

import pytest
from conformance import zkwire
from kazoo.exceptions import SystemZookeeperError

from harness import mixed_writes, places, trees
from harness.churn import Churn
from harness.full import REFUSED, Filler
from harness.launcher import Launcher
from harness.limited import MemoryGroups, megabytes, small_disk
from harness.waiting import eventually

SECONDS = int(os.environ.get("FULL_SECONDS", 0))
pytestmark = [pytest.mark.ours, pytest.mark.budget(600 + SECONDS)]


def repeat(session, opcode, bodies, depth):
    """Counts the error codes of requests, with `depth` of them under way."""
    errors = collections.Counter()
    for first in range(0, len(bodies), depth):
        sent = [session.send(opcode, body) for body in bodies[first:first + depth]]
        errors.update(session.read_reply().err for _ in sent)
    return errors


def create(session, count, size=1024, flags=2):
    trees.create(session, "/queue")
    return repeat(session, zkwire.CREATE, [zkwire.Out().string("/queue/").buffer(b"x" * size).acl(zkwire.OPEN_ACL).int(flags).bytes()] * count, 200)


def overwrite(session, count, size, depth=1):
    return repeat(session, zkwire.SET_DATA, [zkwire.Out().string("/").buffer(b"x" * size).int(-1).bytes()] * count, depth)


def fill(session, **more):
    """Returns the number of znodes that had room."""
    count = 0
    while not (errors := create(session, 1000, **more))[REFUSED]:
        count += errors[0]
        assert count < 1_000_000
    return count + errors[0]


def tree_limit(server):
    """Returns megabytes."""
    return round(int(re.search(r"tree_memory_limit_bytes\t(\d+)", server.word("mntr"))[1]) / 2**20)


def require_small(what, peak, running):
    print(f"{what}: {peak} MB, running {running} MB")
    assert peak <= 1.25 * running + 32, what


def peak_of(*words):
    """A child begins with the peak of its parent, so a small parent starts it."""
    script = "import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True); print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)"
    return int(subprocess.check_output([sys.executable, "-c", script, places.aviary_binary(), *map(str, words)]).split()[-1]) >> 10


@pytest.fixture
def groups(tmp_path):
    with contextlib.closing(MemoryGroups(tmp_path, 128)) as made:
        yield made


def test_a_start_and_a_restore_stream_the_log(server, tmp_path):
    assert overwrite(server.session(), 150, 900_000) == {0: 150}
    running = megabytes(server.process.pid)
    server.kill()
    require_small("restore", peak_of("restore", server.data, "--into", tmp_path / "restored"), running)
    require_small("start", megabytes(server.start().wait_serving().process.pid, "VmHWM"), running)


@pytest.mark.parametrize("way", ["empty", "old tree", "difference"])
def test_a_join_streams_on_both_sides(way, make_ensemble):
    config = {"aviary.leaderTimeoutMs": 0, "snapshotSizeFactor": 0 if way == "difference" else -1}
    ensemble = make_ensemble(config=config).start().wait_ready()
    leader, joiner = ensemble.leader(), ensemble.followers()[0]
    assert create(leader.session(), 30_000, 4000) == {0: 30_000}
    joiner.kill()
    overwrite(leader.session(), 10_000, 10_000, 20)
    if way == "empty":
        shutil.rmtree(joiner.data / "version-2")
    running = megabytes(leader.process.pid)
    joiner.start().wait_serving(120)
    assert re.findall(r"Getting a (\w+)", joiner.log)[-1] == ("diff" if way == "difference" else "snapshot")
    for server in (leader, joiner):
        require_small(f"{way}, {server.mode()}", megabytes(server.process.pid, "VmHWM"), running)
    assert len(trees.children(joiner.session(), "/queue")) == 30_000
    assert trees.get(joiner.session(), "/") == trees.get(leader.session(), "/")


def test_a_backup_and_its_trial_need_the_data_once(make_ensemble, tmp_path):
    ensemble = make_ensemble(config={"aviary.leaderTimeoutMs": 0}).start().wait_ready()
    leader = ensemble.leader()
    assert create(leader.session(), 100_000) == {0: 100_000}
    require_small("backup", peak_of("backup", tmp_path / "backup", "--once", "--server", ensemble.addresses, "--dir", tmp_path),
                  megabytes(leader.process.pid))


def test_the_smallest_voter_decides_also_while_it_is_down(make_ensemble, kazoo):
    ensemble = make_ensemble(config={"aviary.leaderTimeoutMs": 0}).start().wait_ready()
    leader, small = ensemble.leader(), ensemble.followers()[0]

    def restart_with(limit):
        small.kill()
        small.config["aviary.memoryLimitMb"] = limit
        small.write_files()
        small.start().wait_serving()
        eventually(lambda: (tree_limit(leader) == 2) == bool(limit), 30, "the leader's limit")
    restart_with(16)
    small.kill()
    assert 1500 < fill(leader.session()) < 2048
    client = kazoo(leader.address)
    with pytest.raises(SystemZookeeperError):
        client.create("/more", b"x" * 2000)
    restart_with(0)
    client.create("/more", b"x" * 2000)


def connect(launcher):
    host, _, port = launcher.addresses().split(",")[0].rpartition(":")
    return zkwire.Session(host, int(port))


def never_stop(launcher, is_over, errors):
    while not is_over.wait(0.1):
        with contextlib.suppress(OSError, zkwire.Disconnected), contextlib.closing(connect(launcher)) as session:
            while not is_over.is_set():
                errors.update(create(session, 200))


@pytest.mark.machine
def test_a_greedy_client_kills_no_server(groups, tmp_path, kazoo):
    launcher, is_over, errors = Launcher(tmp_path), threading.Event(), collections.Counter()
    greedy = threading.Thread(target=never_stop, args=(launcher, is_over, errors), daemon=True)
    try:
        launcher.do("up", "--detach")
        launcher.do("roll", "--binary", groups.program)
        client, end = kazoo(launcher.addresses()), time.monotonic() + SECONDS
        client.create("/lock")
        greedy.start()
        eventually(lambda: errors[REFUSED], 300, "a full tree")
        launcher.do("roll")
        launcher.do("replace", 2)
        time.sleep(max(0, end - time.monotonic()))
        pids = [row["pid"] for row in launcher.ready()["servers"]]
        assert all((groups.root / str(pid)).exists() for pid in pids)
        findings = {each["code"]: each for each in json.loads(launcher("doctor", "--json")[1])}
        assert "/queue grows" in str(findings["memory-full"])
        with client.Lock("/lock"):
            names = client.get_children("/queue")
        print(f"{len(names)} znodes, {errors[REFUSED]} refusals, peaks {[megabytes(pid, 'VmHWM') for pid in pids]} MB")
        assert len(names) >= max(50_000, accepted := errors[0])
        for name in names[:100]:
            client.delete(f"/queue/{name}")
        eventually(lambda: errors[0] > accepted, 60, "writes after deletes")
        assert groups.kills() == 0
    finally:
        is_over.set()
        launcher("down", "--purge", "--no-undo")


@contextlib.contextmanager
def limited(ensemble, groups):
    for server in ensemble:
        server.program = [str(groups.program)]
    try:
        yield ensemble.start().wait_ready()
        print("peaks", [megabytes(server.process.pid, "VmHWM") for server in ensemble])
    finally:
        ensemble.kill()
        assert groups.kills() == 0


@pytest.mark.machine
def test_a_stalled_follower_does_not_fill_the_leader(groups, make_ensemble):
    with limited(make_ensemble(config={"syncLimit": 100, "aviary.leaderTimeoutMs": 0}), groups) as ensemble:
        leader, slow = ensemble.leader(), ensemble.followers()[0]
        session = leader.session()
        overwrite(session, 1, 500_000)
        fill(session)
        slow.pause()
        assert overwrite(session, 500, 500_000, 20) == {0: 500}
        assert "too far behind" in leader.log
        slow.resume()
        eventually(lambda: slow.zxid() == leader.zxid(), 120, "the follower's return")


@pytest.mark.machine
def test_other_kinds_of_znodes_follow_each_other(groups, make_ensemble):
    with limited(make_ensemble(config={"aviary.leaderTimeoutMs": 0}), groups) as ensemble:
        for size, flags in ((1024, 2), (800, 2), (0, 3), (0, 2), (100_000, 2)):
            with contextlib.closing(ensemble.leader().session(io_timeout=60)) as session:
                trees.create(session, "/queue")
                first = int(trees.create(session, "/queue/", flags=2)[-10:]) + 1
                count = fill(session, size=size, flags=flags)
                print(size, flags, count, [megabytes(server.process.pid) for server in ensemble])
                if flags == 2:
                    deletes = [zkwire.Out().string(f"/queue/{first + step:010}").int(-1).bytes() for step in range(count)]
                    assert repeat(session, zkwire.DELETE, deletes, 200) == {0: count}


@pytest.mark.machine
@pytest.mark.parametrize("seed", range(1, 1 + int(os.environ.get("FULL_SEEDS", 2))))
def test_no_order_of_writes_kills_a_server(seed, groups, make_ensemble):
    with limited(make_ensemble(config={"aviary.leaderTimeoutMs": 0, "maxClientCnxns": 0}), groups) as ensemble:
        Churn(seed, ensemble).run()


@pytest.mark.machine
def test_the_room_of_scattered_deletes_is_used_again(groups, make_ensemble):
    with limited(make_ensemble(config={"aviary.leaderTimeoutMs": 0}), groups) as ensemble:
        churn = Churn(0, ensemble)
        churn.create(900, 900)
        for size in (2000, 9000, 100_000):
            churn.delete(0.8)
            churn.create(size, size)
            assert sum(churn.sizes.values()) > 50 << 20


@pytest.mark.machine
def test_the_leader_follows_the_changing_limit_of_a_follower(groups, make_ensemble):
    with limited(make_ensemble(config={"aviary.leaderTimeoutMs": 0}), groups) as ensemble:
        leader, follower = ensemble.leader(), ensemble.followers()[0]
        filler = Filler(leader.session(), "/")
        for limit, room in ((80, 28), (128, 64)):
            groups.change(follower.process.pid, limit)
            eventually(lambda room=room: tree_limit(leader) == room, 30, "the leader's limit")
            assert 20 << 20 < filler.fill(locks=False) < 40 << 20


@pytest.mark.machine
def test_the_watches_of_a_follower_count(groups, make_ensemble):
    with limited(make_ensemble(config={"aviary.leaderTimeoutMs": 0}), groups) as ensemble:
        leader, follower = ensemble.leader(), ensemble.followers()[0]
        watcher, filler = follower.session(), Filler(leader.session(), "/")
        repeat(watcher, zkwire.EXISTS, [zkwire.Out().string(f"/{number:010000}").bool(True).bytes() for number in range(6000)], 50)
        eventually(lambda: tree_limit(leader) < 40, 30, "the leader's limit")
        assert filler.fill(locks=False) < 40 << 20
        assert "has little free memory" in leader.log
        watcher.close()
        eventually(lambda: tree_limit(leader) == 64, 30, "the room of the watches")
        assert filler.fill(locks=False) > 20 << 20


@pytest.mark.machine
@pytest.mark.parametrize("gigabytes, size", [(5, 1_000_000), (0.4, 4000)])
def test_with_purging_the_disk_does_not_fill(gigabytes, size, make_ensemble):
    ensemble = make_ensemble(config={"autopurge.purgeInterval": 1, "autopurge.snapRetainCount": 10, "aviary.leaderTimeoutMs": 0})
    with contextlib.ExitStack() as stack:
        for server in ensemble:
            stack.enter_context(small_disk(server.data, 256))
            server.write_files()
        count = int(gigabytes * 1e9 / size)
        assert overwrite(ensemble.start().wait_ready().leader().session(), count, size, 16) == {0: count}
        assert all(server.alive and "purged old snapshots and logs early" in server.log for server in ensemble)
        ensemble.kill()
        for server in ensemble.start().wait_ready():
            assert trees.get(server.session(), "/")[1].version == count


@pytest.mark.machine
def test_without_purging_nothing_goes_and_the_advice_works(make_server):
    server = make_server()
    with small_disk(server.data, 128):
        overwrite(server.start().wait_serving().session(), 110, 1_000_000)
        server.kill()
        server.start().wait_serving()
        eventually(lambda: "autopurge.purgeInterval=1" in server.log, 30, "the advice")
        assert (server.data / "version-2/log.1").stat().st_size > 110e6
        server.config["autopurge.purgeInterval"] = 1
        server.write_files()
        server.tell(signal.SIGUSR1)
        eventually(lambda: not (server.data / "version-2/log.1").exists(), 60, "the purge")
        assert overwrite(server.session(), 300, 1_000_000) == {0: 300}


@pytest.mark.machine
def test_a_restart_frees_the_records_of_deleted_znodes(groups, make_ensemble, tmp_path):
    """No snapshot is due by the number of transactions, as after a `deleteall`, which needs few of them."""
    with limited(make_ensemble(config={"aviary.leaderTimeoutMs": 0, "snapCount": 10_000_000}), groups) as ensemble:
        session = ensemble.leader().session(io_timeout=60)
        deletes = [mixed_writes.delete(f"/queue/{number:010}") for number in range(fill(session, size=0))]
        for first in range(0, len(deletes), 1000):
            deleted = session.call(*mixed_writes.multi(deletes[first:first + 1000])).zxid
        before = Filler(session, "/").fill(locks=False)
        eventually(lambda: "frees: aviary roll" in Launcher(tmp_path)("doctor", ensemble.addresses, "--json")[1], 60, "the advice", every=1)
        eventually(lambda: all(any(int(file.suffix[1:], 16) >= deleted for file in server.data.glob("version-2/snapshot.*")) for server in ensemble),
                   60, "a snapshot without the deleted znodes")
        for server in ensemble:
            server.kill()
            server.start()
            ensemble.wait_ready()
        after = fill(ensemble.leader().session(io_timeout=60), size=10_000) * 10_000
        assert before + after > 55 << 20 > before, (before, after)
