"""What all applications have in common: processes that are restarted, work in the background, and a record of what they noticed."""
import abc
import contextlib
import dataclasses
import os
import signal
import subprocess
import threading
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..waiting import eventually

# Seconds for any one wait. The budget of a test limits their sum.
PATIENCE = 300


@dataclasses.dataclass(frozen=True)
class Noticed:
    """Sums over all processes of an application."""
    disconnects: int
    lost_sessions: int
    failed_writes: int
    failovers: int  # a leader or primary began a term, also if it had the previous one
    exits: int

    def __sub__(self, earlier: "Noticed") -> "Noticed":
        return Noticed(*(now - then for now, then in zip(dataclasses.astuple(self), dataclasses.astuple(earlier))))


def http(port: int, path: str, body: str | None = None, method: str | None = None, content_type: str | None = None) -> str:
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body.encode() if body else None, method=method)
    if content_type:
        request.add_header("Content-Type", content_type)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as answer:
            return str(answer.read().decode())
    except urllib.error.HTTPError as error:
        raise OSError(f"{error}: {error.read().decode()}") from None


class Service:
    """A process with its children. `options` are for Popen. It inherits only PATH, and so no proxy and no keys of a cloud."""

    def __init__(self, folder: Path, words: Sequence[object], environment: Mapping[str, str], **options: Any) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.folder, self.words, self.exits = folder, [str(each) for each in words], 0
        self.options: dict[str, Any] = dict(options, env={"PATH": os.environ["PATH"], **environment}, cwd=folder, start_new_session=True)
        self.process = self.spawn()

    def __str__(self) -> str:
        return self.folder.name

    def spawn(self) -> "subprocess.Popen[str]":
        with open(self.folder / "output", "a") as log:
            return subprocess.Popen(self.words, text=True, stdin=subprocess.PIPE, stdout=log, stderr=log, **self.options)

    def restart_after_exit(self) -> None:
        if self.process.poll() is not None:
            self.kill()
            self.exits += 1
            self.process = self.spawn()

    @property
    def log(self) -> str:
        return (self.folder / "output").read_text(errors="replace")

    def kill(self) -> None:
        with contextlib.suppress(ProcessLookupError, BrokenPipeError), self.process:
            os.killpg(self.process.pid, signal.SIGKILL)


class Application(abc.ABC):
    def __init__(self, folder: Path, addresses: str) -> None:
        self.folder, self.addresses = folder, addresses
        self.services: list[Service] = []
        self.threads: list[threading.Thread] = []
        self.faults: list[Exception] = []
        self.stopping, self.restarting = threading.Event(), threading.Lock()
        self.repeat(self.restart_services, 1)

    @abc.abstractmethod
    def start(self) -> str:
        """Starts the application and its load. Returns its name and version, as the manual has them."""

    @abc.abstractmethod
    def check(self) -> None:
        """Waits until the application does new work that needs ZooKeeper. Fails if it has lost an acknowledged write."""

    @abc.abstractmethod
    def noticed(self) -> Noticed:
        """Returns the counts since the start."""

    def restart_services(self) -> None:
        """Does the job of a service manager."""
        with self.restarting:
            if not self.stopping.is_set():
                for each in self.services:
                    each.restart_after_exit()

    def repeat(self, action: Callable[[], None], pause: float) -> None:
        """Repeats an action in the background. If it raises an error, the next `wait` fails."""
        def loop() -> None:
            try:
                while not self.stopping.wait(pause):
                    action()
            except Exception as error:
                self.faults.append(error)
        self.threads.append(threading.Thread(target=loop, daemon=True))
        self.threads[-1].start()

    def forbid_two_leaders(self, leads: Callable[[int], bool], first: int, second: int) -> None:
        def look() -> None:
            # Without the third question, a failover between the other two would look like two leaders.
            assert not (leads(first) and leads(second) and leads(first)), "two leaders at once"
        self.repeat(look, 0.5)

    def wait(self, condition: Callable[[], object], what: str) -> Any:
        result = eventually(lambda: self.faults or condition(), PATIENCE, what, every=0.5)
        if self.faults:
            raise self.faults[0]
        return result

    def logged(self, text: str) -> int:
        return sum(each.log.count(text) for each in self.services)

    @property
    def exits(self) -> int:
        return sum(each.exits for each in self.services)

    def kill_processes(self) -> None:
        for each in self.services:
            each.kill()

    def close(self) -> None:
        with self.restarting:
            self.stopping.set()
        self.kill_processes()
        for each in self.threads:
            each.join()


class Database(Application):
    """An application with two replicas of the table `t`, into which a client inserts numbers."""

    def __init__(self, folder: Path, addresses: str) -> None:
        super().__init__(folder, addresses)
        self.acknowledged: list[int] = []
        self.failed_writes = 0

    @abc.abstractmethod
    def sql(self, replica: int, query: str) -> str:
        """Runs a query on replica 0 or 1. Raises OSError if it fails."""

    @abc.abstractmethod
    def insert(self, number: int) -> None:
        """Raises OSError unless the database acknowledges the row."""

    def write(self) -> None:
        number = len(self.acknowledged) + self.failed_writes
        try:
            self.insert(number)
            self.acknowledged.append(number)
        except OSError as error:
            print(f"insert {number}: {error}")
            self.failed_writes += 1

    def rows(self, replica: int) -> list[int]:
        return [int(each) for each in self.sql(replica, "SELECT n FROM t").split()]

    def check_rows(self) -> None:
        before = self.acknowledged[-1] if self.acknowledged else 0
        self.wait(lambda: self.acknowledged[-1] - 1 == self.acknowledged[-2] > before + 1, "two new inserts in a row")
        wanted = set(self.acknowledged)
        for replica in (0, 1):
            self.wait(lambda: wanted <= set(self.rows(replica)), f"each acknowledged row on replica {replica}")
            rows = self.rows(replica)
            assert len(rows) == len(set(rows)), "a row was inserted twice"
