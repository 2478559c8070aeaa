"""Loads in the shape of ClickHouse's. ClickHouse Keeper itself is not measured."""
from __future__ import annotations

import argparse
import functools

from crowds import Row, Sheet, turns, warm_up
from figures import Figures, three_servers
from peers import Peers, load

ZNODES = 1000


def prod_mix(peers: Peers, options: argparse.Namespace) -> Figures:
    """The weights of Keeper's workload "prod-mix", with ordinary opcodes. Each session has one request under way."""
    sheet = Sheet("prod-mix, 640 sessions on three servers")
    runs = {kind: functools.partial(load, *target, "--op", "prod-mix", "--connections", 640, "--keys", 64, "--size", 81,
                                    "--seconds", options.seconds, "--warmup", 0.3) for kind, target in three_servers(peers, is_at_leader=False).items()}
    for kind, run in runs.items():
        with sheet.attempt(kind):
            warm_up(options, kind, sheet.title, run)
    for kind in turns(peers, options):
        with sheet.attempt(kind):
            result = runs[kind]()
            sheet.add(kind, "requests a second", result["ops_per_s"], more_is_better=True)
            sheet.add(kind, "processor time of a request", result["server_cpu_us_per_op"], "µs")
            sheet.add(kind, "p99", result["lat_us"]["p99"] / 1000, "ms")
    yield from sheet


def multi_read(peers: Peers, options: argparse.Namespace) -> Figures:
    """One client reads znodes of 100 bytes with Keeper's multiRead, and with single reads. Only Aviary is measured."""
    sheet = Sheet(f"processor time for {ZNODES:,} znodes")
    server = peers.server("aviary")

    def microseconds(*words: object) -> float:
        result = load(server.address, [server.process.pid], *words, "--keys", ZNODES, "--seconds", options.seconds, "--warmup", 0.3)
        return float(result["server_cpu_s"] * 1e6 / result["ops"])
    for _ in range(options.rounds):
        with sheet.attempt("aviary"):
            together = microseconds("--op", "multi-read")
            sheet.add("aviary", "one multiRead", together, "µs")
            for depth, name in ((1, "single reads, one at a time"), (ZNODES, "single reads, all at once")):
                singly = ZNODES * microseconds("--op", "get", "--pipeline", depth)
                sheet.add("aviary", name, singly, "µs")
                sheet.add("aviary", f"{name} ÷ one multiRead", singly / together)
    yield from sheet


ALL: dict[str, Row] = {"prod-mix": prod_mix, "multi-read": multi_read}
