"""The figures. Each function measures all peers in turn, so other work of the machine affects all of them."""
from __future__ import annotations

import argparse
import contextlib
import functools
import os
import pathlib
import re
import signal
import statistics
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from peers import OURS, Etcd, Peers, eventually, load, places, secure_address, trees

MEBIBYTE = 1 << 20
# A server is warm after so many rounds in which neither its rate nor its processor time got better by this factor.
STEADY_ROUNDS, BETTER = 4, 1.03


@dataclass
class Figure:
    """The values of one figure by peer, one for each round."""

    name: str
    unit: str
    values: dict[str, list[float]] = field(default_factory=dict)
    more_is_better: bool = False
    summarize: Callable[[list[float]], float] = statistics.median

    def add(self, peer: str, value: float) -> None:
        self.values.setdefault(peer, []).append(value)

    def summary(self, peer: str) -> float | None:
        values = self.values.get(peer)
        return self.summarize(values) if values else None

    def costs(self, reference: str) -> list[float]:
        """Returns ours as a part of theirs for each round: below 1 is better than the reference."""
        pairs = zip(self.values.get("aviary", []), self.values.get(reference, []))
        return [theirs / ours if self.more_is_better else ours / theirs for ours, theirs in pairs if ours and theirs]


Figures = Iterator[Figure]


Targets = dict[str, tuple[str, Sequence[int]]]


def processor_time(options: argparse.Namespace, name: str, targets: Targets, *words: object, tls: bool = False) -> Figures:
    """Measures the processor time that servers use for a request, and their rate. `targets` has addresses and processes by peer."""
    time_used, rate = Figure(f"{name}: processor time of a request", "µs"), Figure(f"{name}: requests a second", "", more_is_better=True)

    def measure(peer: str) -> tuple[float, float]:
        result = load(*targets[peer], *words, "--seconds", options.seconds, "--warmup", 0.3, tls=tls)
        return result["server_cpu_us_per_op"], result.get("ops_per_s") or result["sessions_per_s"]
    for peer in targets:
        if peer in ("apache", "debian"):
            warm(options, name, functools.partial(measure, peer))
        else:
            measure(peer)
    for _ in range(options.rounds):
        for peer in targets:
            microseconds, per_second = measure(peer)
            time_used.add(peer, microseconds)
            rate.add(peer, per_second)
    yield time_used
    yield rate


def warm(options: argparse.Namespace, name: str, measure: Callable[[], tuple[float, float]]) -> None:
    """Repeats a load until its figures stop improving, because Java compiles what the load uses while it runs."""
    least_time, best_rate, steady = float("inf"), 0.0, 0
    for _ in range(options.warm):
        microseconds, per_second = measure()
        steady = 0 if microseconds * BETTER < least_time or per_second > best_rate * BETTER else steady + 1
        least_time, best_rate = min(least_time, microseconds), max(best_rate, per_second)
        if steady == STEADY_ROUNDS:
            return
    if options.write:
        raise SystemExit(f"{name}: Apache ZooKeeper still got faster after {options.warm} rounds; give more with --warm")
    print(f"{name}: Apache ZooKeeper may not be warm after {options.warm} rounds", flush=True)


def one_server(peers: Peers) -> Targets:
    servers = {kind: peers.server(kind) for kind in peers.kinds}
    return {kind: (s.address, [s.process.pid]) for kind, s in servers.items()}


def three_servers(peers: Peers, is_at_leader: bool = True) -> Targets:
    """All clients use the leader, as those of the floor do."""
    ensembles = {kind: peers.ensemble(kind).start().wait_ready() for kind in peers.kinds}
    return {kind: (e.leader().address if is_at_leader else e.addresses, [s.process.pid for s in e]) for kind, e in ensembles.items()}


def reads(peers: Peers, options: argparse.Namespace) -> Figures:
    """`get` of 100 bytes from one server, by 16 clients."""
    targets = one_server(peers)
    yield from processor_time(options, "get, 16 requests at a time", targets, "--op", "get", "--connections", 16, "--pipeline", 16)
    floor = peers.floor()
    yield from processor_time(options, "get, one at a time", {**targets, "floor": (floor.address, floor.pids)},
                              "--op", "get", "--connections", 16, "--pipeline", 1)


