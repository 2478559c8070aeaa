"""`aviary clean` on a disk without a free byte: in each runtime, in the image, and with a zoo.cfg."""
# ruff: noqa: F811
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
from collections.abc import Callable

import pytest
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

from harness import engine as engines, places
from harness.advice import advised
from harness.hosts import Hosts
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.limited import small_disk
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]
CONFIG = "snapCount: 10, autopurge.purgeInterval: 0"
VALUE = b"x" * 200_000


def fill(folder: pathlib.Path) -> None:
    subprocess.run(f"cat /dev/zero >>{folder}/filler 2>/dev/null", shell=True)
    assert shutil.disk_usage(folder).free == 0


def overflow(kazoo: Callable, addresses: str, disk: pathlib.Path) -> int:
    """Makes some history, fills the disk, and writes until the server fails. Returns the last acknowledged version of /orders."""
    client = kazoo(addresses)
    client.create("/orders")
    for _ in range(60):
        version = client.set("/orders", VALUE).version
    with contextlib.suppress(KazooException, KazooTimeoutError):
        for _ in range(200):
            fill(disk)
            version = client.set_async("/orders", VALUE).get(timeout=5).version
    client.stop()
    fill(disk)
    return version


def require_data(kazoo: Callable, addresses: str, version: int) -> None:
    client = kazoo(addresses)
    data, stat = client.get("/orders")
    assert data == VALUE and stat.version >= version
    client.create("/afterwards", VALUE)
    client.stop()


def cure(aviary: Launcher, kazoo: Callable, disk: pathlib.Path) -> None:
    """Lets the only server die of its full disk, and types what `status` advises."""
    addresses, pid = aviary.addresses(), aviary.servers()[1]["pid"]
    version = overflow(kazoo, addresses, disk)
    # A container engine starts the server again and again.
    eventually(lambda: aviary.servers()[1]["pid"] != pid, 60, "the end of the server")
    fill(disk)
    words = advised(aviary("status")[2], "clean")
    assert any(each["remedy"].startswith("aviary clean 1 -e") for each in json.loads(aviary("doctor", "--json")[1]))
    assert "old files" in aviary.do(*words)
    aviary.do("wait")
    require_data(kazoo, addresses, version)


def test_a_full_disk_with_the_launchers_folder(aviary: Launcher, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    (tmp_path / "home").mkdir()
    (tmp_path / "orders.yaml").write_text(f"servers: 1\nports: {places.free_port()}\nconfig: {{{CONFIG}}}\n")
    with small_disk(tmp_path / "home", 64):
        try:
            aviary.do("up", tmp_path / "orders.yaml", "--detach")
            cure(aviary, kazoo, tmp_path / "home")
        finally:
            aviary("down", "orders", "--purge", "--no-undo")


def test_folders_that_were_set_aside_are_named_and_stay(aviary: Launcher, tmp_path: pathlib.Path) -> None:
    (disk := tmp_path / "disk").mkdir()
    (tmp_path / "orders.yaml").write_text(f"ports: {places.free_port()}\nservers: [{{id: 1, dataDir: {disk}}}]\n")
    with small_disk(disk, 32):
        try:
            aviary.do("up", tmp_path / "orders.yaml", "--detach")
            aviary.do("kill", 1)
            folders = [disk / name for name in ("before-restore-1", "version-2/differing-1", "version-2/diverged-1")]
            for folder in folders:
                folder.mkdir()
                (folder / "log.1").write_bytes(bytes(2 << 20))
            fill(disk)
            code, out, err = aviary("clean")
            assert code == 1 and all(f"{folder}  2048 KiB" in out and (folder / "log.1").exists() for folder in folders), out + err
            (disk / "filler").unlink()
            assert "started" in aviary.do(*advised(err, "clean"))
        finally:
            aviary("down", "orders", "--purge", "--no-undo")


def test_a_full_disk_of_a_zoo_cfg(aviary: Launcher, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    (disk := tmp_path / "disk").mkdir()
    port, config = places.free_port(), tmp_path / "zoo.cfg"
    config.write_text(f"dataDir={disk}\nclientPort={port}\nsnapCount=10\nadmin.enableServer=false\n")
    with small_disk(disk, 64), contextlib.ExitStack() as stack:
        def start() -> subprocess.Popen:
            with open(tmp_path / "log", "w") as log:
                server = stack.enter_context(subprocess.Popen([places.aviary_binary(), "server", config], stdout=log, stderr=log))
            stack.callback(server.kill)
            return server
        server = start()
        version = overflow(kazoo, f"127.0.0.1:{port}", disk)
        assert server.wait(60) == 10
        log = (tmp_path / "log").read_text().split(" ERROR ")[-1]
        aviary.do(*advised(log.replace("ZOO_CFG)", str(config)), "clean", 1))
        start()
        require_data(kazoo, f"127.0.0.1:{port}", version)


def test_a_full_disk_of_a_host(aviary: Launcher, machines: Hosts, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    """The disk also has the program, the record and the log of the server."""
    machines.restart_with(1, f"mount -t tmpfs -o size={os.path.getsize(places.aviary_binary()) + (64 << 20)} none /var/lib/aviary")
    aviary.do("up", write_spec(machines, tmp_path / "orders.yaml", (1,), CONFIG), "--detach")
    cure(aviary, kazoo, pathlib.Path(f"/proc/{machines.processes[1].pid}/root/var/lib/aviary"))


@pytest.mark.machine
def test_a_full_disk_of_the_docker_runtime(aviary: Launcher, module_engine: engines.Engine, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    name = f"t{os.getpid()}"
    aviary.environment |= {key: os.environ[key] for key in ("DOCKER_HOST", "PATH") if key in os.environ}
    (tmp_path / "home").mkdir()
    (tmp_path / "spec.yaml").write_text(f"ensemble: {name}\nruntime: docker\ndocker: {{image: {module_engine.image}}}\nconfig: {{{CONFIG}}}\n"
                                        f"servers: [{{id: 1, ports: {{client: {places.free_port()}}}}}]\n")
    with small_disk(tmp_path / "home", 64):
        try:
            aviary.do("up", tmp_path / "spec.yaml", "--detach")
            cure(aviary, kazoo, tmp_path / "home")
        finally:
            aviary("down", name, "--purge", "--no-undo")


@pytest.mark.machine
def test_a_full_volume_of_the_image(module_engine: engines.Engine, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    engine, disk, port = module_engine, tmp_path / "disk", places.free_port()
    disk.mkdir()
    with small_disk(disk, 64):
        try:
            server = engine.run("--user", "0", "-v", f"{disk}/data:/data", "-v", f"{disk}/datalog:/datalog", "-p", f"127.0.0.1:{port}:2181", "-e",
                                "ZOO_CFG_EXTRA=snapCount=10", "-e", "ZOO_AUTOPURGE_PURGEINTERVAL=0", engine.image).wait_ready()
            assert "deleted nothing" in server.exec("aviary", "clean")
            version = overflow(kazoo, f"127.0.0.1:{port}", disk)
            assert server.ended() == 10 and "aviary clean" in server.log
            fill(disk)
            assert "old files" in engine("run", "--rm", "--volumes-from", server.id, engine.image, "aviary", "clean")
            engine("start", server.id)
            server.wait_ready()
            require_data(kazoo, f"127.0.0.1:{port}", version)
        finally:
            engine.tidy()
