"""The chart on a bad day, on a real Kubernetes: rolls, wrong values, lost rights and emptied Secrets."""
import json
import os
import pathlib
import shutil
import time

import pytest

from harness import partners, places
from harness.chart import CHART
from harness.cluster import Namespace, say
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(2400)]
THREE = {"replicaCount": 3}


def test_rolls_keep_the_sessions_of_clients_by_pod_names(cluster: Namespace) -> None:
    cluster.values = {}
    cluster.helm(THREE)
    cluster.wait_members(3)
    for name in cluster.names().split(","):
        eventually(lambda name=name: cluster.run("getent", "hosts", name.split(":")[0]), 60, "the name", 2)
    writers = [cluster.writer(cluster.names()) for _ in range(3)]
    java = partners.Program(*cluster.inside, "java", "-Dlog4j2.level=OFF", "-cp", f"{places.TOOLS}/zookeeper-3.9.5/*",
                            places.INTEROP / "harness/programs/SessionHolder.java", cluster.names())
    try:
        assert java.ask("expired") == "0"
        for _ in range(int(os.environ.get("ROLLS", 2))):
            begun = time.monotonic()
            cluster.kubectl("rollout", "restart", "statefulset", cluster.name)
            cluster.kubectl("rollout", "status", "statefulset", cluster.name)
            cluster.wait_members(3)
            say(f"roll of {time.monotonic() - begun:.0f} s, pause of kazoo by pod names: {[each.pause() for each in writers]} s")
            assert java.ask("expired") == "0"
        for each in writers:
            each.check()
    finally:
        java.process.communicate(timeout=60)


def test_roll_waits_for_a_pod_that_is_down(cluster: Namespace) -> None:
    cluster.helm(THREE)
    cluster.wait_members(3)
    writer = cluster.writer()
    with cluster.down(0):
        cluster.helm(THREE | {"image": {"tag": "mistyped"}})
        # After an election, the first pod may have waited too.
        assert f"a roll waits: the quorum needs it until {cluster.pod(0)} is back" in cluster.event(f"{cluster.pod(2)} serves on")
        # Longer than the limit for a pod that hangs.
        time.sleep(130)
        assert "a roll waits" in cluster.aviary(1, "doctor", check=False)
        assert cluster.ask(2)["members"] == [1, 2, 3]
        cluster.helm(THREE)
    cluster.wait_members(3)
    say(f"pause with a pod down and a mistyped image: {writer.pause()} s")
    writer.check()


def test_pods_that_are_down_block_no_change_that_a_quorum_can_make(cluster: Namespace) -> None:
    def scale(count: int) -> None:
        cluster.kubectl("scale", "statefulset", cluster.name, "--replicas", count)

    def wait_members(count: int) -> None:
        eventually(lambda: cluster.ask(2)["members"] == list(range(1, count + 1)), 240, f"{count} members", every=1.5)
    cluster.helm(THREE)
    cluster.wait_members(3)
    writer = cluster.writer()
    with cluster.down(0):
        scale(5)
        wait_members(5)
        with cluster.down(1):
            scale(3)
            cluster.event("The members stay for now")
            wait_members(5)
        wait_members(3)
    cluster.wait_members(3)
    writer.check()


def test_pod_that_needs_the_new_template_can_go_first(cluster: Namespace) -> None:
    def values(script: str) -> dict:
        context = {"runAsNonRoot": True, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}}
        return THREE | {"initContainers": [{"name": "check", "image": "aviary:new", "command": ["sh", "-c", script], "securityContext": context,
                                            "volumeMounts": [{"name": "data", "mountPath": "/volume"}]}]}
    cluster.helm(values("test ! -e /volume/broken"))
    cluster.wait_members(3)
    writer = cluster.writer()
    cluster.kubectl("exec", cluster.pod(0), "--", "touch", "/bitnami/zookeeper/broken")
    cluster.kubectl("delete", "pod", cluster.pod(0))
    cluster.helm(values("true"))
    cluster.event("updateStrategy.rollingUpdate.partition=0")
    cluster.helm(values("true") | {"updateStrategy": {"rollingUpdate": {"partition": 0}}})
    cluster.kubectl("delete", "pod", cluster.pod(0))
    cluster.wait_members(3)
    writer.check()


def test_new_port_stops_and_new_domain_reaches_the_members(cluster: Namespace) -> None:
    values = THREE | {"tls": {"auto": True}}
    cluster.helm(values | {"clusterDomain": "wrong.example"})
    cluster.wait_ready(3)
    cluster.event("clusterDomain is wrong.example")
    cluster.helm(values)
    cluster.wait_ready(3)
    eventually(lambda: cluster.aviary(0, "cli", "config").count("cluster.local") == 3, 90, "the new domain", 2)
    before = cluster.starts()
    cluster.helm(values | {"containerPorts": {"client": 2182}})
    cluster.event("containerPorts.client is 2182")
    assert not cluster.pods()[2]["status"]["containerStatuses"][0]["ready"]
    cluster.helm(values)
    cluster.wait_ready(3)
    assert cluster.starts()[1] == before[1]


