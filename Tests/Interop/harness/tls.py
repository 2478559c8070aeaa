"""Clients and settings for ports with TLS. certificates.py makes the certificates."""
import socket
import ssl

from harness.certificates import Authority

NETTY = {"serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"}
# Seconds for an answer. The first handshakes of a Java virtual machine take long on a busy machine.
PATIENCE = 30


def context(authority, certificate=None, version=None):
    made = ssl.create_default_context(cafile=authority.certificate)
    if certificate:
        made.load_cert_chain(*certificate)
    if version:
        made.minimum_version = made.maximum_version = version
    return made


def word(port, name, **more):
    """The answer to a four letter word through TLS, and the TLS version of the connection."""
    with socket.create_connection(("127.0.0.1", port), PATIENCE) as plain:
        with context(**more).wrap_socket(plain, server_hostname="localhost") as stream:
            stream.sendall(name.encode())
            answer = b""
            while chunk := stream.recv(65536):
                answer += chunk
            return answer.decode(), stream.version()


def secured(folder, hosts, asks=True):
    """Returns the keys of a spec for admin ports with TLS, and the TLS context of a browser. `asks`: whether they ask for certificates."""
    authority = Authority(folder)
    store = authority.pem_store(*authority.issue("server", "/CN=server", hosts))
    context = ssl.create_default_context(cafile=authority.certificate)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.load_cert_chain(*authority.issue("browser", "/CN=browser"))
    trust = f", admin.needClientAuth: true, ssl.quorum.trustStore.location: {authority.certificate}" if asks else ""
    return f"tickTime: 500, admin.forceHttps: true, ssl.quorum.keyStore.location: {store}{trust}", context
