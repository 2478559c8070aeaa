#!/usr/bin/env python3
"""Measures Aviary and Apache ZooKeeper under the same load in one run.

    make bench                                   all figures
    bench/run.py --seconds 1 --warm 3 reads      some figures, quickly
    bench/run.py --check                         fails if a ratio is worse than the committed one
    bench/run.py --write                         writes the ratios, the README's figures and Documentation/SPEED.md

The servers take turns in each round, so other work of the machine affects all of them. A ratio is Aviary's value as a part of Apache
ZooKeeper's: lower is better. The processor time of a request is what the server processes used, by the answers that the clients got.
"""
from __future__ import annotations

import argparse
import json
import os
import pathlib
import platform
import shlex
import statistics
import subprocess
import sys

import figures
from figures import Figure
from peers import JAVA_OPTIONS, Peers, places

ROOT = pathlib.Path(__file__).resolve().parents[1]
RATIOS = ROOT / "bench/ratios.json"
PAGE = ROOT / "Documentation/SPEED.md"
README = ROOT / "README.md"
# The lines between these two are written by this program.
BEGIN, END = "<!-- figures of bench/run.py -->\n", "<!-- end of the figures -->\n"
COLUMNS = {"aviary": "Aviary", "apache": "Apache ZooKeeper 3.9.5", "debian": "ZooKeeper 3.8 of Debian", "etcd": "etcd 3.4", "floor": "floor"}
# The figures that the README shows.
SHOWN = ("get, 16 requests at a time: requests a second", "get, one at a time: requests a second",
         "set 100 B on three servers, 16 at a time: requests a second", "one client's set, three servers: requests a second",
         "the leader's process is killed: next write", "the leader is frozen: next write", "memory of a znode with 100 bytes")
# The spread of a figure that is measured only once, such as memory.
LONE_SPREAD = 0.05


def text(value: float | None, unit: str = "") -> str:
    """Returns a number with about three digits."""
    if value is None:
        return ""
    number = f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"
    return f"{number} {unit}".strip()


def ratio(figure: Figure, reference: str) -> str:
    costs = figure.costs(reference)
    return f"1/{1 / statistics.median(costs):.1f}" if costs else ""


def show(figure: Figure, reference: str) -> None:
    more = ", ".join(f"{COLUMNS[peer]} {text(figure.median(peer), figure.unit)}" for peer in ("etcd", "floor") if peer in figure.values)
    print(f"{figure.name:62} {text(figure.median('aviary')):>9} {text(figure.median(reference)):>9} {figure.unit:3} "
          f"{ratio(figure, reference):>7}  {more}", flush=True)


def worse(found: list[Figure], reference: str) -> list[str]:
    """Returns a line for each figure whose best round is worse than the worst committed one."""
    committed: dict[str, list[float]] = json.loads(RATIOS.read_text())
    lines = []
    for figure in found:
        costs, known = figure.costs(reference), committed.get(figure.name)
        if costs and known and min(costs) > max(known) * (1 if len(known) > 1 else 1 + LONE_SPREAD):
            lines.append(f"{figure.name}: {min(costs):.3f} to {max(costs):.3f} of Apache ZooKeeper's, and {min(known):.3f} to {max(known):.3f} "
                         "when it was committed")
    return lines


def table(found: list[Figure], peers: list[str]) -> str:
    rows = ["| | " + " | ".join(COLUMNS[peer] for peer in peers) + " |", "|---" * (len(peers) + 1) + "|"]
    rows += [f"| {figure.name} | " + " | ".join(text(figure.median(peer), figure.unit) for peer in peers) + " |" for figure in found]
    return "\n".join(rows) + "\n"


