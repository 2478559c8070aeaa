"""Servers that change their hosts, hosts that die and come back, and a file that tells the truth."""
import pathlib
import re
import shlex
import shutil
from collections.abc import Callable

import pytest

from harness.hosts import Hosts
from harness.launcher import STEP, Launcher, steps_until
from harness.life.members import members
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(600)]


@pytest.fixture
def aviary(launcher: Callable, tmp_path: pathlib.Path) -> Launcher:
    """The fixture `launcher` purges the same home."""
    return Launcher(tmp_path)


def said(aviary: Launcher, *words: object) -> str:
    code, out, err = aviary(*words, seconds=200)
    assert code == 0, out + err
    return out + err


def hosts_of_members(machines: Hosts, number: int) -> dict[int, int]:
    return {server: int(line.partition(":")[0].rpartition(".")[2]) for server, line in members(f"{machines.address(number)}:2181").items()}


def test_a_new_server_votes_before_the_old_one_leaves(machines: Hosts, aviary: Launcher, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    path = tmp_path / "orders.yaml"
    aviary.do("up", write_spec(machines, path, (1, 2, 3)), "--detach")
    kazoo(f"{machines.address(1)}:2181").create("/kept", b"1")
    shown = said(aviary, "apply", write_spec(machines, path, {1: 1, 2: 2, 3: 4}))
    steps = [found for found in map(STEP.match, shown.splitlines()) if found and found[1].startswith(("add", "remove"))]
    assert [(step[1], step[3]) for step in steps] == [("add server 4 as participant", "1"), ("remove server 3", "1")]
    assert hosts_of_members(machines, 1) == {1: 1, 2: 2, 4: 4} and not machines.processes_of(3)
    [left] = (machines.state(3) / "orders/removed").iterdir()
    assert "removed" in (left / "data/identity").read_text()
    assert kazoo(f"{machines.address(4)}:2181").get("/kept")[0] == b"1"
    shown = said(aviary, "plan", path)
    assert "already matches" in shown and "is now server" not in shown
    aviary.do("leader", "move", 3)
    assert aviary.leader() == 4
    assert "server 4 of orders" in aviary.do("restart", machines.address(4))


def test_entries_exchange_hosts_and_leave_a_dead_one(machines: Hosts, aviary: Launcher, tmp_path: pathlib.Path) -> None:
    path = tmp_path / "orders.yaml"
    aviary.do("up", write_spec(machines, path, (1, 2, 3)), "--detach")
    said(aviary, "apply", write_spec(machines, path, {1: 1, 2: 3, 3: 2}))
    assert hosts_of_members(machines, 2) == {1: 1, 4: 3, 5: 2}
    machines.cut(3)
    try:
        said(aviary, "apply", write_spec(machines, path, {1: 1, 2: 4, 3: 2}))
    finally:
        machines.mend(3)
    assert hosts_of_members(machines, 4) == {1: 1, 5: 2, 6: 4}
    assert "its former server 4 is stopped" in said(aviary, "apply", write_spec(machines, path, {1: 1, 2: 3, 3: 2}))
    assert hosts_of_members(machines, 3) == {1: 1, 5: 2, 7: 3} and len(machines.processes_of(3)) == 1


@pytest.mark.parametrize("tls", ["off", "auto"])
def test_another_name_of_a_host_changes_only_the_address(machines: Hosts, aviary: Launcher, tmp_path: pathlib.Path, tls: str) -> None:
    names = tmp_path / "hosts"
    names.write_text("127.0.0.1 localhost\n" + "".join(f"{machines.address(number)} zk{number}.test\n" for number in (1, 2, 3)))
    aviary.wrapper = "unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', names
    for number in (1, 2, 3):
        machines.restart_with(number, f"mount --bind {names} /etc/hosts")
    path = write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3))
    path.write_text(path.read_text() + f"tls: {tls}\n")
    try:
        aviary.do("up", path, "--detach")
        before = aviary.servers()
        path.write_text(re.sub(r"host: [\d.]+\.(\d)", r"host: zk\1.test", path.read_text()))
        assert "start server" not in said(aviary, "apply", path)
        after = {server["id"]: server for server in aviary.ready()["servers"]}
        assert {number: (server["pid"], f"zk{number}.test:2181") for number, server in before.items()} == {
            number: (server["pid"], server["client"]) for number, server in after.items()}
        assert aviary.do("cli", "config").count(".test:2888") == 3
        aviary.do("kill", aviary.leader())
        aviary.do("wait", "--for", "leader")
    finally:
        aviary("down", "orders", "--purge", "--no-undo")
        for number in (1, 2, 3):
            machines.restart_with(number)


