"""Changes of members with an old spec file, a bad address or a dead server."""
import json
import os
import shutil
import signal
import socket
import ssl
import subprocess
import sys

import pytest

from harness import closed, places
from harness.dns import DNS
from harness.hosts import run
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.life.members import members
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


def entries(count: int) -> list[dict]:
    return [{"id": number, "ports": {name: places.free_port() for name in ("client", "quorum", "election")}} for number in range(1, count + 1)]


def spec(launcher: Launcher, servers: list[dict], **config: object) -> object:
    path = launcher.folder / "orders.yaml"
    path.write_text(json.dumps({"servers": servers, "config": {"admin.enableServer": "false", "aviary.leaderTimeoutMs": 3000, **config}}))
    return path


def break_server(launcher: Launcher, server: dict) -> socket.socket:
    """Kills a server, and takes its client port."""
    os.kill(launcher.servers()[server["id"]]["pid"], signal.SIGKILL)
    return eventually(lambda: socket.create_server(("127.0.0.1", server["ports"]["client"])), 30, "the free port")


def address(server: dict) -> str:
    return f"127.0.0.1:{server['ports']['client']}"


def test_an_entry_is_a_place(aviary, kazoo, tmp_path):  # noqa: F811
    five = [each | {"dataDir": f"data/{each['id']}"} for each in entries(5)]
    aviary.do("up", spec(aviary, five), "--detach")
    kazoo(address(five[0])).create("/kept", b"1")
    aviary.do("replace", 3)
    aviary.do("apply", spec(aviary, five[:3]))
    assert members(address(five[0])).keys() == {1, 2, 6}
    aviary.do("apply", spec(aviary, five))
    assert members(address(five[0])).keys() == {1, 2, 6, 7, 8}
    assert (tmp_path / "data/4/myid").read_text() == "7\n" and list(tmp_path.glob("data/4/removed-4-*/version-2/log.*"))
    assert kazoo(address(five[3])).get("/kept")[0] == b"1"
    assert "change the id 6 in the spec to 9" in aviary("apply", spec(aviary, [*five, {"id": 6}]))[2]
    aviary.do("down", "--purge", "--no-undo", "-e", aviary.status()["ensemble"])
    assert not list(tmp_path.glob("data/[45]/**/log.*"))


@pytest.mark.parametrize("kind", ["client", "quorum", "election", "host"])
def test_a_bad_address_changes_nothing(aviary, kind):  # noqa: F811
    three = entries(3)
    aviary.do("up", spec(aviary, three), "--detach")
    before = members(address(three[0]))
    with socket.create_server(("127.0.0.1", places.free_port())) as other:
        port = other.getsockname()[1]
        three[2] |= {"host": "192.0.2.1"} if kind == "host" else {"ports": three[2]["ports"] | {kind: port}}
        for verb in ("plan", "apply"):
            code, out, err = aviary(verb, spec(aviary, three))
            assert code == 1 and ("that is not this machine" if kind == "host" else f"port {port}, the {kind} port") in out + err, out + err
    assert members(address(three[0])) == before and not (aviary.folder / "home/orders/wanted").exists()


def test_dead_servers_block_no_change_and_leave_first(aviary):  # noqa: F811
    five = entries(5)
    aviary.do("up", spec(aviary, five), "--detach")
    with break_server(aviary, five[0]), break_server(aviary, five[1]):
        code, _, err = aviary("apply", spec(aviary, five, maxClientCnxns=200))
        assert code == 0 and "Server 1 is still down" in err, err
        code, _, err = aviary("apply", spec(aviary, five[:3], maxClientCnxns=200))
        assert code == 1 and "Nothing was changed" in err and len(members(address(five[2]))) == 5, err
        aviary.do("scale", 4)
    assert members(address(five[2])).keys() == {1, 3, 4, 5}
    aviary.do("start", 1)
    assert "maxClientCnxns=200" in (aviary.folder / "home/orders/1/zoo.cfg").read_text()


def test_a_stopped_server_keeps_its_program_if_the_new_one_fails(aviary):  # noqa: F811
    aviary.do("up", spec(aviary, entries(3)), "--detach")
    os.kill(aviary.servers()[1]["pid"], signal.SIGKILL)
    code, _, err = aviary("roll", 1, "--binary", shutil.which("false"))
    assert code == 1 and "runs again with its old settings" in err, err


def test_a_server_whose_port_is_taken_moves_while_it_is_down(aviary, kazoo):  # noqa: F811
    three = entries(3)
    aviary.do("up", spec(aviary, three), "--detach")
    with break_server(aviary, three[0]):
        assert "aviary apply" in aviary("start", 1)[2]
        three[0]["ports"] = entries(1)[0]["ports"]
        aviary.do("apply", spec(aviary, three))
    aviary.do("kill", 2)
    kazoo(address(three[0])).create("/served")


