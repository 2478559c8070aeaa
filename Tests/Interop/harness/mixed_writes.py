"""A random mix of every kind of write, on so few znodes that they come and go all the time."""
from __future__ import annotations

import random

from conformance import zkwire as w

from . import places, trees
from .server import Server

FOLDERS = [f"/busy{number}" for number in range(6)]
# A snapshot must take long enough for writes to happen while it is written.
FILLERS, FILLER_SIZE = [f"/filler{number}" for number in range(8)], 400
PERSISTENT, EPHEMERAL, EPHEMERAL_SEQUENTIAL, CONTAINER, WITH_TTL = 0, 1, 3, 4, 5
Request = tuple[int, bytes]


def administrator(server: Server) -> w.Session:
    session: w.Session = server.session(timeout_ms=40000, io_timeout=60)
    assert trees.authenticate(session, *trees.ADMIN) == 0
    return session


def multi(requests: list[Request]) -> Request:
    body = w.Out()
    for opcode, part in requests:
        body.int(opcode).bool(False).int(-1).raw(part)
    return w.MULTI, body.int(-1).bool(True).int(-1).bytes()


def create(path: str, data: bytes | None = b"", acl: object = w.OPEN_ACL, flags: int = PERSISTENT, opcode: int = w.CREATE) -> Request:
    return opcode, w.Out().string(path).buffer(data).acl(acl).int(flags).bytes()


def delete(path: str) -> Request:
    return w.DELETE, w.Out().string(path).int(-1).bytes()


def will_end(path: str, stat: w.Stat) -> bool:
    """Returns whether the leader will delete this znode of the load by itself."""
    return stat.numChildren == 0 and (path.endswith("/t") or path.endswith("/c") and stat.cversion > 0)


class MixedWrites:
    """Writes to a leader that has reconfigEnabled. `succeeded` has the opcodes that have changed something."""

    def __init__(self, server: Server, seed: int) -> None:
        self.server, self.random = server, random.Random(seed)
        self.succeeded: set[int] = set()
        self.observer = f"server.9=127.0.0.1:{places.free_port()}:{places.free_port()}:observer;{places.free_port()}"
        self.sessions = [administrator(server) for _ in range(3)]
        fillers = [multi([create(top), *(create(f"{top}/{number}") for number in range(FILLER_SIZE))]) for top in FILLERS]
        for request in [*map(create, FOLDERS), *fillers]:
            assert self.sessions[0].call(*request).err == 0

    def burst(self) -> None:
        """Sends some hundred requests at once. Then one session ends, with its ephemeral znodes."""
        sent = [(session, self.request()) for _ in range(60) for session in self.sessions]
        for session, request in sent:
            session.send(*request)
        for session, (opcode, _) in sent:
            if session.read_reply().err == 0:
                self.succeeded.add(opcode)
        self.sessions.pop(0).close()
        self.sessions.append(administrator(self.server))

    def request(self) -> Request:
        choice = self.random.random()
        if choice < 0.15:
            return multi([self.change(self.path()) for _ in range(self.random.randint(1, 3))])
        if choice < 0.25:
            path = self.path()
            return multi([delete(path), self.creation(path)])
        if choice < 0.4:
            return w.SET_ACL, w.Out().string(self.path()).acl(self.acl()).int(-1).bytes()
        if choice < 0.45:
            return create(self.random.choice(FOLDERS) + "/lock-", acl=self.acl(), flags=EPHEMERAL_SEQUENTIAL)
        if choice < 0.47:
            return self.quota()
        if choice < 0.48:
            joining, leaving = self.random.choice([(self.observer, None), (None, "9")])
            return w.RECONFIG, w.Out().string(joining).string(leaving).string(None).long(-1).bytes()
        return self.change(self.path())

    def path(self) -> str:
        return "/".join([self.random.choice(FOLDERS), *self.random.choices("aabct", k=self.random.randint(1, 2))])

    def acl(self) -> object:
        """Returns an ACL that most likely no other znode has, or a common one."""
        own = ((w.ALL_PERMS, "digest", f"user{self.random.randrange(10**6)}:hash"),)
        return self.random.choice([own, own, w.OPEN_ACL, ((1, "ip", "127.0.0.1"),)])

    def data(self) -> bytes | None:
        return self.random.choice([None, b"", self.random.randbytes(self.random.randrange(200))])

    def change(self, path: str) -> Request:
        update = w.SET_DATA, w.Out().string(path).buffer(self.data()).int(-1).bytes()
        return self.random.choice([self.creation(path), self.creation(path), delete(path), update])

    def creation(self, path: str) -> Request:
        """Returns a create. Only znodes with the name c are containers, and only those with the name t have a short TTL."""
        lasting = [(w.CREATE, PERSISTENT), (w.CREATE2, PERSISTENT), (w.CREATE, EPHEMERAL), (w.CREATE_TTL, WITH_TTL)]
        opcode, flags = {"c": (w.CREATE_CONTAINER, CONTAINER), "t": (w.CREATE_TTL, WITH_TTL)}.get(path[-1], self.random.choice(lasting))
        _, body = create(path, self.data(), self.acl(), flags)
        return opcode, body + (w.Out().long(1 if path[-1] == "t" else 3_600_000).bytes() if flags == WITH_TTL else b"")

    def quota(self) -> Request:
        top = "/zookeeper/quota" + self.random.choice(FOLDERS)
        limits, usage = f"{top}/zookeeper_limits", f"{top}/zookeeper_stats"
        return multi(self.random.choice([[create(top), create(limits, b"count=1000,bytes=-1"), create(usage, b"count=0,bytes=0")],
                                         [delete(limits), delete(usage), delete(top)]]))
