"""Ensembles on a real Kubernetes, from the Helm chart and from `aviary render kubernetes`.

The writer must keep its session and find all its writes. Pauses depend on the machine, so the tests only print them: pytest -s.
"""
import json
import os
import pathlib
import signal
import statistics
import sys
import time
from collections.abc import Callable

import pytest
import yaml

from harness import places
from harness.certificates import Authority
from harness.chart import template
from harness.cluster import Namespace, say
from harness.manifests import render
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(900)]
ROLLS = int(os.environ.get("ROLLS", 3))
Install = Callable[..., None]


@pytest.fixture(params=["helm", "render"])
def install(request: pytest.FixtureRequest, cluster: Namespace, tmp_path: pathlib.Path) -> Install:
    """install(count, **config) applies the whole description of an ensemble, in one of its two forms."""
    def apply(count: int, **config: int) -> None:
        if request.param == "helm":
            return cluster.helm({"replicaCount": count, "config": config})
        (tmp_path / "spec.yaml").write_text(json.dumps({"ensemble": cluster.name, "servers": count, "config": config}))
        cluster.apply(render("kubernetes", tmp_path / "spec.yaml"))
        cluster.kubectl("annotate", "statefulset", cluster.name, "aviary/dns-cache-seconds=0", "--overwrite")
    return apply


@pytest.fixture
def three(cluster: Namespace) -> Namespace:
    cluster.helm({"replicaCount": 3})
    cluster.wait_members(3)
    return cluster


def test_chart_and_manifests_have_one_design(tmp_path: pathlib.Path) -> None:
    (tmp_path / "spec.yaml").write_text("ensemble: zk-zookeeper\nservers: 3\n")
    designs = []
    for documents in (template({"replicaCount": 3, "liveSettings": False}), list(yaml.safe_load_all(render("kubernetes", tmp_path / "spec.yaml")))):
        kinds = {each["kind"]: each for each in documents}
        pod = kinds["StatefulSet"]["spec"]["template"]["spec"]
        [container] = pod["containers"]
        probes = {key: {**value, "httpGet": value["httpGet"]["path"]} for key, value in container.items() if key.endswith("Probe")}
        designs.append((kinds["Role"]["rules"], probes, container["resources"], pod["terminationGracePeriodSeconds"],
                        sorted(each["name"] for each in container["env"] if each["name"].startswith("AVIARY_"))))
    assert designs[0] == designs[1]


def test_members_follow_the_number(cluster: Namespace, install: Install) -> None:
    install(1)
    cluster.wait_members(1)
    writer, first = cluster.writer(), cluster.starts()[0]
    for count in (3, 5, 3, 1):
        before = cluster.starts()
        install(count)
        cluster.wait_members(count)
        say(f"to {count} servers: {writer.pause()} s")
        assert all(before[each] == start for each, start in cluster.starts().items() if each in before)
    # The old volumes come back, and four pods end at once.
    for count in (5, 1):
        cluster.kubectl("scale", "statefulset", cluster.name, "--replicas", count)
        cluster.wait_members(count)
        say(f"kubectl scale to {count}: {writer.pause()} s")
    assert cluster.starts() == {0: first}
    writer.check()
    assert {f"Adding {cluster.pod(4)} as participant", f"Removing {cluster.pod(1)} from the members"} <= set(cluster.events())


def test_number_and_setting_change_together(cluster: Namespace, install: Install) -> None:
    install(1)
    cluster.wait_members(1)
    writer = cluster.writer()
    for step, count in enumerate((3, 5, 3, 1)):
        install(count, initLimit=70 + step)
        cluster.wait_members(count)
        say(f"to {count} servers with a new setting: {writer.pause()} s")
        assert f"zoo.cfg: initLimit={70 + step}" in cluster.kubectl("logs", cluster.pod(0))
    writer.check()


