"""The supervisor: restarts, repairs, zones, the preferred leader, the service, and the page for production."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
import urllib.request

import pytest

from harness import booted, cleanroom, places
from harness.closed import application, require_closed
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.load import Load
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(400)]


def spec(launcher: Launcher, text: str) -> pathlib.Path:
    (launcher.folder / "local.yaml").write_text(text + "\nconfig: {aviary.leaderTimeoutMs: 0}\n")
    return launcher.folder / "local.yaml"


def logged(folder: pathlib.Path, text: str, seconds: float = 180) -> float:
    """Waits for a text in the supervisor's log; returns when it was seen."""
    def has_text():
        [log] = folder.glob("home/*/supervisor.log")
        assert text in log.read_text(), log.read_text()
        return time.monotonic()
    return eventually(has_text, seconds, text, every=0.1)


def crash(launcher: Launcher, number: int) -> None:
    """Kills a server, and waits until it runs again."""
    pid = launcher.servers()[number]["pid"]
    os.kill(pid, signal.SIGKILL)
    eventually(lambda: launcher.servers()[number]["pid"] not in (None, pid), 60, f"a new process of server {number}", every=0.2)


def test_a_supervisor_restarts_only_servers_that_died(aviary: Launcher, kazoo) -> None:  # noqa: F811
    assert "Nothing restarts a server that dies. To change that: aviary up --detach --supervise" in aviary("up", "--detach")[2]
    assert not aviary.status()["supervisor"]["running"]
    aviary.do("up", "--detach", "--supervise")
    aviary.do("stop", 1)
    shutil.rmtree(aviary.folder / "home" / "local" / "1")
    crash(aviary, 2)
    first = aviary.status()["supervisor"]
    assert first["last"]["text"].startswith("server 2 ") and not aviary.servers()[1]["pid"]
    second = aviary.begin("supervise")
    assert "another supervisor is active" in second.stderr.readline()
    os.kill(first["pid"], signal.SIGKILL)
    crash(aviary, 3)
    second.terminate()
    assert second.wait() == 0
    kazoo(aviary.addresses()).create("/served")
    assert "supervisor-stopped" in aviary("doctor", "--json")[1]
    aviary.do("supervise", "--detach")
    aviary.do("down")
    assert not aviary.status()["supervisor"]["running"]


def test_check_plan_and_status_name_the_zone_that_must_not_fail(aviary: Launcher) -> None:  # noqa: F811
    def zones(*names):
        return spec(aviary, "servers: " + json.dumps([{"id": number, "zone": name} for number, name in enumerate(names, 1)]))
    assert "the loss of zone a would stop the ensemble" in aviary.do("check", zones("a", "a", "b"))
    aviary.do("up", "--detach", zones("a", "a", "b"))
    assert "survives the loss of any one zone" in aviary.do("plan", zones("a", "c", "b"), code=2)
    assert json.loads(aviary.do("apply", zones("a", "c", "b"), "--json"))["steps"] == 0
    aviary.do("stop", 1)
    eventually(lambda: "The loss of zone b or c would stop the ensemble" in aviary("status")[1], 60)


def test_an_upgrade_replaces_the_supervisor(aviary: Launcher, tmp_path) -> None:  # noqa: F811
    program = shutil.copy(places.aviary_binary(), tmp_path / "aviary")
    subprocess.run([program, "up", "-n", "1", "--detach", "--supervise"], env=aviary.environment, capture_output=True, check=True)
    os.rename(shutil.copy(program, tmp_path / "new"), program)
    eventually(lambda: os.path.samefile(f"/proc/{aviary.status()['supervisor']['pid']}/exe", program), 60, every=0.2)


def test_a_person_can_give_up_a_repair_that_hangs(aviary: Launcher, tmp_path) -> None:  # noqa: F811
    aviary.do("up", "--detach", spec(aviary, "servers: 3\nrepair: {after: 15s}"))
    script = tmp_path / "script"
    script.write_text(f'#!/bin/sh\ncase $2 in */4/zoo.cfg) exec sleep 600;; esac\n[ -e $0.broken ] || exec {places.aviary_binary()} "$@"\n')
    script.chmod(0o755)
    aviary.do("roll", "--binary", script)
    script.with_suffix(".broken").touch()
    aviary.do("kill", 1)
    eventually((tmp_path / "home" / "local" / "4" / "server.pid").exists, 120)
    aviary.do("apply", "--abandon")
    assert "interrupted" in aviary.status()["supervisor"]["repairsStopped"]


def test_the_leadership_returns_to_the_preferred_server(aviary: Launcher, tmp_path) -> None:  # noqa: F811
    aviary.do("up", "--detach", spec(aviary, "servers: [{id: 1, priority: 1}, {id: 2}, {id: 3}]"))
    aviary.do("leader", "move", 2)
    logged(tmp_path, "server 1 leads now")
    assert aviary.leader() == 1
    print(aviary.status()["supervisor"]["last"]["text"])


