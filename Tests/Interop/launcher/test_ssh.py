"""`runtime: ssh`: the launcher's verbs with servers on several hosts. Each host is a network namespace with a real sshd."""
import json
import os
import re
import shutil
import signal
import subprocess

import pytest

from harness import admin, places
from harness.clock import wrong_clock
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(170)]


def rows(launcher, code=0):
    return {row["id"]: row for row in json.loads(launcher("status", "--json"))["servers"]}


def test_an_ensemble_on_several_hosts_can_be_started_changed_and_stopped(machines, launcher, kazoo, tmp_path):
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    up = json.loads(launcher("up", spec, "--detach", "--json"))
    os.write(2, f"\nssh: {up['milliseconds']} ms from aviary up to three hosts that are ready, the program put there first\n".encode())
    assert up["connect"] == ",".join(f"{machines.address(number)}:2181" for number in (1, 2, 3))
    # Each server runs on its own host, and only its own files are there.
    for number in (1, 2, 3):
        assert len(machines.processes_of(number)) == 1
        assert sorted(each.name for each in (machines.state(number) / "orders").iterdir()) == [str(number), "record"]
    client = kazoo(up["connect"])
    client.create("/kept", b"all the while")
    assert all(row["pid"] and row["residentBytes"] for row in rows(launcher).values())
    eventually(lambda: {row["mode"] for row in rows(launcher).values()} == {"leader", "follower"}, 30, "a leader and followers")
    assert "binding to port" in launcher("logs", "2")
    assert "3 of 3 running" in launcher("ls")
    admin.require_console(launcher, 3)

    launcher("kill", "2")
    eventually(lambda: rows(launcher)[2]["state"] == "dead", 30)
    launcher("start", "2")
    launcher("wait")
    launcher("pause", "3")
    eventually(lambda: rows(launcher)[3]["mode"] is None, 30)
    launcher("resume", "3")
    launcher("wait")
    launcher("restart", "1")
    launcher("wait")

    # The edited spec has one more host, and a new setting for all servers.
    write_spec(machines, spec, (1, 2, 3, 4), "tickTime: 700")
    launcher("apply", spec)
    assert len(machines.processes_of(4)) == 1
    assert "tickTime=700" in kazoo(f"{machines.address(2)}:2181").command(b"conf")
    # The spec without server 1: the launcher moves the files of this server to `removed` on its host.
    write_spec(machines, spec, (2, 3, 4), "tickTime: 700")
    launcher("apply", spec)
    assert machines.processes_of(1) == []
    assert [each.name.split("-")[0] for each in (machines.state(1) / "orders" / "removed").iterdir()] == ["1"]
    other = tmp_path / "aviary-next"
    other.write_bytes(open(places.aviary_binary(), "rb").read())
    other.chmod(0o755)
    report = json.loads(launcher("roll", "--binary", other, "--json"))
    assert report["sessionsLost"] == 0
    builds = [each for each in (machines.state(2) / "bin").iterdir()]
    assert len(builds) == 2
    [pid] = machines.processes_of(2)
    assert os.path.samefile(f"/proc/{pid}/exe", max(builds, key=lambda each: each.stat().st_mtime))
    assert kazoo(f"{machines.address(2)}:2181").get("/kept")[0] == b"all the while"

    launcher("down")
    assert [machines.processes_of(number) for number in (2, 3, 4)] == [[], [], []]
    launcher("up", "--detach")
    assert kazoo(f"{machines.address(4)}:2181").get("/kept")[0] == b"all the while"
    launcher("down", "--purge")
    assert not (machines.state(2) / "orders").exists()


