"""Finds and pauses the processes that a test has started, also those that have left their parent."""
import contextlib
import os
import pathlib
import signal

from .waiting import eventually


def started_with(variable: str) -> list[tuple[int, list[str]]]:
    """Returns the pid and the arguments of each process that has inherited this NAME=VALUE, which only the test may have set."""
    found = []
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if variable.encode() in (folder / "environ").read_bytes().split(b"\0"):
                found.append((int(folder.name), (folder / "cmdline").read_text(errors="replace").split("\0")[:-1]))
    return found


def pause(pid: int) -> None:
    """Sends SIGSTOP, and waits until every thread has stopped. Before that, a thread may still read and write."""
    os.kill(pid, signal.SIGSTOP)
    tasks = pathlib.Path(f"/proc/{pid}/task")
    eventually(lambda: all(task.read_text().rpartition(")")[2].split()[0] in "Tt" for task in tasks.glob("*/stat")),
               20, f"the pause of process {pid}")
