"""Tests of TLS for clients: key stores, certificates as identities, a port with and without TLS, and changed files."""
import os
import re
import shutil
import socket
import ssl
import subprocess
import time

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import AuthFailedError, InvalidACLError, NoAuthError
from kazoo.security import ACL, Id, Permissions, make_acl

from harness import admin, clients, places, trees
from harness.certificates import Authority
from harness.clock import wrong_clock
from harness.garbage import GARBAGE, shout
from harness.tls import NETTY, PATIENCE, context, word
from harness.waiting import eventually

SUBJECT = "/C=DE/ST=Hessen/L=Frankfurt/O=Birds, Inc./OU=Nests+OU=Eggs/CN=heron #1"


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    """A CA, a certificate for servers and one for clients."""
    ca = Authority(tmp_path_factory.mktemp("tls"))
    ca.server = ca.issue("server", "/CN=server")
    ca.client = ca.issue("client", SUBJECT)
    return ca


@pytest.fixture
def secure(make_server, authority):
    """secure(kind, **config): a running server with a plain and a secure port, and the number of the secure port."""
    def make(kind=None, **more):
        port = places.free_port()
        config = {"secureClientPort": port, "ssl.keyStore.location": authority.pem_store(*authority.server),
                  "ssl.trustStore.location": authority.certificate, **NETTY, **more}
        server = make_server(kind, folder=f"secure-{port}", **config)
        return server.start().wait_serving(), port
    return make


@pytest.fixture
def client(authority):
    """client(port, certificate): a kazoo client through TLS."""
    made = []

    def make(port, certificate=None, use_ssl=True):
        more = dict(use_ssl=use_ssl, ca=str(authority.certificate), verify_certs=True) if use_ssl else {}
        if certificate:
            more.update(certfile=str(certificate[0]), keyfile=str(certificate[1]))
        one = KazooClient(f"localhost:{port}", timeout=20, **more)
        made.append(one)
        one.start(PATIENCE)
        return one
    yield make
    for one in made:
        clients.let_go(one)


def test_certificate_gives_the_same_identity_as_in_apache_zookeeper(secure, authority, client, under_test):
    seen = []
    for kind in (under_test, "apache"):
        server, port = secure(kind)
        one = client(port, authority.client)
        # The scheme `auth` means all identities that the client has proved. Here that is its certificate.
        one.create("/mine", b"", acl=[ACL(Permissions.ALL, Id("auth", ""))])
        acls, _ = one.get_acls("/mine")
        seen.append([(each.id.scheme, each.id.id) for each in acls])
        with pytest.raises(NoAuthError):
            client(server.client_port, use_ssl=False).get("/mine")
        one.create("/named", b"1", acl=[make_acl("x509", seen[-1][0][1], all=True)])
        assert one.get("/named")[0] == b"1"
        with pytest.raises(InvalidACLError):
            one.create("/bad", b"", acl=[make_acl("x509", "no name", all=True)])
    assert seen[0] == seen[1]
    assert seen[0][0][0] == "x509" and "CN=heron" in seen[0][0][1]


def test_add_auth_with_x509_needs_a_certificate_and_keeps_the_session(secure, authority, client):
    server, port = secure()
    one = client(port, authority.client)
    assert one.add_auth("x509", "ignored") and one.exists("/")
    with pytest.raises(AuthFailedError):
        client(server.client_port, use_ssl=False).add_auth("x509", "CN=heron")


def test_client_without_a_required_certificate_is_refused(secure, authority, under_test):
    for kind in (under_test, "apache"):
        _, port = secure(kind)
        with pytest.raises(OSError):
            answer, _ = word(port, "ruok", authority=authority)
            if not answer:
                raise OSError("closed without an answer")


@pytest.mark.parametrize("wanted", ["none", "want"])
def test_client_certificate_is_optional_unless_it_is_required(secure, authority, client, under_test, wanted):
    for kind in (under_test, "apache"):
        _, port = secure(kind, **{"ssl.clientAuth": wanted})
        assert word(port, "ruok", authority=authority)[0] == "imok"
        one = client(port)
        one.create("/open", b"1")
        with pytest.raises(InvalidACLError):
            one.create("/mine", b"", acl=[ACL(Permissions.ALL, Id("auth", ""))])
    if wanted == "want":
        assert client(port, authority.client).get("/open")[0] == b"1"


