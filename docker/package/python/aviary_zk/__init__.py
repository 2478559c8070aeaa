"""ZooKeeper ensembles for tests. The wheel has the program `aviary` beside this file."""
from __future__ import annotations

import contextlib
import os
import pathlib
import subprocess
from collections.abc import Iterator

__all__ = ["PROGRAM", "AviaryError", "Ensemble", "ensemble"]

PROGRAM = pathlib.Path(__file__).with_name("aviary")
# 'aviary test' keeps the servers until this script ends: at a line of input, or when the Python process dies.
_HOLD = 'echo "$ZOOKEEPER_CONNECT $AVIARY_HOME"; read -r line'


class AviaryError(Exception):
    """A command of `aviary` has failed."""


class Ensemble(str):
    """The connect string of running servers, with methods that act on them. Server ids begin at 1."""

    home: str

    def run(self, *arguments: str | int) -> str:
        """Runs a subcommand of `aviary` for this ensemble, and returns its output."""
        words = [str(each) for each in arguments]
        done = subprocess.run([str(PROGRAM), *words], env={**os.environ, "AVIARY_HOME": self.home}, stdin=subprocess.DEVNULL,
                              capture_output=True, encoding="utf-8", errors="replace")
        if done.returncode:
            raise AviaryError(f"'aviary {' '.join(words)}' exited with code {done.returncode}:\n{done.stdout}{done.stderr}")
        return done.stdout

    def kill(self, *ids: int) -> None:
        """Kills servers, like a crash."""
        self.run("kill", *ids)

    def start(self, *ids: int) -> None:
        """Starts killed servers with their data. `wait` then waits until they serve."""
        self.run("start", *ids)

    def pause(self, *ids: int) -> None:
        """Freezes servers, like a stalled machine."""
        self.run("pause", *ids)

    def resume(self, *ids: int) -> None:
        """Lets paused servers continue."""
        self.run("resume", *ids)

    def wait(self) -> None:
        """Waits until all servers serve clients."""
        self.run("wait")

    def leader(self) -> int:
        """Waits until a leader has a quorum, and returns its id."""
        self.run("wait", "--for", "leader")
        return int(self.run("leader"))


@contextlib.contextmanager
def ensemble(*arguments: str | os.PathLike[str]) -> Iterator[Ensemble]:
    """Starts three servers, and removes them and their data at the end. `arguments` are those of 'aviary test', such as a spec."""
    words = [PROGRAM, "test", *arguments, "--", "sh", "-c", _HOLD]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as launcher:
        assert launcher.stdout
        addresses, _, home = os.fsdecode(launcher.stdout.readline()).rstrip("\n").partition(" ")
        if not home:
            raise AviaryError(f"'aviary test' started no servers (exit code {launcher.wait()}). Its standard error has the reason")
        servers = Ensemble(addresses)
        servers.home = home
        try:
            yield servers
        finally:
            # A closed pipe is not enough: a child that the test has forked may hold it open.
            launcher.communicate(b"\n")
