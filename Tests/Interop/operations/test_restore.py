"""`aviary restore`: every moment that the files of a server reach, and servers of both kinds that start from it."""
import contextlib
import json
import os
import pty
import re
import shutil
import subprocess
import time

import pytest

from harness import clients, places, trees
from harness.launcher import Launcher
from harness.slow_disk import SlowDisk
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_an_ensemble_goes_back_to_any_moment(kind, make_ensemble, make_server, tmp_path):
    ensemble = make_ensemble([kind] * 3).start().wait_ready()
    aviary, client, folder = Launcher(tmp_path), clients.kazoo(ensemble.addresses), tmp_path / "copy"
    client.create("/counter", b"0")
    client.create("/early", b"here")
    moments = {}
    for number in range(1, 21):
        moments[number] = client.set("/counter", str(number).encode())
        if number == 10:
            client.delete("/early")
    # A majority has logged the last write. It may not include every server.
    leader = eventually(ensemble.leader, 30, "a leader")
    shutil.copytree(leader.data, folder)
    seen = client.last_zxid
    clients.let_go(client)

    wanted = f"{moments[7].mzxid:#x}"
    code, out, err = aviary("restore", folder, "--to", wanted, "--plan")
    assert code == 0 and f"The last transaction is {wanted} of " in out and "/early" in out, out + err
    time_of_15 = json.loads(next(line for line in aviary("log", "--data", folder, "--json")[1].splitlines()
                                 if f'"{moments[15].mzxid:#x}"' in line))["time"]
    for number, (to, product) in enumerate([(wanted, "apache"), (wanted, "aviary"), (time_of_15, "aviary"), (None, "apache")]):
        target = make_server(product, folder=f"restored{number}")
        target.data.joinpath("version-2").mkdir(exist_ok=True)
        code, out, err = aviary("restore", folder, *(["--to", to] if to else []), "--into", target.data)
        assert code == 0, out + err
        target.start().wait_serving()
        reader = clients.kazoo(target.address)
        data = int(reader.get("/counter")[0])
        assert data == 7 if to == wanted else data == 20 if to is None else data >= 15
        assert (reader.exists("/early") is not None) == (to == wanted)
        # Clients that have seen the old ensemble accept the new one.
        reader.set("/counter", b"new")
        assert reader.last_zxid > seen
        clients.let_go(reader)
        target.stop()
    assert "is the history of a server" in aviary("restore", folder, "--into", target.data)[2]


def test_a_stopped_ensemble_gets_the_data_of_a_moment(tmp_path):
    aviary = Launcher(tmp_path)
    aviary.do("up", "--detach", "--ensemble", "orders")
    try:
        client = clients.kazoo(aviary.addresses())
        client.create("/a", b"1")
        before = f"{client.set('/a', b'2').mzxid:#x}"
        client.set("/a", b"3")
        clients.let_go(client)
        data = next(tmp_path.glob("home/orders/*/data"))
        assert "Stop it first" in aviary("restore", data)[2]
        aviary.do("down")
        # A reader that ends early, such as `grep -q`, ends no restore.
        reader, writer = os.pipe()
        os.close(reader)
        new = [tmp_path / f"new{number}" for number in range(3)]
        words = [word for target in new for word in ("--into", target)]
        assert subprocess.run([places.aviary_binary(), "restore", data, *words], env=aviary.environment, stdout=writer).returncode == 0
        os.close(writer)
        assert all(list(target.glob("version-2/snapshot.*")) for target in new)
        out = aviary.do("restore", data, "--to", before)
        assert "1 later transaction" in out or "later transactions" in out, out
        aviary.do("up", "--detach", "--ensemble", "orders")
        client = clients.kazoo(aviary.addresses())
        assert client.get("/a")[0] == b"2"
        clients.let_go(client)
    finally:
        aviary("down", "--purge")


