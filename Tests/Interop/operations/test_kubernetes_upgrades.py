"""Ensembles of Bitnami's chart, of our last chart and of an earlier `aviary render kubernetes` go on under pods that manage themselves."""
import base64
import fcntl
import json
import pathlib
import re
import subprocess
import tempfile

import pytest

from harness import apache_image, places, previous
from harness import cluster as clusters
from harness.chart import template
from harness.cluster import Namespace, say
from harness.manifests import render
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(900)]
FORMER = clusters.FILES / "former-chart"


@pytest.fixture(scope="module")
def apache(module_cluster: None, tmp_path_factory: pytest.TempPathFactory) -> None:
    clusters.script("image", "apache:1", apache_image.assemble(tmp_path_factory.mktemp("apache")), json.dumps({"Env": ["PATH=/bin"]}))


@pytest.fixture(scope="module")
def old_image(module_cluster: None) -> None:
    """Gives the cluster the image of the last release as aviary:old, once for all workers."""
    previous.prepare_last()
    with open(clusters.FOLDER / "state" / "old-image", "a") as note, tempfile.TemporaryDirectory() as folder:
        fcntl.flock(note, fcntl.LOCK_EX)
        if not pathlib.Path(note.name).read_text():
            subprocess.run([previous.FILES / "docker" / "assemble.sh", previous.BINARY, f"{folder}/root"], check=True)
            clusters.script("image", "aviary:old", f"{folder}/root", json.dumps(clusters.IMAGE))
            note.write(previous.COMMIT)


def require_program(cluster: Namespace, binary: object, *pods: str) -> None:
    """The pods must tell the version and the commit of this binary."""
    def version(program: object) -> str:
        return cluster.run(program, "--version", check=False)
    assert version(previous.BINARY) != version(places.aviary_binary()), "the last release and the binary under test are the same"
    for pod in pods:
        assert cluster.kubectl("exec", pod, "--", "aviary", "--version", check=False) == version(binary), pod


def test_chart_keeps_what_kubernetes_cannot_change() -> None:
    def fixed(documents: list[dict]) -> list[object]:
        [pods] = [each for each in documents if each["kind"] == "StatefulSet"]
        services = {each["metadata"]["name"]: (each["spec"]["selector"], each["spec"]["ports"]) for each in documents if each["kind"] == "Service"}
        keys = ("serviceName", "podManagementPolicy", "selector", "volumeClaimTemplates")
        return [pods["metadata"]["name"], services, *(pods["spec"][key] for key in keys)]
    assert fixed(template({"replicaCount": 3})) == fixed(template({"replicaCount": 3}, FORMER))


@pytest.mark.parametrize("count", [3, 1])
def test_upgrade_from_bitnami(apache: None, cluster: Namespace, count: int) -> None:
    def volumes() -> dict[str, str]:
        return {each["metadata"]["name"]: each["metadata"]["uid"] for each in cluster.get("pvc,statefulset")["items"]}
    cluster.helm({"replicaCount": count}, FORMER)
    cluster.wait_ready(count)
    eventually(lambda: all(cluster.ask(each)["mode"] for each in range(count)), 200, "Apache's servers", 1)
    writer, before = cluster.writer(), volumes()
    cluster.helm({"replicaCount": count, "heapSize": 512, "fourlwCommandsWhitelist": "srvr, mntr, ruok"})
    cluster.wait_members(count, 400)
    say(f"upgrade of {count} servers from Apache ZooKeeper: {writer.pause()} s")
    assert volumes() == before
    cluster.wait_secret()
    if count == 1:
        # While the only server is away, kazoo's delay between attempts can grow beyond the session's timeout.
        result = json.loads(writer.ask("end"))
        assert result["writes"] > 0 and result["missing"] == 0, result
        writer = cluster.writer()
    cluster.helm({"replicaCount": count + 2})
    cluster.wait_members(count + 2)
    writer.check()


def test_upgrade_of_released_manifests_that_also_grows(old_image: None, cluster: Namespace, tmp_path: pathlib.Path) -> None:
    """released.yaml is what a release before the chart has rendered. Its pods run the program of the last release."""
    cluster.name = "zk"
    cluster.apply((clusters.FILES / "released.yaml").read_text())
    cluster.wait_members(3)
    require_program(cluster, previous.BINARY, cluster.pod(0))
    writer, password = cluster.writer(), cluster.get("secret", "zk-operator")["data"]["credential"]
    (tmp_path / "zk.yaml").write_text("ensemble: zk\nservers: 5\n")
    cluster.apply(render("kubernetes", tmp_path / "zk.yaml", "--first", 3))
    cluster.kubectl("rollout", "status", "deployment/zk-members", "--timeout=120s")
    cluster.wait_members(5, 400)
    require_program(cluster, places.aviary_binary(), cluster.pod(0))
    cluster.wait_secret()
    say(f"upgrade of rendered manifests: {writer.pause()} s")
    assert cluster.get("secret", "zk-operator")["data"]["credential"] == password
    writer.check()


