"""Tests that change the configuration of a running ensemble, with kazoo, Apache's shell and Aviary's shell.

Some ensembles have only Aviary servers. Others also have Apache servers, and a leader of either kind.
With --under-test apache, the same tests show how Apache ZooKeeper behaves.
"""
import subprocess

import kazoo.exceptions as errors
import pytest
from kazoo.security import make_digest_acl_credential

from harness import clients, places, trees
from harness.dynamic import DYNAMIC, Dynamic, change, roles, text
from harness.slow_disk import SlowDisk
from harness.waiting import eventually

pytestmark = pytest.mark.budget(150)

# The kinds of the servers 1 to 4. Server 3 is the first leader. Server 4 joins later.
COMPOSITIONS = {"ours": ("ours",) * 4, "ours-leads": ("apache", "ours", "ours", "apache"),
                "ours-follows": ("ours", "ours", "apache", "ours")}


@pytest.fixture
def dynamic(request, tmp_path, started, under_test):
    """dynamic(name, **config): three running servers of a composition, led by server 3, and the kind of server 4."""
    def make(name="ours", **config):
        kinds = [under_test if kind == "ours" else kind for kind in COMPOSITIONS[name]]
        ensemble = Dynamic(tmp_path, started, kinds[:3], {**DYNAMIC, **config})
        ensemble[1].start()
        ensemble[3].start()
        eventually(lambda: ensemble.mode(3) == "leader", 40, "server 3 leading")
        ensemble[2].start()
        for number in (1, 2, 3):
            ensemble[number].wait_serving()
        return ensemble, kinds[3]
    return make


def version(client):
    return int(text(client).rsplit("version=", 1)[1], 16)


def write(client, path):
    """Creates a znode after a change of the leader. A server that has to follow another one disconnects its clients first."""
    eventually(lambda: client.exists(path) or client.create(path), 40, f"the write of {path}")


@pytest.mark.parametrize("composition", COMPOSITIONS)
def test_servers_can_join_and_leave_even_the_leader(dynamic, kazoo, composition):
    ensemble, kind = dynamic(composition)
    client = kazoo(ensemble.addresses(1, 2))
    assert roles(client) == {1: "participant", 2: "participant", 3: "participant"}
    first = version(client)
    assert first == 1 << 32, "the first leader did not set the version of the configuration"
    client.create("/before", b"1")
    changed = []
    client.get("/zookeeper/config", watch=lambda event: changed.append(event.type))

    ensemble.join(4, kind)
    eventually(lambda: ensemble.mode(4) in ("follower", "observer"), 30, "server 4 following")
    data, stat = change(client, joining=f"server.4={ensemble.lines[4]}")
    assert b"server.4=" in data and stat.version == -1 and stat.mzxid == version(client) > first
    assert roles(client)[4] == "participant"
    eventually(lambda: changed == ["CHANGED"], 20, "the watch of the configuration")
    eventually(lambda: ensemble.mode(4) == "follower", 30, "server 4 a follower")

    # The leader leaves. The change itself names the new leader.
    client.create("/with-four", b"2")
    change(client, leaving="3")
    eventually(lambda: ensemble.leader() in (1, 2, 4), 30, "another leader")
    eventually(lambda: roles(client) == {1: "participant", 2: "participant", 4: "participant"}, 20, "three members")
    write(client, "/without-three")
    ensemble[3].stop()
    client.create("/and-three-stopped", b"4")

    # The next leader leaves too. Both remaining servers are needed for a quorum.
    leader = eventually(ensemble.leader, 40, "a leader")
    rest = sorted({1, 2, 4} - {leader})
    other = kazoo(ensemble.addresses(*rest))
    change(other, leaving=str(leader))
    eventually(lambda: ensemble.leader() in rest, 30, "a leader among the two servers")
    eventually(lambda: sorted(roles(other)) == rest, 20, "two members")
    write(other, "/two")
    ensemble[leader].stop()
    other.create("/two-alone", b"6")

    # After a restart, both servers still have their data and their configuration.
    for number in rest:
        ensemble[number].stop()
    for number in rest:
        ensemble[number].start()
    for number in rest:
        ensemble[number].wait_serving()
        tree = trees.dump(ensemble[number])
        assert {"/before", "/with-four", "/without-three", "/and-three-stopped", "/two", "/two-alone"} <= tree.keys()
    again = kazoo(ensemble.addresses(*rest))
    assert sorted(roles(again)) == rest


