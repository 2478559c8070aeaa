"""The stages of each kind of run."""
from __future__ import annotations

import os
import pathlib
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable

from . import coverage
from .record import tracked
from .stages import LOGS, RECORD, ROOT, Command, Stage, say

INTEROP = ROOT / "Tests" / "Interop"
TOOLS = ROOT / ".build-interop" / "venv" / "bin"
BUILD = ROOT / "Tests" / "runner" / "build.sh"
# Where build.sh puts its two builds.
QUICK, OPTIMIZED = (ROOT / ".build" / name / "debug" for name in ("quick", "simulations"))
RELEASED = {"AVIARY_BIN": ROOT / ".build" / "release" / "aviary", "AVIARY_RELEASE": ROOT / ".build" / "dist"}
SIMULATE = ROOT / ".build" / "mutants" / "release" / "simulate"
CORES = os.cpu_count() or 1
# What only computes takes the time that the tests with servers leave.
IDLE = ("nice", "-n", 19)
# The unit tests simulate the recipes.
KINDS = ("--peers", "--copies", "--lists", "--ensemble", "--planned", "--locks", "--moves", "--files", "--repairs", "--sickness", "--slips")
SEEDS, SEEDS_AT_ONCE = 1000, 50
NO_TEST_LEFT = 5


def build() -> Stage:
    return Stage("build", lambda: [Command(BUILD, "quick", "--build-tests")], is_build=True)


def optimized() -> Stage:
    """The simulator and its tests. It builds after the quick build, because each of them uses all cores."""
    return Stage("optimized", lambda: [Command(BUILD, "simulations", "--product", name) for name in ("simulate", "aviaryPackageTests")],
                 after=("build",), is_build=True)


def tools(*modules: str) -> Stage:
    """Installs programs, also for these modules of the harness. A test in a network of its own could not download them."""
    return Stage("tools", lambda: [Command(INTEROP / "setup.sh"), *map(prepare, modules)], is_build=True)


def prepare(module: str) -> Command:
    return Command(TOOLS / "python", "-c", f"from harness.{module} import prepare; prepare()", PYTHONPATH=INTEROP)


def style() -> list[Stage]:
    return [
        Stage("style", lambda: [Command("swift", "format", "lint", "--strict", "--recursive", "--parallel", "Package.swift", "Sources", "Tests")]),
        Stage("python", lambda: [Command(TOOLS / "ruff", "check", "--no-cache", "--config", "Tests/ruff.toml", "Tests", "bench", "docker")],
              ("tools",)),
    ]


def types() -> Stage:
    mypy = TOOLS / "mypy", "--strict", "--cache-dir", ROOT / ".build" / "mypy"
    bench = "--follow-imports=silent", "bench/faults", "bench/pauses.py"
    return Stage("types", lambda: [Command(*mypy, "docker/package"), Command(*mypy, *bench)], ("tools",))


def swift_tests(folder: pathlib.Path, *choice: str, part: str = "quick", priority: tuple[object, ...] = ()) -> Command:
    words = [*priority, folder / "aviaryPackageTests.xctest", "--testing-library", "swift-testing"]
    if sys.platform != "linux":
        words = ["swift", "test", "--build-system", "native", "--scratch-path", folder.parent, "--skip-build", "--parallel"]
    return Command(*words, *choice, TESTS_PART=part, TEST_PROGRAMS=folder, AVIARY_BUILD=folder.parent.name)


def isolated(workers: int) -> list[str]:
    """The words by which pytest runs tests side by side; none where there may be no networks of our own."""
    python = INTEROP / "isolated-python"
    if subprocess.run([python, "-c", ""], capture_output=True).returncode:
        say("This machine allows no network namespaces, so tests run one after the other.")
        return []
    # The path of the checkout may have spaces, at which pytest would split it.
    return ["--tx", f"{workers}*popen//python={shlex.quote(str(python))}", "--dist", "worksteal"]


def listed(name: str) -> list[str]:
    return [line for line in (INTEROP / name).read_text().splitlines() if line and not line.startswith("#")]


