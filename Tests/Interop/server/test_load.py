"""Many sessions, znodes and watches, and clients that misbehave: memory stays limited, and other clients are served meanwhile.

Each test explains its memory bound: the memory for one item, times the number of items, times two for the allocator.
`make load` uses the real sizes and the release binary. `make test` uses smaller sizes.
"""
import contextlib
import json
import os
import pathlib
import random
import socket
import struct
import subprocess
import threading
import time

import pytest

from conformance import zkwire as w
from harness import places, trees
from harness.processor import processor_seconds
from harness.waiting import eventually

REAL = os.environ.get("LOAD") == "real"
ZKLOAD = places.TOOLS / "zkload"
MEBIBYTE = 1 << 20
# The longest time in seconds that another client may wait, on a machine that also has other work. Pauses of the whole machine do not count.
PATIENCE = 5
pytestmark = [pytest.mark.ours, pytest.mark.budget(900 if REAL else 150)]


def scaled(real, part):
    return real if REAL else part


@pytest.fixture(scope="module", autouse=True)
def load_generator():
    source = places.ROOT / "bench" / "zkload.c"
    if not ZKLOAD.exists() or ZKLOAD.stat().st_mtime < source.stat().st_mtime:
        subprocess.run(["cc", "-O2", "-o", str(ZKLOAD), str(source)], check=True)


def memory(server, field="VmRSS"):
    """Returns the memory of the server in bytes. The field VmHWM is the highest value so far."""
    for line in pathlib.Path(f"/proc/{server.process.pid}/status").read_text().splitlines():
        if line.startswith(field + ":"):
            return int(line.split()[1]) * 1024


def load(server, *arguments, seconds=None):
    command = [str(ZKLOAD), "--servers", server.address, *map(str, arguments)]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=seconds or scaled(800, 130))
    assert ran.returncode == 0, f"{' '.join(command)}: {ran.stdout}{ran.stderr}"
    return json.loads(ran.stdout)


def tell(line):
    os.write(2, f"\nload: {line}\n".encode())


def megabytes(size):
    return f"{size / MEBIBYTE:.0f} MiB"


@contextlib.contextmanager
def others(server):
    """Another client writes and reads all the time, and must never wait long. The last item of the yielded list is its longest wait."""
    session = server.session(timeout_ms=30000, io_timeout=60)
    trees.create(session, "/others")
    waits, ending, failures, paused = [0.0], threading.Event(), [], [0.0]

    def notice_pauses():
        while not ending.is_set():
            start = time.monotonic()
            time.sleep(0.02)
            late = time.monotonic() - start - 0.02
            paused[0] += late if late > 0.25 else 0

    def go_on():
        try:
            while not ending.wait(0.005):
                start, before = time.monotonic(), paused[0]
                assert session.call(w.SET_DATA, w.Out().string("/others").buffer(b"x").int(-1).bytes()).err == 0
                assert trees.get(session, "/others")[0] == b"x"
                took = time.monotonic() - start
                if took > 1:
                    time.sleep(0.2)  # The other thread may have to notice the pause first.
                    took -= paused[0] - before
                waits.append(max(waits[-1], took))
        except Exception as error:
            failures.append(error)
    thread = threading.Thread(target=go_on, daemon=True)
    thread.start()
    threading.Thread(target=notice_pauses, daemon=True).start()
    try:
        yield waits
        eventually(lambda: failures or len(waits) > 6, 60, "some rounds of the other client")
    finally:
        ending.set()
        thread.join(65)
    assert not failures, failures
    assert len(waits) > 5 and waits[-1] < PATIENCE, f"the other client waited {waits[-1]:.1f} s in {len(waits)} rounds"
    session.close()


