"""The Helm chart without a cluster: what it renders, and what it refuses. test_kubernetes.py installs it."""
import pathlib
import shutil
import subprocess

import kubernetes_validate
import pytest
import yaml

from harness import places
from harness.chart import CHART, helm, template

pytestmark = pytest.mark.ours
EVERYTHING = {
    "replicaCount": 5, "dataLogDir": "/datalog", "commonLabels": {"team": "{{ .Release.Name }}"}, "commonAnnotations": {"a": "b"},
    "global": {"imageRegistry": "example.com", "imagePullSecrets": ["one"], "defaultStorageClass": "fast"},
    "image": {"pullSecrets": [{"name": "two"}]}, "config": {"jute": {"maxbuffer": 4194304}, "a_b": True, "ssl.quorum.protocol": "$(X)"},
    "extraEnvVars": [{"name": "ZOO_LOG_LEVEL", "value": "warn"}], "extraEnvVarsCM": "more", "podAntiAffinityPreset": "hard",
    "nodeSelector": {"disk": "ssd"}, "tolerations": [{"key": "zk", "operator": "Exists"}], "priorityClassName": "high",
    "resources": {"limits": {"memory": "1Gi"}}, "podAnnotations": {"c": "d"}, "podLabels": {"e": "f"},
    "tls": {"client": {"enabled": True, "existingSecret": "stores", "keystorePassword": "p", "truststorePassword": "q"},
            "quorum": {"enabled": True, "secretName": "tls"}},
    "auth": {"client": {"enabled": True, "serverUsers": "ann", "serverPasswords": "secret"}},
    "service": {"type": "NodePort", "nodePorts": {"tls": 31000}, "disableBaseClientPort": True},
    "networkPolicy": {"allowExternal": False, "ingressNSMatchLabels": {"g": "h"}}, "pdb": {"minAvailable": 3},
    "metrics": {"enabled": True, "serviceMonitor": {"enabled": True, "interval": "10s"}, "prometheusRule": {"enabled": True}},
    "backup": {"enabled": True, "remote": "s:b", "podAnnotations": {"i": "j"}}, "restore": {"from": "s:a"}, "enabled": True, "heapSize": 512,
}


def pods(documents: list[dict]) -> dict:
    [found] = [each["spec"]["template"] for each in documents if each["kind"] == "StatefulSet"]
    return found


@pytest.mark.parametrize("values", [{}, EVERYTHING, {"tls": {"auto": True, "extraNames": ["zk.example.com"]}, "backup": {"enabled": True}}])
def test_chart_is_valid(values: dict) -> None:
    ran = helm("lint", "--strict", CHART, values=values)
    assert ran.returncode == 0, ran.stdout
    for document in template(values):
        assert not document["kind"].startswith(("Cluster", "Custom"))
        if not document["apiVersion"].startswith("monitoring."):
            kubernetes_validate.validate(document, "1.30", strict=True)


def test_rendering_is_the_same_each_time_and_has_no_password() -> None:
    assert helm("template", "zk", CHART).stdout == helm("template", "zk", CHART).stdout
    assert [each["metadata"]["name"] for each in template({}) if set(each) & {"data", "stringData"}] == ["zk-zookeeper-settings"]


def test_number_of_replicas_is_not_in_the_pods() -> None:
    assert pods(template({**EVERYTHING, "replicaCount": 1})) == pods(template(EVERYTHING))


def test_values_reach_the_server() -> None:
    [container] = pods(template(EVERYTHING))["spec"]["containers"]
    variables = {each["name"]: each.get("value") for each in container["env"]}
    assert len(variables) == len(container["env"])
    assert variables.items() >= {"ZOO_CFG_jute_maxbuffer": "4194304", "ZOO_CFG_EXTRA": "a_b=true", "ZOO_LOG_LEVEL": "warn",
                                 "ZOO_CFG_ssl_quorum_protocol": "$$(X)", "ZOO_DATA_LOG_DIR": "/datalog",
                                 "ZOO_CFG_aviary_advertiseAddresses": "never"}.items()
    version = subprocess.run([places.aviary_binary(), "--version"], text=True, capture_output=True).stdout.split()[0]
    assert container["image"] == f"example.com/aviary:{version}"