def test_the_next_start_completes_an_interrupted_restore(tmp_path):
    aviary, home = Launcher(tmp_path), tmp_path / "home" / "orders"
    aviary.do("up", "--detach", "--ensemble", "orders")
    try:
        client = clients.kazoo(aviary.addresses())
        before = f"{client.create('/kept', b'', include_data=True)[1].czxid:#x}"
        client.create("/undone")
        clients.let_go(client)
        aviary.do("wait", "--for", "synced")
        aviary.do("down")
        aviary.do("restore", home / "1" / "data", "--to", before)
        former = next((home / "1" / "data").glob("before-restore-*")).name
        assert not list(home.glob("*/data/resto*"))
        # So the program leaves the files if it is killed when server 3 still has its former data.
        for number in "123":
            data = home / number / "data"
            (data / "restoring").mkdir()
            (data / "version-2").rename(data / "restoring" / "version-2")
        (data / former).rename(data / "version-2")
        (home / "restoring").write_text(f"{former} 1 2 3\n")
        code, out, _ = aviary("doctor")
        assert code == 1 and "aviary up -e orders" in out and "aviary recover" not in out, out
        code, out, err = aviary("start", "2", "3")
        assert code == 0 and "a restore of orders was interrupted" in err, out + err
        client = clients.kazoo(aviary.addresses())
        client.create("/acknowledged")
        aviary.do("start", "1")
        aviary.do("wait", "--for", "synced")
        assert set(client.get_children("/")) == {"kept", "acknowledged", "zookeeper"}
        clients.let_go(client)
        assert not (home / "restoring").exists() and not list(home.glob("*/data/resto*"))
        # So it leaves them if it is killed while it still writes the new data.
        aviary.do("stop", "1")
        (home / "copies").write_text("")
        (home / "1/data/restoring").mkdir()
        aviary.do("start", "1")
        assert not (home / "copies").exists() and not (home / "1/data/restoring").exists()
    finally:
        aviary("down", "--purge")


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_restored_servers_keep_the_members_of_their_own_files(kind, make_ensemble, tmp_path):
    aviary = Launcher(tmp_path)
    aviary.do("up", "--detach", "--ensemble", "orders")
    try:
        # From now on, the data names the members, with a version.
        aviary.do("replace", "1")
        client = clients.kazoo(aviary.addresses())
        client.create("/kept", b"1")
        clients.let_go(client)
        aviary.do("wait", "--for", "synced")
        aviary.do("down")
        new = make_ensemble([kind] * 3, config={"reconfigEnabled": "true", "standaloneEnabled": "false"})
        for server in new:
            # As on three hosts, one after the other: in different seconds.
            time.sleep(1)
            aviary.do("restore", tmp_path / "home" / "orders" / "2" / "data", "--into", server.data)
        assert len({(server.data / "version-2/currentEpoch").read_text() for server in new}) == 1
        new.start().wait_ready()
        client = clients.kazoo(new.addresses)
        assert client.get("/kept")[0] == b"1"
        config = client.get("/zookeeper/config")[0].decode()
        assert all(member.partition("=")[2] in config for member in new.members), config
        clients.let_go(client)
    finally:
        aviary("down", "--purge")


def written_after_restore(aviary, folder, servers, *words):
    """Restores the files into each server in turn, starts them, and returns the zxid of their first write."""
    for server in servers:
        code, out, err = aviary("restore", folder, "--into", server.data, *words)
        assert code == 0, out + err
    for server in servers:
        server.start()
    for server in servers:
        server.wait_serving()
    client = clients.kazoo(servers[0].address)
    zxid = client.set("/kept", b"2").mzxid
    clients.let_go(client)
    for server in servers:
        server.stop()
    return zxid


@pytest.fixture
def files(make_server):
    """The data directory of a stopped server that has the znode /kept."""
    server = make_server("aviary").start().wait_serving()
    client = clients.kazoo(server.address)
    client.create("/kept", b"1")
    clients.let_go(client)
    server.stop()
    return server.data


@pytest.mark.parametrize("is_alone", [False, True], ids=["ensemble", "standalone"])
def test_a_second_restore_of_the_same_files_continues_above_the_first(is_alone, files, make_ensemble, make_server, tmp_path):
    aviary = Launcher(tmp_path)
    servers = [make_server("aviary", folder="restored")] if is_alone else list(make_ensemble(["aviary"] * 3))
    first = written_after_restore(aviary, files, servers)
    for server in servers:
        shutil.rmtree(server.data / "version-2")
    # The epoch grows with each second, and with each election.
    time.sleep(2)
    assert written_after_restore(aviary, files, servers) >> 32 > first >> 32


