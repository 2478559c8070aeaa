"""A cloned machine and a leftover volume stay out of an ensemble."""
import shutil

import pytest

from harness import places
from harness.hosts import Hosts, NoHosts
from harness.replicas import refuses_clients
from harness.server import Server
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(150)]
NUMBERED = {"aviary.foundingId": "true"}


@pytest.fixture
def machine(tmp_path, started):
    """machine(host, id, form) returns a server of three on one of four hosts. Its zoo.cfg does not depend on the host."""
    try:
        hosts = Hosts(tmp_path, 4)
    except NoHosts as error:
        pytest.skip(str(error))
    (tmp_path / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{hosts.address(each)} zk{each}\n" for each in (1, 2, 3)))
    (tmp_path / "data").mkdir()

    def make(host, identity, form):
        lines = {each: f"{f'zk{each}' if form == 'names' else hosts.address(each)}:2888:3888" for each in (1, 2, 3)}
        if form == "nat":
            # Others dial an address and ports that the server does not know, and its calls come from another address.
            lines = {each: f"{hosts.address(100 + each)}:12888:13888" for each in lines} | {identity: "0.0.0.0:2888:3888"}
            hosts.inside(host, "ip", "addr", "add", f"{hosts.address(100 + host)}/24", "dev", "eth0")
            for port in (2888, 3888):
                hosts.inside(host, *f"iptables -t nat -A PREROUTING -p tcp --dport 1{port} -j REDIRECT --to-ports {port}".split())
        config = {"aviary.ensemble": "red.1", "dataDir": tmp_path / "data", "quorumListenOnAllIPs": str(form == "names").lower()}
        server = Server("aviary", tmp_path / str(host), 2181, config, hosts.address(host), identity,
                        [f"server.{each}={line}" for each, line in lines.items()])
        server.prefix = ["ip", "netns", "exec", hosts.all[host], "env", "-u", "KUBERNETES_SERVICE_HOST", "unshare", "--mount", "sh", "-c",
                         f'mount --bind {tmp_path}/hosts /etc/hosts && mount --bind {server.data} {tmp_path}/data && exec "$0" "$@"']
        started.append(server)
        return server
    yield make
    hosts.close()


@pytest.mark.parametrize(("form", "cloned"), [("names", 3), ("addresses", 3), ("nat", 3), ("names", 2)])
def test_a_clone_stays_out_while_its_original_runs_and_restarts(machine, kazoo, form, cloned):
    servers = {each: machine(each, each, form).start() for each in (1, 2, 3)}
    for server in servers.values():
        server.wait_serving()
    kazoo(servers[1].address).create("/before")
    original, clone = servers[cloned], machine(4, cloned, form)
    original.stop()
    shutil.copytree(original.data, clone.data, dirs_exist_ok=True)
    original.start().wait_serving()

    def refusal(words):
        eventually(lambda: words in clone.log or "FOLLOWING" in clone.log, 40, "the verdict on the clone")
        assert "FOLLOWING" not in clone.log and "LEADING" not in clone.log and refuses_clients(clone)
        eventually(lambda: any(words in each.log for each in servers.values()), 20, "the warning of a member")
    clone.start()
    refusal("The caller is a copy")
    # Server 1 and the clone would be a majority.
    servers[2].stop()
    servers[3].stop()
    refusal(f"does not answer at the address of server.{cloned}")
    original.start().wait_serving()
    client = kazoo(original.address)
    client.create("/after")
    assert client.exists("/before") and refuses_clients(clone)


@pytest.mark.parametrize("observers", [(), (3,)], ids=["voter", "observer"])
def test_a_server_that_no_call_reaches(make_ensemble, observers):
    ensemble = make_ensemble(3, observers=observers)
    ensemble.start(1, 2).wait_ready()
    hidden = ensemble[3]
    hidden.members[2] = f"server.3=0.0.0.0:{places.free_port()}:{places.free_port()}" + (":observer" if observers else "")
    hidden.write_files()
    hidden.start()
    if not observers:
        eventually(lambda: "give the caller aviary.verifyPeers=false" in hidden.log, 30, "the advice")
        hidden.config["aviary.verifyPeers"] = "false"
        hidden.write_files()
        hidden.restart()
    ensemble.wait_ready()


def test_a_server_that_has_moved_joins_before_the_others_know_its_address(make_ensemble):
    ensemble = make_ensemble(3)
    ensemble.start(1, 2).wait_ready()
    ensemble[3].members[2] = f"server.3=127.0.0.1:{places.free_port()}:{places.free_port()}"
    ensemble[3].write_files()
    ensemble.start(3).wait_ready()


@pytest.mark.parametrize("earlier", [NUMBERED, {}], ids=["numbered", "unnumbered"])
def test_a_leftover_does_not_replace_the_data_of_a_new_ensemble(make_ensemble, kazoo, earlier):
    ensemble = make_ensemble(3, config=earlier)
    for name in ("/old", "/of-a-later-epoch"):
        ensemble.start().wait_ready()
        kazoo(ensemble[3].address).create(name)
        ensemble.stop()
    for server in ensemble:
        if server.identity != 3:
            shutil.rmtree(server.data)
        server.config.update(NUMBERED)
        server.write_files()
    ensemble.start(1, 2).wait_ready()
    kazoo(ensemble[1].address).create("/new")
    ensemble.stop()
    ensemble.start(3, 1)
    eventually(lambda: ensemble[3].mode() or all("different ensembles" in ensemble[each].log for each in (1, 3)), 30, "the warnings")
    ensemble[2].start().wait_serving()
    assert sorted(kazoo(ensemble[2].address).get_children("/")) == ["new", "zookeeper"] and refuses_clients(ensemble[3])
    ensemble[3].stop()
    shutil.rmtree(ensemble[3].data / "version-2")
    ensemble.start(3).wait_ready()
    assert kazoo(ensemble[3].address).exists("/new")


def test_a_numbered_ensemble_takes_in_apache_zookeeper_and_then_its_data(make_ensemble, kazoo):
    ensemble = make_ensemble(["apache", "aviary", "aviary"], config=NUMBERED)
    ensemble.start(2, 3).wait_ready()
    ensemble.start(1).wait_ready()
    kazoo(ensemble[1].address).create("/kept")
    ensemble[1].stop()
    ensemble[1].kind = "aviary"
    ensemble.start(1).wait_ready()
    (founding,) = {(server.data / "version-2" / "founding").read_text() for server in ensemble}
    assert founding.startswith("agreed ") and kazoo(ensemble[1].address).exists("/kept")
