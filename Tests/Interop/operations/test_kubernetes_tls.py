"""The chart's `tls.auto` on a real Kubernetes: the pods make a CA, and manage an ensemble that needs certificates and logins."""
import base64
import json
import pathlib

import pytest

from harness.chart import template
from harness.cluster import Namespace, say
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(1200)]


def refuses(cluster: Namespace, client: dict) -> None:
    usual, cluster.client = cluster.client, client
    with pytest.raises(AssertionError, match="kazoo"):
        cluster.ask(0)
    cluster.client = usual
    assert cluster.ask(0)


def test_backup_does_not_get_the_key_of_the_ca() -> None:
    [pod] = [each["spec"]["template"]["spec"] for each in template({"tls": {"auto": True}, "backup": {"enabled": True}})
             if each["kind"] == "Deployment"]
    [secret] = [each["projected"]["sources"][0]["secret"] for each in pod["volumes"] if "zk-zookeeper-ca" in json.dumps(each)]
    assert [each["key"] for each in secret["items"]] == ["backup.pem", "ca.pem"] and not pod["automountServiceAccountToken"]


def test_running_release_is_closed_and_stays_manageable(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    def upgrade(count: int, stage: str | None) -> None:
        cluster.helm({"replicaCount": count, "tls": {"auto": True, "stage": stage} if stage else {}, "backup": {"enabled": True},
                      "auth": {"client": {"enabled": True, "serverUsers": "ann", "serverPasswords": "secret"}},
                      "config": {"sessionRequireClientSASLAuth": True}, "extraEnvVars": [{"name": "AVIARY_POD_TLS_SECONDS", "value": "60"}]})
        cluster.wait_members(count)

    def shown() -> str:
        """Returns the certificate of the first pod, which must be valid for the name of the service."""
        text = cluster.run("openssl", "s_client", "-connect", f"{cluster.pods()[0]['status']['podIP']}:2181", "-verify_return_error",
                           "-CAfile", tls["ca"], "-cert", tls["certfile"], "-verify_hostname", f"{cluster.name}.{cluster.namespace}")
        return text.split("CERTIFICATE-----")[1]

    def backup(*words: str) -> str:
        return cluster.kubectl("exec", f"deploy/{cluster.name}-backup", "--", "aviary", *words)
    cluster.client = login = {"sasl_options": {"mechanism": "DIGEST-MD5", "username": "ann", "password": "secret"}}
    upgrade(3, None)
    assert "tls.auto=true" in cluster.aviary(0, "tls", "secret", "orders", check=False)
    plain = cluster.writer()
    upgrade(3, "accepted")
    tls = cluster.certify(tmp_path, "orders")
    cluster.client = login | tls
    writer = cluster.writer()
    upgrade(3, "preferred")
    plain.check()
    upgrade(3, "required")
    first, starts = shown(), cluster.starts()
    for client in (login, tls, login | {"use_ssl": True, "ca": tls["ca"]}):
        refuses(cluster, client)
    for count in (5, 3):
        upgrade(count, "required")
    eventually(lambda: shown() != first, 90, "a renewed certificate", 2)
    assert cluster.starts() == starts

    assert json.loads(cluster.aviary(1, "status", "--json"))["ready"]
    assert not [each for each in json.loads(cluster.aviary(0, "doctor", "--json")) if each["severity"] == "error"]
    assert json.loads(cluster.aviary(0, "top", "--by", "client", "--once", "--json"))
    assert "serves" in cluster.aviary(1, "recover", "--accept-loss", check=False)
    wanted = (cluster.leader() + 1) % 3
    cluster.aviary(0, "leader", "move", wanted + 1)
    assert cluster.leader() == wanted
    cluster.kubectl("delete", "events", "--field-selector", "reason=HandOver")
    cluster.kubectl("delete", "pod", cluster.pod(wanted))
    cluster.wait_members(3)
    assert any(each.startswith(f"{cluster.pod(wanted)} terminates, and") for each in cluster.events())

    cluster.aviary(0, "cli", "create", "/precious", "kept")
    seen = eventually(lambda: json.loads(backup("history", "/precious", "--data", "/backup/zookeeper", "--json")), 180, "the backup", 2)
    cluster.aviary(0, "cli", "delete", "/precious")
    backup("restore", "/backup/zookeeper", "--to", seen["zxid"], "--path", "/precious", "--server", cluster.name,
           "--credential", "/run/aviary/admin/credential")
    assert cluster.ask(2, "/precious")["/precious"] == "kept"
    say(f"longest pause with TLS: {writer.pause()} s")
    writer.check()


def test_applications_get_their_subtrees_and_secrets(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    def upgrade(*names: str, revoked: tuple[str, ...] = ()) -> None:
        cluster.helm({"replicaCount": 3, "tls": {"auto": True, "revoked": revoked}, "backup": {"enabled": True},
                      "applications": {name: {"path": f"/{name}", "quota": {"znodes": 2000000}} for name in names}})

    def files(name: str, other_than: dict | None = None) -> dict:
        def fetch() -> dict | None:
            data = cluster.get("secret", f"{cluster.name}-app-{name}")["data"]
            own, ca = (tmp_path / str(hash(data[key])) for key in ("client.pem", "ca.pem"))
            own.write_bytes(base64.b64decode(data["client.pem"]))
            ca.write_bytes(base64.b64decode(data["ca.pem"]))
            found = {"use_ssl": True, "ca": str(ca), "certfile": str(own), "keyfile": str(own)}
            return found if found != other_than else None
        return eventually(fetch, 180, f"the Secret of {name}", 1)

    def policy() -> dict:
        return json.loads(cluster.aviary(0, "cli", "get", "/zookeeper/access"))
    upgrade("shop", "bank")
    cluster.wait_ready(3)
    starts, shop, bank = cluster.starts(), files("shop"), files("bank")
    eventually(lambda: policy()["pending"] == [], 120, "the policy", 1)
    cluster.aviary(1, "cli", "create", "/shop/a", "42")
    cluster.client = bank
    with pytest.raises(AssertionError, match="NoAuth"):
        cluster.ask(0, "/shop/a")
    cluster.client = shop
    assert cluster.ask(0, "/shop/a")["/shop/a"] == "42"
    serial = cluster.run("openssl", "x509", "-noout", "-serial", "-in", shop["certfile"]).strip().partition("=")[2]
    upgrade("shop", revoked=(serial,))
    cluster.client = new = files("shop", shop)
    refuses(cluster, shop)
    cluster.client = bank
    with pytest.raises(AssertionError, match="kazoo"):
        cluster.ask(0, "/bank")
    cluster.aviary(0, "tls", "replace-ca")
    cluster.client = files("shop", new)
    cluster.aviary(0, "tls", "replace-ca", "--finish", "--if-all-renewed")
    assert cluster.ask(2, "/shop/a")["/shop/a"] == "42" and cluster.starts() == starts
    eventually(lambda: cluster.kubectl("exec", f"deploy/{cluster.name}-backup", "--", "aviary", "history", "/shop/a", "--data", "/backup/zookeeper"),
               180, "the backup", 2)


def test_the_cures_work_on_a_full_tree(cluster: Namespace) -> None:
    def upgrade(applications: dict, *revoked: str) -> None:
        cluster.helm({"replicaCount": 1, "tls": {"auto": True, "revoked": revoked}, "config": {"aviary.memoryLimitMb": 16}, "applications": applications})
        wanted = {"version": 1, "applications": applications, "pending": [], "revoked": list(revoked)}
        eventually(lambda: json.loads(cluster.aviary(0, "cli", "get", "/zookeeper/access")).items() >= wanted.items(), 180, "the policy", 1)
    upgrade({"shop": {"path": "/shop"}, "bank": {"path": "/bank"}})
    fill = 'for size in 100000 10000 1000 1; do while aviary cli create -s /shop/ "$(printf %0${size}d 0)" 2>&1; do :; done; done'
    assert cluster.kubectl("exec", cluster.pod(0), "--", "sh", "-c", fill).count("Created") > 15
    upgrade({"shop": {"path": "/shop", "quota": {"znodes": 5}}}, "abc1")
    eventually(lambda: "countHardLimit=5" in cluster.aviary(0, "cli", "get", "/zookeeper/quota/shop/zookeeper_limits"), 60, "the quota", 1)


def test_the_secret_of_an_application_is_renewed(cluster: Namespace) -> None:
    def certificate() -> str:
        return cluster.get("secret", f"{cluster.name}-app-shop")["data"]["client.pem"]
    cluster.helm({"replicaCount": 1, "tls": {"auto": True}, "applications": {"shop": {"path": "/shop"}},
                  "extraEnvVars": [{"name": "AVIARY_POD_TLS_SECONDS", "value": "30"}]})
    first = eventually(certificate, 180, "the Secret", 1)
    eventually(lambda: certificate() != first, 180, "a new certificate", 2)


@pytest.mark.alone
def test_one_value_closes_a_release_and_its_ca_can_be_replaced(cluster: Namespace, tmp_path: pathlib.Path) -> None:
    def restart_all() -> None:
        cluster.kubectl("delete", "pod", "-l", "app.kubernetes.io/instance=zk,app.kubernetes.io/name=zookeeper")
        cluster.wait_ready(3)
    cluster.helm({"replicaCount": 3, "tls": {"auto": True}})
    cluster.wait_ready(3)
    old = cluster.certify(tmp_path, "old")
    cluster.aviary(0, "cli", "create", "/precious", "kept")
    # Without the stages, in both directions. The CA stays.
    for client in ({}, old):
        cluster.helm({"replicaCount": 3, "tls": {"auto": bool(client)}})
        restart_all()
        cluster.client = client
        assert cluster.ask(1, "/precious")["/precious"] == "kept"
    # Without the API server, a server restarts with the CA of the mounted Secret.
    address, server = cluster.pods()[1]["status"]["podIP"], int(cluster.run("pgrep", "-x", "kube-apiserver"))
    cluster.run("kill", "-STOP", server)
    try:
        cluster.kill(1)
        eventually(lambda: cluster.run(*cluster.program("ask.py"), address), 120, "the restarted server", 1)
    finally:
        cluster.run("kill", "-CONT", server)
    eventually(lambda: cluster.starts()[1][1] == 1, 120, "the count of restarts", 0.5)
    cluster.kubectl("patch", "secret", f"{cluster.name}-ca", "-p", '{"data": null}')
    assert "no longer has the CA" in cluster.aviary(0, "tls", "secret", "new", check=False)
    restart_all()
    cluster.client = cluster.certify(tmp_path, "new")
    assert cluster.ask(1, "/precious")["/precious"] == "kept"
    refuses(cluster, old | {"ca": cluster.client["ca"]})
