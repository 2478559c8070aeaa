"""Rollbacks, dead nodes and pruning, on a real Kubernetes."""
import contextlib
import json
import pathlib
import subprocess
import time
from collections.abc import Iterator

import pytest
import yaml

from harness import cluster as clusters
from harness import places
from harness.chart import CHART, template
from harness.cluster import Namespace, say
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(2400)]
THREE = {"replicaCount": 3}
# A change for each value that the pods act on.
CHANGES = {
    "replicaCount": 5, "image": {"tag": "new"}, "clusterDomain": "wrong.example", "config": {"jute.maxbuffer": 2000000}, "liveSettings": False,
    "tickTime": 1000, "maxClientCnxns": 5, "containerPorts": {"client": 2182}, "resources": {"requests": {"memory": "9Ti"}},
    "admin": {"existingSecret": "missing"}, "auth": {"client": {"enabled": True, "serverUsers": "ann", "serverPasswords": "secret"}},
    "applications": {"shop": {"path": "/precious", "login": "ann"}},
    "tls": {"auto": True, "stage": "accepted"}, "service": {"ports": {"client": 2182}}, "metrics": {"enabled": True},
    "backup": {"enabled": True}, "restore": {"from": "/late"}, "serviceAccount": {"name": "other"}, "serverSecret": False,
}
# These never become ready.
FAILING = ("containerPorts", "resources", "admin")
LIKE_CONFIG = """initLimit syncLimit maxSessionTimeout snapCount preAllocSize fourlwCommandsWhitelist autopurge logLevel jvmFlags extraEnvVars
    extraEnvVarsCM extraEnvVarsSecret dnsCacheSeconds"""
FIXED = "nameOverride fullnameOverride namespaceOverride persistence dataLogDir"
FOR_KUBERNETES = """commonLabels commonAnnotations extraDeploy resourcesPreset podAntiAffinityPreset affinity topologySpreadConstraints nodeSelector
    tolerations priorityClassName schedulerName terminationGracePeriodSeconds minReadySeconds revisionHistoryLimit updateStrategy pdb podLabels
    podAnnotations hostAliases dnsPolicy dnsConfig initContainers sidecars extraVolumes extraVolumeMounts podSecurityContext
    containerSecurityContext networkPolicy rclone"""


def test_each_value_has_a_change_or_a_reason() -> None:
    assert set(yaml.safe_load((CHART / "values.yaml").read_text())) == {*CHANGES, *f"{LIKE_CONFIG} {FIXED} {FOR_KUBERNETES}".split()}


def roll_back(cluster: Namespace) -> None:
    cluster.run("helm", "-n", cluster.namespace, "rollback", "zk", "--wait")


@pytest.mark.parametrize("key", CHANGES)
def test_the_clients_work_again_after_a_rollback(cluster: Namespace, key: str) -> None:
    cluster.helm(THREE)
    cluster.wait_members(3)
    cluster.aviary(0, "cli", "create", "/precious", "kept")
    for is_whole in (False, True)[:1 if key in FAILING else 2]:
        cluster.helm(THREE | {name: CHANGES[name] for name in (key, "auth")[:1 + (key == "applications")]})
        time.sleep(15)
        if is_whole:
            cluster.wait_ready(CHANGES[key] if key == "replicaCount" else 3)
        roll_back(cluster)
        cluster.wait_members(3)
        if key == "applications" and "access" in cluster.aviary(0, "cli", "ls", "/zookeeper"):
            cluster.run("sh", "-c", cluster.event("To undo them").partition("them: ")[2])
        cluster.writer().check()
        assert cluster.ask(1, "/precious")["/precious"] == "kept"


def failing_at(cluster: Namespace, ordinal: int, fault: str) -> dict:
    """Returns values with which the pods above this ordinal start, and this one does not."""
    if fault == "node":
        # Pods of the new template need a node each, and find too few.
        apart = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"new": "yes"}}}
        nodes = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["none", "node1", "node2"][:3 - ordinal]}
        required = "requiredDuringSchedulingIgnoredDuringExecution"
        return {"podLabels": {"new": "yes"},
                "affinity": {"podAntiAffinity": {required: [apart]}, "nodeAffinity": {required: {"nodeSelectorTerms": [{"matchExpressions": [nodes]}]}}}}
    # The image disappears in the middle of the roll.
    values = {"image": {"tag": cluster.namespace}}
    if ordinal < 2:
        clusters.add_image(places.aviary_binary(), f"aviary:{cluster.namespace}")
        cluster.helm(THREE | values | {"updateStrategy": {"rollingUpdate": {"partition": ordinal + 1}}})
        cluster.kubectl("rollout", "status", "statefulset", cluster.name)
        for node in ("node1", "node2", "node3"):
            cluster.run("ctr", "--address", f"/run/{node}/containerd.sock", "images", "rm", f"docker.io/library/aviary:{cluster.namespace}")
    return values


@pytest.mark.parametrize(("ordinal", "fault", "way"), [(2, "image", "atomic"), (1, "image", "undo"), (0, "image", "rollback"),
                                                       (2, "node", "rollback"), (1, "node", "atomic"), (0, "node", "undo")])
