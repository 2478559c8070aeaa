"""Each data directory names its ensemble and server: servers refuse foreign, swapped, copied and removed directories."""
import re
import shutil
import subprocess
import time

import pytest

from harness import places
from harness.ensemble import Ensemble
from harness.launcher import Launcher
from harness.server import Server, java_command
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]


@pytest.fixture
def aviary(tmp_path):
    launcher = Launcher(tmp_path)
    launcher.local = tmp_path / "home" / "local"
    yield launcher
    launcher("down", "--purge", "--no-undo", "--ensemble", "local")


def refused(zoo_cfg):
    """The error output of a server that refuses its directory and ends at once."""
    ran = subprocess.run([places.aviary_binary(), "server", str(zoo_cfg)], text=True, capture_output=True, timeout=20)
    assert ran.returncode == 3, (ran.returncode, ran.stderr)
    return ran.stderr


def facts(directory):
    """The lines of an identity file."""
    lines = (directory / "identity").read_text().splitlines()
    return dict(line.split(" ", 1) for line in lines if not line.startswith("#"))


def test_servers_refuse_swapped_directories(aviary, kazoo):
    aviary.do("up", "--detach")
    one, two = aviary.local / "1", aviary.local / "2"
    ensemble = facts(one / "data")["ensemble"]
    assert re.fullmatch(r"local\.[0-9a-f]{16}", ensemble) and facts(two / "data") == {
        "ensemble": ensemble, "server": "2", "directory": str(two / "data")}
    kazoo(aviary.addresses()).create("/kept", b"1")
    aviary.do("stop", 1, 2)

    def swap():
        (one / "data").rename(one / "other")
        (two / "data").rename(one / "data")
        (one / "other").rename(two / "data")
    swap()
    # The launcher writes `myid` again, but the identity files still show the swap.

    def refusal():
        """The launcher looks for half a second whether the servers end. On a slow machine they may end later."""
        code, _, err = aviary("start", 1, 2)
        assert code == 1 and "data of server 2" in err and "give each server its own directory back" in err, err
        return True
    eventually(refusal, 20)
    swap()
    aviary.do("start", 1, 2)
    aviary.do("wait", "--for", "synced")
    assert kazoo(aviary.addresses()).exists("/kept")


def test_a_server_refuses_a_copy_while_the_original_exists(aviary):
    aviary.do("up", "--detach")
    aviary.do("stop", 1)
    folder = aviary.local / "1"
    shutil.copytree(folder / "data", aviary.folder / "copy")
    text = (folder / "zoo.cfg").read_text().replace(f"dataDir={folder}/data", f"dataDir={aviary.folder}/copy")
    (aviary.folder / "zoo.cfg").write_text(text)
    said = refused(aviary.folder / "zoo.cfg")
    assert "is a copy of" in said and f"start the server from {folder}/data" in said
    # The server accepts a directory that was moved.
    shutil.rmtree(aviary.folder / "copy")
    (folder / "data").rename(aviary.folder / "copy")
    (folder / "data").symlink_to(aviary.folder / "copy")
    aviary.do("start", 1)
    aviary.do("wait", "--for", "ready")


def test_a_server_refuses_the_data_of_another_ensemble(aviary):
    def spec(directory):
        path = aviary.folder / "spec.yaml"
        path.write_text(f"version: 1\nensemble: local\nservers:\n  - id: 1\n    dataDir: {directory}\n")
        return path
    data = aviary.folder / "data"
    aviary.do("up", "--detach", spec(data))
    before = facts(data)["ensemble"]
    aviary.do("down")
    shutil.copytree(data, aviary.folder / "kept")
    aviary.do("down", "--purge", "--no-undo")
    assert not list(data.iterdir()), "`down --purge` also deletes data outside the home folder"
    shutil.rmtree(data)
    (aviary.folder / "kept").rename(data)
    # The new ensemble has the same name, but it is a different one.
    code, _, err = aviary("up", "--detach", spec(data))
    assert code != 0 and f"data of the ensemble {before}" in err and f"mv {data} {data}.old" in err, err
    shutil.rmtree(data)
    aviary.do("up", "--detach", spec(data))
    assert facts(data)["ensemble"] != before


def test_a_removed_server_does_not_start_again(aviary):
    aviary.do("up", "--detach", "-n", 4)
    aviary.do("stop", 4)
    aviary.do("remove", 4)
    (folder,) = (aviary.local / "removed").iterdir()
    assert folder.name.startswith("4-")
    # The member list in its folder still contains the server. Only its data directory shows that it was removed.
    text = (folder / "zoo.cfg").read_text().replace(str(aviary.local / "4"), str(folder))
    (folder / "zoo.cfg").write_text(text)
    said = refused(folder / "zoo.cfg")
    assert "was removed from its ensemble" in said and "aviary add" in said


