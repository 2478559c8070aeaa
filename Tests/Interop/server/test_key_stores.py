"""Kinds of keys and forms of key stores that Java's tools make, and that Apache ZooKeeper reads."""
import datetime
import pathlib
import re
import subprocess
from collections.abc import Callable

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from harness import places
from harness.certificates import Authority, run
from harness.ensemble import Ensemble
from harness.server import Server
from harness.tls import NETTY, word
from harness.waiting import eventually

PASSWORD = Authority.password
Pair = tuple[pathlib.Path, pathlib.Path]
MakeServer = Callable[..., Server]


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(tmp_path_factory.mktemp("key-stores"))


def issue(authority: Authority, name: str, kind: str) -> Pair:
    if kind == "P-521":
        parameters = authority.folder / "p521.parameters"
        run("openssl", "ecparam", "-name", "secp521r1", "-out", parameters)
        kind = f"ec:{parameters}"
    return authority.issue(name, f"/CN={name}", algorithm=kind)


def keytool(*words: object) -> None:
    run("keytool", "-J-XX:TieredStopAtLevel=1", *words, "-noprompt")


def add_key(store: pathlib.Path, source: pathlib.Path, alias: str, *more: str, kind: str = "PKCS12") -> None:
    keytool("-importkeystore", "-srckeystore", source, "-srcstorepass", PASSWORD, "-srcalias", "own", "-destalias", alias,
            "-destkeystore", store, "-deststoretype", kind, "-deststorepass", PASSWORD, *more)


def secure(make_server: MakeServer, authority: Authority, store: pathlib.Path, kind: str | None = None, **more: object) -> Server:
    port = places.free_port()
    config = {"secureClientPort": port, "ssl.keyStore.location": store, "ssl.keyStore.password": PASSWORD, "ssl.clientAuth": "none",
              "ssl.trustStore.location": authority.certificate, **NETTY, **more}
    return make_server(kind, folder=f"secure-{port}", **config).start()


def chain(server: Server) -> list[str]:
    """Returns the names in the certificates that a server shows, in their order."""
    shown = run("openssl", "s_client", "-connect", f"127.0.0.1:{server.config['secureClientPort']}", "-showcerts", input=b"").decode()
    return re.findall(r"^ *\d+ s:CN ?= ?(.*)$", shown, re.M)


@pytest.mark.parametrize("version", ["TLSv1.2", "TLSv1.3"])
@pytest.mark.parametrize("kind", ["P-521", "ed25519"])
def test_server_and_shell_accept_the_key(make_server: MakeServer, authority: Authority, tmp_path: pathlib.Path, kind: str,
                                         version: str) -> None:
    """The shell connects through the client library."""
    own = issue(authority, kind, kind)
    store = authority.pkcs12_store(*own)
    server = secure(make_server, authority, store, **{"ssl.clientAuth": "need", "ssl.enabledProtocols": version}).wait_serving()
    port = server.config["secureClientPort"]
    assert word(port, "ruok", authority=authority, certificate=own) == ("imok", version)
    settings = tmp_path / "client.properties"
    settings.write_text(f"zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location={authority.certificate}\n"
                        f"zookeeper.ssl.keyStore.location={store}\nzookeeper.ssl.keyStore.password={PASSWORD}\n")
    listed = run(places.aviary_binary(), "cli", "-server", f"localhost:{port}", "-client-configuration", settings, "ls", "/", timeout=60)
    assert b"[zookeeper]" in listed


@pytest.mark.budget(180)
@pytest.mark.parametrize("kind", ["P-521", "ed25519"])
def test_mixed_ensemble_works_with_the_key(make_ensemble: Callable[..., Ensemble], authority: Authority, kind: str) -> None:
    """Server 1 is dialed by Apache ZooKeeper's server, and server 3 dials it."""
    store = authority.pkcs12_store(*issue(authority, kind, kind))
    ensemble = make_ensemble(["aviary", "apache", "aviary"], config={
        "sslQuorum": "true", "ssl.quorum.keyStore.location": store, "ssl.quorum.keyStore.password": PASSWORD,
        "ssl.quorum.trustStore.location": authority.certificate})
    for pair in ((1, 2), (2, 3)):
        ensemble.start(*pair)
        for identity in pair:
            ensemble[identity].wait_serving(60)
        if pair == (1, 2):
            ensemble.start(3)[3].wait_serving(60)
        ensemble.stop()


