"""The programs that are measured side by side, and the loads for them.

`aviary` and `apache` (or `debian`) are real servers, and `before` is a second binary of Aviary.
`floor` is the least that any server could do (floor.c). `etcd` is Debian's
package of etcd, unpacked beside the other tools; its clients use its HTTP gateway.
"""
# The harness is found through sys.path, and has no types.
# mypy: disable-error-code="import-not-found"
from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "Tests/Interop"), str(ROOT / "Tests/Interop/conformance")]

from conformance import zkwire  # noqa: E402
from harness import closed, places, snapshot_files, trees, watchers  # noqa: E402
from harness.busy import BusyClients  # noqa: E402
from harness.certificates import Authority  # noqa: E402
from harness.ensemble import Ensemble  # noqa: E402
from harness.latches import disconnects_of_a_roll  # noqa: E402
from harness.launcher import Launcher  # noqa: E402
from harness.processor import processor_seconds  # noqa: E402
from harness.server import Server, java_command  # noqa: E402
from harness.waiting import eventually  # noqa: E402

__all__ = ["JAVA_OPTIONS", "OURS", "BusyClients", "Ensemble", "Etcd", "Launcher", "Load", "LoadFailed", "Peers", "Server", "closed",
           "built", "disconnects_of_a_roll", "eventually", "java_command", "load", "places", "processor_seconds", "secure_address",
           "snapshot_files", "trees", "watchers", "zkwire"]
OURS = ("aviary", "before")
NETTY = "org.apache.zookeeper.server.NettyServerCnxnFactory"
# What zkServer.sh and zkEnv.sh of 3.9.5 give to the JVM of a server.
JAVA_OPTIONS = ["-Xmx1000m", "-XX:+HeapDumpOnOutOfMemoryError", "-XX:OnOutOfMemoryError=kill -9 %p", "-Dcom.sun.management.jmxremote",
                "-Dcom.sun.management.jmxremote.local.only=false"]
Server.JAVA_OPTIONS = JAVA_OPTIONS


def built(name: str, source: str, *options: str) -> pathlib.Path:
    """Returns a program of this folder, compiled if its source is newer."""
    program, text = pathlib.Path(places.TOOLS) / name, ROOT / "bench" / source
    if not program.exists() or program.stat().st_mtime < text.stat().st_mtime:
        subprocess.run(["cc", "-O2", "-o", str(program), str(text), *options], check=True)
    return program


class LoadFailed(SystemExit):
    """The load generator got an error or a wrong reply, or lost a connection."""


class Load:
    """A process of the load generator. It ends with the `with` block at the latest."""

    def __init__(self, addresses: str, *arguments: object, tls: bool = False) -> None:
        program = built("zkload-tls", "zkload.c", "-DTLS", "-lssl", "-lcrypto") if tls else built("zkload", "zkload.c")
        self.command = [str(program), "--servers", addresses, *map(str, arguments)]
        self.process = subprocess.Popen(self.command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def __enter__(self) -> Load:
        """With `--signals`, waits until the load is ready for `begin`."""
        assert self.process.stdout
        if "--signals" in self.command and self.process.stdout.readline() != "ready\n":
            self.result()
        return self

    def __exit__(self, *_: object) -> None:
        with self.process:
            self.process.kill()

    def begin(self) -> None:
        self.process.send_signal(signal.SIGUSR1)

    def end(self) -> dict[str, Any]:
        self.process.send_signal(signal.SIGUSR2)
        return self.result()

    def result(self) -> dict[str, Any]:
        output, errors = self.process.communicate(timeout=600)
        if self.process.returncode:
            raise LoadFailed(f"{' '.join(self.command)}: {errors}{output}")
        result: dict[str, Any] = json.loads(output)
        return result


def load(addresses: str, pids: Sequence[int], *arguments: object, tls: bool = False) -> dict[str, Any]:
    """Runs the load generator once, and returns the JSON that it prints."""
    with Load(addresses, *arguments, "--pids", ",".join(map(str, pids)), tls=tls) as running:
        return running.result()


def secure_address(server: Server) -> str:
    return f"{server.host}:{server.config['secureClientPort']}"


class Etcd:
    """Three servers of etcd. A client is a connection to the HTTP gateway of one of them."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.ports = [(places.free_port(), places.free_port()) for _ in range(3)]
        self.processes: list[subprocess.Popen[bytes]] = []

    @staticmethod
    def program() -> pathlib.Path | None:
        """Returns the program, unpacked from Debian's package; None if there is no such package."""
        unpacked = places.TOOLS / "etcd"
        found = unpacked / "usr/bin/etcd"
        if not found.exists() and shutil.which("apt-get"):
            unpacked.mkdir(exist_ok=True)
            with contextlib.suppress(subprocess.CalledProcessError):
                subprocess.run(["apt-get", "download", "etcd-server"], cwd=unpacked, check=True, capture_output=True)
                package = next(unpacked.glob("etcd-server*.deb"))
                subprocess.run(["dpkg-deb", "-x", str(package), str(unpacked)], check=True)
        return found if found.exists() else None

    def start(self) -> Etcd:
        cluster = ",".join(f"s{i}=http://127.0.0.1:{peer}" for i, (_, peer) in enumerate(self.ports))
        for i, (client, peer) in enumerate(self.ports):
            words = {"name": f"s{i}", "data-dir": self.folder / f"s{i}", "initial-cluster": cluster, "logger": "zap", "log-level": "error",
                     "listen-client-urls": f"http://127.0.0.1:{client}", "advertise-client-urls": f"http://127.0.0.1:{client}",
                     "listen-peer-urls": f"http://127.0.0.1:{peer}", "initial-advertise-peer-urls": f"http://127.0.0.1:{peer}"}
            self.processes.append(subprocess.Popen(
                [str(Etcd.program()), *(f"--{key}={value}" for key, value in words.items())],
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True))
        eventually(lambda: self.put(0) or self.put(0), 60, "a write to etcd")
        return self

    def ask(self, number: int, path: str, body: dict[str, str], connection: http.client.HTTPConnection | None = None) -> dict[str, Any]:
        connection = connection or http.client.HTTPConnection("127.0.0.1", self.ports[number][0], timeout=2)
        connection.request("POST", f"/v3/{path}", json.dumps(body))
        answer = connection.getresponse()
        text = answer.read()
        if answer.status != 200:
            raise OSError(text)
        found: dict[str, Any] = json.loads(text)
        return found

    def put(self, number: int, connection: http.client.HTTPConnection | None = None) -> bool:
        key, value = (base64.b64encode(each).decode() for each in (b"key", b"z" * 100))
        return "header" in self.ask(number, "kv/put", {"key": key, "value": value}, connection)

    def leader(self) -> int:
        status = [self.ask(number, "maintenance/status", {}) for number in range(3)]
        return next(i for i, each in enumerate(status) if each["header"]["member_id"] == each["leader"])

    def puts(self, seconds: float) -> int:
        """Returns how many writes one client gets done, one at a time."""
        leader = self.leader()
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[leader][0], timeout=10)
        count, end = 0, time.monotonic() + seconds
        while time.monotonic() < end:
            count += self.put(leader, connection)
        connection.close()
        return count

    def kill(self) -> None:
        for each in self.processes:
            each.send_signal(signal.SIGKILL)
            each.wait()


