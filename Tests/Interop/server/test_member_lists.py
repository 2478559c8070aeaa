"""Restarts roll out an edited fixed member list, as a StatefulSet does. Apache ZooKeeper alone gets two leaders here."""
import pytest

from harness import previous, trees
from harness.replicas import assert_equal, refuses_clients, write
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(180)]


def restart(ensemble, identity, listed):
    """Starts a server of ours with the lines of these servers."""
    server = ensemble[identity]
    server.stop()
    server.kind, server.program = "aviary", None
    server.members = [ensemble.members[each - 1] for each in listed]
    server.write_files()
    return server.start()


def three_of_five(make_ensemble, old="aviary", **config):
    """Returns three servers that list only each other, and two more that list all five and follow server 3."""
    ensemble = make_ensemble(["apache" if old == "apache" else "aviary"] * 3 + ["aviary"] * 2, config=config)
    if old == "released" and not previous.BINARY.exists():
        previous.prepare_last()
    for server in ensemble.servers[:3]:
        server.program = [previous.BINARY] if old == "released" else None
        server.members = ensemble.members[:3]
        server.write_files()
    ensemble.start(2, 3).wait_ready().start(1).wait_ready().start(4, 5).wait_ready()
    assert ensemble.leader() is ensemble[3]
    return ensemble


@pytest.mark.parametrize("old", ["aviary", "apache", "released"])
def test_list_grows_from_three_to_five_with_one_leader(make_ensemble, old):
    ensemble, written = three_of_five(make_ensemble, old), set()
    for identity in (3, 2, 1):
        ensemble[identity].stop()
        if identity == 3:
            # A new pod needs a moment, in which the old list elects a leader of its own.
            eventually(lambda: "leader" in (ensemble[1].mode(), ensemble[2].mode()), 60, "a leader by the old list")
        restart(ensemble, identity, range(1, 6))
        # Apache ZooKeeper and the last release follow no leader that their list lacks, so server 1 may have to wait for its restart.
        serving = ensemble.servers[1:] if old != "aviary" and identity == 2 else ensemble.servers
        eventually(lambda serving=serving: all(each.mode() for each in serving) and ensemble.leader(), 60, "one leader")
        for server in serving:
            server.wait_serving()
            write(server, f"/step{identity}-by{server.identity}", 1)
            written.add(f"/step{identity}-by{server.identity}-0")
    assert written <= set(assert_equal(ensemble))
    assert "The member lists differ" in ensemble[4].log


def test_servers_wait_for_the_old_majority_until_the_list_shrinks_to_them(make_ensemble):
    ensemble = three_of_five(make_ensemble, tickTime=500, initLimit=40, syncLimit=20)
    ensemble[3].stop()
    eventually(lambda: "leader" in (ensemble[1].mode(), ensemble[2].mode()), 60, "a leader by the old list")
    restart(ensemble, 3, range(1, 6))
    ensemble.wait_ready()
    write(ensemble[3], "/kept", 1)
    # Paused first, so that no leader by the new list is elected between the two ends.
    for end in ("pause", "kill"):
        for identity in (1, 2):
            getattr(ensemble[identity], end)()
    eventually(lambda: "waits for a majority of the voters 1, 2, 3" in ensemble[3].log, 60, "the reason for the wait")
    assert all(refuses_clients(server) for server in ensemble.running)

    for identity in (5, 4, 3):
        restart(ensemble, identity, (3, 4, 5))
    ensemble.wait_ready()
    assert "/kept-0" in trees.dump(ensemble[5])


def test_shrunk_list_follows_a_removed_leader_until_it_stops(make_ensemble):
    ensemble = make_ensemble(5).start_led_by(5)
    for identity in (3, 2, 1):
        write(restart(ensemble, identity, (1, 2, 3)).wait_serving(), f"/by{identity}", 1)
        assert ensemble.leader() is ensemble[5]
    for identity in (4, 5):
        ensemble[identity].stop()
    ensemble.wait_ready()
    assert {"/by1-0", "/by2-0", "/by3-0"} <= set(assert_equal(ensemble))
    # The old list counts no more: two of three are enough.
    ensemble.leader().stop()
    write(ensemble.wait_ready().running[0], "/afterwards", 1)


def test_the_old_list_counts_after_all_servers_have_stopped(make_ensemble):
    ensemble = three_of_five(make_ensemble)
    for identity in (3, 4, 5):
        ensemble[identity].stop()
    eventually(lambda: "leader" in (ensemble[1].mode(), ensemble[2].mode()), 60, "a leader by the old list")
    write(ensemble[1].wait_serving(), "/only-on-two", 1)
    for identity in (1, 2):
        ensemble[identity].kill()
    for identity in (3, 4, 5):
        restart(ensemble, identity, range(1, 6))
    eventually(lambda: "waits for a majority of the voters 1, 2, 3" in ensemble[3].log, 60, "the reason for the wait")
    assert all(refuses_clients(server) for server in ensemble.running)
    restart(ensemble, 1, range(1, 6))
    assert "/only-on-two-0" in assert_equal(ensemble.wait_ready())


def test_a_damaged_file_of_lists_stops_the_start_until_it_is_copied(make_ensemble):
    ensemble = make_ensemble(3).start_led_by(3)
    damaged, sound = (ensemble[identity].data / "version-2/memberLists" for identity in (1, 2))
    ensemble[1].stop()
    assert damaged.read_text() == "server.1 server.2 server.3\n"
    damaged.write_text("server.1 serwer.2\n")
    ensemble[1].start()
    eventually(lambda: "memberLists in dataDir is damaged" in ensemble[1].log, 60, "the refusal")
    ensemble[1].kill()
    damaged.write_text(sound.read_text())
    ensemble[1].start().wait_serving()
