"""Crowds of clients: what they cost a light client, the leader and the deciding thread."""
from __future__ import annotations

import argparse
import contextlib
import functools
import pathlib
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from figures import Figure, Figures, warm
from peers import OURS, Ensemble, Load, LoadFailed, Peers, Server, load, secure_address, watchers, zkwire

Row = Callable[[Peers, argparse.Namespace], Figures]
Result = dict[str, Any]
OPERATIONS = ("read", "write")


@dataclass(frozen=True)
class Heavy:
    """A heavy client, with its options for the load generator."""

    title: str
    words: str
    counted: str = "requests"
    # Warming must not fill the disk with logs.
    warm_rounds_max: int = sys.maxsize


HEAVY = {
    "lists": Heavy("30 × 8 lists of 40,000 children", "--op getchildren --connections 30 --pipeline 8 --keys 40000"),
    "reads": Heavy("50 × 1,000 small reads", "--op get --connections 50 --pipeline 1000"),
    "large-writes": Heavy("8 × 32 writes of 500 KB", "--op set --connections 8 --pipeline 32 --size 500000 --keys 8", warm_rounds_max=6),
    "writes": Heavy("16 × 1,000 small writes", "--op set --connections 16 --pipeline 1000"),
    "watchers": Heavy("changes with 10,000 watchers", "--op watch --connections 10000 --watches 10000 --keys 1 --rewatch", "notifications"),
    "bursts": Heavy("10,000 watchers that all read at once", "--op watch --connections 10000 --watches 10000 --keys 1", "notifications"),
}


class Sheet:
    """The figures of one row, in the order of their first values."""

    def __init__(self, title: str) -> None:
        self.title = title
        self.figures: dict[str, Figure] = {}

    def __iter__(self) -> Figures:
        return iter(self.figures.values())

    def add(self, kind: str, name: str, value: float, unit: str = "", **traits: Any) -> None:
        self.figures.setdefault(name, Figure(f"{self.title}: {name}", unit, **traits)).add(kind, value)

    def count(self, kind: str, name: str, value: int) -> None:
        """Adds to a sum, because a median would hide a rare event."""
        self.add(kind, name, value, summarize=sum)

    def longest_wait(self, kind: str, name: str, light: Result) -> None:
        self.add(kind, name, max(light[f"{each}_us"]["max"] for each in OPERATIONS) / 1000, "ms", summarize=max)

    @contextlib.contextmanager
    def attempt(self, kind: str) -> Iterator[None]:
        """Counts a round in which a server fails under the load. The other peers are still measured."""
        try:
            yield
        except (LoadFailed, AssertionError, RuntimeError, OSError, zkwire.Disconnected) as failure:
            print(f"{self.title}: {kind} failed: {failure}", file=sys.stderr, flush=True)
            self.count(kind, "FAILED rounds", 1)

    @contextlib.contextmanager
    def elections(self, kind: str, ensemble: Ensemble) -> Iterator[None]:
        first = epoch(ensemble)
        yield
        self.count(kind, "elections", epoch(ensemble) - first)


def leader_of(ensemble: Ensemble) -> Server:
    return ensemble.wait_ready().leader()


def epoch(ensemble: Ensemble) -> int:
    return int(leader_of(ensemble).zxid()) >> 32


def turns(peers: Peers, options: argparse.Namespace) -> Iterator[str]:
    """Yields each peer once for each round. The order alternates, so that no peer always finds the disk busy with another one's data."""
    for number in range(options.rounds):
        yield from reversed(peers.kinds) if number % 2 else peers.kinds


def warm_up(options: argparse.Namespace, kind: str, title: str, run: Callable[[], Result], rounds_max: int = sys.maxsize) -> None:
    def measure() -> tuple[float, float]:
        result = run()
        return result["server_cpu_us_per_op"], result["ops_per_s"]
    if kind not in OURS and options.warm:
        warm(argparse.Namespace(warm=min(options.warm, rounds_max), write=False), title, measure)


