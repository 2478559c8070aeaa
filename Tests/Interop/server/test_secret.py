"""The secret between servers whose configuration the user writes: turning it on, replacing it, and turning it off."""
import contextlib
import pathlib
import stat
from typing import Any

import pytest

from harness import clients, secret, trees
from harness.latches import Latches
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(180)]


def give(servers: Any, text: str) -> None:
    for server in servers:
        (server.folder / "aviary.secret").write_text(text + "\n")


def wait_for(servers: Any, phase: str) -> None:
    eventually(lambda: {secret.phase(server.address) for server in servers} == {phase}, 90, f"the phase {phase}")


def is_open(ensemble: Any, number: int) -> bool:
    return secret.answers_strangers(int(ensemble.members[number - 1].split(":")[2]))


def admits_observers(ensemble: Any) -> bool:
    return secret.admits_observers(int(ensemble.members[ensemble.leader().identity - 1].split(":")[1]))


def test_a_running_ensemble_closes_rotates_and_opens_with_its_sessions(make_ensemble: Any, kazoo: Any) -> None:
    ensemble = make_ensemble(4, config={"tickTime": 1000, "maxSessionTimeout": 4000}, observers=[4]).start().wait_ready()
    client = kazoo(ensemble.addresses)
    client.create("/lock", ephemeral=True)
    session, passwords = client.client_id[0], {client.client_id[1]}
    assert is_open(ensemble, 1) and passwords == {secret.usual_password(session)}
    assert admits_observers(ensemble)
    for text in ("a" * 32, "b" * 32):
        give(ensemble, text)
        eventually(lambda: client.client_id[1] not in passwords, 30, "a new password")
        wait_for(ensemble, "complete")
        passwords.add(client.client_id[1])
        ensemble.wait_ready()
        assert not admits_observers(ensemble)
        assert not any(is_open(ensemble, each.identity) or secret.can_take(each.address, session) for each in ensemble)
    assert stat.S_IMODE((ensemble[1].data / "aviary-secrets").stat().st_mode) == 0o600
    give(ensemble, "off")
    eventually(lambda: client.client_id == (session, secret.usual_password(session)), 30, "the usual password")
    assert client.retry(client.exists, "/lock").ephemeralOwner == session and is_open(ensemble, 1)


def test_a_lost_or_wrong_file_opens_nothing(make_ensemble: Any) -> None:
    ensemble = make_ensemble(3)
    give(ensemble, "a" * 32)
    wait_for(ensemble.start().wait_ready(), "complete")
    give([ensemble[1]], "short")
    eventually(lambda: "needs at least 32" in ensemble[1].word("mntr"), 20, "the warning")
    ensemble[1].stop()
    assert ensemble[1].start().process.wait(30) == 65 and not is_open(ensemble, 2)
    ensemble[1].kill()
    (ensemble[1].folder / "aviary.secret").unlink()
    ensemble[1].start().wait_serving()
    assert not is_open(ensemble, 1)


@pytest.mark.parametrize("kinds", [("apache", "aviary", "aviary"), ("aviary", "aviary", "apache")], ids="-".join)
def test_an_apache_member_keeps_the_ensemble_open_until_it_is_replaced_and_can_return(make_ensemble: Any, kazoo: Any, kinds: Any) -> None:
    ensemble = make_ensemble(list(kinds), config={"maxSessionTimeout": 15000})
    other, own = ensemble[kinds.index("apache") + 1], [each for each in ensemble if each.kind == "aviary"]
    give(ensemble, "a" * 32)
    ensemble.start_led_by(3)
    client = kazoo(ensemble.addresses, timeout=15)
    client.create("/lock", ephemeral=True)
    session = client.client_id[0]
    eventually(lambda: all(f"waits for server {other.identity}" in each.word("mntr") for each in own), 30, "the reason")
    assert client.client_id[1] == secret.usual_password(session)
    other.stop()
    other.kind = "aviary"
    other.start()
    eventually(lambda: not any(is_open(ensemble, each.identity) for each in ensemble), 30, "closed ports")
    eventually(lambda: client.client_id[1] != secret.usual_password(session), 30, "a new password")
    give(ensemble, "off")
    wait_for(ensemble, "off")
    other.stop()
    other.kind = "apache"
    other.start()
    ensemble.wait_ready()
    client.set_hosts(other.address)
    for each in own:
        each.restart()
        ensemble.wait_ready()
    assert client.retry(client.exists, "/lock").ephemeralOwner == session == client.client_id[0]