def test_certificate_of_an_unknown_authority_is_refused(secure, authority, tmp_path, under_test):
    stranger = Authority(tmp_path / "other", "other").issue("stranger", "/CN=stranger")
    for wanted in ("need", "want"):
        _, port = secure(under_test, **{"ssl.clientAuth": wanted})
        with pytest.raises(OSError):
            answer, _ = word(port, "ruok", authority=authority, certificate=stranger)
            if not answer:
                raise OSError("closed without an answer")


def answers(port, authority, certificate):
    try:
        return word(port, "ruok", authority=authority, certificate=certificate)[0] == "imok"
    except OSError:
        return False


def test_server_checks_trust_like_java_and_logs_each_refusal(secure, authority, tmp_path, under_test):
    # This authority and its client have the same name. The scripts of Apache ZooKeeper create such certificates.
    same = Authority(tmp_path / "same", subject="/CN=localhost")
    renewed = [Authority(tmp_path / "own", name, "/CN=renewed") for name in ("old", "new")]
    alone = Authority(tmp_path / "unknown").issue("alone", "/CN=alone")
    trust = tmp_path / "trust.pem"
    trust.write_text("".join(each.read_text() for each in (
        authority.certificate, same.certificate, *(each.certificate for each in renewed), alone[0])))
    taken = [authority.client, same.issue("same", "/CN=localhost", hosts=None), alone, *((each.certificate, each.key) for each in renewed)]
    forger = Authority(tmp_path / "forger")
    refused = {
        "CN=past expired on 20": authority.issue("past", "/CN=past", days=-1),
        "CN=forged is not trusted: it names CN=test authority ca as its issuer, but the key": forger.issue("forged", "/CN=forged"),
        "CN=other is not trusted: the trust store has neither it nor its issuer CN=unknown":
            Authority(tmp_path / "other", subject="/CN=unknown").issue("other", "/CN=other")}
    for kind in (under_test, "apache"):
        server, port = secure(kind, **{"ssl.trustStore.location": trust})
        # If a PEM file has several certificates with the same name, Apache ZooKeeper 3.9.5 uses only the last one.
        assert [answers(port, authority, each) for each in taken] == [True, True, True, kind != "apache", True], kind
        assert [answers(port, authority, each) for each in refused.values()] == [False] * len(refused), kind
        if kind == "aviary":
            for said in refused:
                line = f"TLS with the client at 127.0.0.1 failed: its certificate {said}"
                eventually(lambda line=line, server=server: line in server.log, 20, line)


@pytest.mark.ours
def test_client_address_must_match_its_certificate_if_configured(secure, authority):
    server, port = secure(**{"ssl.clientHostnameVerification": "true"})
    assert answers(port, authority, authority.client)
    assert not answers(port, authority, authority.issue("far", "/CN=far", "DNS:localhost,IP:127.0.0.9"))
    eventually(lambda: "its certificate CN=far is for another host (localhost, 127.0.0.9), not for 127.0.0.1" in server.log, 20, "a reason")


def test_client_with_the_configured_certificate_is_the_super_user(secure, authority, client, under_test):
    for kind in (under_test, "apache"):
        server, port = secure(kind, **{"X509AuthenticationProvider.superUser": "CN=boss"})
        plain = client(server.client_port, use_ssl=False)
        plain.create("/closed", b"1", acl=[make_acl("digest", "nobody:x", all=True)])
        with pytest.raises(NoAuthError):
            client(port, authority.client).get("/closed")
        boss = client(port, authority.issue("boss", "/CN=boss", algorithm="ec"))
        assert boss.get("/closed")[0] == b"1"


