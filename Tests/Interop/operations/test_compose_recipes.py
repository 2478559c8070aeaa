"""The recipes of CONTAINER.md for compose, as they are typed, and the backup of `render compose`."""
import os
import pathlib
import re
import subprocess
from collections.abc import Callable, Iterator

import pytest
from kazoo.client import KazooClient

from harness import places
from harness.engine import Engine
from harness.image import lasting
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.machine, pytest.mark.budget(600)]
COMPOSE = places.TOOLS / "docker-compose/bin/docker-compose"
Shell = Callable[[str], str]


@pytest.fixture
def shell(module_engine: Engine, tmp_path: pathlib.Path) -> Iterator[Shell]:
    if not COMPOSE.exists():
        pytest.skip("there is no compose")
    image = module_engine.image

    def run(text: str) -> str:
        text = text.replace("docker compose", str(COMPOSE)).replace("aviary:NEW", f"{image}:new").replace("=restored", f"={image}-b")
        ran = subprocess.run(["sh", "-ec", text], cwd=tmp_path, text=True, capture_output=True, timeout=200, stdin=subprocess.DEVNULL,
                             env={key: value for key, value in os.environ.items() if key != "AVIARY_IMAGE"})
        assert ran.returncode == 0, text + ran.stdout + ran.stderr
        return ran.stdout + ran.stderr
    (tmp_path / ".env").write_text(f"AVIARY_IMAGE={image}\nCOMPOSE_PROJECT_NAME={image}-a\n")
    module_engine("tag", image, f"{image}:new")
    yield run
    print(run("docker compose --profile '*' logs --tail 15"))
    for project in "ab":
        run(f"docker compose -p {image}-{project} --profile '*' down -v -t 1")
    module_engine("rmi", f"{image}:new")


def require_silent_doctor(shell: Shell) -> None:
    assert lasting(shell("docker compose exec zoo1 aviary doctor --json")) == []


def test_recipes_keep_data_and_sessions(shell: Shell, tmp_path: pathlib.Path, request: pytest.FixtureRequest) -> None:
    manual = (places.ROOT / "Documentation/Guides/CONTAINER.md").read_text().split("## Grow, upgrade")[1]
    grow, shrink, upgrade, back_up, restore = re.findall(r"```text\n(.*?)```", manual, re.DOTALL)[:5]
    ports = [places.free_port() for _ in range(5)]
    text = (places.ROOT / "compose/growing.yaml").read_text()
    (tmp_path / "compose.yaml").write_text(re.sub(r":218(\d):2181", lambda found: f":{ports[int(found[1]) - 1]}:2181", text))
    shell("docker compose up -d --wait")
    require_silent_doctor(shell)
    client = KazooClient(",".join(f"127.0.0.1:{port}" for port in ports[:3]))
    client.start(60)
    request.addfinalizer(client.stop)
    client.create("/lock", ephemeral=True)
    five = grow.replace("zoo2 zoo3", "zoo4 zoo5").replace("scale 3", "scale 5").replace("three", "five")
    for recipe, count in ((grow, 3), (five, 5), (shrink, 3), (five, 5), (shrink, 3), (back_up, 3), (upgrade, 3)):
        print(shell(recipe))
        client.retry(client.sync, "/")
        assert client.retry(client.get, "/zookeeper/config")[0].count(b"participant") == count
        assert client.retry(client.exists, "/lock")
        require_silent_doctor(shell)
    assert shell("docker compose ps").count(":new") == 4
    client.create("/precious", b"kept")
    eventually(lambda: "created" in shell("docker compose exec backup aviary history /precious --data /backup"), 60, "the backup", 1)
    client.stop()
    shell("docker compose down")
    assert ":new" not in shell("docker compose --profile '*' ps")
    shell("docker compose up -d --wait")
    assert sorted(shell("docker compose --profile '*' ps --services").split()) == ["backup", "zoo1", "zoo2", "zoo3"]

    # The first server loses its volume while the others are away.
    shell("docker compose stop zoo1 zoo2 zoo3; docker compose run --rm zoo1 sh -c 'rm -r /data/*'; docker compose up -d --force-recreate zoo1")
    assert "LEADING" not in shell("sleep 10; docker compose logs zoo1")
    for recipe in (restore, grow, back_up):
        shell(recipe)
        require_silent_doctor(shell)
    client.start(60)
    assert client.get("/precious")[0] == b"kept" and not client.exists("/lock")


