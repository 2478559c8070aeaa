"""A step of a change is done when a new client can work at its server."""
import asyncio
import contextlib
import json
import pathlib
import random
import signal
import struct
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest

from conformance import zkwire
from harness import places
from harness.hosts import Hosts
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.life.world import World
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


def spec(launcher: Launcher, ports: list[int], **config: object) -> pathlib.Path:
    path = launcher.folder / "orders.yaml"
    servers = [{"id": number, "ports": {"client": port}} for number, port in enumerate(ports, 1)]
    path.write_text(json.dumps({"servers": servers, "config": {"aviary.leaderTimeoutMs": 3000, **config}}))
    return path


def free_ports() -> list[int]:
    return [places.free_port() for _ in range(3)]


def serves(port: int, host: str = "127.0.0.1") -> bool:
    try:
        with contextlib.closing(zkwire.Session(host, port, io_timeout=10)) as session:
            return session.call(zkwire.EXISTS, zkwire.Out().string("/").bool(False).bytes()).err == 0
    except (OSError, EOFError, zkwire.Disconnected):
        return False


@contextlib.contextmanager
def firewall(ports: list[int], *more: str, chain: str = "INPUT",
             run: Callable = lambda *words: subprocess.run(words, check=True)) -> Iterator[None]:
    rule = chain, "-p", "tcp", "-m", "multiport", "--dports", ",".join(map(str, ports)), *more, "-j", "REJECT", "--reject-with", "tcp-reset"
    run("iptables", "-A", *rule)
    try:
        yield
    finally:
        run("iptables", "-D", *rule)


def findings(launcher: Launcher, code: str) -> list[dict]:
    return [each for each in json.loads(launcher("doctor", "--json")[1]) if each["code"] == code]


def test_a_setting_in_the_wrong_unit_goes_back(aviary: Launcher) -> None:  # noqa: F811
    ports = free_ports()
    aviary.do("up", spec(aviary, ports), "--detach")
    harmful = spec(aviary, ports, **{"jute.maxbuffer": 4})
    assert "can hardly be meant" in aviary("check", harmful)[2] and "can hardly be meant" in aviary("plan", harmful)[2]
    code, _, err = aviary("apply", harmful, "--timeout", 20)
    assert code == 1 and "serves no new client" in err and "runs again with its old settings" in err and err.count("] restart") == 1, err
    aviary.do("apply", "--abandon")
    aviary.ready()
    assert all(map(serves, ports)) and not findings(aviary, "clients-shut-out")


@pytest.mark.parametrize("before", ["a dead server", "an interruption"])
def test_a_server_that_has_the_setting_before_the_first_step_goes_back(aviary: Launcher, before: str) -> None:  # noqa: F811
    ports = free_ports()
    aviary.do("up", spec(aviary, ports), "--detach")
    harmful = spec(aviary, ports, **{"jute.maxbuffer": 4})
    if before == "a dead server":
        aviary.do("kill", aviary.one("follower"))
    else:
        change = aviary.begin("apply", harmful)
        eventually(lambda: not all(map(serves, ports)), 60, "the first restart")
        change.send_signal(signal.SIGINT)
        change.communicate(timeout=60)
    code, _, err = aviary("apply", harmful, "--timeout", 20)
    assert code == 1 and "runs again with its old settings" in err and "] restart" not in err, err
    aviary.ready()
    assert all(map(serves, ports))


def test_the_doctor_tries_a_new_client(aviary: Launcher) -> None:  # noqa: F811
    ports = free_ports()
    aviary.do("up", spec(aviary, ports), "--detach")
    follower = aviary.one("follower")
    with firewall([ports[follower - 1]], "--syn"):
        assert "3 serving, 0 more may fail" in aviary.do("status")
        [found] = findings(aviary, "clients-shut-out")
    assert found["server"] == follower and found["severity"] == "error" and "0 may fail" in found["text"]


def test_a_blocked_client_port_changes_nothing(aviary: Launcher) -> None:  # noqa: F811
    ports, blocked = free_ports(), free_ports()
    aviary.do("up", spec(aviary, ports), "--detach")
    with firewall(blocked):
        assert "the new client port of server 1" in aviary.do("plan", spec(aviary, blocked), code=1)
        code, _, err = aviary("apply", spec(aviary, blocked))
        assert code == 1 and "Nothing was changed" in err, err
        aviary.do("plan", spec(aviary, blocked), "--no-client-check", code=2)
    assert all(map(serves, ports))


@pytest.mark.parametrize("admin", ["true", "false"])
@pytest.mark.parametrize("role", ["follower", "leader"])
def test_a_server_goes_back_from_a_blocked_client_port(aviary: Launcher, role: str, admin: str) -> None:  # noqa: F811
    ports, config = free_ports(), {"admin.enableServer": admin}
    aviary.do("up", spec(aviary, ports, **config), "--detach")
    moved = list(ports)
    moved[aviary.one(role) - 1] = blocked = places.free_port()
    with firewall([blocked]):
        # This option skips the check of new ports before the first step.
        code, _, err = aviary("apply", spec(aviary, moved, **config), "--accept-outage", "--timeout", 20)
        assert code == 1 and "It serves at its old address again" in err, err
        assert all(map(serves, ports))
        assert "no changes" in aviary.do("plan", spec(aviary, ports, **config))


