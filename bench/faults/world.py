"""The servers of one trial, and the faults of their processes and disks."""
from __future__ import annotations

import asyncio
import contextlib
import os
import pathlib
import re
import shutil
import signal
import struct
import subprocess
from dataclasses import dataclass
from time import monotonic as now
from typing import IO

from peers import JAVA_OPTIONS, Etcd, built, java_command, places

from .clients import Client, ask
from .machine import Machine, run
from .network import Network, address

CPU_GROUPS = pathlib.Path("/sys/fs/cgroup/cpu")


@dataclass(frozen=True)
class Needs:
    """What a row needs."""

    count: int = 3
    # Whether each server has a file system on a loop device, which can freeze.
    has_devices: bool = False
    # Where a server's output goes: into a "file", a file on its "volume", or a "pipe".
    log: str = "file"
    write_size: int = 100
    megabytes: int = 0
    # The session timeout, in seconds.
    session: float = 10
    # Lines for every zoo.cfg.
    config: tuple[str, ...] = ()


class World:
    def __init__(self, machine: Machine, system: str, needs: Needs, config: list[str]) -> None:
        self.machine, self.folder, self.system, self.needs = machine, machine.folder, system, needs
        self.ids = list(range(1, needs.count + 1))
        # Each fault ends when this closes.
        self.healing = contextlib.ExitStack()
        self.network = Network(machine, self.ids, self.healing)
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.pipes: dict[int, subprocess.Popen[bytes]] = {}
        self.clients: list[Client] = []
        self.notes: list[tuple[float, str]] = []
        # What a row has found, besides the figures of all rows.
        self.facts: dict[str, object] = {}
        # The roles when the fault begins.
        self.leader, self.followers, self.sick = 0, self.ids, 0
        for server in self.ids:
            self.make_server(server, [*needs.config, *config])

    def note(self, text: str) -> None:
        self.notes.append((now(), text))

    def volume(self, server: int) -> pathlib.Path:
        return self.folder / f"volume{server}"

    def log_path(self, server: int) -> pathlib.Path:
        return (self.volume(server) if self.needs.log == "volume" else self.folder) / f"{server}.log"

    def make_server(self, server: int, config: list[str]) -> None:
        self.volume(server).mkdir()
        if self.needs.has_devices:
            run("mkfs.ext4", "-q", self.folder / f"image{server}", "400M")
            self.machine.mount("-o", "loop,errors=remount-ro", self.folder / f"image{server}", self.volume(server))
        data = self.volume(server) / "data"
        data.mkdir(mode=0o700)
        (data / "myid").write_text(str(server))
        (self.folder / f"disk{server}").write_bytes(bytes(24))
        (self.folder / f"{server}.cfg").write_text("\n".join([
            "tickTime=2000", "initLimit=10", "syncLimit=5", f"dataDir={data}", "4lw.commands.whitelist=*", *config,
            *(f"server.{each}={address(each)}:2888:3888;2181" for each in self.ids), ""]))

    def command(self, server: int) -> list[object]:
        settings, here = self.folder / f"{server}.cfg", f"http://{address(server)}"
        if self.system == "aviary":
            return [places.aviary_binary(), "server", settings]
        if self.system == "apache":
            home = self.folder / f"java{server}"
            home.mkdir(exist_ok=True)
            return list(java_command("apache", home, "/dev/stdout", "org.apache.zookeeper.server.quorum.QuorumPeerMain", settings,
                                     options=JAVA_OPTIONS))
        return [Etcd.program(), f"--name={server}", f"--data-dir={self.volume(server)}/etcd", "--pre-vote",
                f"--listen-peer-urls={here}:2380", f"--initial-advertise-peer-urls={here}:2380", f"--listen-client-urls={here}:2379",
                f"--advertise-client-urls={here}:2379",
                "--initial-cluster=" + ",".join(f"{each}=http://{address(each)}:2380" for each in self.ids)]

    def start(self, server: int) -> None:
        environment = {"PATH": os.environ["PATH"], "HOME": self.folder, "DISK": self.folder / f"disk{server}",
                       "LD_PRELOAD": built("fault-disk.so", "faults/disk.c", "-shared", "-fPIC")}
        with open(self.log_path(server), "ab") as log:
            output: IO[bytes] | None = log
            if self.needs.log == "pipe":
                self.pipes[server] = self.machine.spawn(["cat"], stdin=subprocess.PIPE, stdout=log)
                output = self.pipes[server].stdin
            self.processes[server] = self.machine.spawn(["nsenter", f"--net={self.network.namespaces[server]}", *self.command(server)],
                                                        stdout=output, stderr=output, env=environment, cwd=self.folder)

    async def role(self, server: int) -> str | None:
        if self.system == "etcd":
            text = await ask(server, 2379, "POST /v3/maintenance/status HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}")
            found = re.search(r'"member_id":"(\d+)".*"leader":"(\d+)"', text)
            return ("leader" if found[1] == found[2] else "follower") if found else None
        found = re.search(r"Mode: (\w+)", await ask(server, 2181, "srvr"))
        return found[1] if found else None

    async def serving(self, servers: list[int], seconds: float) -> float | None:
        """Returns the seconds until these servers serve; None if they do not."""
        began = now()
        while not all(await asyncio.gather(*map(self.role, servers))):
            if now() > began + seconds:
                return None
            await asyncio.sleep(0.3)
        return round(now() - began, 1)

    async def client(self, server: int) -> Client:
        client = Client(server, self.ids, self.needs.session, self.note)
        async with asyncio.timeout(5):
            await client.connect()
        return client

    # Faults

    def kill(self, server: int) -> None:
        self.processes[server].kill()
        self.processes[server].wait()

    def start_empty(self, server: int) -> None:
        shutil.rmtree(self.volume(server) / "data/version-2")
        self.start(server)

    def pause(self, process: subprocess.Popen[bytes]) -> None:
        process.send_signal(signal.SIGSTOP)
        self.healing.callback(process.send_signal, signal.SIGCONT)

    def syncs(self, servers: list[int], milliseconds: float = 0, jitter: float = 0, error: int = 0) -> None:
        for server in servers:
            with open(self.folder / f"disk{server}", "r+b") as file:
                file.write(struct.pack("3d", milliseconds, jitter, error))
        if milliseconds or error:
            self.healing.callback(self.syncs, servers)

    def freeze(self, server: int) -> None:
        run("fsfreeze", "-f", self.device(server))
        self.healing.callback(run, "fsfreeze", "-u", self.volume(server))

    def make_read_only(self, server: int) -> None:
        run("mount", "-o", "remount,abort", self.device(server))

    def device(self, server: int) -> pathlib.Path:
        # Otherwise the fault would hit a file system of the machine.
        if not os.path.ismount(self.volume(server)):
            raise SystemExit("this row needs has_devices")
        return self.volume(server)

    def limit_processors(self, millicores: int) -> None:
        if not CPU_GROUPS.exists():
            raise SystemExit("this row needs version 1 of cgroups")
        for server, process in self.processes.items():
            group = CPU_GROUPS / f"faults-{os.getpid()}-{server}"
            group.mkdir()
            self.machine.callback(group.rmdir)
            self.machine.callback(self.kill, server)
            # These shares are the weight of nice -10, which the other processes of the rig have.
            for name, value in (("cpu.cfs_quota_us", millicores * 100), ("cpu.shares", 9548), ("cgroup.procs", process.pid)):
                (group / name).write_text(str(value))
