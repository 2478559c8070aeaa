"""One server pauses, or has a slow disk. `make bench BENCH=faults` has many more such faults, beside Apache ZooKeeper."""
import json
import os
import pathlib
import socket
import struct
import subprocess
import time

import pytest
from conformance import zkwire

from harness import places
from harness.busy import BusyClients
from harness.launcher import aviary  # noqa: F401  (a fixture)
from harness.waiting import Late, eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(180)]
DEFAULTS = {"aviary.leaderTimeoutMs": None}


@pytest.fixture
def slow_disk(tmp_path):
    """The environment of a process whose syncs take the milliseconds that the function sets."""
    library, control = tmp_path / "disk.so", tmp_path / "disk"
    subprocess.run(["cc", "-shared", "-fPIC", places.ROOT / "bench/faults/disk.c", "-o", library], check=True)
    control.write_bytes(bytes(24))

    def set_time(milliseconds: float) -> None:
        with open(control, "r+b") as file:
            file.write(struct.pack("d", milliseconds))
    yield {"LD_PRELOAD": str(library), "DISK": str(control)}, set_time
    set_time(0)


def test_a_paused_leader_keeps_its_busy_clients_and_its_tree(make_ensemble, aviary):  # noqa: F811
    ensemble = make_ensemble(3, config=DEFAULTS).start().wait_ready()
    with BusyClients([each.address for each in ensemble], each=1) as busy:
        leader, followers = ensemble.leader(), ensemble.followers()
        before = len(leader.log)
        leader.pause()
        eventually(lambda: any("Mode: leader" in each.word("srvr") for each in followers), 30, "another leader")
        time.sleep(1)
        leader.resume()
        assert busy.take_dropped() == []
    assert "Getting a snapshot" not in leader.log[before:]
    said = aviary("doctor", "-s", ",".join(each.address for each in ensemble))[1]
    assert "zk_health_incident" in leader.word("mntr") and "nothing is wrong" not in said, said


def test_a_winner_whose_quorum_port_is_taken_lets_another_server_lead(make_ensemble):
    ensemble = make_ensemble(3, config=DEFAULTS)
    with socket.create_server(("127.0.0.1", int(ensemble[3].members[2].split(":")[1]))):
        ensemble.start(3, 2)
        eventually(lambda: "Mode: leader" in ensemble[2].word("srvr"), 60, "another leader")


@pytest.mark.budget(400)
def test_a_slow_disk_is_named_and_the_leader_leaves_it(aviary, slow_disk):  # noqa: F811
    environment, set_time = slow_disk
    (aviary.folder / "local.yaml").write_text("servers: [{id: 1, priority: 1}, {id: 2}, {id: 3}]\n")
    aviary.do("up", aviary.folder / "local.yaml", "--detach")
    aviary.do("stop", 1)
    subprocess.run([places.aviary_binary(), "start", "1"], env=aviary.environment | environment, check=True)
    aviary.ready()
    aviary.do("leader", "move", 1)
    addresses = aviary.addresses()
    with BusyClients(addresses.split(",")[1:], each=1) as busy:
        set_time(2000)
        eventually(lambda: any("its disk" in each for each in aviary.servers()[1]["symptoms"]), 30, "the symptom")
        found = json.loads(aviary("doctor", "-s", addresses, "--json")[1])
        assert any(each["code"] == "server-sick" and each["server"] == 1 and "its disk" in each["text"] for each in found), found
        aviary.do("leader", "move", 2)
        assert aviary.leader() == 2 and busy.take_dropped() == []
        # The supervisor would give the leadership back after 30 s.
        set_time(150)
        eventually(lambda: aviary.mode(1) == "follower", 90, "the slow server")
        with pytest.raises(Late):
            eventually(lambda: aviary.mode(1) == "leader", 45, "a return of the leadership", every=2)
        set_time(0)
        eventually(lambda: aviary.mode(1) == "leader", 120, "the healed leader", every=2)
    assert "takes over without a reconfig" in (aviary.folder / "home/local/1/server.log").read_text()


def test_a_leader_whose_disk_hangs_leads_until_the_members_change(aviary, slow_disk):  # noqa: F811
    environment, set_time = slow_disk
    (aviary.folder / "local.yaml").write_text("servers: 5\n")
    aviary.do("up", aviary.folder / "local.yaml", "--detach")
    aviary.do("stop", 1)
    subprocess.run([places.aviary_binary(), "start", "1"], env=aviary.environment | environment, check=True)
    aviary.ready()
    aviary.do("leader", "move", 1)
    with BusyClients(aviary.addresses().split(",")[1:2], each=1) as busy:
        set_time(1e9)
        with pytest.raises(Late):
            eventually(lambda: aviary.mode(1) != "leader", 14, "another leader", every=2)
        aviary.do("remove", 1)
        assert busy.take_dropped() == []
    [log] = (aviary.folder / "home/local/removed").glob("**/server.log")
    assert "its disk hangs, and a change of members needs it" in log.read_text()


def test_a_leader_whose_disk_hangs_steps_down_before_its_memory_fills(aviary, slow_disk):  # noqa: F811
    environment, set_time = slow_disk
    aviary.do("up", "--detach")
    aviary.do("stop", 1)
    subprocess.run([places.aviary_binary(), "start", "1"], env=aviary.environment | environment, check=True)
    aviary.ready()
    aviary.do("leader", "move", 1)
    host, port = aviary.addresses().split(",")[1].split(":")
    session = zkwire.Session(host, int(port), io_timeout=60)
    set_time(1e9)

    def writes(size: int) -> bool:
        return session.call(zkwire.SET_DATA, zkwire.Out().string("/").buffer(bytes(size)).int(-1).bytes()).err == 0
    assert all(writes(1_000_000) for _ in range(5))
    eventually(lambda: writes(1) and "leader" in (aviary.mode(2), aviary.mode(3)), 60, "another leader", every=2)
    assert "the log of this server does not become durable" in (aviary.folder / "home/local/1/server.log").read_text()


def test_the_doctor_does_not_wait_for_a_disk_that_hangs(aviary, slow_disk):  # noqa: F811
    environment, set_time = slow_disk
    (aviary.folder / "one.yaml").write_text("servers: 1\n")
    aviary.do("up", aviary.folder / "one.yaml", "--detach")
    set_time(1e9)
    ran = subprocess.run([places.aviary_binary(), "doctor", "--json"], env=aviary.environment | environment, text=True, capture_output=True)
    assert "a sync has not ended after 1500 ms" in ran.stdout


def test_a_server_without_a_leader_says_why(make_ensemble, aviary):  # noqa: F811
    ensemble = make_ensemble(3, config={"4lw.commands.whitelist": "srvr"}).start(1)
    eventually(lambda: ensemble[1].word("srvr") == "This ZooKeeper instance is not currently serving requests\n", 30, "an answer")
    code, _, err = aviary("doctor", "-s", ensemble[1].address)
    assert code == 69 and "it looks for a leader, and has heard from no other voter" in " ".join(err.split()), err


def test_a_server_keeps_its_nice_value(make_server):
    server = make_server()
    server.prefix = ["nice", "-n", "3"]
    server.start().wait_serving()
    [thread] = [each for each in pathlib.Path(f"/proc/{server.process.pid}/task").iterdir() if (each / "comm").read_text() == "replica\n"]
    assert os.getpriority(os.PRIO_PROCESS, int(thread.name)) == min(19, os.nice(0) + 3)
