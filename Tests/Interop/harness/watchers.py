"""A crowd of persistent watchers at a follower, a writer at the leader, and a bystander that only pings."""
import concurrent.futures
import contextlib
import resource
import struct
import threading
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from conformance import zkwire as w

from . import trees
from .ensemble import Ensemble

Request = tuple[int, bytes]
PATH = "/watched"
NOTIFICATION_SIZE = 32 + len(PATH)


def frames(requests: Iterable[Request]) -> bytes:
    """Returns the bytes of requests, each an opcode and a body, with the xids 1, 2 and so on."""
    return b"".join(struct.pack(">iii", len(body) + 8, xid, code) + body for xid, (code, body) in enumerate(requests, 1))


def put(path: str, data: bytes = b"") -> Request:
    return w.SET_DATA, w.Out().string(path).buffer(data).int(-1).bytes()


def watch(path: str, is_recursive: bool = True) -> Request:
    return w.ADD_WATCH, w.Out().string(path).int(int(is_recursive)).bytes()


def steady(writer: w.Session, seconds: float) -> int:
    """Writes at even intervals, and returns the count. The rate rises, because a slight overload is the hardest case."""
    total = 0
    for rate in (140, 200, 300, 450, 700):
        begun, count = time.monotonic(), 0
        while time.monotonic() - begun < seconds / 5:
            writer.send(*put(PATH))
            count += 1
            time.sleep(max(0, begun + count / rate - time.monotonic()))
        total += count
    assert not any([writer.read_reply().err for _ in range(total)])
    return total


def burst(writer: w.Session, seconds: float) -> int:
    """Makes up to 20,000 writes, 200 at a time, and returns the count."""
    end, count = time.monotonic() + seconds, 0
    while count < 20_000 and time.monotonic() < end:
        writer.sock.sendall(frames([put(PATH)] * 200))
        assert not any([writer.read_reply().err for _ in range(200)])
        count += 200
    return count


@dataclass
class Outcome:
    longest_seconds: float
    is_disconnected: bool
    notified: int
    missing: int


def ping(session: w.Session, ended: threading.Event) -> tuple[float, bool]:
    """Returns the longest wait in seconds, and whether the connection was lost."""
    longest = 0.0
    while not session.closed and not ended.wait(0.02):
        begun = time.monotonic()
        with contextlib.suppress(w.Disconnected):
            session.call(w.PING, xid=-2)
        longest = max(longest, time.monotonic() - begun)
    return longest, session.closed


def beside_watchers(ensemble: Ensemble, write: Callable[[w.Session, float], int], seconds: float) -> Outcome:
    """Measures the bystander until 1,000 watchers have all their notifications, for at most 30 s."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    follower, ended = ensemble.followers()[0], threading.Event()
    with contextlib.ExitStack() as stack:
        def opened(session: w.Session) -> w.Session:
            stack.callback(session.abandon)
            return session
        crowd = [opened(follower.session(timeout_ms=40_000)) for _ in range(1000)]
        writer = opened(ensemble.leader().session(timeout_ms=40_000, io_timeout=60))
        trees.create(writer, PATH)
        trees.sync(crowd[0])
        for each in crowd:
            assert each.call(*watch(PATH)).err == 0
            each.sock.setblocking(False)
        bystander = opened(follower.session(timeout_ms=6000, io_timeout=60, source="127.0.0.2"))
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(2))
        stack.callback(ended.set)
        pings, writes = pool.submit(ping, bystander, ended), pool.submit(write, writer, seconds)
        size, buffer, end = 0, bytearray(1 << 20), time.monotonic() + 30
        while time.monotonic() < end and not (writes.done() and size >= writes.result() * len(crowd) * NOTIFICATION_SIZE):
            time.sleep(0.2)
            for each in crowd:
                with contextlib.suppress(OSError):
                    size += each.sock.recv_into(buffer)
        ended.set()
        notified = size // NOTIFICATION_SIZE
        return Outcome(*pings.result(), notified, writes.result() * len(crowd) - notified)
