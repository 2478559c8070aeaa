"""The record lives on the hosts and in the backup, and the launcher's folder is a cache."""
import json
import os
import re
import shutil
import signal
import subprocess
import time
import urllib.request

import pytest

from harness.clock import wrong_clock
from harness.closed import application, require_closed, serves
from harness.launcher import Launcher, steps_until
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


@pytest.fixture
def two(tmp_path):
    """Two machines of operators."""
    both = Launcher(tmp_path / "first"), Launcher(tmp_path / "second")
    yield both
    for each in both:
        each.switch_off()


@pytest.fixture
def start(machines, launcher, two, tmp_path):
    """start(more keys) starts three hosts from the first machine, and returns the spec and the saved key."""
    def run(more=""):
        spec = write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3))
        spec.write_text(spec.read_text() + more)
        code, _, err = two[0]("up", spec, "--detach")
        assert code == 0 and f"Save {folder(two[0])}/recovery-key" in err, err
        return spec, shutil.copy(folder(two[0]) / "recovery-key", tmp_path / "key")
    return run


def folder(aviary):
    return aviary.folder / "home" / "orders"


def refusal(aviary, *words, code=1):
    ended, out, err = aviary(*words)
    assert ended == code, out + err
    return err


def codes(aviary):
    return {each["code"] for each in json.loads(aviary("doctor", "--json")[1])}


def forget_record(machines, aviary):
    """Leaves the files that the last release writes."""
    for name in ("recovery-key", "record.json", "state.json"):
        (folder(aviary) / name).unlink()
    for number in (1, 2, 3):
        shutil.rmtree(machines.state(number) / "orders/record")


def test_a_new_recovery_key_reaches_the_hosts(start, two, tmp_path):
    (first, second), (spec, old) = two, start()
    second.do("attach", spec, "--key", old)
    first.do("secret", "rotate", "recovery-key")
    assert "--key" in second("apply")[2]
    assert "does not open" in Launcher(tmp_path / "third")("attach", spec, "--key", old)[2]
    second.do("attach", spec, "--key", folder(first) / "recovery-key")
    second.do("secret", "rotate", "servers")
    assert json.loads(first.do("secret", "--json"))["required"]


@pytest.mark.parametrize("kind", ["folder", "command"])
def test_the_backup_and_the_key_bring_everything_back(kind, two, kazoo, tmp_path):
    (first, second), spec, backup = two, tmp_path / "orders.yaml", tmp_path / "backup"
    backup.mkdir()
    spec.write_text(f"servers: 3\ntls: auto\nbackup: {{{kind}: {'tar -x -b 1 -C' * (kind == 'command')} {backup}}}\n")
    first.do("up", spec, "--detach")
    options, addresses = application(first.do, tmp_path / "shop"), first.addresses()
    key = tmp_path / "key"
    key.write_text("The key of orders:\r\n  " + (folder(first) / "recovery-key").read_text(), "utf-16")
    eventually(lambda: first("restore", backup, "--plan")[0] == 0, 60, "a backup", every=0.5)
    zxid = kazoo(addresses, **options).create("/kept", b"1", include_data=True)[1].czxid
    eventually(lambda: first("restore", backup, "--plan", "--to", hex(zxid))[0] == 0, 60, "the write in the backup", every=0.5)
    first.do("down", "--purge")
    assert f"aviary down && aviary restore {backup} && aviary up --detach" in refusal(second, "attach", backup, "--key", key, code=0)
    for words in (["down"], ["restore", backup], ["up", "--detach"]):
        second.do(*words)
    assert kazoo(addresses, **options).get("/kept")[0] == b"1"
    assert [each["name"] for each in json.loads(second.do("tls", "--json"))["applications"]] == ["shop"]


def test_a_new_machine_attaches_from_one_host(start, machines, two, tmp_path):
    (first, second), (spec, key) = two, start("tls: auto\n")
    options, pids = application(first.do, tmp_path / "shop"), machines.processes_of(1)
    first.switch_off()
    password = (folder(first) / "operator").read_text().strip().partition(":")[2]
    record = machines.state(2) / "orders/record/record.json"
    assert password not in record.read_text() and "PRIVATE" not in record.read_text() and record.stat().st_mode & 0o077 == 0
    assert f"aviary attach {spec} --key FILE" in refusal(second, "up", spec, "--detach")
    wrong = tmp_path / "wrong"
    wrong.write_text("aviary-key-1:" + "A" * 43 + "=")
    assert "does not open" in refusal(second, "attach", spec, "--key", wrong, code=65)
    assert not folder(second).exists()
    # This stands for ~/.ssh/config.
    ssh = tmp_path / "ssh"
    ssh.write_text(f'#!/bin/sh\nexec {shutil.which("ssh")} -i {machines.key} -o {" -o ".join(machines.login["options"])} "$@"\n')
    ssh.chmod(0o755)
    second.environment["PATH"] = f"{tmp_path}:{os.environ['PATH']}"
    second.do("attach", f"root@{machines.address(2)}", "--key", key)
    assert "certificate-due" not in codes(second)
    second.do("replace", 3)
    assert machines.processes_of(1) == pids
    require_closed(second.addresses(), options)
    assert set(first.servers()) == {1, 2, 4}
    assert str(machines.key) in first.do("spec") and str(machines.key) not in second.do("spec")