@pytest.mark.parametrize("version,name", [(ssl.TLSVersion.TLSv1_2, "TLSv1.2"), (ssl.TLSVersion.TLSv1_3, "TLSv1.3")])
def test_server_accepts_only_the_enabled_tls_version(secure, authority, under_test, version, name):
    _, port = secure(under_test, **{"ssl.clientAuth": "none", "ssl.enabledProtocols": name})
    assert word(port, "ruok", authority=authority, version=version) == ("imok", name)
    other = ssl.TLSVersion.TLSv1_3 if name == "TLSv1.2" else ssl.TLSVersion.TLSv1_2
    with pytest.raises(OSError):
        word(port, "ruok", authority=authority, version=other)


def test_server_accepts_only_the_configured_cipher_suite(secure, authority, under_test):
    for kind in (under_test, "apache"):
        _, port = secure(kind, **{"ssl.clientAuth": "none", "ssl.enabledProtocols": "TLSv1.2",
                                "ssl.ciphersuites": "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"})
        for suite, taken in (("ECDHE-RSA-AES256-GCM-SHA384", True), ("ECDHE-RSA-AES128-GCM-SHA256", False)):
            made = context(authority, version=ssl.TLSVersion.TLSv1_2)
            made.set_ciphers(suite)
            with socket.create_connection(("127.0.0.1", port), PATIENCE) as plain:
                try:
                    with made.wrap_socket(plain, server_hostname="localhost") as stream:
                        assert taken and stream.cipher()[0] == suite
                except OSError:
                    assert not taken, (kind, suite)


def test_tls_1_3_is_off_if_all_configured_cipher_suites_are_older(secure, authority, under_test):
    for kind in (under_test, "apache"):
        _, port = secure(kind, **{"ssl.clientAuth": "none", "ssl.enabledProtocols": "TLSv1.2,TLSv1.3",
                                  "ssl.ciphersuites": "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"})
        assert word(port, "ruok", authority=authority) == ("imok", "TLSv1.2")
        with pytest.raises(OSError):
            word(port, "ruok", authority=authority, version=ssl.TLSVersion.TLSv1_3)


@pytest.mark.ours
def test_secure_port_has_its_own_address_and_handshake_limit(secure, authority):
    server, port = secure(**{"ssl.clientAuth": "none", "secureClientPortAddress": "127.0.0.2",
                             "netty.server.outstandingHandshake.limit": 2})
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", port), PATIENCE)
    silent = [socket.create_connection(("127.0.0.2", port), PATIENCE) for _ in range(4)]
    try:
        eventually(lambda: "zk_outstanding_tls_handshake\t2\n" in server.word("mntr", timeout=5), 20, "the count of two open handshakes")
        for number, each in enumerate(silent):
            each.settimeout(PATIENCE if number > 1 else 0.2)
            try:
                assert each.recv(1) == b"" and number > 1
            except TimeoutError:
                assert number < 2
    finally:
        for each in silent:
            each.close()
    eventually(lambda: "zk_outstanding_tls_handshake\t0\n" in server.word("mntr", timeout=5), 20, "the end of all handshakes")
    with socket.create_connection(("127.0.0.2", port), PATIENCE) as plain:
        context(authority).wrap_socket(plain, server_hostname="localhost").close()


@pytest.mark.ours
def test_unified_port_closes_a_connection_that_sends_nothing(make_server, authority):
    server = make_server(**{"client.portUnification": "true", "ssl.keyStore.location": authority.pem_store(*authority.server),
                            "ssl.trustStore.location": authority.certificate, "ssl.handshakeDetectionTimeoutMillis": 300})
    server.start().wait_serving()
    # The server cannot begin to count before the client connects.
    began = time.monotonic()
    with socket.create_connection((server.host, server.client_port), 60) as silent:
        assert silent.recv(1) == b""
        assert time.monotonic() - began > 0.2


HTTP_GARBAGE = [b"GET /" + b"a" * 100_000 + b" HTTP/1.1\r\n\r\n", b"POST / HTTP/1.1\r\nContent-Length: -5\r\n\r\n",
                b"POST /commands/restore HTTP/1.1\r\nHost: a\r\nContent-Length: 999999999999\r\n\r\n" + b"x" * 100_000,
                b"POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\nx",
                b"GET / HTTP/1.1\r\n" + b"a: b\r\n" * 20_000 + b"\r\n", b"GET / HTTP/9.9\r\n\r\n", b"\r\n" * 1000,
                b"GET /commands/%ff%00%2 HTTP/1.1\r\nHost: a\r\n\r\n"]


