"""The launcher's secrets: a new ensemble is closed, and each secret can be replaced while clients work."""
import json
import pathlib
import shutil
import socketserver
import struct
import threading
from typing import Any

import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import make_digest_acl

from harness import secret
from harness.launcher import Launcher, aviary  # noqa: F401
from harness.load import Load, end
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(200)]


def start(launcher: Launcher, more: str = "") -> pathlib.Path:
    """Starts three servers with short sessions, and returns the folder of the ensemble."""
    spec = launcher.folder / "orders.yaml"
    spec.write_text("servers: 3\nconfig: {aviary.leaderTimeoutMs: 3000, maxSessionTimeout: 6000}\n" + more)
    launcher.do("up", spec, "--detach")
    return launcher.folder / "home/orders"


def open_ports(folder: pathlib.Path) -> list[bool]:
    lines = next(folder.glob("1/zoo.cfg.dynamic*")).read_text().splitlines()
    return [secret.answers_strangers(int(line.split(":")[2])) for line in lines if line.startswith("server.")]


def findings(launcher: Launcher) -> dict[str, str]:
    return {each["code"]: each["remedy"] for each in json.loads(launcher("doctor", "--json")[1])}


def test_a_new_ensemble_is_closed_until_the_operator_opens_it(aviary: Launcher, kazoo: Any) -> None:  # noqa: F811
    folder = start(aviary)
    assert open_ports(folder) == [False] * 3 and "quorum-ports-open" not in findings(aviary)
    addresses = aviary.addresses().split(",")
    eventually(lambda: {secret.phase(each) for each in addresses} == {"complete"}, 30)
    client = kazoo(addresses[0])
    assert not any(secret.can_take(each, client.client_id[0]) for each in addresses)
    client.stop()
    aviary.do("secret", "off")
    aviary.do("secret", "off")
    aviary.do("roll", 1)
    assert open_ports(folder) == [True] * 3 and "secret rotate servers" in findings(aviary)["quorum-ports-open"]
    assert json.loads(aviary.do("secret", "rotate", "servers", "--json"))["required"] and open_ports(folder) == [False] * 3


def test_every_secret_is_replaced_while_clients_and_the_backup_work(aviary: Launcher, kazoo: Any, request: Any, tmp_path: pathlib.Path) -> None:  # noqa: F811
    folder = start(aviary, f"backup: {tmp_path}/backup\n")
    load = Load(aviary.addresses(), count=2, pause=0.05)
    request.addfinalizer(lambda: end(load))
    client = load.writers[0].client
    client.create("/closed", acl=[make_digest_acl("shop", "password", all=True)])
    pids = [each["pid"] for each in aviary.servers().values()]
    before = {name: shutil.copy(folder / name, tmp_path / f"old-{number}") for number, name in enumerate(("secret/servers", "operator", "recovery-key"))}
    for kind in ("servers", "administrator", "recovery-key"):
        aviary.do("secret", "rotate", kind)
        load.go_on(kind, aviary)
    assert all(pathlib.Path(old).read_text().strip() not in (folder / name).read_text() for name, old in before.items())
    assert pids == [each["pid"] for each in aviary.servers().values()] and open_ports(folder) == [False] * 3
    assert "nothing to change" in aviary.do("apply")

    def read(file: Any) -> Any:
        return kazoo(aviary.addresses(), auth_data=[("digest", pathlib.Path(file).read_text().strip())]).get("/closed")
    read(folder / "operator")
    with pytest.raises(NoAuthError):
        read(before["operator"])
    zxid = client.create("/last", include_data=True)[1].czxid
    eventually(lambda: int(json.loads((tmp_path / "backup/status.json").read_text())["zxid"], 16) >= zxid, 60, "the backup", 0.2)
    load.end(aviary)
    aviary.do("down")
    other = Launcher(tmp_path / "other")
    assert "does not open" in other("attach", tmp_path / "backup", "--key", before["recovery-key"])[2]
    other.do("attach", tmp_path / "backup", "--key", folder / "recovery-key")
    assert (other.folder / "home/orders/secret/servers").read_text() == (folder / "secret/servers").read_text()


def test_a_rotation_needs_all_servers_and_a_backup_needs_the_secret(aviary: Launcher, tmp_path: pathlib.Path) -> None:  # noqa: F811
    folder = start(aviary)
    aviary.do("backup", tmp_path / "copy", "--once", "--server", aviary.addresses(), "--secret", folder / "secret/servers")
    aviary.do("backup", tmp_path / "copy", "--once", "--config", folder / "1/zoo.cfg")
    assert not list((tmp_path / "copy").rglob("aviary-secrets"))
    aviary.do("cli", "create", "/name", "data")
    aviary.do("tree", "export", "/", tmp_path / "export")
    assert not [each for each in (tmp_path / "export", *(tmp_path / "export").rglob("*")) if each.stat().st_mode & 0o077]
    aviary.do("stop", 3)
    before = [(folder / name).read_text() for name in ("secret/servers", "operator")]
    for kind in ("servers", "administrator"):
        code, _, said = aviary("secret", "rotate", kind)
        assert code == 69 and "server 3 is down" in said, said
    assert before == [(folder / name).read_text() for name in ("secret/servers", "operator")]


def test_a_program_at_the_port_of_a_stopped_server_gets_no_password(aviary: Launcher, request: Any) -> None:  # noqa: F811
    heard = []

    class Impostor(socketserver.BaseRequestHandler):
        """Grants each session, and answers no four-letter word."""

        def handle(self) -> None:
            if self.request.recv(4096).startswith(b"\0"):
                self.request.sendall(struct.pack(">iiiqi16s?", 37, 0, 6000, 77, 16, b"", False))
                heard.append(self.request.recv(4096))
            else:
                self.request.recv(1)

    class Listener(socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True

    folder = start(aviary)
    port = int(aviary.servers()[3]["client"].rpartition(":")[2])
    aviary.do("stop", 3)
    listener = Listener(("127.0.0.1", port), Impostor)
    request.addfinalizer(listener.server_close)
    request.addfinalizer(listener.shutdown)
    threading.Thread(target=listener.serve_forever, daemon=True).start()
    # Each session begins at a random server.
    eventually(lambda: aviary("plan") and heard, 150, "a session at the other program")
    assert (folder / "operator").read_bytes().strip() not in b"".join(heard)


def test_generate_keeps_the_secret(aviary: Launcher, tmp_path: pathlib.Path) -> None:  # noqa: F811
    def generate(count: int) -> set[tuple[str, int]]:
        (tmp_path / "spec.yaml").write_text(f"servers: {count}\n")
        aviary.do("generate", tmp_path / "spec.yaml", "--out", tmp_path / "out")
        files = [tmp_path / f"out/{number}/aviary.secret" for number in range(1, count + 1)]
        return {(each.read_text(), each.stat().st_mode & 0o777) for each in files}
    [(text, mode)] = generate(3)
    assert len(text) == 65 and mode == 0o600 and generate(5) == {(text, mode)}
    # A file that cannot be read is not a missing one.
    (tmp_path / "out/1/aviary.secret").write_text("a" * (65 << 20))
    code, _, said = aviary("generate", tmp_path / "spec.yaml", "--out", tmp_path / "out")
    assert code != 0 and "aviary.secret" in said and (tmp_path / "out/1/aviary.secret").stat().st_size == 65 << 20