def test_a_backup_brings_the_hosts_back_to_an_earlier_moment(machines, launcher, kazoo, tmp_path):
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    launcher("up", spec, "--detach")
    client, folder = kazoo(f"{machines.address(1)}:2181"), tmp_path / "backup"
    running = subprocess.Popen([places.aviary_binary(), "backup", folder, "--dir", tmp_path / "home"], text=True, stderr=subprocess.PIPE)
    try:
        def has(zxid):
            assert running.poll() is None, running.stderr.read()
            status = folder / "status.json"
            return status.exists() and int(json.loads(status.read_text())["zxid"], 16) >= zxid
        eventually(lambda: has(1), 40, "the beginning of the backup")
        good = client.create("/data", b"good", include_data=True)[1].czxid
        bad = client.set("/data", b"bad").mzxid
        eventually(lambda: has(bad), 20, "the writes in the backup")
        # The files on the hosts name the client.
        told = r"  session 0x\w+ from [\d.]+:\d+  data changed"
        eventually(lambda: re.search(told, launcher("history", "/data")), 20, "the address in the files of the servers")
        eventually(lambda: re.search(told, launcher("history", "/data", "--data", folder)), 20, "the address in the backup")
        running.send_signal(signal.SIGINT)
        assert running.wait(30) == 0
    finally:
        running.kill()
        running.wait()
    client.stop()
    launcher("down")
    launcher("restore", folder, "--to", hex(good))
    launcher("up", "--detach")
    for number in (1, 2, 3):
        assert kazoo(f"{machines.address(number)}:2181").get("/data")[0] == b"good"


def test_clients_continue_while_a_host_is_lost(machines, launcher, kazoo, tmp_path):
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    launcher("up", spec, "--detach")
    client = kazoo(f"{machines.address(1)}:2181,{machines.address(2)}:2181")
    client.create("/before", b"")
    machines.cut(3)
    try:
        eventually(lambda: client.create("/during", b"") is not None, 30, "a write without the lost host")

        def two_serve():
            state = rows(launcher)
            assert state[3]["state"] == "unreachable" and state[3]["mode"] is None, state
            return {state[number]["mode"] for number in (1, 2)} == {"leader", "follower"}
        eventually(two_serve, 40, "two serving hosts, and one that is unreachable")
        shown = launcher("stop", "3", code=69)
        assert machines.address(3) in shown
    finally:
        machines.mend(3)
    launcher("wait", "--timeout", "60")
    third = kazoo(f"{machines.address(3)}:2181")
    third.sync("/during")
    assert third.exists("/during")


def test_a_successor_gets_the_client_port_of_its_host(machines, launcher, kazoo, tmp_path) -> None:
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    launcher("up", spec, "--detach")
    launcher("replace", "1")
    assert rows(launcher)[4]["client"] == f"{machines.address(1)}:2181"
    kazoo(f"{machines.address(1)}:2181").create("/reached")
    assert "no changes" in launcher("plan", spec)


def test_a_dead_host_does_not_block_a_change(machines, launcher, kazoo, tmp_path):
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    launcher("up", spec, "--detach")
    machines.cut(3)
    try:
        launcher("apply", write_spec(machines, tmp_path / "spec.yaml", (1, 2, 4)))
        assert sorted(rows(launcher)) == [1, 2, 4]
        removed = os.listdir(tmp_path / "home" / "orders" / "removed")
        assert [name for name in removed if name.startswith("3-")], removed
        assert "no changes" in launcher("plan", spec)
        launcher("roll", "1")
    finally:
        machines.mend(3)


def test_an_ensemble_is_recovered_from_the_host_that_is_left(machines, launcher, kazoo, tmp_path):
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    launcher("up", spec, "--detach")
    kazoo(f"{machines.address(1)}:2181").create("/kept", b"all the while")
    launcher("wait", "--for", "synced")
    launcher("down")
    shutil.rmtree(machines.state(2) / "orders" / "2" / "data")
    machines.cut(3)
    try:
        shown = launcher("recover", code=1)
        assert "there is no data in" in shown and machines.address(3) in shown and "--lost 2,3 --plan" in shown, shown
        assert "serves again after" in launcher("recover", "--lost", "2,3", "--accept-loss")
        assert sorted(rows(launcher)) == [1, 4]
    finally:
        machines.mend(3)
    # A new server takes the place on the host that was unreachable.
    launcher("apply", write_spec(machines, spec, {1: 1, 4: 2, 5: 3}))
    assert [len(machines.processes_of(number)) for number in (1, 2, 3)] == [1, 1, 1]
    assert kazoo(f"{machines.address(3)}:2181").get("/kept")[0] == b"all the while"


