"""Specs with Kerberos: `check`, `scale`, `import`, and the files that a container gets."""
import json
import os

import pytest

from harness import places
from harness.realm import MODULE, NAME, PROVIDER, QUORUM, SERVICE

pytestmark = [pytest.mark.ours, pytest.mark.budget(200)]


def write_spec(realm, config=None, servers=3, more="", **sections):
    keys = dict(each.split("=") for each in realm.jaas(realm.folder / "jaas.conf", **sections)) | PROVIDER | (config or {})
    path = realm.folder / "spec.yaml"
    path.write_text(f"ensemble: k{os.getpid()}\nservers: {json.dumps(servers)}\nconfig: {json.dumps(keys)}\n{more}")
    return path


def test_scale_needs_no_restart_of_the_others(realm, aviary):
    def servers():
        return {each["id"]: each for each in json.loads(aviary("status", "--json")[1])["servers"]}
    spec = write_spec(realm, QUORUM | {"quorum.auth.kerberos.servicePrincipal": SERVICE},
                      **dict.fromkeys(("Server", "QuorumServer", "QuorumLearner"), realm.module(SERVICE)))
    code, _, err = aviary("up", spec, "--detach")
    assert code == 0, err
    before = servers()
    code, _, err = aviary("scale", "5", seconds=150)
    assert code == 0, err
    after = servers()
    assert len(after) == 5 and all(each["pid"] and after[number]["pid"] == each["pid"] for number, each in before.items())
    assert f"sasl: alice@{NAME}" in realm.shell(after[5]["client"], realm.module("alice"), "whoami")[1]


def test_a_server_joins_from_a_host_that_the_others_do_not_know(realm, aviary):
    def member(number):
        host = f"127.0.0.{10 + number}"
        jaas = realm.jaas(realm.folder / f"{number}.conf", **dict.fromkeys(("QuorumServer", "QuorumLearner"), realm.module(f"zookeeper/{host}")))
        return {"id": number, "host": host, "config": dict([jaas[0].split("=")])}
    pids = []
    for count, words in ((3, ("up", "--detach")), (5, ("apply",))):
        spec = write_spec(realm, QUORUM | {"quorum.auth.kerberos.servicePrincipal": "zookeeper/_HOST"}, [member(each + 1) for each in range(count)])
        code, _, err = aviary(*words, spec, seconds=150)
        assert code == 0, err
        pids.append([each["pid"] for each in json.loads(aviary("status", "--json")[1])["servers"]])
    assert len(pids[1]) == 5 and all(pids[1]) and pids[1][:3] == pids[0]


def test_commands_log_in_with_kerberos_over_tls(realm, aviary, tmp_path):
    def do(*words):
        code, out, err = aviary(*words, seconds=150)
        assert code == 0, out + err
        return out
    config = QUORUM | {"quorum.auth.kerberos.servicePrincipal": SERVICE, "sessionRequireClientSASLAuth": "true"}
    sections = dict.fromkeys(("Server", "QuorumServer", "QuorumLearner"), realm.module(SERVICE))
    addresses = json.loads(do("up", write_spec(realm, config, more="tls: auto\n", **sections), "--detach", "--json"))["connect"]
    do("tls", "client", "orders", "--out", tmp_path)
    properties = tmp_path / "client.properties"
    aviary.environment["AVIARY_CLIENT_CONFIGURATION"] = str(properties)
    assert aviary("import", addresses)[0] != 0
    properties.write_text(properties.read_text() + "\n".join(realm.jaas(tmp_path / "client.conf", Client=realm.module("alice"))))
    assert do("import", addresses).count("id: ") == 3 and f"sasl: alice@{NAME}" in do("cli", "-server", addresses, "whoami")


def test_check_names_what_keeps_a_server_from_starting(realm, aviary):
    good = realm.module(SERVICE)
    for module, config, words in (
        (realm.module(SERVICE, realm.keytab("alice")), {}, f"No key table entry found for {SERVICE}@"),
        (realm.module(SERVICE, "/no/such.keytab"), {}, "the keytab /no/such.keytab of the section Server is missing"),
        (realm.module("zookeeper/_HOST", realm.keytab(SERVICE)), {}, "has _HOST in its principal"),
        (f"{MODULE} useTicketCache=true;", {}, "needs useKeyTab=true"),
        (good, {"java.security.krb5.conf": "/no/krb5.conf"}, "there is no file /no/krb5.conf"),
        (good, {"java.security.krb5.conf": os.devnull, "kerberos.removeRealmFromPrincipal": "true"}, "no default_realm"),
        (good, {"security.auth_to_local": "RULE:[1:$1]/L"}, "cannot be read from '/L' on"),
    ):
        code, out, err = aviary("check", write_spec(realm, config, Server=module))
        assert code != 0 and words in " ".join((out + err).split()), out + err
    code, out, err = aviary("check", write_spec(realm, Server=good))
    assert code == 0, out + err


def test_import_and_takeover_find_the_files_in_java_env(realm, aviary, make_ensemble):
    ensemble = make_ensemble(3).start().wait_ready()
    for server in ensemble:
        properties = realm.jaas(realm.folder / "jaas.conf", Server=realm.module(SERVICE, realm.keytab("alice")))
        flags = " ".join(f"-D{each}" for each in [*properties, "zookeeper.kerberos.removeHostFromPrincipal=true"])
        server.cfg.with_name("java.env").write_text(f'SERVER_JVMFLAGS="-Xmx1g {flags}"\n')
    code, out, err = aviary("import", *(server.cfg for server in ensemble))
    assert code == 0 and all(word in out for word in (str(realm.conf), "jaas.conf", "kerberos.removeHostFromPrincipal")), out + err
    code, _, err = aviary("takeover", *(server.cfg for server in ensemble), "--plan")
    assert code == 65 and "cannot use the keytab" in err and "Nothing was changed" in err, err


def test_a_container_gets_only_the_keytabs_of_the_server(realm, aviary):
    code, out, err = aviary("render", "compose", write_spec(realm, Server=realm.module(SERVICE), Client=realm.module("alice")))
    assert code == 0 and str(realm.keytab(SERVICE)) in out and str(realm.conf) in out and "alice" not in out, out + err


@pytest.mark.machine
def test_a_client_logs_in_at_a_container(module_engine, realm, aviary):
    port = places.free_port()
    spec = write_spec(realm, servers=[{"id": 1, "ports": {"client": port}}], more=f"runtime: docker\ndocker: {{image: {module_engine.image}}}\n",
                      Server=realm.module(SERVICE))
    code, _, err = aviary("up", spec, "--detach", seconds=120)
    assert code == 0, err
    code, said = realm.shell(f"localhost:{port}", realm.module("alice"), "whoami")
    assert code == 0 and f"sasl: alice@{NAME}" in said, said
    assert "Source: krb5" in module_engine("exec", f"aviary-k{os.getpid()}-1", "cat", "/var/lib/dpkg/status.d/libgssapi-krb5-2")