def test_servers_with_empty_disks_do_not_begin_a_new_history(aviary, kazoo):
    """Two of three servers return with empty disks. They must not begin a new history, which would lack the writes of server 3."""
    aviary.do("up", "--detach")
    kazoo(aviary.addresses()).create("/kept", b"1")
    aviary.do("stop", 1, 2, 3)
    shutil.rmtree(aviary.local / "1" / "data")
    shutil.rmtree(aviary.local / "2")
    aviary.do("start", 1, 2, code=69)
    eventually(lambda: "This server has no data" in (aviary.local / "1" / "server.log").read_text(), 20, "the log line about the empty disk")
    time.sleep(4)  # New servers would begin a history after two seconds.
    assert all(server["mode"] is None for server in aviary.servers().values())
    # `up` starts all servers, but it must not allow the empty ones to vote or to begin a history either.
    aviary.do("stop", 1, 2)
    code, _, err = aviary("up", "--detach", "--timeout", 3)
    assert code == 69, err
    assert all(server["mode"] is None for server in aviary.servers().values())


def test_a_server_with_an_empty_disk_gets_the_data_from_the_others(aviary, kazoo):
    aviary.do("up", "--detach")
    kazoo(aviary.addresses()).create("/kept", b"1")
    aviary.do("stop", 1)
    shutil.rmtree(aviary.local / "1")
    aviary.do("start", 1)
    aviary.do("wait", "--for", "synced")
    assert kazoo(aviary.servers()[1]["client"]).exists("/kept")
    assert facts(aviary.local / "1" / "data")["server"] == "1"


def test_a_data_directory_can_go_to_apache_zookeeper_and_back(aviary, kazoo, started):
    aviary.do("up", "--detach")
    folder, address = aviary.local / "2", aviary.servers()[2]["client"]
    aviary.do("secret", "off")
    aviary.do("stop", 2)
    port = int(address.rsplit(":", 1)[1])
    theirs = Server("apache", aviary.folder / "apache", port, {}, identity=2)
    theirs.cfg = folder / "zoo.cfg"
    started.append(theirs)
    theirs.start().wait_serving()
    kazoo(address).create("/by-apache", b"1")
    theirs.stop()
    aviary.do("start", 2)
    aviary.do("wait", "--for", "synced")
    assert kazoo(aviary.servers()[2]["client"]).exists("/by-apache")
    assert "no changes" in aviary.do("plan")


def test_aviary_takes_over_a_data_directory_of_apache_zookeeper(make_ensemble, kazoo):
    ensemble = make_ensemble(["apache"] * 3).start().wait_ready()
    kazoo(ensemble.addresses).create("/kept", b"1")
    ensemble.stop()
    assert not (ensemble[1].data / "identity").exists()
    for server in ensemble:
        server.kind = "aviary"
    ensemble.start().wait_ready()
    assert kazoo(ensemble[1].address).exists("/kept")
    assert facts(ensemble[1].data) == {"server": "1", "directory": str(ensemble[1].data)}
    ensemble[1].stop()
    (ensemble[1].data / "myid").write_text("2\n")
    assert "myid says 2" in refused(ensemble[1].cfg)


@pytest.mark.parametrize("leader", [2, 3], ids=["ours-leads", "apache-leads"])
def test_a_mixed_ensemble_can_have_an_ensemble_name(make_ensemble, kazoo, leader):
    ensemble = make_ensemble(["aviary", "aviary", "apache", "apache"], config={"aviary.ensemble": "red.1"}, observers=(4,))
    ensemble.start_led_by(leader)
    kazoo(ensemble.addresses).create("/named", b"1")
    for server in ensemble:
        reader = kazoo(server.address)
        reader.sync("/named")
        assert reader.exists("/named")
    ensemble[leader].kill()
    ensemble.wait_ready()
    kazoo(ensemble.addresses).create("/another", b"2")


def test_a_server_of_another_ensemble_cannot_join_or_lead(tmp_path, make_ensemble, kazoo, started):
    """The foreign server has a later epoch and the highest id. Without ensemble names it would lead and replace all data."""
    ours = make_ensemble(3, config={"aviary.ensemble": "red.1"})
    ours.start_led_by(2)
    kazoo(ours.addresses).create("/ours", b"1")
    ours[3].stop()
    foreign = Server("aviary", tmp_path / "foreign", ours[3].client_port, {"aviary.ensemble": "blue.1"}, identity=3,
                     members=ours.members)
    started.append(foreign)
    # The foreign data has a later epoch.
    for name in ("currentEpoch", "acceptedEpoch"):
        (foreign.data / "version-2").mkdir(exist_ok=True)
        (foreign.data / "version-2" / name).write_text("9")
    foreign.start()
    eventually(lambda: "belongs to the ensemble red.1" in foreign.log, 20, "the refusal by the foreign server")
    ours[1].stop()
    ours[1].start()
    eventually(lambda: "belongs to the ensemble blue.1" in ours[1].log, 20, "the refusal by our server")
    ours[1].wait_serving()
    kazoo(f"{ours[1].address},{ours[2].address}").create("/still-ours", b"2")
    assert foreign.mode() is None and foreign.alive
    eventually(lambda: ours[1].mode() and ours[2].mode(), 20, "service by our two servers")