def lose_the_majority(machines, launcher, kazoo, tmp_path):
    """Writes /kept to three servers, stops them, and removes the data of servers 2 and 3."""
    launcher("up", write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3)), "--detach")
    kazoo(f"{machines.address(1)}:2181").create("/kept", b"all the while")
    launcher("wait", "--for", "synced")
    launcher("down")
    for number in (2, 3):
        shutil.rmtree(machines.state(number) / "orders" / str(number) / "data")


def test_a_second_recovery_leaves_no_folder_on_a_host_that_gets_another_server(machines, launcher, kazoo, tmp_path):
    lose_the_majority(machines, launcher, kazoo, tmp_path)
    # Host 3 is to get server 5, which cannot get its data.
    (machines.state(3) / "orders/5/data/identity/full").mkdir(parents=True)
    launcher("recover", "--lost", "2,3", "--accept-loss", code=1)
    assert (machines.state(2) / "orders/4").exists()
    machines.cut(2)
    try:
        words = [places.aviary_binary(), "recover", "--lost", "2,3", "--accept-loss", "--dir", tmp_path / "home"]
        ran = subprocess.run(words, text=True, capture_output=True, timeout=120)
        assert ran.returncode == 0 and f"orders/4 on {machines.address(2)} stays, but is not used" in ran.stderr, ran.stderr
        assert sorted(rows(launcher)) == [1, 4]
    finally:
        machines.mend(2)
    assert [each.name for each in (machines.state(3) / "orders").glob("[0-9]")] == ["4"]
    assert kazoo(f"{machines.address(3)}:2181").get("/kept")[0] == b"all the while"


def test_a_second_recovery_puts_aside_the_folder_of_an_id_that_goes_to_another_host(machines, launcher, kazoo, tmp_path):
    lose_the_majority(machines, launcher, kazoo, tmp_path)
    # While host 2 is away, host 3 is to get server 4, which cannot get its data.
    (machines.state(3) / "orders/4/data/identity/full").mkdir(parents=True)
    machines.cut(2)
    try:
        launcher("recover", "--lost", "2,3", "--accept-loss", code=1)
    finally:
        machines.mend(2)
    launcher("recover", "--lost", "2,3", "--accept-loss")
    assert sorted(rows(launcher)) == [1, 4, 5]
    assert [[each.name for each in (machines.state(number) / "orders").glob("[0-9]")] for number in (2, 3)] == [["4"], ["5"]]
    assert len(list((machines.state(3) / "orders/removed").glob("4-*/data/identity/full"))) == 1
    assert kazoo(f"{machines.address(3)}:2181").get("/kept")[0] == b"all the while"


