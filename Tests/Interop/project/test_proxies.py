"""Tests of the proxies that cut networks for the torture program on machines without namespaces. A cut must not lose data."""
import os
import pathlib
import signal
import socket
import struct
import subprocess
import sys
import time

import pytest

from conformance import zkwire as w
from harness import places
from harness.waiting import eventually

sys.path.insert(0, str(places.TORTURE))

import proxies  # noqa: E402
from world import World  # noqa: E402

REFUSED = proxies.refused()
pytestmark = [pytest.mark.ours, pytest.mark.budget(90), pytest.mark.skipif(bool(REFUSED), reason=f"no network of proxies here: {REFUSED}")]
SILENCE = 0.3
# The limit in seconds for everything that must happen.
PATIENCE = 30


@pytest.fixture
def network():
    """The proxies for three servers. The tests open the listeners of the servers."""
    found = proxies.Proxies(3)
    yield found
    found.close()


@pytest.fixture
def listener(network):
    """The port at which server 2 listens for followers."""
    with socket.create_server((network.host(2), network.quorum)) as found:
        found.settimeout(PATIENCE)
        yield found


def call(network, sender, receiver, port=None):
    return socket.create_connection((network.way(sender, receiver), port or network.quorum), timeout=PATIENCE)


def exactly(connection, size):
    found = b""
    while len(found) < size:
        piece = connection.recv(size - len(found))
        assert piece, f"the connection ended after {len(found)} bytes"
        found += piece
    return found


def silent(connection):
    connection.settimeout(SILENCE)
    try:
        return connection.recv(1) is None
    except TimeoutError:
        return True
    finally:
        connection.settimeout(PATIENCE)


def test_proxy_holds_bytes_in_the_cut_direction_only(network, listener):
    near = call(network, 1, 2)
    far, _ = listener.accept()
    far.settimeout(PATIENCE)
    near.sendall(b"before")
    assert exactly(far, 6) == b"before"
    network.cut(1, 2)
    near.sendall(b"x" * 100_000)
    far.sendall(b"answer")
    assert exactly(near, 6) == b"answer"
    assert silent(far)
    near.close()
    assert silent(far), "the proxy did not hold back the end of the connection"
    network.mend()
    assert exactly(far, 100_000) == b"x" * 100_000
    assert far.recv(1) == b""


def test_new_connection_waits_until_the_network_is_repaired(network, listener):
    network.cut(1, 2)
    near, given_up, other = call(network, 1, 2), call(network, 1, 2), call(network, 3, 2)
    listener.accept()[0].close()  # the connection from 3 to 2, which is not cut
    assert other.recv(1) == b""
    near.sendall(b"held")
    given_up.close()
    listener.settimeout(SILENCE)
    with pytest.raises(TimeoutError):
        listener.accept()
    network.mend()
    listener.settimeout(PATIENCE)
    assert exactly(listener.accept()[0], 4) == b"held"
    listener.settimeout(SILENCE)
    with pytest.raises(TimeoutError):
        listener.accept()


def test_bytes_arrive_although_the_sender_hangs_up_at_once(network):
    # A server asks another one for a call in this way. Without these bytes, the two find no leader.
    with socket.create_server((network.host(2), network.election)) as listener:
        listener.settimeout(PATIENCE)
        greeting = struct.pack(">qqi", -65536, 1, 1) + b"x"
        # The proxy takes the connection only after the sender has closed it.
        network.tell(ask_for_a_call, network, greeting)
        assert exactly(listener.accept()[0], 20) == greeting[:16] + struct.pack(">i", len(network.way(2, 1)) + len(str(network.election)) + 1)


def ask_for_a_call(network, greeting):
    with call(network, 1, 2, network.election) as near:
        near.sendall(greeting)


def test_connection_to_a_port_without_a_listener_is_reset(network):
    for sender, port in ((1, network.election), (proxies.CLIENTS, network.client), (1, network.quorum)):
        with pytest.raises(ConnectionResetError):
            call(network, sender, 2, port).recv(1)


