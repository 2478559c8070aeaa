"""`aviary backup`: a running copy of an ensemble of either kind, from which every moment comes back, in new servers or in one subtree."""
import contextlib
import json
import re
import shutil
import signal
import subprocess
import tarfile
import threading

import pytest
from kazoo.security import make_acl, make_digest_acl

from harness import clients, places, trees
from harness.launcher import Launcher
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(150)]


@contextlib.contextmanager
def load(addresses):
    """Writes a counter all the time. Yields the numbers and the zxids that were acknowledged."""
    client, written, over = clients.kazoo(addresses), [], threading.Event()
    client.ensure_path("/counter")

    def write():
        while not over.is_set():
            number = len(written) + 1
            written.append((number, client.set("/counter", str(number).encode()).mzxid))
    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield written
    finally:
        over.set()
        thread.join()
        clients.let_go(client)


def restored(aviary, make_server, folder, to, number, kind="aviary"):
    """Restores a moment into a new server, and returns a client of it."""
    target = make_server(kind, folder=f"restored{number}")
    target.data.joinpath("version-2").mkdir(exist_ok=True)
    aviary.do("restore", folder, *(["--to", to] if to else []), "--into", target.data)
    target.start().wait_serving()
    return clients.kazoo(target.address)


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_every_acknowledged_moment_comes_back(kind, make_ensemble, make_server, backup, tmp_path):
    # The leader keeps what the backup misses while it is away.
    ensemble, aviary = make_ensemble([kind] * 3, config={"commitLogCount": 100_000}).start().wait_ready(), Launcher(tmp_path)
    # The servers' own files name the members. Without them, the servers themselves do.
    copy = backup(*(["--config", ensemble[1].cfg] if kind == "aviary" else ["--server", ensemble.addresses]))
    with load(ensemble.addresses) as written:
        copy.has(eventually(lambda: written and written[-1][1]))
        # The backup may have begun just now, so only what comes next must be there.
        begun = len(written)
        copy.has(eventually(lambda: len(written) > begun + 200 and written[-1][1]))
        # The backup is killed at any moment, and continues.
        copy.stop(signal.SIGKILL)
        count = len(written)
        eventually(lambda: len(written) > count + 200)
        copy.start()
        copy.has(written[-1][1])
    copy.has(written[-1][1])
    assert [each.name for each in copy.folder.glob("history-*")] == ["history-1"], copy.said
    # The second number is from the time without a backup. The leader had it in its memory or log.
    for place, (number, zxid) in enumerate([written[begun + 50], written[count + 100], written[-1]]):
        reader = restored(aviary, make_server, copy.folder, f"{zxid:#x}", place)
        assert reader.get("/counter")[0] == str(number).encode()
        clients.let_go(reader)
    out = aviary.do("backup", "--status", copy.folder)
    assert " s behind, at 0x" in out and "can be restored" in out, out
    copy.stop()
    code, out, _ = aviary("backup", "--status", copy.folder, "--json")
    assert code == 1 and json.loads(out)["running"] is False, out


def test_after_an_absence_older_moments_stay_and_no_gap_is_bridged(make_ensemble, make_server, backup, tmp_path):
    # These servers always send a snapshot, as they would after a long absence.
    ensemble = make_ensemble(3, config={"forceSnapshotSync": "true"}).start().wait_ready()
    aviary, copy, client = Launcher(tmp_path), backup("--server", ensemble.addresses), clients.kazoo(ensemble.addresses)
    zxids = [client.create("/a", b"0", include_data=True)[1].czxid]
    copy.has(zxids[0])
    zxids += [client.set("/a", b"%d" % number).mzxid for number in range(1, 10)]
    copy.has(zxids[-1])
    copy.stop()
    missed = client.set("/a", b"missed").mzxid
    copy.start().has(client.set("/a", b"missed, too").mzxid)
    last = client.set("/a", b"last").mzxid
    copy.has(last)
    assert "history-2 begins" in copy.said
    for place, (to, wanted) in enumerate([(f"{zxids[4]:#x}", b"4"), (f"{last:#x}", b"last")]):
        reader = restored(aviary, make_server, copy.folder, to, place)
        assert reader.get("/a")[0] == wanted
        clients.let_go(reader)
    code, _, err = aviary("restore", copy.folder, "--to", f"{missed:#x}", "--plan")
    assert code != 0 and "has nothing between" in err and "--to" in err, err
    # The other verbs read all parts, and name the gap between them.
    code, out, err = aviary("history", "/a", "--data", copy.folder)
    assert code == 0 and "nothing between" in err and "before the next logs: /a" in out, out + err
    # The first snapshot may have the first write already.
    later = [f"{zxid:#x}" for zxid in zxids[1:]]
    assert all(f"{zxid}  " in out for zxid in (*later, f"{last:#x}")) and f"  {missed:#x}  session" not in out, out
    events = [json.loads(line)["zxid"] for line in aviary.do("log", "--data", copy.folder, "--path", "/a", "--json").splitlines()]
    events = [zxid for zxid in events if zxid != f"{zxids[0]:#x}"]
    assert events[:len(later)] == later and events[-1] == f"{last:#x}", events
    assert "/a  " in aviary.do("snapshot", "--data", copy.folder, "--path", "/a")
    clients.let_go(client)