def measured(seconds: float, *loads: Load) -> list[Result]:
    """Measures loads at the same time. A later load continues until the earlier ones have their last replies."""
    for each in loads:
        each.begin()
    time.sleep(seconds)
    return [each.end() for each in loads]


def light_client(options: argparse.Namespace, server: Server, tls: bool = False) -> Load:
    source = () if options.same_address else ("--source", "127.0.0.2")
    return Load(secure_address(server) if tls else server.address, "--op", "light", "--interval", 2, "--root", "/light", "--keys", 1,
                "--keep", "--signals", *source, tls=tls)


def heavy_client(heavy: Heavy, server: Server) -> Load:
    return Load(server.address, *heavy.words.split(), "--warmup", 0.3, "--nofill", "--keep", "--signals", "--pids", server.process.pid)


def held_sessions(ensemble: Ensemble, count: int, timeout_ms: int) -> Load:
    """Returns sessions at the leader with 10 watches each. They resume at any server."""
    addresses = ",".join(each.address for each in (leader_of(ensemble), *ensemble.followers()))
    return Load(addresses, "--op", "hold", "--connections", count, "--watches", 10, "--pipeline", 10, "--retry", 100,
                "--session-ms", timeout_ms, "--keep", "--signals")


def storm(count: int, peers: Peers, options: argparse.Namespace) -> Figures:
    """TLS handshakes at once at the leader. The light clients also run while the crowd connects and disconnects."""
    sheet = Sheet(f"{count:,} TLS handshakes")
    for kind in turns(peers, options):
        ensemble = peers.ensemble(kind, tls=True).start()
        leader = leader_of(ensemble)
        with (sheet.attempt(kind), sheet.elections(kind, ensemble), light_client(options, leader) as plain,
              light_client(options, leader, tls=True) as secure, held_sessions(ensemble, 100, 4000) as idle):
            clients = (plain, secure, idle)
            for each in clients:
                each.begin()
            with Load(secure_address(leader), "--op", "storm", "--connections", count, "--seconds", 120, "--signals", tls=True) as running:
                results = [plain.end(), secure.end()]
                with light_client(options, leader) as later:
                    later.begin()
                    crowd = running.end()
                    time.sleep(1)
                    results += [later.end(), idle.end()]
            sheet.add(kind, "until all are answered or closed", crowd["seconds"] * 1000, "ms")
            sheet.count(kind, "unanswered", crowd["unanswered"])
            sheet.longest_wait(kind, "longest wait of a plain client", results[0])
            sheet.longest_wait(kind, "longest wait of a TLS client", results[1])
            sheet.longest_wait(kind, "longest wait when all disconnect at once", results[2])
            sheet.count(kind, "disconnects of 103 other sessions", sum(each["disconnects"] for each in results))
            sheet.count(kind, "lost sessions", sum(each["expired"] for each in results))
        peers.clear()
    yield from sheet


def heavy_alone(heavy: Heavy, ensemble: Ensemble, seconds: float) -> Result:
    with heavy_client(heavy, leader_of(ensemble)) as running:
        return measured(seconds, running)[0]


def prepared(peers: Peers, options: argparse.Namespace, sheet: Sheet, heavy: Heavy | None = None) -> dict[str, Ensemble]:
    """Returns an ensemble for each peer, warmed with small requests. With a heavy client, it is also filled and warmed for that client."""
    ensembles = {}
    for kind in peers.kinds:
        ensemble = ensembles[kind] = peers.ensemble(kind).start()
        leader = leader_of(ensemble)
        run = functools.partial(load, leader.address, [leader.process.pid], "--warmup", 0, "--seconds", options.seconds, "--keep")
        with sheet.attempt(kind):
            warm_up(options, kind, sheet.title, functools.partial(run, "--op", "mixed:50", "--connections", 16, "--root", "/warm"))
            if heavy:
                # The later options win, so this run only creates the znodes.
                run(*heavy.words.split(), "--op", "exists", "--connections", 4, "--count", 1)
                warm_up(options, kind, sheet.title, functools.partial(heavy_alone, heavy, ensemble, options.seconds), heavy.warm_rounds_max)
    return ensembles


