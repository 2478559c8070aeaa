"""Whatever Apache ZooKeeper writes under load opens in `server`, `restore`, `backup` and a join, to the tree that it has served."""
from __future__ import annotations

import contextlib
import itertools
import json
import pathlib
import shutil
import subprocess
import threading
from collections.abc import Callable
from typing import Any
from unittest import mock

import pytest
from kazoo.exceptions import KazooException, NoAuthError
from kazoo.security import make_digest_acl

from harness import clients, mixed_writes, places, snapshot_files, trees
from harness.backups import Backup
from harness.ensemble import Ensemble
from harness.launcher import Launcher
from harness.server import Server
from harness.takeover import Replacer, taken
from harness.waiting import eventually

pytestmark = pytest.mark.ours
w = trees.w
OWN_ACL = [make_digest_acl("owner", "secret", all=True)]
LOCK = "/y/lock"
Aviary = Callable[..., tuple[int, str, str]]


def tree_of(server: Server) -> dict[str, Any]:
    """Returns all znodes that the load changes, and the number of the others."""
    session = mixed_writes.administrator(server)
    try:
        trees.sync(session)
        found: dict[str, Any] = {top: len(trees.children(session, top)) for top in mixed_writes.FILLERS}
        left = [*mixed_writes.FOLDERS, "/zookeeper/quota"]
        while left:
            path = left.pop()
            found[path] = (*trees.get(session, path), trees.acl(session, path))
            left += [f"{path}/{name}" for name in trees.children(session, path)]
        return found
    finally:
        session.close()


def after_expiry(tree: dict[str, Any]) -> dict[str, Any]:
    """Returns the tree that remains when all sessions have expired."""
    left = dict(tree)
    for path in tree.keys() - set(mixed_writes.FILLERS):
        if not tree[path][1].ephemeralOwner:
            continue
        size, parent = left.pop(path)[1].dataLength, path.rpartition("/")[0]
        data, stat, acl = left[parent]
        left[parent] = data, stat._replace(cversion=stat.cversion + 1, numChildren=stat.numChildren - 1, pzxid=mock.ANY), acl
        if (usage := f"/zookeeper/quota/{path.split('/')[1]}/zookeeper_stats") in left:
            data, stat, acl = left[usage]
            count, total = (int(each.partition(b"=")[2]) for each in data.split(b","))
            data = b"count=%d,bytes=%d" % (count - 1, total - size)
            left[usage] = data, stat._replace(dataLength=len(data)), acl
    return left


