"""Commands can be typed twice, exit with 0 only if their goal holds, and leave stopped servers alone."""
# ruff: noqa: F811  (the tests take the imported fixture `aviary` as an argument)
import json
import os
import pathlib
import shutil
import socket
import subprocess
import time
import urllib.request

import pytest

from harness import places
from harness.launcher import Launcher, aviary  # noqa: F401
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(170)]


def spec(launcher: Launcher, **keys: object) -> pathlib.Path:
    file = launcher.folder / "orders.yaml"
    file.write_text(json.dumps({"ensemble": "orders", "servers": 3, **keys}))
    return file


def states(launcher: Launcher) -> dict[int, str]:
    return {number: "serving" if row["mode"] else row["state"] for number, row in launcher.servers().items()}


def test_the_id_of_a_former_server_never_means_its_successor(aviary: Launcher) -> None:
    aviary.do("up", spec(aviary), "-d")
    aviary.do("replace", 3)
    before = {number: row["pid"] for number, row in aviary.servers().items()}
    for verb in ("replace", "remove"):
        code, out, err = aviary(verb, 3)
        assert code == 0 and "already done" in out and "server 4 on localhost has its place" in err, err
    for verb in ("stop", "kill", "pause", "restart", "roll"):
        code, _, err = aviary(verb, 3)
        assert code == 64 and f"aviary {verb} 4" in err, err
    assert aviary("remove", 9)[0] == 64
    assert {number: row["pid"] for number, row in aviary.servers().items()} == before
    assert states(aviary) == dict.fromkeys((1, 2, 4), "serving")


@pytest.mark.parametrize(("verb", "members"), [("replace", [1, 2, 4]), ("remove", [1, 2]), ("add", [1, 2, 3, 4])])
def test_the_same_command_continues_an_interrupted_change(aviary: Launcher, verb: str, members: list[int]) -> None:
    aviary.do("up", spec(aviary), "-d")
    words = [verb] if verb == "add" else [verb, 3]
    command = aviary.begin(*words)
    next(line for line in command.stderr if line.startswith("["))
    command.kill()
    command.communicate()
    aviary.do(*words)
    assert list(aviary.servers()) == members and not aviary.status()["openChange"]


def test_goals_can_be_typed_twice(aviary: Launcher) -> None:
    aviary.do("up", spec(aviary), "-d")
    plan = aviary.folder / "orders.plan"
    aviary.do("plan", spec(aviary, servers=4), "--out", plan, code=2)

    def twice(*words: object) -> None:
        for _ in range(2):
            aviary.do(*words)

    def purged() -> str:
        return json.loads(aviary.do("purged", "--json"))["purged"][0]["id"]
    for words in (["apply", plan], ["kill", 4], ["start", 4], ["stop", 1, 2, 3]):
        twice(*words)
    for number in (1, 2, 3):
        shutil.rmtree(aviary.folder / f"home/orders/{number}/data")
    twice("recover", "--lost", "1,2,3", "--accept-loss")
    twice("down", "orders", "--purge")
    twice("purged", purged(), "--undo")
    assert aviary.status()["ready"]
    aviary.do("down", "orders", "--purge")
    twice("purged", purged(), "--delete")
    aviary.do("down", "orders", "--purge", "--no-undo")
    aviary.do("down", "orders", "--purge", code=69)


def test_a_second_purge_without_a_name_spares_the_other_ensemble(aviary: Launcher) -> None:
    aviary.do("up", spec(aviary, servers=1), "-d")
    aviary.do("up", "-d", "-n", 1, "-e", "trial")
    aviary.do("down", "--purge")
    code, _, err = aviary("down", "--purge")
    assert code == 64 and "aviary down orders --purge" in err and aviary.status()["ready"], err
    aviary.do("down", "orders", "--purge")


def test_a_supervised_ensemble_keeps_its_majority(aviary: Launcher) -> None:
    aviary.do("up", spec(aviary, supervise=True), "-d")
    stops = [aviary.begin("stop", number) for number in (1, 2)]
    assert sorted(each.wait(60) for each in stops) == [0, 1], [each.communicate() for each in stops]
    for verb in ("stop", "restart", "kill", "pause"):
        code, _, err = aviary(verb, 3)
        assert code == 1 and f"aviary {verb} 3 --accept-outage" in err, err
    aviary.do("start", 1, 2)
    aviary.do("restart", 1, 2, 3)
    assert set(states(aviary).values()) == {"serving"}
    aviary.do("stop", 1, 2, "--accept-outage")
    code, _, err = aviary("apply", spec(aviary, supervise=True))
    assert code == 69 and "aviary start 1 2" in err, err


