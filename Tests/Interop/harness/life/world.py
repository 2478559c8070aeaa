"""An ensemble, its operator, who types what the product advises, and an application that checks it."""
import contextlib
import json
import pathlib
import random
import re
import shlex
import shutil
import signal
import threading
import time
import uuid

from kazoo.client import KazooClient

from .. import clients, closed, places
from ..hosts import Hosts
from ..launcher import Launcher
from ..waiting import eventually
from . import rules

ADVICE_MAX = 3
MEMORY = "aviary.memoryLimitMb"
# A command in a sentence follows a colon, a quote or another command.
COMMAND = re.compile(r"(?:^|: |'|&& |, then )aviary ((?:up|down|start|resume|restart|replace|apply|attach|restore|recover|supervise|tls|doctor)"
                     r"(?: (?:-e \S+?|--ensemble \S+?|--[a-z-]+|/\S*\w|\d+|[A-Z]+|replace-ca|renew)(?=[ '.,\n]|$))*)")


class Application(threading.Thread):
    """Writes all the time, and adds the name of each acknowledged znode to a set."""

    def __init__(self, addresses: str, options: closed.Options, acknowledged: set[str]) -> None:
        super().__init__(daemon=True)
        self.client = KazooClient(addresses, timeout=20, connection_retry={"max_tries": -1, "max_delay": 0.5}, **options)
        self.acknowledged, self.over = acknowledged, threading.Event()
        self.client.start(30)
        self.start()

    def run(self) -> None:
        while not self.over.wait(0.1):
            name = uuid.uuid4().hex
            # A write without an answer may be missing.
            with contextlib.suppress(Exception):
                self.client.create_async(f"/shop/{name}", makepath=True).get(timeout=3)
                self.acknowledged.add(name)

    def end(self) -> None:
        self.over.set()
        self.join()
        clients.let_go(self.client)


