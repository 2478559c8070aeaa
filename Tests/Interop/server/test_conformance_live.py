"""Sends the same random requests to Apache ZooKeeper 3.9.5 and to the server under test, and compares them (conformance/zkdiff.py).

By default, each test uses one seed. `make conformance SEEDS=1-40 OPERATIONS=5000` uses more.
"""
import subprocess
import sys

import pytest

from harness import places, trees
from harness.ensemble import Ensemble
from harness.server import Server
from harness.waiting import eventually

ZKDIFF = places.INTEROP / "conformance" / "zkdiff.py"
BUDGET = 900


def pytest_generate_tests(metafunc):
    if "seed" in metafunc.fixturenames:
        first, _, last = metafunc.config.getoption("--seeds").partition("-")
        metafunc.parametrize("seed", range(int(first), int(last or first) + 1))


@pytest.fixture
def operations(request):
    return request.config.getoption("--operations")


def zkdiff(*words):
    ran = subprocess.run([sys.executable, ZKDIFF, *map(str, words)], text=True, capture_output=True, timeout=BUDGET - 60)
    assert ran.returncode == 0, "\n".join(line[:800] for line in ran.stdout.splitlines()) + ran.stderr[-2000:]
    assert ran.stdout.strip().endswith(", 0 failed")


@pytest.mark.budget(BUDGET)
def test_one_server_answers_random_requests_like_apache(tmp_path, started, make_server, seed, operations):
    reference = Server("apache", tmp_path / "reference", places.free_port(), {})
    started.append(reference)
    ours = make_server()
    for each in (reference, ours):
        each.start()
    for each in (reference, ours):
        each.wait_serving(session=False)
    zkdiff("--a", reference.address, "--b", ours.address, "--seed", seed, "--ops", operations)
    assert ours.alive


@pytest.mark.budget(BUDGET)
@pytest.mark.parametrize("sessions", ["global", "local"])
def test_three_servers_answer_random_requests_like_apache(tmp_path, started, under_test, seed, operations, sessions):
    """With local sessions, the clients use only the two followers and an observer.

    The leader of Apache ZooKeeper carries out the first part of a multi that cannot be decoded, if a local session of the leader sent it.
    """
    local = {"localSessionsEnabled": "true", "localSessionsUpgradingEnabled": "true"} if sessions == "local" else {}
    # The leader may be silent for long beside three Java servers: an election would end the sessions on one side only.
    # The zxids are compared, and with kept connections each reconnect would take one.
    config = {**local, "aviary.leaderTimeoutMs": 0, "aviary.keepConnections": "false"}
    sides = [Ensemble(tmp_path / kind, [kind] * (4 if local else 3), config=config, observers=(4,)) for kind in ("apache", under_test)]
    started.extend(sides)
    for each in sides:
        each.start()
    for each in sides:
        each.wait_ready()
    leaders = [eventually(each.leader, 30, "a leader") for each in sides]
    ends = [",".join(s.address for s in each if s is not leader) if local else each.addresses for each, leader in zip(sides, leaders)]
    # No other client opens a session during the run, so both sides count the same transactions.
    zkdiff("--a", ends[0], "--b", ends[1], "--seed", seed, "--ops", max(200, operations // 5), "--no-garbage")
    assert len(sides[1].running) == len(sides[1].servers)


@pytest.mark.ours
@pytest.mark.budget(BUDGET)
def test_two_servers_survive_random_requests_that_crash_apache(make_server, seed, operations):
    """Both servers give the same answers and keep running. After a restart, each has the same tree as before."""
    one, other = (make_server(folder=name, **trees.SUPER_DIGEST) for name in ("one", "other"))
    for each in (one, other):
        each.start().wait_serving(session=False)
    zkdiff("--a", one.address, "--b", other.address, "--killers", "--seed", seed, "--ops", operations)
    for each in (one, other):
        before = trees.dump(each, identity=trees.ADMIN)
        assert len(before) > 10
        each.restart().wait_serving()
        assert not trees.difference(before, trees.dump(each, identity=trees.ADMIN))
