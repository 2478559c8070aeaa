"""Runs rows on several systems, and prints the worst run of each.

    bench/run.py faults                                  all rows, beside Apache ZooKeeper
    bench/run.py faults 'leader-loss-*' --systems aviary,apache,etcd
    bench/run.py faults five-star --systems aviary --rounds 1 --keep logs

A cell has the longest write in seconds, for the clients of healthy servers / of the sick one, then all disconnects (d), expired sessions (x)
and new epochs (e). The exit code is 1 if Aviary has more disconnects or expired sessions than Apache ZooKeeper, or waits over a second longer.
"""
from __future__ import annotations

import argparse
import concurrent.futures
import fnmatch
import multiprocessing
import os
import pathlib
from dataclasses import dataclass

from peers import Etcd, built

from .rows import ROWS
from .trial import RESULT, Result, Trial

SYSTEMS = ("aviary", "apache", "etcd")
WAIT_ALLOWED_MS, NOISE_MAX_MS = 1000, 200


@dataclass(frozen=True)
class Worst:
    """The worst value of each figure in some runs."""

    others_ms: float
    sick_ms: float
    disconnects: float
    expired: float
    epochs: int

    @staticmethod
    def of(results: list[Result]) -> Worst:
        others, sick = (max(each.groups[group]["longest"] for each in results) for group in ("others", "sick"))
        disconnects, expired = (max(sum(group[name] for group in each.groups.values()) for each in results)
                                for name in ("disconnects", "expired"))
        return Worst(others, sick, disconnects, expired, max(each.epochs for each in results))

    def __str__(self) -> str:
        counts = "".join(f" {letter}{count}" for letter, count in zip("dxe", (self.disconnects, self.expired, self.epochs)) if count)
        return f"{self.others_ms / 1000:.1f}/{self.sick_ms / 1000:.1f}{counts}"

    def losses(self, apache: Worst) -> list[str]:
        """Returns the figures in which applications fare worse than with Apache ZooKeeper."""
        is_slower = max(self.others_ms - apache.others_ms, self.sick_ms - apache.sick_ms) > WAIT_ALLOWED_MS
        found = {"waits": is_slower, "disconnects": self.disconnects > apache.disconnects, "expired": self.expired > apache.expired}
        return [name for name, is_worse in found.items() if is_worse]


def options_of(words: list[str]) -> tuple[argparse.Namespace, list[str]]:
    parser = argparse.ArgumentParser("bench/run.py faults", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", metavar="ROW", default=["*"], help=f"a name or a pattern: {' '.join(ROWS)}")
    parser.add_argument("--systems", type=lambda word: word.split(","), default=["aviary", "apache"], help=",".join(SYSTEMS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--jobs", type=int, default=4, help="how many trials run at once")
    parser.add_argument("--seconds", type=float, default=30, help="how long a fault lasts")
    parser.add_argument("--config", action="append", default=[], metavar="KEY=VALUE", help="a line for every zoo.cfg")
    parser.add_argument("--keep", type=pathlib.Path, metavar="FOLDER",
                        help="saves logs, figures, and what status and doctor have said; the runs in it count, and are not repeated")
    options = parser.parse_args(words)
    unknown = [each for each in options.rows if not fnmatch.filter(ROWS, each)] + [each for each in options.systems if each not in SYSTEMS]
    if unknown:
        parser.error(f"there is no row or system {unknown[0]}; --help lists them")
    if os.geteuid() != 0:
        parser.error("only root can make the namespaces and mounts of the rig")
    return options, [row for row in ROWS if any(fnmatch.fnmatch(row, each) for each in options.rows)]


def main(words: list[str]) -> int:
    options, rows = options_of(words)
    # A trial has no network for a download, and two trials must not compile the same file.
    built("fault-router", "faults/router.c")
    built("fault-disk.so", "faults/disk.c", "-shared", "-fPIC")
    if "etcd" in options.systems and not Etcd.program():
        raise SystemExit("Debian's package etcd-server cannot be downloaded")
    print(f"| row | {' | '.join(options.systems)} | worse than Apache ZooKeeper |\n{'|---' * (len(options.systems) + 2)}|", flush=True)
    is_lost = False
    with concurrent.futures.ProcessPoolExecutor(options.jobs, multiprocessing.get_context("spawn"), max_tasks_per_child=1) as pool:
        trials = [Trial(row, system, options.seconds, options.config, options.keep and options.keep.resolve() / f"{row}-{system}-{number}")
                  for row in rows for number in range(options.rounds) for system in options.systems
                  if ROWS[row].fits(system)]
        running = [(trial, pool.submit(trial.run)) for trial in trials if not (trial.keep and (trial.keep / RESULT).exists())]
        try:
            for row in rows:
                runs = [(trial.system, future.result()) for trial, future in running if trial.row == row]
                if options.keep:
                    runs = [(system, Result.load(path)) for system in options.systems for path in options.keep.glob(f"{row}-{system}-*/{RESULT}")]
                is_lost |= report(row, options.systems, runs)
        finally:
            pool.shutdown(cancel_futures=True)
    return int(is_lost)


def report(row: str, systems: list[str], runs: list[tuple[str, Result]]) -> bool:
    """Prints the line of a row, and returns whether Aviary has lost it."""
    worst = {system: Worst.of([result for each, result in runs if each == system]) for system in dict(runs)}
    losses = worst["aviary"].losses(worst["apache"]) if {"aviary", "apache"} <= worst.keys() else []
    noise = max((result.noise_ms for _, result in runs), default=0)
    remarks = losses + ([f"(the rig itself stalled for {noise} ms: repeat this row)"] if noise > NOISE_MAX_MS else [])
    print(f"| {row} | {' | '.join(str(worst.get(system, '')) for system in systems)} | {', '.join(remarks)} |", flush=True)
    return bool(losses)
