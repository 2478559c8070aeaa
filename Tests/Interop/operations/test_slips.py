"""An operator's slip with disks or with the order of start destroys no last copy, and the advice that follows works."""
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from harness import closed, places
from harness.ensemble import Ensemble
from harness.launcher import Launcher
from harness.server import Server
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(180)]

Aviary = Callable[..., tuple[int, str, str]]
INVOICES = [f"invoice-{number:02}" for number in range(20)]
# The default whitelist has no mntr.
PLAIN = {"4lw.commands.whitelist": None}


def pay(client: Any) -> None:
    for name in INVOICES:
        client.create(f"/paid/{name}", b"paid", makepath=True)
    client.stop()


def assert_paid(ensemble: Ensemble, kazoo: Any) -> None:
    for each in ensemble.wait_ready():
        client = kazoo(each.address)
        client.sync("/")
        assert sorted(client.get_children("/paid")) == INVOICES


def wipe(server: Server) -> None:
    for folder in server.folder.glob("*/version-2"):
        shutil.rmtree(folder)


def advised(text: str, subcommand: str) -> list[str]:
    """Returns the words after `aviary` of the last such command in a text."""
    return shlex.split(re.findall(rf"aviary ({subcommand} .*?)(?:\. If |   #|$)", text, re.MULTILINE)[-1])


def type_advice(aviary: Aviary, text: str, subcommand: str) -> None:
    code, out, err = aviary(*advised(text, subcommand))
    assert code == 0, out + err


def findings(aviary: Aviary, *target: str) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = json.loads(aviary("doctor", *target, "--json")[1])
    return found


def alarms(aviary: Aviary, *target: str) -> list[dict[str, Any]]:
    return [each for each in findings(aviary, *target) if each["code"] == "history-set-aside"]


def external_spec(ensemble: Ensemble) -> str:
    servers = [{"id": each.identity, "host": each.host,
                "ports": dict(zip(("client", "quorum", "election"), [each.client_port, *map(int, line.split(":")[1:])], strict=True))}
               for each, line in zip(ensemble, ensemble.members, strict=True)]
    path = ensemble.folder / "theirs.yaml"
    path.write_text(json.dumps({"ensemble": "theirs", "runtime": "external", "servers": servers}))
    return str(path)


def wait_for_mark(data: pathlib.Path, zxid: int) -> None:
    """Waits until a server has noted that a transaction is committed."""
    mark = data / "version-2/committedZxid"
    eventually(lambda: mark.exists() and int(mark.read_text() or "0", 16) >= zxid, 30, "the mark of commits")


def run_alone(server: Server, kazoo: Any) -> None:
    members, server.members = server.members, []
    server.write_files()
    pay(kazoo(server.start().wait_serving().address))
    server.stop()
    server.members = members
    server.write_files()


@pytest.mark.parametrize("kinds", [2, 3, ["apache", "aviary", "aviary"]], ids=["two", "three", "from Apache"])
def test_a_standalone_server_that_starts_first_serves_its_data_with_new_members(make_ensemble: Any, kazoo: Any, kinds: Any) -> None:
    ensemble = make_ensemble(kinds)
    run_alone(ensemble[1], kazoo)
    ensemble.start(1)
    eventually(lambda: ensemble[1].word("ruok") == "imok", 60, "the start")
    ensemble.start(*range(2, len(ensemble.servers) + 1))
    assert_paid(ensemble, kazoo)


@pytest.mark.parametrize("is_used", [False, True], ids=["unused", "used"])
def test_a_standalone_server_that_starts_last_keeps_its_data(aviary: Aviary, make_ensemble: Any, kazoo: Any, is_used: bool) -> None:
    ensemble = make_ensemble(3)
    run_alone(ensemble[1], kazoo)
    ensemble.start(2, 3).wait_ready()
    if is_used:
        kazoo(ensemble[2].address).create("/paid")
    ensemble.start(1).wait_ready()
    [line] = [each for each in ensemble[1].log.splitlines() if "ERROR" in each]
    type_advice(aviary, line, "restore")
    assert_paid(ensemble, kazoo)


