"""`aviary cli` connects with TLS and with a login, as the files of Java clients say."""
import subprocess

import pytest

from harness import clients, places
from harness.certificates import Authority
from harness.server import java_command

pytestmark = pytest.mark.ours

NETTY = {"serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"}
PROVIDER = "org.apache.zookeeper.server.auth."
SUBJECT = "/C=DE/O=Birds, Inc./CN=heron #1"


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    """A CA, a certificate for servers and one for clients."""
    ca = Authority(tmp_path_factory.mktemp("tls"))
    ca.server = ca.issue("server", "/CN=server")
    ca.client = ca.issue("client", SUBJECT)
    return ca


@pytest.fixture
def secure(make_server, authority):
    """secure(kind, **config): a running server that takes TLS connections and logins, and the addresses of both ports."""
    def make(kind=None, **more):
        port = places.free_port()
        config = {"secureClientPort": port, "ssl.keyStore.location": authority.pem_store(*authority.server),
                  "ssl.trustStore.location": authority.certificate, **NETTY, "authProvider.1": PROVIDER + "SASLAuthenticationProvider", **more}
        logins = authority.folder / "server.jaas"
        logins.write_text(f'Server {{ {PROVIDER}DigestLoginModule required user_bob="bobsecret"; }};\n')
        server = make_server(kind, folder=f"secure-{port}", properties=[f"java.security.auth.login.config={logins}"], **config)
        server.start().wait_serving()
        return f"localhost:{port}", server.address
    return make


def settings(folder, authority, form="pem", **more):
    """Writes the properties file of a client, with key stores in one of the three forms. None removes a key."""
    own, trusted = {"pem": (authority.pem_store, authority.certificate), "pkcs12": (authority.pkcs12_store, authority.java_trust("PKCS12")),
                    "jks": (authority.java_store, authority.java_trust())}[form]
    keys = {"client.secure": "true", "clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty",
            "ssl.keyStore.location": own(*authority.client), "ssl.trustStore.location": trusted}
    if form != "pem":
        keys.update({"ssl.keyStore.password": authority.password, "ssl.trustStore.password": authority.password,
                     "ssl.keyStore.type": form.upper(), "ssl.trustStore.type": form.upper()})
    keys.update({key.replace("__", ".").replace("_", "-"): value for key, value in more.items()})
    file = folder / "client.properties"
    file.write_text("".join(f"zookeeper.{key}={value}\n" for key, value in keys.items() if value is not None))
    return file


def login(folder, password="bobsecret", section="Client"):
    file = folder / "client.jaas"
    file.write_text(f'{section} {{\n  {PROVIDER}DigestLoginModule required\n  username="bob"\n  password="{password}";\n}};\n')
    return file


def cli(*words, flags="", seconds=40):
    ran = subprocess.run([places.aviary_binary(), "cli", *map(str, words)], text=True, stdin=subprocess.DEVNULL, capture_output=True,
                         timeout=seconds, env={"CLIENT_JVMFLAGS": flags, "PATH": "/usr/bin:/bin"})
    return ran.returncode, ran.stdout, ran.stderr


@pytest.mark.parametrize("form", ["pem", "pkcs12", "jks"])
def test_key_stores_of_every_form_prove_who_the_client_is(secure, authority, tmp_path, form):
    address, _ = secure()
    code, out, err = cli("-client-configuration", settings(tmp_path, authority, form), "-server", address, "whoami")
    assert (code, err) == (0, "") and "x509: CN=heron \\#1,O=Birds\\, Inc.,C=DE\n" in out


def test_a_trust_store_can_have_the_certificate_of_the_server_or_of_its_issuer(secure, authority, tmp_path):
    issuer = Authority(tmp_path / "between", "between")
    # An authority that another one has signed, which is not in the trust store.
    authority.sign(issuer)
    own = issuer.issue("below", "/CN=below")
    address, _ = secure(**{"ssl.keyStore.location": issuer.pem_store(*own)})
    for trusted, code in [(own[0], 0), (issuer.certificate, 0), (authority.server[0], 69)]:
        file = settings(tmp_path, authority, ssl__trustStore__location=trusted, ssl__trustStore__type="PEM")
        ran = cli("-client-configuration", file, "-server", address, "ls", "/")
        assert ran[0] == code and ("the trust store has neither it nor its issuer" in ran[2]) == (code != 0), ran