def test_a_restored_server_that_has_run_standalone_brings_no_epoch_into_an_ensemble(files, make_ensemble, make_server, tmp_path):
    """With that epoch, it would win an election against servers that have got the same data, and more writes since."""
    alone, (member, *others) = make_server("aviary", folder="restored"), make_ensemble(["aviary"] * 3)
    first = written_after_restore(Launcher(tmp_path), files, [alone])
    # A restart continues the epoch.
    client = clients.kazoo(alone.start().wait_serving().address)
    assert client.set("/kept", b"3").mzxid >> 32 == first >> 32
    clients.let_go(client)
    alone.stop()
    shutil.copytree(alone.data / "version-2", member.data / "version-2", dirs_exist_ok=True)
    assert member.start().process.wait(30) != 0
    member.stop()
    assert "If this server has the only data, remove currentEpoch and acceptedEpoch" in member.log
    for name in ("currentEpoch", "acceptedEpoch"):
        (member.data / "version-2" / name).unlink()
    for server in others:
        shutil.copytree(member.data / "version-2", server.data / "version-2", dirs_exist_ok=True)
    for server in (member, *others):
        server.start()
    client = clients.kazoo(others[0].wait_serving().address)
    assert client.get("/kept")[0] == b"3"
    clients.let_go(client)


def test_a_restored_server_that_has_run_standalone_continues_as_an_only_voter(files, make_ensemble, make_server, tmp_path):
    alone, (voter,) = make_server("aviary", folder="restored"), make_ensemble(["aviary"], config={"standaloneEnabled": "false"})
    first = written_after_restore(Launcher(tmp_path), files, [alone])
    shutil.copytree(alone.data / "version-2", voter.data / "version-2", dirs_exist_ok=True)
    client = clients.kazoo(voter.start().wait_serving().address)
    assert voter.mode() == "leader" and client.exists("/kept").mzxid == first
    clients.let_go(client)


@pytest.mark.parametrize("is_alone", [False, True], ids=["ensemble", "standalone"])
def test_restores_in_quick_succession_continue_above_each_other(is_alone, files, make_ensemble, make_server, tmp_path):
    """Files that were restored a moment ago lead to epochs that the clock has not reached."""
    aviary, young = Launcher(tmp_path), tmp_path / "young"
    servers = [make_server("aviary", folder="restored")] if is_alone else list(make_ensemble(["aviary"] * 3))
    zxids = [written_after_restore(aviary, files, servers)]
    shutil.copytree(servers[0].data, young)
    for source in (young, young, files):
        for server in servers:
            shutil.rmtree(server.data / "version-2")
        zxids.append(written_after_restore(aviary, source, servers))
    epochs = [zxid >> 32 for zxid in zxids]
    assert epochs == sorted(set(epochs)), epochs


@pytest.mark.parametrize("is_alone", [False, True], ids=["ensemble", "standalone"])
def test_apache_continues_above_a_former_restore_with_the_proposed_zxid(is_alone, files, make_ensemble, make_server, tmp_path):
    aviary = Launcher(tmp_path)
    servers = [make_server("apache", folder="restored")] if is_alone else list(make_ensemble(["apache"] * 3))
    first = written_after_restore(aviary, files, servers)
    for server in servers:
        shutil.rmtree(server.data / "version-2")
    err = aviary("restore", files, "--into", servers[0].data, "--plan")[2]
    words = re.search(r"if Apache ZooKeeper .* (--above 0x\w+)", err)[1].split()
    assert written_after_restore(aviary, files, servers, *words) >> 32 > first >> 32


def test_a_restore_says_when_the_clock_cannot_help(files, make_server, tmp_path):
    aviary, server = Launcher(tmp_path), make_server("aviary", folder="restored")
    err = aviary("restore", files, "--into", server.data, "--plan")[2]
    assert "ahead of the clock" not in err, err
    seen = written_after_restore(aviary, files, [server])
    words = ["restore", server.data, "--into", tmp_path / "again"]
    code, _, err = aviary(*words, "--plan")
    assert code == 0 and "If another ensemble has run from them" in err, err
    assert "--above" not in aviary(*words, "--plan", "--above", hex(seen))[2]
    assert not (tmp_path / "home").exists(), "--plan has written a file"
    # A home that cannot be written stops no restore.
    (tmp_path / "home").write_text("")
    code, out, err = aviary(*words)
    assert code == 0 and "restored into" in out and "the next restore may need --above" in err, out + err