def test_an_ensemble_is_recovered_while_a_server_is_being_added(machines, launcher, kazoo, tmp_path):
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    launcher("up", spec, "--detach")
    kazoo(f"{machines.address(1)}:2181").create("/kept", b"all the while")
    launcher("wait", "--for", "synced")
    write_spec(machines, spec, (1, 2, 3, 4))
    words = [places.aviary_binary(), "apply", spec, "--dir", tmp_path / "home"]
    with subprocess.Popen([str(word) for word in words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as change:
        # The new server hangs before it is a member.
        [joiner] = eventually(lambda: machines.processes_of(4), 60, "the new server", every=0.005)
        subprocess.run(["kill", "-STOP", joiner], check=True)
        change.kill()
    for number in (1, 2, 3):
        subprocess.run(["kill", "-9", *machines.processes_of(number)], check=True)
    subprocess.run(["kill", "-9", joiner], check=True)
    for number in (2, 3):
        shutil.rmtree(machines.state(number) / "orders" / str(number) / "data")
    machines.cut(4)
    try:
        shown = launcher("recover", code=1)
        assert machines.address(4) in shown and "--lost 2,3,4 --plan" in shown, shown
        assert "serves again after" in launcher("recover", "--lost", "2,3,4", "--accept-loss")
        assert sorted(rows(launcher)) == [1, 5, 6]
        assert kazoo(f"{machines.address(2)}:2181").get("/kept")[0] == b"all the while"
    finally:
        machines.mend(4)


def test_an_edited_spec_cannot_move_the_folder_on_the_hosts(machines, launcher, tmp_path):
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    launcher("up", spec, "--detach")
    elsewhere = tmp_path / "elsewhere"
    spec.write_text(spec.read_text().replace("ssh: {", f"ssh: {{directory: {elsewhere}, "))
    assert "files cannot be moved while the servers run" in launcher("apply", spec, code=65)
    launcher("up", spec, "--detach")
    launcher("down")
    assert "Move" in launcher("up", spec, "--detach", code=65)
    assert not (elsewhere / "orders").exists()
    launcher("up", "--detach")


MACHINE = {"disk-slow", "server-sick", "disk-full"}  # findings about the test machine


def test_the_doctor_checks_every_host(machines, launcher, tmp_path):
    """The doctor checks files, ports and clocks on the hosts themselves."""
    def codes(code=0):
        shown = launcher("doctor", "--json", code=code) if code == 0 else launcher.failed("doctor", "--json")
        return {(each["code"], each["server"]): each for each in json.loads(shown)
                if each["code"] not in MACHINE | {"open-to-network"} and each["severity"] != "hint"}

    def failed(*words):
        ran = subprocess.run([places.aviary_binary(), *words, "--dir", str(tmp_path / "home")], text=True, capture_output=True, timeout=60)
        assert ran.returncode == 1, (ran.stdout, ran.stderr)
        return ran.stdout
    launcher.failed = failed
    ahead = wrong_clock(tmp_path, 30)
    machines.set_environment(2, ahead or {})
    try:
        launcher("up", write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3)), "--detach")
        launcher("wait")

        def only_the_clock():
            found = codes()
            assert set(found) == ({("clock-differs", 2)} if ahead else set()), found
            if ahead:
                finding = found["clock-differs", 2]
                # A slow answer makes the measured time less exact. Then the next one counts.
                assert f"the clock of {machines.address(2)} is 30.0 s ahead of" in finding["text"], finding
                assert finding["remedy"] == f"ssh {machines.address(2)} timedatectl set-ntp true"
            return True
        eventually(only_the_clock, 40, "the right clock")
        launcher("stop", "3")
        data = machines.state(3) / "orders" / "3" / "data"
        (data / "myid").unlink()
        identity = (data / "identity").read_text()
        (data / "identity").write_text(identity.replace("orders.", "letters."))
        squatter = subprocess.Popen(["ip", "netns", "exec", machines.all[3], "python3", "-c",
                                     "import socket, time; s = socket.create_server(('', 2181)); time.sleep(600)"])
        try:
            eventually(lambda: ("port-taken", 3) in codes(1), 30, "the taken port")
            assert {("myid-missing", 3), ("data-foreign", 3), ("server-down", 3)} <= set(codes(1))
        finally:
            squatter.kill()
            squatter.wait()
        (data / "identity").write_text(identity)
        launcher("start", "3")
        launcher("wait")
        eventually(lambda: set(codes()) <= {("clock-differs", 2)}, 30, "a healthy ensemble")
    finally:
        launcher("down")
        machines.set_environment(2, {})


def test_errors_name_the_host(machines, launcher, tmp_path):
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 9))
    message = launcher("up", spec, "--detach", code=1)
    assert "server 3" in message or "server 9" in message
    assert machines.address(9) in message
    # The launcher has still started the other servers.
    assert len(machines.processes_of(1)) == 1 and len(machines.processes_of(2)) == 1


def test_a_leader_without_followers_acknowledges_no_write(machines, launcher, kazoo, tmp_path):
    """A partition separates the leader from the two other servers. All clients must still see the same history."""
    spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    launcher("up", spec, "--detach")
    leader = eventually(lambda: next(number for number, row in rows(launcher).items() if row["mode"] == "leader"), 30, "a leader")
    others = [number for number in (1, 2, 3) if number != leader]
    alone = kazoo(f"{machines.address(leader)}:2181")
    alone.create("/before", b"")
    for number in others:
        machines.inside(leader, "iptables", "-A", "INPUT", "-s", machines.address(number), "-j", "DROP")
        machines.inside(leader, "iptables", "-A", "OUTPUT", "-d", machines.address(number), "-j", "DROP")
    try:
        # From now on the old leader must not acknowledge a write.
        lost = alone.create_async("/never", b"")
        majority = kazoo(",".join(f"{machines.address(number)}:2181" for number in others))
        eventually(lambda: majority.create("/during", b"") is not None, 30, "a write of the majority")
        eventually(lambda: rows(launcher)[leader]["mode"] is None, 30, "the end of service at the old leader")
        assert not lost.ready() or lost.exception is not None
    finally:
        machines.inside(leader, "iptables", "-F")
    launcher("wait", "--timeout", "60")
    alone = kazoo(f"{machines.address(leader)}:2181")
    alone.sync("/")
    assert alone.exists("/before") and alone.exists("/during")
    # If the old leader has kept the connection, it has sent the write again, to its successor.
    assert lost.wait(30)
    majority.sync("/")
    late = majority.exists("/never")
    assert late.czxid >> 32 > majority.exists("/before").czxid >> 32 if late else not lost.successful()