def test_ensemble_shrinks_to_one_server_and_grows_again(dynamic, kazoo, under_test):
    ensemble, _ = dynamic()
    client = kazoo(ensemble.addresses(1))
    change(client, leaving="2,3")
    eventually(lambda: ensemble.mode(1) == "leader", 30, "server 1 leading alone")
    write(client, "/alone")
    for number in (2, 3):
        ensemble[number].stop()
    client.create("/really-alone", b"")
    ensemble[1].stop()
    ensemble[1].start().wait_serving()
    assert roles(kazoo(ensemble.addresses(1))) == {1: "participant"}
    del ensemble.lines[2], ensemble.lines[3]
    for number in (4, 5):
        ensemble.join(number, under_test)
        client = kazoo(ensemble.addresses(1))
        change(client, joining=f"server.{number}={ensemble.lines[number]}")
    eventually(lambda: len(roles(client)) == 3, 20, "three members")
    ensemble[1].kill()
    rest = kazoo(ensemble.addresses(4, 5))
    rest.create("/without-one", b"")
    assert rest.exists("/really-alone")


def test_the_lowest_id_returns_after_its_election_port_has_changed(dynamic, kazoo):
    ensemble, _ = dynamic()
    ensemble[1].kill()
    host, quorum, _, rest = ensemble.lines[1].split(":", 3)
    change(kazoo(ensemble.addresses(3)), joining=f"server.1={host}:{quorum}:{places.free_port()}:{rest}")
    ensemble[1].start().wait_serving()


@pytest.mark.ours
@pytest.mark.parametrize(("role", "group"), [("observer", "1:2:3"), ("participant", "1:2:3:9")])
def test_a_group_has_only_participants(dynamic, kazoo, role, group):
    ensemble, _ = dynamic()
    lines = [f"server.{number}={line.replace('participant', role if number == 1 else 'participant')}" for number, line in ensemble.lines.items()]
    with pytest.raises(errors.BadArgumentsError):
        kazoo(ensemble.addresses(3)).reconfig(joining=None, leaving=None, new_members=",".join([*lines, f"group.1={group}"]))


def test_roles_and_addresses_change(dynamic, kazoo):
    ensemble, _ = dynamic()
    # The session must live until server 3 serves again at its new ports.
    client = kazoo(ensemble.addresses(3), timeout=40)
    demoted = ensemble.lines[1].replace(":participant;", ":observer;")
    change(client, joining=f"server.1={demoted}")
    eventually(lambda: ensemble.mode(1) == "observer", 30, "server 1 an observer")
    assert roles(client)[1] == "observer"
    client.create("/observed", b"")
    eventually(lambda: "/observed" in trees.dump(ensemble[1]), 20, "the new znode on the observer")
    change(client, leaving="1")
    eventually(lambda: ensemble.mode(1) == "follower", 30, "server 1 following without a vote")
    change(client, joining=f"server.1={ensemble.lines[1]}")
    assert roles(client)[1] == "participant"

    # Server 1 opens its new client port. Existing connections stay open.
    stays = kazoo(ensemble.addresses(1), timeout=40)
    moved = places.free_port()
    line = ensemble.lines[1].rsplit(":", 1)[0] + f":{moved}"
    change(client, joining=f"server.1={line}")
    ensemble[1].client_port = moved
    ensemble[1].wait_serving()
    assert stays.exists("/observed"), "the old connection does not work any more"

    # The leader moves to other ports. Another server leads at once, and the old leader follows it.
    quorum, election = places.free_port(), places.free_port()
    line = f"127.0.0.1:{quorum}:{election}:participant;{ensemble[3].address}"
    session = client.client_id
    change(client, joining=f"server.3={line}")
    eventually(lambda: ensemble.leader() in (1, 2), 30, "another leader")
    eventually(lambda: ensemble.mode(3) == "follower", 30, "server 3 following at its new ports")
    write(client, "/moved")
    assert client.client_id == session
    for number in (1, 2, 3):
        ensemble[number].stop()
    for number in (1, 2, 3):
        ensemble[number].start()
    for number in (1, 2, 3):
        ensemble[number].wait_serving()
    assert f":{quorum}:{election}:" in text(kazoo(ensemble.addresses()))