def add_waits(sheet: Sheet, kind: str, light: Result, suffix: str = "") -> None:
    for operation in OPERATIONS:
        for percentile in ("p50", "p99"):
            sheet.add(kind, f"{operation} {percentile}{suffix}", light[f"{operation}_us"][percentile] / 1000, "ms")
    sheet.longest_wait(kind, f"longest wait{suffix}", light)
    sheet.add(kind, f"light requests in a round{suffix}", sum(light[f"{each}_us"]["n"] for each in OPERATIONS), more_is_better=True)


def quiet(peers: Peers, options: argparse.Namespace) -> Figures:
    """The light client without a heavy one."""
    sheet = Sheet("a light client alone")
    ensembles = prepared(peers, options, sheet)
    for kind in turns(peers, options):
        with light_client(options, leader_of(ensembles[kind])) as light:
            add_waits(sheet, kind, measured(options.seconds, light)[0])
    yield from sheet


def beside(heavy: Heavy, peers: Peers, options: argparse.Namespace) -> Figures:
    """The light client at the heavy client's leader, and apart: on a second ensemble, which shares only the processors and the disk."""
    sheet = Sheet(f"beside {heavy.title}")
    busy, second = prepared(peers, options, sheet, heavy), prepared(peers, options, sheet)

    def measure(of_light: Ensemble, of_heavy: Ensemble) -> list[Result]:
        with light_client(options, leader_of(of_light)) as light, heavy_client(heavy, leader_of(of_heavy)) as running:
            return measured(options.seconds, light, running)
    for kind in turns(peers, options):
        with sheet.attempt(kind), sheet.elections(kind, busy[kind]):
            together, work = measure(busy[kind], busy[kind])
            apart, _ = measure(second[kind], busy[kind])
            add_waits(sheet, kind, together)
            add_waits(sheet, kind, apart, ", apart")
            for each in OPERATIONS:
                sheet.add(kind, f"{each} p99 ÷ p99 apart", together[f"{each}_us"]["p99"] / apart[f"{each}_us"]["p99"])
            sheet.add(kind, f"heavy {heavy.counted} a second", work["ops_per_s"], more_is_better=True)
    yield from sheet


def alone(heavy: Heavy, peers: Peers, options: argparse.Namespace) -> Figures:
    """The heavy client with the leader to itself."""
    sheet = Sheet(f"{heavy.title}, alone")
    ensembles = prepared(peers, options, sheet, heavy)
    for kind in turns(peers, options):
        with sheet.attempt(kind):
            work = heavy_alone(heavy, ensembles[kind], options.seconds)
            sheet.add(kind, f"{heavy.counted} a second", work["ops_per_s"], more_is_better=True)
            sheet.add(kind, "the leader's processor time for each", work["server_cpu_us_per_op"], "µs")
    yield from sheet


def bystander(title: str, write: Callable[[Any, float], int], peers: Peers, options: argparse.Namespace) -> Figures:
    """A client that pings a follower with 1,000 watchers. One run of Apache ZooKeeper stands beside both settings of Aviary."""
    sheets = {2: Sheet(f"bystander of {title}, no I/O threads"), 4: Sheet(f"bystander of {title}, default of four cores")}
    for kind in turns(peers, options):
        for group in [[2], [4]] if kind in OURS else [[2, 4]]:
            ensemble = peers.ensemble(kind)
            for server in ensemble:
                server.environment["AVIARY_CORES"] = str(group[0])
            with sheets[group[0]].attempt(kind):
                ensemble.start().wait_ready()
                if kind not in OURS and options.warm:
                    watchers.beside_watchers(ensemble, write, options.seconds)
                outcome = watchers.beside_watchers(ensemble, write, 3 * options.seconds)
                for sheet in (sheets[cores] for cores in group):
                    sheet.add(kind, "longest wait", outcome.longest_seconds * 1000, "ms", summarize=max)
                    sheet.count(kind, "disconnects", outcome.is_disconnected)
                    sheet.add(kind, "notifications", outcome.notified, more_is_better=True)
                    sheet.count(kind, "not delivered within 30 s", outcome.missing)
            peers.clear()
    for sheet in sheets.values():
        yield from sheet


