"""`aviary recover`: a majority of the disks is permanently lost. The data loss report says what may be missing, and the ensemble serves again."""
import json
import re
import shlex
import shutil
import signal

import pytest

from harness import clients, places
from harness.launcher import Launcher
from harness.server import Server
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]


@pytest.fixture
def aviary(tmp_path):
    launcher = Launcher(tmp_path)
    launcher.home = tmp_path / "home" / "orders"
    yield launcher
    launcher("down", "--purge", "--ensemble", "orders")


def crash(aviary, *lost):
    """All servers are killed, and these ones lose their data. Returns copies of their folders."""
    aviary.do("kill", *(number for number, server in aviary.servers().items() if server["pid"]), "--accept-outage")
    aviary.do("down")
    copies = []
    for number in lost:
        copies.append(aviary.folder / f"lost{number}")
        shutil.copytree(aviary.home / str(number), copies[-1])
        shutil.rmtree(aviary.home / str(number) / "data")
    return copies


def proposed(text, *words):
    """The command in a message that has these words."""
    found = [line for line in re.findall(r"aviary recover [^\n]*", text) if all(word in line for word in words)]
    assert found, text
    return shlex.split(found[-1])[1:]


def test_an_ensemble_continues_with_the_disk_that_is_left(aviary, kazoo, started):
    aviary.do("up", "--detach", "--ensemble", "orders")
    addresses = aviary.addresses()
    client = kazoo(addresses)
    client.create("/kept", b"1")
    client.create("/mine", b"", ephemeral=True)
    assert "the ensemble serves clients" in aviary("recover", "--lost", "2,3")[2]
    aviary.do("wait", "--for", "synced")
    session = client.client_id[0]
    returned, _ = crash(aviary, 2, 3)

    code, _, err = aviary("recover")
    assert code == 1 and "server 2: there is no data in" in err, err
    before = {path: path.read_bytes() for path in aviary.home.rglob("*") if path.is_file() and path.name != "change.lock"}
    plan = aviary.do(*proposed(err, "--lost 2,3", "--plan"))
    assert re.search(r"that of server 1\. It ends with 0x\w+ of 20..-.*Z", plan) and "may be missing" in plan, plan
    assert before == {path: path.read_bytes() for path in before}, "--plan has changed a file"
    code, out, err = aviary("recover", "--lost", "2,3")
    assert code == 1 and "may be missing" in out and "nothing was changed" in err, out + err
    code, out, err = aviary(*proposed(err, "--accept-loss"), "--json")
    assert code == 0 and "Never start servers 2 and 3 with the old data again" in err, err
    out = json.loads(out)
    print(f"serves again after {out['milliseconds']} ms")
    assert not out["complete"] and out["source"] == "server 1" and out["milliseconds"] < 20_000
    # Clients keep their connect string, and hear that they may have lost something.
    assert sorted(out["connect"].split(",")) == sorted(addresses.split(","))
    assert set(aviary.servers()) == {1, 4, 5}
    eventually(lambda: client.client_id[0] != session and client.get("/kept")[0] == b"1", 40, "a new session of the old client")
    assert client.exists("/mine") is None
    client.create("/after", b"2")

    # A lost server returns with its old data and settings. Only its own ports are new, because the old ones are in use.
    text = (returned / "zoo.cfg").read_text().replace(str(aviary.home / "2"), str(returned))
    members = next(returned.glob("zoo.cfg.dynamic.*"))
    own = f"server.2=localhost:{places.free_port()}:{places.free_port()}:participant;{places.free_port()}"
    members.write_text(re.sub(r"server\.2=.*", own, members.read_text()))
    (returned / "zoo.cfg").write_text(re.sub(r"admin.serverPort=.*", "admin.enableServer=false", text))
    old = Server("aviary", aviary.folder / "old", int(own.rpartition(";")[2]), {})
    old.cfg = returned / "zoo.cfg"
    started.append(old)
    leader = aviary.leader()
    old.start()
    eventually(lambda: "Server 2 belongs to the ensemble" in (aviary.home / "1" / "server.log").read_text(), 30, "a call of the lost server")
    client.set("/after", b"3")
    aviary.do("wait", "--for", "synced")
    assert aviary.leader() == leader and set(aviary.servers()) == {1, 4, 5}
    assert old.alive and old.mode() is None, old.log
    old.stop(signal.SIGTERM)
    # The ensemble is an ordinary one again.
    aviary.do("restart", 4)
    aviary.do("wait", "--for", "synced")
    aviary.do("replace", 1)
    assert client.get("/after")[0] == b"3"