@pytest.mark.parametrize("form", ["pem", "pkcs12", "jks"])
def test_the_same_file_works_in_zkcli_and_here_with_a_server_of_apache(secure, authority, tmp_path, form):
    address, _ = secure("apache")
    # Java clients refuse to log in with DIGEST-MD5 in this mode, which is on by default.
    file, logins = settings(tmp_path, authority, form, fips_mode="false"), login(tmp_path)
    flags = f"java.security.auth.login.config={logins}"
    ours = cli("-client-configuration", file, "-server", address, "whoami", flags=f"-D{flags}")
    command = java_command("apache", tmp_path, tmp_path / "shell.log", "org.apache.zookeeper.ZooKeeperMain",
                           "-client-configuration", file, "-server", address, "whoami", properties=[flags])
    theirs = subprocess.run(command, text=True, stdin=subprocess.DEVNULL, capture_output=True, timeout=60)
    assert ours[0] == theirs.returncode == 0, (ours, theirs)
    assert "sasl: bob\n" in ours[1] and "x509: CN=heron" in ours[1]
    assert clients.without_events(theirs.stdout) == ours[1], (ours[1], theirs.stdout)


def test_verbs_for_scripts_use_the_same_file(secure, authority, tmp_path):
    address, _ = secure()

    def locked(*more):
        ran = subprocess.run([places.aviary_binary(), "lock", "job", "-server", address, *more, "--", "echo", "done"], text=True, stdin=subprocess.DEVNULL,
                             capture_output=True, timeout=40)
        return ran.returncode, ran.stdout, ran.stderr
    assert locked("--client-configuration", settings(tmp_path, authority)) == (0, "done\n", "")
    code, _, err = locked()
    assert code == 69 and "the server uses TLS at this port" in err


def test_options_of_the_process_work_without_a_file(secure, authority, tmp_path):
    address, plain = secure()
    flags = " ".join(f"-D{line}" for line in settings(tmp_path, authority).read_text().splitlines())
    code, out, _ = cli("-server", address, "whoami", flags=f"-Xmx64m {flags}")
    assert code == 0 and "x509: CN=heron" in out
    code, out, _ = cli("-server", plain, "whoami", flags=f"-Djava.security.auth.login.config={login(tmp_path)}")
    assert code == 0 and "sasl: bob\n" in out


def test_every_refusal_has_its_reason(secure, authority, tmp_path):
    address, plain = secure()

    def refused(server, expected, flags="", **more):
        code, out, err = cli("-client-configuration", settings(tmp_path, authority, **more), "-server", server, "ls", "/", flags=flags)
        assert (code, out) == (expected[0], "") and expected[1] in err, (code, err)
        assert authority.password not in err

    stranger = Authority(tmp_path / "other", "other")
    refused(address, (69, "not trusted"), ssl__trustStore__location=stranger.certificate)
    refused(plain, (69, "does not use TLS"))
    refused(address, (64, "does not exist"), ssl__keyStore__location="/no/such/file")
    refused(address, (64, "the password is wrong"), form="jks", ssl__keyStore__password="wrong")
    refused(address, (69, "accepts only TLS connections"), client__secure="false")
    refused(plain, (69, "AuthFailed"), client__secure="false",
            flags=f"-Djava.security.auth.login.config={login(tmp_path, 'wrong')}")
    code, _, err = cli("-client-configuration", tmp_path / "none", "-server", address, "ls", "/")
    assert code == 64 and "there is no such file" in err


def test_the_name_of_the_host_is_checked_unless_the_file_says_otherwise(secure, authority, tmp_path):
    address, _ = secure(**{"ssl.keyStore.location": authority.pem_store(*authority.issue("far", "/CN=far", hosts="DNS:far.example"))})
    code, _, err = cli("-client-configuration", settings(tmp_path, authority), "-server", address, "ls", "/")
    assert code == 69 and "for another host" in err
    file = settings(tmp_path, authority, ssl__hostnameVerification="false")
    assert cli("-client-configuration", file, "-server", address, "ls", "/")[:2] == (0, "[zookeeper]\n")
