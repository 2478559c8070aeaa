"""The secret between the servers, on a real Kubernetes."""
import base64
import json
import pathlib

import pytest

from harness.chart import template
from harness.cluster import Namespace
from harness.manifests import render
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(900)]


def stored(cluster: Namespace) -> str | None:
    return cluster.get("secret", f"{cluster.name}-servers").get("data", {}).get("secret")


def test_rendered_pods_are_closed_and_keep_their_secret(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    (tmp_path / "spec.yaml").write_text(f"ensemble: {cluster.name}\nservers: 3\n")
    cluster.apply(render("kubernetes", tmp_path / "spec.yaml"))
    cluster.wait_members(3)
    used, first = cluster.wait_secret(), stored(cluster)
    cluster.apply(render("kubernetes", tmp_path / "spec.yaml"))
    cluster.lose(1)
    cluster.wait_members(3)
    assert cluster.wait_secret() == used and stored(cluster) == first


def test_the_secret_is_replaced_and_turned_off_without_a_restart(cluster: Namespace) -> None:
    def patch(data: dict | None) -> None:
        cluster.kubectl("patch", "secret", f"{cluster.name}-servers", "-p", json.dumps({"data": data}))

    def reaches_the_backup(path: str) -> None:
        cluster.aviary(0, "cli", "-waitforconnection", "create", path)
        words = "exec", f"deploy/{cluster.name}-backup", "--", "aviary", "history", path, "--data", "/backup/zookeeper"
        eventually(lambda: "created" in cluster.kubectl(*words, check=False), 240, f"{path} in the backup", 2)

    def findings() -> str:
        return cluster.aviary(0, "doctor", "--json", check=False)
    values = {"replicaCount": 3, "backup": {"enabled": True}}
    cluster.helm(values)
    cluster.wait_members(3)
    used, first, starts, writer = cluster.wait_secret(), stored(cluster), cluster.starts(), cluster.writer()
    reaches_the_backup("/first")
    assert "quorum-ports-open" not in findings()

    # So does Argo CD with Replace=true.
    [rendered] = [each for each in template(values | {"namespaceOverride": cluster.namespace}) if each["metadata"]["name"].endswith("-servers")]
    rendered["metadata"]["annotations"] = {"meta.helm.sh/release-name": "zk", "meta.helm.sh/release-namespace": cluster.namespace}
    cluster.kubectl("replace", "-f", "-", text=json.dumps(rendered))
    assert eventually(lambda: stored(cluster), 60, "the Secret's content", 1) == first

    patch({"secret": base64.b64encode(b"short").decode()})
    cluster.event("needs at least 32")
    assert cluster.wait_secret() == used

    patch(None)
    eventually(lambda: cluster.wait_secret() != used, 240, "another secret", 1)
    mounted = cluster.kubectl("exec", f"deploy/{cluster.name}-backup", "--", "cat", "/run/aviary/config/aviary.secret")
    assert mounted == base64.b64decode(stored(cluster)).decode(), "the servers require a secret that the backup does not have"
    reaches_the_backup("/second")

    cluster.helm(values | {"serverSecret": False})
    cluster.wait_secret(is_on=False)
    assert "serverSecret=true" in findings()
    cluster.helm(values)
    cluster.wait_secret()
    reaches_the_backup("/third")
    assert cluster.starts() == starts
    writer.check()
