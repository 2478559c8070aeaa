"""Connections outlive the leader. `bench/run.py changes` makes more moves and failures."""
import contextlib
import json
import ssl

import pytest
from conformance import zkwire

from harness import closed
from harness.busy import BusyClients
from harness.latches import disconnects_of_a_roll
from harness.launcher import aviary  # noqa: F401
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


@pytest.fixture
def launcher(aviary):  # noqa: F811
    return aviary


def start(launcher, config=(), **keys):
    spec = launcher.folder / "orders.yaml"
    spec.write_text(json.dumps({"servers": 3, "config": dict(config), **keys}))
    launcher.do("up", spec, "--detach")
    return launcher.addresses().split(",")


def move(launcher):
    return json.loads(launcher.do("leader", "move", launcher.leader() % 3 + 1, "--json"))


def test_a_moved_leader_drops_no_connection(launcher):
    with BusyClients(start(launcher), each=2) as busy:
        for _ in range(3):
            report = move(launcher)
            assert (report["failed"], report["droppedConnections"], busy.take_dropped()) == (0, 0, [])


@pytest.mark.parametrize("threads", [0, 2])
def test_nor_with_tls(threads, launcher, tmp_path):
    addresses = start(launcher, {"aviary.ioThreads": threads}, tls="auto")
    files = closed.application(launcher.do, tmp_path / "shop")
    context = ssl.create_default_context(cafile=files["ca"])
    context.load_cert_chain(files["certfile"])
    with BusyClients(addresses, each=3, tls=context) as busy:
        for _ in range(6):
            assert (move(launcher)["droppedConnections"], busy.take_dropped()) == (0, [])
        leader = launcher.leader()
        launcher.do("kill", leader)
        assert launcher.leader() != leader
        launcher.do("start", leader)
        assert set(busy.take_dropped()) == {addresses[leader - 1]}


@pytest.mark.parametrize("threads", [0, 2])
def test_a_client_with_one_address_is_refused_at_most_once_before_a_restart(threads, launcher, tmp_path):
    host, port = start(launcher, {"aviary.ioThreads": threads}, tls="auto")[0].split(":")
    files = closed.application(launcher.do, tmp_path / "shop")
    context = ssl.create_default_context(cafile=files["ca"])
    context.load_cert_chain(files["certfile"])

    def refused_session():
        """The note lasts for seconds, so a slow machine may need another try."""
        session = zkwire.Session(host, int(port), tls=context)
        session.call(zkwire.DELETE, zkwire.Out().string("/zookeeper/roll").int(-1).bytes())
        assert session.call(zkwire.CREATE, zkwire.Out().string("/zookeeper/roll").buffer(b"1").acl(zkwire.OPEN_ACL).int(1).bytes()).err == 0
        try:
            zkwire.Session(host, int(port), tls=context, session=(session.id, session.passwd)).close()
        except zkwire.Disconnected:
            return session
    first = eventually(refused_session, 60, "a refusal")
    assert zkwire.Session(host, int(port), tls=context, session=(first.id, first.passwd)).id == first.id


def test_a_roll_that_cannot_steer_clients_says_so(launcher):
    start(launcher)
    for path in ("/zookeeper/roll", "/zookeeper/roll/obstacle"):
        launcher.do("cli", "create", path)
    code, out, err = launcher("roll")
    assert code == 0 and "some clients may reconnect once more" in out + err


def test_the_key_turns_it_off(launcher):
    with BusyClients(start(launcher, {"aviary.keepConnections": False}), each=1) as busy:
        assert move(launcher)["droppedConnections"] == len(busy.take_dropped()) == 3
        spec = launcher.folder / "orders.yaml"
        spec.write_text(json.dumps({"servers": 3, "config": {"aviary.keepConnections": False, "tickTime": 2500}}))
        assert "A client that moves to a later one reconnects again" in " ".join(launcher.do("plan", spec, code=2).split())


