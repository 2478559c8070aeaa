"""Curator replaces its connect string by the addresses in /zookeeper/config. With default settings it must survive restarts."""
import json
import os
import re
import subprocess

import pytest

from harness import partners, places
from harness.closed import application

pytestmark = [pytest.mark.ours, pytest.mark.budget(400)]
COMPOSE = places.ROOT / "compose"
CONFIG = "/zookeeper/config"
JARS = ":".join([f"{places.TOOLS}/zookeeper-3.9.5/*", *(f"/usr/share/java/{name}.jar" for name in ("curator-client", "curator-framework", "guava"))])


@pytest.fixture(scope="module")
def classes(tmp_path_factory):
    folder = tmp_path_factory.mktemp("classes")
    subprocess.run(["javac", "-proc:none", "-d", folder, "-cp", JARS, places.INTEROP / "harness/programs/CuratorRestarts.java"], check=True)
    return folder


@pytest.fixture
def survive(classes):
    """survive(addresses, restart, tls) writes before and after two rounds of restarts, and returns Curator's last connect string."""
    def run(addresses, restart, tls=None, inside=()):
        keys = ["client.secure=true", "clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
                f"ssl.keyStore.location={tls}/client.pem", f"ssl.trustStore.location={tls}/ca.pem"] if tls else []
        curator = partners.Program(*inside, "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dlog4j2.level=OFF",
                                   *(f"-Dzookeeper.{key}" for key in keys), "-cp", f"{classes}:{JARS}", "CuratorRestarts", addresses)
        try:
            for rounds in range(3):
                if rounds:
                    restart()
                result, dialed = curator.ask(f"/after-{rounds}").split()
                assert result == "written", f"after {rounds} rounds Curator dials {dialed}"
            return dialed
        finally:
            curator.end()
    return run


@pytest.fixture
def launch(aviary):
    def run(*words):
        code, output, errors = aviary(*map(str, words), seconds=180)
        assert code == 0, output + errors
        return output
    return run


@pytest.fixture
def tls(tmp_path):
    subprocess.run([COMPOSE / "certificates.sh", tmp_path / "tls"], check=True)
    (tmp_path / "tls").chmod(0o755)
    return tmp_path / "tls"


def watched(client):
    data, stat = client.get(CONFIG, watch=lambda event: None)
    assert stat.dataLength == len(data)
    return data


@pytest.mark.parametrize("value", ["auto", "never"])
def test_only_a_read_with_a_watch_loses_the_addresses(launch, kazoo, tmp_path, value):
    spec = tmp_path / "spec.yaml"
    spec.write_text(f"config: {{aviary.advertiseAddresses: {value}}}\nservers: 3\n")
    client = kazoo(json.loads(launch("up", spec, "--detach", "--json"))["connect"])
    stored = client.get(CONFIG)[0]
    assert stored.count(b";") == 3
    assert watched(client) == (stored if value == "auto" else re.sub(rb";.*", b"", stored))
    assert stored.decode() in launch("cli", "config", "-w")


@pytest.mark.machine
@pytest.mark.parametrize("value, count", [("auto", 0), ("always", 3)])
def test_loopback_addresses_are_for_local_clients(module_engine, launch, kazoo, tmp_path, value, count):
    """The gateway of the engine's network is an address of this machine, but no loopback address."""
    own = json.loads(module_engine("network", "inspect", module_engine.network()))[0]["IPAM"]["Config"][0]["Gateway"]
    spec = tmp_path / "spec.yaml"
    spec.write_text(f"listen: 0.0.0.0\nconfig: {{aviary.advertiseAddresses: {value}}}\nservers: 3\n")
    addresses = json.loads(launch("up", spec, "--detach", "--json"))["connect"]
    assert watched(kazoo(addresses)).count(b";") == 3
    assert watched(kazoo(addresses.replace("localhost", own))).count(b";") == count