def test_pods_tell_of_ignored_values_and_a_refusing_api_server(cluster: Namespace) -> None:
    cluster.helm({"heapSize": 512})
    cluster.event("heapSize has no effect")
    cluster.helm({"restore": {"from": "/late"}})
    cluster.event("restore.from has no effect")
    cluster.kubectl("delete", "rolebinding", cluster.name)
    eventually(lambda: "do not scale down" in cluster.aviary(0, "doctor", check=False), 180, "the warning", 5)
    assert any("do not scale down" in line and "forbidden" in line for line in cluster.kubectl("logs", cluster.pod(0)).splitlines())
    cluster.helm({})
    eventually(lambda: "forbidden" not in cluster.aviary(0, "doctor", check=False), 60, "the end of the warning", 2)


def test_secrets_come_back_and_the_ca_is_replaced_without_an_outage(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    def secrets() -> list[str | None]:
        return [cluster.get("secret", f"{cluster.name}-{name}").get("data", {}).get(key)
                for name, key in (("ca", "authority.pem"), ("operator", "credential"))]
    cluster.helm(THREE | {"tls": {"auto": True}})
    cluster.wait_ready(3)
    cluster.client = old = cluster.certify(tmp_path, "old")
    writer, first, starts = cluster.writer(), secrets(), cluster.starts()
    cluster.run("helm", "-n", cluster.namespace, "upgrade", "zk", CHART, "--reuse-values", "--force-replace", "--server-side=false")
    for what in ("CA", "password"):
        cluster.event(f"has put the {what} back")
    assert secrets() == first
    assert "trust both" in cluster.aviary(0, "tls", "replace-ca")
    assert cluster.ask(1)
    cluster.client = new = cluster.certify(tmp_path, "new")
    assert "only the new" in cluster.aviary(1, "tls", "replace-ca", "--finish")
    assert cluster.starts() == starts and secrets() != first
    writer.check()
    cluster.kubectl("delete", "pod", cluster.pod(cluster.leader()))
    cluster.wait_members(3)
    assert not any("the quorum needs it" in each for each in cluster.events())
    cluster.client = old | {"ca": new["ca"]}
    with pytest.raises(AssertionError, match="kazoo"):
        cluster.ask(0)


def test_volumes_of_a_former_installation_can_be_kept(cluster: Namespace) -> None:
    cluster.helm(THREE)
    cluster.wait_members(3)
    cluster.aviary(0, "cli", "create", "/precious", "kept")
    # So the record looks after a new installation, when the former volumes are put in.
    cluster.kubectl("patch", "configmap", f"{cluster.name}-ensemble", "-p", '{"data": {"identity": "later"}}')
    for ordinal in range(3):
        advice = cluster.event(f"{cluster.pod(ordinal)} has the data of another ensemble")
    cluster.run("sh", "-c", advice.split("then: ")[1].split(". If you")[0])
    cluster.wait_members(3)
    assert cluster.ask(2, "/precious")["/precious"] == "kept"


def test_temporary_volumes_survive_two_deleted_pods(cluster: Namespace) -> None:
    cluster.helm(THREE | {"persistence": {"enabled": False}})
    cluster.wait_members(3)
    writer = cluster.writer()
    cluster.kubectl("delete", "pod", cluster.pod(0), cluster.pod(1))
    cluster.wait_members(3)
    writer.check()


@pytest.mark.parametrize(("aliases", "first", "names"), [(["a", "b"], {}, ["zk-a", "zk-b"]), (["a"], {"nameOverride": "zookeeper"}, ["zk-zookeeper"])])
def test_alias_names_new_objects_only(cluster: Namespace, tmp_path: pathlib.Path, aliases: list[str], first: dict, names: list[str]) -> None:
    shutil.copytree(CHART, tmp_path / "charts" / "aviary")
    dependencies = [{"name": "aviary", "alias": alias, "version": "*"} for alias in aliases]
    (tmp_path / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": dependencies}))
    assert "set nameOverride" in cluster.run("helm", "template", "zk", tmp_path, check=False)
    for values in (first, {}):
        cluster.helm({alias: {"replicaCount": 0} | values for alias in aliases}, tmp_path)
        assert [each["metadata"]["name"] for each in cluster.get("statefulsets")["items"]] == names