def pytest(part: str, *words: object) -> list[object]:
    can_install = os.environ.get("CI") or os.geteuid() == 0 and shutil.which("apt-get") and shutil.which("micromamba")
    # The other files import packages that `make test` does not install.
    files = sorted({INTEROP / name.partition("::")[0] for name in listed("first.txt")}) if part == "first" else [INTEROP]
    return [TOOLS / "pytest", *files, "--part", part, "--verbose", "--durations=0", "--durations-min=5",
            *(["--strict-skips"] if can_install else []), *words]


def quick_tests(name: str, part: str, workers: int = 0, **environment: object) -> Stage:
    return Stage(name, lambda: [Command(*pytest(part, "--stage", name, *(isolated(workers) if workers else [])),
                                        AVIARY_BIN=QUICK / "aviary", **environment)], ("build", "tools"))


def first() -> list[Stage]:
    """Needs only Swift, Python and the two libraries, and changes nothing outside the checkout."""
    return [build(), Stage("tools", lambda: [Command(INTEROP / "setup.sh", "first")], is_build=True), *style(),
            # `aviary backup` would note its folder in the user's own list.
            quick_tests("interop", "first", 2 * CORES, AVIARY_HOME=ROOT / ".build" / "test-home"),
            Stage("unit", lambda: [swift_tests(QUICK)], ("build",)),
            Stage("seeds", lambda: [Command(*IDLE, QUICK / "simulate", *KINDS, "--seeds", 1)], ("build",))]


def rest() -> list[Stage]:
    # Servers miss their timeouts beside a compiler.
    served = [quick_tests("interop", "rest", 2 * CORES), quick_tests("machine", "rest")]
    for stage in served:
        stage.after = ("optimized",)
    return [build(), optimized(), tools(), types(), *served,
            Stage("simulations", lambda: [swift_tests(OPTIMIZED, priority=("nice",))], ("optimized",)),
            Stage("seeds", lambda: [Command(*IDLE, OPTIMIZED / "simulate", *KINDS, "--seeds", 3)], ("optimized",))]


def remaining(stage: str, *words: object) -> list[Command]:
    """Runs the tests of a stage that have not passed yet, against the release."""
    # The report keeps what tests have measured or recorded.
    report = f"--junit-xml={LOGS / stage}.xml", "-o", "junit_family=xunit1", "-o", "junit_logging=out-err"
    return [Command(*pytest("all", "--stage", stage, "-p", "runner.continuing", f"--record={RECORD}", *report, *words), good=(0, NO_TEST_LEFT),
                    PYTHONPATH=ROOT / "Tests", **RELEASED)]


def mutants() -> list[Command]:
    """The simulator prints the names of all deliberate mistakes when it is given none of them."""
    names = subprocess.run([SIMULATE, "--mutant", ""], text=True, capture_output=True).stdout.split()
    if not names:
        raise ValueError(f"{SIMULATE} names no mutants")
    return [Command(*IDLE, "Tests/mutants.py", "--verdict", SIMULATE, 400, name) for name in names]


def sources(*folders: str) -> list[pathlib.Path]:
    return [file for file in tracked(ROOT) if str(file.relative_to(ROOT)).startswith(("Package.swift", "Sources/", *folders))]


def full() -> list[Stage]:
    builds = [build(), optimized(), tools("releases", "browser", "clickhouse", "applications", "cluster", "guest", "seaweed"),
              Stage("release", lambda: [Command("make", "release")], ("tools",), is_build=True),
              Stage("simulator", lambda: [Command("make", "simulator-with-mutants")], after=("optimized",), is_build=True),
              Stage("previous", lambda: [prepare("previous")], ("tools",), ("simulator",), is_build=True),
              Stage("sanitizers", lambda: [Command(BUILD, kind, "--product", "aviary") for kind in ("thread", "address")],
                    after=("previous",), is_build=True)]
    # To mend the style changes sources, after which all tests would run again.
    builds += [*style(), types()]
    built = tuple(stage.name for stage in builds)
    tests = [
        Stage("unit", lambda: [swift_tests(QUICK)], built, inputs=lambda: tracked(ROOT)),
        # Most of these tests wait for servers, most of the time.
        Stage("interop", lambda: remaining("interop", *isolated(3 * CORES)), built, ("unit",)),
        Stage("machine", lambda: remaining("machine"), built, ("interop",)),
        # The cluster has its own container runtime, and both stages mostly wait.
        Stage("kubernetes", lambda: remaining("kubernetes", "-n", 4, "--dist", "worksteal"), built, ("interop",)),
        Stage("guest", lambda: remaining("guest"), built, ("kubernetes",)),
        Stage("simulations", lambda: [swift_tests(OPTIMIZED, part="all", priority=IDLE)], built, ("unit",),
              lambda: sources("Tests/Testing/")),
        Stage("platforms", lambda: [Command(*IDLE, "Tests/Platforms/check.py")], built, ("unit",)),
        Stage("mutants", mutants, built, ("platforms",), lambda: [SIMULATE, ROOT / "Tests" / "mutants.py"]),
        Stage("seeds", lambda: [Command(*IDLE, SIMULATE, *KINDS, "--first", seed, "--seeds", SEEDS_AT_ONCE)
                                for seed in range(1, SEEDS, SEEDS_AT_ONCE)], built, ("simulations",), lambda: [SIMULATE]),
    ]
    return [*builds, *tests, Stage("alone", lambda: remaining("alone"), built, tuple(stage.name for stage in tests))]