def test_changes_leave_a_stopped_server_alone(aviary: Launcher) -> None:
    aviary.do("up", spec(aviary), "-d")
    aviary.do("stop", 1)
    for verb in ("plan", "apply"):
        code, out, err = aviary(verb, spec(aviary), "--json")
        assert code == 0 and json.loads(out)["stopped"] == [1] and "Server 1 stays stopped" in err, err
    aviary.do("apply", spec(aviary, servers=5, config={"maxClientCnxns": 77}))
    assert states(aviary) == {1: "stopped"} | dict.fromkeys((2, 3, 4, 5), "serving")
    aviary.do("start", 1)
    assert "already matches" in aviary.do("plan", spec(aviary, servers=5, config={"maxClientCnxns": 77}))


def test_a_server_that_has_moved_while_it_was_stopped_starts_at_its_new_ports(aviary: Launcher) -> None:
    aviary.do("up", spec(aviary), "-d")
    aviary.do("stop", 3)
    ports = {key: places.free_port() for key in ("client", "quorum", "election")}
    aviary.do("apply", spec(aviary, servers=[{"id": 1}, {"id": 2}, {"id": 3, "ports": ports}]))
    assert states(aviary)[3] == "stopped"
    aviary.do("start", 3)
    assert aviary.ready()["servers"][2]["client"] == f"localhost:{ports['client']}"


def test_a_failed_start_begins_no_repair(aviary: Launcher) -> None:
    aviary.do("up", spec(aviary, repair={"after": "15s"}), "-d")
    port = int(aviary.servers()[1]["client"].rpartition(":")[2])
    aviary.do("stop", 1)
    with socket.create_server(("127.0.0.1", port)):
        aviary.do("start", 1, code=1)
    time.sleep(20)
    assert states(aviary)[1] == "stopped"
    aviary.do("start", 1)
    log = (aviary.folder / "home/orders/supervisor.log").read_text()
    assert "has lost server" not in log and "repair" not in log and list(aviary.servers()) == [1, 2, 3], log


def test_start_fails_if_the_servers_cannot_serve(aviary: Launcher) -> None:
    aviary.do("up", spec(aviary), "-d")
    aviary.do("down")
    code, _, err = aviary("start", 3)
    assert code == 0 and "Server 3 waits for the others" in err, err
    for number in (1, 2):
        shutil.rmtree(aviary.folder / f"home/orders/{number}/data/version-2")
    for _ in range(2):
        code, out, err = aviary("start", 1, 2)
        assert code == 69 and not out and "aviary recover" in err, err


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount a full disk")
def test_no_restart_stops_a_server_that_could_not_start(aviary: Launcher) -> None:
    home = aviary.folder / "home"
    home.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8m,mode=700", "full", home], check=True)
    try:
        aviary.do("up", spec(aviary, servers=[{"id": each, "dataDir": str(aviary.folder / f"data{each}")} for each in (1, 2, 3)]), "-d")
        subprocess.run(f"cat /dev/zero >{home}/filler", shell=True, capture_output=True)
        assert all(aviary(verb, 1)[0] == 1 for verb in ("restart", "roll"))
        (home / "filler").unlink()
        assert set(states(aviary).values()) == {"serving"}
    finally:
        (home / "filler").unlink(missing_ok=True)
        aviary("down", "--purge", "--no-undo")
        subprocess.run(["umount", "--lazy", home], check=True)


def test_up_fails_while_the_spec_closes_what_stays_open(aviary: Launcher) -> None:
    aviary.do("up", spec(aviary, servers=1, listen="0.0.0.0"), "-d")
    aviary.do("up", spec(aviary, servers=1, listen="0.0.0.0", config={"snapCount": 5000}), "-d")
    for keys in ({"listen": "127.0.0.1"}, {"listen": "0.0.0.0", "tls": "auto"},
                 {"listen": "0.0.0.0", "config": {"enforce.auth.enabled": True, "enforce.auth.schemes": "digest"}}):
        code, _, err = aviary("up", spec(aviary, servers=1, **keys), "-d")
        assert code == 1 and "aviary apply" in err, err