@pytest.mark.parametrize("has_record", [True, False])
def test_an_old_copy_brings_no_retired_ca_back(has_record, start, machines, two, tmp_path):
    (first, second), (spec, _) = two, start("tls: auto\nsupervise: false\n")
    old = application(first.do, tmp_path / "old")
    if not has_record:
        forget_record(machines, first)
    first.copy_to(second)
    first.do("tls", "replace-ca")
    new = application(first.do, tmp_path / "new")
    assert "without it: old." in refusal(first, "tls", "replace-ca", "--finish", "--if-all-renewed")
    first.do("tls", "replace-ca", "--finish")
    if not has_record:
        assert "this folder is older" in refusal(second, "up", spec, "--detach", code=65)
        assert "recovery-key" in refusal(first, "apply", spec, code=0)
        assert codes(second) == {"folder-outdated"}
        second.do("attach", spec, "--key", folder(first) / "recovery-key")
    second.do("up", spec, "--detach")
    second.do("tls", "renew")
    for address in second.addresses().split(","):
        assert serves(address, new) and not serves(address, old | {"ca": new["ca"]})


def test_without_the_key_a_machine_adopts_identity_and_members(start, machines, two, kazoo, tmp_path):
    (first, second), (spec, _) = two, start("tls: auto\n")
    first.do("replace", 3)
    first.do("cli", "create", "/kept", "1")
    assert "that machine has the file recovery-key" in refusal(second, "attach", spec, "--without-key")
    first.switch_off()
    eventually(lambda: f"{{id: 4, host: {machines.address(3)}}}" in refusal(second, "attach", spec, "--without-key", code=65), 20)
    spec.write_text(spec.read_text().replace("id: 3", "id: 4"))
    for words in (["attach", spec, "--without-key"], ["tls", "replace-ca"], ["apply"], ["replace", 1]):
        second.do(*words)
    assert (folder(first) / "identity").read_text() == (folder(second) / "identity").read_text() and set(second.servers()) == {2, 4, 5}
    assert kazoo(second.addresses(), **application(second.do, tmp_path / "shop")).get("/kept")[0] == b"1"
    assert "does not have its recovery key" in refusal(first, "roll", code=65)


def test_one_change_at_a_time_also_if_a_machine_sleeps(start, two):
    (first, second), (spec, key) = two, start()
    second.do("attach", spec, "--key", key)
    roll = first.begin("roll")
    steps_until(roll, 2)
    roll.send_signal(signal.SIGSTOP)
    try:
        assert f"(process {roll.pid}) is busy with a change of orders" in refusal(second, "replace", 1)
        eventually(lambda: second("apply")[0] == 0, 120, "the end of the lock")
    finally:
        roll.send_signal(signal.SIGCONT)
    assert "has lost its lock" in roll.communicate(timeout=60)[1] and roll.returncode == 1
    assert first.ready() and "change-interrupted" not in codes(first)


def test_a_second_supervisor_stands_by_and_takes_over(start, machines, two):
    (first, second), (spec, key) = two, start("supervise: true\n")
    second.do("attach", spec, "--key", key)
    active = first.status()["supervisor"]["pid"]
    eventually(lambda: f"process {active}" in second.status()["supervisor"]["elsewhere"], 20)
    second.do("apply", spec)
    assert second.status()["supervisor"]["pid"] is None and "supervisor-stopped" not in codes(second)
    second.do("supervise", "--detach")
    eventually(lambda: "stands by" in (folder(second) / "supervisor.log").read_text(), 20)
    first.do("stop", 3)
    first.switch_off()
    machines.restart_with(1)
    eventually(lambda: machines.processes_of(1), 60, "a restart by the second supervisor")
    assert not machines.processes_of(3) and second.status()["supervisor"]["elsewhere"] is None


def test_a_replaced_host_that_returns_loses_its_server(start, machines, two):
    first, (spec, _) = two[0], start()
    machines.crash(1)
    try:
        first.do("apply", write_spec(machines, spec, (2, 3, 4)))
    finally:
        machines.boot(1)
    assert machines.processes_of(1) and "server-left-over" in codes(first)
    assert "Nothing was changed" in refusal(first, "apply", write_spec(machines, spec, {1: 1, 2: 2, 3: 3, 4: 5, 5: 6}))
    first.do("supervise", "--detach")
    eventually(lambda: not machines.processes_of(1) and "server-left-over" not in codes(first), 30, "the clean-up")
    assert list(machines.state(1).glob("orders/removed/1-*/data/version-2/*"))


