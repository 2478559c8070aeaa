"""Each recipe of AviaryRecipes works together with those of Curator and kazoo that the table in SWIFT.md names, in both directions."""
import contextlib
import signal
import subprocess

import pytest

from harness import partners, places
from harness.delay import Delay
from harness.waiting import eventually

pytestmark = pytest.mark.ours


def exclude_each_other(swift, other, path, kind, kind_of_other=None):
    """Each holds the lock or the office once, while the other cannot have it, and then gets it."""
    kinds = {swift: kind, other: kind_of_other or kind}
    for holder, follower in ((swift, other), (other, swift)):
        assert holder.ask("take", path, kinds[holder]) == "yes"
        assert follower.ask("try", path, kinds[follower]) == "no"
        follower.tell("take", path, kinds[follower])
        assert holder.ask("free", path) == "yes"
        assert follower.answer() == "yes"
        assert follower.ask("free", path) == "yes"


def share(swift, other, path, read, write):
    for first, second in ((swift, other), (other, swift)):
        assert first.ask("take", path, read) == second.ask("take", path, read) == "yes"
        assert first.ask("free", path) == "yes"
        assert first.ask("try", path, write) == "no"
        assert second.ask("free", path) == "yes"


def count_together(swift, other, path, kind):
    assert [each.ask("add", path, kind, amount) for each, amount in ((swift, 2), (other, 3), (swift, -4), (other, 300))] == ["2", "5", "1", "301"]
    assert swift.ask("value", path, kind) == "301"


def pass_items(swift, other, path, kind):
    for giver, taker in ((swift, other), (other, swift)):
        for item in ("a", "b"):
            assert giver.ask("put", path, kind, item) == "yes"
        assert [taker.ask("get", path, kind) for _ in range(2)] == ["a", "b"]


def hold_up(swift, other, path):
    """The one with the gate closes and opens it."""
    for porter, guest in ((swift, other), (other, swift)):
        assert porter.ask("close", path) == "yes"
        assert guest.ask("peek", path) == "no"
        guest.tell("pass", path)
        assert porter.ask("open", path) == "yes"
        assert guest.answer() == "yes"


def meet(swift, other, path):
    for first, second in ((swift, other), (other, swift)):
        for task in (("enter", path, 2), ("exit", path)):
            first.tell(*task)
            assert second.ask(*task) == first.answer() == "yes"


def know_each_other(swift, other, path, *kind):
    for name, each in (("a", swift), ("b", other)):
        assert each.ask("join", path, name, *kind) == "yes"
    assert swift.ask("members", path, "a,b", *kind) == other.ask("members", path, "a,b", *kind) == "yes"
    assert swift.ask("leave", path) == other.ask("members", path, "b", *kind) == "yes"


def find_instances(swift, other, path):
    for name, each in (("1", swift), ("2", other)):
        assert each.ask("register", path, name) == "yes"
    both = "1@host-1:80=from-1,2@host-2:80=from-2"
    assert swift.ask("instances", path, both) == other.ask("instances", path, both) == "yes"


def see_changes(swift, other, path):
    assert other.ask("replace", path, "theirs") == "yes"
    assert swift.ask("see", path, "theirs") == swift.ask("copy", path, "theirs") == "yes"
    assert swift.ask("replace", path, "ours") == "true"
    other.client.sync(path)
    assert other.client.get(path)[0] == b"ours"


def test_recipes_work_together_with_those_of_other_libraries(make_ensemble, kazoo, build):
    """All exchanges use the same processes, each of which is at another server."""
    addresses = [server.address for server in make_ensemble(3).start().wait_ready()]
    with contextlib.ExitStack() as stack:
        java, swift = partners.curator(addresses[0]), partners.aviary(build, addresses[1])
        stack.callback(java.end)
        stack.callback(swift.end)
        python = partners.Kazoo(kazoo(addresses[2]))
        exclude_each_other(swift, java, "/lock/write", "write")
        exclude_each_other(swift, python, "/lock/kazoo", "kazoo-write")
        share(swift, java, "/lock/shared", "read", "write")
        share(swift, python, "/lock/kazoo-shared", "kazoo-read", "kazoo-write")
        exclude_each_other(swift, java, "/election/latch", "latch")
        exclude_each_other(swift, java, "/election/selector", "selector")
        exclude_each_other(swift, python, "/election/kazoo", "kazoo-election")
        know_each_other(swift, java, "/group")
        know_each_other(swift, python, "/party", "kazoo")
        find_instances(swift, java, "/services")
        see_changes(swift, python, "/values/limit")
        count_together(swift, java, "/counter/long", "long")
        count_together(swift, java, "/counter/shared", "shared")
        count_together(swift, python, "/counter/shared-kazoo", "shared")
        count_together(swift, python, "/counter/kazoo", "kazoo")
        pass_items(swift, java, "/queue/simple", "simple")
        pass_items(swift, python, "/queue/kazoo", "kazoo")
        for name, other in (("java", java), ("python", python)):
            hold_up(swift, other, f"/barrier/{name}")
            meet(swift, other, f"/double/{name}")