@pytest.mark.parametrize("runbook", ["keep the best server", "unpack a backup"])
def test_one_advised_command_lets_empty_servers_take_the_data(aviary: Aviary, make_ensemble: Any, kazoo: Any, runbook: str) -> None:
    ensemble = make_ensemble(3, config=PLAIN).start().wait_ready()
    best = ensemble[1]
    pay(kazoo(best.address))
    archive = shutil.make_archive(str(ensemble.folder / "backup"), "gztar", best.data, "version-2")
    ensemble.stop()
    for each in ensemble:
        if each is not best or runbook == "unpack a backup":
            wipe(each)
    if runbook == "unpack a backup":
        shutil.unpack_archive(archive, best.data)
    ensemble.start(1)
    eventually(lambda: best.word("srvr"), 30, "the start")
    code, _, err = aviary("recover", "--accept-empty", "--data", str(best.data), "--timeout", "0.2")
    assert code == 1 and "nothing was changed" in err and not (best.data / "version-2/acceptEmptyServers").exists()
    ensemble.start(2, 3)
    reason = "servers 2, 3 have no data and do not vote"
    eventually(lambda: reason in best.log and "The way out is in the log of server 1" in ensemble[2].log, 30, "the reason in the logs")
    assert ensemble.leader() is None
    code, _, status = aviary("status", ensemble.addresses)
    spec = external_spec(ensemble)
    [finding] = [each for each in findings(aviary, spec) if each["server"] == 1 and each["code"] == "server-silent"]
    assert advised(aviary("doctor", ensemble.addresses)[2], "recover") == advised(aviary("status", spec)[2], "recover") == advised(status, "recover")
    for text in (best.log, status, finding["text"]):
        assert reason in text and "empty servers that start alone can begin a new, empty history" in text
    assert code == 69 and advised(best.log, "recover") == advised(status, "recover") == advised(finding["remedy"], "recover")
    type_advice(aviary, status, "recover")
    assert_paid(ensemble, kazoo)


@pytest.mark.parametrize("later_writes", [3, 40], ids=["shorter", "longer"])
def test_the_advice_restores_what_a_majority_from_a_backup_lacks(aviary: Aviary, make_ensemble: Any, kazoo: Any, later_writes: int) -> None:
    ensemble = make_ensemble(3, config=PLAIN)
    for each in ensemble:
        each.config["dataLogDir"] = each.folder / "logs"
        each.write_files()
    kazoo(ensemble.start().wait_ready()[1].address).create("/old")
    ensemble.kill()
    for number in (1, 2):
        shutil.copytree(ensemble[number].folder, ensemble.folder / f"backup{number}")
    odd = ensemble[3]
    pay(kazoo(ensemble.start().wait_ready()[3].address))
    ensemble.kill()
    for number in (1, 2):
        shutil.rmtree(ensemble[number].folder)
        shutil.copytree(ensemble.folder / f"backup{number}", ensemble[number].folder)
    client = kazoo(ensemble.start(1, 2).wait_ready()[1].address)
    for number in range(later_writes):
        client.create(f"/other{number}")
    ensemble.start(3)
    eventually(lambda: client.set("/old", b"") and "may be the only copy" in odd.log, 60, "the alarm")
    # The alarm outlives the process.
    odd.restart()
    ensemble.wait_ready()
    [finding] = eventually(lambda: alarms(aviary, ensemble.addresses), 30, "the finding")
    folders = list(odd.folder.glob("*/version-2/di*-*"))
    status = aviary("status", ensemble.addresses)[2]
    assert len(folders) == 2 and finding["severity"] == "error"
    assert all(str(folder) in text for folder in folders for text in (odd.log, status, finding["text"]))
    assert advised(status, "restore") == advised(finding["remedy"], "restore")
    # A half of the history would take the tree back to its last snapshot.
    half = shutil.copytree(next(odd.data.glob("version-2/di*-*")), ensemble.folder / "half")
    (half / "otherFolder").write_text(f"{ensemble.folder}/gone\n")
    assert "only a half of a history" in aviary("restore", str(half), "--path", "/", "--server", odd.address)[2]
    type_advice(aviary, status, "restore")
    assert_paid(ensemble, kazoo)
    for folder in folders:
        shutil.rmtree(folder)
    eventually(lambda: not alarms(aviary, ensemble.addresses), 30, "the end of the alarm")


def test_a_server_with_a_later_epoch_stays_out_and_says_that_it_has_the_only_copy(aviary: Aviary, make_ensemble: Any, kazoo: Any) -> None:
    ensemble = make_ensemble(3).start().wait_ready()
    ensemble.stop()
    pay(kazoo(ensemble.start().wait_ready()[1].address))
    ensemble.stop()
    wipe(ensemble[2])
    wipe(ensemble[3])
    ensemble.start(2, 3).wait_ready().start(1)
    eventually(lambda: "the only copy" in ensemble[1].log and "the only copy" in aviary("status", ensemble.addresses)[2], 30, "the reason")
    # The steps of "Two histories" in EMERGENCY.md.
    assert aviary("restore", str(ensemble[1].cfg), "--path", "/", "--server", ensemble[2].address)[0] == 0
    ensemble[1].stop()
    (ensemble[1].data / "version-2").rename(ensemble.folder / "first-history")
    assert_paid(ensemble.start(1), kazoo)