def test_a_live_setting_goes_back_without_a_restart(aviary: Launcher) -> None:  # noqa: F811
    ports = free_ports()
    aviary.do("up", spec(aviary, ports), "--detach")
    before = {number: server["pid"] for number, server in aviary.servers().items()}
    with contextlib.ExitStack() as held:
        for port in ports:
            held.enter_context(contextlib.closing(zkwire.Session("127.0.0.1", port, 40_000)))
        code, _, err = aviary("apply", spec(aviary, ports, maxClientCnxns=1), "--timeout", 20)
        assert code == 1 and "runs again with its old settings" in err, err
        assert all(map(serves, ports))
    assert {number: server["pid"] for number, server in aviary.servers().items()} == before


def test_a_launcher_without_access_to_a_client_port_stops_nothing(machines: Hosts, launcher: Callable, tmp_path: pathlib.Path) -> None:
    path = tmp_path / "orders.yaml"
    launcher("up", write_spec(machines, path, (1, 2, 3)), "--detach")
    launcher("leader", "move", 1)
    with firewall([2181], "-s", f"{machines.network}.254", run=lambda *words: machines.inside(2, *words)):
        code, _, err = Launcher(tmp_path)("apply", write_spec(machines, path, (1, 2, 3), "tickTime: 500, maxClientCnxns: 70"))
    assert code == 0 and "cannot check that clients can work at server 2" in err, err


@pytest.mark.budget(600)
@pytest.mark.parametrize("runtime", ["process", "ssh", pytest.param("docker", marks=pytest.mark.machine)])
def test_changes_that_shut_clients_out_go_back_with_tls(runtime: str, request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> None:
    hosts = request.getfixturevalue("launcher") and request.getfixturevalue("machines") if runtime == "ssh" else None
    world = World(0, runtime, tmp_path, hosts, request.getfixturevalue("module_engine").image if runtime == "docker" else None)
    world.spec["tls"] = "auto"

    def fails(edit: dict, result: str) -> None:
        world.file.write_text(json.dumps(world.spec | edit))
        # This option skips the check of new ports before the first step.
        code, _, err = world.type("apply", world.file, "--accept-outage", "--timeout", 30)
        assert code == 1 and result in err, err
        world.write_spec()
        if "apply --abandon" in err:
            world.do("apply", "--abandon")
        world.check()
    try:
        world.begin()
        fails({"config": world.spec["config"] | {"jute.maxbuffer": 4}}, "runs again with its old settings")
        blocked = places.free_port()
        servers = world.spec["servers"] if hosts else [{"id": number} for number in (1, 2, 3)]
        new = {"id": 4, "ports": {"client": blocked}} | ({"host": hosts.address(4)} if hosts else {})
        with firewall([blocked], chain="OUTPUT"):
            fails({"servers": [servers[0] | {"ports": {"client": blocked}}, *servers[1:]]}, "It serves at its old address again")
            # A container publishes no admin port, so the launcher sees nothing of this server.
            fails({"servers": [*servers, new]}, "cannot reach its client port" if runtime == "docker" else "It is stopped")
    finally:
        world.end()


class Fleet:
    """Idle clients with the timers of the Java client, which know only a load balancer."""

    TIMEOUT = 10

    def __init__(self, ports: list[int]) -> None:
        self.ports, self.connected, self.expired, self.gaps = ports, set(), [], []

    async def connect(self) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        for port in random.sample(self.ports, len(self.ports)):
            with contextlib.suppress(OSError):
                return await asyncio.open_connection("127.0.0.1", port)
        raise EOFError

    async def live(self, number: int) -> None:
        session, password, lost_at = 0, bytes(16), None
        await asyncio.sleep(random.random() * self.TIMEOUT / 3)
        while True:
            with contextlib.suppress(OSError, EOFError):
                reader, writer = await self.connect()
                with contextlib.closing(writer):
                    request = zkwire.Out().int(0).long(0).int(self.TIMEOUT * 1000).long(session).buffer(password).bool(False).bytes()
                    writer.write(struct.pack(">i", len(request)) + request)
                    granted, session, password = struct.unpack(">8xiq4x16sx", await reader.readexactly(41))
                    if granted <= 0:
                        return self.expired.append(number)
                    self.gaps += [time.monotonic() - lost_at] if lost_at else []
                    lost_at = None
                    self.connected.add(number)
                    while True:
                        try:
                            await asyncio.wait_for(reader.readexactly(20), self.TIMEOUT / 3)
                        except TimeoutError:
                            writer.write(struct.pack(">iii", 8, -2, 11))
            lost_at = lost_at or session and time.monotonic()
            await asyncio.sleep(1 + random.random())


@pytest.mark.alone
def test_a_roll_expires_no_session_behind_a_load_balancer(aviary: Launcher, tmp_path: pathlib.Path) -> None:  # noqa: F811
    fleet, slow = Fleet([places.free_port() for _ in range(7)]), tmp_path / "slow"
    slow.write_text(f'#!/bin/sh\n[ "$1" = server ] && sleep 2\nexec "{places.aviary_binary()}" "$@"\n')
    slow.chmod(0o755)
    aviary.do("up", spec(aviary, fleet.ports, maxClientCnxns=0), "--detach")

    async def roll() -> None:
        tasks = [asyncio.ensure_future(fleet.live(number)) for number in range(700)]
        while len(fleet.connected) < len(tasks):
            await asyncio.sleep(0.2)
        await asyncio.to_thread(aviary.do, "roll", "--binary", slow)
        await asyncio.sleep(fleet.TIMEOUT)
        for task in tasks:
            task.cancel()
    asyncio.run(roll())
    print(f"\n{len(fleet.gaps)} reconnects, the longest after {max(fleet.gaps):.1f} s")
    assert not fleet.expired and len(fleet.gaps) >= len(fleet.connected)
    assert max(fleet.gaps) < fleet.TIMEOUT * 2 / 3