def test_nothing_is_missing_if_each_majority_had_a_survivor(aviary, kazoo):
    aviary.do("up", "--detach", "--ensemble", "orders", "-n", 4)
    client = kazoo(aviary.addresses(), timeout=40)
    client.create("/mine", b"1", ephemeral=True)
    session = client.client_id[0]
    crash(aviary, 1, 4)
    for words, text in ((("2,1,4",), "server 2 is not lost"), (("1",), "server 4: there is no data"), (("1,4,9",), "server 9 is no member")):
        code, _, err = aviary("recover", "--lost", *words)
        assert code != 0 and text in err, err
    out = aviary.do("recover", "--lost", "1,4")
    assert "No acknowledged write is missing" in out and "serves again" in out, out
    assert set(aviary.servers()) == {2, 3, 5, 6}
    eventually(lambda: client.get("/mine")[0] == b"1", 40, "the old client")
    assert client.client_id[0] == session, "the session has ended"
    aviary.do("down")
    code, _, err = aviary("recover")
    assert code == 1 and "the disks of a majority are there" in err and "aviary start 2 3 5 6" in err, err


def test_a_copy_that_reaches_further_is_used(aviary, kazoo, make_ensemble):
    aviary.do("up", "--detach", "--ensemble", "orders")
    client = kazoo(aviary.addresses())
    client.create("/a", b"1")
    aviary.do("stop", 1)
    eventually(lambda: client.set("/a", b"2"), 30, "a write without server 1")
    copy = aviary.folder / "copy"
    shutil.copytree(aviary.home / "2" / "data", copy)
    crash(aviary, 2, 3)
    alone = aviary.do("recover", "--lost", "2,3", "--plan")
    with_copy = aviary.do("recover", "--lost", "2,3", "--also", copy, "--plan")
    assert "server 1" in alone and f"that of {copy}" in with_copy
    # Data of another ensemble is no copy.
    other = make_ensemble(3).start().wait_ready()
    stranger = kazoo(other.addresses)
    for number in range(30):
        stranger.create(f"/{number}", b"other")
    code, _, err = aviary("recover", "--lost", "2,3", "--also", other.leader().data, "--plan")
    assert code == 65 and "belongs to another ensemble" in err, err
    aviary.do("recover", "--lost", "2,3", "--also", copy, "--accept-loss")
    assert kazoo(aviary.addresses()).get("/a")[0] == b"2"


def test_a_backup_goes_on_after_a_recovery(aviary, kazoo):
    aviary.do("up", "--detach", "--ensemble", "orders")
    folder = aviary.folder / "backup"
    with aviary.begin("backup", folder, "--ensemble", "orders") as process:
        def has(zxid):
            assert process.poll() is None, process.stderr.read()
            status = folder / "status.json"
            return status.exists() and int(json.loads(status.read_text())["zxid"], 16) >= zxid
        try:
            zxid = kazoo(aviary.addresses()).create("/kept", b"1", include_data=True)[1].czxid
            eventually(lambda: has(zxid), 40, "the first write in the backup")
            crash(aviary, 1, 2, 3)
            # No disk is left, and the backup has everything.
            aviary.do("recover", "--lost", "1,2,3", "--also", folder, "--accept-loss")
            client = kazoo(aviary.addresses())
            assert client.get("/kept")[0] == b"1"
            zxid = client.create("/after", b"2", include_data=True)[1].czxid
            eventually(lambda: has(zxid), 60, "the write after the recovery in the same backup")
        finally:
            process.terminate()
    assert sorted(each.name for each in folder.glob("history-*")) == ["history-1", "history-2"]
    assert "0x" in aviary.do("history", "/kept", "--data", folder)