def test_trusted_certificates_of_a_key_store_are_not_shown(make_server: MakeServer, authority: Authority,
                                                           tmp_path: pathlib.Path) -> None:
    between = Authority(tmp_path, "between", "/CN=between")
    authority.sign(between)
    certificate, key = between.issue("leaf", "/CN=leaf", algorithm="ec")
    others = [issue(authority, f"other{number}", "ec")[0] for number in range(7)]
    (tmp_path / "all.pem").write_text("".join(each.read_text() for each in [*others, authority.certificate, between.certificate]))
    store = tmp_path / "both.p12"
    run("openssl", "pkcs12", "-export", "-in", certificate, "-inkey", key, "-certfile", tmp_path / "all.pem", "-passout",
        f"pass:{PASSWORD}", "-out", store)
    assert chain(secure(make_server, authority, store).wait_serving()) == ["leaf", "between", "test authority ca"]


@pytest.mark.budget(180)
@pytest.mark.parametrize("form", ["PKCS12", "JKS"])
def test_store_with_several_keys_shows_the_same_one_as_in_apache_zookeeper(make_server: MakeServer, authority: Authority,
                                                                           tmp_path: pathlib.Path, form: str) -> None:
    store = tmp_path / ("keys.p12" if form == "PKCS12" else "keys.jks")
    # The order of a JKS file follows the hashes of its aliases.
    for alias, name, days in (("b", "expired", -1), ("a", "first", 10), ("c", "second", 20)):
        add_key(store, authority.pkcs12_store(*authority.issue(name, f"/CN={name}", algorithm="ec", days=days)), alias, kind=form)
    keytool("-importcert", "-keystore", store, "-storepass", PASSWORD, "-alias", "trusted", "-file", issue(authority, "other", "ec")[0])
    servers = [secure(make_server, authority, store, kind) for kind in (None, "apache")]
    assert [chain(each.wait_serving()) for each in servers] == [["first", "test authority ca"]] * 2


@pytest.mark.ours
def test_next_key_takes_over_when_the_first_one_expires(make_server: MakeServer, authority: Authority, tmp_path: pathlib.Path) -> None:
    certificate, key = issue(authority, "ending", "ec")
    old = x509.load_pem_x509_certificate(certificate.read_bytes())
    end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=15)
    brief = x509.CertificateBuilder(old.issuer, old.subject, old.public_key(), 1, datetime.datetime(2020, 1, 1), end.replace(tzinfo=None))
    signer = serialization.load_pem_private_key(authority.key.read_bytes(), None)
    certificate.write_bytes(brief.sign(signer, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))
    store = authority.pkcs12_store(certificate, key)
    add_key(store, authority.pkcs12_store(*issue(authority, "next", "ec")), "next")
    server = secure(make_server, authority, store).wait_serving()
    assert chain(server)[0] == "ending" or datetime.datetime.now(datetime.UTC) > end
    eventually(lambda: chain(server)[0] == "next", 60, "the next certificate", every=1)


@pytest.mark.ours
def test_store_without_a_mac_is_read(make_server: MakeServer, authority: Authority, tmp_path: pathlib.Path) -> None:
    certificate, key = issue(authority, "bare", "ec")
    store = tmp_path / "bare.p12"
    run("openssl", "pkcs12", "-export", "-nomac", "-in", certificate, "-inkey", key, "-passout", f"pass:{PASSWORD}", "-out", store)
    assert chain(secure(make_server, authority, store).wait_serving()) == ["bare"]
    wrong = secure(make_server, authority, store, **{"ssl.keyStore.password": "wrong"})
    assert wrong.process.wait(20) == 65 and "cannot be decrypted. Check the password" in wrong.log


@pytest.mark.ours
@pytest.mark.parametrize("part", ["key", "cert"])
def test_unsupported_encryption_is_refused_with_a_command_that_converts_it(make_server: MakeServer, authority: Authority,
                                                                           tmp_path: pathlib.Path, part: str) -> None:
    store = tmp_path / "strong.p12"
    add_key(store, authority.pkcs12_store(*issue(authority, "strong", "ec")), "own",
            f"-J-Dkeystore.pkcs12.{part}ProtectionAlgorithm=PBEWithHmacSHA512AndAES_256")
    refused = secure(make_server, authority, store)
    assert refused.process.wait(20) == 65
    [command] = re.findall(r"'(keytool [^']*)'", refused.log)
    subprocess.run(command.split(), input=f"{PASSWORD}\n" * 3, text=True, check=True, capture_output=True, start_new_session=True)
    assert chain(secure(make_server, authority, tmp_path / "strong.p12.jks").wait_serving())[0] == "strong"