@pytest.mark.parametrize(("values", "reason"), [
    ({"replicaCount": -1}, "replicaCount"), ({"persistence": {"size": "8GB"}}, "persistence/size"), ({"backup": {"keeps": "1d"}}, "keeps"),
    ({"image": {"repository": "bitnamilegacy/zookeeper"}}, "needs Aviary's image"), ({"configuration": "a=b"}, "below `config`"),
    ({"config": {"dataDir": "/x"}}, "own value of dataDir"), ({"tls": {"client": {"enabled": True}}}, "needs secretName"),
    ({"auth": {"client": {"enabled": True}}}, "auth.client needs"), ({"minServerId": 0}, "must be 1"), ({"backup": None}, "--reuse-values"),
    ({"tls": {"auto": True, "quorum": {"enabled": True, "secretName": "tls"}}}, "its own CA"), ({"tls": {"stage": "closed"}}, "stage"),
    ({"tls": {"enabled": True}}, "tls.auto=true"), ({"allowAnonymousLogin": False}, "keeps no client out"), ({"maxClientCnxns": "many"}, "maxClientCnxns"),
    ({"securityContext": {"runAsUser": 7}}, "securityContext.runAsUser"), ({"service": {"tls": {"client_enable": True}}}, "tls.client.enabled"),
    ({"fullnameOverride": "z" * 53}, "52 characters"), ({"restore": {"to": "0x1"}}, "needs restore.from"), ({"command": ["sh"]}, "command"),
    ({"tls": {"client": {"enable": True}}}, "tls.client.enabled"), ({"applications": {"a": {"reads": "b"}}}, "no other application"),
    ({"applications": {"a": {"path": ["/a", "/b"]}, "b": {"path": "/b/c"}}}, "overlap"),
    ({"serviceAccount": {"create": False}}, "serviceAccount.name"), ({"serviceAccount": {"name": "default"}}, "serviceAccount.name"),
])
def test_wrong_values_are_refused_with_a_reason(values: dict, reason: str) -> None:
    ran = helm("template", "zk", CHART, values=values)
    assert ran.returncode != 0 and reason in ran.stderr.replace("persistence.size", "persistence/size")


@pytest.mark.parametrize("account, name", [({"create": True}, "zk-zookeeper"), ({"create": False, "name": "own"}, "own")])
def test_only_the_account_of_the_pods_gets_rights(account: dict, name: str) -> None:
    [binding] = [each for each in template({"serviceAccount": account}) if each["kind"] == "RoleBinding"]
    assert [each["name"] for each in binding["subjects"]] == [name]


def test_alerts_are_those_of_compose_for_this_release(tmp_path: pathlib.Path) -> None:
    assert (CHART / "files" / "alerts.yml").read_text() == (places.ROOT / "compose" / "monitoring" / "alerts.yml").read_text()
    [rule] = [each for each in template(EVERYTHING) if each["kind"] == "PrometheusRule"]
    assert all('job="zk-zookeeper-metrics", namespace="default"' in each["expr"] for each in rule["spec"]["groups"][0]["rules"])
    (tmp_path / "rules.yml").write_text(yaml.safe_dump(rule["spec"]))
    subprocess.run(["promtool", "check", "rules", tmp_path / "rules.yml"], check=True)


def test_chart_works_as_a_sub_chart(tmp_path: pathlib.Path) -> None:
    shutil.copytree(CHART, tmp_path / "charts" / "aviary")
    dependency = {"name": "aviary", "alias": "zookeeper", "version": "*", "condition": "zookeeper.enabled"}
    (tmp_path / "Chart.yaml").write_text(yaml.safe_dump({"apiVersion": "v2", "name": "solr", "version": "1.0.0", "dependencies": [dependency]}))
    assert template({"zookeeper": {"enabled": True, "replicaCount": 3}}, tmp_path) == template({"replicaCount": 3})


def test_values_for_bitnamis_chart_have_their_effect() -> None:
    numbers = {"replicaCount": 3, "maxClientCnxns": 300, "tickTime": 1000, "revisionHistoryLimit": 2}
    harmless = {"command": ["/scripts/setup.sh"], "securityContext": {"enabled": True, "fsGroup": 1001, "runAsUser": 1001}}
    assert template({key: str(value) for key, value in numbers.items()} | harmless) == template(numbers)
    documents = template({"resourcesPreset": "micro", "global": {"compatibility": {"openshift": {"adaptSecurityContext": "force"}}},
                          "service": {"ipFamilyPolicy": "PreferDualStack"}})
    [container] = pods(documents)["spec"]["containers"]
    assert container["resources"]["limits"]["memory"] == "384Mi" and "runAsUser" not in container["securityContext"]
    assert [each["spec"]["ipFamilyPolicy"] for each in documents if each["kind"] == "Service"] == ["PreferDualStack"] * 2


def test_backup_fits_a_cloud_account() -> None:
    proxy = {"name": "HTTPS_PROXY", "value": "proxy.example.com"}
    [pod] = [each["spec"]["template"]["spec"] for each in template(EVERYTHING | {"extraEnvVars": [proxy]}) if each["kind"] == "Deployment"]
    assert pod["serviceAccountName"] == "zk-zookeeper" and not pod["automountServiceAccountToken"]
    assert proxy in pod["containers"][0]["env"] and pod["initContainers"][0]["image"].startswith("example.com/rclone/rclone:")


def test_gitops_keeps_the_settings_the_ca_and_the_backup() -> None:
    objects = [each["metadata"] for each in template({"image": {"tag": "old"}, "tls": {"auto": True}, "backup": {"enabled": True}})]
    kept = {each["name"] for each in objects if "Prune=false" in each.get("annotations", {}).get("argocd.argoproj.io/sync-options", "")}
    assert kept == {f"zk-zookeeper-{name}" for name in ("settings", "ca", "backup")}