@pytest.mark.parametrize("config", [{"tickTime": 2}, {"minSessionTimeout": 4, "maxSessionTimeout": 40}, {"jute.maxbuffer": 4}])
def test_a_setting_that_leaves_no_usable_session_is_refused(aviary: Launcher, config: dict) -> None:
    for words in (["check"], ["up", "-d"]):
        code, _, err = aviary(*words, spec(aviary, config=config))
        assert code == 65 and "no client could use its session" in err, err
    assert not (aviary.folder / "home/orders").exists()


def test_a_stream_to_an_object_store_counts_when_it_is_stored(aviary: Launcher) -> None:
    # Like the real one, this rclone stores an object only at the end of its input.
    rclone, bucket = aviary.folder / "rclone", aviary.folder / "bucket"
    rclone.write_text(f'#!/bin/sh\ncat >{aviary.folder}/part && mv {aviary.folder}/part "$2"\n')
    rclone.chmod(0o755)
    file = spec(aviary, backup={"command": f"{rclone} rcat {bucket}/$AVIARY_BACKUP_START.tar"})
    code, _, err = aviary("up", file, "-d")
    assert code == 1 and "the servers run, but" in err and aviary.status()["backup"]["behindMs"] is None, err
    bucket.mkdir()
    stored = eventually(lambda: aviary.status()["backup"]["completeMs"], 60, "the first object")
    assert len(list(bucket.iterdir())) == 1
    aviary.do("apply", file)
    aviary.do("cli", "create", "/later")
    eventually(lambda: aviary.status()["backup"]["behindMs"] > 3000, 30, "a lag that grows")
    assert aviary.status()["backup"]["completeMs"] == stored
    aviary.do("apply", spec(aviary, backup={"command": f"{rclone} rcat {bucket}/missing/x.tar"}), code=1)
    assert "the last stream was not stored" in aviary("down")[2]


def test_up_and_apply_wait_for_a_slow_first_upload(aviary: Launcher) -> None:
    def backup(code: int) -> pathlib.Path:
        return spec(aviary, backup={"command": f"cat >/dev/null; sleep 13; exit {code}", "rotate": "5m"})
    code, _, err = aviary("up", backup(7), "-d")
    assert code == 1 and "Waiting until the backup" in err and "the command ended" in err, err
    command = aviary.begin("apply", backup(8))
    next(line for line in command.stderr if "Waiting until the backup" in line)
    command.terminate()
    assert command.wait(60) == 75, command.communicate()
    aviary.do("apply", backup(8), code=1)
    aviary.do("apply", backup(0))
    assert aviary.status()["backup"]["completeMs"]


def test_the_same_command_continues_an_interrupted_roll(aviary: Launcher) -> None:
    def pids() -> list[int]:
        return [row["pid"] for row in aviary.servers().values()]
    aviary.do("up", spec(aviary), "-d")
    first = pids()
    command = aviary.begin("roll")
    restarts = (line for line in command.stderr if "] restart server" in line)
    assert next(restarts) and next(restarts)
    command.kill()
    command.communicate()
    restarted = set(pids()) - set(first) - {None}
    aviary.do("roll")
    second = pids()
    assert restarted & set(second) and not set(first) & set(second) and not aviary.status()["openChange"]
    aviary.do("roll")
    assert not set(second) & set(pids())


def test_a_script_fails_if_any_of_its_commands_fails(aviary: Launcher) -> None:
    aviary.do("up", "-d", "-n", 1)

    def piped(*options: str) -> int:
        return subprocess.run([places.aviary_binary(), "cli", *options], input="create /missing/child\nls /\n", env=aviary.environment,
                              text=True, capture_output=True, timeout=60).returncode
    assert (piped(), piped("-no-strict")) == (1, 0)


def test_the_test_client_adds_no_metric_series_at_each_change(aviary: Launcher) -> None:
    port = places.free_port()
    aviary.do("up", spec(aviary, servers=[{"id": 1, "ports": {"metrics": port}}]), "-d")
    for _ in range(3):
        aviary.do("roll", "--accept-outage")
        aviary.do("apply", aviary.folder / "orders.yaml")
        aviary.do("apply", aviary.folder / "orders.yaml")
    metrics = urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30).read().decode()
    assert 'key="aviary-probe"' in metrics and "aviary-probe-" not in metrics