def tls(peers: Peers, options: argparse.Namespace) -> Figures:
    """The same over TLS."""
    servers = {kind: peers.server(kind, tls=True) for kind in peers.kinds}
    targets: Targets = {kind: (secure_address(s), [s.process.pid]) for kind, s in servers.items()}
    for depth, name in ((16, "16 requests at a time"), (1, "one at a time")):
        yield from processor_time(options, f"get over TLS, {name}", targets, "--op", "get", "--connections", 16, "--pipeline", depth, tls=True)


def writes(peers: Peers, options: argparse.Namespace) -> Figures:
    """`set` on three servers, by 16 clients."""
    targets = three_servers(peers)
    floor = peers.floor(disks=3)
    targets["floor"] = (floor.address, floor.pids)
    for size, text in ((100, "100 B"), (8192, "8 KiB")):
        yield from processor_time(options, f"set {text} on three servers, 16 at a time", targets,
                                  "--op", "set", "--size", size, "--connections", 16, "--pipeline", 16)


def waiting(peers: Peers, options: argparse.Namespace) -> Figures:
    """`set` on three servers, by 16 clients that wait for each answer."""
    targets, floor = three_servers(peers), peers.floor(disks=3)
    yield from processor_time(options, "set 100 B on three servers, one at a time", {**targets, "floor": (floor.address, floor.pids)},
                              "--op", "set", "--connections", 16, "--pipeline", 1)


def sessions(peers: Peers, options: argparse.Namespace) -> Figures:
    """Sessions that are opened and closed at once, on three servers."""
    targets = three_servers(peers)
    floor = peers.floor(disks=3)
    yield from processor_time(options, "a session, 128 at a time", {**targets, "floor": (floor.address, floor.pids)},
                              "--op", "connect", "--connections", 128)


def single(peers: Peers, options: argparse.Namespace) -> Figures:
    """One client that writes, and waits for each answer. The client uses the leader."""
    words = ("--op", "set", "--connections", 1, "--pipeline", 1)
    targets = one_server(peers)
    floor = peers.floor(disks=1)
    yield from processor_time(options, "one client's set, one server", {**targets, "floor": (floor.address, floor.pids)}, *words)
    peers.clear()
    targets = three_servers(peers)
    floor = peers.floor(disks=3)
    time_used, rate = processor_time(options, "one client's set, three servers", {**targets, "floor": (floor.address, floor.pids)}, *words)
    etcd = peers.etcd()
    for _ in range(options.rounds if etcd else 0):
        assert etcd is not None
        rate.add("etcd", etcd.puts(options.seconds) / options.seconds)
    yield time_used
    yield rate


def start(peers: Peers, options: argparse.Namespace) -> Figures:
    """The time until three new servers have a leader, and each of them has answered a session."""
    times = Figure("three servers, from nothing to ready", "ms")
    for _ in range(options.rounds):
        for kind in peers.kinds:
            ensemble = peers.ensemble(kind)
            begin = time.monotonic()
            ensemble.start().wait_ready()
            times.add(kind, (time.monotonic() - begin) * 1000)
            peers.clear()
    yield times


def up(peers: Peers, options: argparse.Namespace) -> Figures:
    """The same with the launcher."""
    times = Figure("aviary up --detach, from nothing to ready", "ms")
    for _ in range(options.rounds):
        home = peers.place("up")
        home.mkdir()

        def aviary(*words: str) -> None:
            subprocess.run([places.aviary_binary(), *words], env={**os.environ, "AVIARY_HOME": str(home)}, capture_output=True,  # noqa: B023
                           check=True, stdin=subprocess.DEVNULL, timeout=60)
        begin = time.monotonic()
        aviary("up", "--detach")
        times.add("aviary", (time.monotonic() - begin) * 1000)
        aviary("down", "--purge", "--no-undo")
    yield times


