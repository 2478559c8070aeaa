"""A Kerberos realm with a real KDC, the JAAS files of its principals, and a login whose steps a test can change."""
import base64
import contextlib
import os
import signal
import subprocess

import pytest
from conformance import zkwire

from . import places
from .digest_md5 import step
from .waiting import eventually

NAME = "AVIARY.TEST"
SERVICE = "zookeeper/localhost"
MODULE = "com.sun.security.auth.module.Krb5LoginModule required"
PROVIDER = {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}
QUORUM = {f"quorum.auth.{key}": "true" for key in ("enableSasl", "learnerRequireSasl", "serverRequireSasl")}
WHO_AM_I = 107

# `make test` imports this module without the package, and runs no test that needs it.
with contextlib.suppress(ImportError):
    import kerberos


class Realm:
    """A running KDC. It creates each principal when a test first asks for its keytab."""

    def __init__(self, folder):
        self.folder, self.conf = folder, folder / "krb5.conf"
        self.environment = dict(os.environ, KRB5_CONFIG=str(self.conf),
                                KRB5_KDC_PROFILE=str(folder / "kdc.conf"), KRB5CCNAME=f"DIR:{folder}/caches")
        self.process = subprocess.Popen([places.INTEROP / "harness/programs/kdc.sh", folder, str(places.free_port()), SERVICE],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    @property
    def log(self):
        return (self.folder / "kdc.log").read_text()

    def run(self, *words, typed=None):
        ran = subprocess.run(words, env=self.environment, input=typed, text=True, capture_output=True, timeout=60)
        assert ran.returncode == 0, ran.stderr

    def admin(self, *words):
        self.run("kadmin.local", "-r", NAME, *words)

    def keytab(self, principal):
        path = self.folder / f"{principal.replace('/', '_')}.keytab"
        if not path.exists():
            self.admin("addprinc", "-randkey", principal)
            self.admin("ktadd", "-k", path, "-norandkey", principal)
        return path

    def keytab_from_password(self, principal, version):
        """Gives a principal a password and the key version 300. Its keytab gets this key under `version`."""
        path = self.keytab(principal)
        path.unlink()
        self.admin("cpw", "-pw", "secret", principal)
        self.admin("modprinc", "-kvno", "300", principal)
        self.run("ktutil", typed=f"addent -password -p {principal} -k {version} -e aes256-cts-hmac-sha1-96\nsecret\nwkt {path}\nq\n")

    def kinit(self, principal):
        """Gives this process and its children a ticket. Returns kazoo's `sasl_options` for it."""
        self.run("kinit", "-k", "-t", self.keytab(principal), principal)
        return {"mechanism": "GSSAPI", "principal": f"{principal}@{NAME}"}

    @contextlib.contextmanager
    def frozen(self):
        """The KDC takes connections, and never answers."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def module(self, principal, keytab=None):
        return f'{MODULE} useKeyTab=true storeKey=true useTicketCache=false keyTab="{keytab or self.keytab(principal)}" principal="{principal}@{NAME}";'

    def jaas(self, path, **sections):
        """Writes a JAAS file, and returns the properties that name it and krb5.conf."""
        path.write_text("".join(f"{name} {{\n  {modules}\n}};\n" for name, modules in sections.items()))
        return [f"java.security.auth.login.config={path}", f"java.security.krb5.conf={self.conf}"]

    def secure(self, server, member=None, **sections):
        """Turns on Kerberos for the clients of a server. With the principal `member`, also between servers."""
        if member:
            sections = {"QuorumServer": self.module(member), "QuorumLearner": self.module(member)} | sections
            server.config |= QUORUM | {"quorum.auth.kerberos.servicePrincipal": "zookeeper/_HOST"}
        server.properties = self.jaas(server.folder / "jaas.conf", **{"Server": self.module(SERVICE)} | sections)
        # Only the property tells the server where krb5.conf is.
        server.environment["KRB5_CONFIG"] = os.devnull
        server.config |= PROVIDER | {"jaasLoginRenew": 3600000}
        server.write_files()
        return server

    def shell(self, address, module, *words, properties=(), environment=None):
        """Runs `aviary cli` with this module in the section Client. Returns (exit status, output)."""
        flags = " ".join(f"-D{each}" for each in [*self.jaas(self.folder / "client.conf", Client=module), *properties])
        ran = subprocess.run([places.aviary_binary(), "cli", "-server", address, "-waitforconnection", *words], text=True, timeout=60,
                             env=dict(os.environ, CLIENT_JVMFLAGS=flags, KRB5_CONFIG=os.devnull, **environment or {}),
                             stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return ran.returncode, ran.stdout


class Login:
    """The client's side of a login, after `kinit`. Like Java, it does not ask the server to prove itself."""

    def __init__(self, principal, service="zookeeper"):
        _, self.context = kerberos.authGSSClientInit(f"{service}@localhost", principal=f"{principal}@{NAME}", gssflags=kerberos.GSS_C_INTEG_FLAG)
        kerberos.authGSSClientStep(self.context, "")
        self.ticket = self.output()

    def output(self):
        return base64.b64decode(kerberos.authGSSClientResponse(self.context))

    def wrap(self, message):
        kerberos.authGSSClientWrap(self.context, base64.b64encode(message).decode())
        return self.output()

    def run(self, session, choice=b"\1\0\0\0"):
        """Returns the server's last answer, as (error code, token)."""
        first = step(session, self.ticket)
        return step(session, self.wrap(choice)) if first[0] == 0 and first[1] else first


def sasl_ids(reply):
    """The ids of the scheme sasl in the answer to WHO_AM_I."""
    body = zkwire.In(reply.body)
    return [name for scheme, name in [(body.string(), body.string()) for _ in range(body.int())] if scheme == "sasl"]


@pytest.fixture
def realm(tmp_path, monkeypatch):
    """A realm, which the clients in this process use too."""
    made = Realm(tmp_path / "realm")
    try:
        eventually(lambda: "commencing operation" in made.log, 60, "the KDC")
        (made.folder / "caches").mkdir()
        # Kazoo names a server by its address, and the library finds `localhost` for it.
        own = made.folder / "kazoo.conf"
        own.write_text(made.conf.read_text().replace("hostname = false", "hostname = true").replace("rdns = false", "rdns = true"))
        monkeypatch.setenv("KRB5_CONFIG", str(own))
        monkeypatch.setenv("KRB5CCNAME", made.environment["KRB5CCNAME"])
        yield made
    finally:
        made.process.kill()
        made.process.wait()
