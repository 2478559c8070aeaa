"""Every subcommand works with an ensemble that accepts only TLS, and requires a certificate and a login."""
import json
import pathlib
import re
import shutil
import urllib.request

import pytest
from kazoo.exceptions import KazooException

from harness import places
from harness.certificates import Authority
from harness.closed import application, require_closed
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(400)]

LOGIN = {"mechanism": "DIGEST-MD5", "username": "orders", "password": "secret"}
# These connect to no server, or only to those that the launcher has not started.
OTHERS = {"adopt", "attach", "server", "takeover", "schema", "completion", "man", "version"}


def closed_spec(folder: pathlib.Path, tls: str = "auto", more: str = "") -> pathlib.Path:
    module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
    (folder / "jaas.conf").write_text(f'Server {{ {module} user_orders="secret"; }};\n'
                                      f'Client {{ {module} username="orders" password="secret"; }};\n')
    path = folder / "local.yaml"
    path.write_text(f"servers: 3\ntls: {tls}\nconfig: {{java.security.auth.login.config: {folder}/jaas.conf, aviary.leaderTimeoutMs: 0, "
                    "authProvider.1: org.apache.zookeeper.server.auth.SASLAuthenticationProvider, sessionRequireClientSASLAuth: true, "
                    f"{more}}}\n")
    return path


def test_the_launcher_logs_in_where_a_certificate_is_not_enough(aviary: Launcher, kazoo, tmp_path) -> None:  # noqa: F811
    aviary.do("up", "--detach", closed_spec(tmp_path))
    options = application(aviary.do, tmp_path / "orders")
    aviary.do("cli", "create", "/a", "1")
    aviary.do("add", "--observer")
    client = kazoo(aviary.servers()[4]["client"], sasl_options=LOGIN, **options)
    assert client.get("/a")[0] == b"1"
    with pytest.raises(KazooException):
        kazoo(aviary.addresses(), auth_data=[("digest", "super:wrong")], **options).get("/a")


@pytest.mark.parametrize("tls", ["auto", "manual"])
def test_every_subcommand_works(tls: str, aviary: Launcher, kazoo, backup, tmp_path) -> None:  # noqa: F811
    typed = set()

    def do(*words, code=0):
        typed.add(words[0])
        return aviary.do(*words, code=code)
    authority = Authority(tmp_path / "own")
    store = authority.pem_store(*authority.issue("server", "/CN=server", algorithm="ec"))
    stores = f"ssl.keyStore.location: {store}, ssl.trustStore.location: {authority.certificate}"
    spec = closed_spec(tmp_path, tls, stores if tls == "manual" else "")
    do("check", spec)
    do("up", "--detach", spec)
    options = {"use_ssl": True, "ca": str(authority.certificate), "certfile": str(store), "keyfile": str(store)}
    if tls == "auto":
        options = application(do, tmp_path / "orders")
    do("tls", code=0 if tls == "auto" else 64)
    do("clean")
    do("purged")
    require_closed(aviary.addresses(), options)
    copy = backup("--dir", tmp_path / "home")

    def read(path):
        client = kazoo(aviary.addresses(), sasl_options=LOGIN, **options)
        client.sync("/")
        return client.get(path)
    for words, text in [
        (["status"], "3 serving"), (["wait", "--for", "synced"], ""), (["health"], "ready"), (["ls"], "3 of 3"), (["use", "local"], ""),
        (["supervise", "--detach"], "runs"),
        (["logs"], "secure port"), (["spec"], f"tls: {tls}"), (["plan", spec], "no changes"), (["apply", spec], "nothing to change"),
        (["cli", "create", "/a", "first"], ""), (["lock", "job", "--", "echo", "held"], "held"),
        (["tree", "export", "/a", tmp_path / "tree"], ""), (["history", "/a"], "created"), (["log"], "/a"), (["snapshot"], "/zookeeper"),
        (["test", spec, "--", places.aviary_binary(), "cli", "ls", "/"], "[zookeeper]"),
    ]:
        assert text in do(*words), words
    operator = {"Authorization": "digest " + (tmp_path / "home" / "local" / "operator").read_text().strip()}
    state = urllib.request.Request(do("console", "--print").strip() + "/data/state", headers=operator)
    eventually(lambda: sum(bool(each["zxid"]) for each in json.load(urllib.request.urlopen(state))["servers"]) == 3, 60, every=0.5)
    assert json.loads(do("top", "--by", "kind", "--once", "--json"))["silent"] == []
    assert [each for each in json.loads(do("doctor", "--json")) if each["code"] not in ("disk-slow", "server-sick")] == []
    for words in (["elect", "one"], ["watch", "/a", "--now"]):
        typed.add(words[0])
        process = aviary.begin(*words, "--", "sh", "-c", f"touch {tmp_path / words[0]}; sleep 1")
        eventually((tmp_path / words[0]).exists, 60)
        process.terminate()
        process.wait(60)
    do("generate", spec, "--out", tmp_path / "files", code=65)
    do("render", "compose", spec, code=65)

    # The same servers, as those of another tool.
    properties = tmp_path / "client.properties"
    properties.write_text(f"zookeeper.client.secure=true\nzookeeper.ssl.keyStore.location={options['certfile']}\n"
                          f"zookeeper.ssl.trustStore.location={options['ca']}\njava.security.auth.login.config={tmp_path}/jaas.conf\n")
    addresses = aviary.addresses()
    aviary.environment["AVIARY_CLIENT_CONFIGURATION"] = str(properties)
    assert "3 serving" in do("status", addresses) and "orders" in do("cli", "-server", addresses, "whoami")
    (tmp_path / "other.yaml").write_text(do("import", addresses))
    assert "no changes" in do("plan", tmp_path / "other.yaml")
    do("doctor", tmp_path / "other.yaml")
    del aviary.environment["AVIARY_CLIENT_CONFIGURATION"]

    for line in ["stop 1", "start 1", "wait", "kill 1", "wait", "restart 1", "wait", "pause 1", "resume 1", "wait", "leader move 1", "add",
                 "scale 5", "remove 4 5", "replace 2", "secret", "secret rotate administrator"]:
        do(*line.split())
    report = json.loads(do("roll", "--json"))
    assert report["writes"] > 0 and report["sessionsLost"] == 0
    do("cli", "set", "/a", "second")
    copy.has(read("/a")[1].mzxid)
    copy.stop()
    do("cli", "set", "/a", "third")
    do("restore", copy.folder, "--path", "/a")
    assert read("/a")[0] == b"second"
    do("cli", "delete", "/a")
    do("down")
    do("restore", copy.folder)
    do("up", "--detach")
    do("down")
    for number in (1, 3):
        shutil.rmtree(tmp_path / "home" / "local" / str(number) / "data")
    do("recover", "--lost", "1,3", "--accept-loss")
    assert read("/a")[0] == b"second"
    require_closed(aviary.addresses(), options)
    listed = set(re.findall(r"^  ([a-z]+)  ", aviary.do("--help"), re.MULTILINE))
    assert listed - typed - {"backup"} == OTHERS
