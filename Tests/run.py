#!/usr/bin/env python3
"""Runs the tests, what waits beside what computes, and says how long each stage took.

    Tests/run.py quick      everything that a change needs: 'make test'
    Tests/run.py all        the long proofs as well: 'make test-all'
    Tests/run.py unit       the Swift tests alone, those that FILTER names: 'make unit FILTER=TidyTests'
    Tests/run.py platforms  the type check for macOS alone: 'make platforms'
    Tests/run.py 3/10       the third tenth of the long proofs

Unit tests, quick interoperability tests and the simulator use a build of their own, with assertions. Its machines are optimized:
simulated ensembles take seconds in it, and minutes in a plain debug build. Long interoperability tests use the release. TEST_BUILD names
another folder for the build of the tests, such as a cache outside the clone.

On macOS it runs the style check, the unit tests and a smoke run, and names the stages that need Linux. It must work with Python 3.9.
"""
from __future__ import annotations

import os
import pathlib
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

ROOT = pathlib.Path(__file__).resolve().parents[1]
LOGS = ROOT / ".build" / "test-logs"
INTEROP = ROOT / "Tests" / "Interop"
BUILD = pathlib.Path(os.environ.get("TEST_BUILD") or ROOT / ".build" / "tests")
# Debug information would take a tenth of the time, and an index of the libraries a fifth. SwiftPM needs that of the tests.
OPTIONS = ["--scratch-path", str(BUILD), "--no-color-diagnostics", "-Xcc", "-g0", "-Xcxx", "-g0", "-Xswiftc", "-gnone",
           "-Xswiftc", "-index-ignore-system-modules", "-Xswiftc", "-index-ignore-clang-modules"]
# Package.swift then optimizes what the simulator runs, and keeps its assertions.
OPTIMIZED = {"AVIARY_TEST_BUILD": "1"}
PYTEST = ROOT / ".build-interop" / "venv" / "bin" / "pytest"
# Most of them wait for servers, most of the time.
WORKERS = 2 * (os.cpu_count() or 1)
SHOWN_LINES = 300
# Seeds of whole ensembles in a full run.
SEEDS = 1000

Command = tuple[Sequence[str], dict[str, str]]


@dataclass
class Stage:
    """Commands in a row, once other stages have gone well."""

    name: str
    commands: Callable[[], list[Command]]
    needs: tuple[str, ...] = ()
    needs_linux: bool = False
    seconds: float = 0
    result: str = "not run"
    ended: threading.Event = field(default_factory=threading.Event)

    @property
    def log(self) -> pathlib.Path:
        return LOGS / f"{self.name.replace(' ', '-')}.log"

    def run(self, others: dict[str, Stage]) -> None:
        try:
            if self.needs_linux:
                self.result = "not run: needs Linux"
                return
            for each in self.needs:
                others[each].ended.wait()
            if all(others[each].result == "passed" for each in self.needs):
                self.perform()
        finally:
            self.ended.set()

    def perform(self) -> None:
        begun = time.monotonic()
        # Also where a command cannot be started.
        self.result = "FAILED"
        with open(self.log, "w") as log:
            for words, environment in self.commands():
                done = subprocess.run(words, cwd=ROOT, env={**os.environ, **environment}, stdin=subprocess.DEVNULL,
                                      stdout=log, stderr=subprocess.STDOUT)
                # Only a tenth may have no test of a kind, for which pytest ends with 5.
                is_empty_tenth = done.returncode == 5 and any(re.fullmatch(r"\d+/10", word) for word in words)
                if done.returncode and not is_empty_tenth:
                    break
            else:
                self.result = "passed"
        self.seconds = time.monotonic() - begun
        say(f"{self.name}: {self.result} after {minutes(self.seconds)}")


def say(text: str) -> None:
    print(text, flush=True)