def test_a_restore_continues_above_a_named_zxid(files, make_server, tmp_path):
    # The clock reaches this epoch in 2054.
    aviary, server, seen = Launcher(tmp_path), make_server("aviary", folder="restored"), 900_000_000 << 32 | 7
    for wrong in ("2026-12-23T06:17", "soon", "0x7fffffff00000000"):
        code, _, err = aviary("restore", files, "--into", server.data, "--above", wrong)
        assert code == 64 and f"--above is a zxid such as 0x3ea00000005, not {wrong}" in err, err
    assert "--above needs --into DIR" in aviary("restore", files, "--above", hex(seen))[2]
    assert written_after_restore(aviary, files, [server], "--above", hex(seen)) > seen


def test_a_terminal_shows_how_far_a_subtree_is_back(make_server, tmp_path):
    server = make_server("aviary")
    disk = SlowDisk(server)
    client = clients.kazoo(server.start().wait_serving().address)
    client.create("/app/lost", makepath=True)
    moment = client.create("/app/gone", include_data=True)[1].czxid
    client.delete("/app", recursive=True)
    # Work of less than half a second shows nothing.
    disk.slow(600)
    master, terminal = pty.openpty()
    words = ["restore", server.data, "--to", f"{moment:#x}", "--path", "/app", "--server", server.address]
    with subprocess.Popen([places.aviary_binary(), *words], env=Launcher(tmp_path).environment, stdout=terminal, stderr=terminal) as process:
        os.close(terminal)
        shown = b""
        # Reading fails when the program has closed the terminal.
        with contextlib.suppress(OSError), open(master, "rb", buffering=0) as screen:
            while piece := screen.read(4096):
                shown += piece
    disk.heal()
    clients.let_go(client)
    assert process.returncode == 0, shown
    # The line is erased before the result.
    assert re.search(rb"\rchanging, [1-3] of 3 changes, [\d.]+ s\x1b\[K\r\x1b\[K/app is as it was", shown), shown


def test_damage_is_named_and_what_lies_before_it_can_be_restored(make_server, tmp_path):
    aviary, server = Launcher(tmp_path), make_server("aviary").start().wait_serving()
    client = clients.kazoo(server.address)
    for number in range(100):
        client.create(f"/{number}", b"x" * 100)
    middle = f"{client.get('/50')[1].czxid:#x}"
    clients.let_go(client)
    server.stop()
    log = max((server.data / "version-2").glob("log.*"), key=lambda path: path.stat().st_size)
    content = bytearray(log.read_bytes())
    content[content.index(b"/70")] ^= 1
    log.write_bytes(content)
    code, _, err = aviary("restore", server.data, "--plan")
    assert code != 0 and str(log) in err and "offset" in err, err
    out = aviary.do("restore", server.data, "--to", middle, "--plan")
    assert middle in out


def test_a_wrong_byte_in_the_last_record_is_named(make_server, tmp_path):
    aviary, server = Launcher(tmp_path), make_server("aviary").start().wait_serving()
    session = server.session()
    for path in ("/first", "/last"):
        assert trees.create(session, path, b"x" * 100) == path
    last = server.zxid()
    # The end of the session would be the last record.
    server.kill()
    assert "damaged" not in aviary("restore", server.data, "--plan")[2]
    log = max((server.data / "version-2").glob("log.*"), key=lambda path: path.stat().st_size)
    content = bytearray(log.read_bytes())
    offset = content.index(b"/last") + 1
    content[offset] ^= 1
    log.write_bytes(content)
    code, out, err = aviary("restore", server.data, "--plan")
    assert code == 0 and f"The last transaction is {last - 1:#x}" in out, out + err
    assert f"{log} is damaged at offset {offset}" in err and f"transaction {last:#x}" in err, err
