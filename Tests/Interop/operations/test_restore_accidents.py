"""`restore`, `history` and `tree import` after the accidents that operators have: a deleted queue, the wrong ensemble, odd files."""
import gzip
import json
import shutil
import subprocess
import tarfile
import time
from collections.abc import Callable
from pathlib import Path

import pytest
from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

from harness import clients
from harness.backups import Backup
from harness.clock import wrong_clock
from harness.launcher import Launcher
from harness.server import Server
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]

Run = Callable[..., tuple[int, str, str]]
MakeServer = Callable[..., Server]
Connect = Callable[..., KazooClient]


def succeed(aviary: Run, *words: object) -> str:
    """Runs a command that must succeed, and returns all that it has printed."""
    code, out, err = aviary(*map(str, words))
    assert code == 0, out + err
    return out + err


def create_in_one_run(server: Server, *paths: str) -> list[int]:
    """Starts the server, creates znodes, and stops it. Returns their zxids."""
    client = clients.kazoo(server.start().wait_serving().address)
    zxids = [client.create(path, path.encode(), include_data=True)[1].czxid for path in paths]
    clients.let_go(client)
    server.stop()
    return zxids


def zxid_of(file: Path) -> int:
    return int(file.suffix[1:], 16)


def numbered(server: Server, kind: str) -> list[Path]:
    """Returns the logs or snapshots of a server, the oldest first."""
    return sorted((server.data / "version-2").glob(f"{kind}.*"), key=zxid_of)


def write_until_a_snapshot(server: Server, client: KazooClient) -> Path:
    """Creates znodes on a server with a snapCount of 10, and returns its second snapshot when that is complete."""
    for number in range(15):
        client.create(f"/n{number}")
    return eventually(lambda: next((file for file in numbered(server, "snapshot")[1:2] if file.read_bytes().endswith(b"\0\0\0\1/")), None))


def children_after_restore(aviary: Run, target: Server, *words: object) -> set[str]:
    """Restores into a new server, and returns the top znodes that it serves."""
    succeed(aviary, "restore", *words, "--into", target.data)
    client = clients.kazoo(target.start().wait_serving().address)
    names = set(client.get_children("/")) - {"zookeeper"}
    clients.let_go(client)
    target.stop()
    return names


def start_ensemble(aviary: Run, tmp_path: Path, name: str) -> str:
    """Starts an ensemble of one server, and returns its address."""
    succeed(aviary, "up", "-n", 1, "--detach", "--ensemble", name)
    return Launcher(tmp_path).addresses()


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_a_queue_takes_new_items_after_its_old_ones(kind: str, aviary: Run, make_server: MakeServer, kazoo: Connect, tmp_path: Path) -> None:
    server = make_server(kind).start().wait_serving()
    client, there = kazoo(server.address), ["--server", server.address]
    client.create("/jobs")
    many = client.transaction()
    for _ in range(1500):
        many.create("/jobs/job-", sequence=True)
    jobs = many.commit()
    many = client.transaction()
    for job in jobs[:-5] + jobs[-1:]:
        many.delete(job)
    many.commit()
    moment = hex(client.set("/jobs", b"").mzxid)
    succeed(aviary, "tree", "export", "/jobs", tmp_path / "jobs", *there)
    client.delete("/jobs", recursive=True)

    words = ["restore", server.data, "--to", moment, "--path", "/jobs", *there]
    assert "counter of /jobs must be raised to 1500" in succeed(aviary, *words, "--plan")
    assert "Versions, times and zxids are new" in succeed(aviary, *words)
    assert sorted(client.get_children("/jobs")) == [job[6:] for job in jobs[-5:-1]]
    assert "counter" not in succeed(aviary, *words, "--plan")
    assert client.create("/jobs/job-", sequence=True) == "/jobs/job-0000001500"

    succeed(aviary, "tree", "import", tmp_path / "jobs", "/copy", *there)
    assert len(client.get_children("/copy")) == 4
    assert client.create("/copy/job-", sequence=True) == "/copy/job-0000001499"

    # One item comes back below a parent that was created again.
    client.delete("/jobs", recursive=True)
    client.create("/jobs")
    succeed(aviary, "restore", server.data, "--to", moment, "--path", jobs[-2], *there)
    assert client.create("/jobs/job-", sequence=True) > jobs[-2]


def test_an_import_warns_of_a_counter_that_it_cannot_reach(aviary: Run, server: Server, tmp_path: Path) -> None:
    (tmp_path / "jobs").mkdir()
    (tmp_path / "jobs/job-0900000000").touch()
    words = ["tree", "import", tmp_path / "jobs", "/jobs", "--server", server.address]
    assert "counter of /jobs stays at 1 instead of 900000001" in succeed(aviary, *words)
    (tmp_path / "jobs/job-0900000000").write_text("new")
    assert "/jobs: 1 change\n" in succeed(aviary, *words)


