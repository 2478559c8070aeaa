"""Tests of the explanations of slow requests: lines in the log, figures in mntr, and spans for OpenTelemetry."""
import re
import socket
import time

import pytest
from conformance import zkwire as w

from harness import places, trees
from harness.collector import Collector, StalledCollector, attributes
from harness.slow_disk import SlowDisk
from harness.waiting import eventually

pytestmark = pytest.mark.ours
LINE = re.compile(r"Slow request: (\w+)(?: (/\S*))? of /127\.0\.0\.1:(\d+) took (\d+) ms: (.*)$", re.M)


def slow(server, path, kind=None):
    """Waits for the line about a request, and returns the time of each cause, the greatest first. Their sum is the whole time."""
    def found():
        return next((each for each in LINE.findall(server.log) if each[1] == path and kind in (None, each[0])), None)
    *_, total, parts = eventually(found, 30, f"the line about {path}")
    causes = {name: int(number) for name, number in re.findall(r"(\w+) (\d+) ms", parts)}
    assert sum(causes.values()) == int(total)
    return dict(sorted(causes.items(), key=lambda each: -each[1]))


def main_cause(causes):
    """Returns the cause of most of the time. A busy machine adds a little to the others."""
    name, time_of_it = next(iter(causes.items()))
    assert time_of_it >= 500
    return name


def pass_time(seconds):
    """The time of a request must pass here: it is what the test is about."""
    end = time.monotonic() + seconds
    eventually(lambda: time.monotonic() >= end, seconds + 5, "the time")


def figures(server):
    # Names of znodes are part of some names, and can have other characters that end a line for splitlines().
    return dict(line.split("\t") for line in server.word("mntr").strip("\n").split("\n"))


def test_disk_of_a_lone_server_is_named(make_server, kazoo):
    server = make_server(**{"aviary.slowRequestMs": 300})
    disk = SlowDisk(server)
    server.start().wait_serving()
    client = kazoo(server.address)
    began = time.monotonic()
    client.create("/fast")
    was_fast = time.monotonic() - began < 0.3
    disk.slow(600)
    client.create("/slow\u2028x")
    disk.heal()
    # The name has a line separator, which must not begin a line of the log.
    assert main_cause(slow(server, "/slow?x")) == "disk"
    assert not was_fast or "/fast" not in server.log
    found = figures(server)
    assert int(found["zk_slow_request_count"]) >= 1 and int(found["zk_disk_slow_request_time"]) >= 500
    assert int(found["zk_dataDir_disk_free_bytes"]) > 0
    # The client's name in the line is its address and port.
    port = client._connection._socket.getsockname()[1]
    assert f"/127.0.0.1:{port} took" in server.log


def test_a_request_that_waits_for_a_busy_server_is_explained(make_server):
    server = make_server(**{"aviary.slowRequestMs": 300}).start().wait_serving()
    session = server.session()
    server.pause()
    session.send(w.EXISTS, w.Out().string("/waits").bool(False).bytes())
    pass_time(0.7)
    server.resume()
    assert main_cause(slow(server, "/waits", "exists")) == "waiting"


@pytest.mark.budget(150)
def test_an_ensemble_names_the_disk_the_quorum_and_the_leader(make_ensemble, kazoo):
    ensemble = make_ensemble(3, config={"aviary.slowRequestMs": 300})
    disks = {server.identity: SlowDisk(server) for server in ensemble}
    ensemble.start().wait_ready()
    leader = ensemble.leader()
    followers = ensemble.followers()
    at_leader, at_follower = kazoo(leader.address), kazoo(followers[0].address)

    # Both followers are slow: the leader has its own log on disk at once, and waits for theirs.
    for each in followers:
        disks[each.identity].slow(700)
    at_leader.create("/quorum")
    for each in followers:
        disks[each.identity].heal()
    assert main_cause(slow(leader, "/quorum")) == "quorum"

    # One follower is away, so the leader's own disk decides.
    followers[1].pause()
    disks[leader.identity].slow(700)
    at_leader.create("/disk")
    disks[leader.identity].heal()
    followers[1].resume()
    assert main_cause(slow(leader, "/disk")) == "disk"

    # The leader stands still before the request of a follower's client reaches it.
    leader.pause()
    sent = at_follower.create_async("/leader")
    pass_time(0.7)
    leader.resume()
    assert sent.get(20) == "/leader"
    assert main_cause(slow(followers[0], "/leader")) == "leader"


