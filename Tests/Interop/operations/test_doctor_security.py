"""Certificates with one use, those with which no quorum can form, and ensembles that are open to the network."""
import json

import pytest

from harness.certificates import Authority

pytestmark = pytest.mark.ours


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    """keys(server, client): the ends of the keys for certificates with one use each, from two CAs. The arguments change them."""
    folder = tmp_path_factory.mktemp("one-use")
    public, private = Authority(folder, "public"), Authority(folder, "private")

    def make(server=None, client=None):
        shown = public.issue("server", "/CN=accepts", algorithm="ec", **{"uses": "serverAuth", **(server or {})})
        dialing = private.issue("client", "/CN=dials", algorithm="ec", **{"uses": "clientAuth", **(client or {})})
        return {"keyStore": shown[0], "trustStore": public.certificate, "client.keyStore": dialing[0], "server.trustStore": private.certificate}
    return make


def write_spec(folder, stores, **more):
    config = {f"{prefix}.{key}.location": str(path) for key, path in stores.items() for prefix in ("ssl", "ssl.quorum")}
    (folder / "spec.yaml").write_text(json.dumps({"ensemble": "local", "servers": 3, "config": {"sslQuorum": True, **config, **more}}))
    return str(folder / "spec.yaml")


def findings(aviary, *words, code):
    ended, out, err = aviary(*words, "--json")
    assert ended == code, out + err
    return [each for each in json.loads(out) if each["code"].startswith(("certificate", "open", "zoo-cfg"))]


def test_certificates_with_one_use_form_a_quorum(aviary, tmp_path, keys):
    stores = keys()
    spec = write_spec(tmp_path, stores)
    assert findings(aviary, "check", spec, code=0) == []
    assert aviary("up", spec, "--detach")[0] == aviary("wait")[0] == 0
    client = tmp_path / "client.properties"
    client.write_text("zookeeper.client.secure=true\n" + "".join(f"zookeeper.ssl.{key}.location={path}\n" for key, path in stores.items()))
    assert "CN=dials" in aviary("cli", "-client-configuration", str(client), "whoami")[1]
    keys(client={"uses": "serverAuth"})
    [found] = findings(aviary, "doctor", code=1)
    assert found["code"] == "certificate-refused" and "client.crt" in found["text"]


@pytest.mark.parametrize(("changes", "without", "words"), [
    ({}, ["client.keyStore", "server.trustStore"], ["server.crt", "does not contain clientAuth", "ssl.quorum.client.keyStore.location"]),
    ({}, ["server.trustStore"], ["client.crt", "neither it nor its issuer"]),
    ({"server": {"uses": "clientAuth"}}, [], ["server.crt", "does not contain serverAuth"]),
    ({"server": {"hosts": "IP:192.0.2.1"}}, [], ["server.crt", "another host"]),
    ({"client": {"hosts": "IP:192.0.2.1"}}, [], ["client.crt", "another host", "clientHostnameVerification"]),
    ({"client": {"days": -1}}, [], ["client.crt", "expired"]),
])
def test_check_names_the_certificate_that_prevents_a_quorum(aviary, tmp_path, keys, changes, without, words):
    stores = {key: path for key, path in keys(**changes).items() if key not in without}
    [found] = findings(aviary, "check", write_spec(tmp_path, stores), code=1)
    assert all(word in found["text"] + found["remedy"] for word in words), found


def test_check_skips_what_the_servers_skip(aviary, tmp_path, keys):
    stores = keys(server={"hosts": "IP:192.0.2.1"}, client={"uses": "serverAuth"})
    spec = write_spec(tmp_path, stores, **{"ssl.quorum.clientAuth": "none", "ssl.quorum.hostnameVerification": False})
    assert findings(aviary, "check", spec, code=0) == []


def test_doctor_warns_of_an_open_ensemble_and_ends_with_0(aviary):
    assert aviary("up", "--listen", "0.0.0.0", "--detach")[0] == aviary("wait")[0] == 0
    [found] = findings(aviary, "doctor", code=0)
    assert (found["code"], found["severity"]) == ("open-to-network", "warning") and "tls: auto" in found["remedy"]
