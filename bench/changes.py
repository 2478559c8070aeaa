"""What 30 busy clients on three servers notice of changes and failures: the figures `changes` of run.py."""
# The harness is found through sys.path, and has no types.
# mypy: disable-error-code="import-not-found"
from __future__ import annotations

import argparse
import base64
import contextlib
import http.client
import json
import signal
import ssl
import statistics
import time
from collections.abc import Callable

from figures import Figure, Figures
from peers import BusyClients, Etcd, Launcher, Peers, closed, disconnects_of_a_roll, eventually, load


def dropped(name: str) -> Figure:
    return Figure(name, "", summarize=statistics.mean)


class EtcdWatches:
    """Ten watches at each server of etcd, each on a connection of its own."""

    def __init__(self, etcd: Etcd) -> None:
        self.etcd, self.streams = etcd, []
        for number in [0, 1, 2] * 10:
            connection = http.client.HTTPConnection("127.0.0.1", etcd.ports[number][0], timeout=20)
            connection.request("POST", "/v3/watch", json.dumps({"create_request": {"key": base64.b64encode(b"key").decode()}}))
            stream = connection.getresponse()
            assert b"created" in stream.readline()
            self.streams.append((number, stream))

    def dropped(self, writer: int) -> list[int]:
        """Writes through one server, and returns the server of each watch that does not see it."""
        def sees(stream: http.client.HTTPResponse) -> bool:
            with stream, contextlib.suppress(OSError, http.client.HTTPException):
                return b"events" in stream.readline()
            return False
        eventually(lambda: self.etcd.put(writer), 60, "a write to etcd")
        return [number for number, stream in self.streams if not sees(stream)]


def moves_of_etcd(peers: Peers, count: int) -> dict[str, list[float]]:
    etcd = peers.etcd() if len(peers.kinds) > 1 else None
    if not etcd:
        return {}
    watches = EtcdWatches(etcd)
    for _ in range(count):
        leader = etcd.leader()
        successor = etcd.ask((leader + 1) % 3, "maintenance/status", {})["header"]["member_id"]
        etcd.ask(leader, "maintenance/transfer-leadership", {"targetID": successor})
    lost = watches.dropped(0)
    peers.clear()
    return {"etcd": [len(lost)]}


def failures(peers: Peers, options: argparse.Namespace) -> Figures:
    for fault in ("is killed", "stalls for 1 s"):
        others = dropped(f"the leader {fault}: dropped of the other servers' 20 connections")
        own = dropped(f"the leader {fault}: dropped of its own 10")
        for kind in peers.kinds * options.kills:
            # Servers that have seen a stall wait longer for the next one, so each run has new ones.
            ensemble = peers.ensemble(kind).start().wait_ready()
            with BusyClients(server.address for server in ensemble) as busy:
                leader = ensemble.leader()
                begin, end = (leader.kill, leader.start) if fault == "is killed" else (leader.pause, leader.resume)
                begin()
                time.sleep(1)
                end()
                lost = busy.take_dropped()
            others.add(kind, len(lost) - lost.count(leader.address))
            own.add(kind, lost.count(leader.address))
            peers.clear()
        for _ in range(options.kills if len(peers.kinds) > 1 else 0):
            if etcd := peers.etcd():
                watches, first = EtcdWatches(etcd), etcd.leader()
                etcd.processes[first].send_signal(signal.SIGKILL if fault == "is killed" else signal.SIGSTOP)
                time.sleep(1)
                etcd.processes[first].send_signal(signal.SIGCONT)
                lost = watches.dropped((first + 1) % 3)
                others.add("etcd", len(lost) - lost.count(first))
                own.add("etcd", lost.count(first))
            peers.clear()
        yield from (others, own)