def write(found: list[Figure], reference: str) -> None:
    """Writes the committed ratios, the page and the README's table. Figures that were not measured keep their ratios."""
    ratios: dict[str, list[float]] = json.loads(RATIOS.read_text()) if RATIOS.exists() else {}
    ratios.update({figure.name: [round(each, 4) for each in figure.costs(reference)] for figure in found if figure.costs(reference)})
    RATIOS.write_text(json.dumps(ratios, indent=1, sort_keys=True) + "\n")
    machine = f"{os.cpu_count()} processors, {platform.system()} {platform.machine()}"
    java = subprocess.run(["java", "--version"], capture_output=True, text=True, check=True).stdout.split()[1]
    PAGE.write_text(f"""# Speed

`bench/run.py --write` has measured these figures and written this page, on {machine}. All servers ran on that
machine, with one disk, and took turns under the same load. The values are medians. Compare the columns, not the numbers with those of
another machine.

{table(found, ["aviary", reference, "etcd", "floor"])}
- **Apache ZooKeeper** runs on Java {java}, with the options that `zkServer.sh` gives it:
  `{shlex.join(JAVA_OPTIONS)}`.
  Before each load is measured, it runs until {figures.STEADY_ROUNDS} rounds in a row have improved neither the rate nor the processor time
  by {figures.BETTER - 1:.0%}. The figures of starts and failovers come from servers without load.
- 16 connections make the **load**, except for one client and for sessions. Each keeps 16 requests or one under way.
- The load generator shares the processors with the servers. Aviary serves all requests in one thread, and Apache ZooKeeper in several. So
  on a machine with many cores, Apache ZooKeeper may reach higher rates; this was not measured.
- **floor** is a small program in C that does only what the machine must do for such a request: `bench/floor.c`.
- **etcd** gets its writes through its HTTP gateway, one connection for each client.
- The **memory** of a znode is measured with a million of them: the resident memory of Aviary, and the heap of Java after a collection.
- **Processor time** is that of all servers together, including the time in the kernel.
- A **frozen** leader stands for a host that has lost its power or its network: no connection is closed.

`make bench` measures your machine. `bench/run.py --check` fails if Aviary has become slower beside Apache ZooKeeper.
""")
    before, _, rest = README.read_text().partition(BEGIN)
    _, _, after = rest.partition(END)
    shown = table([figure for figure in found if figure.name in SHOWN], ["aviary", reference])
    README.write_text(f"{before}{BEGIN}{shown}{END}{after}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("figures", nargs="*", metavar="FIGURE", help=" ".join(figures.ALL))
    parser.add_argument("--reference", choices=("apache", "debian"), default="apache")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3)
    parser.add_argument("--warm", type=int, default=60, help="the most rounds of each load that warm Apache ZooKeeper")
    parser.add_argument("--kills", type=int, default=10)
    parser.add_argument("--znodes", type=int, default=1000000)
    parser.add_argument("--check", action="store_true")
    parser.add_argument("--write", action="store_true")
    options = parser.parse_args()
    wanted = options.figures or list(figures.ALL)
    if unknown := [name for name in wanted if name not in figures.ALL]:
        parser.error(f"no figure {unknown[0]}; there are: {' '.join(figures.ALL)}")
    if options.write and (options.figures or options.reference != "apache"):
        parser.error("--write needs all figures, beside Apache ZooKeeper 3.9.5")
    peers, found = Peers(options.reference), []
    print(f"{places.aviary_binary()}\n{'':62} {'Aviary':>9} {'ZooKeeper':>9} {'':3} {'ratio':>7}")
    try:
        for name in wanted:
            for figure in figures.ALL[name](peers, options):
                show(figure, options.reference)
                found.append(figure)
            peers.clear()
    finally:
        peers.clear()
        peers.folder.rmdir()
    if options.write:
        write(found, options.reference)
    slower = worse(found, options.reference) if options.check else []
    for line in slower:
        print(f"slower: {line}", file=sys.stderr)
    return 1 if slower else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except subprocess.CalledProcessError as failure:
        sys.exit(f"{failure}: {(failure.stderr or b'')[-500:]!r}")
