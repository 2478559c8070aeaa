"""An ensemble of containers that has grown stays one ensemble when its first servers lose their volumes.

The entrypoint runs as plain processes on simulated hosts, with the environment of a StatefulSet that has a fixed list of servers.
"""
import base64
import hashlib
import os
import pathlib
import shutil
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator

import pytest

from harness import places
from harness.hosts import Hosts, NoHosts
from harness.manifests import render
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(150)]
DIGEST = "super:" + base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()
COUNT = "ZOO_CFG_aviary_serverCount"
# The variables that a server lacks. Aviary 0.1.0 rendered no count, and compose has no service for all servers.
FORMS = {"counted": [], "released": [COUNT], "compose": [COUNT, "KUBERNETES_SERVICE_HOST"]}


class Pods:
    """The pods zk-0, zk-1 and so on. A file of hosts stands for the DNS of the cluster."""

    def __init__(self, folder: pathlib.Path, hosts: Hosts, first: int, form: str) -> None:
        self.folder, self.hosts, self.first, self.form = folder, hosts, first, form
        self.running: dict[int, subprocess.Popen] = {}
        # The pods that have moved to another host.
        self.hosts_of: dict[int, int] = {}
        (folder / "credential").write_text("super:secret\n")
        (folder / "nsswitch.conf").write_text("hosts: files\n")
        (folder / "host.conf").write_text("multi on\n")
        self.scale(first)

    def address(self, ordinal: int) -> str:
        return self.hosts.address(self.hosts_of.get(ordinal, ordinal + 1))

    def scale(self, count: int) -> None:
        self.count = count
        lines = [f"{self.address(each)} {name}\n" for each in range(count) for name in (f"zk-{each}.zk-servers", "zk-servers")]
        (self.folder / "hosts").write_text("127.0.0.1 localhost\n" + "".join(lines))

    def environment(self, ordinal: int) -> dict[str, str]:
        servers = " ".join(f"server.{each + 1}=zk-{each}.zk-servers:2888:3888;2181" for each in range(self.first))
        return {"ZOO_SERVERS": servers, "AVIARY_JOIN": f"zk-{ordinal}.zk-servers:2888:3888;2181", COUNT: str(self.count),
                "ZOO_CFG_reconfigEnabled": "true", "ZOO_STANDALONE_ENABLED": "false", "ZOO_TICK_TIME": "500", "ZOO_INIT_LIMIT": "10",
                "ZOO_SYNC_LIMIT": "5", "ZOO_CFG_DigestAuthenticationProvider_superDigest": DIGEST}

    def command(self, ordinal: int, *words: object) -> list[str]:
        mounts = "".join(f"mount --bind {self.folder / name} /etc/{name} && " for name in ("hosts", "nsswitch.conf", "host.conf"))
        return ["ip", "netns", "exec", self.hosts.all[self.hosts_of.get(ordinal, ordinal + 1)], "unshare", "--mount", "--uts", "sh", "-c",
                f'{mounts}hostname zk-{ordinal} && exec "$0" "$@"', str(places.aviary_binary()), *map(str, words)]

    def start(self, ordinals: Iterable[int]) -> None:
        for ordinal in ordinals:
            volume = str(self.folder / f"volume{ordinal}")
            variables = {**self.environment(ordinal), "KUBERNETES_SERVICE_HOST": "none",
                         "PATH": os.environ["PATH"], "ZOO_DATA_DIR": volume, "ZOO_DATA_LOG_DIR": volume}
            variables = {name: value for name, value in variables.items() if name not in FORMS[self.form]}
            with open(self.folder / f"log{ordinal}", "a") as log:
                self.running[ordinal] = subprocess.Popen(self.command(ordinal, "entrypoint"), env=variables, stdout=log, stderr=log)

    def stop(self, ordinals: Iterable[int]) -> None:
        stopped = [self.running.pop(ordinal) for ordinal in list(ordinals)]
        for process in stopped:
            process.kill()
        for process in stopped:
            process.wait(30)

    def wipe(self, ordinals: Iterable[int]) -> None:
        for ordinal in ordinals:
            shutil.rmtree(self.folder / f"volume{ordinal}")
            (self.folder / f"log{ordinal}").unlink()

    def log(self, ordinal: int) -> str:
        return (self.folder / f"log{ordinal}").read_text()

    def cli(self, ordinal: int, *words: str) -> str:
        return subprocess.run([places.aviary_binary(), "cli", "-server", self.address(ordinal), *words], text=True, capture_output=True,
                              timeout=60).stdout

    def wait_ready(self, ordinals: Iterable[int]) -> None:
        for ordinal in ordinals:
            ask = [places.aviary_binary(), "health", "--server", f"{self.address(ordinal)}:2181"]
            eventually(lambda ask=ask: subprocess.run(ask, capture_output=True).returncode == 0, 60, f"zk-{ordinal} ready", every=0.2)

    def grow(self, count: int) -> None:
        """Founds the ensemble, creates /precious, and grows it."""
        self.start(range(self.first))
        self.wait_ready(range(self.first))
        self.cli(0, "create", "/precious", "kept")
        self.scale(count)
        self.start(range(self.first, count))
        self.wait_ready(range(count))
        ports = "{client: 2181, quorum: 2888, election: 3888}"
        servers = "".join(f"  - {{id: {each + 1}, host: zk-{each}.zk-servers, ports: {ports}}}\n" for each in range(count))
        (self.folder / "wanted.yaml").write_text(f"ensemble: zk\nruntime: external\nservers:\n{servers}")
        ran = subprocess.run(self.command(0, "apply", self.folder / "wanted.yaml", "--credential", self.folder / "credential"),
                             env=dict(os.environ, AVIARY_HOME=str(self.folder / "home")), text=True, capture_output=True, timeout=90)
        assert ran.returncode == 0, ran.stdout + ran.stderr

    def assert_one_ensemble(self) -> None:
        self.wait_ready(self.running)
        assert [self.cli(ordinal, "get", "/precious") for ordinal in self.running] == ["kept\n"] * len(self.running)
        assert not any("has split in two" in self.log(ordinal) for ordinal in self.running)