def test_many_sessions_use_limited_memory(server):
    """A session needs 16 KiB: a handler, a channel, a receive buffer of 2 KiB at first, a writer of 512 bytes, and timers."""
    count = scaled(10_000, 1_000)
    before = memory(server)
    with others(server) as waits:
        result = load(server, "--op", "idle", "--connections", count, "--session-ms", 20000, "--seconds", scaled(20, 5))
    most = memory(server, "VmHWM") - before
    tell(f"{count} sessions opened in {result['connect_s']} s, {megabytes(most)}, {most // count} bytes each; "
         f"others waited {waits[-1] * 1000:.0f} ms at most")
    assert most < count * 2 * 16 * 1024 + 8 * MEBIBYTE


def test_many_znodes_use_limited_memory(server):
    """A znode with 100 bytes of data needs 400 bytes: 24 for its path, 80 for its Stat, and entries in two tables and its parent."""
    count = scaled(1_000_000, 100_000)
    before = memory(server)
    with others(server) as waits:
        result = load(server, "--op", "create", "--connections", 8, "--pipeline", 32, "--size", 100, "--dirs", 100, "--keep",
                      "--seconds", 700, "--count", count, "--warmup", 0)
    most = memory(server) - before
    assert int(server.word("mntr").split("zk_znode_count\t")[1].split()[0]) >= count
    server.stop()
    start = time.monotonic()
    server.start().wait_serving(300)
    again = time.monotonic() - start
    session = server.session(io_timeout=60)
    assert int(server.word("mntr").split("zk_znode_count\t")[1].split()[0]) >= count
    assert trees.create(session, "/after") == "/after"
    tell(f"{count} znodes at {result['ops_per_s']:.0f} a second, {megabytes(most)}, {most // count} bytes each; others waited "
         f"{waits[-1] * 1000:.0f} ms at most; serving again after {again:.1f} s with {megabytes(memory(server))}")
    assert most < count * 2 * 400 + 32 * MEBIBYTE


