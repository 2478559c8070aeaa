"""A certificate authority for tests, made with openssl and keytool."""
import pathlib
import subprocess


def run(*words, **more):
    done = subprocess.run([str(word) for word in words], capture_output=True, **more)
    assert done.returncode == 0, f"{words}: {done.stderr.decode()}"
    return done.stdout


class Authority:
    """Creates certificates in `folder`. Every file is PEM unless its method says otherwise."""
    password = "secret1"

    def __init__(self, folder, name="ca", subject=None):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        self.key, self.certificate = self.folder / f"{name}.key", self.folder / f"{name}.pem"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "90", "-keyout", self.key, "-out",
            self.certificate, "-subj", subject or f"/CN=test authority {name}")

    def issue(self, name, subject, hosts="DNS:localhost,IP:127.0.0.1", algorithm="rsa:2048", days=90, uses="serverAuth,clientAuth"):
        """Returns the files (certificate, key) for a subject such as /C=DE/O=Birds/CN=name.

        Without `hosts`, the certificate has version 1, as `openssl x509 -req` creates it by default. With -1 `days`, it has expired.
        """
        key, request, certificate = (self.folder / f"{name}.{end}" for end in ("key", "csr", "crt"))
        curve = ["-pkeyopt", "ec_paramgen_curve:prime256v1"] if algorithm == "ec" else []
        run("openssl", "req", "-newkey", algorithm, *curve, "-nodes", "-keyout", key, "-out", request, "-subj", subject, "-utf8")
        extension = self.folder / f"{name}.ext"
        extension.write_text(f"subjectAltName={hosts}\nextendedKeyUsage={uses}\n")
        run("openssl", "x509", "-req", "-in", request, "-CA", self.certificate, "-CAkey", self.key, "-CAcreateserial", "-days",
            days, *(["-extfile", extension] if hosts else []), "-out", certificate)
        return certificate, key

    def sign(self, other):
        """Replaces the self-signed certificate of another authority by one of this authority."""
        extension = self.folder / "authority.ext"
        extension.write_text("basicConstraints=critical,CA:TRUE\n")
        request = run("openssl", "x509", "-x509toreq", "-in", other.certificate, "-signkey", other.key)
        other.certificate.write_bytes(run("openssl", "x509", "-req", "-CA", self.certificate, "-CAkey", self.key, "-CAcreateserial",
                                          "-days", 90, "-extfile", extension, input=request))

    def pem_store(self, certificate, key, password=None):
        """Returns one file with the key and the certificate chain, as Apache ZooKeeper needs it."""
        store = certificate.with_suffix(".store.pem")
        if password:
            text = run("openssl", "pkcs8", "-topk8", "-in", key, "-passout", f"pass:{password}", "-v2", "aes256").decode()
        else:
            text = run("openssl", "pkcs8", "-topk8", "-nocrypt", "-in", key).decode()
        store.write_text(text + certificate.read_text() + self.certificate.read_text())
        return store

    def pkcs12_store(self, certificate, key):
        store = certificate.with_suffix(".p12")
        run("openssl", "pkcs12", "-export", "-in", certificate, "-inkey", key, "-certfile", self.certificate, "-name", "own",
            "-passout", f"pass:{self.password}", "-out", store)
        return store

    def java_store(self, certificate, key):
        store = certificate.with_suffix(".jks")
        run("keytool", "-importkeystore", "-srckeystore", self.pkcs12_store(certificate, key), "-srcstoretype", "PKCS12",
            "-srcstorepass", self.password, "-destkeystore", store, "-deststoretype", "JKS", "-deststorepass", self.password,
            "-noprompt")
        return store

    def java_trust(self, kind="JKS"):
        store = self.certificate.with_suffix(f".{kind}.jks")
        if not store.exists():
            run("keytool", "-importcert", "-file", self.certificate, "-alias", "ca", "-keystore", store, "-storetype", kind,
                "-storepass", self.password, "-noprompt")
        return store
