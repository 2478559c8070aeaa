"""Clients reach the right servers at the addresses that the launcher has printed: after `replace`, and beside other programs."""
import json
import socket
import ssl

import pytest

from harness import places
from harness.certificates import Authority
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.load import Load
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(240)]


def listener_at_ipv6(port: int) -> socket.socket:
    try:
        return socket.create_server(("::1", port), family=socket.AF_INET6)
    except OSError as error:
        pytest.skip(f"no IPv6 loopback address: {error}")


def client_ports(launcher: Launcher) -> set[int]:
    return {int(address.rpartition(":")[2]) for address in launcher.addresses().split(",")}


@pytest.mark.parametrize("count", [3, 1])
def test_clients_keep_their_connect_string_when_all_servers_are_replaced(aviary: Launcher, count: int) -> None:  # noqa: F811
    connect = json.loads(aviary.do("up", "--detach", "--json", "-n", count))["connect"]
    writing = Load(connect, 1)
    writer = writing.writers[0]
    out = aviary.do("replace", *range(1, count + 1))
    written = len(writer.acknowledged)
    eventually(lambda: len(writer.acknowledged) > written + 1, 30, "a write at the old addresses")
    assert min(aviary.servers()) == count + 1 and set(aviary.addresses().split(",")) == set(connect.split(","))
    assert "Clients now connect" not in out
    writing.end(aviary)
    # The servers start at these ports again.
    aviary.do("down")
    assert set(json.loads(aviary.do("up", "--detach", "--json"))["connect"].split(",")) == set(connect.split(","))


def test_a_successor_gets_the_port_for_tls(aviary: Launcher) -> None:  # noqa: F811
    authority = Authority(aviary.folder / "keys")
    store = authority.pem_store(*authority.issue("server", "/CN=server"))
    ports = [places.free_port() for _ in range(3)]
    servers = ", ".join(f"{{id: {number}, ports: {{secureClient: {port}}}}}" for number, port in enumerate(ports, 1))
    spec = aviary.folder / "local.yaml"
    spec.write_text(f"servers: [{servers}]\nconfig: {{ssl.keyStore.location: {store}, ssl.clientAuth: none}}\n")
    aviary.do("up", "--detach", spec)
    aviary.do("replace", 1, 2)
    context = ssl.create_default_context(cafile=authority.certificate)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    for number, port in zip((4, 5, 3), ports):
        with context.wrap_socket(socket.create_connection(("127.0.0.1", port), 20), server_hostname="localhost") as line:
            line.sendall(b"conf")
            assert f"serverId={number}\n" in line.makefile().read()
    assert "no changes" in aviary.do("plan", spec)


def test_plan_warns_if_no_known_address_is_left(aviary: Launcher) -> None:  # noqa: F811
    aviary.do("up", "--detach", "-n", 1)
    spec = aviary.folder / "local.yaml"
    spec.write_text("servers: 1\nports: 24000\n")
    _, _, err = aviary("plan", spec)
    assert f"no server is left at {aviary.addresses()}" in err and "localhost:24000" in err, err


def test_new_servers_avoid_ports_that_another_server_has_at_ipv6(aviary: Launcher) -> None:  # noqa: F811
    with listener_at_ipv6(24000), listener_at_ipv6(24002):
        code, _, err = aviary("up", "--detach", "-n", 2, "--port", 24000)
        assert code == 0 and "Port 24000 is in use" in err, err
        aviary.do("scale", 3)
        assert client_ports(aviary) == {24010, 24011, 24012}


def test_an_ensemble_is_told_of_another_server_at_its_port(aviary: Launcher) -> None:  # noqa: F811
    aviary.do("up", "--detach", "-n", 1)
    port = client_ports(aviary).pop()
    assert "::1" not in aviary("status")[2]
    with listener_at_ipv6(port):
        assert f"another program answers at [::1]:{port}" in aviary("status")[2]
        assert f"another program answers at [::1]:{port}" in aviary.do("doctor", code=1)
        # A running ensemble gets its server back all the same.
        aviary.do("restart", 1)
        aviary.do("down")
        code, _, err = aviary("up", "--detach")
        assert code == 1 and f"port {port}, the client port of server 1, is taken by another program" in err, err
