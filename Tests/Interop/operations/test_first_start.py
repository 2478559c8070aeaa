"""Empty servers from the image's entrypoint, `render systemd` and `generate` wait for all voters, and say how to begin without one.

The servers are plain processes. test_image.py has compose files whose servers depend on each other.
"""
import os
import pathlib
import re
import shutil
import subprocess
from collections.abc import Callable, Iterator

import pytest

from harness import clients, places
from harness.advice import advised
from harness.launcher import Launcher
from harness.manifests import units
from harness.manifests import variables as variables_of
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]
WAIT = "servers 1, 2 have no data, and a new, empty history waits for server 3"


class Servers:
    """Three servers, as one of the forms configures them. Each has all its files in a folder of its own."""

    def __init__(self, folder: pathlib.Path, form: str) -> None:
        self.folder, self.form, self.aviary = folder, form, Launcher(folder)
        self.ports = {each: [places.free_port() for _ in range(3)] for each in (1, 2, 3)}
        self.running: dict[int, subprocess.Popen] = {}
        self.spec = folder / "orders.yaml"
        self.spec.write_text("config: {admin.enableServer: false}\nservers:\n" + "".join(
            f"  - {{id: {each}, ports: {{client: {client}, quorum: {quorum}, election: {election}}}}}\n"
            for each, (client, quorum, election) in self.ports.items()))

    def home(self, number: int) -> pathlib.Path:
        return self.folder / "state" / (f"orders-{number}" if self.form == "systemd" else str(number))

    def deploy(self, number: int) -> tuple[list, dict[str, str]]:
        """Writes the files of a server, and returns its arguments and variables."""
        home = self.home(number)
        if self.form == "generate":
            self.aviary.do("generate", self.spec, "--out", home.parent)
            return ["server", home / "zoo.cfg"], {}
        if self.form == "systemd":
            return ["entrypoint"], variables_of(units(self.spec, "--out", self.folder / "units")[number - 1], home.parent)
        members = [f"server.{each}=127.0.0.1:{quorum}:{election};{client}" for each, (client, quorum, election) in self.ports.items()]
        variables = {"ZOO_MY_ID": str(number), "ZOO_CONF_DIR": str(home), "ZOO_DATA_DIR": f"{home}/data", "ZOO_DATA_LOG_DIR": f"{home}/data"}
        if self.form == "variables":
            return ["entrypoint"], variables | {"ZOO_SERVERS": " ".join(members), "ZOO_ADMINSERVER_ENABLED": "false"}
        home.mkdir(parents=True, exist_ok=True)
        (home / "zoo.cfg").write_text("\n".join([f"dataDir={home}/data", "initLimit=10", "syncLimit=5", "admin.enableServer=false", *members, ""]))
        return ["entrypoint"], variables

    def start(self, *numbers: int) -> None:
        for number in numbers:
            words, variables = self.deploy(number)
            with open(self.folder / f"log{number}", "w") as log:
                self.running[number] = subprocess.Popen([places.aviary_binary(), *words], env=os.environ | variables, stdout=log, stderr=log)

    def kill(self) -> None:
        while self.running:
            _, process = self.running.popitem()
            process.kill()
            process.wait()

    def log(self, number: int) -> str:
        return (self.folder / f"log{number}").read_text()

    def address(self, number: int) -> str:
        return f"127.0.0.1:{self.ports[number][0]}"

    def is_ready(self, number: int) -> bool:
        return self.aviary("health", "--ready", "--server", self.address(number))[0] == 0

    def wait_ready(self) -> None:
        eventually(lambda: all(map(self.is_ready, self.running)), 60, "the service of all running servers", every=0.3)

    def create(self, number: int, path: str) -> set[str]:
        """Creates a znode, and returns the names of all."""
        client = clients.kazoo(self.address(number))
        try:
            client.create(path)
            return set(client.get_children("/")) - {"zookeeper"}
        finally:
            clients.let_go(client)


@pytest.fixture
def servers(tmp_path: pathlib.Path) -> Iterator[Callable[[str], Servers]]:
    made: list[Servers] = []

    def make(form: str) -> Servers:
        made.append(Servers(tmp_path, form))
        return made[0]
    yield make
    for each in made:
        each.kill()
    for log in sorted(tmp_path.glob("log?")):
        print(f"--- {log.name}\n{log.read_text()[-2500:]}")


@pytest.mark.parametrize("form", ["variables", "mounted", "systemd", "generate"])
def test_two_lost_disks_begin_no_second_history(servers: Callable[[str], Servers], form: str) -> None:
    three = servers(form)
    three.start(1, 2, 3)
    three.wait_ready()
    three.create(3, "/before")
    three.kill()
    for number in (1, 2):
        shutil.rmtree(three.home(number))
    three.start(1, 2)
    eventually(lambda: WAIT in three.log(1) and WAIT in three.log(2), 60, "the reason for the wait")
    assert not three.is_ready(1) and not three.is_ready(2)
    three.start(3)
    eventually(lambda: "--accept-empty" in three.log(3), 60, "the advice of the server with data")
    three.aviary.do(*advised(three.log(3), "recover"))
    three.wait_ready()
    assert three.create(1, "/after") == {"before", "after"}


def test_the_advised_command_begins_without_the_missing_server(servers: Callable[[str], Servers]) -> None:
    three = servers("generate")
    three.start(1, 2)
    eventually(lambda: WAIT in three.log(1), 60, "the reason for the wait")
    code, _, said = three.aviary("status", f"{three.address(1)},{three.address(2)}")
    assert code != 0 and WAIT in said and advised(said, "recover") == advised(three.log(1), "recover")
    three.aviary.do(*advised(said, "recover"))
    three.wait_ready()
    three.create(2, "/first")
    three.start(3)
    three.wait_ready()
    assert three.create(3, "/second") == {"first", "second"}


def test_a_start_that_waits_for_the_status_of_a_majority_goes_on(servers: Callable[[str], Servers]) -> None:
    three = servers("generate")
    three.start(1, 2)

    def status() -> str:
        code, out, _ = three.aviary("zkServer.sh", "status", three.home(1) / "zoo.cfg")
        return out if code == 0 else ""
    assert "Mode: forming" in eventually(status, 60, "the status", every=0.3) and not three.is_ready(1)
    three.start(3)
    three.wait_ready()
    assert re.search("Mode: (leader|follower)", status())
