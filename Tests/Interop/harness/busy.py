"""Busy clients that count their lost connections. They fail if a write is lost, doubled or reordered, or if a watch misses an event."""
import ssl
import threading
from collections.abc import Iterable

from conformance import zkwire
from conformance.zkwire import In, Out

from .waiting import eventually


class BusyClient(threading.Thread):
    """Stays with one server. It sets its own znode by version, with six requests under way, and watches that of a neighbor."""

    def __init__(self, address: str, path: str, watched: str, tls: ssl.SSLContext | None) -> None:
        super().__init__(daemon=True)
        self.address, self.path, self.watched, self.tls = address, path, watched, tls
        self.dropped = self.rounds = 0
        self.is_over, self.failure, self.session = False, None, None
        self.session = self.connect()
        assert self.session.call(zkwire.CREATE, Out().string(path).buffer(b"").acl([(31, "world", "anyone")]).int(1).bytes()).err == 0

    def connect(self) -> zkwire.Session:
        host, _, port = self.address.rpartition(":")
        known = {"session": (self.session.id, self.session.passwd)} if self.session else {}
        return zkwire.Session(host, int(port), timeout_ms=40000, io_timeout=60, tls=self.tls, **known)

    def stat(self, path: str) -> zkwire.Stat:
        return In(self.session.call(zkwire.EXISTS, Out().string(path).bool(False).bytes()).body).stat()

    def run(self) -> None:
        try:
            while not self.is_over:
                try:
                    self.work()
                except zkwire.Disconnected:
                    self.dropped += 1
                    self.session.abandon()
                    self.session = eventually(self.connect, 90, every=0.05)
                    assert self.session.timeout_ms, "the session has expired"
        except Exception as error:
            self.failure = error

    def work(self) -> None:
        session = self.session
        session.call(zkwire.SYNC, Out().string("/").bytes())
        session.call(zkwire.ADD_WATCH, Out().string(self.watched).int(0).bytes())
        version, seen = self.stat(self.path).version, self.stat(self.watched).version
        session.take_events()
        while not self.is_over:
            sets = [(zkwire.SET_DATA, Out().string(self.path).buffer(b"x" * 100).int(version + step)) for step in range(3)]
            own, other = ((zkwire.EXISTS, Out().string(path).bool(False)) for path in (self.path, self.watched))
            requests = [sets[0], (zkwire.SYNC, Out().string("/")), own, *sets[1:], other]
            xids = [session.send(opcode, body.bytes()) for opcode, body in requests]
            replies = [session.read_reply() for _ in xids]
            assert [(reply.xid, reply.err) for reply in replies] == [(xid, 0) for xid in xids]
            assert In(replies[2].body).stat().version == version + 1, "a read has left its place"
            version, seen = version + 3, seen + len(session.take_events())
            assert In(replies[-1].body).stat().version == seen, "the watch has missed or repeated an event"
            self.rounds += 1


class BusyClients:
    """`each` clients at every address, for the time of a `with` block."""

    def __init__(self, addresses: Iterable[str], each: int = 10, tls: ssl.SSLContext | None = None) -> None:
        places = list(addresses) * each
        self.all = [BusyClient(address, f"/busy{number}", f"/busy{(number + 1) % len(places)}", tls) for number, address in enumerate(places)]

    def __enter__(self) -> "BusyClients":
        for client in self.all:
            client.start()
        self.take_dropped()
        return self

    def __exit__(self, *_: object) -> None:
        for client in self.all:
            client.is_over = True
        for client in self.all:
            client.join(5)
        for client in self.all:
            client.session.close()

    def take_dropped(self) -> list[str]:
        """Waits until every client works, and returns the address of each connection that was lost since the last call."""
        dropped = []
        for client, rounds in [(client, client.rounds) for client in self.all]:
            eventually(lambda client=client, rounds=rounds: client.failure or client.rounds > rounds + 1, 90, f"answers of {client.address}")
            if client.failure:
                raise client.failure
            dropped += [client.address] * client.dropped
            client.dropped = 0
        return dropped