@pytest.fixture
def pods(tmp_path: pathlib.Path) -> Iterator[Callable[[int, int, str], Pods]]:
    """pods(first, count, form) returns an ensemble that has grown from `first` servers to `count`."""
    made: list[Pods] = []

    def make(first: int, count: int, form: str) -> Pods:
        try:
            hosts = Hosts(tmp_path, count)
        except NoHosts as error:
            pytest.skip(str(error))
        made.append(Pods(tmp_path, hosts, first, form))
        made[0].grow(count)
        return made[0]
    yield make
    for each in made:
        each.stop(each.running)
        each.hosts.close()
        for log in sorted(tmp_path.glob("log*")):
            print(f"--- {log.name}\n{log.read_text()[-2500:]}")


def test_observers_count_for_a_new_ensemble(make_ensemble: Callable) -> None:
    assert f'{COUNT}: "3"' in render("compose")
    make_ensemble(4, observers=(4,), config={"aviary.serverCount": 4}).start().wait_ready()


@pytest.mark.parametrize(("first", "count", "form"), [(1, 3, "counted"), (3, 5, "counted"), (1, 3, "compose"), (3, 5, "compose")])
def test_first_servers_with_lost_volumes_join_again(pods: Callable[..., Pods], first: int, count: int, form: str) -> None:
    grown = pods(first, count, form)
    lost = range(count // 2)
    grown.stop(lost)
    grown.wipe(lost)
    grown.wait_ready(grown.running)
    grown.start(lost)
    grown.assert_one_ensemble()


@pytest.mark.parametrize(("first", "count", "form"), [(1, 3, "counted"), (1, 3, "released"), (3, 5, "released")])
def test_silence_of_the_others_founds_no_ensemble(pods: Callable[..., Pods], first: int, count: int, form: str) -> None:
    grown = pods(first, count, form)
    lost = range(count // 2)
    grown.stop(range(count))
    grown.wipe(lost)
    grown.start(lost)
    eventually(lambda: all(f"only when {count} servers run" in grown.log(each) for each in lost), 30, "the reason for the wait")
    # Nothing must happen, so there is nothing to wait for. This is longer than every patience of an empty server.
    time.sleep(6)
    assert not any("LEADING" in grown.log(each) for each in lost)
    grown.start(range(count // 2, count))
    grown.assert_one_ensemble()


def test_both_halves_of_a_split_ensemble_log_an_error(pods: Callable[..., Pods]) -> None:
    grown = pods(1, 3, "compose")
    grown.stop(range(3))
    grown.wipe([0])
    grown.start([0])
    grown.wait_ready([0])
    grown.start([1, 2])

    def complains(*ordinals: int) -> bool:
        return any("ERROR" in line and "has split in two" in line for each in ordinals for line in grown.log(each).splitlines())
    eventually(lambda: complains(0) and complains(1, 2), 90, "the errors", every=0.2)
    # The remedy of the message.
    grown.stop([0])
    grown.wipe([0])
    grown.start([0])
    grown.wait_ready([0])
    assert grown.cli(0, "get", "/precious") == "kept\n"


def test_member_is_reached_at_a_new_address_that_dns_does_not_know(tmp_path: pathlib.Path) -> None:
    """zk-2 comes back with another address, and the ensemble needs it. DNS keeps the old address."""
    try:
        hosts = Hosts(tmp_path, 4)
    except NoHosts as error:
        pytest.skip(str(error))
    moving = Pods(tmp_path, hosts, 3, "counted")
    try:
        moving.start(range(3))
        moving.wait_ready(range(3))
        moving.stop([2])
        moving.wait_ready([0, 1])
        moving.hosts_of[2] = 4
        moving.start([2])
        moving.wait_ready([2])
        moving.stop([1])
        moving.wait_ready([0, 2])
        moving.cli(0, "create", "/moved", "reached")
        assert moving.cli(2, "get", "/moved") == "reached\n"
        assert f"has called from {moving.address(2)}" in moving.log(0)
    finally:
        moving.stop(moving.running)
        hosts.close()
