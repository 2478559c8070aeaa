#!/usr/bin/env python3
"""Runs each mutant of Sources/Base/AviaryMutants in the simulator, in five ranges of seeds, and prints what has noticed it and when.

    Tests/mutants.py [--verdict] SIMULATE [SEEDS] [NAME ...]

--verdict stops at a mutant as soon as three ranges agree. The medians are then those of the ranges that ended.
"""
import concurrent.futures
import os
import re
import statistics
import subprocess
import sys

STRETCHES = 5
MAJORITY = 3
# Texts of failures that have no promise with a number.
NOTICED_BY = {"the end of the run": ("not settled after healing", "to no end", "to an end"), "the server itself": ("ends itself", "does not start")}


def hunt(simulate, name, first, seeds):
    """Returns the seeds until a check noticed the mutant, that check, and its message; None if none did."""
    ran = subprocess.run([simulate, "--first", str(first), "--mutant", name, str(seeds)], text=True, capture_output=True)
    lines = ran.stdout.splitlines()
    runs = [line for line in lines if re.fullmatch(r"\d+ \d+", line)]
    count = int(runs[-1].split()[0])
    if ran.returncode == 1:
        return None
    if ran.returncode != 0:  # It trapped: a rule that our own code holds itself to.
        return count, "our own code", f"seed {runs[-1].split()[1]}: a precondition ends the server"
    return count, noticed_by(lines[-1]), lines[-1]


def noticed_by(said):
    if promise := re.search(r"us: (S\d+): ", said):
        return promise[1]
    return next((by for by, words in NOTICED_BY.items() if any(each in said for each in words)), "clients")


def hunts(simulate, name, seeds, pool, is_verdict):
    """The results of the ranges. For a verdict they run one after the other, so that none runs in vain."""
    finds = []
    for find in (map if is_verdict else pool.map)(lambda stretch: hunt(simulate, name, 1 + stretch * seeds, seeds), range(STRETCHES)):
        finds.append(find)
        if is_verdict and MAJORITY in (len([find for find in finds if find]), finds.count(None)):
            break
    return finds


def main(simulate, seeds="400", *names, is_verdict=False):
    known = subprocess.run([simulate, "--mutant", ""], text=True, capture_output=True).stdout.split()
    missed = []
    print("| mutant | noticed by | median seeds until then | for example |\n|---|---|---|---|")
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for name in names or known:
            finds = hunts(simulate, name, int(seeds), pool, is_verdict)
            found = sorted(find for find in finds if find)
            if len(found) < MAJORITY:
                missed.append(name)
                print(f"| `{name}` | {'nothing' if not found else 'seldom'} | over {seeds} | |", flush=True)
                continue
            counts = [find[0] for find in found] + [int(seeds)] * finds.count(None)
            by = sorted({find[1] for find in found})
            print(f"| `{name}` | {', '.join(by)} | {statistics.median(counts):g} | {found[0][2][:110]} |", flush=True)
    if missed:
        sys.exit(f"not noticed: {', '.join(missed)}")


if __name__ == "__main__":
    words = [word for word in sys.argv[1:] if word != "--verdict"]
    main(*words, is_verdict="--verdict" in sys.argv)