def thread_times(server: Server) -> dict[str, int]:
    """Returns the nanoseconds that each thread has run, by its name and id."""
    times = {}
    for task in pathlib.Path(f"/proc/{server.process.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            times[f"{(task / 'comm').read_text().strip()} {task.name}"] = int((task / "schedstat").read_text().split()[0])
    return times


def lone_gets(server: Server, tls: bool, seconds: float) -> Result:
    """Returns the load generator's result, with the microseconds of the deciding thread for a request."""
    with Load(secure_address(server) if tls else server.address, "--op", "get", "--connections", 64, "--warmup", 0.3, "--keep",
              "--signals", "--pids", server.process.pid, tls=tls) as running:
        first = thread_times(server)
        running.begin()
        time.sleep(seconds)
        used = {name: total - first.get(name, 0) for name, total in thread_times(server).items()}
        result = running.end()
    deciding = max([each for name, each in used.items() if name.startswith("replica")] or used.values())
    return {**result, "deciding_us": deciding / 1000 / result["ops"]}


def thread(tls: bool, peers: Peers, options: argparse.Namespace) -> Figures:
    """`get` from one server by 64 clients, each with one request at a time."""
    if "aviary.ioThreads" in peers.config:
        counts = [int(peers.config["aviary.ioThreads"])]
    else:
        counts = [0, 1]
    for count in counts:
        sheet = Sheet(f"get{' over TLS' if tls else ''}, one at a time, aviary.ioThreads={count}")
        runs = {kind: functools.partial(lone_gets, peers.server(kind, tls, {"aviary.ioThreads": count}), tls, options.seconds)
                for kind in peers.kinds}
        for kind, run in runs.items():
            warm_up(options, kind, sheet.title, run)
        for kind in turns(peers, options):
            result = runs[kind]()
            sheet.add(kind, "deciding or busiest thread", result["deciding_us"], "µs")
            sheet.add(kind, "all threads", result["server_cpu_us_per_op"], "µs")
            sheet.add(kind, "requests a second", result["ops_per_s"], more_is_better=True)
        peers.clear()
        yield from sheet


def reconnect(peers: Peers, options: argparse.Namespace) -> Figures:
    """From the kill of a leader until all its sessions have set their watches at the other servers."""
    sheet = Sheet("10,000 sessions of a killed leader")
    for kind in turns(peers, options):
        ensemble = peers.ensemble(kind).start()
        with sheet.attempt(kind), sheet.elections(kind, ensemble), held_sessions(ensemble, 10_000, 30_000) as sessions:
            leader = leader_of(ensemble)
            sessions.begin()
            killed_at = time.monotonic()
            leader.kill()
            result = sessions.end()
            assert result["disconnects"] >= 10_000, "some sessions were not at the killed server"
            sheet.add(kind, "until all are back", (result["back_at_monotonic_s"] - killed_at) * 1000, "ms")
            sheet.count(kind, "expired", result["expired"])
        peers.clear()
    yield from sheet


ALL: dict[str, Row] = {
    **{f"storm-{count}": functools.partial(storm, count) for count in (3000, 10_000)},
    "beside-nothing": quiet,
    **{f"{row.__name__}-{name}": functools.partial(row, heavy) for row in (beside, alone) for name, heavy in HEAVY.items()},
    "bystander-steady": functools.partial(bystander, "steady writes", watchers.steady),
    "bystander-burst": functools.partial(bystander, "a burst", watchers.burst),
    "thread-plain": functools.partial(thread, False),
    "thread-tls": functools.partial(thread, True),
    "reconnect": reconnect,
}
