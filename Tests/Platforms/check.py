#!/usr/bin/env python3
"""Type-checks the sources for macOS on arm64, and compiles our C files for macOS and for Linux on arm64. It runs on Linux.

    Tests/Platforms/check.py              everything: 'make platforms'
    Tests/Platforms/check.py TARGET...    only these Swift targets

It takes files and flags from the plan of the tests' build, so 'make unit' must have run. It checks again only what has changed.
Documentation/Internals/TESTING.md says what it cannot see.
"""
from __future__ import annotations

import functools
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import sdk

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
PLAN = ROOT / ".build" / "quick" / "debug.yaml"
CACHE = ROOT / ".build" / "platforms"
IMPORT = re.compile(r"^\s*(?:@\w+(?:\(\w+\))? )*(?:\w+ )?import (?:(?:struct|class|func|let|enum|protocol|typealias|var) )?(\w+)", re.M)
# Files of dependencies that need frameworks of Apple.
LEFT_OUT = re.compile(r"SecurityFramework|resource_bundle_accessor")
# The headers lack <resolv.h> for macOS.
UNCHECKED_C = {("resolver.c", sdk.TARGET)}
# Each line is right on Linux, and wrong on macOS.
PLANTED = """import Darwin
func time(_ status: stat) -> Int { status.st_mtim.tv_sec }
func device(_ status: stat) -> UInt { status.st_dev }
func kind() -> UInt32 { SOCK_STREAM.rawValue }
"""


def digest(*parts: str) -> str:
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()[:16]


@dataclass(frozen=True)
class Target:
    """A Swift module, and how to compile it."""

    name: str
    files: tuple[pathlib.Path, ...]
    flags: tuple[str, ...]


def flags_of(words: list[str]) -> tuple[str, ...]:
    """The flags of a command of the plan that change the meaning of the sources."""
    paired = ("-swift-version", "-enable-experimental-feature", "-enable-upcoming-feature", "-package-name", "-Xcc")
    found: list[str] = []
    rest = iter(words)
    for word in rest:
        if word in paired:
            value = next(rest)
            found += [] if value.startswith(("-g", "-I/usr/")) else [word, value]
        elif word.startswith("-D") or word in ("-strict-memory-safety", "-enable-testing", "-parse-as-library"):
            found.append(word)
    return tuple(found)


def read_targets() -> dict[str, Target]:
    """The modules of the plan, with stand-ins in the place of those that need Apple's frameworks."""
    plan = PLAN.read_text()
    found = {}
    for line in re.findall(r'args: (\["[^"]*/swiftc","-module-name".*)', plan):
        words = json.loads(line)
        listing = next(word[1:] for word in words if word.startswith("@"))
        inputs = re.search(rf'"{re.escape(listing)}":\n +tool: write-auxiliary-file\n +inputs: (.*)', plan)
        if not inputs or "-tool.build" in listing:
            continue
        files = [pathlib.Path(name) for name in json.loads(inputs[1]) if name.endswith(".swift") and not LEFT_OUT.search(name)]
        # The plan can be older than the newest file of ours.
        for folder in [*ROOT.glob(f"Sources/*/{words[2]}"), *ROOT.glob(f"Tests/*/{words[2]}")]:
            files = sorted(folder.rglob("*.swift"))
        found[words[2]] = Target(words[2], tuple(files), flags_of(words))
    for file in (HERE / "StandIns").glob("*.swift"):
        found[file.stem] = Target(file.stem, (file,), ("-swift-version", "5", "-parse-as-library"))
    return found


def chosen_files(target: Target) -> list[pathlib.Path]:
    """The files to check: of tests, those that import the C library. Most other tests need Foundation."""
    return [file for file in target.files if not target.name.endswith("Tests") or "Darwin" in IMPORT.findall(file.read_text())]