@pytest.mark.ours
def test_server_survives_garbage_on_its_tls_admin_and_metrics_ports(secure, authority):
    admin_port, metrics_port = places.free_port(), places.free_port()
    server, port = secure(**{
        "ssl.clientAuth": "none", "admin.enableServer": "true", "admin.serverPort": admin_port, "metricsProvider.httpPort": metrics_port,
        "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"})
    session = server.session()

    def size():
        return int(re.search(r"VmRSS:\s*(\d+)", open(f"/proc/{server.process.pid}/status").read())[1])
    before = size()
    for data in GARBAGE + HTTP_GARBAGE:
        for each in (port, admin_port, metrics_port):
            shout("127.0.0.1", each, data)
        with socket.create_connection(("127.0.0.1", port), PATIENCE) as plain:
            try:
                with context(authority).wrap_socket(plain, server_hostname="localhost") as stream:
                    stream.settimeout(0.3)
                    stream.sendall(data)
                    # The test also sends the data without encryption in the middle of the TLS stream.
                    plain_again = socket.socket(fileno=os.dup(stream.fileno()))
                    plain_again.sendall(data)
                    plain_again.close()
                    while stream.recv(4096):
                        pass
            except OSError:
                pass
        # The session continues meanwhile. A session that sends nothing would expire on a slow machine.
        trees.sync(session)
    assert server.alive and size() - before < 50_000
    assert trees.create(session, "/still-there") == "/still-there"
    assert word(port, "ruok", authority=authority)[0] == "imok"
    assert admin.command(admin_port, "ruok")["error"] is None
    assert b"znode_count" in admin.ask(metrics_port, "/metrics")[2]


@pytest.mark.parametrize("form", ["pem", "encrypted", "pkcs12", "jks"])
def test_key_stores_of_every_kind_are_read(secure, authority, under_test, form):
    certificate, key = authority.server
    trust = {}
    if form == "pem":
        store, secret = authority.pem_store(certificate, key), {}
    elif form == "encrypted":
        store = authority.pem_store(certificate, key, authority.password)
        place = authority.folder / "password"
        place.write_text(authority.password + "\n")
        secret = {"ssl.keyStore.passwordPath": place}
    elif form == "pkcs12":
        store, secret = authority.pkcs12_store(certificate, key), {"ssl.keyStore.password": authority.password}
        # By default, keytool creates a PKCS #12 store, even if the file name ends with .jks.
        trust = {"ssl.trustStore.location": authority.java_trust("PKCS12"), "ssl.trustStore.password": authority.password}
    else:
        store, secret = authority.java_store(certificate, key), {"ssl.keyStore.password": authority.password}
        trust = {"ssl.trustStore.location": authority.java_trust(), "ssl.trustStore.password": authority.password}
    # Apache ZooKeeper 3.9.5 cannot read keys that a current openssl has encrypted.
    for kind in (under_test, "apache")[:1 if form == "encrypted" else 2]:
        server, port = secure(kind, **{"ssl.keyStore.location": store, **secret, **trust})
        assert word(port, "ruok", authority=authority, certificate=authority.client)[0] == "imok"
        assert f"secureClientPort={port}" in server.word("conf")


@pytest.mark.ours
@pytest.mark.parametrize("wrong,said", [
    ({"ssl.keyStore.location": "/nowhere.pem"}, "ssl.keyStore.location=/nowhere.pem: does not exist"),
    ({"ssl.keyStore.location": None}, "ssl.keyStore.location is missing"),
    ({"ssl.trustStore.location": None}, "ssl.trustStore.location is missing"),
    ({"ssl.enabledProtocols": "SSLv3"}, "only TLSv1.2 and TLSv1.3 are supported"),
    ({"ssl.enabledProtocols": "TLSv1.3", "ssl.ciphersuites": "TLS_RSA_WITH_AES_128_GCM_SHA256"}, "has no suite of TLSv1.3"),
    ({"ssl.clientAuth": "perhaps"}, "it must be none, want or need"),
    ({"ssl.crl": "true"}, "revoked certificates cannot be detected here"),
])
def test_wrong_tls_setting_stops_the_start_with_a_reason(make_server, authority, wrong, said):
    config = {"secureClientPort": places.free_port(), "ssl.keyStore.location": authority.pem_store(*authority.server),
              "ssl.trustStore.location": authority.certificate, **wrong}
    server = make_server(**config).start()
    assert server.process.wait(20) == 65
    assert said in server.log


