"""A StatefulSet that was written for another image starts its pods one after the other, although the first start needs all voters."""
import json

import pytest

from harness.cluster import Namespace
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(600)]


def test_pods_that_start_in_order_form_an_ensemble(cluster: Namespace) -> None:
    labels = {"app": cluster.name}
    servers = [f"server.{each + 1}={cluster.pod(each)}.{cluster.name}.{cluster.namespace}.svc.cluster.local:2888:3888;2181" for each in range(3)]
    container = {
        "name": "zookeeper", "image": "aviary:new", "imagePullPolicy": "Never",
        "command": ["sh", "-c", "ZOO_MY_ID=$((${HOSTNAME##*-} + 1)) exec /docker-entrypoint.sh zkServer.sh start-foreground"],
        "env": [{"name": "ZOO_SERVERS", "value": " ".join(servers)}, {"name": "ZOO_4LW_COMMANDS_WHITELIST", "value": "*"}],
        "readinessProbe": {"exec": {"command": ["sh", "-c", "echo ruok | nc 127.0.0.1 2181 | grep imok"]}, "periodSeconds": 2, "timeoutSeconds": 5},
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
    pod = {"containers": [container], "securityContext": {"runAsNonRoot": True, "fsGroup": 1000, "seccompProfile": {"type": "RuntimeDefault"}}}
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    cluster.apply(json.dumps({"apiVersion": "v1", "kind": "Service", "metadata": {"name": cluster.name},
                              "spec": {"clusterIP": "None", "selector": labels, "ports": [{"port": 2181}]}}))
    cluster.apply(json.dumps({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": cluster.name}, "spec": {
        "serviceName": cluster.name, "replicas": 3, "podManagementPolicy": "OrderedReady", "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod}, "volumeClaimTemplates": [claim]}}))
    cluster.wait_ready(3)
    eventually(lambda: sorted(cluster.ask(each)["mode"] for each in range(3)) == ["follower", "follower", "leader"], 180, "a leader", every=2)
    assert "aviary.firstStartNeedsAll" in cluster.kubectl("logs", cluster.pod(0))