class Checker:
    """Runs the compiler for macOS, and remembers by their contents which modules have passed."""

    def __init__(self) -> None:
        version = subprocess.check_output(["swiftc", "-print-target-info"], text=True)
        self.folder = CACHE / digest(version, str(ROOT), (HERE / "sdk.py").read_text())
        sdk.make(self.folder, CACHE)
        host = sdk.toolchain() / "host"
        self.frontend = [*sdk.frontend(self.folder), "-I", str(self.folder / "modules"), "-plugin-path", str(host / "plugins"),
                         "-in-process-plugin-server-path", str(host / "libSwiftInProcPluginServer.so")]
        self.targets = read_targets()
        self.keys: dict[str, str] = {}
        self.headers = digest(*(file.read_text() for file in sorted(ROOT.glob("Sources/**/*.h"))))
        (self.folder / "modules").mkdir(exist_ok=True)

    def compile(self, target: Target, *words: str) -> str:
        """Returns the complaints of the compiler; none if the target is right."""
        command = [*self.frontend, "-module-name", target.name, *target.flags, *words]
        done = subprocess.run(command, text=True, capture_output=True, cwd=ROOT)
        lines = dict.fromkeys(line for line in done.stderr.splitlines() if re.search(r"\b(error|warning): ", line))
        text = "\n".join(lines).replace(f"{ROOT}/", "")
        return text or (f"{target.name}: the compiler has ended with {done.returncode}\n{done.stderr}" if done.returncode else "")

    def key(self, target: Target) -> str:
        """Emits the modules that the target imports, and returns a digest of all that its check depends on."""
        texts = [file.read_text() for file in target.files]
        imported = sorted({name for text in texts for name in IMPORT.findall(text)} & self.targets.keys() - {target.name})
        return digest(self.headers, *target.flags, *texts, *map(self.emit, imported))

    def emit(self, name: str) -> str:
        """Writes the declarations of a module for those that import it, and returns its key."""
        if name not in self.keys:
            target = self.targets[name]
            self.keys[name] = self.key(target)
            stamp = self.folder / "modules" / f"{name}.key"
            if not stamp.exists() or stamp.read_text() != self.keys[name]:
                stamp.unlink(missing_ok=True)
                complaints = self.compile(target, "-emit-module", "-O", "-experimental-skip-all-function-bodies", "-suppress-warnings",
                                          "-o", str(stamp.with_suffix(".swiftmodule")), *map(self.adapted, target.files))
                if complaints:
                    sys.exit(f"{complaints}\nThe declarations of {name} do not compile for macOS.")
                stamp.write_text(self.keys[name])
        return self.keys[name]

    def adapted(self, file: pathlib.Path) -> str:
        """The path of a source, or of a copy that fits our module map of Darwin."""
        if file.parts[-2:] != ("NIOPosix", "System.swift"):
            return str(file)
        copy = self.folder / file.name
        copy.write_text(file.read_text().replace("CNIODarwin.IP_", "Darwin.IP_"))
        return str(copy)

    def check(self, target: Target, key: str) -> str:
        stamp = self.folder / "modules" / f"{target.name}.passed"
        if stamp.exists() and stamp.read_text() == key:
            return ""
        # With primary files, the compiler takes only declarations from the others.
        primary = chosen_files(target) if target.name.endswith("Tests") else []
        words = [word for file in target.files for word in (["-primary-file", str(file)] if file in primary else [str(file)])]
        complaints = self.compile(target, "-typecheck", *words)
        if not complaints:
            stamp.write_text(key)
        return complaints

    def check_itself(self) -> str:
        """Complains unless the compiler finds each planted mistake."""
        self.emit("Darwin")
        file = self.folder / "planted.swift"
        file.write_text(PLANTED)
        found = set(re.findall(r"planted.swift:(\d+):\d+: error", self.compile(Target("Planted", (file,), ()), "-typecheck", str(file))))
        return "" if found == {"2", "3", "4"} else f"The check is broken: it finds mistakes in the lines {sorted(found)} of {file}."

    def check_c(self, file: pathlib.Path, triple: str) -> str:
        folders = [word for name in sdk.HEADERS[triple] for word in ("-isystem", str(self.folder / "headers" / name))]
        clang = [str(sdk.toolchain().parents[1] / "bin" / "clang"), "-target", triple, "-nostdlibinc", "-Wall", "-Werror"]
        # The headers of glibc serve all its versions, and ask for one.
        words = [*folders, "-D__GLIBC_MINOR__=34", "-I", str(file.parent / "include"), "-c", str(file), "-o", os.devnull]
        done = subprocess.run([*clang, *words], text=True, capture_output=True, cwd=ROOT)
        return f"{file.relative_to(ROOT)}, for {triple}:\n{done.stderr}" if done.returncode else ""


def main(names: list[str]) -> int:
    if sys.platform != "linux":
        sys.exit("This check runs on Linux. On a Mac, the build checks more: make build")
    if not PLAN.exists():
        sys.exit(f"{PLAN} is missing. Build the tests first: make unit FILTER=TidyTests")
    checker = Checker()
    ours = sorted(folder.name for folder in ROOT.glob("Sources/*/*") if any(folder.rglob("*.swift")))
    tests = [checker.targets.get(folder.name) for folder in sorted(ROOT.glob("Tests/*/*Tests"))]
    ours += [target.name for target in tests if target and chosen_files(target)]
    if unknown := set(names or ours) - checker.targets.keys():
        sys.exit(f"The plan of the build lacks {', '.join(sorted(unknown))}. Build the tests first: make unit FILTER=TidyTests")
    targets = [checker.targets[name] for name in names or ours]
    c_files = [] if names else sorted(ROOT.glob("Sources/**/*.c"))
    complaints = [checker.check_itself()]
    jobs = [functools.partial(checker.check, target, checker.key(target)) for target in targets]
    jobs += [functools.partial(checker.check_c, file, triple) for file in c_files for triple in sdk.HEADERS
             if (file.name, triple) not in UNCHECKED_C]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        complaints += pool.map(lambda job: job(), jobs)
    for text in filter(None, complaints):
        print(text)
    swift = f"{sum(len(chosen_files(target)) for target in targets)} Swift files of {len(targets)} targets"
    print(f"{swift} for macOS, {len(c_files)} C files for arm64: {'FAILED' if any(complaints) else 'passed'}")
    return int(any(complaints))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
