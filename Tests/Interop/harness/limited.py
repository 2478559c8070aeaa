"""Real limits for servers: a cgroup for the memory of each process, and small disks. Both need root."""
import contextlib
import os
import pathlib
import re
import subprocess
from collections.abc import Iterator

import pytest

from . import places
from .waiting import eventually


class MemoryGroups:
    """`program` runs the binary under test in a new cgroup with a limit."""

    def __init__(self, folder: pathlib.Path, megabytes: int) -> None:
        own = re.search(r":memory:(.*)", pathlib.Path("/proc/self/cgroup").read_text())
        parent = pathlib.Path(f"/sys/fs/cgroup/memory{own[1]}" if own else "/sys/fs/cgroup")
        if not os.access(parent, os.W_OK):
            pytest.skip("this user cannot create cgroups")
        self.root, self.program = parent / f"aviary-test-{os.urandom(4).hex()}", folder / "limited-aviary"
        self.root.mkdir()
        if not own:
            (self.root / "cgroup.subtree_control").write_text("+memory")
        self.limit, self.events = ("memory.limit_in_bytes", "memory.oom_control") if own else ("memory.max", "memory.events")
        self.program.write_text(f"#!/bin/sh -e\ngroup={self.root}/$$\nmkdir $group\necho {megabytes}M >$group/{self.limit}\n"
                                f'echo 0 >$group/cgroup.procs\nexec "{places.aviary_binary()}" "$@"\n')
        self.program.chmod(0o755)

    def change(self, pid: int, megabytes: int) -> None:
        (self.root / str(pid) / self.limit).write_text(f"{megabytes}M")

    def kills(self) -> int:
        return sum(int(re.search(r"oom_kill (\d+)", file.read_text())[1]) for file in self.root.glob(f"*/{self.events}"))

    def close(self) -> None:
        for group in [*filter(pathlib.Path.is_dir, self.root.iterdir()), self.root]:
            eventually(lambda group=group: group.rmdir() or True, 30, f"the end of {group}")


@contextlib.contextmanager
def small_disk(folder: pathlib.Path, megabytes: int) -> Iterator[None]:
    if subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "none", folder]).returncode:
        pytest.skip("this user cannot mount")
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True)


def megabytes(pid: int, key: str = "VmRSS") -> int:
    """Returns the resident memory of a process, or with VmHWM its peak."""
    return int(re.search(rf"{key}:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) >> 10
