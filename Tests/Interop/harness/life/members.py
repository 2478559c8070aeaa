"""An operator who keeps one spec file and edits it as a person would. Nothing heals between the steps, and another client judges."""
import copy
import json
import os
import pathlib
import random
import re
import shutil
import signal
import socket

from .. import clients, places
from ..hosts import Hosts
from ..launcher import Launcher
from ..waiting import eventually

ENTRIES = (1, 2, 3, 4, 5)
# The further hosts: spares for the supervisor, and one for mistakes.
SPARES, BAD_HOST = (6, 7), 8


def members(addresses: str) -> dict[int, str]:
    """Returns the line of each member, as kazoo reads it."""
    client = clients.kazoo(addresses)
    try:
        client.sync("/")
        return {int(number): line for number, line in re.findall(r"server\.(\d+)=(.*)", client.get("/zookeeper/config")[0].decode())}
    finally:
        clients.let_go(client)


class Walk:
    def __init__(self, seed: int, runtime: str, folder: pathlib.Path, hosts: Hosts | None = None, image: str | None = None) -> None:
        self.random, self.hosts, self.aviary = random.Random(f"{runtime} {seed}"), hosts, Launcher(folder)
        self.path = folder / "orders.yaml"
        self.head = {"ensemble": f"walk{seed}", "runtime": runtime, "config": {"maxClientCnxns": 60}}
        self.head |= {"ssh": hosts.login} if hosts else {"ports": places.free_port()} | ({"docker": {"image": image}} if image else {})
        self.spares = list(SPARES) if hosts and seed % 2 == 0 else []
        if self.spares:
            self.head["repair"] = {"after": "15s", "spares": [hosts.address(spare) for spare in SPARES]}
        # The host of each server that the supervisor has made.
        self.repaired: dict[int, int] = {}
        self.file = {number: self.entry(number) for number in ENTRIES}
        self.earlier: list[dict[int, dict]] = []
        # The id of the server at each entry, by this test's own account.
        self.servers = {number: number for number in ENTRIES}
        self.dead: set[int] = set()
        self.dead_hosts: set[int] = set()
        self.strangers: list[socket.socket] = []
        self.lines: dict[int, str] = {}
        # The highest id that a member has had.
        self.highest = max(ENTRIES)

    def entry(self, number: int) -> dict:
        return {"id": number, "role": "participant"} | ({"host": self.hosts.address(number)} if self.hosts else {})

    def write(self, file: dict[int, dict]) -> pathlib.Path:
        self.path.write_text(json.dumps(self.head | {"servers": [file[number] for number in sorted(file)]}))
        return self.path

    def rows(self) -> dict[int, dict]:
        return {number: row for number, row in self.aviary.servers().items() if number not in self.dead}

    def voters(self) -> set[int]:
        return {number for number, line in self.lines.items() if "participant" in line}

    def type(self, *words: object) -> bool:
        """Types a command. One that fails must leave the members as they are. Every server that was healthy and stays must serve."""
        before = self.lines
        code, _, err = self.aviary(*words, "--timeout", 40, seconds=400)
        print(f"aviary {' '.join(map(str, words))} -> {code}\n{self.path.read_text() if words[0] == 'apply' else ''}\n{err}", flush=True)
        eventually(lambda: all(row["mode"] for row in self.rows().values()), 30, "all living servers", every=0.3)
        # A new client must work at each address that clients are told.
        self.lines = [members(row["client"]) for row in self.rows().values()][-1]
        self.highest = max(self.highest, *self.lines)
        assert not code or self.lines == before, "a command has failed half way"
        assert self.lines.keys() == self.aviary.servers().keys()
        assert len(self.voters() - self.dead) * 2 > len(self.voters())
        return code == 0

    def apply(self, file: dict[int, dict]) -> bool | None:
        if sum(entry["role"] == "participant" for entry in file.values()) < 3:
            return False
        if not self.type("apply", self.write(file)):
            assert self.dead_hosts or self.dead & self.lines.keys(), "no fault excuses this refusal"
            return None
        self.earlier.append(self.file)
        self.file, kept = file, {number: self.servers[number] for number in file if number in self.servers}
        new = sorted(self.lines.keys() - set(self.servers.values()))
        self.servers = kept | dict(zip(sorted(file.keys() - kept.keys()), new, strict=True))
        assert self.lines.keys() == set(self.servers.values())
        for number, entry in file.items():
            line = self.lines[self.servers[number]]
            assert entry["role"] in line and line.startswith(f"{self.hosts.address(self.host(number))}:" if self.hosts else ""), (entry, line)

    def host(self, number: int) -> int:
        return self.repaired.get(self.servers[number], number)

    def delete_or_restore(self) -> bool | None:
        number, file = self.random.choice(ENTRIES), copy.deepcopy(self.file)
        if not file.pop(number, None):
            file[number] = self.entry(number)
        return self.apply(file)

    def change_role(self) -> bool | None:
        file = copy.deepcopy(self.file)
        entry = self.random.choice(list(file.values()))
        entry["role"] = "observer" if entry["role"] == "participant" else "participant"
        return self.apply(file)

    def change_setting(self) -> bool | None:
        self.head["config"]["maxClientCnxns"] += 10
        return self.apply(self.file)

    def earlier_file(self) -> bool | None:
        return self.apply(self.random.choice(self.earlier)) if self.earlier else False

    def mistake(self) -> None:
        """A misspelt host, a port that another program has or a firewall blocks, or a host of another ensemble."""
        file = copy.deepcopy(self.file)
        number = self.random.choice([number for number, server in self.servers.items() if server not in self.dead and number in file])
        entry = file[number]
        if self.hosts and self.random.random() < 0.7:
            entry["host"] = self.hosts.address(BAD_HOST)
            return self.random.choice((self.meet_firewall, self.meet_stranger))(file, self.next_id(file))
        with socket.create_server(("127.0.0.1", places.free_port())) as other:
            is_typo = self.hosts or self.random.random() < 0.5
            entry |= {"host": "zk.invalid"} if is_typo else {"ports": {"client": other.getsockname()[1]}}
            assert not self.type("apply", self.write(file))

    def next_id(self, file: dict[int, dict]) -> int:
        """The id of a moved entry's new server. Entries without a server get theirs first."""
        return self.highest + 1 + len(file.keys() - self.servers.keys())

    def meet_firewall(self, file: dict[int, dict], _: int) -> None:
        self.hosts.inside(BAD_HOST, "iptables", "-A", "INPUT", "-p", "tcp", "!", "--dport", "22", "--syn", "-j", "REJECT")
        assert not self.type("apply", self.write(file))
        self.hosts.inside(BAD_HOST, "iptables", "-F")

    def meet_stranger(self, file: dict[int, dict], server: int) -> None:
        theirs, text = self.hosts.state(BAD_HOST) / f"{self.head['ensemble']}/{server}/zoo.cfg", "aviary.ensemble=other.0123456789abcdef\n"
        theirs.parent.mkdir(parents=True)
        theirs.write_text(text)
        assert not self.type("apply", self.write(file)) and theirs.read_text() == text
        shutil.rmtree(theirs.parent)

    def replace(self) -> None:
        number = self.random.choice(sorted(self.servers))
        host = self.host(number)
        if self.type("replace", self.servers[number]):
            [self.servers[number]] = self.lines.keys() - set(self.servers.values())
            self.repaired[self.servers[number]] = host
        else:
            assert host in self.dead_hosts
        assert self.lines.keys() == set(self.servers.values())

    def scale(self) -> bool | None:
        healthy = len(self.voters() - self.dead)
        if len(self.voters()) <= 3:
            return False
        assert self.type("scale", 3) and len(self.voters()) == 3 and len(self.voters() - self.dead) == min(healthy, 3)
        self.servers = {number: server for number, server in self.servers.items() if server in self.lines}

    def die(self) -> bool | None:
        """A server dies, and cannot start again."""
        number = self.random.choice(sorted(self.servers))
        if self.servers[number] in self.dead or len(self.voters() - self.dead - {self.servers[number]}) * 2 <= len(self.voters()):
            return False
        self.kill(number)
        if self.spares:
            self.await_repair(number)

    def await_repair(self, number: int) -> None:
        others = set(self.servers.values()) - {self.servers[number]}
        addresses = ",".join(row["client"] for row in self.rows().values())
        eventually(lambda: self.servers[number] not in members(addresses), 180, "the repair", every=1)
        eventually(lambda: not (self.aviary.folder / "home" / self.head["ensemble"] / "wanted").exists(), 90, "the end of the repair")
        self.lines = members(addresses)
        [self.servers[number]] = self.lines.keys() - others
        self.repaired[self.servers[number]] = self.spares.pop(0)
        self.highest = max(self.highest, *self.lines)

    def kill(self, number: int) -> None:
        server = self.servers[number]
        port = int(self.rows()[server]["client"].rpartition(":")[2])
        self.dead.add(server)
        if self.hosts:
            self.dead_hosts.add(self.host(number))
            return self.hosts.crash(self.host(number))
        self.aviary.do("stop", server) if self.head["runtime"] == "docker" else os.kill(self.aviary.servers()[server]["pid"], signal.SIGKILL)
        self.strangers.append(eventually(lambda: socket.create_server(("127.0.0.1", port)), 30, "the free port"))

    def live(self, count: int) -> None:
        steps = (self.delete_or_restore, self.delete_or_restore, self.change_role, self.change_setting, self.earlier_file, self.mistake,
                 self.replace, self.replace, self.scale, self.die)
        try:
            self.aviary.do("up", self.write(self.file), "--detach")
            self.lines = members(self.aviary.addresses())
            while count:
                count -= self.random.choice(steps)() is not False
            leader = self.aviary.leader()
            if len(self.voters() - self.dead - {leader}) * 2 > len(self.voters()):
                self.kill(next(number for number, server in self.servers.items() if server == leader))
                assert members(",".join(row["client"] for row in self.rows().values())) == self.lines
        finally:
            for each in self.strangers:
                each.close()
            for number in self.dead_hosts:
                self.hosts.start(number)
            self.aviary("down", "--purge")