def test_scale_on_a_bad_day(shell: Shell, tmp_path: pathlib.Path) -> None:
    text = re.sub(r"    ports: .*\n", "", (places.ROOT / "compose/growing.yaml").read_text())
    scale = "docker compose exec zoo1 aviary scale"

    def members() -> list[str]:
        return re.findall(r"server\.(\d)=", shell("docker compose exec zoo1 aviary cli get /zookeeper/config"))
    for typo in ("4", "2"):
        (tmp_path / "compose.yaml").write_text(text.replace('ZOO_MY_ID: "3"', f'ZOO_MY_ID: "{typo}"'))
        print(shell(f"docker compose up -d --wait zoo1; docker compose up -d zoo2 zoo3; ! {scale} 3 --timeout 15"))
        assert members() == ["1"]
        shell("docker compose --profile '*' down -v -t 1")
    (tmp_path / "compose.yaml").write_text(text)
    shell(f"docker compose up -d --wait zoo1; docker compose up -d --wait zoo2 zoo3 zoo4 zoo5; {scale} 3")
    print(shell(f"docker compose stop zoo2; {scale} 5 --timeout 10"))
    assert members() == list("12345")
    advice = re.search(r"Type: (.*?);", shell(f"! {scale} 3"))[1]
    assert members() == list("12345")
    shell(f"{advice}; {scale} 3; docker compose stop zoo3 zoo4 zoo5")
    eventually(lambda: members() == list("123"), 60, "a leader", 1)


def test_scale_with_tls_passes_a_dead_server_only_when_asked(shell: Shell, tmp_path: pathlib.Path) -> None:
    text = re.sub(r"    ports: .*\n", "", (places.ROOT / "compose/growing.yaml").read_text())
    stores = {f"ssl_{side}{store}_location": f"/{name}.pem" for side in ("", "quorum_") for store, name in (("keyStore", "server"), ("trustStore", "ca"))}
    keys = "".join(f'  ZOO_CFG_{key}: "{value}"\n' for key, value in {"sslQuorum": "true", "secureClientPort": 2281, **stores}.items())
    text = text.replace("  AVIARY_SHARED_DIR", keys + "  AVIARY_SHARED_DIR")
    (tmp_path / "compose.yaml").write_text(text.replace('"shared:/shared"', '"shared:/shared", "./server.pem:/server.pem", "./ca.pem:/ca.pem"'))
    scale = "docker compose exec zoo1 aviary scale"
    shell(f"{places.ROOT}/compose/certificates.sh .; docker compose up -d --wait zoo1; docker compose up -d --wait zoo2 zoo3 zoo4 zoo5; {scale} 5")
    assert "these do not serve: zoo2." in shell(f"docker compose stop zoo2; ! {scale} 3")
    print(shell(f"{scale} 3 --accept-outage"))
    assert re.findall(r"server\.(\d)=", shell("docker compose exec zoo1 aviary cli get /zookeeper/config")) == list("123")


def test_rendered_file_has_the_backup_and_names_what_it_lacks(shell: Shell, module_engine: Engine, tmp_path: pathlib.Path) -> None:
    (tmp_path / "spec.yaml").write_text(f"ensemble: z\nservers: 3\nrepair: true\nbackup: {{folder: {tmp_path}/b, keep: 1d, command: 'cat >/tmp/$AVIARY_BACKUP_START'}}\n")
    said = shell(f"{places.aviary_binary()} render compose spec.yaml --image {module_engine.image} | grep -v ports: >compose.yaml")
    assert "repair" in said and "runtime: docker" in said
    shell("docker compose up -d")
    eventually(lambda: shell("docker compose exec zoo2 aviary cli create /precious"), 60, "a write", 1)
    eventually(lambda: "created" in shell(f"{places.aviary_binary()} history /precious --data b"), 90, "the backup", 1)
    eventually(lambda: shell("docker compose exec backup sh -c 'grep -l precious /tmp/2*'"), 60, "the stream", 1)
