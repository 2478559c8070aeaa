"""Three Curator clients with a LeaderLatch, and with a counter that only a mutex protects. The jars are those of Spark."""
import contextlib
import re
from collections.abc import Iterator
from typing import Any

from .. import clients
from . import JAVA, PROGRAMS, SPARK
from .application import Application, Noticed, Service


class Curator(Application):
    @contextlib.contextmanager
    def kazoo(self) -> Iterator[Any]:
        client = clients.kazoo(self.addresses)
        try:
            yield client
        finally:
            clients.let_go(client)

    def start(self) -> str:
        with self.kazoo() as client:
            client.retry(client.ensure_path, "/counter")
            client.retry(client.set, "/counter", b"0")
        words = [*JAVA, "-cp", SPARK / "jars" / "*", PROGRAMS / "Contenders.java", self.addresses]
        self.services.append(Service(self.folder / "clients", words, {}))
        [jar] = SPARK.glob("jars/curator-recipes-*.jar")
        return f"Curator {jar.stem.rpartition('-')[2]}"

    def events(self, pattern: str) -> list[tuple[str, str]]:
        """Returns the client and the pattern's group for each matching event. One process prints all, so their order is true."""
        return re.findall(rf"^(client\d) {pattern}\n", self.services[0].log, re.MULTILINE)

    def check(self) -> None:
        before = len(self.events(r"wrote (\d+)"))
        self.wait(lambda: len(dict(self.events(r"wrote (\d+)")[before:])) == 3, "a new write of each client")
        self.wait(lambda: "leads" in dict(self.events("(leads|resigns)")).values(), "a leader")
        for begins, ends in (("leads", "resigns"), ("locks", "unlocks")):
            events = self.events(f"({begins}|{ends})")
            for (holder, event), following in zip(events, events[1:]):
                assert event == ends or following == (holder, ends), f"{holder} {begins}, and then {following}"
        written = [int(value) for _, value in self.events(r"wrote (\d+)")]
        assert written == sorted(set(written)), "the counter has lost an acknowledged write"
        with self.kazoo() as client:
            client.retry(client.sync, "/counter")
            assert int(client.retry(client.get, "/counter")[0]) >= written[-1]

    def noticed(self) -> Noticed:
        return Noticed(disconnects=len(self.events("is (SUSPENDED)")), lost_sessions=len(self.events("is (LOST)")),
                       failed_writes=len(self.events("failed (.*)")), failovers=len(self.events("(leads)")), exits=self.exits)