def planned(peers: Peers, options: argparse.Namespace) -> Figures:
    """Apache ZooKeeper has no such commands."""
    beside = moves_of_etcd(peers, options.moves)
    for is_secure, threads in ((False, 0), (False, 2), (True, 0), (True, 2)):
        aviary, name = Launcher(peers.place("aviary")), f"{'TLS' if is_secure else 'plain'}, {threads} I/O threads"
        aviary.folder.mkdir()
        file, config = aviary.folder / "orders.yaml", {"aviary.ioThreads": threads, **peers.config}
        spec = {"servers": 3, "config": config, **({"tls": "auto"} if is_secure else {})}
        file.write_text(json.dumps(spec))
        try:
            aviary.do("up", file, "--detach")
            context = None
            if is_secure:
                files = closed.application(aviary.do, aviary.folder / "shop")
                context = ssl.create_default_context(cafile=files["ca"])
                context.load_cert_chain(files["certfile"])
            with BusyClients(aviary.addresses().split(","), tls=context) as busy:
                for _ in range(options.moves):
                    aviary.do("leader", "move", aviary.leader() % 3 + 1)
                yield Figure(f"{name}: connections dropped by {options.moves} moves of the leader", "",
                             {"aviary": [len(busy.take_dropped())], **beside})
                beside = {}
                config |= {"maxClientCnxns": 90, "snapCount": 90000}
                file.write_text(json.dumps(spec))
                began = time.monotonic()
                aviary.do("apply", file)
                yield Figure(f"{name}: apply of another maxClientCnxns and snapCount", "s", {"aviary": [time.monotonic() - began]})
                yield Figure(f"{name}: connections dropped by that", "", {"aviary": [len(busy.take_dropped())]})
                aviary.do("roll")
                yield Figure(f"{name}: connections dropped by a roll", "", {"aviary": [len(busy.take_dropped())]})
        finally:
            aviary("down", "--purge", "--no-undo")


def rolls(peers: Peers, options: argparse.Namespace) -> Figures:
    aviary = Launcher(peers.place("aviary"))
    aviary.folder.mkdir()
    try:
        aviary.do("up", "--detach")
        means = [statistics.mean(disconnects_of_a_roll(aviary, 60)) for _ in range(options.rounds)]
    finally:
        aviary("down", "--purge", "--no-undo")
    yield Figure("a roll: disconnects for each of 60 Curator clients", "", {"aviary": means})
    yield Figure("the same in the worst roll", "", {"aviary": [max(means)]})


def applications(peers: Peers, options: argparse.Namespace) -> Figures:
    """Two ensembles with TLS take turns: one without the key `applications`, and one in which the load has a quota."""
    shared = {"applications": {"load": {"path": "/zkload", "quota": {"znodes": 10**8}}, "other": {"path": "/other"}}}
    with contextlib.ExitStack() as stack:
        targets = []
        for more in ({}, shared):
            aviary = Launcher(peers.place("aviary"))
            aviary.folder.mkdir()
            (aviary.folder / "orders.yaml").write_text(json.dumps({"servers": 3, "tls": "auto", "supervise": False, **more}))
            stack.callback(aviary, "down", "--purge", "--no-undo")
            aviary.do("up", aviary.folder / "orders.yaml", "--detach")
            targets.append((aviary.addresses(), [row["pid"] for row in aviary.ready()["servers"]], "--certificate",
                            closed.application(aviary.do, aviary.folder / "load")["certfile"]))
        for kind, depth in (("set", 1), ("set", 16), ("create-delete", 1), ("create-delete", 16)):
            figure = Figure(f"{kind}, {depth} at a time: processor time with applications, as a part of that without", "")
            for _ in range(options.rounds):
                without, within = (load(*each, "--op", kind, "--connections", 16, "--pipeline", depth, "--seconds", options.seconds,
                                        "--warmup", 0.3, tls=True)["server_cpu_us_per_op"] for each in targets)
                figure.add("aviary", within / without)
            yield figure


ALL: dict[str, Callable[[Peers, argparse.Namespace], Figures]] = {
    "changes-planned": planned, "changes-rolls": rolls, "changes-failures": failures, "applications": applications}