@pytest.mark.parametrize("left_out,said", [("-nocerts", "holds a private key and no certificate"), ("-nokeys", "holds no private key")])
def test_store_without_key_or_certificate_stops_the_start_with_a_reason(make_server, authority, tmp_path, left_out, said):
    whole, half = authority.pkcs12_store(*authority.server), tmp_path / "half.p12"
    password = f"pass:{authority.password}"
    pem = subprocess.run(["openssl", "pkcs12", "-in", whole, "-passin", password, "-nodes", left_out], check=True, capture_output=True).stdout
    subprocess.run(["openssl", "pkcs12", "-export", "-passout", password, "-out", half, *([left_out] if left_out == "-nokeys" else
                    ["-nocerts", "-inkey", "/dev/stdin"])], input=pem, check=True, capture_output=True)
    config = {"secureClientPort": places.free_port(), "ssl.keyStore.location": half, "ssl.keyStore.password": authority.password,
              "ssl.trustStore.location": authority.certificate}
    server = make_server(**config).start()
    assert server.process.wait(20) == 65
    assert said in server.log


def store_of(key, certificates, password, how):
    """A PKCS #12 file with a key and certificates that may belong to other keys. No tool creates such a file."""
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.serialization import pkcs12
    schemes = {"new": pkcs12.PBES.PBESv2SHA256AndAES256CBC, "old": pkcs12.PBES.PBESv1SHA1And3KeyTripleDESCBC}
    guard = serialization.NoEncryption() if how == "plain" else serialization.PrivateFormat.PKCS12.encryption_builder().kdf_rounds(
        1000).key_cert_algorithm(schemes[how]).hmac_hash(hashes.SHA256() if how == "new" else hashes.SHA1()).build(password.encode())
    return pkcs12.serialize_key_and_certificates(
        b"own", serialization.load_pem_private_key(key.read_bytes(), None), None,
        [x509.load_pem_x509_certificate(each.read_bytes()) for each in certificates], guard)


@pytest.mark.ours
@pytest.mark.parametrize("how", ["new", "old", "plain"])
def test_store_with_wrong_certificates_stops_a_start_but_not_a_running_server(make_server, secure, authority, tmp_path, how):
    pytest.importorskip("cryptography")
    password = "" if how == "plain" else authority.password
    (certificate, _), (_, key) = authority.server, authority.issue("stranger", "/CN=stranger", algorithm="ec")
    foreign = store_of(key, [certificate, authority.certificate], password, how)
    store = tmp_path / "store.p12"
    store.write_bytes(foreign)
    config = {"ssl.keyStore.location": store, "ssl.keyStore.password": password, "ssl.trustStore.location": authority.certificate}
    server = make_server(secureClientPort=places.free_port(), **config).start()
    assert server.process.wait(20) == 65
    assert f"ssl.keyStore.location={store}: holds a private key and certificates of other keys" in server.log
    # The server uses the certificate that belongs to the key. A running server keeps it if the file becomes invalid.
    store.write_bytes(store_of(authority.server[1], [authority.certificate, certificate], password, how))
    server, port = secure(**config, **{"ssl.clientAuth": "none"})
    assert word(port, "ruok", authority=authority)[0] == "imok"
    store.write_bytes(foreign)
    eventually(lambda: "certificates of other keys" in server.log, 25, "the error in the log")
    assert word(port, "ruok", authority=authority)[0] == "imok"


