"""What a write costs: its allocations, and its rate with the disks and the network of a cloud."""
from __future__ import annotations

import argparse
import contextlib
import os
import socket
import struct
from collections.abc import Callable

from faults.machine import LIBC, NEW_NETWORK, Machine
from faults.network import Network, address
from figures import Figure, Figures, Targets, processor_time
from peers import OURS, Ensemble, Peers, built, eventually, load

SHAPES = ((1, 1), (16, 1), (16, 16))


def counts(peers: Peers, options: argparse.Namespace) -> Figures:
    """The allocations of all three servers. The clients use the leader."""
    targets: Targets = {}
    counters = {kind: peers.place("counter") / "count" for kind in peers.kinds if kind in OURS}
    for kind, counter in counters.items():
        counter.parent.mkdir()
        counter.write_bytes(bytes(8))
        ensemble = peers.ensemble(kind)
        for server in ensemble:
            server.environment |= {"LD_PRELOAD": str(built("allocations.so", "allocations.c", "-shared", "-fPIC")), "ALLOCATIONS": str(counter)}
        targets[kind] = ensemble.start().wait_ready().leader().address, [server.process.pid for server in ensemble]
        load(*targets[kind], "--op", "set", "--pipeline", 16, "--seconds", 0.2, "--warmup", 0, "--keep")
    for operation, clients, depth in [*(("set", *shape) for shape in SHAPES), ("create-delete", 16, 16), ("multi", 16, 16)]:
        figure = Figure(f"{operation}, {clients} clients with {depth} at a time: allocations of a request", "")
        for kind, counter in counters.items():
            [before] = struct.unpack("Q", counter.read_bytes())
            result = load(*targets[kind], "--op", operation, "--connections", clients, "--pipeline", depth, "--seconds", options.seconds,
                          "--warmup", 0, "--keep", "--nofill")
            figure.add(kind, (struct.unpack("Q", counter.read_bytes())[0] - before) / result["ops"])
        yield figure


def cloud(peers: Peers, options: argparse.Namespace) -> Figures:
    """Each sync takes 2 ms, and each round trip 1 ms, also that of a client. It needs root."""
    hosts = [1, 2, 3]
    with open("/proc/self/ns/net") as home, Machine() as machine, contextlib.ExitStack() as healing:
        machine.callback(LIBC.setns, home.fileno(), NEW_NETWORK)
        network = Network(machine, hosts, healing)
        for host in hosts:
            network.card(host, delay=0.5)
        (machine.folder / "disk").write_bytes(struct.pack("3d", 2, 0, 0))
        slow = {"LD_PRELOAD": str(built("fault-disk.so", "faults/disk.c", "-shared", "-fPIC")), "DISK": str(machine.folder / "disk")}
        enter = {host: ["nsenter", f"--net={network.namespaces[host]}"] for host in hosts}
        floor = [machine.spawn([*enter[host], built("floor", "floor.c"), *words], env={**os.environ, **slow, "FLOOR_HOST": address(host)})
                 for host, words in ((3, ["--follow", 1000, machine.folder / "3"]), (2, ["--follow", 1000, machine.folder / "2"]),
                                     (1, [1000, 100, machine.folder / "1", 1000, 1000]))]
        targets: Targets = {}
        for kind in peers.kinds:
            ensemble = Ensemble(machine.folder / kind, [kind] * 3, hosts=[address(host) for host in hosts])
            machine.callback(ensemble.kill)
            peers.configure(kind, ensemble.servers, tls=False)
            for host, server in zip(hosts, ensemble):
                server.host, server.prefix = address(host), enter[host]
                server.environment |= slow
            targets[kind] = ensemble.start().wait_ready().leader().address, [server.process.pid for server in ensemble]
        eventually(lambda: socket.create_connection((address(1), 1000)), 30, "the floor").close()
        targets["floor"] = f"{address(1)}:1000", [each.pid for each in floor]
        for clients in (1, 16):
            _, rate = processor_time(options, f"set in a cloud, {clients} waiting", targets, "--op", "set", "--connections", clients, "--keys", 100)
            yield rate


ALL: dict[str, Callable[[Peers, argparse.Namespace], Figures]] = {"counts": counts, "cloud": cloud}