@pytest.mark.parametrize("mark", ["2/data/recovering", "identity.next", "4"], ids=["staged", "named", "placed"])
def test_an_interrupted_recovery_is_repeated(aviary, kazoo, mark):
    aviary.do("up", "--detach", "--ensemble", "orders")
    kazoo(aviary.addresses()).create("/kept", b"1")
    aviary.do("wait", "--for", "synced")
    crash(aviary, 1, 3)
    words = ["recover", "--lost", "1,3", "--accept-loss"]
    with aviary.begin(*words) as process:
        eventually(lambda: process.poll() is not None or (aviary.home / mark).exists(), 30, mark, every=0.0005)
        process.kill()
    code, _, err = aviary(*words)
    if code:
        # All but the start was done, or even that.
        assert any(words in err for words in ("no member", "are there", "serves clients")), err
        aviary.do("up", "--detach", "--ensemble", "orders")
    aviary.do("wait", "--for", "ready")
    assert kazoo(aviary.addresses()).get("/kept")[0] == b"1"


def test_two_terminals_recover_an_ensemble_once(aviary, kazoo):
    aviary.do("up", "--detach", "--ensemble", "orders")
    kazoo(aviary.addresses()).create("/kept", b"1")
    aviary.do("wait", "--for", "synced")
    crash(aviary, 2, 3)
    words = ["recover", "--lost", "2,3", "--accept-loss"]
    with aviary.begin(*words) as first, aviary.begin(*words) as second:
        codes = sorted(process.wait(60) for process in (first, second))
    assert codes == [0, 1]
    assert set(aviary.servers()) == {1, 4, 5} and not (aviary.home / "1/data/before-recovery-2").exists()
    assert kazoo(aviary.addresses()).get("/kept")[0] == b"1"


@pytest.mark.parametrize("count", [3, 4], ids=["three", "four"])
def test_the_first_bill_counts_after_an_interruption(aviary, kazoo, count):
    aviary.do("up", "--detach", "--ensemble", "orders", "-n", count)
    client = kazoo(aviary.addresses())
    for number in range(9):
        client.create(f"/{number}", b"1")
    aviary.do("wait", "--for", "synced")
    lost = ",".join(map(str, range(3, count + 1)))
    crash(aviary, *range(3, count + 1))
    log = next(path for path in (aviary.home / "2/data/version-2").glob("log.*") if b"/7" in path.read_bytes())
    content = bytearray(log.read_bytes())
    content[content.index(b"/7")] ^= 1
    log.write_bytes(content)
    words = ["recover", "--lost", lost, "--accept-loss"]
    # The last server cannot get its data.
    obstacle = aviary.home / str(2 * count - 2) / "data/identity/full"
    obstacle.mkdir(parents=True)
    code, out, err = aviary(*words)
    assert code and "Acknowledged writes after that may be missing" in out, out + err
    assert (aviary.home / "1/data/before-recovery-1").exists() and (aviary.home / "identity.next").exists()
    for verb in (("up", "--detach", "--ensemble", "orders"), ("start", "1"), ("restart", "2"), ("restore", aviary.home / "1/data")):
        code, _, err = aviary(*verb)
        assert code == 1 and f"aviary recover --ensemble orders --lost {lost} --accept-loss" in err, (verb, err)
    findings = json.loads(aviary("doctor", "--json")[1])
    assert [each["code"] for each in findings] == ["recovery-interrupted"], findings
    shutil.rmtree(obstacle.parent)
    report = out.splitlines()[:2]
    assert aviary.do("recover", "--lost", lost, "--plan").splitlines()[:2] == report
    # Programs get the report from every attempt, too.
    code, out, err = aviary("recover", "--lost", lost, "--json")
    assert code == 1 and "nothing was changed" in err and not json.loads(out)["complete"], out + err
    assert json.loads(out)["last"] in report[0] and report[1] in err, out + err
    note = (aviary.home / "identity.next").read_text()
    assert aviary.do(*words).splitlines()[:2] == report
    # So release 0.2 leaves the files if it is killed when only the new identity and the start are left.
    aviary.do("down")
    (aviary.home / "state.json").unlink()
    (aviary.home / "identity.next").write_text(note)
    shutil.copy(aviary.home / "identity.former", aviary.home / "identity")
    assert "aviary recover --ensemble orders --lost" in aviary("up", "--detach", "--ensemble", "orders")[2]
    assert aviary.do(*words).splitlines()[:2] == report
    assert kazoo(aviary.addresses()).get("/8")[0] == b"1"