def test_invalid_changes_are_refused(dynamic, kazoo, under_test):
    ensemble, _ = dynamic(skipACL="no")
    client = kazoo(ensemble.addresses(1))

    def refused(error, **change):
        with pytest.raises(error):
            client.reconfig(**{"joining": None, "leaving": None, "new_members": None, **change})
    line = ensemble.lines[1]
    dead = Dynamic.line(ensemble)
    refused(errors.BadVersionError, leaving="1", from_config=7)
    refused(errors.BadArgumentsError, joining="server.4=127.0.0.1:1:2:participant")
    refused(errors.BadArgumentsError, joining="server.4=nonsense")
    refused((errors.BadArgumentsError, errors.MarshallingError), leaving="one")
    refused(errors.BadArgumentsError, leaving="1,2,3")
    if under_test == "aviary":  # Apache ZooKeeper accepts both, but it does not always read the first one in the same way
        refused(errors.BadArgumentsError, joining="server.4=ho\\\\st:1:2:observer;3")
        refused(errors.BadArgumentsError, joining=",".join(f"server.{n}=127.0.0.1:1:2:observer;3" for n in range(10, 3000)))
    refused(errors.NewConfigNoQuorumError, new_members=f"server.1={line},server.4={dead},server.5={Dynamic.line(ensemble)}")
    refused(errors.NoAuthError, leaving="1")
    assert len(roles(client)) == 3


def test_super_user_with_a_digest_can_reconfigure(dynamic, kazoo):
    digest = make_digest_acl_credential("super", "secret")
    ensemble, _ = dynamic(skipACL="no", **{"DigestAuthenticationProvider.superDigest": digest})
    client = kazoo(ensemble.addresses(2), auth_data=[("digest", "super:secret")])
    change(client, leaving="1")
    assert sorted(roles(client)) == [2, 3]


def test_apache_shell_can_reconfigure(dynamic):
    ensemble, kind = dynamic()
    ensemble.join(4, kind)
    output = clients.zkcli(ensemble[1].address, f"reconfig -add server.4={ensemble.lines[4]}", "config")
    assert "Committed new configuration:" in output and output.count("server.4=") >= 2, output
    output = clients.zkcli(ensemble[1].address, "reconfig -remove 4", "config -c")
    assert "Committed new configuration:" in output, output


@pytest.mark.parametrize("composition", COMPOSITIONS)
def test_one_change_can_replace_the_whole_list_of_members(dynamic, kazoo, composition):
    """Kazoo and Apache's shell send the whole list of members.

    A server that is not in the list leaves, even if it is the leader. A server with a new role in the list gets that role.
    """
    ensemble, kind = dynamic(composition)
    client = kazoo(ensemble.addresses(1, 2))
    client.create("/before", b"1")
    ensemble.join(4, kind)

    def whole(*lines):
        return ",".join(f"server.{number}={line}" for number, line in lines)

    def given(members, from_config):
        """The server's answer, or the new configuration if the old leader closed the connection before it answered."""
        def attempt():
            try:
                return client.reconfig(joining=None, leaving=None, new_members=members, from_config=from_config)
            except errors.NewConfigNoQuorumError:
                return None
            except (errors.ConnectionLoss, errors.BadVersionError):
                return client.get("/zookeeper/config") if version(client) != from_config else None
        return eventually(attempt, 20, f"the members {members}")
    # Server 4 replaces the leader. The server refuses the change if the configuration has another version by now.
    lines = ensemble.lines
    with pytest.raises(errors.BadVersionError):
        client.reconfig(joining=None, leaving=None, new_members=whole((1, lines[1])), from_config=7)
    before = version(client)
    data, stat = given(whole(*((number, lines[number]) for number in (1, 2, 4))), from_config=before)
    assert b"server.4=" in data and b"server.3=" not in data and stat.mzxid > before
    eventually(lambda: ensemble.leader() in (1, 2, 4), 30, "another leader")
    eventually(lambda: roles(client) == {1: "participant", 2: "participant", 4: "participant"}, 20, "three members")
    assert version(client) > before
    write(client, "/without-three")
    # The ensemble does not need the old leader any more.
    ensemble[3].stop()
    client.create("/and-three-stopped", b"3")

    # The shell changes a voting follower to an observer.
    leader = eventually(ensemble.leader, 20, "a leader")
    observer = next(number for number in (1, 2) if number != leader)
    members = whole(*((n, lines[n].replace(":participant;", ":observer;") if n == observer else lines[n]) for n in (1, 2, 4)))

    def shell():
        output = clients.zkcli(ensemble[4].address, f"reconfig -members {members}")
        assert "KeeperErrorCode" not in output or "NewConfigNoQuorum" in output or "ConnectionLoss" in output, output
        return "Committed new configuration:" in output or roles(client)[observer] == "observer"
    eventually(shell, 60, "the shell's change")
    eventually(lambda: roles(client)[observer] == "observer", 20, "the role `observer` in the configuration")
    eventually(lambda: ensemble.mode(observer) == "observer", 30, "the mode `observer`")
    write(client, "/observed")
    for number in (1, 2, 4):
        eventually(lambda: {"/before", "/without-three", "/and-three-stopped", "/observed"} <= trees.dump(ensemble[number]).keys(),
                   20, f"all znodes on server {number}")