def test_a_command_gets_a_stream_that_unpacks_as_a_backup(make_ensemble, make_server, backup, tmp_path):
    ensemble, aviary = make_ensemble(1, config={"standaloneEnabled": "false"}).start().wait_ready(), Launcher(tmp_path)
    stream, folder = tmp_path / "stream.tar", tmp_path / "unpacked"
    copy = backup("--server", ensemble.addresses, more=("--command", f"cat >{stream}"))
    with load(ensemble.addresses) as written:
        # The tar can be read while it grows.
        eventually(lambda: len([name for name in tarfile.open(stream, ignore_zeros=True).getnames() if "/log." in name]) > 2, 40)
    copy.has(written[-1][1])
    copy.stop()
    folder.mkdir()
    subprocess.run(["tar", "-xf", stream, "-C", folder], check=True)
    number, zxid = written[-5]
    reader = restored(aviary, make_server, folder, f"{zxid:#x}", 0)
    assert reader.get("/counter")[0] == str(number).encode()
    clients.let_go(reader)


def test_a_stream_goes_on_after_damage_in_a_log_that_was_read_back(make_ensemble, make_server, backup, tmp_path):
    ensemble, aviary = make_ensemble(1, config={"standaloneEnabled": "false"}).start().wait_ready(), Launcher(tmp_path)
    copy, client = backup("--server", ensemble.addresses), clients.kazoo(ensemble.addresses)
    copy.has(client.create("/a", include_data=True)[1].czxid)
    copy.has(max(client.set("/a", b"value %d." % number).mzxid for number in range(20)))
    stream, folder, go = tmp_path / "stream.tar", tmp_path / "unpacked", tmp_path / "go"
    # After a restart, the observer begins another log. The first command ends when the test says so.
    copy.stop().start("--command", f"if [ -e {go} ]; then cat >{stream}; else until [ -e {go} ]; do sleep 0.1; done; fi")
    copy.has(client.set("/a", b"later").mzxid)
    [log] = [each for each in copy.folder.glob("history-1/version-2/log.*") if b"value 10." in each.read_bytes()]
    eventually(lambda: (copy.folder / "history-1/checked").read_text().split()[1] == f"0x{log.suffix[1:]}")
    with open(log, "r+b") as file:
        file.seek(log.read_bytes().index(b"value 10."))
        file.write(b"V")
    go.touch()
    eventually(lambda: (copy.folder / "history-2/since").exists(), 60, "the next part")
    copy.has(client.set("/a", b"last").mzxid)
    clients.let_go(client)
    assert f"{log} is damaged" in copy.stop().said
    folder.mkdir()
    subprocess.run(["tar", "-xf", stream, "-C", folder], check=True)
    assert not (folder / "history-1/until").exists()
    reader = restored(aviary, make_server, folder, None, 0)
    assert reader.get("/a")[0] == b"last"
    clients.let_go(reader)


