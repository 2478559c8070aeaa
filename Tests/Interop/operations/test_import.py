"""Tests of `aviary import`: it writes the spec of an existing ensemble. A plan from this spec has no changes."""
import json

import pytest

from harness import places
from harness.dynamic import DYNAMIC, Dynamic
from harness.launcher import Launcher
from harness.server import Server

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]


def imported(aviary, *sources):
    """Imports an ensemble into a spec file, and checks that a plan from this spec has no changes."""
    path = aviary.folder / "imported.yaml"
    code, _, err = aviary("import", *sources, "--out", path)
    assert code == 0, err
    out = aviary.do("plan", path)
    assert "no changes" in out, out
    return path.read_text()


def test_ensemble_of_the_launcher_can_be_imported(tmp_path):
    aviary = Launcher(tmp_path)
    try:
        aviary.do("up", "--detach")
        aviary.do("add", "--observer")
        servers = aviary.servers()
        text = imported(aviary, servers[1]["client"])
        assert "runtime: external" in text and text.count("- id: ") == 4 and "role: observer" in text
        folders = [aviary.folder / "home" / "local" / str(number) for number in servers]
        text = imported(aviary, *folders)
        assert "tickTime: 2000" in text and text.count("dataDir: ") == 4
        said = json.loads(aviary.do("import", servers[2]["client"], "--json"))
        assert [server["id"] for server in said["servers"]] == [1, 2, 3, 4]
    finally:
        aviary("down", "--purge")


@pytest.mark.parametrize("kind", ["apache", "aviary"])
def test_ensemble_without_reconfig_can_be_imported(tmp_path, make_ensemble, kind):
    """Each client port is only in the zoo.cfg of its server. The launcher uses sessions to find the server of each port."""
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble([kind] * 4, observers=(4,)).start().wait_ready()
    text = imported(aviary, *ensemble.addresses.split(","))
    for server in ensemble:
        assert f"client: {server.client_port}" in text
    assert "role: observer" in text
    imported(aviary, *[server.folder for server in ensemble])
    code, _, err = aviary("import", ensemble[1].address)
    assert code == 65 and "the client port of server" in err and "HOST:PORT,HOST:PORT" in err, err


def test_one_address_is_enough_if_all_servers_have_the_same_client_port(tmp_path, make_ensemble):
    hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
    ensemble = make_ensemble(3, hosts=hosts)
    port = ensemble[1].client_port
    for server, host in zip(ensemble, hosts):
        server.host, server.client_port = host, port
        server.config.update(clientPort=port, clientPortAddress=host)
        server.write_files()
    ensemble.start().wait_ready()
    text = imported(Launcher(tmp_path), ensemble[2].address)
    assert text.count(f"client: {port}") == 3, text


@pytest.mark.parametrize("kinds", [("apache",) * 3, ("apache", "aviary", "apache")], ids=["apache", "mixed"])
def test_ensemble_with_reconfig_can_be_imported(tmp_path, started, kinds):
    aviary = Launcher(tmp_path)
    ensemble = Dynamic(tmp_path, started, kinds, DYNAMIC)
    for number in ensemble.servers:
        ensemble[number].start()
    for server in ensemble.servers.values():
        server.wait_serving()
    text = imported(aviary, ensemble.addresses(2))
    assert text.count("- id: ") == 3
    # The servers have rewritten their configuration files by now.
    text = imported(aviary, *[server.folder for server in ensemble.servers.values()])
    assert "reconfigEnabled: true" in text


def test_import_explains_its_errors(tmp_path, make_server):
    aviary = Launcher(tmp_path)
    alone = make_server().start().wait_serving()
    code, _, err = aviary("import", alone.address)
    assert code == 1 and "is standalone" in err and "aviary import ZOO_CFG" in err
    code, out, err = aviary("import", alone.folder)
    assert code == 0 and "runtime: process" in out and "aviary up" in err
    code, _, err = aviary("import", f"127.0.0.1:{places.free_port()}")
    assert code == 69 and "no server answers" in err
    code, _, err = aviary("import", tmp_path / "nothing")
    assert code == 65 and "there is no file" in err
    assert aviary("import")[0] == 64
    assert aviary("import", alone.address, "--name", "no name")[0] == 64


def test_standalone_apache_server_can_become_an_aviary_ensemble(tmp_path, started, kazoo):
    """The launcher imports the zoo.cfg of an Apache server. Then Aviary serves the same data."""
    aviary = Launcher(tmp_path)
    port = places.free_port()
    alone = Server("apache", tmp_path / "alone", port, {})
    started.append(alone)
    alone.start().wait_serving()
    kazoo(alone.address).create("/kept", b"1")
    alone.stop()
    spec = tmp_path / "one.yaml"
    code, _, err = aviary("import", alone.folder, "--out", spec, "--name", "one")
    assert code == 0, err
    try:
        aviary.do("up", "--detach", spec)
        assert kazoo(alone.address).get("/kept")[0] == b"1"
        aviary.do("scale", 3)
        assert len(aviary.servers()) == 3 and "no changes" in aviary.do("plan")
    finally:
        aviary("down", "--purge", "--ensemble", "one")