def test_live_settings_restart_no_pod(cluster: Namespace) -> None:
    def shows(*lines: str) -> bool:
        answers = [cluster.kubectl("exec", "-i", cluster.pod(ordinal), "--", "nc", "localhost", 2181, text="conf") for ordinal in range(3)]
        return all(line in answer.splitlines() for line in lines for answer in answers)
    cluster.helm({"replicaCount": 3, "config": {"minSessionTimeout": 5000}})
    cluster.wait_members(3)
    writer, before = cluster.writer(), cluster.starts()
    assert shows("maxClientCnxns=60", "minSessionTimeout=5000")
    for wrong in ({"config": {"maxCnxns": "many"}}, {"maxSessionTimeout": 3000}):
        with pytest.raises(AssertionError, match="maxCnxns|maxSessionTimeout"):
            cluster.helm({"replicaCount": 3} | wrong)
    cluster.helm({"replicaCount": 3, "maxClientCnxns": 77, "snapCount": 5000})
    eventually(lambda: shows("maxClientCnxns=77", "minSessionTimeout=4000"), 60, "the new settings", 1)
    assert cluster.is_ready(3) and cluster.starts() == before
    cluster.kubectl("delete", "pod", cluster.pod(0))
    cluster.wait_members(3)
    assert shows("maxClientCnxns=77")
    writer.check()


