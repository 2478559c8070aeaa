"""A client that pings keeps its session, and one that closes it loses it, whatever waits in the server."""
import concurrent.futures
import contextlib
import os
import pathlib
import select
import socket
import struct
import time

import pytest

from conformance import zkwire as w
from harness import trees, watchers
from harness.waiting import eventually
from harness.watchers import frames, put, watch

pytestmark = pytest.mark.ours
LONG = "/" + "n" * 20_000
CLOSE = (w.CLOSE_SESSION, b"")


@pytest.fixture(params=[0, 2], ids=["one-thread", "io-threads"])
def threads(request):
    return {"aviary.ioThreads": request.param}


@pytest.fixture
def server(make_server, threads):
    return make_server(tickTime=200, maxSessionTimeout=100_000, globalOutstandingLimit=50, **threads).start().wait_serving()


def read(code, path):
    return code, w.Out().string(path).bool(False).bytes()


def multi(requests):
    return w.MULTI, b"".join(struct.pack(">i?i", code, False, -1) + body for code, body in requests) + struct.pack(">i?i", -1, True, -1)


def is_locked(session):
    return session.call(*read(w.EXISTS, "/lock")).err == 0


def holder_behind(server, writer, count):
    """Returns a session of 3 s that holds /lock, and has not read so many notifications of 20 KB."""
    trees.create(writer, LONG)
    holder = server.session(timeout_ms=3000)
    holder.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 100_000)
    trees.create(holder, "/lock", flags=1)
    holder.call(*watch(LONG, is_recursive=False))
    for _ in range(count):
        writer.call(*put(LONG))
        holder.send(w.PING, xid=-2)
    return holder


def test_a_watcher_that_is_behind_keeps_its_session_with_pings(server):
    writer = server.session()
    holder = holder_behind(server, writer, 300)
    for _ in range(20):
        time.sleep(0.2)
        holder.send(w.PING, xid=-2)
        assert is_locked(writer)
    last = holder.send(*read(w.EXISTS, "/lock"))
    while holder.read_reply().xid != last:
        pass
    assert len(holder.events) == 300


def test_a_watcher_whose_pings_are_stuck_behind_its_requests_keeps_its_session_by_reading(server):
    writer = server.session()
    holder = holder_behind(server, writer, 800)
    holder.sock.sendall(frames([read(w.EXISTS, LONG)] * 5))
    for _ in range(500):
        time.sleep(0.01)
        while w.In(holder.read_frame()).int() != w.XID_NOTIFICATION:
            pass
    assert is_locked(writer)


def test_an_expired_session_gets_a_reset_and_not_its_backlog(server):
    writer = server.session()
    holder, size = holder_behind(server, writer, 300), 0
    eventually(lambda: not is_locked(writer), 30, "the end of the session")
    poll = select.poll()
    poll.register(holder.sock, select.POLLHUP)
    assert poll.poll(10_000)
    with contextlib.suppress(ConnectionResetError):
        while data := holder.sock.recv(1 << 20):
            size += len(data)
    assert size < 500_000, "more than the client's own receive buffer"


def test_a_waiting_close_is_carried_out_after_a_reset(server):
    other, leaving = server.session(), server.session(timeout_ms=100_000)
    trees.create(leaving, "/lock", b"x" * 500_000, flags=1)
    leaving.sock.sendall(frames([read(w.GET_DATA, "/lock")] * 40 + [CLOSE]))
    # A close with unread bytes sends a reset.
    assert leaving.sock.recv(1)
    leaving.abandon()
    eventually(lambda: not is_locked(other), 15, "the end of the session")


def test_a_close_behind_throttled_writes_is_carried_out_after_a_half_close(server):
    other, leaving = server.session(), server.session(timeout_ms=100_000)
    trees.create(leaving, "/lock", flags=1)
    leaving.sock.sendall(frames([put("/")] * 1000 + [CLOSE]))
    leaving.sock.shutdown(socket.SHUT_WR)
    eventually(lambda: not is_locked(other), 30, "the end of the session")
    assert trees.get(other, "/")[1].version == 1000


def test_a_request_behind_a_sync_and_a_long_list_is_answered(make_ensemble):
    session = make_ensemble(1, config={"standaloneEnabled": "false", "aviary.ioThreads": 2}).start().wait_ready()[1].session()
    for start in range(0, 70_000, 1000):
        session.call(*multi((w.CREATE, w.Out().string(f"/{number}").buffer(b"").acl(w.OPEN_ACL).int(0).bytes())
                            for number in range(start, start + 1000)))
    for _ in range(3):
        session.call(w.PING, xid=-2)
        session.sock.sendall(frames([(w.SYNC, w.Out().string("/").bytes()), read(w.GET_CHILDREN, "/"), read(w.EXISTS, "/")]))
        assert [session.read_reply().xid for _ in range(3)] == [1, 2, 3]


def test_overlapping_crowds_get_what_they_may_read_in_order(server):
    a, b, own, secret = (f"/{name * 300}" for name in "abos")
    crowd = [server.session(io_timeout=60) for _ in range(40)]
    writer = crowd[0]
    trees.authenticate(writer, "digest", b"a:b")
    for path in (a, b, own):
        trees.create(writer, path)
    trees.create(writer, secret, acl=[(31, "auth", "")])
    audience = {a: crowd[:30], b: crowd[10:], own: crowd[15:17], secret: crowd[:30]}
    for path, sessions in audience.items():
        for each in sessions:
            each.call(*watch(path))
    audience[secret] = [writer]
    paths = ([a] * 20 + [secret, own, a] + [b] * 20 + [a, b, own]) * 3
    writer.sock.sendall(frames([*map(put, paths), multi(map(put, paths + [a] * 500))]))
    for path in paths:
        assert writer.read_reply().err == 0
        assert [event.path for event in writer.take_events()] == [path] * (writer in audience[path])
    assert writer.read_reply().err == 0
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(trees.sync, crowd))
    for each in crowd[1:]:
        assert [event.path for event in each.events] == [path for path in paths * 2 + [a] * 500 if each in audience[path]]


@pytest.mark.parametrize("count", [0, 1], ids=["one-thread", "io-thread"])
@pytest.mark.parametrize("write", [watchers.steady, watchers.burst], ids=["steady", "burst"])
@pytest.mark.alone
def test_a_bystander_of_a_thousand_watchers_is_answered(make_ensemble, count, write):
    ensemble = make_ensemble(3, config={"aviary.ioThreads": count}).start().wait_ready()
    # On any machine, the I/O thread is now slower than the thread that gives it work.
    for task in pathlib.Path(f"/proc/{ensemble.followers()[0].process.pid}/task").iterdir():
        os.sched_setaffinity(int(task.name), {min(os.sched_getaffinity(0))})
        if (task / "comm").read_text().startswith("io-"):
            os.setpriority(os.PRIO_PROCESS, int(task.name), os.nice(0) + 5)
    outcome = watchers.beside_watchers(ensemble, write, 15)
    print(outcome)
    assert not outcome.is_disconnected and outcome.longest_seconds < 2 and outcome.missing == 0


@pytest.mark.parametrize(("cores", "count"), [(2, 0), (4, 2)])
def test_a_server_of_the_launcher_has_the_threads_for_its_cores(aviary, tmp_path, cores, count):
    aviary.environment["AVIARY_CORES"] = str(cores)
    status, _, errors = aviary("up", "-n", "1", "--detach")
    assert status == 0, errors
    pid = next(tmp_path.rglob("server.pid")).read_text().split()[0]
    assert sum(name.read_text().startswith("io-") for name in pathlib.Path(f"/proc/{pid}/task").glob("*/comm")) == count
