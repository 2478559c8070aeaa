"""A server has its whole history or says what is gone: deleted and emptied files, and what a start cuts off or passes over."""
from __future__ import annotations

import json
import os
import pathlib
import re
import subprocess
from collections.abc import Callable

import pytest

from harness import snapshot_files, trees
from harness.ensemble import Ensemble
from harness.server import Server
from harness.waiting import eventually

pytestmark = pytest.mark.ours
MakeServer, MakeEnsemble = Callable[..., Server], Callable[..., Ensemble]


def write(server: Server, path: str) -> None:
    session = server.session()
    assert trees.create(session, path) == path
    session.close()


def three_runs(server: Server) -> list[pathlib.Path]:
    """Starts a server three times, and creates one znode in each run. Returns the logs."""
    for number in range(3):
        write(server.start().wait_serving(session=False), f"/n{number}")
        server.kill()
    return snapshot_files.files(server.data, "log")


def refusal(server: Server) -> str:
    """Returns the error of a server that does not start."""
    assert server.start().process.wait(60) == 10, server.log
    server.kill()
    return [line for line in server.log.splitlines() if " ERROR " in line][-1]


def names(server: Server) -> list[str]:
    return [name for name in trees.children(server.session(), "/") if name != "zookeeper"]


@pytest.mark.parametrize("lost, words", [(0, "between 0x0 and 0x4"), (1, "between 0x3 and 0x7"), (2, "after 0x6, at least up to 0x7")])
def test_a_server_alone_refuses_a_deleted_log_and_names_the_way_out(lost: int, words: str, make_server: MakeServer) -> None:
    server = make_server()
    three_runs(server)[lost].unlink()
    line = refusal(server)
    assert words in line and str(server.data) in line
    pathlib.Path(line.rpartition("touch ")[2]).touch()
    assert names(server.start().wait_serving()) == [f"n{number}" for number in range(3) if number != lost]
    assert re.search(f"WARN.*{words}", server.log)


def test_a_server_alone_says_that_a_log_is_empty(make_server: MakeServer) -> None:
    server = make_server()
    log = three_runs(server)[1]
    log.write_bytes(b"")
    assert f"{log}: is empty" in refusal(server)
    log.unlink()
    assert "between 0x3 and 0x7" in refusal(server)


def test_a_start_names_what_it_cuts_off_or_passes_over(make_server: MakeServer) -> None:
    server = make_server()
    log = three_runs(server)[-1]
    content = bytearray(log.read_bytes().rstrip(b"\0"))
    content[-5] ^= 1
    log.write_bytes(content)
    snapshot, empty = log.with_name("snapshot.6"), log.with_name("log.a")
    snapshot.write_bytes(b"ZKSN")
    empty.touch()
    warnings = [line for line in server.start().wait_serving().log.splitlines() if "WARN" in line]
    for words in (f"{log} at offset ", f"{snapshot}: is not a complete snapshot", f"{empty}: the file was not completely created"):
        assert sum(words in line for line in warnings) == 1, warnings


@pytest.mark.parametrize("writer, accident", [("aviary", "epoch"), ("aviary", "all logs"), ("aviary", "empty log"),
                                              ("aviary", "all snapshots"), ("apache", "epoch")])
def test_a_member_that_has_lost_files_gets_the_leaders_snapshot(writer: str, accident: str, make_ensemble: MakeEnsemble) -> None:
    ensemble = make_ensemble([writer, "aviary", "aviary"])
    member = ensemble[1]
    # Each run of the member has an epoch and a log of its own.
    for number in range(3):
        ensemble.start().wait_ready()
        write(member, f"/n{number}")
        ensemble.stop()
    logs, snapshots = (snapshot_files.files(member.data, kind) for kind in ("log", "snapshot"))
    if writer == "apache":
        # Apache ZooKeeper may have taken snapshots at its starts, but it does not always do so.
        for file in snapshots[1:]:
            file.unlink()
    for file in {"epoch": logs[-2:-1], "all logs": logs, "all snapshots": snapshots, "empty log": []}[accident]:
        file.unlink()
    if accident == "empty log":
        logs[-2].write_bytes(b"")
    member.kind = "aviary"
    ensemble.start().wait_ready()
    assert names(member) == ["n0", "n1", "n2"]
    assert "does not vote until the leader has sent its database" in member.log
    assert trees.difference(trees.dump(member), trees.dump(ensemble[2])) == {}
    # Its files are whole again.
    member.restart().wait_serving()
    assert member.log.count("does not vote until") == 1


def test_a_member_that_has_lost_a_write_helps_no_server_without_it_to_lead(make_ensemble: MakeEnsemble) -> None:
    ensemble = make_ensemble(3).start().wait_ready()
    ensemble[3].stop()
    ensemble[1].stop()
    ensemble.start(1).wait_ready()
    write(ensemble[1], "/only-on-1-and-2")
    ensemble.kill()
    snapshot_files.files(ensemble[1].data, "log")[-1].unlink()
    ensemble.start(1, 3)
    eventually(lambda: "does not vote until" in ensemble[1].log)
    with pytest.raises(AssertionError):
        eventually(lambda: ensemble[3].mode(), 3)
    ensemble.start(2).wait_ready()
    assert names(ensemble[1]) == names(ensemble[3]) == ["only-on-1-and-2"]


def test_doctor_history_and_restore_name_a_lost_epoch(aviary: Callable[..., tuple[int, str, str]], tmp_path: pathlib.Path) -> None:
    for number in range(3):
        for words in (("up", "--detach"), ("cli", "create", f"/n{number}"), ("down",)):
            assert aviary(*words)[0] == 0
    data = min((tmp_path / "home").glob("*/**/version-2")).parent
    snapshot_files.files(data, "log")[-2].unlink()
    code, _, err = aviary("restore", str(data), "--into", str(tmp_path / "restored"))
    assert code != 0 and "nothing is there between" in err, err
    assert "The logs have nothing between" in aviary("history", "/n1", "--data", str(data))[2]
    assert aviary("up", "--detach")[0] == 0
    found = json.loads(aviary("doctor", "--json")[1])
    assert [each["code"] for each in found if str(data) in str(each) and "are missing" in str(each)] == ["files-damaged"], found


def test_a_folder_that_cannot_be_listed_is_not_empty(make_server: MakeServer) -> None:
    """Linux opens this folder of a process that has ended, and then fails in readdir."""
    server = make_server()
    with subprocess.Popen(["true"]) as ended:
        os.waitid(os.P_PID, ended.pid, os.WEXITED | os.WNOWAIT)
        (server.data / "version-2").symlink_to(f"/proc/{ended.pid}/net")
        assert server.start().process.wait(60) == 3 and "version-2: cannot be listed (Invalid argument)" in server.log, server.log
