"""The chart's backup in object storage, a restore and a clone by a value, and the backup's alerts in a real Prometheus."""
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
from harness.chart import CHART
from harness.cluster import Namespace, say
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(1500)]
RCLONE = places.TOOLS / "rclone/bin/rclone"
NODE = "10.200.0.1"


@contextlib.contextmanager
def running(cluster: Namespace, *words: object) -> Iterator[None]:
    """Runs a program on the cluster's node."""
    with subprocess.Popen([*cluster.inside, "sh", "-c", '"$@" & read end; kill $!', "sh", *map(str, words)], stdin=subprocess.PIPE):
        yield


def in_backup(cluster: Namespace, *words: str) -> str:
    return cluster.kubectl("exec", f"deploy/{cluster.name}-backup", "--", *words)


def test_backup_outlives_its_namespace(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    def write(path: str) -> None:
        cluster.aviary(0, "cli", "create", path, "kept")
        eventually(lambda: "created" in in_backup(cluster, "aviary", "history", path, "--data", "/backup/zookeeper"), 180, "the backup", 2)

    def is_idle() -> bool:
        known = set(tmp_path.rglob("*.tar"))
        time.sleep(45)
        return known == set(tmp_path.rglob("*.tar"))

    def install(restore: dict, more: dict) -> Namespace:
        space = Namespace()
        stack.callback(space.close)
        stack.callback(lambda: print(space.report()))
        space.helm(values | {"restore": {"from": "store:backups/zk"} | restore} | more)
        return space
    clusters.add_image(places.aviary_binary(), "rclone:test", tool=RCLONE)
    (tmp_path / "backups").mkdir()
    config = f"[store]\ntype = s3\nprovider = Rclone\naccess_key_id = test\nsecret_access_key = secret\nendpoint = http://{NODE}:9000\n"
    values = {"replicaCount": 3, "dataLogDir": "/datalog", "rclone": {"image": "rclone:test", "config": config}}
    backup = {"backup": {"enabled": True, "remote": "store:backups/zk", "rotate": "20s"}}
    with contextlib.ExitStack() as stack:
        stack.enter_context(running(cluster, RCLONE, "serve", "s3", "--addr", f"{NODE}:9000", "--auth-key", "test,secret", tmp_path))
        cluster.helm(values | {"backup": backup["backup"] | {"rotate": "1h"}, "extraEnvVars": [{"name": "RCLONE_S3_SECRET_ACCESS_KEY", "value": "wrong"}]})
        eventually(lambda: "SignatureDoesNotMatch" in cluster.kubectl("logs", f"deploy/{cluster.name}-backup"), 240, "the wrong key", 2)
        time.sleep(20)
        assert "readyReplicas" not in cluster.get("deploy", f"{cluster.name}-backup")["status"]
        cluster.helm(values | backup)
        cluster.wait_members(3)
        cluster.kubectl("rollout", "status", f"deploy/{cluster.name}-backup")
        write("/early")
        time.sleep(1)
        moment = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime())
        write("/late")
        eventually(lambda: any(b"/late" in each.read_bytes() for each in tmp_path.rglob("*.tar")), 120, "an object", 1)
        eventually(is_idle, 200, "two rotations without an upload")

        clone = install({"to": moment}, {"replicaCount": 1, "tls": {"revoked": ["abc1"]}})
        clone.wait_members(1)
        clone.aviary(0, "cli", "create", "/served")
        epochs = [int(clone.aviary(0, "cli", "stat", path).split()[2], 16) >> 32 for path in ("/zookeeper/access", "/served")]
        assert epochs[0] < epochs[1], "the restore must revoke before the server starts"
        answer = clone.ask(0, "/early", "/late")
        assert (answer["/early"], answer["/late"]) == ("kept", None) and cluster.namespace not in answer["config"]
        original, other = (each.get("configmap", f"{each.name}-ensemble")["data"]["identity"] for each in (cluster, clone))
        assert original != other

        write("/last")
        begun = time.monotonic()
        cluster.kubectl("delete", "namespace", cluster.namespace)
        say(f"the namespace is gone after {time.monotonic() - begun:.0f} s")
        back = install({}, backup)
        back.wait_members(3)
        say(back.event("Restored from"))
        assert back.ask(2, "/last")["/last"] == "kept"
        # The value stays, and must not restore again.
        back.aviary(0, "cli", "create", "/new", "kept")
        back.kubectl("delete", "pod", *map(back.pod, range(3)))
        back.wait_members(3)
        assert back.ask(0, "/new")["/new"] == "kept"

        eventually(lambda: len({each.parent for each in tmp_path.rglob("*.tar")}) == 2, 180, "the new ensemble's backup", 1)
        third = install({}, {"replicaCount": 1})
        assert f"store:backups/zk/{original}" in third.event("are of 2 ensembles")
        third.helm(values | {"replicaCount": 1, "restore": {"from": f"store:backups/zk/{original}"}})
        third.wait_members(1)
        assert third.ask(0, "/last")["/last"] == "kept"


def test_alerts_of_the_backup_fire(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    """The rules are the chart's, with a minute in place of two days, and without their delays."""
    def ask(path: str) -> dict:
        return json.loads(cluster.run("curl", "-fsS", f"http://{NODE}:9090/api/v1/{path}"))["data"]

    def firing() -> set[str]:
        return {each["labels"]["alertname"] for each in ask("alerts")["alerts"] if each["state"] == "firing"}
    cluster.helm({"metrics": {"enabled": True}, "backup": {"enabled": True, "trial": "5s"}})
    cluster.wait_members(1)
    rules = yaml.safe_load((CHART / "files/alerts.yml").read_text().replace("2 * 86400", "60"))["groups"][0]["rules"]
    rules = [each | {"for": "0s"} for each in rules if each["alert"].startswith("Backup")]
    (tmp_path / "rules.yml").write_text(json.dumps({"groups": [{"name": "backup", "rules": rules}]}))
    job = {"job_name": "zookeeper", "static_configs": [{"targets": [f"{cluster.name}-metrics.{cluster.namespace}:9141"]}]}
    (tmp_path / "prometheus.yml").write_text(json.dumps({"global": {"scrape_interval": "3s", "evaluation_interval": "3s"},
                                                         "rule_files": ["rules.yml"], "scrape_configs": [job]}))
    with running(cluster, "prometheus", f"--config.file={tmp_path}/prometheus.yml", f"--storage.tsdb.path={tmp_path}/tsdb", "--log.level=warn"):
        eventually(lambda: ask("query?query=backup_trial_ok")["result"] and not firing(), 240, "a good backup", 3)
        in_backup(cluster, "sh", "-c", "for file in /backup/zookeeper/history-*/version-2/*.*; do echo damaged >$file; done")
        eventually(lambda: "BackupTrialFailed" in firing(), 120, "the failed trial", 1)
        cluster.kubectl("scale", f"deploy/{cluster.name}-backup", "--replicas=0")
        eventually(lambda: firing() >= {"BackupBehind", "BackupTrialOverdue"}, 180, "the alerts", 3)
        eventually(lambda: "the backup" in cluster.aviary(0, "doctor", check=False), 120, "the doctor's warning", 5)
