"""A running `aviary backup`."""
import json
import signal
import subprocess

import pytest

from harness import places
from harness.waiting import eventually


class Backup:
    """A backup in a folder. `source` are the words that name its ensemble."""

    def __init__(self, folder, *source):
        self.folder, self.source = folder, [str(word) for word in source]
        self.process, self.log = None, folder.parent / f"{folder.name}.log"

    def start(self, *more):
        words = [places.aviary_binary(), "backup", self.folder, *self.source, *more]
        with open(self.log, "a") as log:
            self.process = subprocess.Popen([str(word) for word in words], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def stop(self, number=signal.SIGTERM):
        self.process.send_signal(number)
        code = self.process.wait(60)
        assert number == signal.SIGKILL or code == 0, self.said
        return self

    @property
    def said(self):
        return self.log.read_text()

    def status(self):
        return json.loads((self.folder / "status.json").read_text())

    def has(self, zxid):
        """Waits until the backup has a transaction."""
        def complete():
            assert self.process.poll() is None, self.said
            return int(self.status()["zxid"], 16) >= zxid
        return eventually(complete, 30, f"{zxid:#x} in the backup")


@pytest.fixture
def backup(tmp_path):
    """backup(words…) returns a running backup, which is killed after the test."""
    made = []

    def make(*source, folder="backup", more=()):
        made.append(Backup(tmp_path / folder, *source))
        return made[-1].start(*more)
    yield make
    for each in made:
        if each.process.poll() is None:
            each.process.kill()
            each.process.wait()