def test_waiting_requests_and_slow_readers_are_named(make_server):
    server = make_server(**{"aviary.slowRequestMs": 300})
    disk = SlowDisk(server)
    server.start().wait_serving()
    session = server.session()
    trees.create(session, "/large", b"x" * 1_000_000)

    # A read waits for the write before it on the same connection.
    disk.slow(600)
    session.send(w.SET_DATA, w.Out().string("/").buffer(b"").int(-1).bytes())
    session.send(w.EXISTS, w.Out().string("/zookeeper").bool(False).bytes())
    assert [session.read_reply().err for _ in range(2)] == [0, 0]
    disk.heal()
    causes = slow(server, "/zookeeper")
    assert causes.keys() <= {"waiting", "sending"} and main_cause(causes) == "waiting"

    # More than the buffers of two sockets hold.
    for _ in range(20):
        session.send(w.GET_DATA, w.Out().string("/large").bool(False).bytes())
    pass_time(0.7)
    assert all(session.read_reply().err == 0 for _ in range(20))
    causes = slow(server, "/large", "getData")
    assert causes["sending"] >= 300


def test_slow_requests_and_examples_are_exported_as_spans(make_server, kazoo):
    collector = Collector(places.free_port())
    try:
        server = make_server(**{"aviary.slowRequestMs": 300, "aviary.otlpEndpoint": f"http://127.0.0.1:{collector.port}"})
        disk = SlowDisk(server)
        server.start().wait_serving()
        client = kazoo(server.address)
        disk.slow(600)
        client.create("/slow")
        disk.heal()
        span, parts = eventually(lambda: collector.find(zookeeper_path="/slow"), 20, "the span of the slow request")
        own = attributes(span)
        assert span.name == own["rpc.method"] == "create" and own["rpc.system.name"] == "zookeeper"
        assert own["client.address"] == "127.0.0.1" and own["client.port"] == client._connection._socket.getsockname()[1]
        assert own["rpc.response.status_code"] == "0" and span.kind == 2
        assert abs(span.end_time_unix_nano / 1e9 - time.time()) < 30
        disk_time = parts["disk"].end_time_unix_nano - parts["disk"].start_time_unix_nano
        assert disk_time >= 500e6
        assert sum(each.end_time_unix_nano - each.start_time_unix_nano for each in parts.values()) == \
            span.end_time_unix_nano - span.start_time_unix_nano
        assert all(each.trace_id == span.trace_id for each in parts.values())
        assert collector.servers[0]["service.name"] == "zookeeper" and "service.instance.id" in collector.servers[0]

        def example():
            client.exists("/zookeeper/quota")
            return collector.find(zookeeper_path="/zookeeper/quota")
        assert eventually(example, 20, "the span of a fast request")[0].name == "exists"
        assert not collector.problems
        eventually(lambda: int(figures(server)["zk_span_sent_count"]) >= len(collector.spans), 20, "the number of spans")
        assert figures(server)["zk_span_dropped_count"] == "0"
    finally:
        collector.stop()


def test_clients_do_not_wait_for_a_collector(make_server, kazoo):
    """The first collector takes connections and never answers. Then there is none at all."""
    collector = StalledCollector(places.free_port())
    server = make_server(**{"aviary.otlpEndpoint": f"http://127.0.0.1:{collector.port}"}).start().wait_serving()
    client = kazoo(server.address)
    try:
        def asked():
            client.exists("/")
            return collector.callers
        eventually(asked, 20, "the first spans")
        # All answers come while the collector still holds the request of the server.
        for number in range(200):
            client.create(f"/{number}")
        collector.callers[0].setblocking(False)
        with pytest.raises(BlockingIOError):
            while collector.callers[0].recv(1 << 20):
                pass
    finally:
        collector.stop()
    eventually(lambda: int(figures(server)["zk_span_dropped_count"]) > 0, 30, "dropped spans")
    assert server.log.count("No spans for http://127.0.0.1:") == 1
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", collector.port))
    for number in range(200):
        client.delete(f"/{number}")


@pytest.mark.parametrize("line, words", [
    ("aviary.otlpEndpoint=collector:4318", "the URL of a collector is needed, such as http://collector:4318"),
    ("aviary.slowRequestMs=1s", "a number from 0 to"),
])
def test_wrong_settings_are_refused_with_an_example(make_server, line, words):
    server = make_server(**dict([line.split("=")])).start()
    eventually(lambda: not server.alive, 20, "the end of the server")
    assert words in server.log
