"""Creates, sets and deletes of all sizes at the memory limit, in the order of a seed, beside sessions with ephemerals and watches."""
import itertools
import random
import struct
from collections.abc import Iterator

from conformance import zkwire

from . import trees
from .ensemble import Ensemble
from .full import EPHEMERAL, REFUSED

SIZES = ((0, 200), (200, 1000), (900, 900), (1000, 5000), (5000, 60_000), (100_000, 1_000_000), (0, 20_000))
PERSISTENT = zkwire.Out().acl(zkwire.OPEN_ACL).int(0).bytes()
ANY_VERSION = struct.pack(">i", -1)


def body(path: str, size: int | None, end: bytes) -> bytes:
    data = b"" if size is None else struct.pack(">i", size) + b"x" * size
    return struct.pack(">i", len(path)) + path.encode() + data + end


class Churn:
    def __init__(self, seed: int, ensemble: Ensemble) -> None:
        self.random, self.ensemble = random.Random(seed), ensemble
        self.names = (f"/{number}" for number in itertools.count())
        # The size of each znode after the acknowledged writes.
        self.sizes: dict[str, int] = {}
        self.watchers: list[zkwire.Session] = []
        self.writer = self.session()

    def session(self) -> zkwire.Session:
        return self.random.choice(list(self.ensemble)).session(io_timeout=120)

    def send(self, session: zkwire.Session, opcode: int, bodies: list[bytes]) -> list[int]:
        xids = range(session.xid + 1, session.xid + 1 + len(bodies))
        session.xid += len(bodies)
        session.sock.sendall(b"".join(struct.pack(">iii", len(each) + 8, xid, opcode) + each for xid, each in zip(xids, bodies, strict=True)))
        return [session.read_reply().err for _ in bodies]

    def write(self, opcode: int, paths: Iterator[str], least: int, most: int) -> None:
        """Writes until the paths end, or until the servers refuse most writes of a batch."""
        while batch := {path: self.random.randint(least, most) for path in itertools.islice(paths, min(500, 8_000_000 // most))}:
            end = PERSISTENT if opcode == zkwire.CREATE else ANY_VERSION
            errors = self.send(self.writer, opcode, [body(path, size, end) for path, size in batch.items()])
            assert set(errors) <= {0, REFUSED}
            self.sizes.update(each for each, error in zip(batch.items(), errors, strict=True) if not error)
            if 2 * errors.count(REFUSED) > len(errors):
                return

    def some(self, share: float) -> Iterator[str]:
        return iter(self.random.sample(list(self.sizes), int(share * len(self.sizes))))

    def create(self, least: int, most: int) -> None:
        self.write(zkwire.CREATE, self.names, least, most)

    def delete(self, share: float) -> None:
        paths = self.some(share)
        while batch := list(itertools.islice(paths, 500)):
            assert not any(self.send(self.writer, zkwire.DELETE, [body(path, None, ANY_VERSION) for path in batch]))
            for path in batch:
                del self.sizes[path]

    def watch(self) -> None:
        """Replaces 50 sessions, each with a lock and up to 200 watches."""
        while self.watchers:
            self.watchers.pop().abandon()
        paths = list(self.sizes)
        for _ in range(50):
            self.watchers.append(session := self.session())
            assert isinstance(trees.create(session, "/lock-", flags=EPHEMERAL), str)
            self.send(session, zkwire.EXISTS, [body(path, None, b"\1") for path in self.random.sample(paths, min(200, len(paths)))])

    def restart_leader(self) -> None:
        """The restarted server has none of the memory that the others keep of deleted znodes."""
        leader = self.ensemble.leader()
        leader.kill()
        leader.start()
        self.ensemble.wait_ready(120)
        self.writer = self.session()

    def run(self) -> None:
        for _ in range(4):
            self.create(*self.random.choice(SIZES))
            self.watch()
            for step in self.random.sample(("set", "delete"), 2):
                if step == "set":
                    self.write(zkwire.SET_DATA, self.some(self.random.random()), *self.random.choice(SIZES))
                else:
                    self.delete(self.random.uniform(0.4, 0.97))
            if self.random.random() < 0.2:
                self.restart_leader()
        self.create(*self.random.choice(SIZES))
        for server in self.ensemble:
            trees.sync(reader := server.session())
            for path in self.some(min(1, 100 / len(self.sizes))):
                assert trees.get(reader, path)[0] == b"x" * self.sizes[path], path