def minutes(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def plain(*words: str) -> Command:
    return words, {}


def isolation() -> list[str]:
    """The words by which pytest runs tests side by side; none where there may be no networks of our own."""
    python = INTEROP / "isolated-python"
    if subprocess.run([python, "-c", ""], capture_output=True).returncode:
        say("interop: this machine allows no network namespaces, so tests run one after the other")
        return []
    return ["--tx", f"{WORKERS}*popen//python={python}", "--dist", "worksteal"]


def pytest(binary: pathlib.Path, part: str, *words: str) -> Command:
    durations = "--durations=30"
    return ([str(PYTEST), str(INTEROP), "--part", part, durations, *words], {"AVIARY_BIN": str(binary)})


def downloads() -> Command:
    """What only long tests need. A test in a network of its own could not download it."""
    words = "from harness import browser, cleanroom, clickhouse; cleanroom.prepare(); browser.prepare(); clickhouse.prepare()"
    return [str(PYTEST.with_name("python")), "-c", words], {"PYTHONPATH": str(INTEROP)}


def stages(part: str, system: str = sys.platform) -> list[Stage]:
    """The stages of a run on this system."""
    found = linux_stages(part)
    if system == "linux" or part in ("unit", "platforms"):
        return found
    for stage in found:
        stage.needs_linux = stage.name not in ("build", "unit tests", "style")
    return [*found, Stage("smoke", lambda: [plain("Tests/Platforms/smoke.sh", str(BUILD / "debug" / "aviary"))], ("build",))]


def linux_stages(part: str) -> list[Stage]:
    quick = part == "quick"
    wanted = os.environ.get("FILTER", "") if part == "unit" else "SimulationTests" if "/" in part else ""
    swift = ["swift", "test", *OPTIONS, "--skip-build", "--parallel", *(["--filter", wanted] if wanted else [])]
    tests_part = os.environ.get("TESTS_PART", "quick") if part == "unit" else part
    made = ROOT / ".build" / "release" / "aviary"
    # A copy, because `make package` in a test links the release again while others run it.
    binary = BUILD / "debug" / "aviary" if quick else ROOT / ".build" / "tested" / "release" / "aviary"
    release = [plain("make", "build"), plain("install", "-D", str(made), str(binary))]
    found = [
        Stage("build", lambda: [(["swift", "build", *OPTIONS, "--build-tests"], OPTIMIZED)]),
        Stage("unit tests", lambda: [(swift, {"TESTS_PART": tests_part, "TEST_PROGRAMS": str(BUILD / "debug"), **OPTIMIZED})], ("build",)),
    ]
    if part == "unit":
        return found
    # It takes files and flags from the plan of the build.
    platforms = Stage("platforms", lambda: [plain("nice", "Tests/Platforms/check.py")], ("build",))
    if part == "platforms":
        return [found[0], platforms]
    # The tests with servers take longest, so they get the processor first.
    swift.insert(0, "nice")
    found += [
        Stage("packages", lambda: [plain(str(INTEROP / "setup.sh")), *([] if quick else [downloads()])]),
        Stage("interop", lambda: [pytest(binary, part, "-m", "not machine", *isolation())], ("packages", "binary")),
        Stage("containers", lambda: [pytest(binary, part, "-m", "machine")], ("packages", "binary")),
    ]
    if part in ("quick", "all"):
        paths = ["Package.swift", "Sources", "Tests"]
        found += [
            Stage("style", lambda: [plain("swift", "format", "lint", "--strict", "--recursive", "--parallel", *paths)]),
            Stage("style of Python", lambda: [
                plain(str(PYTEST.with_name("ruff")), "check", "--no-cache", "--config", "Tests/ruff.toml", "Tests", "bench")], ("packages",)),
        ]
    if part == "all":
        found.append(platforms)
    # SwiftPM does one thing at a time.
    found.append(Stage("binary", lambda: [] if quick else release, ("build",) if quick else ("unit tests",)))
    if not quick:
        # A release of the simulator is several times as fast. Only the full run saves more time than that build takes.
        simulate = str(ROOT / ".build" / "mutants" / "release" / "simulate" if part == "all" else BUILD / "debug" / "simulate")
        found.append(Stage("simulator", lambda: [plain("nice", "make", "simulator-with-mutants")] if part == "all" else [],
                           ("binary",)))
        turn, count = (1, 1) if part == "all" else map(int, part.split("/"))
        seeds = SEEDS // count
        first = 1 + (turn - 1) * seeds
        hunt = ("nice", "Tests/mutants.py", "--verdict", simulate, "400")
        found.append(Stage("mutants", lambda: [plain(*hunt, *mutants(simulate)[turn - 1::count])], ("simulator",)))
        # The unit tests simulate the recipes.
        kinds = ("--peers", "--copies", "--ensemble", "--planned", "--locks", "--files", "--repairs")
        found.append(Stage("seeds", lambda: [plain("nice", simulate, *kinds, "--first", str(first), "--seeds", str(seeds))], ("mutants",)))
    return found


def mutants(simulate: str) -> list[str]:
    """The names of all deliberate mistakes. The simulator prints them when it is given none of them, and ends with 2."""
    names = subprocess.run([simulate, "--mutant", ""], text=True, capture_output=True).stdout.split()
    if not names:
        raise ValueError(f"{simulate} names no mutants")
    return names


def failures(stage: Stage) -> str:
    """What a person needs of a stage that has failed."""
    lines = stage.log.read_text(errors="replace").splitlines()
    wanted = [line for line in lines if re.search(r"✘|error:|^FAILED |^ERROR ", line)] if stage.name == "unit tests" else []
    start = next((number for number, line in enumerate(lines) if re.match(r"=+ (FAILURES|ERRORS) =+", line)), max(0, len(lines) - 60))
    return "\n".join((wanted or lines[start:])[:SHOWN_LINES])


def slowest(stage: Stage) -> list[tuple[float, str]]:
    if not stage.log.exists() or stage.name not in ("interop", "containers"):
        return []
    found = re.findall(r"^([\d.]+)s (?:call|setup) +(\S.*)$", stage.log.read_text(errors="replace"), re.MULTILINE)
    return [(float(seconds), name) for seconds, name in found]


def main(part: str = "quick") -> int:
    if part not in ("quick", "all", "unit", "platforms") and not re.fullmatch(r"([1-9]|10)/10", part):
        say(__doc__ or "")
        return 64
    LOGS.mkdir(parents=True, exist_ok=True)
    begun = time.monotonic()
    chosen = {stage.name: stage for stage in stages(part)}
    for stage in chosen.values():
        stage.log.unlink(missing_ok=True)
    threads = [threading.Thread(target=stage.run, args=(chosen,), daemon=True) for stage in chosen.values()]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    failed = [stage for stage in chosen.values() if stage.result == "FAILED"]
    for stage in failed:
        say(f"\n==== {stage.name}, from {stage.log.relative_to(ROOT)} ====\n{failures(stage)}")
    say("\nSlowest tests:")
    for seconds, name in sorted((each for stage in chosen.values() for each in slowest(stage)), reverse=True)[:10]:
        say(f"{seconds:7.1f} s  {name}")
    say("\nStages:")
    for stage in chosen.values():
        say(f"{minutes(stage.seconds):>7}    {stage.name}: {stage.result}")
    say(f"{minutes(time.monotonic() - begun):>7}    in all: {'FAILED' if failed else 'passed'}")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main(*sys.argv[1:2]))
    except KeyboardInterrupt:
        sys.exit(130)
