"""Ensembles with the server ids 0, 5 and 300, of Aviary alone and mixed with Apache ZooKeeper.

With --under-test apache, the first test shows how Apache ZooKeeper behaves.
"""
import kazoo.exceptions as errors
import pytest
from harness import places, trees
from harness.server import Server
from harness.waiting import eventually

pytestmark = pytest.mark.budget(120)

IDS = (0, 5, 300)
# The kinds of the servers 0, 5 and 300. Server 300 leads.
COMPOSITIONS = {"ours": ("ours",) * 3, "ours-leads": ("apache", "apache", "ours"), "ours-follows": ("ours", "ours", "apache")}
CONFIG = {"reconfigEnabled": "true", "standaloneEnabled": "false", "skipACL": "yes", "clientPort": None, "extendedTypesEnabled": "false"}


@pytest.fixture
def ensemble(request, tmp_path, started, under_test):
    """ensemble(composition): a serving ensemble as {id: server}, led by server 300."""
    def make(composition):
        ports = {number: [places.free_port() for _ in range(3)] for number in IDS}
        members = [f"server.{n}=127.0.0.1:{quorum}:{election}:participant;127.0.0.1:{client}" for n, (quorum, election, client) in ports.items()]
        servers = {}
        for number, kind in zip(IDS, COMPOSITIONS[composition], strict=True):
            kind = under_test if kind == "ours" else kind
            servers[number] = Server(kind, tmp_path / str(number), ports[number][2], CONFIG, identity=number, members=members)
            started.append(servers[number])
        servers[0].start()
        servers[300].start()
        eventually(lambda: servers[300].mode() == "leader", 40, "server 300 leading")
        servers[5].start()
        for server in servers.values():
            server.wait_serving()
        return servers
    return make


@pytest.mark.parametrize("composition", COMPOSITIONS)
def test_an_ensemble_works_with_id_0_and_an_id_above_255(ensemble, kazoo, composition):
    servers = ensemble(composition)
    for number, server in servers.items():
        session = server.session(timeout_ms=20000)
        assert session.id >> 56 & 0xff == number & 0xff, "a session id begins with the lowest byte of its server's id"
        assert trees.create(session, f"/by-{number}", flags=1) == f"/by-{number}"
        # The session continues at another server.
        session.abandon()
        other = servers[IDS[IDS.index(number) - 1]]
        last = session.xid
        session = other.session(session=(session.id, session.passwd), timeout_ms=20000)
        session.xid = last
        trees.sync(session)
        assert trees.get(session, f"/by-{number}")[1].ephemeralOwner == session.id
        session.close()
    client = kazoo(",".join(server.address for server in servers.values()))
    client.create("/kept", b"1")
    # After the leader is killed, server 5 has the higher id of the two remaining servers. Server 0 would still win with a newer
    # transaction, so the last one goes through server 5.
    trees.dump(servers[5])
    servers[300].kill()
    eventually(lambda: servers[5].mode() == "leader", 40, "server 5 leading")
    eventually(lambda: client.exists("/without-300") or client.create("/without-300", b"2"), 40, "a write")
    servers[300].start().wait_serving()
    assert {"/kept", "/without-300"} <= trees.dump(servers[300]).keys()
    data = client.get("/zookeeper/config")[0].decode()
    assert "server.0=" in data and "server.300=" in data


@pytest.mark.ours  # Apache ZooKeeper accepts such a server, and both servers may then create the same session ids
def test_a_server_that_could_create_the_session_ids_of_another_cannot_join(ensemble, kazoo):
    servers = ensemble("ours")
    client = kazoo(servers[0].address)
    with pytest.raises(errors.BadArgumentsError):
        client.reconfig(joining="server.256=127.0.0.1:1:2:observer;3", leaving=None, new_members=None)
    eventually(lambda: "server ids 0 and 256 differ by a multiple of 256" in servers[300].log, 20, "the reason in the leader's log")


@pytest.mark.ours  # Apache ZooKeeper 3.9 cannot read such a line
def test_members_may_have_a_port_for_tls(ensemble, kazoo):
    """A reconfig can add a member line of ZooKeeper 3.10. All servers have this line after a restart."""
    servers = ensemble("ours")
    client = kazoo(servers[0].address)
    line = next(line for line in servers[0].cfg.read_text().splitlines() + servers[0].members if line.startswith("server.5="))
    secure = places.free_port()
    data, _ = client.reconfig(joining=f"{line};127.0.0.1:{secure}", leaving=None, new_members=None)
    assert f"{line};127.0.0.1:{secure}\n" in data.decode()
    client.create("/after", b"")
    for server in servers.values():
        server.stop()
    for server in servers.values():
        server.start()
    for server in servers.values():
        server.wait_serving()
        assert f"{line};127.0.0.1:{secure}\n" in trees.get(server.session(), "/zookeeper/config")[0].decode()


def test_a_port_for_tls_is_refused_if_a_follower_cannot_read_it(ensemble, kazoo, under_test):
    """Apache ZooKeeper 3.9 ends when it receives such a member line, and ends again after each restart."""
    if under_test != "aviary":
        pytest.skip("Apache ZooKeeper 3.9 does not know such lines")
    servers = ensemble("ours-leads")
    client = kazoo(servers[0].address)
    line = next(line for line in servers[300].members if line.startswith("server.5="))
    with pytest.raises(errors.NewConfigNoQuorumError):
        client.reconfig(joining=f"{line};127.0.0.1:1", leaving=None, new_members=None)
    client.create("/goes-on", b"")
    eventually(lambda: all(server.mode() in ("leader", "follower") for server in servers.values()), what="the service of all servers")


def test_aviary_continues_if_an_apache_leader_accepts_conflicting_ids(ensemble, kazoo, under_test):
    """The ids 0 and 256 conflict, but Apache ZooKeeper accepts both. Aviary's servers warn, continue, and can start again."""
    if under_test != "aviary":
        pytest.skip("Apache ZooKeeper has nothing to say about it")
    servers = ensemble("ours-follows")
    client = kazoo(servers[0].address)
    client.reconfig(joining="server.256=127.0.0.1:1:2:observer;3", leaving=None, new_members=None)
    eventually(lambda: "server ids 0 and 256 differ by a multiple of 256" in servers[5].log, 20, "the warning of server 5")
    servers[5].stop()
    servers[5].start().wait_serving()
    assert b"server.256=" in trees.get(servers[5].session(), "/zookeeper/config")[0]
    client.create("/goes-on", b"")