def test_two_damaged_servers_are_replaced_one_by_one_within_the_budget(aviary: Launcher, tmp_path) -> None:  # noqa: F811
    aviary.do("up", "--detach", spec(aviary, "servers: 5\nrepair: {after: 15s, budget: 1}"))
    load, home = Load(aviary.addresses(), 1, pause=0.05), tmp_path / "home" / "local"
    for number in (1, 2):
        data = home / str(number) / "data"
        (data / "version-2").rename(data / "kept")
        (data / "version-2").write_text("no directory")
        aviary("kill", number, "--accept-outage")
    logged(tmp_path, "the budget of 1 a day is used up")
    assert len(aviary.servers()) == 5 and 6 in aviary.servers() and "repairs-stopped" in aviary("doctor", "--json")[1]
    aviary.do("supervise", "--clear")
    eventually((home / "7").exists, 120, "the second attempt")
    os.kill(int((home / "supervisor.lock").read_text().split()[0]), signal.SIGKILL)
    eventually(lambda: not aviary.status()["supervisor"]["running"])
    aviary.do("supervise", "--detach")
    eventually(lambda: not (home / "wanted").exists(), 120, "the end of that attempt")
    assert set(aviary.servers()) == {3, 4, 5, 6, 7} and len(list(home.glob("removed/*/data/kept"))) == 2
    load.end(aviary)


def test_a_spare_replaces_a_host_only_if_the_leader_has_lost_it(machines, launcher, tmp_path) -> None:
    path = write_spec(machines, tmp_path / "spec.yaml", (1, 2, 3))
    path.write_text(path.read_text() + f"repair: {{after: 40s, spares: [{machines.address(4)}]}}\n")
    launcher("up", path, "--detach")
    launcher("leader", "move", 3)
    load = Load(",".join(f"{machines.address(number)}:2181" for number in (1, 3, 4)), 1, pause=0.05)
    # Only this machine loses host 2.
    unseen = ["OUTPUT", "-d", machines.address(2), "-j", "REJECT"]
    subprocess.run(["iptables", "-A", *unseen], check=True)
    try:
        with pytest.raises(AssertionError):
            logged(tmp_path, "has lost server 2", seconds=10)
    finally:
        subprocess.run(["iptables", "-D", *unseen], check=True)
    machines.cut(1)
    try:
        lost, done = logged(tmp_path, "has lost server 1"), logged(tmp_path, "repair done")
        print(f"\nreplaced {done - lost - 40:.1f} s after the waiting time")
    finally:
        machines.mend(1)
    assert set(Launcher(tmp_path).servers()) == {2, 3, 4}
    eventually(lambda: list(machines.state(1).glob("orders/removed/1-*/data/version-2/log.*")) and not machines.processes_of(1), 60, "the clean-up")
    load.go_on("the repair", Launcher(tmp_path))
    load.end(Launcher(tmp_path))
    assert "no changes" in launcher("plan", path)


def test_the_page_for_production(machines, launcher, kazoo, tmp_path) -> None:
    """These hosts have no systemd, so the next test has the command that installs the service."""
    text = re.search(r"```yaml\n(.*?)```", (places.ROOT / "Documentation/Guides/PRODUCTION.md").read_text(), re.DOTALL)[1]
    text = re.sub(r"zk(\d)\.example\.com", lambda found: machines.address(int(found[1])), text).replace("/var/backups", str(tmp_path))
    path = write_spec(machines, tmp_path / "orders.yaml", ())
    path.write_text(re.sub("ssh: .*", re.search("ssh: .*", path.read_text())[0], text))
    addresses = json.loads(launcher("up", path, "--detach", "--json"))["connect"]
    options = application(launcher, tmp_path / "shop")
    require_closed(addresses, options)
    kazoo(addresses, **options).create("/kept", b"1")
    metrics = f"http://{machines.address(1)}:7000/metrics"
    eventually(lambda: re.search(rb"\nbackup_trial_ok 1", urllib.request.urlopen(metrics).read()), 120, "a trial restore", every=1)
    for number in (1, 2, 3):
        machines.restart_with(number)
    launcher("wait", "--timeout", 100)
    assert kazoo(addresses, **options).get("/kept")[0] == b"1"


def test_the_service_starts_the_servers_after_a_loss_of_power(tmp_path) -> None:
    cleanroom.prepare()
    folder = tmp_path / "program"
    folder.mkdir()
    shutil.copy(places.aviary_binary(), folder / "aviary")
    for library in re.findall(r"=> (\S*(?:swift|yaml)\S*)", subprocess.check_output(["ldd", folder / "aviary"], text=True)):
        shutil.copy(library, folder)
    try:
        with booted.Machine({"/program": folder}) as machine:
            machine("cp /program/aviary /usr/local/bin; cp /program/*.so* /usr/lib || :; useradd -m ann")
            machine("su - ann -c 'echo \"{servers: 3, backup: {command: no-uploader}}\" >local.yaml'")
            machine("su - ann -c '! aviary up local.yaml --detach && aviary cli create /kept yes'")
            install = machine("su - ann -c 'aviary supervise --install'", check=False).partition("Type: sudo ")[2]
            assert "but the backup by command" in machine(f"exec 2>&1; ! {install}")
            machine("echo BUCKET=nests >/etc/default/aviary-supervisor-local")
            machine.reboot(cleanly=False)
            machine.until("grep -z BUCKET=nests /proc/$(systemctl show --value -p MainPID aviary-supervisor-local)/environ")
            machine.until("su - ann -c 'aviary wait'", 120)
            machine("systemctl stop aviary-supervisor-local")
            assert machine("su - ann -c 'aviary cli get /kept'") == "yes\n" and not machine("find /home/ann ! -user ann")
            machine("aviary supervise --uninstall --dir /home/ann/.local/state/aviary; ! systemctl cat aviary-supervisor-local")
    except booted.NoSystemd as error:
        pytest.skip(str(error))