def test_a_failed_roll_heals_when_it_is_taken_back(cluster: Namespace, ordinal: int, fault: str, way: str) -> None:
    def has_failed() -> bool:
        status = json.dumps(cluster.pods()[ordinal]["status"])
        return "ImagePull" in status or "didn't match" in status
    cluster.helm(THREE)
    cluster.wait_members(3)
    writer, values = cluster.writer(), THREE | failing_at(cluster, ordinal, fault)
    helm = ["helm", "-n", cluster.namespace]
    words = [*cluster.inside, *helm, "upgrade", "zk", CHART, "--set-json", json.dumps(cluster.values | values)]
    with subprocess.Popen(words + ["--atomic", "--timeout=150s"] * (way == "atomic"), stderr=subprocess.PIPE, text=True) as upgrade:
        eventually(has_failed, 240, "the failed pod", 1)
        assert ("has been rolled back" in upgrade.communicate()[1]) == (way == "atomic")
    if way == "undo":
        cluster.kubectl("rollout", "undo", "statefulset", cluster.name)
    elif way == "rollback":
        cluster.run(*helm, "rollback", "zk", 1, "--wait")
    cluster.wait_members(3)
    assert not any("No quorum" in each for each in cluster.events())
    say(f"pause with a rollback from ordinal {ordinal} ({fault}, {way}): {writer.pause()} s")
    writer.check()


def test_events_name_who_is_hurt_and_the_way_back(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    values = {"tls": {"auto": True}}
    cluster.helm(values)
    cluster.wait_ready(1)
    solr, orders = (cluster.certify(tmp_path, name) for name in ("solr", "orders"))
    for options in (solr, orders):
        cluster.client = options
        cluster.writer()
    own = "/" + min(cluster.aviary(0, "cli", "ls", "/").strip("[]\n").split(", "))
    cluster.helm(values | {"applications": {"solr": {"path": "/solr"}, "bank": {"path": [own, "/more"], "quota": {"znodes": 1}}}})
    assert cluster.event("is shut out").startswith("CN=orders at") and cluster.event(f"create {own}/n-").startswith("CN=solr at")
    cluster.event("so it cannot grow")
    with pytest.raises(AssertionError, match="--set applications=off"):
        cluster.helm(values)
    roll_back(cluster)
    advice = cluster.event("To undo them").partition("them: ")[2]
    assert cluster.ask(0)
    with pytest.raises(AssertionError, match="NoAuth"):
        cluster.ask(0, own)
    cluster.run("sh", "-c", advice)
    assert cluster.ask(0, own)[own] == ""
    cluster.writer().check()
    eventually(lambda: "undo" not in cluster.aviary(0, "doctor"), 60, "the end of the warning", 2)


def test_a_pod_restarts_after_pruning_and_a_crowded_node_is_named(cluster: Namespace) -> None:
    def sync(values: dict) -> None:
        objects = template(THREE | {"namespaceOverride": cluster.namespace, "nodeSelector": {"kubernetes.io/hostname": "node2"}} | values)
        cluster.kubectl("apply", "--prune", "-l", "app.kubernetes.io/instance=zk", "-f", "-", text=yaml.safe_dump_all(objects))
    sync({})
    cluster.wait_members(3)
    for verb in ("status", "doctor"):
        assert "The loss of node node2 would stop the ensemble" in cluster.aviary(0, verb)
    sync({"image": {"tag": "mistyped"}})
    cluster.kill(0)
    eventually(lambda: cluster.starts()[0][1] == 1 and cluster.ask(0), 120, "the restarted server", 2)


@contextlib.contextmanager
def frozen(cluster: Namespace, *pids: str) -> Iterator[None]:
    cluster.run("kill", "-STOP", *pids)
    try:
        yield
    finally:
        cluster.run("kill", "-CONT", *pids)


@pytest.mark.alone
def test_a_dead_node_drains_and_an_old_pod_restarts_without_the_api_server(cluster: Namespace) -> None:
    for number in (1, 2, 3):
        cluster.kubectl("label", "node", f"node{number}", f"topology.kubernetes.io/zone={'abb'[number - 1]}", "--overwrite")
    cluster.helm(THREE | {"podAntiAffinityPreset": "hard", "auth": CHANGES["auth"]})
    cluster.wait_members(3)
    started, pods = time.monotonic(), cluster.pods()
    assert "any one node\nThe loss of zone b would stop" in cluster.aviary(0, "status") and "zone b" in cluster.aviary(0, "doctor")
    cluster.kubectl("label", "node", "--all", "topology.kubernetes.io/zone-")
    node = pods[2]["spec"]["nodeName"]
    [kubelet] = [pid for pid in cluster.run("pgrep", "-x", "kubelet").split() if cluster.run("readlink", f"/proc/{pid}/cwd").strip().endswith(node)]
    with frozen(cluster, kubelet):
        cluster.kill(2)
        begun = time.monotonic()
        try:
            cluster.kubectl("drain", node, "--skip-wait-for-delete-timeout=1")
        finally:
            cluster.kubectl("uncordon", node)
        say(f"a dead node is drained after {time.monotonic() - begun:.0f} s")
    cluster.wait_members(3)
    # The kubelet forgets an unused object after five minutes, and looks for such objects once a minute.
    time.sleep(max(0, started + 420 - time.monotonic()))
    with frozen(cluster, cluster.run("pgrep", "-x", "kube-apiserver").strip()):
        cluster.kill(0)
        eventually(lambda: cluster.run(*cluster.program("ask.py"), pods[0]["status"]["podIP"]), 120, "the restarted server", 1)
    eventually(lambda: cluster.starts()[0][1] == 1, 120, "the count of restarts", 1)