@pytest.mark.parametrize("fault, cure", [("kill", "start"), ("pause", "resume")])
def test_a_lost_leader_takes_only_its_own_connections(fault, cure, launcher):
    addresses = start(launcher)
    with BusyClients(addresses, each=2) as busy:
        leader = launcher.leader()
        launcher.do(fault, leader)
        assert launcher.leader() != leader
        launcher.do(cure, leader)
        assert set(busy.take_dropped()) == ({addresses[leader - 1]} if fault == "kill" else set())


def test_a_roll_costs_each_client_one_connection_and_says_so(launcher):
    addresses = start(launcher)
    with BusyClients(addresses, each=2) as busy:
        spec = launcher.folder / "orders.yaml"
        spec.write_text(spec.read_text().replace('"config": {', '"config": {"syncLimit": 6, '))
        plan = " ".join(launcher.do("plan", spec, code=2).split())
        assert "This closes 6 connections: 2 at server" in plan and "expect 1.3 disconnects for each client" in plan
        assert "Connections of applications dropped: 6." in launcher.do("apply", spec)
        assert sorted(busy.take_dropped()) == sorted(addresses * 2)


def test_a_roll_sends_curator_to_servers_that_have_restarted(launcher):
    start(launcher)
    assert min(disconnects_of_a_roll(launcher, 60)) == 1
    logs = [(launcher.folder / f"home/orders/{number}/server.log").read_text() for number in (1, 2, 3)]
    assert sum("because this server restarts soon" in log for log in logs) == 1
    assert "roll" not in launcher.do("cli", "ls", "/zookeeper")


def test_the_connection_that_a_session_has_left_is_closed(launcher):
    places = [(host, int(port)) for host, _, port in (each.rpartition(":") for each in start(launcher))]
    left = zkwire.Session(*places[0])
    taken = zkwire.Session(*places[1], session=(left.id, left.passwd))
    move(launcher)
    create = zkwire.Out().string("/late").buffer(b"").acl([(31, "world", "anyone")]).int(0).bytes()
    with pytest.raises(zkwire.Disconnected):
        left.call(zkwire.CREATE, create)
    assert taken.call(zkwire.CREATE, create).err == 0


def test_local_sessions_and_observers_keep_theirs(make_ensemble):
    ensemble = make_ensemble(4, observers=[4], config={"localSessionsEnabled": "true"}).start().wait_ready()
    leader = ensemble.leader()
    sessions = [server.session() for server in ensemble if server is not leader]
    leader.kill()
    for session in sessions:
        assert session.call(zkwire.SET_DATA, zkwire.Out().string("/").buffer(b"x").int(-1).bytes()).err == 0


def test_without_a_new_leader_the_clients_are_let_go(ensemble):
    last, other = ensemble.followers()
    leader, session = ensemble.leader(), last.session(io_timeout=60)
    other.kill()
    leader.kill()
    with pytest.raises(zkwire.Disconnected):
        session.call(zkwire.SYNC, zkwire.Out().string("/").bytes())
    eventually(lambda: "Client connections closed, because there is no new leader yet: 1" in last.log, 20)


@pytest.mark.parametrize("logs_moves", ["true", "false"])
def test_a_server_that_has_missed_a_leader_keeps_its_connections_if_that_leader_has_logged_moves(ensemble, logs_moves):
    sleeper = ensemble.followers()[0]
    others, session = [server for server in ensemble if server is not sleeper], sleeper.session(timeout_ms=40000, io_timeout=60)
    sleeper.pause()
    for keeps in (logs_moves, "true"):
        # The higher id leads. Only its memory tells what the leader before has done.
        restarted = [min(others, key=lambda server: server.identity)] if logs_moves == "true" else others
        for server in restarted:
            server.kill()
            server.cfg.write_text(server.cfg.read_text() + f"aviary.keepConnections={keeps}\n")
        eventually(lambda: all("Mode:" not in server.word("srvr") for server in others if server.alive), 60, "the loss of the quorum")
        for server in restarted:
            server.start()
        for server in others:
            server.wait_serving()
    sleeper.resume()
    with pytest.raises(zkwire.Disconnected) if logs_moves == "false" else contextlib.nullcontext():
        assert session.call(zkwire.SYNC, zkwire.Out().string("/").bytes()).err == 0