def test_the_folder_of_a_purged_ensemble_leaves_its_successor_alone(start, two):
    (first, second), (spec, key) = two, start("supervise: true\n")
    second.do("attach", spec, "--key", key)
    second.do("down", "--purge")
    eventually(lambda: "no host has files" in (folder(first) / "supervisor.log").read_text(), 30)
    second.do("up", spec, "--detach")
    assert "does not have its recovery key" in refusal(first, "down", code=65)
    second.do("restart", 1)


def test_apply_takes_a_new_login_when_the_old_one_is_gone(start, machines, two, tmp_path):
    first, (spec, _) = two[0], start()
    moved = machines.key.rename(tmp_path / "new-login")
    try:
        spec.write_text(spec.read_text().replace(str(machines.key), str(moved)).replace("tickTime: 500", "tickTime: 600"))
        first.do("apply", spec)
        assert first.ready()
    finally:
        moved.rename(machines.key)


def test_a_wrong_clock_issues_no_certificate(start, machines, two, tmp_path):
    first, _ = two[0], start("tls: auto\nsupervise: false\n")
    before = (machines.state(1) / "orders/1/tls/server.pem").read_text()
    for seconds, word in ((7200, "replace-ca"), (-400 * 86400, "renew")):
        first.environment |= wrong_clock(tmp_path, seconds)
        assert "Correct the clock" in refusal(first, "tls", word)
    assert (machines.state(1) / "orders/1/tls/server.pem").read_text() == before


def test_a_ca_from_the_future_is_named_and_replaced(two, tmp_path):
    aviary, spec, early = two[0], tmp_path / "orders.yaml", Launcher(two[0].folder)
    spec.write_text("servers: 1\ntls: auto\nsupervise: false\n")
    early.environment |= wrong_clock(tmp_path, 8 * 3600)
    early.do("up", spec, "--detach")
    early.do("down")
    aviary("up", "--detach", "--timeout", 1)
    assert "clock-wrong" in codes(aviary)
    assert "aviary tls replace-ca && aviary tls replace-ca --finish" in refusal(aviary, "tls", "renew")
    aviary.do("tls", "replace-ca")
    aviary.do("tls", "replace-ca", "--finish")
    require_closed(aviary.addresses(), application(aviary.do, tmp_path / "shop"))


def test_the_doctor_warns_of_an_applications_certificate(two, tmp_path):
    aviary = two[0]
    aviary.do("up", "-n", 1, "--secure", "--detach")
    application(aviary.do, tmp_path / "shop")
    application(aviary.do, tmp_path / "brief", "--lifetime", "1s")
    eventually(lambda: "the certificate of brief expire" in aviary.do("doctor"), 20)
    aviary.do("tls", "client", "brief", "--forget")
    assert "application-certificate-ending" not in codes(aviary)


def test_a_renamed_home_starts(two):
    first, second = two
    first.do("up", "--detach")
    first.do("cli", "create", "/kept", "1")
    first.do("down")
    first.folder.rename(second.folder)
    second.do("up", "--detach")
    assert second.do("cli", "get", "/kept") == "1\n"


def test_growing_after_a_replacement_gives_no_id_twice(two, tmp_path):
    aviary, spec = two[0], tmp_path / "orders.yaml"
    spec.write_text("servers: [{id: 1}, {id: 2}, {id: 3}]\n")
    aviary.do("up", spec, "--detach")
    aviary.do("replace", 1)
    spec.write_text("servers: [{id: 1}, {id: 2}, {id: 3}, {id: 4}, {id: 5}]\n")
    assert "change the id 4 in the spec to 6" in refusal(aviary, "apply", spec, code=65)
    spec.write_text(spec.read_text().replace("id: 4", "id: 6"))
    aviary.do("apply", spec)
    assert [each["id"] for each in aviary.ready()["servers"]] == [2, 3, 4, 5, 6]
    assert "no changes" in aviary.do("plan", spec)


