"""Tests of the image's own nc: health checks can use it with the options of OpenBSD's nc."""
import contextlib
import socket
import subprocess
import threading
import time

import pytest

from harness import places

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]


@pytest.fixture
def nc(tmp_path):
    link = tmp_path / "nc"
    link.symlink_to(places.aviary_binary())

    def run(*words, said=b"", seconds=60, **options):
        return subprocess.run([link, *map(str, words)], input=said, capture_output=True, timeout=seconds, **options)
    run.path = link
    return run


@pytest.fixture
def server():
    """server(talk): the port of a server that calls talk(connection) for each client."""
    opened = []

    def start(talk):
        listener = socket.create_server(("127.0.0.1", 0))
        opened.append(listener)

        def serve():
            while True:
                try:
                    connection, _ = listener.accept()
                except OSError:
                    return
                with connection:
                    talk(connection)
        threading.Thread(target=serve, daemon=True).start()
        return listener.getsockname()[1]
    yield start
    for each in opened:
        each.close()


def to_the_end(connection):
    return b"".join(iter(lambda: connection.recv(65536), b""))


def four_letters(connection):
    """Answers a word and then closes the connection, as ZooKeeper does."""
    if connection.recv(4) == b"ruok":
        connection.sendall(b"imok")


def test_nc_probe_connects_and_sends_nothing(nc, server):
    got = []
    port = server(lambda connection: got.append(to_the_end(connection)))
    shut = places.free_port()
    for words in (["-z"], ["-zv"], ["-z", "-v"], ["-zw60"], ["-z", "-w", "60"], ["-nz"], ["-4", "-z"]):
        good = nc(*words, "127.0.0.1", port, said=b"not sent")
        assert (good.returncode, good.stdout) == (0, b""), words
        bad = nc(*words, "127.0.0.1", shut)
        assert (bad.returncode, bad.stdout) == (1, b""), words
        assert (b"succeeded" in good.stderr) == (b"Connection refused" in bad.stderr) == any("v" in word for word in words)
    assert nc("-z", "localhost", port).returncode == 0
    assert nc("-z", "127.0.0.1", shut, port).returncode == 0
    assert nc("-nz", "localhost", port).returncode == 1
    assert set(got) == {b""}


def test_nc_sends_its_input_and_shows_the_answer(nc, server):
    port = server(four_letters)
    for words in ([], ["-N"], ["-q", "60"], ["-q60"], ["-w", "60"], ["-v"], ["-vN", "-w60"], ["-q", "-1"]):
        answer = nc(*words, "localhost", port, said=b"ruok")
        assert (answer.returncode, answer.stdout) == (0, b"imok"), words
    # nc can also send and receive a lot of data.
    echo = server(lambda connection: connection.sendall(to_the_end(connection)))
    much = bytes(range(256)) * 20000
    assert nc("-N", "127.0.0.1", echo, said=much).stdout == much


def test_nc_ends_if_the_server_does_not_answer(nc, server):
    """A health check that never ends can never fail."""
    over = threading.Event()
    port = server(lambda connection: over.wait(100))
    begun = time.monotonic()
    # With -w, a missing answer is a failure. With -q, nc ends after the given time, and that is a success.
    assert nc("-w", "1", "127.0.0.1", port, said=b"ruok").returncode == 1
    assert time.monotonic() - begun > 0.9
    assert nc("-q", "0", "127.0.0.1", port, said=b"ruok").returncode == 0
    over.set()
    # Without input, nc closes its side of the connection. Then the server closes its side too.
    reader = server(to_the_end)
    assert nc("127.0.0.1", reader).returncode == 0
    closed = subprocess.run(["sh", "-c", f"exec {nc.path} 127.0.0.1 {reader} <&-"], timeout=60)
    assert closed.returncode == 0


def test_nc_fails_for_unreachable_servers_and_wrong_arguments(nc):
    nobody = nc("-z", "no-such-host.invalid", "2181")
    assert nobody.returncode == 1 and b"no-such-host.invalid" in nobody.stderr
    # A listener with a full queue does not answer new connections.
    with socket.socket() as full, contextlib.ExitStack() as waiting:
        full.bind(("127.0.0.1", 0))
        full.listen(0)
        for _ in range(4):
            each = waiting.enter_context(socket.socket())
            each.setblocking(False)
            each.connect_ex(full.getsockname())
        begun = time.monotonic()
        assert nc("-z", "-w", "1", "127.0.0.1", full.getsockname()[1], seconds=60).returncode == 1
        assert time.monotonic() - begun > 0.9
    # For other options, the image's own nc starts the nc of busybox. There is no busybox at this PATH.
    assert nc("-l", "-p", "0", env={"PATH": "/nowhere"}).returncode == 1
    for words in (["localhost"], ["localhost", "port"], ["localhost", "70000"], ["-w", "soon", "localhost", "1"]):
        assert nc(*words, env={"PATH": "/nowhere"}).returncode == 1
