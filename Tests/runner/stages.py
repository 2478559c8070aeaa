"""Runs stages side by side, each as soon as those before it have ended."""
from __future__ import annotations

import os
import pathlib
import subprocess
import threading
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from .record import Record, fingerprint

ROOT = pathlib.Path(__file__).resolve().parents[2]
LOGS = ROOT / ".build" / "test-logs"
RECORD = ROOT / ".build" / "passed-tests"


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
    for stage in plan:
        stage.ended.wait()


def say(text: str) -> None:
    print(text, flush=True)


def minutes(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"