def test_a_new_single_server_makes_its_own_secret_until_it_is_turned_off(make_server: Any, kazoo: Any) -> None:
    server = make_server(maxSessionTimeout=10000).start().wait_serving()
    client = kazoo(server.address, timeout=10)
    client.create("/lock", ephemeral=True)
    session = client.client_id[0]
    assert not secret.can_take(server.address, session)
    server.restart()
    assert client.retry(client.exists, "/lock").ephemeralOwner == session == client.client_id[0]
    assert not secret.can_take(server.address, session)
    give([server], "off")
    eventually(lambda: client.client_id == (session, secret.usual_password(session)), 30, "the usual password")


def test_a_single_server_with_data_of_apache_keeps_the_usual_passwords(make_server: Any) -> None:
    server = make_server("apache").start().wait_serving()
    server.stop()
    server.kind = "aviary"
    assert secret.can_take(server.address, server.start().wait_serving().session().id)


def test_a_single_server_with_its_own_secret_grows_to_an_ensemble(make_ensemble: Any) -> None:
    ensemble = make_ensemble(3, config={"maxSessionTimeout": 4000})
    first, members = ensemble[1], ensemble[1].members
    first.members = []
    first.write_files()
    trees.create(first.start().wait_serving().session(), "/early")
    assert secret.phase(first.address) == "complete"
    first.stop()
    first.members = members
    first.write_files()
    ensemble.start(1, 2)
    ensemble[2].wait_serving()
    wait_for(ensemble.start(3).wait_ready(), "off")
    assert len({each.zxid() >> 32 for each in ensemble}) == 1 and first.mode() == "leader"


def test_a_configuration_with_a_password_stays_private_when_the_server_rewrites_it(make_ensemble: Any) -> None:
    ensemble = make_ensemble(3, config={"reconfigEnabled": "true", "ssl.keyStore.password": "of the key store"})
    ensemble[1].cfg.chmod(0o600)
    ensemble.start().wait_ready()
    eventually(lambda: "dynamicConfigFile" in ensemble[1].cfg.read_text(), 30, "the rewritten file")
    holders = {each.name: each.stat().st_mode & 0o777 for each in ensemble[1].folder.glob("zoo.cfg*") if "of the key store" in each.read_text()}
    assert holders == {"zoo.cfg": 0o600, "zoo.cfg.bak": 0o600}


@pytest.mark.parametrize("before", ["off", "b" * 32], ids=["first secret", "rotation"])
def test_the_java_and_c_clients_take_their_new_passwords(make_server: Any, tmp_path: pathlib.Path, before: str) -> None:
    server = make_server(maxSessionTimeout=10000)
    give([server], before)
    server.start().wait_serving()
    if before != "off":
        wait_for([server], "complete")
    trees.create(server.session(timeout_ms=4000), "/c")
    with contextlib.closing(Latches(tmp_path / "latches.txt")) as latches, clients.c_client_held(server.address, "asked", "/c") as writer:
        def writes() -> bool:
            print("create", file=writer.stdin, flush=True)
            return bool(writer.stdout.readline() == "= 0\n")
        latches.join("java", server.address, "/latch", 10000)
        latches.times("java", "leads")
        assert writes()
        give([server], "a" * 32)
        latches.times("java", "RECONNECTED")
        wait_for([server], "complete")
        # From now on, only the new passwords continue these sessions. A C client whose session has expired never writes again.
        server.restart()
        eventually(writes, 30, "a write of the C client")
        eventually(lambda: len(latches.times("java", "RECONNECTED")) == 2, 30, "the Java client")
        assert "LOST" not in latches.file.read_text()


@pytest.mark.parametrize(("folder", "expected"), [(0o755, (0o700, 0o600)), (0o777, (0o700, 0o600)), (0o775, (0o750, 0o640)), (0o2755, (0o750, 0o640))])
def test_only_a_group_that_the_owner_has_set_up_reads_the_data(make_server: Any, folder: int, expected: tuple[int, int]) -> None:
    server = make_server()
    server.data.mkdir(parents=True, exist_ok=True)
    server.data.chmod(folder)
    trees.create(server.start().wait_serving().session(), "/a")
    inner = server.data / "version-2"
    assert {(inner.stat().st_mode & 0o777, each.stat().st_mode & 0o777) for name in ("log.*", "snapshot.*") for each in inner.glob(name)} == {expected}
    server.stop()
    inner.chmod(0o755)
    server.start().wait_serving()
    assert inner.stat().st_mode & 0o777 == expected[0]