@pytest.mark.budget(1500)
def test_last_helm_release_is_upgraded_changed_and_rolled_back(old_image: None, cluster: Namespace, tmp_path: pathlib.Path) -> None:
    def in_backup(*words: str) -> str:
        return cluster.kubectl("exec", backup, "--", "aviary", *words)

    def secrets() -> list[str]:
        return [cluster.get("secret", f"{cluster.name}-{name}")["data"][key] for name, key in (("ca", "ca.pem"), ("operator", "credential"))]

    def reach(stage: str, count: int, binary: object) -> None:
        """Waits for the pods, and leaves a znode that only the backup has."""
        cluster.wait_members(count, 500)
        cluster.kubectl("rollout", "status", backup, "--timeout=300s")
        require_program(cluster, binary, backup, *map(cluster.pod, range(count)))
        assert ("preAllocSize=54321" in cluster.kubectl("logs", cluster.pod(0))) == (stage == "changed")
        assert secrets() == first
        say(f"last Helm release, {stage}: {writer.pause()} s")
        if stage == "upgraded":
            eventually(lambda: all("The secret is required" in cluster.kubectl("logs", cluster.pod(each)) for each in range(count)), 240, "the secret", 2)
        # By default the shell waits only 5 s for a session.
        cluster.aviary(0, "cli", "-waitforconnection", "create", f"/{stage}", stage)
        seen = eventually(lambda: json.loads(in_backup("history", f"/{stage}", "--data", "/backup/zookeeper", "--json")), 180, "the backup", 2)
        moments[stage] = seen["zxid"]
        cluster.aviary(0, "cli", "-waitforconnection", "delete", f"/{stage}")

    def restore(stage: str) -> None:
        in_backup("restore", "/backup/zookeeper", "--to", moments[stage], "--path", f"/{stage}", "--server", cluster.name,
                  "--credential", "/run/aviary/admin/credential")
        assert cluster.ask(1, f"/{stage}")[f"/{stage}"] == stage

    backup, moments = f"deploy/{cluster.name}-backup", {}
    values = {"replicaCount": 3, "tls": {"auto": True}, "backup": {"enabled": True}}
    cluster.helm(values | {"image": {"tag": "old"}}, previous.CHART)
    cluster.wait_ready(3)
    cluster.apply(cluster.aviary(0, "tls", "secret", "shop"))
    for file, content in cluster.get("secret", f"{cluster.name}-tls-shop")["data"].items():
        (tmp_path / file).write_bytes(base64.b64decode(content))
    cluster.client = {"use_ssl": True, "ca": f"{tmp_path}/ca.pem", "certfile": f"{tmp_path}/client.pem", "keyfile": f"{tmp_path}/client.pem"}
    writer, first = cluster.writer(), secrets()
    reach("installed", 3, previous.BINARY)
    cluster.helm(values)
    reach("upgraded", 3, places.aviary_binary())
    assert "secret" in cluster.get("secret", f"{cluster.name}-servers")["data"]
    restore("installed")
    cluster.helm(values | {"replicaCount": 4, "config": {"preAllocSize": 54321}})
    reach("changed", 4, places.aviary_binary())
    cluster.run("helm", "-n", cluster.namespace, "rollback", "zk", 1)
    reach("back", 3, previous.BINARY)
    for stage in ("upgraded", "changed", "back"):
        restore(stage)
    writer.check()


def test_the_chart_of_0_1_leaves_the_default_account(old_image: None, cluster: Namespace, tmp_path: pathlib.Path) -> None:
    def default_reads_password() -> bool:
        answer = cluster.kubectl("auth", "can-i", "get", f"secret/{cluster.name}-operator",
                                 f"--as=system:serviceaccount:{cluster.namespace}:default", check=False)
        return {"yes": True, "no": False}[answer.strip()]

    def enter(command: str) -> None:
        words = command.replace("NAMESPACE", cluster.namespace).replace("helm/aviary", str(clusters.CHART)).replace("NEW", "new").split()
        cluster.run(*words, "-n", cluster.namespace)

    manual = (places.ROOT / "Documentation/Reference/VERSIONS.md").read_text().split("### Pods with the account `default`")[1]
    bind, upgrade, wait, unbind = re.findall(r"```text\n(.*?)```", manual, re.DOTALL)[0].splitlines()
    values = {"replicaCount": 1, "serviceAccount": {"create": False}}
    previous.export(tmp_path / "first", "helm", commit="8b718657")
    cluster.helm(values | {"image": {"tag": "old"}}, tmp_path / "first/helm/aviary")
    cluster.wait_members(1)
    require_program(cluster, previous.BINARY, cluster.pod(0))
    cluster.aviary(0, "cli", "create", "/precious", "kept")
    with pytest.raises(AssertionError, match=r"Set serviceAccount\.create=true"):
        cluster.helm(values)
    for command in (bind, upgrade, wait):
        enter(command)
        assert default_reads_password()
    require_program(cluster, places.aviary_binary(), cluster.pod(0))
    enter(unbind)
    eventually(lambda: not default_reads_password(), 60, "the end of the binding", 1)
    assert cluster.pods()[0]["spec"]["serviceAccountName"] == cluster.name
    assert cluster.ask(0, "/precious")["/precious"] == "kept"