class Floor:
    """The floor as one server, or as a leader with two followers. Its files are in `folder`, beside those of the others."""

    def __init__(self, folder: pathlib.Path, size: int, disks: int) -> None:
        folder.mkdir(parents=True)
        program = str(built("floor", "floor.c"))
        ports = [places.free_port() for _ in range(max(1, disks))]
        followers = [[program, "--follow", str(port), str(folder / f"log{port}")] for port in ports[1:]]
        first = [program, str(ports[0]), str(size), *([str(folder / "log")] if disks else []), *map(str, ports[1:])]
        self.processes = [subprocess.Popen(each) for each in [*followers, first]]
        self.address = f"127.0.0.1:{ports[0]}"
        self.pids = [each.pid for each in self.processes]
        eventually(self.listens, 30, "the floor listening")

    def listens(self) -> bool:
        port = int(self.address.rpartition(":")[2])
        return any(line.split()[1].endswith(f":{port:04X}") and line.split()[3] == "0A"
                   for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:])

    def kill(self) -> None:
        for each in self.processes:
            each.kill()
            each.wait()


class Peers:
    """Starts what a figure needs, and ends all of it."""

    def __init__(self, reference: str, before: pathlib.Path | None, config: Mapping[str, str]) -> None:
        self.kinds = ["aviary", *(["before"] if before else []), *([] if reference == "none" else [reference])]
        self.before, self.config = before, config
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="aviary-bench-", dir=os.environ.get("BENCH_FOLDER")))
        self.running: list[Any] = []
        self.number = 0

    def place(self, kind: str) -> pathlib.Path:
        self.number += 1
        return self.folder / f"{kind}-{self.number}"

    def configure(self, kind: str, servers: Sequence[Server], tls: bool) -> None:
        """Gives new servers their binary, their TLS port and the settings of the command line."""
        if tls:
            authority = Authority(self.place("certificates"))
            store = authority.pem_store(*authority.issue("server", "/CN=server"))
            for server in servers:
                server.config |= {"secureClientPort": places.free_port(), "ssl.clientAuth": "none", "ssl.keyStore.location": store,
                                  "ssl.trustStore.location": authority.certificate, "serverCnxnFactory": NETTY}
        for server in servers:
            server.config = {**server.config, **self.config}
            if kind == "before":
                server.kind, server.program = "aviary", [str(self.before)]
            server.write_files()

    def server(self, kind: str, tls: bool = False, config: dict[str, int] | None = None) -> Server:
        server = Server(kind, self.place(kind), places.free_port(), config or {})
        self.configure(kind, [server], tls)
        self.running.append(server)
        return server.start().wait_serving()

    def ensemble(self, kind: str, config: dict[str, int] | None = None, tls: bool = False) -> Ensemble:
        ensemble = Ensemble(self.place(kind), [kind] * 3, config=config)
        self.configure(kind, ensemble.servers, tls)
        self.running.append(ensemble)
        return ensemble

    def floor(self, size: int = 100, disks: int = 0) -> Floor:
        floor = Floor(self.place("floor"), size, disks)
        self.running.append(floor)
        return floor

    def etcd(self) -> Etcd | None:
        if not Etcd.program():
            return None
        etcd = Etcd(self.place("etcd"))
        self.running.append(etcd)
        return etcd.start()

    def clear(self) -> None:
        while self.running:
            self.running.pop().kill()
        for each in self.folder.iterdir():
            shutil.rmtree(each, ignore_errors=True)