def test_a_change_goes_on_when_a_host_dies(machines: Hosts, aviary: Launcher, tmp_path: pathlib.Path) -> None:
    path = tmp_path / "orders.yaml"
    aviary.do("up", write_spec(machines, path, (1, 2, 3)), "--detach")
    aviary.do("leader", "move", 1)
    change = aviary.begin("apply", write_spec(machines, path, {1: 1, 2: 2, 3: 4}))
    steps_until(change, 1)
    machines.crash(3)
    try:
        out, err = change.communicate(timeout=200)
        assert change.returncode == 0 and "ls -ld" not in err, out + err
        assert hosts_of_members(machines, 4) == {1: 1, 2: 2, 4: 4}
    finally:
        machines.start(3)


def test_four_hosts_outlast_any_number_of_failures(machines: Hosts, aviary: Launcher, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    path, state = write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3)), tmp_path / "home/orders"
    path.write_text(path.read_text() + f"repair: {{after: 15s, budget: 9, spares: [{machines.address(4)}]}}\n")
    aviary.do("up", path, "--detach")
    kazoo(f"{machines.address(1)}:2181").create("/kept", b"1")
    for count, lost in enumerate((2, 3, 4), 1):
        machines.crash(lost)
        try:
            eventually(lambda count=count: (state / "supervisor.log").read_text().count("repair done") == count, 150, "the repair", every=1)
        finally:
            machines.boot(lost)
        eventually(lambda lost=lost: not machines.processes_of(lost), 90, "the end of the former server", every=1)
    assert hosts_of_members(machines, 1) == {1: 1, 5: 2, 6: 3}
    assert kazoo(f"{machines.address(3)}:2181").get("/kept")[0] == b"1"
    assert "write the present hosts into the entries" in said(aviary, "status")
    path.write_text(re.sub("id: ([23])", lambda found: f"id: {5 - int(found[1])}", path.read_text()))
    aviary.do("apply", path)
    assert "already matches" in aviary.do("plan", path) and hosts_of_members(machines, 1) == {1: 1, 5: 2, 6: 3}


def test_every_command_says_where_a_server_runs(machines: Hosts, aviary: Launcher, tmp_path: pathlib.Path) -> None:
    path = write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3))
    aviary.do("up", path, "--detach")
    aviary.do("replace", machines.address(2), "--host", machines.address(4))
    line = f"entry 2 names {machines.address(2)}, but its server 4 runs on {machines.address(4)}"
    for words in (("plan", path), ("apply", path), ("check", path), ("status",), ("doctor",)):
        shown = " ".join(said(aviary, *words).split())
        assert line in shown and "already matches" not in shown and "nothing is wrong" not in shown, shown
    code, _, err = aviary("stop", machines.address(2))
    assert code == 64 and f"server 4 on {machines.address(4)} has its place" in err
    aviary.do(*shlex.split(re.search("To move it back: aviary (.*)", said(aviary, "status"))[1]))
    assert hosts_of_members(machines, 2) == {1: 1, 3: 3, 5: 2}
    assert "already matches" in aviary.do("plan", path) and "entry" not in said(aviary, "doctor")


def test_recover_takes_hosts(machines: Hosts, aviary: Launcher, tmp_path: pathlib.Path) -> None:
    aviary.do("up", write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3)), "--detach")
    aviary.do("replace", 2, "--host", machines.address(4))
    aviary.do("down", "orders")
    for server in (3, 4):
        shutil.rmtree(machines.state(server) / f"orders/{server}")
    assert aviary.do("recover", "--plan", "--lost", f"4,{machines.address(3)}") == aviary.do("recover", "--plan", "--lost", "3,4")
    assert aviary("recover", "--plan", "--lost", "zk.invalid")[0] == 64
