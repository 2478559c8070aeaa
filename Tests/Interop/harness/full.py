"""Fills a tree or a quota to its last bytes, and makes room again."""
from conformance import zkwire

from . import trees

# SystemError, the answer of a full tree and of an application's full quota.
REFUSED = -1
PERSISTENT, EPHEMERAL = 2, 3


class Filler:
    """Creates sequential children of the znode `top`."""

    def __init__(self, session: zkwire.Session, top: str) -> None:
        self.session, self.top = session, top.rstrip("/")
        self.paths: list[str] = []
        self.refusals = 0

    def fill(self, largest: int = 200_000, locks: bool = True) -> int:
        """Creates ever smaller znodes until each size is refused; with `locks` also in their reserve. Returns the bytes of data."""
        kinds = [(size, PERSISTENT) for size in (largest, 10_000, 500, 20, 1)] + [(size, EPHEMERAL) for size in (3000, 1) if locks]
        taken = 0
        for size, flags in kinds:
            while isinstance(result := trees.create(self.session, f"{self.top}/junk-", b"x" * size, flags), str):
                self.paths.append(result)
                taken += size
                assert len(self.paths) < 10_000, "nothing is refused"
            assert result == REFUSED
            self.refusals += 1
        return taken

    def clear(self) -> None:
        while self.paths:
            assert self.session.call(zkwire.DELETE, zkwire.Out().string(self.paths.pop()).int(-1).bytes()).err == 0
