"""Clients and checks for ensembles with the key `tls`. They use Python's TLS, and none of ours."""
import contextlib
import json
import pathlib
import socket
import ssl
from collections.abc import Callable
from typing import Any

from conformance import zkwire
from harness.tls import PATIENCE

Options = dict[str, Any]


def application(run: Callable[..., str], folder: pathlib.Path, *more: str) -> Options:
    """Gives the application with the name of the folder its files there. Returns the options of kazoo."""
    assert json.loads(run("tls", "client", folder.name, "--out", folder, "--json", *more))["acl"] == f"x509:CN={folder.name}"
    return {"use_ssl": True, "ca": str(folder / "ca.pem"), "certfile": str(folder / "client.pem"), "keyfile": str(folder / "client.pem")}


def connect(address: str, options: Options | None, name: str | None = None) -> socket.socket:
    """With `options`, the connection has TLS, and checks the server's certificate as strictly as Python 3.13."""
    host, _, port = address.rpartition(":")
    plain = socket.create_connection((host, int(port)), PATIENCE)
    if not options:
        return plain
    context = ssl.create_default_context(cafile=options["ca"])
    # The CA of certificates.py is too plain for that.
    is_ours = any("Aviary" in str(each["subject"]) for each in context.get_ca_certs())
    context.verify_flags = ssl.VERIFY_X509_STRICT if is_ours else ssl.VERIFY_DEFAULT
    if "certfile" in options:
        context.load_cert_chain(options["certfile"], options["keyfile"])
    return context.wrap_socket(plain, server_hostname=name or host)


def serves(address: str, options: Options | None = None, name: str | None = None, http: bool = False) -> bool:
    """Whether the port answers such a client. It is an error if no server listens there."""
    try:
        with connect(address, options, name) as stream:
            stream.sendall(b"GET /commands/ruok HTTP/1.0\r\n\r\n" if http else b"ruok\n")
            return stream.recv(4) in (b"imok", b"HTTP")
    except (ssl.SSLError, ConnectionResetError, BrokenPipeError):
        return False


def shown(address: str, options: Options) -> dict[str, Any]:
    """The valid certificate that the server shows."""
    with connect(address, options) as stream:
        return stream.getpeercert()


def require_closed(addresses: str, options: Options) -> None:
    for address in addresses.split(","):
        assert serves(address, options) and not serves(address) and not serves(address, {"ca": options["ca"]}), address


def session(address: str, options: Options) -> zkwire.Session:
    host, _, port = address.rpartition(":")
    context = ssl.create_default_context(cafile=options["ca"])
    context.check_hostname = False
    context.load_cert_chain(options["certfile"])
    return zkwire.Session(host, int(port), io_timeout=60, tls=context)


def reads(address: str, options: Options, path: str) -> bool:
    """Whether such a client gets the data of a znode."""
    try:
        with contextlib.closing(session(address, options)) as own:
            return own.call(zkwire.GET_DATA, zkwire.Out().string(path).bool(False).bytes()).err == 0
    except (zkwire.Disconnected, ssl.SSLError, ConnectionResetError, BrokenPipeError):
        return False
