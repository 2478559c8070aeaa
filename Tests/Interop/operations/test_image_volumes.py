"""A changed `image:` line, with each kind of volume, there and back.

The other images are stand-ins: Apache's jars, with the folders, the user and the VOLUME lines of the real ones.
"""
import json
import re
import shlex
import subprocess

import pytest

from harness import apache_image, clients, places
from harness import engine as engines
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.machine, pytest.mark.budget(300)]

COMPOSE = places.TOOLS / "docker-compose/bin/docker-compose"
# The folders of the data and of the log, the user, and whether they are volumes.
IMAGES = {
    "official": ("/data", "/datalog", "1000", True),
    "bitnami": ("/bitnami/zookeeper/data", "/bitnami/zookeeper/data", "1001", False),
    "confluent": ("/var/lib/zookeeper/data", "/var/lib/zookeeper/log", "1000", True),
}
DATA, LOG = IMAGES["confluent"][:2]
# The image, its volumes, and the user that the refusal leads to. ./NAME is a folder of root, for which the old service ran as root.
CELLS = [
    ("official", "", None), ("official", "/data /datalog", None), ("official", "one:/data", None), ("official", "two:/datalog", None),
    ("official", "one:/data two:/datalog", None), ("official", "./one:/data ./two:/datalog", "root"),
    ("bitnami", "/bitnami", "1001"), ("bitnami", "one:/bitnami", "1001"), ("bitnami", "one:/bitnami/zookeeper/data", "1001"),
    ("bitnami", "./one:/bitnami/zookeeper", "root"),
    ("confluent", "", None), ("confluent", f"{DATA} {LOG}", None), ("confluent", f"one:{DATA}", None), ("confluent", "one:/var/lib/zookeeper", None),
    ("confluent", f"one:{DATA} two:{LOG}", None), ("confluent", f"./one:{DATA} ./two:{LOG}", "root"),
]


@pytest.fixture(scope="module")
def engine(module_engine, tmp_path_factory):
    if not COMPOSE.exists():
        pytest.skip("there is no compose of version 2 or later")
    module_engine.compose_words = [str(COMPOSE)]
    base = apache_image.build(module_engine, tmp_path_factory.mktemp("apache"), f"{engines.MARK}-apache", has_volume=False)
    files = {"ours-confluent": (places.ROOT / "docker/Dockerfile.confluent").read_text().replace("=aviary", f"={module_engine.image}")}
    for name, (data, log, user, are_volumes) in IMAGES.items():
        files[name] = (
            f"FROM {base}\nUSER 0\nRUN echo root:x:0:0::/: >/etc/passwd && mkdir -p {data} {log} && chown {user} {data} {log} && "
            "sed -i /myid/d /start.sh && "
            f"printf 'dataDir={data}\\ndataLogDir={log}\\nclientPort=2181\\nadmin.enableServer=false\\n' >/conf/zoo.cfg\nUSER {user}\n"
            + (f"VOLUME {data} {log}\n" if are_volumes else ""))
    # What ZOO_DATA_LOG_DIR=/data makes of the official image.
    files["official-beside"] = files["official"].replace("dataLogDir=/datalog", "dataLogDir=/data")
    for name, text in files.items():
        subprocess.run([module_engine.client, "build", "-q", "-t", f"{engines.MARK}-{name}", "-"], input=text, text=True, check=True)
    yield module_engine
    module_engine("rmi", "-f", *(f"{engines.MARK}-{name}" for name in files), base, check=False)


@pytest.fixture
def up(engine, tmp_path):
    project = engine.compose("", tmp_path)

    def start(image, volumes, **keys):
        service = {"image": image, "volumes": volumes.split(), "network_mode": "bridge", **keys}
        project.text = json.dumps({"services": {"zoo": service}, "volumes": {"one": {}, "two": {}}})
        project("up", "-d")
        return engines.Container(engine, project("ps", "-aq", "zoo"))
    yield start
    engine.tidy()


def add(container, name):
    """Creates a znode, and returns the names of all."""
    client = eventually(lambda: clients.kazoo(f"{container.addresses[0]}:2181"), 60, "a session")
    try:
        client.create(f"/{name}")
        return set(client.get_children("/")) - {"zookeeper"}
    finally:
        clients.let_go(client)


@pytest.mark.parametrize("image, volumes, cure", CELLS)
def test_the_data_stays_or_the_server_stops_with_the_cure(engine, up, image, volumes, cure):
    old, ours = f"{engines.MARK}-{image}", f"{engines.MARK}-ours-confluent" if image == "confluent" else engine.image
    keys = {"environment": {"ZOOKEEPER_CLIENT_PORT": "2181"}} if image == "confluent" else {}
    cured = keys | ({"user": cure} if cure else {})
    add(up(old, volumes, **cured), "before")
    server = up(ours, volumes, **keys)
    if cure:
        assert server.ended() == 1 and f"user: {cure}" in server.log
        server = up(ours, volumes, **cured)
    assert add(server, "between") == {"before", "between"}
    assert add(up(old, volumes, **cured), "after") == {"before", "between", "after"}


def test_the_usual_image_refuses_the_half_of_confluents_data(engine, up):
    keys = {"environment": {"ZOOKEEPER_CLIENT_PORT": "2181"}}
    old = up(f"{engines.MARK}-confluent", f"one:{DATA}", **keys)
    add(old, "before")
    [log] = [each["Name"] for each in old.inspect()["Mounts"] if each["Destination"] == LOG]
    server = up(engine.image, f"one:{DATA}", **keys)
    assert server.ended() == 65 and "dangling=true" in server.log and log in engine("volume", "ls", "-f", "dangling=true")
    cured = engine.run("--volumes-from", server.id, "-v", f"{log}:{LOG}", engine.image)
    assert add(cured, "between") == {"before", "between"}
    engine("rm", "-f", cured.id)
    engine("volume", "rm", log)


@pytest.mark.parametrize("volumes, warns", [("one:/data", False), ("two:/datalog", True), ("one:/opt/zookeeper-3.4.13/data", True), ("", False), ("one:/data two:/datalog", False)])
def test_a_first_start_warns_if_only_a_part_outlives_the_container(engine, up, volumes, warns):
    assert ("outlives this container" in up(engine.image, volumes).wait_ready().log) == warns


def test_a_new_log_outlives_its_container_and_the_official_image_does_not_miss_it(engine, up):
    first = up(engine.image, "one:/data")
    add(first, "first")
    engine("rm", "-fv", first.id)
    second = up(engine.image, "one:/data")
    assert add(second, "second") == {"first", "second"} and "set ZOO_DATA_LOG_DIR=/data" in second.log
    assert up(f"{engines.MARK}-official", "one:/data").ended() != 0
    assert add(up(f"{engines.MARK}-official-beside", "one:/data"), "third") == {"first", "second", "third"}
    assert add(up(engine.image, "one:/data"), "fourth") == {"first", "second", "third", "fourth"}


def test_the_advised_command_moves_an_existing_log_to_the_snapshots(engine, up):
    add(up(f"{engines.MARK}-official", "one:/data"), "before")
    server = up(engine.image, "one:/data")
    add(server, "between")
    [advice] = re.findall("type: docker (run .*)", server.log)
    engine("stop", server.id)
    engine(*shlex.split(advice.replace("CONTAINER IMAGE", f"{server.id} {engine.image}")))
    engine("rm", "-fv", server.id)
    assert add(up(engine.image, "one:/data"), "after") == {"before", "between", "after"}