def test_a_record_that_cannot_be_saved_is_named(start, machines, two, tmp_path):
    first, _ = two[0], start(f"backup: {{folder: {tmp_path}/backup}}\n")
    on_host, in_backup = machines.state(2) / "orders/record/record.json", tmp_path / "backup/record.json"
    eventually(in_backup.exists, 60, "the record in the backup")
    on_host.unlink()
    on_host.mkdir()
    assert refusal(first, "restart", 3, code=0).count(f"{machines.address(2)}:/var/lib/aviary/orders/record/record.json") == 1
    assert "record-behind" in codes(first)
    on_host.rmdir()
    assert "record-behind" not in codes(first) and on_host.is_file()
    (tmp_path / "link").symlink_to(tmp_path)
    (tmp_path / "link").rename(in_backup)
    eventually(lambda: "record-behind" in codes(first), 30, "the finding for the backup")
    in_backup.unlink()
    eventually(lambda: "record-behind" not in codes(first) and in_backup.is_file(), 30, "the record in the backup")


def test_the_advice_works_if_the_record_has_missed_a_ca(start, machines, two, tmp_path):
    (first, second), (spec, _) = two, start("tls: auto\nsupervise: false\n")
    first.copy_to(second)
    first.do("tls", "replace-ca")
    first.do("tls", "replace-ca", "--finish")
    for number in (1, 2, 3):
        shutil.copy(folder(second) / "record.json", machines.state(number) / "orders/record")
    assert f"aviary attach {spec} --without-key" in refusal(second, "tls", "renew", code=65)
    for words in (["attach", spec, "--without-key"], ["tls", "replace-ca"], ["apply"]):
        second.do(*words)
    require_closed(second.addresses(), application(second.do, tmp_path / "shop"))


def test_metrics_show_the_supervisor_and_keep_their_port(start, machines, two):
    first, (spec, _) = two[0], start(f"repair: {{spares: [{{host: {machines.address(4)}}}]}}\n")

    def metric(name):
        page = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{machines.address(1)}:7000/metrics", timeout=10)
        return [float(each) for each in re.findall(rf"^supervisor_{name} (.*)", page.read().decode(), re.MULTILINE)]
    spec.write_text(spec.read_text().replace(", host:", ", ports: {metrics: 7000}, host:"))
    first.do("apply", spec)
    first.do("replace", 1)
    eventually(lambda: metric("repairs_stopped") == [0], 60)
    (folder(first) / "repairs.json").write_text('{"attempts": [], "failure": "no room"}\n')
    eventually(lambda: metric("repairs_stopped") == [1], 60)
    first.switch_off()
    eventually(lambda: metric("heartbeat_age_seconds")[0] > 13, 60, every=1)
    assert "spares-used-up" not in codes(first)
    spec.write_text(spec.read_text().replace(f"{machines.address(3)}}}", f"{machines.address(4)}}}") + "supervise: false\n")
    first.do("apply", spec)
    assert "spares-used-up" in codes(first)
    eventually(lambda: not metric("heartbeat_age_seconds"), 60)


def test_undoing_a_restore_names_a_host_that_does_not_answer(start, machines, two):
    """That host can have later writes than the others."""
    first, _ = two[0], start()
    first.do("cli", "create", "/kept", "1")
    first.do("down")
    former = re.search(r"before-restore-\d+", first.do("restore", machines.state(1) / "orders/1/data"))[0]
    machines.crash(3)
    try:
        assert "server 3 is left out" in refusal(first, "restore", former, "--plan", code=0)
    finally:
        machines.start(3)


def test_after_the_loss_of_all_hosts_no_frozen_backup_is_restored(start, machines, two, tmp_path):
    (first, second), backup = two, tmp_path / "backup"
    disks = [each.own_disk(backup) for each in two]
    spec, key = start(f"backup: {backup}\n")
    eventually((disks[0] / "site.json").exists, 60, "the first backup")
    second.do("attach", spec, "--key", key)
    second.do("supervise", "--detach")
    first.switch_off()
    first.copy_to(asleep := Launcher(tmp_path / "asleep"))
    second.do("cli", "create", "/later", "1")
    written = time.time()
    eventually(lambda: time.time() - first.status()["backup"]["behindMs"] / 1000 > written + 2, 90, "the second backup", every=0.5)
    assert f"The backup in {backup} on {os.uname().nodename} is" in first.do("status") and "backup-stopped" not in codes(first)
    second.switch_off()
    eventually(lambda: "backup-stopped" in codes(first), 60, "the finding about the other machine", every=1)
    first.do("down")
    for number in (1, 2, 3):
        shutil.rmtree(machines.state(number) / "orders")
    assert "another machine has run a supervisor" in refusal(asleep, "restore", disks[0], "--plan", code=0)
    first.do("down")
    assert f"add this folder to your command: {backup}" in refusal(first, "restore")
    assert "has nothing from after" in refusal(first, "restore", backup, code=0)
    subprocess.run(f"rm -r {disks[0]}/*; cp -a {disks[1]}/. {disks[0]}", shell=True, check=True)
    first.do("restore")
    first.do("up", "--detach")
    assert first.do("cli", "get", "/later") == "1\n"