def test_the_backup_of_another_ensemble_needs_a_flag(
        aviary: Run, backup: Callable[..., Backup], kazoo: Connect, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("AVIARY_HOME", str(tmp_path / "home"))
    client, stream, unpacked = kazoo(start_ensemble(aviary, tmp_path, "test")), tmp_path / "stream.tar", tmp_path / "unpacked"
    copy = backup("--ensemble", "test", more=("--command", f"cat >{stream}"))
    copy.has(client.create("/junk", include_data=True)[1].czxid)
    copy.stop()
    unpacked.mkdir()
    subprocess.run(["tar", "-xf", stream, "-C", unpacked], check=True)
    with tarfile.open(stream) as archive:
        assert {member.mode for member in archive} == {0o600}

    start_ensemble(aviary, tmp_path, "prod")
    succeed(aviary, "cli", "create", "/precious")
    code, _, err = aviary("restore", str(copy.folder), "--path", "/")
    assert code == 1 and "(ensemble test." in err and "to ensemble prod." in err and "--other-ensemble" in err, err
    succeed(aviary, "cli", "get", "/precious")
    succeed(aviary, "down")
    for source in (copy.folder, unpacked, tmp_path / "home/test/1/data"):
        assert "All present data of prod is replaced" in succeed(aviary, "restore", source, "--plan")
        code, out, err = aviary("restore", str(source))
        assert code == 1 and "(ensemble test." in out and "to ensemble prod." in out and "--other-ensemble" in err, out + err
    assert not list(tmp_path.glob("home/prod/1/data/before-restore*"))
    succeed(aviary, "restore", copy.folder, "--other-ensemble")
    assert kazoo(start_ensemble(aviary, tmp_path, "prod")).exists("/junk")

    # After the loss of a whole machine, the new ensemble has nothing to lose.
    start_ensemble(aviary, tmp_path, "new")
    succeed(aviary, "down")
    succeed(aviary, "restore", copy.folder)
    assert kazoo(start_ensemble(aviary, tmp_path, "new")).exists("/junk")


def test_an_own_ensemble_needs_no_folder_and_no_password(aviary: Run, kazoo: Connect, tmp_path: Path) -> None:
    address = start_ensemble(aviary, tmp_path, "orders")
    client = kazoo(address, auth_data=[("digest", "ann:secret")])
    acl = [make_digest_acl("ann", "secret", all=True), make_acl("world", "anyone", read=True)]
    client.create("/sec", acl=acl)
    moment = hex(client.create("/sec/key", b"secret", acl=acl[:1], include_data=True)[1].czxid)
    succeed(aviary, "tree", "export", "/", tmp_path / "all")
    assert "secret" in (tmp_path / "all/sec/key/@data").read_text()
    client.delete("/sec", recursive=True)
    code, _, err = aviary("restore", str(tmp_path / "home/orders/1/data"), "--to", moment, "--path", "/sec", "--server", address)
    assert code == 1 and "does not allow" in err and "/sec is only partly restored" in err, err
    succeed(aviary, "restore", "--to", moment, "--path", "/sec")
    assert client.get("/sec/key")[0] == b"secret"
    assert 'data "secret"' in succeed(aviary, "history", "/sec/key", "--values", "--from", "10 minutes ago")
    assert "This is not the present data" in succeed(aviary, "snapshot")
    succeed(aviary, "wait", "--timeout", "1m30s")
    succeed(aviary, "health", "--ready", "--timeout", "20s")
    succeed(aviary, "cli", "-timeout", "20s", "ls", "/")

    client.create("/later")
    succeed(aviary, "down")
    # The name that the next restores would choose is taken, as after a restore in the same second.
    data = tmp_path / "home/orders/1/data"
    for second in range(60):
        (data / f"before-restore-{int(time.time()) + second}").mkdir()
    former = succeed(aviary, "restore", "--to", moment).split("its former data is in ")[1].split()[0]
    assert not kazoo(start_ensemble(aviary, tmp_path, "orders")).exists("/later")
    succeed(aviary, "down")
    succeed(aviary, "restore", data / former)
    assert kazoo(start_ensemble(aviary, tmp_path, "orders")).exists("/later")


def test_data_of_apache_3_8_goes_back_to_any_moment(aviary: Run, make_server: MakeServer, kazoo: Connect) -> None:
    server = make_server("debian", snapCount=10).start().wait_serving()
    client = kazoo(server.address)
    first = client.create("/first", include_data=True)[1].czxid
    kept = write_until_a_snapshot(server, client)
    second = client.create("/second", include_data=True)[1].czxid
    client.delete("/second")
    server.kill()
    assert children_after_restore(aviary, make_server(folder="first"), server.data, "--to", hex(first)) == {"first"}
    # After a purge, the oldest snapshot is one that was written while the server worked.
    for file in set(numbered(server, "snapshot")) - {kept}:
        file.unlink()
    assert "second" in children_after_restore(aviary, make_server(folder="second"), server.data, "--to", hex(second))


def test_a_backup_from_after_the_accident_does_not_stand_for_an_earlier_time(aviary: Run, kazoo: Connect, tmp_path: Path) -> None:
    client = kazoo(start_ensemble(aviary, tmp_path, "orders"))
    created = client.create("/app", b"good", include_data=True)[1].ctime
    moment = time.strftime("%FT%T", time.gmtime(created // 1000 + 1))
    eventually(lambda: client.set("/", b"").mtime > created + 2000, 30, "a later second")
    client.delete("/app")
    succeed(aviary, "backup", tmp_path / "late", "--once")
    code, _, err = aviary("restore", str(tmp_path / "late"), "--to", moment, "--plan")
    assert code != 0 and "does not reach back" in err, err
    succeed(aviary, "restore", "--to", moment, "--path", "/app")
    client.sync("/")
    assert client.get("/app")[0] == b"good"


def test_a_clock_that_was_ahead_is_named(aviary: Run, make_server: MakeServer, tmp_path: Path) -> None:
    server = make_server()
    create_in_one_run(server, "/first")
    server.environment = wrong_clock(tmp_path, 8 * 3600) or pytest.skip("there is no C compiler")
    create_in_one_run(server, "/ahead")
    server.environment = {}
    create_in_one_run(server, "/good")
    words = ["--to", "0s"]
    for command in (["history", "/good"], ["log"]):
        code, out, err = aviary(*command, "--data", str(server.data), *words)
        assert code == 0 and "create" in out and "/ahead" not in out and "A clock was wrong" in err, out + err
    offered = succeed(aviary, "restore", server.data, "--plan", *words).split("these: --to ")[1].split()[0]
    assert children_after_restore(aviary, make_server(folder="new"), server.data, "--to", offered) == {"first", "ahead", "good"}


def test_a_deleted_log_is_named(aviary: Run, make_server: MakeServer) -> None:
    server = make_server()
    for path in ("/n0", "/n1", "/n2"):
        create_in_one_run(server, path)
    _, second, third = numbered(server, "log")
    second.unlink()
    for command in (["history", "/n1"], ["log"]):
        assert f"The logs have nothing between {zxid_of(second) - 1:#x} and {zxid_of(third):#x}" in succeed(aviary, *command, "--data", server.data)


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_logs_without_a_snapshot_come_back(kind: str, aviary: Run, make_server: MakeServer) -> None:
    server = make_server()
    create_in_one_run(server, "/old")
    for path in (server.data / "version-2").glob("snapshot.*"):
        path.unlink()
    assert children_after_restore(aviary, make_server(kind, folder="new"), server.data) == {"old"}


def test_files_are_judged_by_their_content(aviary: Run, make_server: MakeServer, kazoo: Connect, tmp_path: Path) -> None:
    server = make_server(snapCount=10).start().wait_serving()
    newest = write_until_a_snapshot(server, kazoo(server.address))
    names = {json.loads(line)["path"][1:] for line in aviary("snapshot", "--data", str(newest), "--json")[1].splitlines()}
    expected = {name for name in names if name.startswith("n")}
    assert expected
    for name, content in (("backup", newest.read_bytes()), ("snapshot.20261226", newest.read_bytes()), ("packed", gzip.compress(newest.read_bytes()))):
        (tmp_path / name).write_bytes(content)
        said = succeed(aviary, "restore", tmp_path / name, "--plan")
        assert f"The last transaction is 0x{newest.suffix[1:]}." in said and "damaged" not in said, said
        assert children_after_restore(aviary, make_server(folder=f"from-{name}"), tmp_path / name) == expected
    shutil.copy(server.data / "version-2/log.1", tmp_path / "copied")
    assert "/n0" in succeed(aviary, "log", "--data", tmp_path / "copied")
    properties = tmp_path / "zookeeper.properties"
    shutil.copy(server.cfg, properties)
    assert "created" in succeed(aviary, "history", "/n14", "--data", properties)
    for text, named in ((f"dataDir={tmp_path}/none\n", f"{tmp_path}/none/version-2"), ("hello\n", "is no log or snapshot")):
        properties.write_text(text)
        for words in (["restore", "--plan"], ["log", "--data"]):
            code, _, err = aviary(*words, str(properties))
            assert code == 1 and named in err, err