def test_an_interrupted_recovery_is_undone_if_the_lost_servers_come_back(aviary, kazoo):
    aviary.do("up", "--detach", "--ensemble", "orders")
    kazoo(aviary.addresses()).create("/kept", b"1")
    aviary.do("stop", "1")
    kazoo(aviary.addresses()).create("/later", b"2")
    copies = crash(aviary, 2, 3)
    # The second new server cannot get its data.
    obstacle = aviary.home / "5/data/identity/full"
    obstacle.mkdir(parents=True)
    assert aviary("recover", "--lost", "2,3", "--accept-loss")[0] and (aviary.home / "1/data/before-recovery-1").exists()
    for number, copy in zip("23", copies):
        shutil.copytree(copy / "data", aviary.home / number / "data")
    code, _, err = aviary("recover", "--plan")
    assert code == 1 and "To undo the interrupted recovery, type: aviary recover" in err, err
    code, _, err = aviary("recover")
    assert code == 1 and "was undone" in err, err
    aviary.do("up", "--detach", "--ensemble", "orders")
    aviary.do("wait", "--for", "synced")
    assert kazoo(aviary.addresses()).get("/later")[0] == b"2"
    # What was prepared for new servers is no obstacle for others.
    aviary.do("add")
    aviary.do("wait", "--for", "synced")
    assert len(aviary.servers()) == 4 and not (aviary.home / "5").exists()


@pytest.mark.parametrize("obstacle", ["identity/full", ""], ids=["while replacing", "while preparing"])
def test_later_attempts_that_need_fewer_new_servers_leave_no_folder(aviary, kazoo, obstacle):
    aviary.do("up", "--detach", "--ensemble", "orders", "-n", "5")
    kazoo(aviary.addresses()).create("/kept", b"1")
    aviary.do("wait", "--for", "synced")
    copies = crash(aviary, 2, 3, 4, 5)

    def interrupted(lost, last):
        """The last new server cannot get its data."""
        data = aviary.home / last / "data"
        shutil.rmtree(data, ignore_errors=True)
        if obstacle:
            (data / obstacle).mkdir(parents=True)
        else:
            data.parent.mkdir(exist_ok=True)
            data.write_text("")
        assert aviary("recover", "--lost", lost, "--accept-loss")[0] and (aviary.home / "6").exists()
        assert (aviary.home / "identity.next").exists() == bool(obstacle)
        shutil.rmtree(data) if obstacle else data.unlink()

    interrupted("2,3,4,5", "9")
    shutil.copytree(copies[0] / "data", aviary.home / "2/data")
    interrupted("3,4,5", "8")
    aviary.do("recover", "--lost", "3,4,5", "--accept-loss")
    assert {int(each.name) for each in aviary.home.glob("[0-9]")} == set(aviary.servers()) == {1, 2, 6, 7, 8}
    assert not (aviary.home / "successors").exists()
    assert kazoo(aviary.addresses()).get("/kept")[0] == b"1"