class World:
    def __init__(self, seed: int, runtime: str, folder: pathlib.Path, hosts: Hosts | None, image: str | None) -> None:
        self.random, self.runtime, self.folder, self.hosts = random.Random(f"{runtime} {seed}"), runtime, folder, hosts
        self.file, self.key, self.backup = folder / "orders.yaml", folder / "saved-key", folder / "backup"
        self.spec = {"ensemble": "orders", "runtime": runtime, "config": {"tickTime": 1000, "maxClientCnxns": 60}, "servers": 3}
        # `conf` does not show this key.
        self.spec["config"][MEMORY] = 32
        features = {"tls": "auto", "backup": {"folder": str(self.backup)}, "supervise": True}
        self.spec |= {key: value for key, value in features.items() if self.random.random() < 0.5}
        if hosts:
            self.spec["ssh"] = hosts.login
            self.spec["servers"] = [{"id": number, "host": hosts.address(number)} for number in (1, 2, 3)]
        elif image:
            # Seeds that run side by side share the engine.
            self.spec |= {"ensemble": f"orders{seed}", "docker": {"image": image}, "ports": places.free_port()}
        self.machines: list[Launcher] = []
        self.aviary = self.new_machine()
        self.copies: list[Launcher] = []
        self.acknowledged: set[str] = set()
        self.options: closed.Options = {}
        self.withdrawn: list[closed.Options] = []
        # The certificates of other applications, with whether each may read /guest.
        self.guests: list[tuple[closed.Options, bool]] = []
        self.application: Application | None = None
        self.lost_hosts: set[int] = set()
        # Whether `do` interrupts and repeats commands, and checks the rules.
        self.is_strict = False
        self.stopped: set[int] = set()
        self.addresses: set[str] = set()
        self.last_id, self.began = 3, time.monotonic()

    def begin(self) -> None:
        self.say(json.dumps(self.spec))
        self.do("up", self.write_spec(), "--detach")
        # The last release has no key.
        with contextlib.suppress(FileNotFoundError):
            shutil.copy(self.aviary.folder / "home" / self.spec["ensemble"] / "recovery-key", self.key)
        self.start_application(is_new="tls" in self.spec)
        self.check()

    def end(self) -> None:
        self.stop_application()
        for machine in self.machines:
            machine.switch_off(servers=False)
        for name in (self.spec["ensemble"], "trial"):
            self.aviary("down", "--ensemble", name, "--purge", "--no-undo")
        for number in self.lost_hosts:
            self.hosts.start(number)

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:6.1f} {text}", flush=True)

    def write_spec(self) -> pathlib.Path:
        self.file.write_text(json.dumps(self.spec))
        return self.file

    def new_machine(self) -> Launcher:
        self.machines.append(Launcher(self.folder / f"machine{len(self.machines)}"))
        if self.hosts:
            self.machines[-1].own_disk(self.backup)
        return self.machines[-1]

    def start_application(self, is_new: bool = False) -> None:
        self.stop_application()
        if is_new:
            self.options = closed.application(self.do, self.folder / f"shop{len(self.withdrawn)}")
        self.application = Application(self.aviary.addresses(), self.options, self.acknowledged)

    def stop_application(self) -> None:
        if self.application:
            self.application.end()
        self.application = None

    def type(self, *words: object) -> tuple[int, str, str]:
        code, out, err = self.aviary(*words, seconds=400)
        self.say(f"  {self.aviary.folder.name}: aviary {' '.join(map(str, words))}" + (f" -> {code}\n{err}" if code else ""))
        return code, out, err

    def do(self, *words: object) -> str:
        """Types a command that has no reason to fail."""
        if self.is_strict and words[0] in (*rules.GOALS, "roll", "restart") and self.application:
            return self.do_by_the_rules(*map(str, words))
        code, out, _ = self.type(*words)
        assert code == 0, words
        return out

    def do_by_the_rules(self, *words: str) -> str:
        """May interrupt the command. Then types it, and a command that names a goal twice."""
        before = self.look()
        if words[0] in ("apply", "scale", "replace", "remove", "roll", "start", "stop") and self.random.random() < 0.5:
            command = self.aviary.begin(*words)
            time.sleep(self.random.random() ** 2 * 2)
            command.send_signal(self.random.choice([signal.SIGKILL, signal.SIGINT]))
            command.communicate(timeout=120)
            self.say(f"  aviary {' '.join(words)} was interrupted -> {command.returncode}")
        code, out, _ = self.type(*words)
        assert code == 0, words
        self.stopped = {"stop": self.stopped | rules.named(words), "start": self.stopped - rules.named(words), "up": set()}.get(words[0], self.stopped)

        def judged() -> rules.Sight:
            after = self.look()
            assert not (broken := rules.goal(words, before, after) + rules.majority(words, before, after)), (words, broken)
            return after
        # The others can need a moment to elect a leader.
        first = eventually(judged, 20, "the rules") if words[0] == "stop" else judged()
        if words[0] in rules.GOALS:
            assert not (broken := rules.second_call(first, self.type(*words)[0], self.look())), (words, broken)
        assert not (broken := rules.stopped_servers(self.stopped, self.look())), (words, broken)
        return out

    def look(self) -> rules.Sight:
        """Asks every address that a server has ever had. Only the addresses come from the launcher."""
        out = self.aviary("status", "--json", "--ensemble", self.spec["ensemble"])[1]
        self.addresses |= {row["client"] for row in json.loads(out or "{}").get("servers", [])}
        serving, leader, settings = set(), None, ""
        for address in self.addresses:
            with contextlib.suppress(OSError, TypeError):
                mode, text = re.search(r"Mode: (\w+)", self.ask(address, "srvr"))[1], self.ask(address, "conf")
                if f"/{self.spec['ensemble']}/" in text and mode in ("leader", "follower"):
                    serving.add(number := int(re.search(r"serverId=(\d+)", text)[1]))
                    leader, settings = (number, text) if mode == "leader" else (leader, settings)
        voters = frozenset(map(int, re.findall(r"^server\.(\d+)=.*participant", settings, re.MULTILINE)))
        return rules.Sight(voters, frozenset(serving), leader, "".join(re.findall(r"^version=(.*)", settings, re.MULTILINE)))

    def check_status(self) -> None:
        def is_proved() -> bool:
            assert not (broken := rules.status(self.aviary.status(), self.look())), broken
            return True
        # The two looks are a moment apart.
        eventually(is_proved, 10, "a status that the servers confirm")

    def follow_advice(self, said: str = "") -> None:
        """Types what the message advises, and then what the doctor does, until the doctor is content."""
        for typed in range(ADVICE_MAX + 1):
            if not COMMAND.search(said):
                said = eventually(self.diagnosis, 60, "a healthy ensemble, or a command from the doctor", every=0.5)
            if said == "healthy":
                return
            assert typed < ADVICE_MAX, f"the advice has no end: {said}"
            words = [{"FILE": self.key, "SPEC": self.file}.get(word, word) for word in shlex.split(COMMAND.search(said)[1])]
            assert words[0] not in ("down", "recover", "restore"), f"this advice harms an ensemble that serves: {said}"
            code, _, err = self.type(*words, *(["--detach"] if words[0] == "up" and "--detach" not in words else []))
            said = err if code else ""

    def diagnosis(self) -> str:
        findings = [each for each in json.loads(self.aviary("doctor", "--json")[1])
                    if each["severity"] == "error" or each["code"] in ("change-interrupted", "supervisor-stopped", "server-left-over")]
        if not findings:
            return "healthy"
        self.say(f"  doctor: {[(each['code'], each['remedy']) for each in findings]}")
        return next((each["remedy"] for each in findings if COMMAND.match(each["remedy"])), "")

    def ask(self, address: str, word: str) -> str:
        with closed.connect(address, self.options) as stream, stream.makefile() as answer:
            stream.sendall(word.encode())
            return answer.read()

    def check(self) -> None:
        """The demands after each step."""
        self.follow_advice()
        rows = eventually(self.agreed_status, 60, "a status that agrees with the servers and the spec", every=0.5)
        self.check_status()
        self.last_id = max(self.last_id, *(row["id"] for row in rows))
        self.application.client.set_hosts(",".join(row["client"] for row in rows))
        written = self.acknowledged.copy()
        eventually(lambda: len(self.acknowledged) > len(written), 60, "a write of the application")
        for row in rows:
            reader = clients.kazoo(row["client"], **self.options)
            try:
                names = eventually(lambda reader=reader: reader.sync("/") and reader.get_children("/shop"), 30, "the znodes")
            finally:
                clients.let_go(reader)
            assert written <= set(names), f"server {row['id']} lacks {len(written - set(names))} acknowledged writes"
            for options in self.withdrawn:
                assert not closed.serves(row["client"], options | {"ca": self.options["ca"]}), "a withdrawn certificate works"
            for options, is_allowed in self.guests:
                assert [closed.reads(row["client"], options, path) for path in ("/guest", "/shop")] == [is_allowed, False], options

    def agreed_status(self) -> list[dict]:
        status, wanted = self.aviary.status(), self.spec["servers"]
        rows = status["servers"]
        assert status["ready"] and len(rows) == (len(wanted) if self.hosts else wanted), status
        for row in rows:
            assert f"Mode: {row['mode']}\n" in self.ask(row["client"], "srvr")
            settings = self.ask(row["client"], "conf")
            members = dict(re.findall(r"^server\.(\d+)=([^:]+):.*participant", settings, re.MULTILINE))
            assert sorted(map(int, members)) == [row["id"] for row in rows], settings
            assert all(f"{key}={value}\n" in settings for key, value in self.spec["config"].items() if key != MEMORY)
            assert not self.hosts or sorted(members.values()) == sorted(each["host"] for each in wanted), settings
        return rows
