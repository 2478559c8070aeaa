"""Runs the launcher with a home folder of its own, and reads the steps that it announces."""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess

import pytest

from harness import places
from harness.processes import started_with
from harness.waiting import eventually

STEP = re.compile(r"^\[\d+\.\d s\] (.*?)(?:  \((\d+) up to date, (?:(\d+) may fail|no quorum)\))?$")


class Launcher:
    """The program `aviary` with its own home folder. The fixture stops its servers after the test."""

    # Words before the program.
    wrapper = ()

    def __init__(self, folder):
        self.environment = dict(os.environ, AVIARY_HOME=str(folder / "home"))
        self.folder = folder

    def __call__(self, *words, seconds=100):
        ran = subprocess.run([*self.wrapper, places.aviary_binary(), *map(str, words)], env=self.environment, text=True, capture_output=True,
                             stdin=subprocess.DEVNULL, timeout=seconds)
        return ran.returncode, ran.stdout, ran.stderr

    def do(self, *words, code=0):
        """Runs a verb and returns its standard output. The verb must end with `code`, and every step must leave a quorum."""
        ended, out, err = self(*words)
        if ended != code and "is taken by another program" in err:
            # Show the other program now: it may have ended when a person reads the message.
            err += subprocess.run(["sh", "-c", "ss -ltnp"], text=True, capture_output=True).stdout
        assert ended == code, f"{words}: {ended}\n{out}\n{err}"
        check_steps(err)
        return out

    def begin(self, *words):
        return subprocess.Popen([*self.wrapper, places.aviary_binary(), *map(str, words)], env=self.environment, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def switch_off(self, servers=True):
        """Kills what runs from this home, as the loss of its machine would."""
        home = self.folder / "home"

        def kill() -> bool:
            found = [pid for pid, words in started_with(f"AVIARY_HOME={home}")
                     if words[-2:] == ["--dir", str(home)] or servers and any(f"{home}/" in word for word in words)]
            for pid in found:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not found
        eventually(kill, 20, "the end of its processes")

    def own_disk(self, path):
        """Lets this machine see a folder of its own at `path`, and returns that folder."""
        disk = self.folder / "disk"
        for each in (disk, path):
            each.mkdir(parents=True, exist_ok=True)
        self.wrapper = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$1" && shift && exec "$@"', disk, path)
        return disk

    def copy_to(self, other):
        shutil.copytree(self.folder / "home", other.folder / "home", ignore=shutil.ignore_patterns("*.tmp"))

    def status(self):
        _, out, err = self("status", "--json")
        assert out, err
        return json.loads(out)

    def servers(self):
        return {server["id"]: server for server in self.status()["servers"]}

    def ready(self):
        """Waits until the ensemble is ready, and returns its status. On a busy machine a server may answer `status` too late."""
        def status():
            said = self.status()
            return said["ready"] and said
        return eventually(status, 30, "a ready ensemble")

    def mode(self, number):
        """Waits until `status` shows the mode of a server, and returns it."""
        return eventually(lambda: self.servers()[number]["mode"], 30, f"the mode of server {number}")

    def one(self, mode):
        """Waits until `status` shows a server in this mode, and returns its id."""
        return eventually(lambda: next(number for number, server in self.servers().items() if server["mode"] == mode), 30, f"a {mode}")

    def leader(self):
        return self.one("leader")

    def addresses(self):
        return ",".join(server["client"] for server in self.status()["servers"])


def check_steps(text):
    """Returns the announced steps. Each must leave enough servers up to date for a quorum."""
    steps = []
    for line in text.splitlines():
        found = STEP.match(line)
        if found:
            steps.append(found[1])
            # A step that only waits may begin without a quorum: the leader may have just stopped.
            if found[2] and "restart" not in found[1] and not found[1].startswith("wait"):
                assert found[3] is not None, line
    return steps


def steps_until(process, enough):
    """Returns the steps that a change announces, until there are `enough` of them, `enough(steps)` is true, or the change ends."""
    seen = []
    for line in process.stderr:
        if STEP.match(line.rstrip("\n")):
            seen.append(line)
            if enough(seen) if callable(enough) else len(seen) == enough:
                break
    return seen


@pytest.fixture
def aviary(tmp_path):
    """A `Launcher`. A test file that imports this fixture gets it in place of the plain `aviary` of conftest.py."""
    launcher = Launcher(tmp_path)
    yield launcher
    launcher("down", "--purge")
