"""Runs `aviary takeover` while clients work, and checks the servers afterwards."""
import atexit
import contextlib
import pathlib

from harness import clients
from harness.external import Restarter
from harness.launcher import check_steps
from harness.load import Load
from harness.waiting import eventually


class Replacer(Restarter):
    """Starts a server of the product that the command names, with the same files."""

    COMMAND = Restarter.COMMAND.replace('$AVIARY_CLIENT"', '$AVIARY_CLIENT $AVIARY_PRODUCT"')

    def stopped(self, server, product):
        server.kind = product


class Care:
    """Clients that write, hold a lock and watch a znode from the beginning to the end."""

    def __init__(self, ensemble):
        self.ensemble, self.writing = ensemble, Load(ensemble.addresses, 2)
        self.owner, self.other = clients.kazoo(ensemble.addresses, timeout=20.0), clients.kazoo(ensemble.addresses, timeout=20.0)
        self.lock = self.owner.Lock("/lock", "owner")
        assert self.lock.acquire(timeout=30)
        self.owner.create("/flag", b"0")
        self.seen = []
        # After a failed test, the watch would look for its servers forever, and Python would wait for it.
        atexit.register(self.owner.stop)
        self.owner.DataWatch("/flag", lambda data, _: self.seen.append(data))

    def addresses(self):
        return self.ensemble.addresses

    def end(self):
        """No acknowledged write, no session, no ephemeral, no lock and no watch may be lost."""
        assert set(self.seen) == {b"0"}
        assert eventually(lambda: self.other.Lock("/lock").contenders(), 30, "the lock") == ["owner"]
        eventually(lambda: self.other.set("/flag", b"1"), 30, "a change of the watched znode")
        eventually(lambda: self.seen[-1] == b"1", 30, "the event of the watch")
        self.lock.release()
        for each in (self.owner, self.other):
            clients.let_go(each)
        self.writing.end(self)


def taken(aviary, ensemble, replacer, product, *words):
    """Runs the verb to its end, and checks the order and the products."""
    leader = eventually(ensemble.leader, 30, "a leader")
    replacer.order.clear()
    code, out, err = aviary("takeover", ensemble.addresses, "--switch", replacer.command, *words, seconds=200)
    assert code == 0, err
    check_steps(err)
    print(f"\n{err}{out}")
    assert replacer.order and replacer.order[-1] == leader.identity, "the leader is the last"
    assert {server.kind for server in ensemble} == {product}
    return out, err


def common_digests(servers):
    """The number of transactions after which all these servers have computed a digest of their data. Each time it must be the same one.

    Apache ZooKeeper records wrong digests while it replays writes over its leader's fuzzy snapshot, and `hash` keeps showing them.
    So only its newest digest counts. A real difference stays in the tree, and shows there too.
    """
    shown = [dict(line.split(": ") for line in server.word("hash").splitlines()) for server in servers]
    ours = [each for server, each in zip(servers, shown) if "aviary" in server.word("srvr").lower()]
    common = sorted(set.intersection(*map(set, shown)), key=lambda zxid: int(zxid, 16))
    compared = {zxid: [each[zxid] for each in (shown if zxid == common[-1] else ours)] for zxid in common}
    differing = {zxid: digests for zxid, digests in compared.items() if len(set(digests)) > 1}
    assert not differing, f"{servers}: {differing}"
    return len(common)


def serving(server):
    """The processes that have the zoo.cfg of a server."""
    found = []
    for each in pathlib.Path("/proc").iterdir():
        with contextlib.suppress(OSError):
            if each.name.isdigit() and str(server.cfg) in (each / "cmdline").read_text().split("\0"):
                found.append(int(each.name))
    return found
