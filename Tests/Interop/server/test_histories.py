"""A server finds out whether its leader has its history, keeps a copy only if it must, and serves no mixture of two histories."""
import json
import pathlib
import shutil
from collections.abc import Callable
from typing import Any

import pytest

from conformance import zkwire
from harness import previous
from harness.ensemble import Ensemble
from harness.server import Server
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(240)]

Aviary = Callable[..., tuple[int, str, str]]
# The leader sends a snapshot, as it does to a server that has missed much.
FORGETFUL = {"forceSnapshotSync": "true"}


def fill(kazoo: Any, server: Server, word: str, count: int) -> list[str]:
    client, names = kazoo(server.address), [f"{word}{number:02}" for number in range(count)]
    for name in names:
        client.create(f"/app/{name}", makepath=True)
    client.stop()
    return names


def children(server: Server) -> list[str] | None:
    """Returns what a new client reads; None if the server turns it away."""
    try:
        session = server.session(io_timeout=5)
        reply = session.call(zkwire.GET_CHILDREN, zkwire.Out().string("/app").bool(False).bytes())
    except (OSError, EOFError, zkwire.Disconnected):
        return None
    session.close()
    return sorted(zkwire.In(reply.body).strings())


def set_aside(server: Server) -> list[pathlib.Path]:
    return sorted(each for each in (server.data / "version-2").iterdir() if any(each.glob("snapshot.*")))


def has_text(folder: pathlib.Path, text: str) -> bool:
    return any(text.encode() in each.read_bytes() for each in folder.iterdir())


def with_kinds(make_ensemble: Any, others: str, **config: object) -> Ensemble:
    """Server 1 is the one under test, and the other two lead."""
    ensemble: Ensemble = make_ensemble(["aviary", *["apache" if others == "apache" else "aviary"] * 2], config=config)
    if others == "last release":
        previous.prepare_last()
        ensemble[2].program = ensemble[3].program = [previous.BINARY]
    return ensemble


@pytest.mark.parametrize("others", ["aviary", "apache", "last release"])
def test_a_catch_up_keeps_a_copy_only_without_a_proof(make_ensemble: Any, kazoo: Any, others: str) -> None:
    ensemble = with_kinds(make_ensemble, others, **FORGETFUL)
    leader = ensemble.start(2, 3).wait_ready().leader()
    names = fill(kazoo, leader, "first", 1)
    for turn in range(6):
        ensemble.start(1).wait_ready()
        assert children(ensemble[1]) == sorted(names)
        ensemble[1].stop()
        names += fill(kazoo, leader, f"turn{turn}-", 10)
    assert ensemble[1].log.count("Getting a snapshot") == 6
    assert [each.name.partition("-")[0] for each in set_aside(ensemble[1])] == ["cut"] * (0 if others == "aviary" else 3)


@pytest.mark.parametrize("others", ["aviary", "apache", "last release"])
@pytest.mark.parametrize("absent", [False, True], ids=["all run", "one is absent"])
def test_no_client_reads_a_mixture_of_two_histories(make_ensemble: Any, kazoo: Any, others: str, absent: bool) -> None:
    ensemble = with_kinds(make_ensemble, others)
    fill(kazoo, ensemble.start().wait_ready()[2], "first", 2)
    eventually(lambda: len({each.zxid() for each in ensemble}) == 1, 30, "the writes on all servers")
    ensemble.stop()
    for number in (2, 3):
        shutil.rmtree(ensemble[number].data / "version-2")
    second = fill(kazoo, ensemble.start(2, 3).wait_ready()[2], "second", 20)
    if absent:
        ensemble.followers()[0].stop()
    odd = ensemble[1].start()
    assert eventually(lambda: children(odd), 90, "an answer", every=0.01) == second
    [folder] = [each for each in set_aside(odd) if not each.name.startswith("cut-")]
    assert has_text(folder, "first01") and "may be the only copy" in odd.log
    if others == "aviary":
        assert folder.name.startswith("diverged-") and not has_text(folder, "second")


def test_a_lost_write_raises_the_alarm_long_after_the_fork(make_ensemble: Any, kazoo: Any) -> None:
    ensemble = make_ensemble(3, config={**FORGETFUL, "snapCount": 20}).start().wait_ready()
    fill(kazoo, ensemble[1], "old", 30)
    for number in (2, 3):
        ensemble[number].pause()
        shutil.copytree(ensemble[number].data, ensemble.folder / f"older{number}")
        ensemble[number].resume()
    # The stop follows at once, and the root keeps its children.
    fill(kazoo, ensemble.wait_ready()[1], "paid", 1)
    ensemble.stop()
    for number in (2, 3):
        shutil.rmtree(ensemble[number].data)
        (ensemble.folder / f"older{number}").rename(ensemble[number].data)
    fill(kazoo, ensemble.start(2, 3).wait_ready()[2], "later", 60)
    ensemble.stop()
    ensemble.start(2, 3).wait_ready().start(1).wait_ready()
    [folder] = set_aside(ensemble[1])
    assert folder.name.startswith("diverged-") and has_text(folder, "paid00")


@pytest.mark.parametrize("ending", ["a leader", "recover"])
def test_a_server_with_a_rejected_history_neither_leads_nor_serves(aviary: Aviary, make_ensemble: Any, kazoo: Any, ending: str) -> None:
    ensemble = make_ensemble(3, config={"readonlymode.enabled": "true"}).start().wait_ready()
    names = fill(kazoo, ensemble[1], "paid", 3)
    eventually(lambda: len({each.zxid() for each in ensemble}) == 1, 30, "the writes on all servers")
    ensemble.stop()
    odd = ensemble[3]
    # This is the disk after a crash between the verdict and the copy.
    (odd.data / "version-2/rejectedHistory").write_text("differing-100000009\n")
    if ending == "recover":
        odd.start()
        eventually(lambda: "use 'aviary recover'" in odd.log, 60, "the advice")
        assert odd.mode() is None and "READ-ONLY" not in odd.log
        odd.stop()
        words = ("recover", "--data", str(odd.cfg), "--lost", "1,2")
        assert not json.loads(aviary(*words, "--plan", "--json")[1])["complete"]
        code, out, err = aviary(*words, "--into", str(ensemble.folder / "new"), "--accept-loss")
        assert code == 0 and "check the tree" in out + err, out + err
        for each in ensemble:
            shutil.rmtree(each.data / "version-2")
            shutil.copytree(ensemble.folder / "new/version-2", each.data / "version-2")
    # With equal logs, the highest id would win.
    ensemble.start(2, 3)
    eventually(lambda: {ensemble[2].mode(), odd.mode()} == {"leader", "follower"}, 60, "a leader")
    assert children(odd) == names and not (odd.data / "version-2/rejectedHistory").exists()
    if ending == "a leader":
        assert odd.mode() == "follower" and [each.name for each in set_aside(odd)] == ["differing-100000009"]