# What a client of kazoo writes, the task that reads it, and the result.
FACTS = [
    ("/counter", b"301", ("value", "/counter", "kazoo"), "301"),
    ("/value", b"new", ("look", "/value", "value"), "new"),
    ("/followed", b"first", ("look", "/followed", "changes"), "first"),
    ("/lock/a-lock-0000000001", b"heron", ("look", "/lock", "holder"), "heron"),
]


@pytest.fixture
def laggard(make_ensemble, kazoo):
    """A client of the leader, an observer that learns each change a fifth of a second later, and the relay that delays it.

    Sessions are local, so that not even their creation lets the observer catch up.
    """
    port = places.free_port()
    config = {"observerMasterPort": port, "localSessionsEnabled": "true", "localSessionsUpgradingEnabled": "true", "syncLimit": 60}
    ensemble = make_ensemble(3, config=config, observers=[3])
    with contextlib.closing(Delay(port, 0.2)) as delay:
        ensemble[3].config["observerMasterPort"] = delay.port
        ensemble[3].write_files()
        yield kazoo(ensemble.start_led_by(2)[2].address), ensemble[3], delay


def test_recipes_see_completed_changes_at_a_server_that_lags(laggard, build):
    writer, observer, _ = laggard
    writer.Queue("/queue").put(b"usual")
    swift = partners.aviary(build, observer.address)
    try:
        assert swift.ask("look", "/value", "value") == "none"
        for path, data, task, result in FACTS:
            writer.create(path, data, makepath=True)
            assert swift.ask(*task) == result
        writer.Queue("/queue").put(b"urgent", priority=10)
        assert swift.ask("get", "/queue", "kazoo") == "urgent"
    finally:
        swift.end()


@contextlib.contextmanager
def waiting_at(server, *words):
    """Starts a verb, and returns its process when it has ended or `server` owes it a reply."""
    with subprocess.Popen([places.aviary_binary(), *words], text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as verb:
        try:
            eventually(lambda: verb.poll() is not None or "queued=1," in server.word("cons"), 40, "a request that waits")
            yield verb
        finally:
            verb.kill()


def test_verbs_see_completed_changes_at_a_server_that_lags(laggard):
    def output(change, *words):
        with contextlib.ExitStack() as stack:
            with delay.held():
                change()
                verb = stack.enter_context(waiting_at(observer, *words))
            out, errors = verb.communicate()
            assert verb.returncode == 0, errors
            return out

    writer, observer, delay = laggard
    assert output(lambda: writer.create("/app", b"old"), "lock", "job", "-server", f"{observer.address}/app", "--", "echo", "held") == "held\n"
    assert output(lambda: writer.set("/app", b"new"), "watch", "/app", "--now", "--once", "-server", observer.address, "--", "cat") == "new"


def test_ctrl_c_ends_a_verb_whose_server_cannot_catch_up(laggard):
    _, observer, delay = laggard
    for name, code in (("watch", 0), ("lock", 75), ("elect", 0)):
        eventually(lambda: "queued=1," not in observer.word("cons"), 40, "the end of the last verb's connection")
        with delay.held(), waiting_at(observer, name, "/job", "-server", f"{observer.address}/zookeeper", "--", "true") as verb:
            verb.send_signal(signal.SIGINT)
            # The client would give up its server after 20 s, which ends the wait as well.
            assert verb.wait(15) == code, verb.stderr.read()


def test_recipes_read_from_a_server_without_a_quorum(make_ensemble, kazoo, build):
    """Such a server rejects the sync with which a recipe lets its server catch up."""
    ensemble = make_ensemble(2)
    ensemble[1].properties = ["readonlymode.enabled=true"]
    writer = kazoo(ensemble.start_led_by(2)[1].address)
    for path, data, _, _ in FACTS:
        writer.create(path, data, makepath=True)
    writer.stop()
    ensemble[2].kill()
    eventually(lambda: ensemble[1].mode() == "read-only", 30, "a read-only server")
    swift = partners.aviary(build, ensemble[1].address)
    try:
        assert [swift.ask(*task) for _, _, task, _ in FACTS] == [fact[-1] for fact in FACTS]
    finally:
        swift.end()