@pytest.mark.ours
def test_wrong_store_password_stops_the_start_with_a_reason(make_server, authority):
    for store in (authority.pkcs12_store(*authority.server), authority.pem_store(*authority.server, authority.password)):
        for password in ("wrong", "", "fälsch"):
            config = {"ssl.keyStore.location": store, "ssl.keyStore.password": password, "ssl.trustStore.location": authority.certificate}
            server = make_server(folder=f"{store.name}-{len(password)}", secureClientPort=places.free_port(), **config).start()
            assert server.process.wait(20) == 65, server.log
            assert f"ssl.keyStore.location={store}" in server.log
    trust = authority.java_trust("PKCS12")
    server = make_server(secureClientPort=places.free_port(), **{
        "ssl.keyStore.location": authority.pem_store(*authority.server), "ssl.trustStore.location": trust}).start()
    assert server.process.wait(20) == 65
    assert f"ssl.trustStore.location={trust}: is damaged, or the password is wrong" in server.log


def test_one_port_takes_plain_connections_and_tls(make_server, authority, client, under_test):
    for kind in (under_test, "apache"):
        server = make_server(kind, folder=f"unified-{kind}", **{
            "client.portUnification": "true",
            "authProvider.1": "org.apache.zookeeper.server.auth.X509AuthenticationProvider", "ssl.keyStore.location": authority.pem_store(*authority.server),
            "ssl.trustStore.location": authority.certificate, **NETTY}).start().wait_serving()
        assert server.word("ruok") == "imok"
        assert word(server.client_port, "ruok", authority=authority, certificate=authority.client)[0] == "imok"
        one = client(server.client_port, authority.client)
        one.create("/mine", b"1", acl=[ACL(Permissions.ALL, Id("auth", ""))])
        with pytest.raises(NoAuthError):
            client(server.client_port, use_ssl=False).get("/mine")


@pytest.mark.ours
def test_tls_carries_large_data_and_failed_handshakes_are_counted(secure, authority, client):
    server, port = secure()
    one = client(port, authority.client)
    data = os.urandom(900_000)
    one.create("/large", data)
    for _ in range(5):
        assert one.get("/large")[0] == data
    assert server.log.count("binding to secure port") == 1
    figures = dict(line.split("\t") for line in server.word("mntr").splitlines())
    assert figures["zk_outstanding_tls_handshake"] == "0"
    before = int(figures["zk_unsuccessful_handshake"])
    with socket.create_connection(("127.0.0.1", port)) as plain:
        plain.sendall(b"ruok and no handshake")
        while plain.recv(100):
            pass
    eventually(lambda: f"zk_unsuccessful_handshake\t{before + 1}\n" in server.word("mntr", timeout=5), 20, "the count of the failed handshake")


@pytest.mark.ours
def test_certificates_are_read_again_when_their_files_change(secure, authority, tmp_path):
    store = tmp_path / "store.pem"
    shutil.copy(authority.pem_store(*authority.server), store)
    server, port = secure(**{"ssl.keyStore.location": store, "ssl.clientAuth": "none"})

    def serial():
        with socket.create_connection(("127.0.0.1", port), PATIENCE) as plain:
            with context(authority).wrap_socket(plain, server_hostname="localhost") as stream:
                return stream.getpeercert()["serialNumber"]
    first = serial()
    # The server keeps its certificate while the file is not complete.
    store.write_text("nonsense")
    eventually(lambda: "the old ones stay in use" in server.log, 25, "the error in the log")
    assert serial() == first
    shutil.copy(authority.pem_store(*authority.issue("ended", "/CN=server", days=-1)), store)
    eventually(lambda: "not valid by this machine's clock" in server.log, 25, "the refusal in the log")
    assert serial() == first
    time.sleep(0.01)
    shutil.copy(authority.pem_store(*authority.issue("renewed", "/CN=server")), store)
    eventually(lambda: serial() != first, 25, "the new certificate")
    eventually(lambda: "certificates for clients have been reloaded" in server.log, 20, "the line in the log")
    with pytest.MonkeyPatch.context() as patch:
        for name, value in wrong_clock(tmp_path, 6).items():
            patch.setenv(name, value)
        early = authority.issue("early", "/CN=server")
    second = serial()
    shutil.copy(authority.pem_store(*early), store)
    # A certificate before its time would fail this handshake.
    while serial() == second:
        time.sleep(0.5)