def test_install_and_rolls(cluster: Namespace) -> None:
    begun = time.monotonic()
    cluster.helm({"replicaCount": 3})
    cluster.wait_ready(3)
    say(f"install, until three pods are ready: {time.monotonic() - begun:.1f} s")
    writer, pauses = cluster.writer(), []
    for number in range(ROLLS):
        before = cluster.starts()
        if number % 3 == 0:
            cluster.kubectl("rollout", "restart", "statefulset", cluster.name)
        else:
            cluster.helm({"replicaCount": 3, "image": {"tag": "new" if number // 3 % 2 == 0 else ""}, "initLimit": 10 + (number + 1) // 3})
        cluster.wait_members(3)
        assert not set(before.values()) & set(cluster.starts().values())
        pauses.append(writer.pause())
    say(f"rolls: {pauses} s, median {statistics.median(pauses)} s")
    writer.check()


@pytest.mark.alone
def test_leader_is_deleted_evicted_and_drained(three: Namespace) -> None:
    writer = three.writer()
    assert len({each["spec"]["nodeName"] for each in three.pods().values()}) == 3

    def evict(ordinal: int) -> str:
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": three.pod(ordinal)}}
        return three.kubectl("create", "--raw", f"/api/v1/namespaces/{three.namespace}/pods/{three.pod(ordinal)}/eviction", "-f", "-",
                             text=json.dumps(eviction), check=False)
    for way in ("delete", "evict", "drain"):
        eventually(lambda: three.get("pdb", three.name)["status"]["disruptionsAllowed"] == 1, 60, "a budget", 0.5)
        leader = three.leader()
        node = three.pods()[leader]["spec"]["nodeName"]
        if way == "delete":
            three.kubectl("delete", "pod", three.pod(leader))
        elif way == "evict":
            assert "Success" in evict(leader)
            assert "disruption budget" in evict((leader + 1) % 3)
        else:
            three.kubectl("drain", node)
            three.kubectl("uncordon", node)
        three.wait_members(3)
        say(f"{way} the leader: {writer.pause()} s")
    assert sum(" terminates, and ha" in each for each in three.events()) >= 3
    writer.check()


def test_lost_volumes_of_a_grown_ensemble_heal(cluster: Namespace, install: Install) -> None:
    install(1)
    cluster.wait_members(1)
    cluster.aviary(0, "cli", "create", "/precious", "kept")
    writer = cluster.writer()
    for count in (3, 5):
        install(count)
        cluster.wait_members(count)
        cluster.lose(*range(count // 2))
        cluster.wait_members(count)
        answers = [cluster.ask(each, "/precious") for each in range(count)]
        assert [each["/precious"] for each in answers] == ["kept"] * count
        assert [each["mode"] for each in answers].count("leader") == 1
        say(f"{count // 2} of {count} volumes lost: {writer.pause()} s")
    writer.check()


def test_empty_pod_founds_nothing_while_the_others_are_away(three: Namespace) -> None:
    """Also after `helm uninstall`, which deletes the record and keeps the volumes."""
    three.aviary(0, "cli", "create", "/precious", "kept")
    three.kubectl("scale", "statefulset", three.name, "--replicas", 0)
    eventually(lambda: not three.pods(), 120, "the end of all pods", 0.5)
    three.kubectl("delete", "pvc", f"data-{three.pod(0)}")
    three.kubectl("scale", "statefulset", three.name, "--replicas", 1)
    eventually(lambda: any("Set the replicas to 3 again" in each for each in three.events()), 120, "the reason", 0.5)
    assert "LEADING" not in three.kubectl("logs", three.pod(0))
    three.run("helm", "-n", three.namespace, "uninstall", "zk")
    eventually(lambda: not three.pods(), 120, "the end of all pods", 0.5)
    three.helm({"replicaCount": 3})
    three.wait_members(3)
    assert three.ask(0, "/precious")["/precious"] == "kept"


@pytest.mark.parametrize(("count", "whole"), [(3, False), (1, True)], ids=["volumes", "with-configmap-and-tls"])
def test_copy_in_another_namespace_becomes_a_separate_ensemble(cluster: Namespace, count: int, whole: bool) -> None:
    values = {"replicaCount": count, "tls": {"auto": whole}}
    cluster.helm(values)
    cluster.wait_ready(count)
    cluster.aviary(0, "cli", "create", "/precious", "kept")
    staging = Namespace()
    try:
        for ordinal in range(count):
            claim = cluster.get("pvc", f"data-{cluster.pod(ordinal)}")
            volume = cluster.get("pv", claim["spec"]["volumeName"])
            name, path = f"{staging.namespace}-{ordinal}", volume["spec"]["local"]["path"]
            cluster.run("cp", "-a", path, f"{path}-copy")
            volume["spec"].update(claimRef=None, local={"path": f"{path}-copy"})
            claim["spec"]["volumeName"] = name
            staging.apply(json.dumps({**volume, "metadata": {"name": name}}))
            staging.apply(json.dumps({**claim, "metadata": {"name": claim["metadata"]["name"]}}))
        if whole:
            record = cluster.get("configmap", f"{cluster.name}-ensemble")
            record["metadata"] = {key: record["metadata"][key] for key in ("name", "labels", "annotations")}
            record["metadata"]["annotations"]["meta.helm.sh/release-namespace"] = staging.namespace
            staging.apply(json.dumps(record))
        staging.helm(values)
        advice = eventually(lambda: [each for each in staging.events() if "with the copy: " in each], 120, "the advice", 0.5)[0]
        assert f".{cluster.namespace}.svc" in advice
        for command in ("status", "doctor"):
            assert "has a copy of the volume" in staging.aviary(0, command, check=False)
        cluster.kubectl("rollout", "restart", f"statefulset/{cluster.name}")
        cluster.wait_ready(count)
        cluster.aviary(0, "cli", "create", "/original")
        assert not any("myid:" in staging.kubectl("logs", staging.pod(each)) for each in range(count))
        say(advice + "\n" + staging.run("sh", "-c", advice.split("with the copy: ")[1]))
        staging.wait_ready(count)
        staging.aviary(0, "cli", "create", "/copy")
        assert cluster.namespace not in staging.aviary(0, "cli", "config")
        assert "[copy, precious, zookeeper]" in staging.aviary(0, "cli", "ls", "/")
        assert "[original, precious, zookeeper]" in cluster.aviary(0, "cli", "ls", "/")
    finally:
        print(staging.report())
        staging.close()


def test_recovery_from_one_volume_and_from_the_backup(cluster: Namespace) -> None:
    """The commands are those of the manual."""
    cluster.helm({"replicaCount": 3, "backup": {"enabled": True}})
    cluster.wait_members(3)
    cluster.aviary(0, "cli", "create", "/precious", "kept")
    assert cluster.ask(1, "/precious")["/precious"] == "kept"
    assert "serves" in cluster.aviary(1, "recover", "--accept-loss", check=False)
    cluster.lose(0, 2)
    advice = f"kubectl exec {cluster.pod(1)} -- aviary recover --plan"
    eventually(lambda: advice in cluster.kubectl("logs", cluster.pod(1)), 120, "the advice in the log", 0.5)
    assert f"{cluster.pod(1)} has more data" in cluster.aviary(0, "recover", "--accept-loss", check=False)
    assert "may be missing" in cluster.aviary(1, "recover", "--plan")
    assert "--accept-loss" in cluster.aviary(1, "recover", check=False)
    cluster.aviary(1, "recover", "--accept-loss")
    cluster.wait_members(3)
    assert [cluster.ask(each, "/precious")["/precious"] for each in range(3)] == ["kept"] * 3
    starts = cluster.starts()
    assert "serves already" in cluster.aviary(1, "recover", "--accept-loss") and cluster.starts() == starts

    def backup(*words: str) -> str:
        return cluster.kubectl("exec", f"deploy/{cluster.name}-backup", "--", "aviary", *words)

    def logged_write() -> str:
        # What was written before the backup connected is in its snapshot, and has no history there.
        cluster.aviary(0, "cli", "set", "/later", "too")
        return json.loads(backup("history", "/later", "--data", "/backup/zookeeper", "--json").splitlines()[0])["zxid"]
    cluster.aviary(0, "cli", "create", "/later")
    zxid = eventually(logged_write, 120, "a write in the log of the backup", 1)
    cluster.aviary(0, "cli", "delete", "/precious")
    backup("restore", "/backup/zookeeper", "--to", zxid, "--path", "/precious", "--server", cluster.name,
           "--credential", "/run/aviary/admin/credential")
    assert cluster.ask(2, "/precious")["/precious"] == "kept"
    cluster.lose(0, 1, 2)
    cluster.kubectl("delete", "pod", "-l", "app.kubernetes.io/component=backup")
    eventually(lambda: "--timeout" in backup("recover", "--help"), 120, "the new pod of the backup", 1)
    eventually(lambda: any("No pod has reported data" in each for each in cluster.events()), 120, "the advice", 0.5)
    kubectl = f"kubectl -n {cluster.namespace} exec"
    cluster.run("bash", "-ec", f"set -o pipefail; {kubectl} deploy/{cluster.name}-backup -- tar -C /backup -c zookeeper | "
                f"{kubectl} -i {cluster.pod(0)} -- tar -C /bitnami/zookeeper -x")
    cluster.aviary(0, "recover", "--also", "/bitnami/zookeeper/zookeeper", "--accept-loss")
    cluster.wait_members(3)
    assert cluster.ask(2, "/later")["/later"] == "too"


def test_commands_in_a_pod_mean_its_ensemble(three: Namespace) -> None:
    status = json.loads(three.aviary(1, "status", "--json"))
    assert sorted(each["mode"] for each in status["servers"]) == ["follower", "follower", "leader"]
    wanted = (three.leader() + 1) % 3
    three.aviary(0, "leader", "move", wanted + 1)
    assert three.leader() == wanted
    three.aviary(2, "cli", "create", "/seen")
    assert "created" in three.aviary(2, "history", "/seen")
    assert not [each for each in json.loads(three.aviary(0, "doctor", "--json")) if each["severity"] == "error"]
    assert json.loads(three.aviary(0, "top", "--by", "client", "--once", "--json"))
    copy = "/bitnami/zookeeper/copy"
    # `history` also succeeds for a copy that does not have the znode yet.
    is_copied = f'[ -n "$(aviary history /seen --data {copy})" ]'
    three.kubectl("exec", three.pod(0), "--", "sh", "-c",
                  f"aviary backup {copy} & for try in $(seq 60); do sleep 1; {is_copied} && break; done; kill $!; wait")
    assert "created" in three.aviary(0, "history", "/seen", "--data", copy)


@pytest.mark.alone
def test_ensemble_serves_without_the_api_server(three: Namespace) -> None:
    writer, leader, before = three.writer(), three.leader(), three.starts()
    addresses = [each["status"]["podIP"] for each in three.pods().values()]
    server = int(three.run("pgrep", "-x", "kube-apiserver"))
    three.run("kill", f"-{signal.SIGSTOP}", server)
    try:
        three.kill(leader)
        ask = [sys.executable, places.INTEROP / "harness" / "kubernetes" / "ask.py"]
        for address in addresses:
            assert eventually(lambda address=address: json.loads(three.run(*ask, address)), 120, "a server", 1)["members"] == [1, 2, 3]
    finally:
        three.run("kill", f"-{signal.SIGCONT}", server)
    eventually(lambda: three.starts()[leader] == (before[leader][0], 1), 120, "the count of restarts", 0.5)
    three.wait_members(3)
    writer.check()


def test_tls_secret_is_renewed_in_running_pods(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    authority = Authority(tmp_path)
    names = f"DNS:{cluster.name}.{cluster.namespace},DNS:*.{cluster.name}-headless.{cluster.namespace}.svc.cluster.local"

    def issue(subject: str) -> None:
        certificate, key = authority.issue(subject, f"/CN={subject}", names)
        files = {"tls.crt": certificate, "tls.key": key, "ca.crt": authority.certificate}
        cluster.apply(json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "tls"}, "type": "kubernetes.io/tls",
                                  "stringData": {name: path.read_text() for name, path in files.items()}}))

    def shows(subject: str) -> bool:
        return all(subject in cluster.run("openssl", "s_client", "-connect", f"{each['status']['podIP']}:3181", "-verify_return_error",
                                          "-CAfile", authority.certificate) for each in cluster.pods().values())
    issue("the-first")
    cluster.apply(json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "mine"}, "stringData": {"credential": "ops:pw"}}))
    values = {"tls": {kind: {"enabled": True, "secretName": "tls"} for kind in ("client", "quorum")}, "backup": {"enabled": True},
              "admin": {"existingSecret": "mine"}, "dataLogDir": "/datalog"}
    for count in (1, 3):
        cluster.helm({"replicaCount": count, **values})
        cluster.wait_members(count)
    cluster.kubectl("rollout", "status", f"deploy/{cluster.name}-backup", "--timeout=200s")
    assert shows("the-first")
    before = cluster.starts()
    issue("the-second")
    eventually(lambda: shows("the-second"), 200, "the new certificate", 2)
    assert cluster.starts() == before


def test_temporary_volumes_begin_anew(cluster: Namespace) -> None:
    cluster.helm({"persistence": {"enabled": False}})
    cluster.wait_members(1)
    cluster.kubectl("delete", "pod", cluster.pod(0))
    cluster.wait_members(1)


def test_observers_and_groups_of_a_spec(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    spec = tmp_path / "spec.yaml"
    for roles in (["participant"] * 3 + ["observer"], ["participant"] * 5):
        spec.write_text(json.dumps({"ensemble": cluster.name, "servers": [{"id": id, "role": role} for id, role in enumerate(roles, 1)]}))
        cluster.apply(render("kubernetes", spec))
        cluster.wait_members(len(roles))
        eventually(lambda roles=roles: cluster.ask(0)["config"].count("participant") == roles.count("participant"), 60, "the roles", 0.5)


def test_random_faults(cluster: Namespace) -> None:
    """This seed begins with a failed roll and its rollback."""
    cluster.run(sys.executable, places.TORTURE / "pods.py", "--seconds", 90, "--seed", 23, "--inside")