def test_a_disk_that_stays_lost_does_not_prevent_the_undo(aviary, kazoo):
    aviary.do("up", "--detach", "--ensemble", "orders", "-n", "5")
    kazoo(aviary.addresses()).create("/kept", b"1")
    aviary.do("wait", "--for", "synced")
    copies = crash(aviary, 3, 4, 5)
    # Server 1 gets its new data, and server 2 does not.
    identity = aviary.home / "2/data/identity"
    former = identity.read_bytes()
    obstacle = aviary.home / "2/data/identity.tmp/full"
    obstacle.mkdir(parents=True)
    assert aviary("recover", "--lost", "3,4,5", "--accept-loss")[0] and (aviary.home / "1/data/before-recovery-1").exists()
    assert identity.read_bytes() == former
    shutil.rmtree(obstacle.parent)
    for number, copy in zip("34", copies):
        shutil.copytree(copy / "data", aviary.home / number / "data")
    code, _, err = aviary("recover")
    assert code == 1 and "was undone" in err and "aviary replace 5" in err, err
    aviary("up", "--detach", "--ensemble", "orders")
    assert kazoo(aviary.addresses()).get("/kept")[0] == b"1"


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_servers_that_something_else_starts_get_new_directories(kind, make_ensemble, make_server, tmp_path):
    ensemble = make_ensemble([kind] * 3).start().wait_ready()
    aviary, client = Launcher(tmp_path), clients.kazoo(ensemble.addresses)
    client.create("/kept", b"1")
    client.create("/mine", b"", ephemeral=True)
    data = ["recover", "--data", ensemble[1].cfg]
    assert "the ensemble serves clients" in aviary(*data, "--plan")[2]
    eventually(lambda: len({server.zxid() for server in ensemble}) == 1, 30, "three equal servers")
    clients.let_go(client)
    ensemble.kill()
    target = make_server(kind, folder="target")
    code, _, err = aviary(*data, "--plan")
    assert code == 1 and "server 2: its disk was not named" in err, err
    code, out, err = aviary(*proposed(err, "--lost 2,3", "--plan"))
    assert code == 0 and "may be missing" in out and "with --above 0x" in err, out + err
    code, _, err = aviary(*data, "--lost", "2,3", "--into", target.data)
    assert code == 1 and "nothing was written" in err, err
    code, out, err = aviary(*proposed(err, "--accept-loss"))
    assert code == 0 and f"recovered into {target.data}" in out and "Never start server 2 and 3" in err, out + err
    target.start().wait_serving()
    reader = clients.kazoo(target.address)
    assert reader.get("/kept")[0] == b"1" and reader.exists("/mine") is None
    reader.create("/after", b"")
    clients.let_go(reader)


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_a_lost_server_cannot_join_although_no_zoo_cfg_was_changed(kind, make_ensemble, tmp_path):
    """No zoo.cfg names the ensemble, and the new servers have the old ids. Server 3 is of the given kind."""
    ensemble = make_ensemble(["aviary", "aviary", kind]).start().wait_ready()
    aviary, client = Launcher(tmp_path), clients.kazoo(ensemble.addresses)
    one, two, lost = ensemble
    client.create("/kept", b"1")
    clients.let_go(client)
    eventually(lambda: len({server.zxid() for server in ensemble}) == 1, 30, "three equal servers")
    ensemble.kill()
    promise = (lost.data / "version-2/acceptedEpoch").read_text()
    aviary.do("recover", "--data", one.cfg, "--lost", "2,3", "--into", tmp_path / "new", "--accept-loss")
    for server in (one, two):
        shutil.rmtree(server.data / "version-2")
        shutil.copytree(tmp_path / "new/version-2", server.data / "version-2")
    ensemble.start()
    client = clients.kazoo(one.wait_serving().address)
    client.create("/after", b"2")
    clients.let_go(client)
    eventually(lambda: "Server 3 has data from before the recovery" in one.log + two.log, 30, "a call of the lost server")
    # The others elect a leader without it.
    two.restart().wait_serving()
    assert lost.alive and lost.mode() is None, lost.log
    assert (lost.data / "version-2/acceptedEpoch").read_text() == promise
    # Without its data, it is a new server.
    lost.stop()
    shutil.rmtree(lost.data / "version-2")
    client = clients.kazoo(lost.start().wait_serving().address)
    assert client.get("/after")[0] == b"2"
    clients.let_go(client)
    if kind == "aviary":
        assert (lost.data / "version-2/firstEpoch").read_text() == (tmp_path / "new/version-2/firstEpoch").read_text()


def test_a_former_observer_does_not_bring_the_former_members_back(make_ensemble, tmp_path):
    """An observer of Apache ZooKeeper names no epoch when it asks for the leader. But it names its members."""
    settings = {"reconfigEnabled": "true", "standaloneEnabled": "false"}
    ensemble = make_ensemble(["aviary"] * 3 + ["apache"], config=settings, observers=[4]).start().wait_ready()
    one, two, _, observer = ensemble
    ensemble.kill()
    Launcher(tmp_path).do("recover", "--data", one.cfg, "--lost", "2,3,4", "--into", tmp_path / "new", "--accept-loss")
    # The new ensemble has servers 1 and 2 only.
    for server in (one, two):
        shutil.rmtree(server.data)
        shutil.copytree(tmp_path / "new", server.data)
        server.members = ensemble.members[:2]
        server.write_files()
    observer.start()
    one.start()
    eventually(lambda: "Notification: my state:LOOKING" in observer.log.rpartition("Reading configuration from")[2], 60, "a vote of server 1")
    client = clients.kazoo(two.start().wait_serving().address)
    config = client.get("/zookeeper/config")[0].decode()
    clients.let_go(client)
    assert re.findall(r"server\.(\d)", config) == ["1", "2"], config
    eventually(lambda: "Server 4 has data from before the recovery" in one.log + two.log, 60, "a call of the observer")
    assert observer.mode() is None
