"""The whole way of a new user: servers of Apache ZooKeeper with a busy lock are taken over, backed up, restored and given back."""
from __future__ import annotations

import pathlib
import threading
from collections.abc import Callable
from typing import Any

import pytest
from kazoo.exceptions import KazooException, NoAuthError
from kazoo.security import make_digest_acl

from harness import clients, snapshot_files, trees
from harness.ensemble import Ensemble
from harness.server import Server
from harness.waiting import eventually
from test_backup import Backup
from test_change import Launcher
from test_takeover import Replacer, taken

pytestmark = [pytest.mark.ours, pytest.mark.budget(400)]
OWN_ACL = [make_digest_acl("owner", "secret", all=True)]


class BusyLock(threading.Thread):
    """Takes and frees a lock whose znode alone has its ACL, and counts the turns in /turns."""

    def __init__(self, addresses: str) -> None:
        super().__init__(daemon=True)
        self.client = clients.kazoo(addresses, timeout=30.0, auth_data=[("digest", "owner:secret")])
        self.client.create("/turns", b"0")
        self.client.create("/lock")
        self.turns, self.over = 0, False
        self.start()

    def run(self) -> None:
        while not self.over:
            try:
                held = self.client.create("/lock/holder-", acl=OWN_ACL, ephemeral=True, sequence=True)
                self.client.set("/turns", b"%d" % (self.turns + 1))
                self.turns += 1
                self.client.delete(held)
            except KazooException:
                # After a lost connection, the lock may be held.
                eventually(lambda: [[self.client.delete(f"/lock/{name}") for name in self.client.get_children("/lock")]], 120)

    def goes_on(self) -> int:
        before = self.turns
        eventually(lambda: self.turns > before + 20, 120, "more turns of the lock")
        return self.turns

    def end(self) -> None:
        self.over = True
        self.join(120)
        clients.let_go(self.client)


def test_a_busy_lock_under_its_own_acl_comes_over_and_goes_back(tmp_path: pathlib.Path, make_ensemble: Callable[..., Ensemble],
                                                                make_server: Callable[..., Server], kazoo: Callable[..., Any]) -> None:
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(["apache"] * 3, config={"snapCount": 200, "preAllocSize": 256}).start().wait_ready()
    client = kazoo(ensemble.addresses)
    # Apache ZooKeeper writes these znodes after the ACLs, and some of them before the lock.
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
        assert "zk_digest_mismatches_count\t0" in server.word("mntr")
