"""Patroni with a primary and a replica of PostgreSQL. Inserts go to the primary, and each check changes a setting through ZooKeeper."""
import contextlib
import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from .. import places
from . import PATRONI
from .application import Database, Noticed, Service, http

BIN = PATRONI / "bin"
# PostgreSQL does not run as root. The user nobody must then be able to read the checkout.
NOBODY = 65534
USER: dict[str, Any] = {"user": NOBODY, "group": NOBODY, "extra_groups": []} if os.getuid() == 0 else {}


def run(program: str, *words: str | Path) -> str:
    ran = subprocess.run([BIN / program, *words], env={}, cwd="/", text=True, capture_output=True, stdin=subprocess.DEVNULL, **USER)
    if ran.returncode:
        raise OSError(ran.stderr)
    return str(ran.stdout.strip())


def psql(ports: list[int], query: str, wanted: str = "any") -> str:
    hosts = ",".join(f"127.0.0.1:{port}" for port in ports)
    return run("psql", "-XAtc", query, f"postgresql://postgres@{hosts}/postgres?target_session_attrs={wanted}")


class Patroni(Database):
    def __init__(self, folder: Path, addresses: str) -> None:
        super().__init__(folder, addresses)
        self.ports, self.apis = ([places.free_port() for _ in range(2)] for _ in range(2))
        self.work_mem = 4
        # Only its owner can enter the folder of a test.
        self.data = Path(tempfile.mkdtemp(prefix="patroni-"))
        if USER:
            os.chown(self.data, NOBODY, NOBODY)

    def config(self, replica: int) -> dict[str, object]:
        api, address = f"127.0.0.1:{self.apis[replica]}", f"127.0.0.1:{self.ports[replica]}"
        return {
            "scope": "pair", "name": f"member{replica}", "zookeeper": {"hosts": self.addresses.split(",")},
            "restapi": {"listen": api, "connect_address": api}, "bootstrap": {"dcs": {"postgresql": {}}},
            # A watchdog would reset this machine when the test kills Patroni.
            "watchdog": {"mode": "off"},
            "postgresql": {"listen": address, "connect_address": address, "bin_dir": str(BIN), "data_dir": f"{self.data}/{replica}",
                           "pgpass": f"{self.data}/pgpass{replica}", "parameters": {"unix_socket_directories": str(self.data)},
                           "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}}}}

    def start(self) -> str:
        for replica in (0, 1):
            environment = {"PATRONI_CONFIGURATION": json.dumps(self.config(replica)), "HOME": str(self.data)}
            self.services.append(Service(self.data / f"member{replica}", [BIN / "patroni"], environment, **USER))
            self.wait(lambda: http(self.apis[replica], ("/primary", "/replica")[replica]), f"member {replica}")
        psql(self.ports, "CREATE TABLE t (n integer)", "primary")
        self.repeat(self.write, 0.2)
        self.forbid_two_leaders(self.is_primary, 0, 1)
        status = json.loads(http(self.apis[0], "/patroni"))
        return f"Patroni {status['patroni']['version']} with PostgreSQL {status['server_version'] // 10000}"

    def sql(self, replica: int, query: str) -> str:
        return psql([self.ports[replica]], query)

    def insert(self, number: int) -> None:
        psql(self.ports, f"INSERT INTO t VALUES ({number})", "primary")

    def is_primary(self, replica: int) -> bool:
        try:
            return self.sql(replica, "SELECT pg_is_in_recovery()") == "f"
        except OSError:
            return False

    def check(self) -> None:
        self.work_mem += 1
        value = f"{self.work_mem}MB"
        change = json.dumps({"postgresql": {"parameters": {"work_mem": value}}})
        self.wait(lambda: http(self.apis[0], "/config", change, "PATCH"), "a change of the configuration")
        for replica in (0, 1):
            self.wait(lambda: self.sql(replica, "SHOW work_mem") == value, f"the new setting on member {replica}")
        self.wait(lambda: sorted(each["role"] for each in json.loads(http(self.apis[1], "/cluster"))["members"]) == ["leader", "replica"],
                  "a leader and a replica")
        self.check_rows()

    def noticed(self) -> Noticed:
        return Noticed(disconnects=self.logged("Zookeeper connection lost"), lost_sessions=self.logged("Session has expired"),
                       failed_writes=self.failed_writes, failovers=self.logged("promoted self to leader"), exits=self.exits)

    def kill_processes(self) -> None:
        super().kill_processes()
        # PostgreSQL outlives a killed Patroni.
        for each in self.data.glob("*/postmaster.pid"):
            with contextlib.suppress(OSError):
                run("pg_ctl", "stop", "--mode=immediate", "-D", each.parent)

    def close(self) -> None:
        super().close()
        shutil.move(self.data, self.folder / "patroni")
