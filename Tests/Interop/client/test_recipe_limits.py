"""Locks and other recipes at their limits: a counter at its end, folders that kazoo relies on, and the commands of scripts."""
import os
import pathlib
import re
import struct
import subprocess
import zlib
from collections.abc import Callable

import pytest

from harness import clients, places
from harness.server import Server
from harness.waiting import eventually

pytestmark = pytest.mark.ours
END = 2**31 - 1


def snapshot(counters: dict[str, int]) -> bytes:
    """Returns a snapshot whose znodes have had so many children."""
    def text(word: str) -> bytes:
        return struct.pack(">i", len(word)) + word.encode()
    body = b"ZKSN" + struct.pack(">iqii", 2, -1, 0, 0)
    for path, counter in {"": 0, "/zookeeper": 0, "/zookeeper/config": 0, "/zookeeper/quota": 0, **counters}.items():
        body += text(path) + text("") + struct.pack(">qqqqqiiiqq", -1, 0, 0, 0, 0, 0, counter, 0, 0, 0)
    body += text("/")
    return body + struct.pack(">q", zlib.adler32(body)) + text("/")


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_no_command_runs_with_a_number_from_the_end_of_the_counter(make_server: Callable[..., Server], aviary: Callable, kind: str) -> None:
    server = make_server(kind)
    (server.data / "version-2").mkdir()
    (server.data / "version-2" / "snapshot.0").write_bytes(snapshot({"/l": END - 1}))
    server.start().wait_serving()
    lock = ["lock", "/l", "-server", server.address, "--", "echo", "ran"]
    assert aviary(*lock)[:2] == (0, "ran\n")
    code, out, err = aviary(*lock)
    assert (code, out) == (69, "") and "the sequence counter of /l is used up" in err and "'aviary cli delete /l'" in err, err
    with subprocess.Popen([places.aviary_binary(), "elect", *lock[1:]], env=aviary.environment, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as candidate:
        try:
            assert "is used up" in candidate.stderr.readline()
            # The remedy. The candidate goes on by itself.
            eventually(lambda: aviary("cli", "-server", server.address, "delete", "/l")[0] == 0, 30, "the deletion")
            assert candidate.stdout.readline() == "ran\n"
        finally:
            candidate.terminate()


@pytest.fixture
def reaping(make_server: Callable[..., Server]) -> Server:
    """A server that deletes empty containers at once."""
    return make_server(**{"znode.container.checkIntervalMs": 20}).start().wait_serving()


def wait_for_reaping(aviary: Callable, server: Server, client: object) -> None:
    """Returns when the server has deleted the containers that are empty now."""
    for _ in range(2):
        assert aviary("lock", "/witness", "-server", server.address, "--", "true")[0] == 0
        eventually(lambda: not client.exists("/witness"), 30, "the end of a container")


@pytest.mark.parametrize("names", ["kazoo", "curator"])
def test_a_lock_of_kazoo_works_after_its_folder_was_empty(reaping: Server, aviary: Callable, kazoo: Callable, names: str) -> None:
    client = kazoo(reaping.address)
    lock = client.Lock("/app/lock") if names == "kazoo" else clients.CuratorLock(client, "/app/lock")
    with subprocess.Popen([places.aviary_binary(), "lock", "/app/lock", "--names", names, "-server", reaping.address, "--", "sh", "-c",
                           "echo begun; read line"], env=aviary.environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout.readline() == "begun\n"
        assert not lock.acquire(blocking=False)
    wait_for_reaping(aviary, reaping, client)
    assert lock.acquire(timeout=30)


def test_the_manual_has_the_lock_of_these_tests() -> None:
    assert "    assured_path = property(lambda _self: False, lambda _self, _value: None)\n" in (places.ROOT / "Documentation/Reference/SWIFT.md").read_text()


def test_kazoo_shares_barriers_queues_and_parties(reaping: Server, aviary: Callable, kazoo: Callable, build: pathlib.Path) -> None:
    """The member of kazoo leaves the barrier at once. The other half is in KazooPartnerTests.swift."""
    client = kazoo(reaping.address)
    with subprocess.Popen([build / "aviaryPackageTests.xctest", "--testing-library", "swift-testing", "--filter", "shared with a client of kazoo"],
                          env={**os.environ, "AVIARY_TEST_KAZOO": reaping.address}, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT) as swift:
        try:
            barrier = client.DoubleBarrier("/barrier", 2)
            eventually(lambda: client.get_children("/barrier"), 60, "the first member")
            for number in range(30):
                eventually(lambda number=number: client.exists(f"/round-{number}"), 40, f"round {number}", every=0.001)
                barrier.enter()
                assert barrier.participating
                barrier.leave()
                client.create(f"/left-{number}")
            output = swift.communicate(timeout=60)[0]
        finally:
            swift.kill()
    assert swift.returncode == 0, output
    wait_for_reaping(aviary, reaping, client)
    assert {"barrier", "party", "queue"} <= set(client.get_children("/"))


def test_a_script_without_an_interpreter_line_runs(server: Server, aviary: Callable, tmp_path: pathlib.Path) -> None:
    script = tmp_path / "nightly job"
    script.write_text('echo "$1|$2"; exit 4\n')
    script.chmod(0o755)
    aviary.environment["PATH"] += f":{tmp_path}"
    for name in (str(script), script.name):
        assert aviary("lock", "job", "-server", server.address, "--", name, "a b", "$c")[:2] == (4, "a b|$c\n")


def test_the_watch_of_the_manual_keeps_its_file_after_a_deletion(server: Server, aviary: Callable, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    [example] = re.findall(r"^aviary (watch /app/nginx.conf .*?')$", (places.ROOT / "Documentation/Guides/SCRIPTS.md").read_text(), re.M | re.S)
    example = example.replace("/etc/nginx", str(tmp_path)).replace("nginx -s reload", "echo reloaded")
    client = kazoo(server.address)
    command = f"exec {places.aviary_binary()} " + example.replace(" -e local -- ", f" -server {server.address} --once -- ", 1)
    for change, output in [(lambda: client.create("/app/nginx.conf", b"good", makepath=True), "reloaded\n"),
                           (lambda: client.delete("/app/nginx.conf"), "")]:
        with subprocess.Popen(["sh", "-c", command], env=aviary.environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as watch:
            assert watch.stderr.readline() == "watching /app/nginx.conf\n"
            change()
            assert (watch.communicate(timeout=30)[0], watch.returncode) == (output, 0)
        assert (tmp_path / "nginx.conf").read_text() == "good"