SYSTEMCTL = '''#!/usr/bin/env python3
"""Stands in for systemd's: it runs a unit's ExecStart, and keeps nothing alive."""
import os, re, shlex, signal, subprocess, sys
words = [word for word in sys.argv[1:] if not word.startswith("--")]
with open("/etc/systemd/system/calls", "a") as calls:
    calls.write(" ".join(sys.argv[1:]) + "\\n")
if words[0] in ("enable", "disable"):
    text = open("/etc/systemd/system/" + words[1]).read()
    [command] = re.findall("^ExecStart=(.*)$", text, re.M)
    [log] = re.findall("^StandardOutput=append:(.*)$", text, re.M)
    variables = dict(shlex.split(line)[0].split("=", 1) for line in re.findall("^Environment=(.*)$", text, re.M))
    if words[0] == "enable":
        out = open(log, "a")
        subprocess.Popen(shlex.split(command), env=dict(os.environ, **variables), stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                         start_new_session=True)
    else:
        try:
            os.kill(int(open(variables["AVIARY_PID_FILE"]).read()), signal.SIGTERM)
        except (OSError, ValueError):
            pass
'''


def test_systemd_can_run_the_servers_of_a_host(machines, launcher, kazoo, tmp_path):
    """The launcher installs systemd units on the hosts. The verifier of systemd must accept them. A fake `systemctl` runs them."""
    folder = tmp_path / "units"
    folder.mkdir()
    stand_in = tmp_path / "systemctl"
    stand_in.write_text(SYSTEMCTL)
    stand_in.chmod(0o755)
    real = shutil.which("systemctl")
    if not real:
        pytest.skip("there is no systemctl that the stand-in could stand in for")
    try:
        for number in (1, 2, 3):
            # Each host has its own mounts, so no other host sees these.
            machines.restart_with(number, "mount -t tmpfs none /run", "mkdir -p /run/sshd /run/systemd/system",
                                  f"mkdir -p {folder}/{number}", f"mount --bind {folder}/{number} /etc/systemd/system",
                                  f"mount --bind {stand_in} {real}")
        spec = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
        # These hosts share the users of this machine.
        spec.write_text(spec.read_text() + "serviceUser: false\n")
        up = json.loads(launcher("up", spec, "--detach", "--json"))
        kazoo(up["connect"]).create("/kept", b"under systemd")
        unit = folder / "2" / "aviary-orders-2.service"
        assert "enable --now --no-block aviary-orders-2.service" in (folder / "2" / "calls").read_text()
        # The verifier demands that the program exists. Outside the host, the program has another path.
        copy = tmp_path / unit.name
        copy.write_text(unit.read_text().replace("/var/lib/aviary", str(machines.state(2))))
        ran = subprocess.run(["systemd-analyze", "verify", str(copy)], text=True, capture_output=True)
        assert ran.returncode == 0 and not ran.stderr, ran.stderr
        assert "binding to port" in launcher("logs", "2")
        launcher("stop", "2")
        assert machines.processes_of(2) == []
        assert "disable --now --no-block aviary-orders-2.service" in (folder / "2" / "calls").read_text()
        launcher("start", "2")
        launcher("wait")
        launcher("roll")
        launcher("down", "--purge")
        assert [machines.processes_of(number) for number in (1, 2, 3)] == [[], [], []]
        assert not unit.exists()
    finally:
        for number in (1, 2, 3):
            machines.restart_with(number)
