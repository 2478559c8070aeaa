"""The record of what has passed. A result counts as long as the files that it depends on are the same."""
from __future__ import annotations

import hashlib
import pathlib
import subprocess
from collections.abc import Iterable


def tracked(root: pathlib.Path) -> list[pathlib.Path]:
    """Returns the files of the checkout, also those that have no commit yet."""
    names = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=root, text=True)
    return [root / name for name in names.split("\0") if (root / name).is_file()]


def fingerprint(files: Iterable[pathlib.Path]) -> str:
    whole = hashlib.sha256()
    for file in sorted(files):
        whole.update(bytes(file) + hashlib.sha256(file.read_bytes()).digest())
    return whole.hexdigest()[:16]


class Record:
    """A file with one line for each result. Several processes may add to it."""

    def __init__(self, file: pathlib.Path) -> None:
        self.file = file
        self.lines = set(file.read_text().splitlines()) if file.exists() else set()

    def __contains__(self, line: str) -> bool:
        return line in self.lines

    def add(self, line: str) -> None:
        with open(self.file, "a") as file:
            file.write(line + "\n")
