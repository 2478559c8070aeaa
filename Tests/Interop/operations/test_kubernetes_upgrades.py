"""Ensembles of Bitnami's chart and of an earlier `aviary render kubernetes` go on under pods that manage themselves."""
import json
import os
import pathlib

import pytest

from harness import apache_image, places
from harness import cluster as clusters
from harness.chart import template
from harness.cluster import Namespace, say
from harness.manifests import render
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.machine, pytest.mark.budget(900)]
FORMER = clusters.FILES / "former-chart"


@pytest.fixture(scope="module")
def apache(module_cluster: None, tmp_path_factory: pytest.TempPathFactory) -> None:
    clusters.script("image", "apache:1", apache_image.assemble(tmp_path_factory.mktemp("apache")), json.dumps({"Env": ["PATH=/bin"]}))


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
    cluster.helm({"replicaCount": count + 2})
    cluster.wait_members(count + 2)
    writer.check()


def test_upgrade_of_released_manifests_that_also_grows(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    """released.yaml is what the release has rendered. AVIARY_RELEASED_BIN names its binary; without it the old pods run the new one."""
    clusters.add_image(os.environ.get("AVIARY_RELEASED_BIN") or places.aviary_binary(), "aviary:old")
    cluster.name = "zk"
    cluster.apply((clusters.FILES / "released.yaml").read_text())
    cluster.wait_members(3)
    writer, password = cluster.writer(), cluster.get("secret", "zk-operator")["data"]["credential"]
    (tmp_path / "zk.yaml").write_text("ensemble: zk\nservers: 5\n")
    cluster.apply(render("kubernetes", tmp_path / "zk.yaml", "--first", 3))
    cluster.kubectl("rollout", "status", "deployment/zk-members", "--timeout=120s")
    cluster.wait_members(5, 400)
    say(f"upgrade of rendered manifests: {writer.pause()} s")
    assert cluster.get("secret", "zk-operator")["data"]["credential"] == password
    writer.check()