def test_a_command_that_reads_nothing_does_not_stop_the_backup(make_ensemble, backup):
    ensemble = make_ensemble(1, config={"standaloneEnabled": "false"}).start().wait_ready()
    client = clients.kazoo(ensemble.addresses)
    for number in range(4):
        client.create(f"/{number}", b"x" * 100_000)
    copy = backup("--server", ensemble.addresses, more=("--command", "exec sleep 60"))
    copy.has(client.create("/last", include_data=True)[1].czxid)
    clients.let_go(client)
    # At its end it waits for the command, until another signal comes a second later.
    copy.process.terminate()
    eventually(lambda: "waiting for the command, which has not read everything" in copy.said, 30)
    assert copy.process.poll() is None

    def ended():
        copy.process.terminate()
        return copy.process.poll() is not None
    eventually(ended, 20, "the end of the backup", every=0.5)


def test_one_subtree_goes_back_while_clients_go_on(make_ensemble, backup, tmp_path):
    ensemble, aviary = make_ensemble(1, config={"standaloneEnabled": "false"}).start().wait_ready(), Launcher(tmp_path)
    copy, client = backup("--server", ensemble.addresses), clients.kazoo(ensemble.addresses)
    copy.has(client.create("/first", include_data=True)[1].czxid)
    client.add_auth("digest", "ann:secret")
    closed = [make_digest_acl("ann", "secret", all=True), make_acl("world", "anyone", read=True)]
    for path, data in {"/app": b"1", "/app/kept": b"k", "/app/lost": b"l", "/app/lost/deep": b"d", "/app/changed": b"old", "/other": b"1"}.items():
        client.create(path, data, acl=closed if path == "/app/lost" else None)
    moment = client.set("/app", b"2").mzxid
    client.delete("/app/lost", recursive=True)
    client.set("/app/changed", b"new")
    client.set_acls("/app/kept", closed)
    client.create("/app/new/below", makepath=True)
    client.create("/app/busy/session", ephemeral=True, makepath=True)
    copy.has(client.set("/other", b"2").mzxid)
    (tmp_path / "user").write_text("ann:secret\n")
    words = ["restore", copy.folder, "--to", f"{moment:#x}", "--path", "/app", "--server", ensemble.addresses, "--credential", tmp_path / "user"]
    expected = ["~ /app/changed data", "~ /app/kept ACL", "+ /app/lost", "+ /app/lost/deep", "- /app/new", "- /app/new/below",
                "= /app/busy/session stays: a session uses it", "= /app/busy stays: a session uses it"]
    assert aviary.do(*words, "--plan").splitlines() == expected
    assert client.get("/app/changed")[0] == b"new"
    assert aviary.do(*words).splitlines() == expected
    assert client.get("/app/changed")[0] == b"old" and client.get("/app/lost/deep")[0] == b"d"
    assert {each.id.id[:4] for each in client.get_acls("/app/lost")[0]} == {"ann:", "anyo"}
    assert [each.id.id for each in client.get_acls("/app/kept")[0]] == ["anyone"]
    assert client.exists("/app/new") is None and client.exists("/app/busy/session") and client.get("/other")[0] == b"2"
    assert aviary.do(*words, "--plan").splitlines() == expected[-2:]
    clients.let_go(client)


def test_other_servers_tell_their_administrator_the_clients(make_ensemble, backup, tmp_path):
    config = {"standaloneEnabled": "false", "admin.enableServer": "true", "admin.serverPort": places.free_port(), **trees.SUPER_DIGEST}
    ensemble, aviary = make_ensemble(1, config=config).start().wait_ready(), Launcher(tmp_path)
    client = clients.kazoo(ensemble.addresses, auth_data=[("digest", "ann:secret")])
    host, port = client._connection._socket.getsockname()[:2]
    (tmp_path / "root").write_text("super:super\n")
    copy = backup("--server", ensemble.addresses, "--credential", tmp_path / "root")
    copy.has(client.create("/early", include_data=True)[1].czxid)
    eventually(lambda: list(copy.folder.glob("history-1/clients/1/*")), 20, "the records")
    copy.has(client.create("/late", include_data=True)[1].czxid)
    clients.let_go(client)
    copy.stop()
    ensemble[1].stop()
    told = aviary.do("history", "/late", "--data", copy.folder)
    assert f" from {host}:{port} as digest:ann  created" in told, told


