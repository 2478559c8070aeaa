#!/usr/bin/env python3
"""How many more instructions a request takes because the server knows who uses it, and which requests are slow.

A server runs in valgrind, which knows the source line of each instruction, also of inlined ones. The figures are those of one run: all
instructions of the server, and the same without those of the accounting and the tracing.

    bench/instructions.py [--requests 20000] [get] [set] [create]

It needs a binary with line numbers, as `make build` makes it, and a valgrind that can read them: 3.27 can, 3.19 cannot.
"""
from __future__ import annotations

import argparse
import dataclasses
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable

from peers import built, load

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "Tests" / "Interop"))
from harness import places  # type: ignore[import-not-found]  # noqa: E402
from harness.server import Server  # type: ignore[import-not-found]  # noqa: E402

CORE = ROOT / "Sources" / "Server" / "ServerCore"
TREE = ROOT / "Sources" / "Server" / "Tree"
# What the rest of the server calls of these two parts.
CALL = re.compile(r"\b(accounting\.|account(ForWords)?\(|choice\.|tracer\.|trace(Read|Write|WithoutTransaction|Handshake)\("
                  r"|checkCrowd\(|LargeZnodes\b|noteNewChildren|noteLargeData)")
LIMIT = 1.02


@dataclasses.dataclass(frozen=True)
class Parts:
    """The source lines of the accounting and the tracing."""

    files: frozenset[str]
    calls: frozenset[tuple[str, int]]

    @staticmethod
    def read() -> Parts:
        own = [path for name in ("Accounting", "Tracing") for path in (CORE / name).glob("*.swift")]
        own.append(TREE / "LargeZnodes.swift")
        others = [path for path in (*CORE.glob("*/*.swift"), *TREE.glob("*.swift")) if path not in own]
        calls = {(path.name, number) for path in others for number, line in enumerate(path.read_text().splitlines(), 1) if CALL.search(line)}
        return Parts(frozenset(path.name for path in own), frozenset(calls))

    def have(self, file: str, line: int) -> bool:
        return file in self.files or (file, line) in self.calls


def count(profile: Iterable[str], parts: Parts) -> tuple[int, int]:
    """Returns all instructions of a profile of callgrind, and those of the parts with the functions of others that they call."""
    total = owned = 0
    file = callee = ""
    is_call = False
    for line in profile:
        key, mark, value = line.rstrip("\n").partition("=")
        if mark and key in ("fl", "fi", "fe"):
            file = value.rpartition("/")[2]
        elif mark and key in ("cfi", "cfl"):
            callee = value.rpartition("/")[2]
        elif mark and key == "fn":
            callee = ""
        elif mark and key == "calls":
            is_call = True
        elif line[:1].isdigit():
            place, cost = (int(word) for word in line.split()[:2])
            if is_call:
                # The callee's own instructions have lines of their own. Those of the parts are counted there.
                owned += cost if parts.have(file, place) and (callee or file) not in parts.files else 0
                is_call, callee = False, ""
            else:
                total += cost
                owned += cost if parts.have(file, place) else 0
    return total, owned


def measure(server: Server, kind: str, requests: int, parts: Parts) -> tuple[float, float]:
    """Returns the instructions of a request, and those of the parts in it."""
    def tell(*words: str) -> None:
        subprocess.run(["callgrind_control", *words, str(server.process.pid)], check=True, stdout=subprocess.DEVNULL)

    def run(number: int, *words: object) -> None:
        load(server.address, [server.process.pid], "--op", kind, "--pipeline", 16, "--keys", 100, "--keep", "--warmup", 0, "--seconds", 600,
             "--count", number, *words)
    run(requests // 10)
    tell("--instr=on")
    tell("--zero")
    run(requests, "--nofill")
    before = set(server.folder.glob("profile*"))
    tell("--dump")
    tell("--instr=off")
    [dumped] = set(server.folder.glob("profile*")) - before
    with open(dumped, errors="replace") as profile:
        total, owned = count(profile, parts)
    if not owned:
        raise SystemExit(f"{places.aviary_binary()} has no line numbers. Build it with: make build")
    return total / requests, owned / requests


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kinds", nargs="*", help="get, set or create; get and set by default")
    parser.add_argument("--requests", type=int, default=20_000)
    options = parser.parse_args()
    if not shutil.which("callgrind_control"):
        raise SystemExit("valgrind is missing: apt-get install valgrind")
    parts, worst = Parts.read(), 0.0
    with tempfile.TemporaryDirectory(prefix="aviary-bench-") as name:
        server = Server("aviary", name, places.free_port(), {})
        server.environment["LD_PRELOAD"] = str(built("pause.so", "pause.c", "-shared", "-fPIC"))
        server.prefix = ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--compress-pos=no", "--compress-strings=no",
                         f"--callgrind-out-file={name}/profile"]
        try:
            server.start().wait_serving(120)
            for kind in options.kinds or ["get", "set"]:
                total, owned = measure(server, kind, options.requests, parts)
                ratio = total / (total - owned)
                worst = max(worst, ratio)
                print(f"{kind}   {total:8,.0f} instructions a request   {total - owned:8,.0f} without accounting and tracing   ratio {ratio:.4f}")
        finally:
            server.kill()
    return 0 if worst <= LIMIT else 1


if __name__ == "__main__":
    sys.exit(main())
