"""What someone learns of the administrator's password who records packets, or opens the port of a stopped server."""
import base64
import contextlib
import hashlib
import json
import pathlib
import socket
import struct
import threading
from collections.abc import Iterator
from typing import Any

import pytest
from kazoo.security import make_digest_acl

from conformance import zkwire
from harness import admin
from harness.launcher import Launcher, aviary  # noqa: F401
from harness.recorder import Recorder
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(150)]
PASSWORD = b"super:only for the right server"
DIGEST = "super:" + base64.b64encode(hashlib.sha1(PASSWORD).digest()).decode()
AUTH_FAILED = -115


def receive(stream: socket.socket) -> bytes:
    return stream.recv(struct.unpack(">i", stream.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_a_recorded_login_is_useless_unless_the_server_is_another_product(aviary: Launcher, make_server: Any, kazoo: Any, kind: str) -> None:  # noqa: F811
    server = make_server(kind, **{"DigestAuthenticationProvider.superDigest": DIGEST}).start().wait_serving()
    kazoo(server.address).create("/closed", b"its data", acl=[make_digest_acl("other", "other", all=True)])
    (aviary.folder / "credential").write_bytes(PASSWORD)
    with contextlib.closing(Recorder(server.client_port)) as relay:
        aviary.do("tree", "export", "/closed", aviary.folder / "out", "--server", relay.address, "--credential", aviary.folder / "credential")
    [sent] = [bytes(each) for each in relay.sent if b"/closed" in each]
    assert (PASSWORD in sent) == (kind == "apache")
    # The connect request, the question for the key, and the password.
    with socket.create_connection(("127.0.0.1", server.client_port), timeout=20) as stream:
        for _ in range(3):
            size = 4 + struct.unpack_from(">i", sent)[0]
            stream.sendall(sent[:size])
            answer, sent = receive(stream), sent[size:]
    assert struct.unpack_from(">iqi", answer) == (-4, 0, 0 if kind == "apache" else AUTH_FAILED)


@contextlib.contextmanager
def recording(ports: set[int]) -> Iterator[list[bytes]]:
    """Collects the TCP packets to these ports of the loopback interface."""
    packets: list[bytes] = []
    ended = threading.Event()

    def read() -> None:
        while not ended.is_set():
            with contextlib.suppress(TimeoutError):
                packet = tap.recv(1 << 17)
                header = 40 if packet[0] >> 4 == 6 else 4 * (packet[0] & 15)
                if int.from_bytes(packet[header + 2:header + 4]) in ports:
                    packets.append(packet)
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as tap:
        tap.bind(("lo", 3))
        tap.settimeout(0.1)
        reader = threading.Thread(target=read, daemon=True)
        reader.start()
        try:
            yield packets
        finally:
            ended.set()
            reader.join()


def start(launcher: Launcher) -> tuple[bytes, list[int], list[int]]:
    """Starts three servers; returns the password, the client ports and the admin ports."""
    (launcher.folder / "orders.yaml").write_text("servers: 3\nconfig: {aviary.leaderTimeoutMs: 3000}\n")
    launcher.do("up", launcher.folder / "orders.yaml", "--detach")
    clients = [int(each["client"].rpartition(":")[2]) for each in launcher.servers().values()]
    admins = [int(zkwire.four_letter_word("127.0.0.1", port, "mntr", 5).partition("zk_admin_port")[2].split()[0]) for port in clients]
    return (launcher.folder / "home/orders/operator").read_bytes().strip(), clients, admins


def test_no_packet_of_a_command_has_the_password(aviary: Launcher) -> None:  # noqa: F811
    password, clients, admins = start(aviary)
    with recording({*clients, *admins}) as packets:
        aviary.do("leader", "move", aviary.one("follower"))
        aviary.do("top", "--by", "connection", "--once")
        eventually(lambda: any(b"Authorization: aviary-sealed " in each for each in packets), 10, "a sealed header")
    assert any(b"\0\x0daviary-sealed" in each for each in packets)
    assert not any(password in each for each in packets)


def test_the_console_passes_the_password_on_sealed(aviary: Launcher, kazoo: Any) -> None:  # noqa: F811
    password, clients, admins = start(aviary)
    session = f"0x{kazoo(f'127.0.0.1:{clients[1]}').client_id[0]:x}"
    headers = {"Authorization": "digest " + password.decode()}
    with recording(set(admins[1:])) as packets:
        # Only administrators see the ids of sessions.
        eventually(lambda: session in json.dumps(json.loads(admin.ask(admins[0], "/console/data/sessions", headers=headers)[2])), 30, "the session")
        eventually(lambda: any(b"Authorization: aviary-sealed " in each for each in packets), 10, "a sealed header")
    assert not any(password in each for each in packets)


def test_a_session_that_reconnects_to_another_program_sends_it_nothing(aviary: Launcher, tmp_path: pathlib.Path) -> None:  # noqa: F811
    _, clients, _ = start(aviary)
    guarded = aviary.begin("lock", "job", "--credential", tmp_path / "home/orders/operator", "--", "sh", "-c", f"touch '{tmp_path}/held'; exec sleep 100")
    try:
        eventually((tmp_path / "held").exists, 30, "the lock")
        aviary.do("kill", 1, 2, 3)
        with socket.create_server(("127.0.0.1", clients[0])) as listener:
            listener.settimeout(30)
            while True:
                with listener.accept()[0] as stream:
                    if stream.recv(4096).startswith(b"\0"):
                        stream.sendall(struct.pack(">iiiqi16s?", 37, 0, 30000, 77, 16, b"", False))
                        assert stream.recv(4096) == b""
                        break
    finally:
        guarded.terminate()
        guarded.wait(60)
