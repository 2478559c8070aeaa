"""Each command, with each way to name an ensemble: plain, with TLS, and with TLS but without a certificate."""
import contextlib
import dataclasses
import json
import pathlib

import pytest

from harness import places
from harness.certificates import Authority
from harness.launcher import Launcher, aviary  # noqa: F401
from harness.waiting import eventually

pytestmark = pytest.mark.ours

LOOKS = (["status"], ["wait"], ["leader"], ["doctor"], ["top", "--by", "kind", "--once"])


@dataclasses.dataclass
class Running:
    owner: Launcher
    visitor: Launcher  # has no ensemble
    forms: dict
    properties: pathlib.Path


@contextlib.contextmanager
def start(folder, *options):
    owner, visitor = Launcher(folder), Launcher(folder / "visitor")
    try:
        owner.do("up", "--detach", *options)
        properties = folder / "app" / "client.properties"
        if options:
            owner.do("tls", "client", "app", "--out", properties.parent)
            visitor.environment["AVIARY_CLIENT_CONFIGURATION"] = str(properties)
        visitor.do("import", owner.addresses(), "--out", folder / "seen.yaml")
        forms = {"spec": folder / "seen.yaml", "addresses": owner.addresses(), "zoo.cfg": folder / "home/local/1/zoo.cfg"}
        yield Running(owner, visitor, forms, properties)
    finally:
        owner("down", "--purge")


@pytest.fixture(scope="module")
def plain(tmp_path_factory):
    with start(tmp_path_factory.mktemp("plain")) as running:
        yield running


@pytest.fixture(scope="module")
def secured(tmp_path_factory):
    with start(tmp_path_factory.mktemp("secured"), "--secure") as running:
        yield running


@pytest.mark.parametrize("form", ["name", "spec", "addresses", "zoo.cfg"])
@pytest.mark.parametrize("kind", ["plain", "secured"])
def test_commands_take_each_form(request, tmp_path, kind, form):
    running = request.getfixturevalue(kind)
    user, word = (running.owner, "local") if form == "name" else (running.visitor, running.forms[form])
    if form == "zoo.cfg":
        user = Launcher(tmp_path)  # the file names the certificates
    for command in LOOKS:
        user.do(*command, word)
    assert json.loads(user.do("status", "--json", "-e", word))["quorum"]["serving"] == 3
    assert user.do("health", "-e", word).startswith("ready")
    user.do("cli", "-e", word, "create", f"/{form}", "hello")
    user.do("tree", "export", "-e", word, f"/{form}", tmp_path / "tree")
    assert user.do("lock", "-e", word, "job", "--", "echo", "held") == "held\n"
    assert running.owner.do("cli", "get", f"/{form}").strip() == "hello"
    other = running.owner.one("follower")
    login = [] if form == "name" else ["--credential", running.owner.folder / "home/local/operator"]
    user.do("leader", "move", other, word, *login)
    running.owner.ready()
    assert running.owner.leader() == other


def test_commands_that_look_take_the_options_of_clients(secured, tmp_path):
    for command in LOOKS:
        Launcher(tmp_path).do(*command, "--server", secured.forms["addresses"], "--client-configuration", secured.properties)


@pytest.mark.parametrize("command, form, code", [
    ("status", "spec", 69), ("doctor", "spec", 1), ("leader", "spec", 69), ("plan", "spec", 69), ("wait --timeout 1", "spec", 69),
    ("status", "addresses", 69)])
def test_without_a_certificate_the_quorum_is_unknown(secured, tmp_path, command, form, code):
    ended, out, err = Launcher(tmp_path)(*command.split(), secured.forms[form])
    said = out + err
    assert ended == code and "only TLS" in said, said
    assert not [words for words in ("no quorum", "no leader", "No majority", "recover", "no answers") if words in said], said


def test_health_names_tls(secured, tmp_path):
    words = "health", "--server", secured.forms["addresses"].split(",")[0]
    eventually(lambda: "only with TLS" in Launcher(tmp_path).do(*words, code=1), 30)


def test_a_certificate_of_another_ca_is_a_refusal(secured, tmp_path):
    file = tmp_path / "client.properties"
    file.write_text(f"zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location={Authority(tmp_path).certificate}\n")
    status = json.loads(Launcher(tmp_path).do("status", "--json", secured.forms["spec"], "--client-configuration", file, code=69))
    assert not status["quorum"]["known"] and {server["failure"] for server in status["servers"]} == {"refused"}


def test_closed_ports_are_no_quorum(tmp_path):
    spec = tmp_path / "gone.yaml"
    servers = [{"id": number, "host": "localhost", "ports": {"client": places.free_port()}} for number in (1, 2, 3)]
    spec.write_text(json.dumps({"runtime": "external", "servers": servers}))
    status = json.loads(Launcher(tmp_path).do("status", "--json", spec, code=69))
    assert status["quorum"]["known"] and "no quorum" in status["quorum"]["text"]
    assert {server["failure"] for server in status["servers"]} == {"down"}


def test_addresses_never_mean_the_current_ensemble(plain):
    for command in (["down"], ["stop", 1], ["scale", 5], ["up", "--detach"]):
        plain.owner.do(*command, "-e", plain.forms["addresses"], code=64)
    assert len(plain.owner.ready()["servers"]) == 3


def test_wait_outlasts_addresses_that_are_not_open_yet(aviary):  # noqa: F811
    aviary.do("up", "--detach")
    addresses = aviary.addresses()
    aviary.do("down")
    with aviary.begin("wait", addresses) as waiting:
        aviary.do("up", "--detach")
        assert waiting.wait() == 0, waiting.stderr.read()


@pytest.mark.parametrize("listen", ["127.0.0.1", "127.0.0.2"])
def test_a_certificate_needs_only_the_name_of_its_host(aviary, tmp_path, listen):  # noqa: F811
    authority = Authority(tmp_path)
    store = authority.pem_store(*authority.issue("server", "/CN=server", "DNS:localhost"))
    spec = tmp_path / "named.yaml"
    spec.write_text(json.dumps({"tls": "manual", "servers": 3, "listen": listen,
                                "config": {"ssl.keyStore.location": str(store), "ssl.trustStore.location": str(authority.certificate)}}))
    aviary.do("up", spec, "--detach")
    aviary.do("plan", spec)
    aviary.do("cli", "-e", spec, "create", "/a")
    aviary.do("leader", "move", aviary.one("follower"))
    aviary.do("roll")
