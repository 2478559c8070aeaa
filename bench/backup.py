#!/usr/bin/env python3
"""What a running backup costs an ensemble, beside what one more observer costs it.

Three servers get the same writes in turns: while nothing else runs, while an observer runs, and while `aviary backup` runs. Prints
the medians: the processor time of the three servers for each write, and the writes a second. Then it compares the backup with
the observer of the same round, and prints how long the backup needs under that load until its status.json names an acknowledged
write.

    bench/backup.py [--rounds 21] [--seconds 2]
"""
from __future__ import annotations

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

from peers import load

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Tests" / "Interop"))
from harness import places  # type: ignore[import-not-found]  # noqa: E402
from harness.ensemble import Ensemble  # type: ignore[import-not-found]  # noqa: E402
from harness.waiting import eventually  # type: ignore[import-not-found]  # noqa: E402

KINDS = ("alone", "observer", "backup")


def measure(ensemble: Ensemble, seconds: float) -> tuple[float, float]:
    """Returns the microseconds of the voters for each write, and the writes a second."""
    voters = ",".join(each.address for each in ensemble.voters)
    found = load(voters, [each.process.pid for each in ensemble.voters], "--op", "set", "--connections", 16, "--pipeline", 16,
                 "--seconds", seconds)
    return found["server_cpu_us_per_op"], found["ops_per_s"]


@contextlib.contextmanager
def beside(ensemble: Ensemble, kind: str, folder: pathlib.Path) -> Iterator[None]:
    """Runs an observer, a new backup or nothing. The caller continues when the start and the first copy cost nothing any more."""
    with contextlib.ExitStack() as stack:
        if kind == "observer":
            ensemble[4].start().wait_serving()
            stack.callback(ensemble[4].stop)
        if kind == "backup":
            words = [places.aviary_binary(), "backup", folder, "--config", ensemble[1].cfg]
            stack.callback(shutil.rmtree, folder)
            backup = stack.enter_context(subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            stack.callback(backup.terminate)
            eventually((folder / "status.json").exists, 30, "the backup")
        measure(ensemble, 0.5)
        os.sync()
        yield


def delays(ensemble: Ensemble, status: pathlib.Path, seconds: float) -> list[float]:
    """Returns for some writes under load the seconds from the commit until the status of the backup names them."""
    found = []
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        leader = ensemble.leader()
        running = pool.submit(measure, ensemble, seconds)
        while not running.done():
            begun, zxid = time.monotonic(), leader.zxid()
            eventually(lambda: int(json.loads(status.read_text())["zxid"], 16) >= zxid, 60, "the write in the backup", every=0.01)
            found.append(time.monotonic() - begun)
    return found


def compared(first: list[float], second: list[float]) -> str:
    """Returns the mean ratio of paired figures, and twice its standard error: the true ratio lies within that in 19 of 20 runs."""
    ratios = [one / other for one, other in zip(first, second, strict=True)]
    error = statistics.stdev(ratios) / len(ratios) ** 0.5 if len(ratios) > 1 else float("inf")
    return f"{statistics.mean(ratios):.3f} ± {2 * error:.3f}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=21)
    parser.add_argument("--seconds", type=float, default=2)
    options = parser.parse_args()
    found: dict[str, list[tuple[float, float]]] = {kind: [] for kind in KINDS}
    with tempfile.TemporaryDirectory(prefix="aviary-bench-") as name:
        folder = pathlib.Path(name)
        ensemble = Ensemble(folder, ["aviary"] * 4, observers=(4,))
        try:
            ensemble.start(1, 2, 3)
            eventually(ensemble.ready, 30, "the ensemble")
            measure(ensemble, options.seconds)
            for turn in range(options.rounds):
                # Each kind is first, second and last equally often.
                for kind in KINDS[turn % 3:] + KINDS[:turn % 3]:
                    with beside(ensemble, kind, folder / "backup"):
                        found[kind].append(measure(ensemble, options.seconds))
            with beside(ensemble, "backup", folder / "backup"):
                late = delays(ensemble, folder / "backup" / "status.json", 5 * options.seconds)
        finally:
            ensemble.kill()
    for kind, values in found.items():
        cost, rate = (statistics.median(each) for each in zip(*values, strict=True))
        print(f"{kind:10} {cost:7.1f} µs of the three servers for each write   {rate:9,.0f} writes a second")
    (costs, rates), (other_costs, other_rates) = (map(list, zip(*found[kind], strict=True)) for kind in ("backup", "observer"))
    print(f"backup ÷ observer, round by round: processor time {compared(costs, other_costs)}, rate {compared(rates, other_rates)}")
    print(f"the backup is {statistics.median(late):.2f} s behind, at most {max(late):.2f} s")
    return 0


if __name__ == "__main__":
    sys.exit(main())