def test_connection_waits_for_a_leader_that_listens_a_little_later(network, monkeypatch):
    # The proxy usually gives up after a second. A busy machine may need more before the leader listens.
    monkeypatch.setattr(proxies, "PATIENCE", PATIENCE)
    near = call(network, 1, 2)
    near.sendall(b"x")
    assert silent(near)
    with socket.create_server((network.host(2), network.quorum)) as listener:
        listener.settimeout(PATIENCE)
        assert exactly(listener.accept()[0], 1) == b"x"


def test_slow_server_sends_at_a_limited_rate(network, listener):
    near = call(network, 1, 2)
    far, _ = listener.accept()
    network.slow(1, 0, 800)  # 100,000 bytes per second
    began = time.monotonic()
    near.sendall(b"x" * 40_000)
    exactly(far, 40_000)
    assert time.monotonic() - began > 0.3


def test_packet_loss_delays_the_data(network, listener):
    near = call(network, 1, 2)
    far, _ = listener.accept()
    network.slow(2, 1, 100_000)
    began = time.monotonic()
    near.sendall(b"x")
    exactly(far, 1)
    assert time.monotonic() - began >= proxies.LATE


def test_election_message_contains_the_proxy_address_for_the_way_back(network):
    with socket.create_server((network.host(2), network.election)) as listener:
        near = call(network, 1, 2, network.election)
        address = f"{network.host(1)}:{network.election}".encode()
        near.sendall(struct.pack(">qqi", -65536, 1, len(address)) + address + b"votes")
        back = f"{network.way(2, 1)}:{network.election}".encode()
        assert exactly(listener.accept()[0], 20 + len(back) + 5) == struct.pack(">qqi", -65536, 1, len(back)) + back + b"votes"


def test_isolated_leader_acknowledges_no_write(network, tmp_path):
    world = World(tmp_path, ["aviary"] * 3, False, {}, network)
    try:
        for server in world:
            server.start()
        world.wait_ready()
        leader = eventually(world.leader, what="a leader")
        others = [number for number in world.servers if number != leader]
        session = w.Session(network.door(leader), network.client, timeout_ms=20000, io_timeout=PATIENCE)
        assert session.call(w.SET_DATA, w.Out().string("/").buffer(b"1").int(-1).bytes()).err == 0
        for other in others:
            network.cut(leader, other)
            network.cut(other, leader)
        session.send(w.SET_DATA, w.Out().string("/").buffer(b"2").int(-1).bytes())
        eventually(lambda: any(world.writes(number) for number in others), 30, "a write without the old leader")
        session.sock.settimeout(4)
        with pytest.raises((OSError, EOFError, w.Disconnected)):
            assert session.read_reply().err != 0
            raise EOFError  # A refusal is as good as no answer.
        world.mend_network()
        world.wait_ready()
        network.cut(proxies.CLIENTS, leader)
        with pytest.raises((OSError, EOFError, w.Disconnected)):
            w.Session(network.door(leader), network.client, io_timeout=1)
    finally:
        world.close()


def test_killed_torture_run_leaves_no_processes(tmp_path):
    run = subprocess.Popen([sys.executable, str(places.TORTURE / "torture.py"), "--no-namespaces", "--kinds", "aviary", "--seconds", "30",
                            "--folder", str(tmp_path)], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    try:
        eventually(lambda: list(tmp_path.glob("*/history-0.jsonl")), 60, "the history of a client")
        eventually(lambda: len(processes(tmp_path)) > 4, what="the other processes of the run")
    finally:
        run.send_signal(signal.SIGKILL)
        run.wait()
    eventually(lambda: not processes(tmp_path), 20, "the end of all processes")


def processes(folder):
    """The ids of the processes that have the folder in their command line."""
    found = []
    for each in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            if os.fsencode(folder) in each.read_bytes():
                found.append(each.parent.name)
        except OSError:
            continue
    return found