def test_curator_learns_the_names_of_a_secure_ensemble(launch, survive, tmp_path):
    addresses = json.loads(launch("up", "--secure", "--listen", "0.0.0.0", "--detach", "--json"))["connect"].split(",")
    application(launch, tmp_path / "orders")
    assert survive(addresses[0], lambda: launch("roll"), tmp_path / "orders").split(",") == addresses


def test_curator_stays_at_the_tls_ports_of_the_secured_spec(launch, survive, tls, tmp_path):
    text = (places.ROOT / "conf/secured.yaml").read_text().replace("/etc/zookeeper/trust.pem", f"{tls}/ca.pem")
    ports = [places.free_port() for _ in range(3)]
    text = text.replace("servers: 3", f"servers: {json.dumps([{'id': at + 1, 'ports': {'secureClient': port}} for at, port in enumerate(ports)])}")
    spec = tmp_path / "secured.yaml"
    spec.write_text(re.sub(r"/etc/zookeeper/\w+\.p12", f"{tls}/server.pem", text))
    launch("up", spec, "--detach")
    addresses = ",".join(f"localhost:{port}" for port in ports)
    assert survive(addresses, lambda: launch("roll"), tls) == addresses


@pytest.mark.machine
def test_curator_stays_at_the_ports_of_the_docker_runtime(module_engine, launch, survive, kazoo, tmp_path):
    servers = [{"id": number, "ports": {"client": places.free_port()}} for number in (1, 2, 3)]
    spec = tmp_path / "spec.yaml"
    spec.write_text(f"ensemble: c{os.getpid()}\nruntime: docker\ndocker: {{image: {module_engine.image}}}\nservers: {json.dumps(servers)}\n")
    addresses = json.loads(launch("up", spec, "--detach", "--json"))["connect"]
    assert survive(addresses, lambda: launch("roll")) == addresses
    # The spec overrides the default of the runtime.
    spec.write_text(spec.read_text() + "config: {aviary.advertiseAddresses: always}\n")
    launch("apply", spec)
    assert watched(kazoo(addresses)).count(b";") == 3


@pytest.mark.machine
@pytest.mark.parametrize("name", ["rendered", "three-servers", "secured"])
def test_curator_stays_at_the_ports_of_a_compose_file(module_engine, launch, survive, tls, tmp_path, name):
    text = launch("render", "compose") if name == "rendered" else (COMPOSE / f"{name}.yaml").read_text()
    text = re.sub(r"image: .*(\n +build: .*)?", f"image: {module_engine.image}", text).replace("${TLS_DIRECTORY:-./tls}", str(tls))
    ports = [places.free_port() for _ in range(3)]
    unused = iter(ports)
    project = module_engine.compose(re.sub(r'\d+(?=:2[12]81"\])', lambda _: str(next(unused)), text), tmp_path)

    def compose(*words):
        project(*words)
        for number in (1, 2, 3):
            project.container(f"zoo{number}").wait_ready()
    try:
        compose("up", "-d")
        addresses = ",".join(f"localhost:{port}" for port in ports)
        assert survive(addresses, lambda: compose("restart"), tls if name == "secured" else None) == addresses
    finally:
        module_engine.tidy()


@pytest.mark.budget(900)
def test_curator_stays_at_the_service_of_the_chart(cluster, survive):
    def roll():
        cluster.kubectl("rollout", "restart", "statefulset", cluster.name)
        cluster.wait_ready(3)
    cluster.helm({"replicaCount": 3})
    cluster.wait_members(3)
    service = f"{cluster.name}.{cluster.namespace}:2181"
    assert survive(service, roll, inside=cluster.inside) == service


def test_all_forms_with_forwarded_ports_advertise_no_addresses(launch):
    """A server alone has no members, and the clients of secured.yaml come with TLS."""
    texts = [file.read_text() for file in COMPOSE.glob("*.yaml") if file.stem not in ("one-server", "secured")]
    for text in [*texts, launch("render", "compose"), launch("render", "kubernetes")]:
        assert re.search(r"ZOO_CFG_aviary_advertiseAddresses\b.*never", text), text