@pytest.mark.ours
def test_a_slow_disk_of_the_leader_causes_no_election(tmp_path, started, kazoo):
    """One sync takes longer than the followers wait for a heartbeat."""
    ensemble = Dynamic(tmp_path, started, ["aviary"] * 3, {**DYNAMIC, "aviary.leaderTimeoutMs": 1500, "syncLimit": 30})
    disks = {number: SlowDisk(ensemble[number]) for number in (1, 2, 3)}
    for server in [ensemble[number].start() for number in disks]:
        server.wait_serving()
    disk = disks[ensemble.leader()]
    client = kazoo(ensemble.addresses(1), timeout=40)
    epoch = client.set("/", b"").mzxid >> 32
    disk.slow(2000)
    # The disks of the followers are enough for a write. The leader must write the files of its members itself.
    client.set("/", b"")
    client.reconfig(joining=f"server.4={ensemble.line('observer')}", leaving=None, new_members=None)
    disk.heal()
    assert client.set("/", b"").mzxid >> 32 == epoch


@pytest.mark.ours  # Apache ZooKeeper's mntr does not show the number of open proposals
def test_second_change_is_refused_while_the_first_is_pending(dynamic, kazoo):
    """The followers are paused, so the first change stays pending. The servers must also agree on the refusal of the second change."""
    # By default, a leader gives up after two seconds without its followers.
    ensemble, _ = dynamic(**{"aviary.leaderTimeoutMs": 0, "syncLimit": 30})
    first, second = (kazoo(ensemble.addresses(3), timeout=40) for _ in range(2))

    def proposed():
        return int(next(line for line in ensemble[3].word("mntr").splitlines() if line.startswith("zk_outstanding_proposals\t")).split("\t")[1])
    eventually(lambda: proposed() == 0, what="the end of all earlier proposals")
    ensemble[1].pause()
    ensemble[2].pause()
    pending = first.reconfig_async(None, "1", None, -1)
    eventually(proposed, 20, "the proposal of the first change")
    refused = second.reconfig_async(None, "2", None, -1)
    eventually(lambda: proposed() >= 2, 20, "the proposal to refuse the second change")
    ensemble[1].resume()
    ensemble[2].resume()
    data, _ = pending.get(timeout=20)
    assert b"server.1=" not in data and b"server.2=" in data
    with pytest.raises(errors.ReconfigInProcessError):
        refused.get(timeout=20)
    change(second, leaving="2")
    assert sorted(roles(second)) == [3]


@pytest.mark.ours
def test_aviary_shell_can_reconfigure(dynamic):
    ensemble, kind = dynamic()
    ensemble.join(4, kind)

    def shell(*words):
        ran = subprocess.run([places.aviary_binary(), "cli", "-server", ensemble[1].address, *words], text=True,
                             capture_output=True, timeout=30)
        return ran.returncode, ran.stdout, ran.stderr
    code, output, _ = shell("reconfig", "-add", f"server.4={ensemble.lines[4]}")
    assert code == 0 and output.startswith("Committed new configuration:\n") and "server.4=" in output
    code, output, complaint = shell("reconfig", "-v", "7", "-remove", "4")
    assert code == 1 and "version" in complaint.lower(), complaint
    code, output, _ = shell("reconfig", "-remove", "4")
    assert code == 0 and "server.4=" not in output


def test_reconfig_is_refused_unless_it_is_enabled(ensemble, kazoo):
    client = kazoo(ensemble.addresses)
    with pytest.raises(errors.ReconfigDisabledError):
        client.reconfig(joining=None, leaving="1", new_members=None)
    assert text(client).endswith("version=0")