@pytest.mark.budget(400)
@pytest.mark.parametrize("runtime", ["process", "ssh", pytest.param("docker", marks=pytest.mark.machine)])
def test_the_doctor_restores_for_servers_of_the_launcher(tmp_path: pathlib.Path, request: pytest.FixtureRequest, kazoo: Any, runtime: str) -> None:
    file = tmp_path / "orders.yaml"
    spec: dict[str, Any] = {"runtime": runtime, "tls": "auto", "supervise": False, "servers": 3, "ports": places.free_port()}
    data = {number: tmp_path / f"home/orders/{number}/data" for number in (1, 2)}
    if runtime == "ssh":
        hosts = request.getfixturevalue("machines")
        spec |= {"ssh": hosts.login, "servers": [{"id": number, "host": hosts.address(number)} for number in (1, 2, 3)]}
        data = {number: hosts.state(number) / f"orders/{number}/data" for number in data}
    elif runtime == "docker":
        spec["docker"] = {"image": request.getfixturevalue("module_engine").image}
    file.write_text(json.dumps(spec))
    # The engine has set its variables by now.
    launcher = Launcher(tmp_path)
    request.addfinalizer(lambda: launcher("down", "orders", "--purge"))
    launcher.do("up", file, "--detach")
    options = closed.application(launcher.do, tmp_path / "shop")
    launcher.do("down")
    for number, folder in data.items():
        subprocess.run(["cp", "-a", folder, tmp_path / f"backup{number}"], check=True)
    launcher.do("up", "--detach")
    pay(kazoo(launcher.servers()[3]["client"], **options))
    launcher.do("down")
    for number, folder in data.items():
        shutil.rmtree(folder)
        (tmp_path / f"backup{number}").rename(folder)
    launcher.do("start", 1, 2)
    launcher.leader()
    launcher.do("start", 3)
    [finding] = eventually(lambda: alarms(launcher), 60, "the finding")
    assert launcher("doctor")[0] == 1 and "--ensemble" in advised(launcher("status")[2], "restore")
    type_advice(launcher, finding["remedy"], "restore")
    assert sorted(kazoo(launcher.addresses(), **options).get_children("/paid")) == INVOICES


@pytest.fixture
def small_disk(tmp_path: pathlib.Path) -> Iterator[pathlib.Path]:
    disk = tmp_path / "disk"
    disk.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=3m", "tmpfs", disk], capture_output=True, check=False).returncode:
        pytest.skip("needs root to mount a tmpfs")
    yield disk
    subprocess.run(["umount", "--lazy", disk], check=True)


def test_a_server_without_room_for_both_histories_does_not_join(small_disk: pathlib.Path, make_ensemble: Any, kazoo: Any) -> None:
    ensemble = make_ensemble(3)
    full = ensemble[1]
    full.data = full.config["dataDir"] = small_disk
    run_alone(full, kazoo)
    before = {each.name: each.read_bytes() for each in small_disk.glob("version-2/log.*")}
    client = kazoo(ensemble.start(2, 3).wait_ready()[2].address)
    for number in range(4):
        client.create(f"/large{number}", bytes(900_000))
    assert full.start().process.wait(60) == 10
    assert "This server does not join" in full.log and "may be the only copy" in full.log
    assert before and before == {each.name: each.read_bytes() for each in small_disk.glob("version-2/log.*")}


def test_a_restore_at_the_admin_port_keeps_the_former_tree_without_an_alarm(aviary: Aviary, make_ensemble: Any, kazoo: Any) -> None:
    ensemble = make_ensemble(3, config={"admin.enableServer": "true", "admin.rateLimiterIntervalInMS": 0, "aviary.adminByRootACL": "true"})
    for each in ensemble:
        each.config["admin.serverPort"] = places.free_port()
        each.write_files()
    leader = ensemble.start().wait_ready().leader()

    def ask(command: str, body: bytes | None = None) -> bytes:
        url = f"http://127.0.0.1:{leader.config['admin.serverPort']}/commands/{command}"
        with urllib.request.urlopen(urllib.request.Request(url, body, {"Authorization": "digest root:secret"}), timeout=30) as answer:
            return bytes(answer.read())
    empty = ask("snapshot?streaming=true")
    pay(kazoo(leader.address))
    last = kazoo(leader.address).exists(f"/paid/{INVOICES[-1]}").czxid
    for each in ensemble:
        wait_for_mark(each.data, last)
    ask("restore", empty)
    eventually(lambda: all("The former files stay in" in each.log for each in ensemble if each is not leader), 60, "the snapshots")
    assert not kazoo(ensemble.wait_ready().addresses).exists("/paid") and not alarms(aviary, ensemble.addresses)
    type_advice(aviary, leader.log, "restore")
    assert_paid(ensemble, kazoo)
