"""Groups and weights with servers of both kinds: the weight of the running servers decides, and not their number.

With --under-test apache, the same tests show how Apache ZooKeeper behaves.
"""
import json
import time

import kazoo.exceptions as errors
import pytest

from harness.ensemble import Ensemble
from harness.replicas import refuses_clients
from harness.waiting import eventually

pytestmark = pytest.mark.budget(150)

WEIGHTED = ["group.1=1:2:3", "weight.1=3", "weight.2=1", "weight.3=1"]
# Two of the three groups are needed. So the servers 4 and 5 are enough, and the servers 1, 2 and 3 are not.
GROUPED = ["group.1=1:2:3", "group.2=4", "group.3=5", *(f"weight.{number}=1" for number in range(1, 6))]


@pytest.fixture
def grouped(tmp_path, started, under_test):
    """grouped(kinds, lines): servers with groups, not started yet. The kind `ours` means the kind that is under test."""
    def make(kinds, lines):
        ensemble = Ensemble(tmp_path, [under_test if kind == "ours" else kind for kind in kinds], {"tickTime": 500})
        for server in ensemble:
            server.members += lines
            server.write_files()
        started.append(ensemble)
        return ensemble
    return make


def write(client, path):
    """Repeats the write until the znode exists, because a new leader may not serve yet."""
    def attempt():
        try:
            return client.create(path, path.encode())
        except errors.NodeExistsError:
            return path
    eventually(attempt, 30, f"{path} written")


def silent(*servers):
    """Waits until these servers do not serve. Then they must stay so for two seconds, which is much longer than an election.

    On a slow machine an election may take longer. Then the test can miss a fault, but it does not fail without one.
    """
    eventually(lambda: all(refuses_clients(server) for server in servers), 30, f"{servers} without a quorum")
    end = time.monotonic() + 2
    while time.monotonic() < end:
        assert all(server.mode() is None for server in servers), [server.mode() for server in servers]
        time.sleep(0.1)


@pytest.mark.parametrize("kinds", [("ours",) * 3, ("ours", "apache", "ours"), ("apache", "ours", "ours")],
                         ids=["ours", "ours has the weight", "apache has the weight"])
def test_the_server_with_most_of_the_weight_decides_alone(grouped, kazoo, kinds):
    ensemble = grouped(kinds, WEIGHTED)
    ensemble.start(2, 3)
    for server in (ensemble[2], ensemble[3]):
        eventually(lambda: server.word("ruok", timeout=5) == "imok", 30, f"{server} running")
    # These are two of three servers, but they have only two fifths of the weight.
    silent(ensemble[2], ensemble[3])
    ensemble[1].start()
    ensemble.wait_ready()
    client = kazoo(ensemble.addresses)
    write(client, "/all")
    for number in (2, 3):
        ensemble[number].kill()
    write(kazoo(ensemble[1].address), "/alone")
    ensemble[1].kill()
    ensemble.start(2, 3)
    for server in (ensemble[2], ensemble[3]):
        eventually(lambda: server.word("ruok", timeout=5) == "imok", 30, f"{server} running")
    silent(ensemble[2], ensemble[3])
    ensemble[2].kill()
    ensemble[3].kill()
    # Server 1 can also start alone. The others get its writes when they join.
    ensemble.start(1)
    eventually(lambda: ensemble[1].mode() == "leader", 30, "server 1 leading alone")
    # A client that lost its server long ago may need half a minute until its next attempt. A new one does not wait.
    write(kazoo(ensemble[1].address), "/alone again")
    ensemble.start(2, 3)
    ensemble.wait_ready()
    for server in ensemble:
        reader = kazoo(server.address)
        reader.sync("/")
        assert {"all", "alone", "alone again"} <= set(reader.get_children("/")), server


@pytest.mark.parametrize("kinds", [("ours",) * 5, ("apache", "ours", "ours", "apache", "ours")], ids=["ours", "mixed"])
def test_a_majority_of_the_groups_decides(grouped, kazoo, kinds):
    ensemble = grouped(kinds, GROUPED)
    ensemble.start().wait_ready()
    write(kazoo(ensemble.addresses), "/all")
    for number in (1, 2, 3):
        ensemble[number].kill()
    write(kazoo(",".join(ensemble[number].address for number in (4, 5))), "/two groups of one")
    ensemble[4].kill()
    ensemble[5].kill()
    # These are more than half of the servers, but only one of three groups.
    ensemble.start(1, 2, 3)
    three = [ensemble[number] for number in (1, 2, 3)]
    for server in three:
        eventually(lambda: server.word("ruok", timeout=5) == "imok", 30, f"{server} running")
    silent(*three)
    ensemble.start(5)
    eventually(lambda: all(server.mode() for server in [*three, ensemble[5]]), 60, "service with two groups")
    client = kazoo(ensemble[5].address)
    # The first group counts while two of its three servers run. With one server it does not count.
    ensemble[1].kill()
    eventually(lambda: [server.mode() for server in ensemble.running].count("leader") == 1, 30, "a leader")
    write(client, "/two of three and one")
    ensemble[2].kill()
    silent(ensemble[3], ensemble[5])
    ensemble.start(1, 2, 4)
    ensemble.wait_ready()
    for server in ensemble:
        reader = kazoo(server.address)
        reader.sync("/")
        assert {"all", "two groups of one", "two of three and one"} <= set(reader.get_children("/")), server


@pytest.mark.ours
def test_the_launcher_counts_weights_and_groups(aviary, tmp_path):
    spec = tmp_path / "weighted.yaml"
    spec.write_text("servers:\n" + "".join(f"  - {{id: {n}, group: 1, weight: {w}}}\n" for n, w in ((1, 3), (2, 1), (3, 1), (4, 1))))
    ended, _, err = aviary("up", spec, "--detach")
    assert ended == 0 and "survive" not in err, err

    def quorum():
        return json.loads(aviary("status", "--json")[1])["quorum"]
    assert quorum()["hierarchical"] and quorum()["mayFail"] == 0
    # The usual advice about an even number of servers is wrong here, because server 1 has three sixths of the weight.
    ended, _, err = aviary("scale", "4")
    assert ended == 0 and "4 voting servers with these groups and weights survive 0 failures, whichever servers fail" in err, err
    assert "even-participants" not in aviary("doctor", "--json")[1]
    for number in ("2", "3", "4"):
        assert aviary("kill", number)[0] == 0
    # The remaining server has three sixths of the weight, which is not more than half.
    eventually(lambda: quorum()["mayFail"] is None, 30, "the loss of the quorum")
    assert aviary("start", "2")[0] == 0
    eventually(lambda: quorum()["serving"] == 1, 30, "a quorum again")
