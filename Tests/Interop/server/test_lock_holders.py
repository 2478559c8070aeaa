"""A lock never has two holders: not when servers are cut off from the others but not from their clients, and not after a restore."""
import contextlib
import sys
import time

import pytest

from conformance import zkwire as w
from harness import places, trees
from harness.latches import Latches
from harness.server import Server
from harness.waiting import eventually

sys.path.insert(0, str(places.TORTURE))

import locks  # noqa: E402
import proxies  # noqa: E402

pytestmark = [pytest.mark.ours, pytest.mark.budget(180)]
TIMEOUTS = (4000, 6000, 8000, 10000)


@pytest.fixture
def latches(tmp_path):
    with contextlib.closing(Latches(tmp_path / "latches.txt")) as made:
        yield made


@pytest.fixture
def parted(make_ensemble):
    """parted(kinds, config, observers) returns a running ensemble that its last voter leads, and a function that cuts servers off."""
    if reason := proxies.refused():
        pytest.skip(f"no network here that could be cut: {reason}")
    with contextlib.ExitStack() as stack:
        def make(kinds, config, observers=()):
            network = stack.enter_context(contextlib.closing(proxies.Proxies(len(kinds))))
            ensemble = make_ensemble([])
            for number, kind in enumerate(kinds, 1):
                members = [line + ":observer" * (each in observers) for each, line in enumerate(network.members(number), 1)]
                own = {**({"aviary.leaderTimeoutMs": 400} if kind == "aviary" else {}), **config, "clientPortAddress": network.host(number)}
                ensemble.servers.append(Server(kind, ensemble.folder / str(number), network.client, own, host=network.host(number),
                                               identity=number, members=members))
            ensemble.voters = [each for each in ensemble if each.identity not in observers]

            def cut(numbers):
                for one in numbers:
                    for other in set(network.numbers) - set(numbers):
                        network.cut(one, other)
                        network.cut(other, one)
            return ensemble.start_led_by(len(ensemble.voters)), cut
        yield make


def write_in_vain(sessions):
    for session in sessions:
        session.send(w.SET_DATA, w.Out().string("/").buffer(bytes(1_000_000)).int(-1).bytes())


CUTS = {"leader": (["aviary"] * 3, (), [3]), "follower": (["aviary"] * 3, (), [2]), "observer": (["aviary"] * 4, (4,), [4]),
        "two-of-five": (["aviary"] * 5, (), [4, 5]), "follower-of-apache": (["aviary", "aviary", "apache"], (), [2])}


@pytest.mark.parametrize("megabytes", [0, 8])
@pytest.mark.parametrize("who", CUTS)
def test_curator_resigns_before_its_rival_leads(parted, latches, who, megabytes):
    kinds, observers, apart = CUTS[who]
    ensemble, cut = parted(kinds, {}, observers)
    elections = {f"{number}-{timeout}": (number, timeout) for number in apart for timeout in TIMEOUTS}
    for name, (number, timeout) in elections.items():
        latches.join(f"holder-{name}", ensemble[number].address, f"/{name}", timeout)
        latches.times(f"holder-{name}", "leads")
        latches.join(f"rival-{name}", ensemble[1].address, f"/{name}", 30000)
        latches.times(f"rival-{name}", "CONNECTED")
    writers = [ensemble[apart[-1]].session() for _ in range(megabytes)]
    cut(apart)
    write_in_vain(writers)
    taken = {name: latches.times(f"rival-{name}", "leads")[0] for name in elections}
    eventually(lambda: not any(ensemble[number].mode() for number in apart), 60, "the servers that are cut off giving up")
    gaps = {name: taken[name] - latches.times(f"holder-{name}", "resigns")[-1] for name in elections}
    print(f"\n{who}, {megabytes} MB: milliseconds between the two leaders: {gaps}")
    assert min(gaps.values()) > 0, gaps


@pytest.mark.parametrize("leader, master", [("aviary", None), ("apache", None), ("aviary", "aviary"), ("aviary", "apache")])
def test_a_healthy_ensemble_closes_no_connection_of_a_holder(make_ensemble, latches, leader, master):
    ensemble = make_ensemble([master or "aviary", "aviary", leader, "aviary"], observers=(4,))
    if master:
        port = places.free_port()
        for number in (1, 4):
            ensemble[number].config["observerMasterPort"] = port
            ensemble[number].write_files()
    ensemble.start_led_by(3)
    for server in ensemble:
        latches.join(f"holder-{server.identity}", server.address, f"/{server.identity}", 6000)
        latches.times(f"holder-{server.identity}", "leads")
    # This client pings more seldom than Curator, so each of its answers needs a confirmation.
    session = ensemble[4].session(timeout_ms=8000)
    trees.create(session, "/seldom", flags=1)
    for _ in range(3):
        time.sleep(5)
        assert session.call(w.PING, xid=w.XID_PING).err == 0
    for server in ensemble:
        assert sorted(what for what, _ in latches.events(f"holder-{server.identity}")) == ["CONNECTED", "leads"]


def test_a_follower_that_is_cut_off_leaves_only_the_holder(parted):
    """With heartbeats it would release all its clients before the lease ends."""
    config = {"tickTime": 200, "initLimit": 300, "syncLimit": 300, "maxSessionTimeout": 60000, "aviary.leaderTimeoutMs": 0}
    ensemble, cut = parted(["aviary"] * 3, config)
    follower, rival = ensemble.followers()[0], ensemble.leader().session()
    reader, holder = follower.session(), follower.session(timeout_ms=3000)
    assert trees.create(holder, "/lock", flags=1) == "/lock"
    cut([follower.identity])
    with pytest.raises(w.Disconnected):
        while True:
            is_free = "lock" not in trees.children(rival, "/")
            holder.call(w.PING, xid=w.XID_PING)
            assert not is_free, "the holder got an answer after its lock was free"
            time.sleep(0.05)
    assert "lock" in trees.children(reader, "/")
    eventually(lambda: "has ephemeral znodes, and may expire soon" in follower.log, 10, "the reason in the log")


def test_a_restore_expires_the_session_of_a_holder(aviary):
    port = places.free_port()
    assert aviary("up", "--servers", "1", "--port", str(port), "--detach")[0] == 0
    holder = w.Session("127.0.0.1", port)
    trees.create(holder, "/released", flags=1)
    moment = holder.call(w.PING, xid=w.XID_PING).zxid
    trees.create(holder, "/lock", flags=1)
    assert aviary("down")[0] == 0
    code, said, _ = aviary("restore", "--to", hex(moment))
    assert code == 0 and "All sessions expire" in said
    assert aviary("up", "--detach")[0] == 0
    assert w.Session("127.0.0.1", port, session=(holder.id, holder.passwd)).id == 0
    assert trees.children(w.Session("127.0.0.1", port), "/") == ["zookeeper"]


def test_the_judge_of_the_torture_program_finds_two_holders(tmp_path):
    file = tmp_path / "locks.jsonl"
    file.write_text('{"lock": "a", "server": 1, "trusted": 5}\n{"lock": "a", "server": 2, "free": 6}\n'
                    '{"lock": "b", "server": 2, "free": 6}\n{"lock": "b", "server": 1, "trusted": 7.5}\n{"lock": "c", "server": 1, "trusted": 9}\n')
    assert locks.overlaps(file, ["aviary"] * 3) == (2, ["two holders: the client of server 1 trusted lock b for 1.50 s after it was free"])
