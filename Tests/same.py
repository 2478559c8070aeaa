#!/usr/bin/env python3
"""Whether the servers of two commits behave the same: packets, file operations and replies of the same seeds.

    Tests/same.py BASE [SEEDS]      compares BASE with the simulator that 'make simulator' has built

Messages and names may differ. The first seeds that behave in another way are named; 'simulate --seed N --trace' shows a run.
"""
from __future__ import annotations

import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
SHOWN = 10
KINDS = ("--peers", "--ensemble", "--planned", "--sickness", "--locks", "--moves")


def built(commit: str) -> pathlib.Path:
    """The simulator of a commit, built in a work tree that later comparisons use again."""
    tree = ROOT / ".build" / "same"
    if not tree.exists():
        subprocess.run(["git", "worktree", "add", "--force", "--detach", str(tree), commit], cwd=ROOT, check=True, stdout=sys.stderr)
    subprocess.run(["git", "checkout", "--quiet", "--detach", commit], cwd=tree, check=True)
    subprocess.run(["make", "simulator"], cwd=tree, check=True, stdout=sys.stderr)
    return tree / ".build" / "simulator" / "release" / "simulate"


def digests(program: pathlib.Path, seeds: int) -> list[str]:
    """A line for each run: its kind, its seed, and the checksum of what the servers did."""
    jobs = os.cpu_count() or 1
    share = -(-seeds // jobs)
    running = [subprocess.Popen([program, *KINDS, "--digests", "--first", str(1 + job * share), "--seeds", str(min(share, seeds - job * share))],
                                stdout=subprocess.PIPE, text=True) for job in range(jobs) if job * share < seeds]
    printed = [job.communicate()[0] for job in running]
    if any(job.returncode for job in running):
        sys.exit(f"{program} ended with {[job.returncode for job in running]}")
    return "".join(printed).splitlines()


def main(base: str, seeds: str = "1000") -> int:
    commit = subprocess.run(["git", "rev-parse", "--verify", f"{base}^{{commit}}"], cwd=ROOT, text=True, capture_output=True, check=True).stdout.strip()
    before = digests(built(commit), int(seeds))
    now = digests(ROOT / ".build" / "simulator" / "release" / "simulate", int(seeds))
    different = [old.rpartition(" ")[0] for old, new in zip(before, now) if old != new]
    print(f"{len(now)} runs of {seeds} seeds: {len(different)} differ from {commit[:7]}")
    for run in different[:SHOWN]:
        print(f"    {run}")
    return 1 if different or len(before) != len(now) else 0


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:3]))
