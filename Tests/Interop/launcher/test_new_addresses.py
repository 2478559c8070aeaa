"""Servers move to other hosts, and hosts get other addresses."""
import json
import shutil

import pytest

from harness.closed import application
from harness.hosts import run
from harness.launcher import aviary  # noqa: F401  (a fixture)
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


def test_a_server_moves_after_an_election(machines, launcher, tmp_path):
    """The others repeat their last vote to the new server, with the members of that time."""
    spec = tmp_path / "orders.yaml"
    launcher("up", write_spec(machines, spec, (1, 2, 3)), "--detach")
    for host in (4, 2, 4):
        for words in (["leader", "move", 1], ["down"], ["up", "--detach"]):
            launcher(*words)
        launcher("apply", write_spec(machines, spec, {1: 1, 2: host, 3: 3}))
        assert "cannot listen" not in launcher("logs", 2)


def follow_advice(aviary, spec):  # noqa: F811
    for verb in ("apply", "up"):
        code, _, err = aviary(verb, spec)
        assert code == 1 and f"aviary up {spec} --new-addresses --detach" in err, err
    aviary.do("up", spec, "--new-addresses", "--detach")
    assert "no changes" in aviary.do("plan", spec)


@pytest.mark.parametrize("key", ["listen", "host"])
def test_a_stopped_ensemble_starts_at_a_new_address(key, machines, aviary, kazoo, tmp_path):  # noqa: F811
    spec, old, new = tmp_path / "orders.yaml", machines.address(201), machines.address(202)
    spec.write_text(json.dumps({"servers": [{"id": number, key: old} for number in (1, 2, 3)]}))
    run("ip", "address", "add", old, "dev", "lo")
    aviary.do("up", spec, "--detach")
    # The log then has a change of members, with the old addresses.
    aviary.do("replace", 3)
    aviary.do("cli", "create", "/kept", "1")
    spec.write_text(spec.read_text().replace(old, new))
    aviary.do("up", spec, "--new-addresses", code=65)
    run("ip", "address", "add", new, "dev", "lo")
    try:
        assert "serves clients" in aviary("up", spec, "--new-addresses")[2]
        aviary.do("down")
        run("ip", "address", "del", f"{old}/32", "dev", "lo")
        # Another address for clients concerns no disk and no vote, so `up` takes it by itself.
        follow_advice(aviary, spec) if key == "host" else aviary.do("up", spec, "--detach")
        aviary.do("roll")
        for address in aviary.addresses().split(","):
            client = kazoo(address)
            assert new in address and client.get("/kept")[0] == b"1" and old.encode() not in client.get("/zookeeper/config")[0]
    finally:
        run("ip", "address", "del", f"{new}/32", "dev", "lo")


@pytest.mark.parametrize("running", [False, True])
def test_a_laptop_gets_a_new_network(running, machines, aviary, kazoo):  # noqa: F811
    old = machines.address(201)
    run("ip", "address", "add", old, "dev", "lo")
    aviary.do("up", "--detach", "--listen", old)
    aviary.do("cli", "create", "/kept", "1")
    if not running:
        aviary.do("down")
    run("ip", "address", "del", f"{old}/32", "dev", "lo")
    for words in (["up", "--detach"], ["plan"], ["doctor"]):
        code, out, err = aviary(*words)
        assert code and f"{old}, which this machine no longer has" in out + err and "--listen 127.0.0.1" in out + err, out + err
    aviary.do("up", "--detach", "--listen", "0.0.0.0")
    aviary.do("scale", 5)
    client = kazoo(aviary.addresses())
    assert client.get("/kept")[0] == b"1" and old.encode() not in client.get("/zookeeper/config")[0]


def test_a_copy_is_refused_beside_its_original(machines, launcher, tmp_path):
    spec = tmp_path / "orders.yaml"
    launcher("up", write_spec(machines, spec, (1, 2, 3)), "--detach")
    launcher("down")
    shutil.copytree(machines.state(3) / "orders", machines.state(4) / "orders")
    words = "up", write_spec(machines, spec, {1: 1, 2: 2, 3: 4}), "--new-addresses", "--detach"
    assert "the copy may lack writes" in launcher(*words, code=1)
    shutil.rmtree(machines.state(3) / "orders")
    assert f"{machines.address(4)}:2181" in launcher(*words)


def test_hosts_boot_with_new_addresses(machines, launcher, aviary, kazoo, tmp_path):  # noqa: F811
    spec = write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3))
    spec.write_text(spec.read_text() + f"tls: auto\nbackup: {{folder: {tmp_path}/backup}}\n")
    aviary.do("up", spec, "--detach")
    options = application(aviary.do, tmp_path / "shop")
    aviary.do("cli", "create", "/kept", "1")
    eventually(lambda: aviary.status()["backup"]["completeMs"], 60, "a backup", every=0.5)
    for number in (1, 2, 3):
        old = machines.address(number)
        machines.readdress(number, 100 + number)
        machines.boot(number)
        spec.write_text(spec.read_text().replace(f"{old}}}", f"{machines.address(number)}}}"))
    follow_advice(aviary, spec)
    written = kazoo(aviary.addresses(), **options).set("/kept", b"2").mtime
    eventually(lambda: aviary.status()["backup"]["completeMs"] > written, 90, "the write in the backup", every=0.5)
    aviary.do("doctor")