def clones() -> list[Stage]:
    # What these tests build talks to servers of the quick build.
    return [build(), tools("releases"), Stage("clones", lambda: [Command(*pytest("builds"), AVIARY_BIN=QUICK / "aviary")], ("build", "tools"))]


def chosen(folder: pathlib.Path) -> list[Command]:
    choice = ["--filter", os.environ["FILTER"]] if os.environ.get("FILTER") else []
    return [swift_tests(folder, *choice, part=os.environ.get("TESTS_PART", "quick"))]


def unit() -> list[Stage]:
    return [build(), Stage("unit", lambda: chosen(QUICK), ("build",))]


def simulations() -> list[Stage]:
    compiling = optimized()
    compiling.after = ()
    return [compiling, Stage("simulations", lambda: chosen(OPTIMIZED), ("optimized",))]


def platforms() -> list[Stage]:
    # It takes files and flags from the plan of the build.
    return [build(), Stage("platforms", lambda: [Command("Tests/Platforms/check.py")], ("build",))]


def counted() -> list[Stage]:
    """The Swift tests, simulated ensembles and the real servers of `make test`, with a build that counts the lines that they reach."""
    folder = coverage.FOLDER / "debug"
    programs = [folder / name for name in ("aviary", "simulate", "aviaryPackageTests.xctest")]

    def counting(name: str, command: Callable[[], Command], *after: str) -> Stage:
        def commands() -> list[Command]:
            found = command()
            # With one file for all processes (%m), the counts of inlined functions would multiply until they overflow.
            found.environment["LLVM_PROFILE_FILE"] = str(coverage.COUNTS / "%p.profraw")
            return [found]
        return Stage(name, commands, ("build", "tools"), after)
    return [Stage("build", lambda: [Command(BUILD, "coverage", "--build-tests"), Command("rm", "-rf", coverage.COUNTS)], is_build=True), tools(),
            counting("unit", lambda: swift_tests(folder)),
            counting("seeds", lambda: Command(*IDLE, programs[1], *KINDS, "--seeds", 20)),
            counting("interop", lambda: Command(*pytest("first", "--stage", "interop", *isolated(2 * CORES)), AVIARY_BIN=programs[0],
                                                AVIARY_HOME=ROOT / ".build" / "test-home"), "unit", "seeds"),
            Stage("report", lambda: [Command(sys.executable, "-m", "runner.coverage", *programs, PYTHONPATH=ROOT / "Tests")],
                  ("build",), ("unit", "seeds", "interop"))]


PLANS = {"first": first, "rest": rest, "all": full, "builds": clones, "unit": unit, "simulations": simulations, "platforms": platforms,
         "coverage": counted}


def plan(part: str, system: str = sys.platform) -> list[Stage]:
    """The stages of a run on this system."""
    found = PLANS[part]()
    if system == "linux" or part in ("unit", "simulations", "platforms", "builds"):
        return found
    for stage in found:
        stage.needs_linux = stage.name not in ("build", "optimized", "unit", "simulations", "style")
        stage.needs = tuple(name for name in stage.needs if name in ("build", "optimized"))
    return [*found, Stage("smoke", lambda: [Command("Tests/Platforms/smoke.sh", QUICK / "aviary")], ("build",))]