def test_a_blocked_port_is_found_before_a_server_votes_and_by_the_doctor(machines, launcher, tmp_path):
    def firewall(verb: str, number: int) -> None:
        machines.inside(number, "iptables", verb, "INPUT", "-p", "tcp", "--dport", "2888", "-j", "DROP")
    path = tmp_path / "orders.yaml"
    launcher("up", write_spec(machines, path, (1, 2, 3)), "--detach")
    launcher("leader", "move", 1)
    before = members(f"{machines.address(1)}:2181")
    for number in (2, 4):
        firewall("-A", number)
    try:
        for servers in ((1, 2, 3, 4), {1: 1, 2: 2, 3: 4}):
            assert "cannot reach port 2888 of server 4" in launcher("apply", write_spec(machines, path, servers), code=1)
            assert members(f"{machines.address(1)}:2181") == before
        ran = subprocess.run([places.aviary_binary(), "doctor", "--json", "--dir", tmp_path / "home"], text=True, capture_output=True)
        [found] = [each for each in json.loads(ran.stdout) if each["code"] == "port-unreachable"]
        assert found["server"] == 2 and "0 may fail" in found["text"]
        assert "3 serving, 0 more may fail" in launcher("status")
        launcher("apply", write_spec(machines, path, (1, 2, 3, 4)), "--accept-outage")
    finally:
        for number in (2, 4):
            firewall("-D", number)
    listen = f"import socket, sys; s = socket.create_server(('{machines.address(3)}', 2888)); print(flush=True); sys.stdin.read()"
    with subprocess.Popen(["ip", "netns", "exec", machines.all[3], sys.executable, "-c", listen], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as other:
        other.stdout.readline()
        ran = subprocess.run([places.aviary_binary(), "doctor", "--dir", tmp_path / "home"], text=True, capture_output=True)
    assert "another program has the quorum port of server 3" in ran.stdout, ran.stdout


def test_the_launcher_need_not_reach_the_ports_between_servers(machines, launcher, tmp_path):
    rule = "INPUT", "-s", f"{machines.network}.254", "-p", "tcp", "-m", "multiport", "--dports", "2888,3888", "-j", "DROP"
    for number in machines.all:
        machines.inside(number, "iptables", "-A", *rule)
    try:
        launcher("up", write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3)), "--detach")
        launcher("apply", write_spec(machines, tmp_path / "orders.yaml", {1: 1, 2: 2, 3: 4}))
        launcher("doctor")
    finally:
        for number in machines.all:
            machines.inside(number, "iptables", "-D", *rule)


def test_a_stranger_on_a_new_host_stays_as_it_is(machines, launcher, tmp_path):
    launcher("up", write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3)), "--detach")
    theirs = machines.state(4) / "orders/4/zoo.cfg"
    theirs.parent.mkdir(parents=True)
    theirs.write_text("aviary.ensemble=orders.0123456789abcdef\n")
    assert "a server of another ensemble" in launcher("apply", write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3, 4)), code=1)
    assert theirs.read_text() == "aviary.ensemble=orders.0123456789abcdef\n"


def test_a_move_that_fails_leaves_the_old_server_alone(machines, launcher, kazoo, tmp_path):
    path = tmp_path / "orders.yaml"
    launcher("up", write_spec(machines, path, (1, 2, 3)), "--detach")
    kazoo(f"{machines.address(1)}:2181").create("/kept", b"1")
    # No check finds that the log of the new server cannot be opened.
    (machines.state(4) / "orders/4/server.log").mkdir(parents=True)
    before = machines.processes_of(3)
    said = launcher("apply", write_spec(machines, path, {1: 1, 2: 2, 3: 4}), code=1)
    assert "server 4 could not be started" in said and machines.processes_of(3) == before, said
    assert members(f"{machines.address(1)}:2181")[3].startswith(f"{machines.address(3)}:2888:3888:participant")
    assert kazoo(f"{machines.address(3)}:2181").get("/kept")[0] == b"1"
    shutil.rmtree(machines.state(4) / "orders/4")
    launcher("apply", path)


def test_a_dead_host_blocks_no_setting_and_no_repair(machines, launcher, tmp_path):
    path = tmp_path / "orders.yaml"

    def with_repair(config: str) -> object:
        write_spec(machines, path, (1, 2, 3), config)
        path.write_text(path.read_text() + f"repair: {{after: 15s, spares: [{machines.address(4)}]}}\n")
        return path
    launcher("up", with_repair("tickTime: 500"), "--detach")
    machines.crash(1)
    try:
        launcher("apply", with_repair("tickTime: 500, maxClientCnxns: 200"))
        eventually(lambda: members(f"{machines.address(2)}:2181").keys() == {2, 3, 4}, 150, "the repair", every=1)
        eventually(lambda: "no changes" in launcher("plan", path), 60, "the end of the repair", every=1)
    finally:
        machines.start(1)