class Trial:
    """A leader of Apache ZooKeeper that takes snapshots all the time, and the ways in which Aviary gets its data."""

    def __init__(self, kind: str, folder: pathlib.Path, started: list[Any], aviary: Aviary) -> None:
        self.folder, self.started, self.aviary = folder, started, aviary
        self.numbers = itertools.count()
        self.ports = {number: places.free_port() for number in (1, 2)}
        self.members = [f"server.{number}=127.0.0.1:{places.free_port()}:{places.free_port()}{role};{self.ports[number]}"
                        for number, role in ((1, ""), (2, ":observer"))]
        self.config = {**trees.SUPER_DIGEST, "standaloneEnabled": "false", "reconfigEnabled": "true"}
        config = {**self.config, "snapCount": 50, "preAllocSize": 64, "forceSync": "no"}
        self.leader = Server(kind, folder / "leader", self.ports[1], config, identity=1, members=self.members,
                             properties=["znode.container.checkIntervalMs=100"])
        started.append(self.leader)
        self.load = mixed_writes.MixedWrites(self.leader.start().wait_serving(), seed=1)
        self.opened = self.opened_without_acl = 0

    def new_server(self, config: dict[str, str], port: int = 0, **more: Any) -> Server:
        self.started.append(Server("aviary", self.folder / f"ours-{next(self.numbers)}", port or places.free_port(), config, **more))
        return self.started[-1]

    def round(self, snapshot_count: int) -> None:
        """Lets a server join and a backup begin under load. Then compares them, and the newest snapshots, with the leader's tree."""
        before = set(snapshot_files.files(self.leader.data, "snapshot"))
        joiner = self.new_server(self.config, self.ports[2], identity=2, members=self.members).start()
        backup = joiner.folder / "backup"
        with open(joiner.folder / "backup.log", "w") as log:
            copying = subprocess.Popen([places.aviary_binary(), "backup", backup, "--server", self.leader.address],
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            def saved() -> int:
                assert copying.poll() is None, (joiner.folder / "backup.log").read_text()
                with contextlib.suppress(OSError, KeyError, TypeError):
                    return int(json.loads((backup / "status.json").read_text())["zxid"], 16)
                return 0
            while not (saved() and joiner.mode() and len(self.snapshots_after(before)) > snapshot_count):
                self.load.burst()
            zxid, wanted = eventually(self.quiet_tree, 60, "a tree without znodes that end")
            assert trees.difference(wanted, tree_of(joiner)) == {}, "the server that has joined"
            eventually(lambda: saved() >= zxid, 60, "the last write in the backup")
        finally:
            copying.terminate()
            copying.wait()
        assert "cannot be read" not in joiner.log and "differs" not in joiner.log, joiner.log
        self.compare(self.restored(backup), after_expiry(wanted), "the backup")
        self.end(joiner)
        for snapshot in self.snapshots_after(before)[-snapshot_count:]:
            self.open(snapshot, wanted)
        # The next round needs only the last log and the last snapshots.
        for kind in ("log", "snapshot"):
            for file in snapshot_files.files(self.leader.data, kind)[:-3]:
                file.unlink()

    def snapshots_after(self, before: set[pathlib.Path]) -> list[pathlib.Path]:
        return [each for each in snapshot_files.files(self.leader.data, "snapshot") if each not in before]

    def quiet_tree(self) -> tuple[int, dict[str, Any]] | None:
        """Returns the leader's zxid and tree, once it has deleted all containers and TTL znodes that have ended."""
        tree = tree_of(self.leader)
        if any(mixed_writes.will_end(path, znode[1]) for path, znode in tree.items() if path not in mixed_writes.FILLERS):
            return None
        # A znode may have ended while the tree was read.
        return (self.leader.zxid(), tree) if tree == tree_of(self.leader) else None

    def open(self, snapshot: pathlib.Path, wanted: dict[str, Any]) -> None:
        """Gives one snapshot and its logs to `restore` and to a server."""
        self.opened += 1
        self.opened_without_acl += bool(eventually(lambda: [snapshot_files.without_acl(snapshot)], 60, f"the end of {snapshot}")[0])
        server = self.new_server(trees.SUPER_DIGEST)
        logs = snapshot_files.files(self.leader.data, "log")
        first = max(index for index, log in enumerate(logs) if index == 0 or snapshot_files.zxid_of(log) <= snapshot_files.zxid_of(snapshot))
        (server.data / "version-2").mkdir()
        for file in [snapshot, *logs[first:]]:
            shutil.copy(file, server.data / "version-2")
        self.compare(self.restored(server.data), after_expiry(wanted), f"the restore of {snapshot.name}")
        self.compare(server, wanted, f"the start from {snapshot.name}")

    def restored(self, source: pathlib.Path) -> Server:
        server = self.new_server(trees.SUPER_DIGEST)
        code, out, err = self.aviary("restore", str(source), "--into", str(server.data))
        assert code == 0, out + err
        return server

    def compare(self, server: Server, wanted: dict[str, Any], what: str) -> None:
        assert trees.difference(wanted, tree_of(server.start().wait_serving(session=False))) == {}, what
        # The digests in Apache ZooKeeper's log cover all znodes.
        assert "digests" not in server.log and "no ACL" not in server.log, server.log
        self.end(server)

    def end(self, server: Server) -> None:
        server.kill()
        self.started.remove(server)
        shutil.rmtree(server.folder)


@pytest.mark.budget(900)
@pytest.mark.parametrize("count", [3, 150])
@pytest.mark.parametrize("kind", ["apache", "debian"])
def test_snapshots_under_every_kind_of_write(kind: str, count: int, tmp_path: pathlib.Path, started: list[Any], aviary: Aviary) -> None:
    trial = Trial(kind, tmp_path, started, aviary)
    # Most snapshots have a znode whose ACL is newer than their table. The test must meet at least one.
    while trial.opened < count or not trial.opened_without_acl:
        trial.round(min(count, 6))
    print(f"{trial.opened} snapshots, {trial.opened_without_acl} with an ACL that their table lacks")
    if count > 3:
        kinds = {w.CREATE, w.CREATE2, w.CREATE_CONTAINER, w.CREATE_TTL, w.DELETE, w.SET_DATA, w.SET_ACL, w.MULTI, w.RECONFIG}
        assert trial.load.succeeded == kinds


@pytest.mark.parametrize("kind", ["apache", "aviary"])
def test_a_znode_whose_acl_is_lost_is_closed_and_all_others_are_served(kind: str, make_server: Callable[..., Server]) -> None:
    server = make_server(kind, **trees.SUPER_DIGEST)
    snapshot_files.write(server.data / "version-2" / "snapshot.1", {"/zookeeper": -1, "/lost": 7, "/other": -1})
    session = server.start().wait_serving().session()
    assert trees.get(session, "/other")[0] == b"data"
    assert trees.get(session, "/lost") == trees.acl(session, "/lost") == trees.create(session, "/lost/child") == -5
    if kind == "aviary":
        assert "no ACL for /lost" in server.log and "/lost has no known ACL" in server.word("mntr")
        root = mixed_writes.administrator(server)
        assert root.call(w.SET_ACL, w.Out().string("/lost").acl(w.OPEN_ACL).int(-1).bytes()).err == 0
        assert trees.get(session, "/lost")[0] == b"data" and "no known ACL" not in server.word("mntr")


def digest_mismatches(server: Server) -> int:
    return int(server.word("mntr").split("zk_digest_mismatches_count\t")[1].split()[0])


class BusyLock(threading.Thread):
    """Takes and frees a lock whose znode alone has its ACL, and counts the turns in /turns."""

    def __init__(self, addresses: str) -> None:
        super().__init__(daemon=True)
        self.client = clients.kazoo(addresses, timeout=30.0, auth_data=[("digest", "owner:secret")])
        self.client.create("/turns", b"0")
        self.client.create(LOCK)
        self.turns, self.over = 0, False
        self.start()

    def run(self) -> None:
        while not self.over:
            try:
                held = self.client.create(f"{LOCK}/holder-", acl=OWN_ACL, ephemeral=True, sequence=True)
                self.client.set("/turns", b"%d" % (self.turns + 1))
                self.turns += 1
                self.client.delete(held)
            except KazooException:
                # After a lost connection, the lock may be held.
                eventually(lambda: [[self.client.delete(f"{LOCK}/{name}") for name in self.client.get_children(LOCK)]], 120)

    def goes_on(self) -> int:
        before = self.turns
        eventually(lambda: self.turns > before + 20, 120, "more turns of the lock")
        return self.turns

    def end(self) -> None:
        self.over = True
        self.join(120)
        clients.let_go(self.client)


@pytest.mark.budget(400)
def test_a_busy_lock_under_its_own_acl_comes_over_and_goes_back(tmp_path: pathlib.Path, make_ensemble: Callable[..., Ensemble],
                                                                make_server: Callable[..., Server], kazoo: Callable[..., Any]) -> None:
    """The whole way of a new user: three servers of Apache ZooKeeper are taken over, backed up, restored and given back."""
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(["apache"] * 3, config={"snapCount": 200, "preAllocSize": 256}).start().wait_ready()
    client = kazoo(ensemble.addresses)
    # Apache ZooKeeper writes these znodes after the ACLs, and most of them before the lock.
    for top in "abcdefghijklmnopqrstuvwxyz":
        many = client.transaction()
        for path in [f"/{top}", *(f"/{top}/{number}" for number in range(400))]:
            many.create(path)
        many.commit()
    lock, replacer, copy = BusyLock(ensemble.addresses), Replacer(tmp_path, ensemble), Backup(tmp_path / "backup", "--server", ensemble.addresses)
    try:
        eventually(lambda: [file for each in ensemble for file in snapshot_files.files(each.data, "snapshot")[-1:]
                            if snapshot_files.without_acl(file)], 200, "a snapshot without the ACL of the lock", every=0.2)
        taken(aviary, ensemble, replacer, "aviary")
        copy.start()
        turns = lock.goes_on()
        copy.has(ensemble.leader().zxid())
        copy.stop()
        restored = make_server("aviary", folder="restored")
        aviary.do("restore", copy.folder, "--into", restored.data)
        assert int(trees.get(restored.start().wait_serving().session(), "/turns")[0]) >= turns
        taken(aviary, ensemble, replacer, "apache", "--back")
        lock.goes_on()
        held = lock.client.create("/kept", acl=OWN_ACL)
    finally:
        lock.end()
        replacer.end()
        if copy.process:
            copy.process.kill()
    with pytest.raises(NoAuthError):
        kazoo(ensemble.addresses).get(held)
    for server in ensemble:
        session = server.session()
        trees.sync(session)
        assert int(trees.get(session, "/turns")[0]) >= lock.turns and len(trees.children(session, "/z")) == 400
        # Apache ZooKeeper reports mismatches while it replays writes over another server's fuzzy snapshot. So judge a new write.
        before = digest_mismatches(server)
        path = f"/last-{server.client_port}"
        assert trees.create(session, path) == path
        assert digest_mismatches(server) == before
