"""Runs stages side by side, each as soon as those before it have ended."""
from __future__ import annotations

import os
import pathlib
import re
import subprocess
import threading
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from .record import Record, fingerprint

ROOT = pathlib.Path(__file__).resolve().parents[2]
LOGS = ROOT / ".build" / "test-logs"
RECORD = ROOT / ".build" / "passed-tests"
PROGRESS_SECONDS = 30


class Command:
    def __init__(self, *words: object, good: tuple[int, ...] = (0,), **environment: object) -> None:
        self.words, self.good = [str(word) for word in words], good
        self.environment = {name: str(value) for name, value in environment.items()}


@dataclass
class Stage:
    """Commands in a row. It starts when the stages in `needs` have passed, and those in `after` have ended in any way."""

    name: str
    commands: Callable[[], list[Command]]
    needs: tuple[str, ...] = ()
    after: tuple[str, ...] = ()
    # With these, a command that has passed does not run again until one of the files changes.
    inputs: Callable[[], Iterable[pathlib.Path]] | None = None
    is_build: bool = False
    needs_linux: bool = False
    began: float = 0
    seconds: float = 0
    result: str = "not run"
    ended: threading.Event = field(default_factory=threading.Event)

    @property
    def log(self) -> pathlib.Path:
        return LOGS / f"{self.name}.log"

    @property
    def output(self) -> str:
        return self.log.read_text(errors="replace") if self.log.exists() else ""

    @property
    def is_running(self) -> bool:
        return bool(self.began) and not self.ended.is_set()

    @property
    def progress(self) -> str:
        """The last count of SwiftPM or pytest, and the time so far."""
        counts = re.findall(r"^\[(\d+/\d+)\]|\[ *(\d+%)\]", self.output, re.MULTILINE)
        return f"{self.name}: {''.join(counts[-1]) if counts else 'running'} after {minutes(time.monotonic() - self.began)}"

    def run(self, others: dict[str, Stage]) -> None:
        try:
            if self.needs_linux:
                self.result = "not run: needs Linux"
                return
            for each in others.keys() & {*self.needs, *self.after}:
                others[each].ended.wait()
            if all(others[each].result == "passed" for each in others.keys() & self.needs):
                # It stays failed if a command cannot be started.
                self.began, self.result = time.monotonic(), "FAILED"
                if self.perform():
                    self.result = "passed"
                self.seconds = time.monotonic() - self.began
                say(f"{self.name}: {self.result} after {minutes(self.seconds)}")
        finally:
            self.ended.set()

    def perform(self) -> bool:
        with open(self.log, "w", buffering=1) as log:
            record, inputs = Record(RECORD), self.inputs and fingerprint(self.inputs())
            for command in self.commands():
                line = f"{inputs} {' '.join(command.words)}"
                if inputs and line in record:
                    log.write(f"passed in an earlier call: {' '.join(command.words)}\n")
                    continue
                done = subprocess.run(command.words, cwd=ROOT, env={**os.environ, **command.environment}, stdin=subprocess.DEVNULL,
                                      stdout=log, stderr=subprocess.STDOUT)
                if done.returncode not in command.good:
                    return False
                if inputs:
                    record.add(line)
        return True


def run(plan: list[Stage]) -> None:
    LOGS.mkdir(parents=True, exist_ok=True)
    for stage in plan:
        stage.log.unlink(missing_ok=True)
    for stage in plan:
        threading.Thread(target=stage.run, args=({each.name: each for each in plan},), daemon=True).start()
    # A build can take many minutes. Its log says how far it is, and which packages the setup installs.
    said, reported = set(), time.monotonic()
    while not all(stage.ended.wait(0.2) for stage in plan):
        for stage in plan:
            for line in re.findall(r"^setup: .*\n", stage.output, re.MULTILINE) if stage.is_build and stage.is_running else []:
                if line not in said:
                    said.add(line)
                    say(line.strip())
        if time.monotonic() - reported > PROGRESS_SECONDS:
            reported = time.monotonic()
            say(", ".join(stage.progress for stage in plan if stage.is_running))


def say(text: str) -> None:
    print(text, flush=True)


def minutes(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"
