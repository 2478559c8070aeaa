"""Two nodes of SolrCloud, with one shard on both. Documents go to the nodes in turns, and each check creates another collection."""
import json
import urllib.parse
from pathlib import Path
from typing import Any

from .. import places
from . import JAVA, SOLR
from .application import Database, Noticed, Service, http


class Solr(Database):
    def __init__(self, folder: Path, addresses: str) -> None:
        # The page "ZK Status" is yellow unless the addresses are spelled as in /zookeeper/config.
        super().__init__(folder, addresses.replace("localhost", "127.0.0.1"))
        self.ports = [places.free_port() for _ in range(2)]
        self.checks = 0

    def ask(self, replica: int, path: str, **parameters: object) -> Any:
        return json.loads(http(self.ports[replica], f"/solr/{path}?{urllib.parse.urlencode(parameters)}"))

    def collections(self, action: str, **parameters: object) -> Any:
        return self.ask(0, "admin/collections", action=action, **parameters)

    def start(self) -> str:
        for replica, port in enumerate(self.ports):
            home = self.folder / f"node{replica}"
            environment = {"HOME": home, "SOLR_HOME": home, "SOLR_LOGS_DIR": home / "logs", "SOLR_PID_DIR": home, "ZK_HOST": self.addresses,
                           "SOLR_HOST": "127.0.0.1", "SOLR_PORT": port, "STOP_PORT": places.free_port(), "GC_TUNE": " ".join(JAVA[1:])}
            words = [SOLR / "bin" / "solr", "start", "--foreground", "--force"]
            self.services.append(Service(home, words, {name: str(value) for name, value in environment.items()}))
            self.wait(lambda: self.ask(replica, "admin/info/health"), f"node {replica}")
        self.collections("CREATE", name="t", numShards=1, replicationFactor=2)
        self.repeat(self.write, 0.2)
        self.require_green_page()
        return f"Solr {self.ask(0, 'admin/info/system')['lucene']['solr-spec-version']}"

    def require_green_page(self) -> None:
        """The page "ZK Status" sends four letter words to each server, and compares the answers."""
        page = self.ask(0, "admin/zookeeper/status")["zkStatus"]
        assert (page["status"], page["mode"], page.get("errors")) == ("green", "ensemble", None), page

    def sql(self, replica: int, query: str) -> str:
        http(self.ports[replica], "/solr/t/update?commit=true")
        found = self.ask(replica, "t/select", q=query, fl="id", rows=1_000_000, distrib="false")
        return " ".join(each["id"] for each in found["response"]["docs"])

    def rows(self, replica: int) -> list[int]:
        return [int(each) for each in self.sql(replica, "*:*").split()]

    def insert(self, number: int) -> None:
        http(self.ports[number % 2], "/solr/t/update/json/docs", json.dumps({"id": str(number)}), content_type="application/json")

    def check(self) -> None:
        self.checks += 1
        name = f"check{self.checks}"
        self.collections("CREATE", name=name, numShards=1, replicationFactor=2)
        self.wait(lambda: self.collections("CLUSTERSTATUS")["cluster"]["collections"][name]["health"] == "GREEN", "the new collection")
        self.collections("DELETE", name=name)
        self.check_rows()

    def noticed(self) -> Noticed:
        return Noticed(disconnects=self.logged("zkClient has disconnected"), lost_sessions=self.logged("session was expired"),
                       failed_writes=self.failed_writes, failovers=self.logged("I am going to be the leader"), exits=self.exits)