def test_a_managed_ensemble_needs_no_addresses_and_a_folder_has_one_backup(backup, tmp_path, monkeypatch):
    aviary = Launcher(tmp_path)
    monkeypatch.setenv("AVIARY_HOME", aviary.environment["AVIARY_HOME"])
    aviary.do("up", "--detach", "--ensemble", "orders")
    try:
        copy, client = backup("--ensemble", "orders", more=("--keep", "7d")), clients.kazoo(aviary.addresses())
        copy.has(client.create("/a", b"1", include_data=True)[1].czxid)
        code, _, err = aviary("backup", copy.folder)
        assert code == 1 and "another backup" in err, err
        # The backup has what the servers have recorded of their clients.
        copy.has(client.set("/a", b"1").mzxid)
        told = r"session 0x\w+ from [\d.]+:\d+  data changed"
        eventually(lambda: re.search(told, aviary.do("history", "/a", "--data", copy.folder)), 20, "the address in the backup")
        assert "backup" not in aviary("doctor")[1]
        # The next server replaces every member that the backup knows.
        for number in (1, 2, 3):
            aviary.do("replace", number)
        copy.has(client.retry(client.set, "/a", b"2").mzxid)
        clients.let_go(client)
        copy.stop()
        assert f"aviary backup {copy.folder} --ensemble orders --keep 7d" in aviary("doctor")[1]
        # Without the ensemble, the backup still holds what it has, and says so.
        aviary.do("down")
        former = copy.status()
        copy.start("--keep", "7d")
        eventually(lambda: not copy.status()["ended"], 20, "the next status")
        known = "completeMs", "sinceMs", "zxid"
        assert [copy.status()[name] for name in known] == [former[name] for name in known]
        copy.stop()
        assert "has nothing yet" not in aviary("backup", "--status", copy.folder)[1]
    finally:
        aviary("down", "--purge")


def test_a_backup_goes_on_after_the_recovery_of_an_ensemble_without_a_name(make_ensemble, backup, tmp_path):
    ensemble = make_ensemble(["aviary"] * 3).start().wait_ready()
    copy, client = backup("--config", ensemble[1].cfg), clients.kazoo(ensemble.addresses)
    copy.has(client.create("/kept", b"1", include_data=True)[1].czxid)
    clients.let_go(client)
    ensemble.kill()
    Launcher(tmp_path).do("recover", "--data", ensemble[1].cfg, "--also", copy.folder, "--lost", "2,3", "--into", tmp_path / "new",
                          "--accept-loss")
    for server in ensemble:
        shutil.rmtree(server.data / "version-2")
        shutil.copytree(tmp_path / "new/version-2", server.data / "version-2")
    client = clients.kazoo(ensemble.start().wait_ready().addresses)
    copy.has(client.create("/after", b"2", include_data=True)[1].czxid)
    clients.let_go(client)
    assert not any("before the recovery" in server.log for server in ensemble)
    assert not list(copy.folder.rglob("firstEpoch"))


@pytest.mark.parametrize("key", ["aviary.ensemble", "aviary.foundingId"])
def test_keep_spares_the_history_of_an_earlier_installation(key, make_ensemble, make_server, backup, tmp_path):
    """Like that of the Helm chart, this backup knows only addresses."""
    ensemble = make_ensemble(["aviary"] * 3, config={key: "first" if key == "aviary.ensemble" else "true"}).start().wait_ready()
    copy, client = backup("--server", ensemble.addresses, more=("--keep", "1s")), clients.kazoo(ensemble.addresses)
    copy.has(client.create("/old", b"1", include_data=True)[1].czxid)
    clients.let_go(client)
    copy.stop()
    ensemble.kill()
    for server in ensemble:
        shutil.rmtree(server.data / "version-2")
        server.cfg.write_text(server.cfg.read_text().replace("=first", "=second"))
    with load(ensemble.start().wait_ready().addresses):
        copy.start("--keep", "1s")
        eventually(lambda: not (copy.folder / "history-1").exists(), 90, "the end of the first part")
    [earlier] = copy.folder.glob("earlier-*")
    client = restored(Launcher(tmp_path), make_server, earlier, None, 1)
    assert set(client.get_children("/")) == {"old", "zookeeper"} and str(earlier) in copy.said
    clients.let_go(client)