def failover(peers: Peers, options: argparse.Namespace) -> Figures:
    """From the end of a leader to the next write of a client of another server."""
    killed, frozen = Figure("the leader's process is killed: next write", "ms"), Figure("the leader is frozen: next write", "ms")
    steady = Figure("the same with aviary.leaderTimeoutMs=150", "ms")
    for kind in peers.kinds:
        slow = [(frozen, options.kills), (steady, options.kills)] if kind in OURS else [(frozen, options.rounds)]
        for figure, count in ((killed, options.kills), *slow):
            ensemble = peers.ensemble(kind, {"aviary.leaderTimeoutMs": 150} if figure is steady else None).start().wait_ready()
            for _ in range(count):
                ensemble.wait_ready()
                # The voters must know each other again.
                time.sleep(0.5)
                leader = ensemble.leader()
                others = [writer(each) for each in ensemble if each is not leader]
                figure.add(kind, gap(leader.kill if figure is killed else leader.pause, others))
                leader.kill()
                leader.start()
            peers.clear()
    for figure, number in ((killed, signal.SIGKILL), (frozen, signal.SIGSTOP)):
        for _ in range(options.rounds):
            etcd = peers.etcd()
            if not etcd:
                break
            leading = etcd.leader()
            others = [puts(etcd, each) for each in range(3) if each != leading]
            figure.add("etcd", gap(functools.partial(etcd.processes[leading].send_signal, number), others))
            peers.clear()
    yield killed
    yield frozen
    yield steady


def writer(server: Any) -> Callable[[], bool]:
    """Returns a function that writes through a server, with a session that lasts."""
    held: list[Any] = []

    def write() -> bool:
        try:
            if not held:
                held.append(server.session(io_timeout=2))
            return isinstance(trees.create(held[0], "/gap-", flags=3), str)
        except Exception:
            held.clear()
            return False
    return write


def puts(etcd: Etcd, number: int) -> Callable[[], bool]:
    def write() -> bool:
        with contextlib.suppress(Exception):
            return etcd.put(number)
        return False
    return write


def gap(end: Callable[[], object], writers: Sequence[Callable[[], bool]]) -> float:
    """Returns the milliseconds from the end of a leader to the first write that began after it."""
    assert all(write() for write in writers)
    answered: list[float] = []

    def insist(write: Callable[[], bool]) -> None:
        while not answered:
            if write():
                answered.append(time.monotonic())
            else:
                time.sleep(0.002)
    begin = time.monotonic()
    end()
    threads = [threading.Thread(target=insist, args=(write,), daemon=True) for write in writers]
    for thread in threads:
        thread.start()
    eventually(lambda: answered, 60, "a write under the next leader", every=0.001)
    for thread in threads:
        thread.join()
    return (min(answered) - begin) * 1000


def memory(peers: Peers, options: argparse.Namespace) -> Figures:
    """The memory of a server without data, and of a znode with 100 bytes."""
    idle, each = Figure("memory of a server without data", "MB"), Figure("memory of a znode with 100 bytes", "B")
    for kind in peers.kinds:
        server = peers.server(kind)
        before = used(kind, server.process.pid)
        idle.add(kind, resident(server.process.pid) / MEBIBYTE)
        load(server.address, [server.process.pid], "--op", "create", "--count", options.znodes, "--connections", 16, "--pipeline", 64,
             "--dirs", 100, "--seconds", 600, "--warmup", 0, "--keep")
        each.add(kind, (used(kind, server.process.pid) - before) / options.znodes)
        peers.clear()
    yield idle
    yield each


def resident(pid: int, key: str = "VmRSS") -> int:
    """Returns the bytes of a process that are in memory. The key VmHWM gives the peak."""
    found = re.search(rf"{key}:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())
    return int(found[1]) * 1024 if found else 0


def used(kind: str, pid: int) -> int:
    """Returns the memory that the data needs: for Java, what is left in the heap after a collection."""
    if kind in OURS:
        return resident(pid)
    subprocess.run(["jcmd", str(pid), "GC.run"], check=True, capture_output=True)
    heap = subprocess.run(["jcmd", str(pid), "GC.heap_info"], check=True, capture_output=True, text=True).stdout
    return sum(int(each) * 1024 for each in re.findall(r"total \d+K, used (\d+)K", heap))


ALL: dict[str, Callable[[Peers, argparse.Namespace], Figures]] = {
    each.__name__: each for each in (reads, tls, writes, waiting, single, sessions, memory, start, up, failover)}
