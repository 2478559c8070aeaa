"""What an anonymous client and another local user get from each default installation. The expected values are the tables of SECURITY.md."""
import dataclasses
import fnmatch
import json
import pathlib
import re
import subprocess
import sys
from collections.abc import Sequence
from typing import Any

import pytest

from harness import booted, places, secret
from harness.cluster import Namespace
from harness.exposure import CONTENT
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(400)]
# Each finding of harness/exposure.py, and its words in the table.
WORDS = {"open znodes": "znodes whose ACL allows it", "sessions": "the sessions of other clients", "metrics": "metrics and settings"}


@dataclasses.dataclass
class Running:
    """A server, as its own network and its own file system show it."""

    pid: int | str
    address: str
    folders: Sequence[object]
    # The words before a command that sees this process.
    inside: Sequence[str] = ()


def table(first: str) -> list[list[str]]:
    """Returns the rows of the table with this first column, beginning with its head."""
    [text] = re.findall(rf"^\| {first} \|.*?\n\n", (places.ROOT / "SECURITY.md").read_text(), re.M | re.S)
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in text.strip().splitlines() if not line.startswith("|-")]


def check(installation: str, servers: list[Running]) -> None:
    head, *rows = table("installation")
    [row] = [row for row in rows if installation in row[0]]
    promised = {port.removesuffix(" port"): cell for port, cell in zip(head[1:], row[1:]) if cell != "no port"}
    patterns = [pattern for row in table("file")[1:] for pattern in re.findall("`(.*?)`", row[0])]
    seen = set()
    for server in servers:
        words = ["nsenter", "--target", server.pid, "--net", "env", f"PYTHONPATH={places.INTEROP}", sys.executable, "-m", "harness.exposure",
                 server.pid, server.address, *server.folders]
        ran = subprocess.run([*server.inside, *map(str, words)], text=True, capture_output=True, timeout=120)
        assert ran.returncode == 0, ran.stderr
        found = json.loads(ran.stdout)
        # Only a leader has the quorum port.
        seen |= {(port, ", and ".join(WORDS.get(each, each) for each in got) or "nothing") for port, got in found["ports"].items()}
        assert not [path for path in found["files"] if not any(fnmatch.fnmatch(pathlib.Path(path).name, each) for each in patterns)]
        assert not [path for path, text in found["files"].items() if CONTENT.decode() in text or re.search("[0-9a-f]{48}", text)]
    assert seen == set(promised.items())


def wait_closed(addresses: list[str]) -> None:
    """The passwords from before the first start's secret stay valid until its last phase."""
    eventually(lambda: all(secret.phase(each) == "complete" for each in addresses), 200, "the secret", 0.5)


def test_launcher(aviary: Any, tmp_path: pathlib.Path) -> None:
    assert aviary("up", "--detach")[0] == 0
    servers = json.loads(aviary("status", "--json")[1])["servers"]
    wait_closed([each["client"] for each in servers])
    check("`aviary up`", [Running(each["pid"], each["client"], [tmp_path / "home"]) for each in servers])


@pytest.mark.machine
def test_ssh(machines: Any, launcher: Any, tmp_path: pathlib.Path) -> None:
    addresses = json.loads(launcher("up", write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3)), "--detach", "--json"))["connect"].split(",")
    wait_closed(addresses)
    # As release 0.4.0 has made them.
    for number in (1, 2, 3):
        (machines.state(number) / "orders").chmod(0o755)
    launcher("roll")
    check("`runtime: ssh`", [Running(machines.processes_of(number)[0], address, [machines.state(number) / "orders", tmp_path / "home"])
                             for number, address in enumerate(addresses, 1)])


def in_container(container: Any, *folders: str) -> Running:
    return Running(container.wait_ready().inspect()["State"]["Pid"], "127.0.0.1:2181", ["/data", "/datalog", "/conf", *folders])


@pytest.mark.machine
def test_image(module_engine: Any) -> None:
    check("the image", [in_container(module_engine.run(module_engine.image))])


@pytest.mark.machine
def test_compose(module_engine: Any, tmp_path: pathlib.Path) -> None:
    text = re.sub(r"\n.*build: .*", "", (places.ROOT / "compose/three-servers.yaml").read_text())
    project = module_engine.compose(text.replace("${AVIARY_IMAGE:-aviary}", module_engine.image), tmp_path).free_ports()
    project("up", "-d")
    servers = [in_container(project.container(f"zoo{number}"), "/shared") for number in (1, 2, 3)]
    wait_closed([f"127.0.0.1:{port}" for port in project.ports.values()])
    check("`compose/three-servers.yaml`", servers)


def test_chart(cluster: Namespace) -> None:
    cluster.helm({"replicaCount": 3})
    cluster.wait_members(3)
    cluster.wait_secret(phases=("complete",))
    pids = cluster.run("sh", "-c", f"for pid in $(pgrep -f '^aviary entrypoint'); do grep -qF .{cluster.namespace}.svc /proc/$pid/root/etc/hosts "
                       "&& echo $pid; done; true").split()
    assert len(pids) == 3
    check("the chart", [Running(pid, "127.0.0.1:2181", ["/bitnami/zookeeper", "/conf"], cluster.inside) for pid in pids])


TARBALL = """mkdir /opt/a; tar -C /opt/a -xf /artefacts/aviary-*.tar.gz --strip-components=1; cd /opt/a/share/aviary
cp conf/zoo_sample.cfg conf/zoo.cfg; install -d /var/lib/zookeeper; bin/zkServer.sh start >/dev/null 2>&1"""


@pytest.mark.machine
@pytest.mark.parametrize(("name", "script", "folders"), [("the Debian package", "dpkg -i /artefacts/aviary_*.deb", ["/etc/zookeeper"]),
                                                         ("the tarball", TARBALL, ["/opt/a/share/aviary/logs"])], ids=["deb", "tarball"])
def test_package(release: pathlib.Path, name: str, script: str, folders: list[str]) -> None:
    with booted.Machine({"/artefacts": release}) as machine:
        machine(script)
        machine.until("timeout 5 bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf srvr >&3; cat <&3' | grep Mode")
        found = subprocess.run(["pgrep", "--ns", str(machine.init), "--nslist", "pid", "-x", "aviary"], text=True, capture_output=True)
        check(name, [Running(int(found.stdout), "127.0.0.1:2181", ["/var/lib/zookeeper", *folders])])