def test_many_watches_use_limited_memory(server):
    """A watch needs 100 bytes: an entry by path and an entry by session. Each watch fires once."""
    count, keys = scaled(100_000, 20_000), scaled(1_000, 100)
    before = memory(server)
    with others(server) as waits:
        result = load(server, "--op", "watch", "--watches", count, "--keys", keys, "--connections", count // keys, "--pipeline", 16,
                      "--rounds", 3)
    most = memory(server, "VmHWM") - before
    tell(f"{count} watches told at {result['notify_per_s']} a second, {megabytes(most)} with {count // keys} sessions; others waited "
         f"{waits[-1] * 1000:.0f} ms at most")
    assert most < count * 2 * 100 + (count // keys) * 2 * 64 * 1024 + 32 * MEBIBYTE


def request(opcode, body, xid):
    return struct.pack(">iii", len(body) + 8, xid, opcode) + body


def test_clients_that_never_read_use_limited_memory(server):
    """Each client asks for a znode of one megabyte, ten thousand times at once.

    The server may hold 5 MiB for such a client: up to two megabytes of answers in the replica, the same on the way to the socket,
    the buffer of the socket, and 256 KiB of requests that it has read.
    """
    count = scaled(20, 4)
    session = server.session()
    trees.create(session, "/big", b"x" * 1_000_000)
    before = memory(server)
    body = w.Out().string("/big").bool(False).bytes()
    requests = b"".join(request(w.GET_DATA, body, xid) for xid in range(1, 10_001))
    bad = [server.session(timeout_ms=40000) for _ in range(count)]
    with others(server) as waits:
        for each in bad:
            each.sock.setblocking(False)
            with contextlib.suppress(BlockingIOError):
                each.sock.send(requests)
        time.sleep(scaled(10, 3))
    most = memory(server, "VmHWM") - before
    tell(f"{count} clients ask for {count * 10} GB and read nothing: {megabytes(most)}; others waited {waits[-1] * 1000:.0f} ms at most")
    assert most < count * 2 * 5 * MEBIBYTE + 16 * MEBIBYTE
    # A client that starts to read later gets its answers in order.
    bad[0].sock.setblocking(True)
    bad[0].sock.settimeout(30)
    for xid in range(1, 200):
        assert bad[0].read_reply().xid == xid
    for each in bad:
        each.abandon()
    eventually(lambda: memory(server) - before < 64 * MEBIBYTE, 20, "the release of the memory")


def test_unread_answers_to_reads_behind_a_write_use_limited_memory(server):
    """The reads wait for the write, so all answers are ready at the same time.

    The server disconnects a client with more than 64 MiB of answers. It holds them twice while it passes them on.
    """
    before, session = memory(server), server.session()
    trees.create(session, "/big", b"x" * 1_000_000)
    body = w.Out().string("/big").bool(False).bytes()
    requests = request(w.SET_DATA, w.Out().string("/big").buffer(b"y" * 1_000_000).int(-1).bytes(), 1)
    requests += b"".join(request(w.GET_DATA, body, xid) for xid in range(2, 1000))
    bad = server.session(timeout_ms=20000)
    with others(server) as waits:
        with contextlib.suppress(OSError):
            bad.sock.sendall(requests)
        time.sleep(2)
    most = memory(server, "VmHWM") - before
    tell(f"1000 megabytes behind a write: {megabytes(most)}; others waited {waits[-1] * 1000:.0f} ms at most")
    assert most < 2 * 2 * 64 * MEBIBYTE + 16 * MEBIBYTE
    assert server.alive


def test_client_that_does_not_read_its_notifications_is_disconnected(make_server):
    """The client watches the whole tree with a lasting watch. It sends pings, but it reads no notification.

    Up to 64 MiB of notifications wait for the client, besides the few in its socket. Then the server disconnects it. Its session
    timeout is long, because the server does not read its pings while so many notifications wait.
    """
    server = make_server(maxSessionTimeout=600_000).start().wait_serving()
    promised, before = 64 * MEBIBYTE, memory(server)
    slow = server.session(timeout_ms=600_000)
    slow.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    assert slow.call(w.ADD_WATCH, w.Out().string("/").int(1).bytes()).err == 0
    # A notification has a header of 32 bytes, and the path.
    writer, length, burst = server.session(io_timeout=30), scaled(400, 30_000), scaled(200, 20)
    path = f"/{'n' * length}/{'m' * length}"
    assert trees.create(writer, path[:length + 1]) == path[:length + 1] and trees.create(writer, path) == path
    size, told, set_data = 32 + len(path), 0, w.Out().string(path).buffer(b"").int(-1).bytes()
    with others(server) as waits:
        while f"sid={slow.id:#x}," in server.word("cons", 30):
            assert told * size < 3 * promised, f"still connected after {told} notifications of {size} bytes"
            writer.sock.sendall(b"".join(request(w.SET_DATA, set_data, told + 1 + each) for each in range(burst)))
            for _ in range(burst):
                told += 1
                assert writer.read_reply().xid == told
            with contextlib.suppress(OSError):
                slow.sock.sendall(request(w.PING, b"", w.XID_PING))
    most = memory(server, "VmHWM") - before
    tell(f"cut off after {told} notifications of {size} bytes, {megabytes(told * size)}, none read: {megabytes(most)}; "
         f"others waited {waits[-1] * 1000:.0f} ms at most")
    assert promised <= told * size < promised + 32 * MEBIBYTE
    assert most < 2 * promised + 32 * MEBIBYTE
    # The client can only read the notifications that are already in the sockets.
    left = 0
    with contextlib.suppress(ConnectionError):
        while piece := slow.sock.recv(MEBIBYTE):
            left += len(piece)
    assert left < 32 * MEBIBYTE


def test_connections_without_a_session_use_limited_memory_and_are_closed(make_server):
    """The connections send nothing, garbage, or half of a handshake. Each of them needs less memory than a session."""
    server = make_server(**{"nio.sessionlessCnxnTimeout": 3000}).start().wait_serving()
    count = scaled(8_000, 800)
    before = memory(server)
    source = random.Random(5)
    opening = [b"", b"\0\0\0\x2d\0\0\0\0", b"\x16\x03\x01\x02\0\x01", source.randbytes(40), b"GET / HTTP/1.1\r\n\r\n", b"\0\0"]
    flood = []
    try:
        with others(server) as waits:
            for number in range(count):
                flood.append(socket.create_connection((server.host, server.client_port), timeout=30))
                with contextlib.suppress(OSError):
                    flood[-1].sendall(opening[number % len(opening)])
            most = memory(server, "VmHWM") - before
            # The server closes all of them in time, also the silent ones.
            def closed():
                while flood:
                    flood[-1].settimeout(0.2)
                    with contextlib.suppress(ConnectionError):
                        assert flood[-1].recv(1) == b""
                    flood.pop().close()
                return True
            eventually(closed, 30, "the end of all these connections")
    finally:
        for each in flood:
            each.close()
    tell(f"{count} connections without a session: {megabytes(most)}; others waited {waits[-1] * 1000:.0f} ms at most")
    assert most < count * 2 * 16 * 1024 + 8 * MEBIBYTE


def test_server_keeps_serving_when_it_has_no_free_file_descriptor(make_server):
    """There are more connections than file descriptors. The server serves the open ones, and accepts new ones after some are closed."""
    server = make_server(**{"nio.sessionlessCnxnTimeout": 60000})
    server.prefix = ["prlimit", "--nofile=200"]
    server.start().wait_serving()
    before = memory(server)
    with others(server) as waits:
        flood = [socket.create_connection((server.host, server.client_port), timeout=30) for _ in range(600)]
        used = processor_seconds(server)
        time.sleep(2)
        used = processor_seconds(server) - used
        for each in flood:
            each.close()
        eventually(lambda: trees.create(server.session(io_timeout=5), "/again"), 30, "a new session after the others are closed")
    tell(f"600 connections with 200 descriptors: {used:.1f} s of processor time in 2 s; others waited {waits[-1] * 1000:.0f} ms at most")
    assert server.alive and memory(server, "VmHWM") - before < 32 * MEBIBYTE


def test_unread_answers_of_many_clients_use_limited_memory(make_server):
    """Each client stays below its own limit of 64 MiB, but together they exceed the limit for all clients.

    The server may hold 512 MiB of unread answers for all clients, and 256 MiB that became ready behind a write. It holds all of it
    twice while it passes it on. Beyond a limit, it disconnects the clients with the most answers.
    """
    server = make_server(globalOutstandingLimit=100_000).start().wait_serving()
    count = scaled(60, 16)
    session = server.session()
    before = memory(server)
    bad = [server.session(timeout_ms=40000) for _ in range(count)]
    with others(server) as waits:
        for number, each in enumerate(bad):
            # The write makes the znode large. Reads of a large znode would only be delayed.
            path = trees.create(session, f"/big{number}")
            requests = request(w.SET_DATA, w.Out().string(path).buffer(b"y" * 1_000_000).int(-1).bytes(), 1)
            requests += b"".join(request(w.GET_DATA, w.Out().string(path).bool(False).bytes(), xid) for xid in range(2, 52))
            each.sock.settimeout(30)
            with contextlib.suppress(OSError):
                each.sock.sendall(requests)
            time.sleep(0.5)  # the server needs time for these answers, and this test does not measure that time
        eventually(lambda: "unread bytes" in server.log or "behind one write" in server.log, 60, "the first disconnected client")
        time.sleep(2)
    most = memory(server, "VmHWM") - before
    tell(f"{count} clients with 50 MB each: {megabytes(most)}; others waited {waits[-1] * 1000:.0f} ms at most")
    assert most < 2 * (512 + 256) * MEBIBYTE + 64 * MEBIBYTE
    for each in bad:
        each.abandon()
    # Each client's megabyte stays in the tree, and among the recent transactions.
    eventually(lambda: memory(server) - before < (96 + 2 * count) * MEBIBYTE, 30, "the release of the memory")
    assert trees.create(server.session(io_timeout=20), "/after") == "/after"