@pytest.mark.parametrize("tls", ["off", "auto"])
def test_a_host_that_boots_with_old_settings_gets_the_present_ones(machines, launcher, tmp_path, tls):
    path, event = tmp_path / "orders.yaml", tmp_path / "home/orders/supervisor.json"

    def with_limit(count: int) -> object:
        write_spec(machines, path, (1, 2, 3), f"maxClientCnxns: {count}, 4lw.commands.whitelist: '*'")
        path.write_text(path.read_text() + f"tls: {tls}\n")
        return path
    launcher("up", with_limit(50), "--detach", "--supervise")
    context = None
    if tls == "auto":
        files = closed.application(launcher, tmp_path / "shop")
        context = ssl.create_default_context(cafile=files["ca"])
        context.load_cert_chain(files["certfile"])
    machines.crash(1)
    try:
        eventually(lambda: "the host of server 1 does not answer" in event.read_text(), 60, "the supervisor's report")
        launcher("apply", with_limit(200))
    finally:
        machines.boot(1)

    def settings() -> bytes:
        plain = socket.create_connection((machines.address(1), 2181), 5)
        with context.wrap_socket(plain, server_hostname=machines.address(1)) if context else plain as connection:
            connection.sendall(b"conf")
            return connection.makefile("rb").read()
    eventually(lambda: b"maxClientCnxns=200" in settings(), 90, "the present settings", every=1)
    assert "server 1 is back with old settings" in event.read_text()
    # `status` dials the ports between the servers, which must not take that for a failed handshake.
    log = machines.state(2) / "orders/2/server.log"
    before = len(log.read_text())
    assert "3 serving, 1 more may fail" in launcher("status")
    assert "TLS" not in log.read_text()[before:]


def test_a_server_behind_nat_joins_with_the_advised_setting(machines, launcher, kazoo, tmp_path):
    path, public, private = tmp_path / "orders.yaml", f"{machines.network}.204", machines.address(4)
    # Host 4 gets the packets for its public address, which none of its interfaces has.
    run("ip", "route", "add", public, "via", private)
    for number in (1, 2, 3):
        machines.inside(number, "ip", "route", "add", public, "via", private)
    for chain in ("PREROUTING", "OUTPUT"):
        machines.inside(4, "iptables", "-t", "nat", "-A", chain, "-d", public, "-j", "DNAT", "--to", private)
    launcher("up", write_spec(machines, path, (1, 2, 3)), "--detach")
    assert "quorumListenOnAllIPs: true" in launcher("apply", write_spec(machines, path, {1: 1, 2: 2, 3: 3, 4: 204}), code=1)
    launcher("apply", write_spec(machines, path, {1: 1, 2: 2, 3: 3, 4: 204}, "quorumListenOnAllIPs: true"))
    launcher("leader", "move", 4)
    kazoo(f"{machines.address(1)}:2181").create("/led")
    assert "4 serving, 1 more may fail" in launcher("status")


def test_slow_dns_is_no_obstacle(machines, tmp_path):
    dns = DNS(f"{machines.network}.254", {4: machines.address(4)})
    (tmp_path / "resolv.conf").write_text(f"nameserver {dns.address}\noptions timeout:30\n")
    (tmp_path / "hosts").write_text(f"127.0.0.1 localhost\n{machines.address(4)} zk4.test\n")

    def launch(*words: object) -> str:
        """The launcher knows the name, and the hosts must ask for it."""
        ran = subprocess.run(["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', tmp_path / "hosts",
                              places.aviary_binary(), *words, "--dir", tmp_path / "home"], text=True, capture_output=True)
        assert ran.returncode == 0 and "cannot check" not in ran.stderr, ran.stdout + ran.stderr
        return ran.stdout
    dns.delay = 5
    dns.start()
    for number in machines.all:
        machines.restart_with(number, f"mount --bind {tmp_path}/resolv.conf /etc/resolv.conf")
    path = tmp_path / "orders.yaml"
    try:
        launch("up", write_spec(machines, path, (1, 2, 3)), "--detach")
        path.write_text(path.read_text() + "  - {id: 4, host: zk4.test}\n")
        launch("apply", path)
        assert "4 serving, 1 more may fail" in launch("status")
    finally:
        launch("down", "--purge", "--no-undo")
        dns.stop()
        for number in machines.all:
            machines.restart_with(number)
