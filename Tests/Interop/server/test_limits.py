"""Limits for clients: the number of connections, silent connections, and the size of requests and answers."""
import re
import socket
import time

import pytest

from conformance import zkwire as w
from harness import places, trees
from harness.admin import ask, command
from harness.waiting import eventually


def opened(server, count):
    """Makes `count` handshakes one after the other. Returns for each whether it got a session."""
    sessions = []
    for _ in range(count):
        try:
            sessions.append(server.session(io_timeout=20))
        except (w.Disconnected, OSError):
            sessions.append(None)
    for each in sessions:
        if each is not None:
            each.abandon()
    return [each is not None for each in sessions]


@pytest.mark.parametrize("limit", [{"maxClientCnxns": 3}, {"maxCnxns": 3},
                                   {"connection_throttle_tokens": 3, "connection_throttle_fill_time": 1000000}],
                         ids=lambda config: next(iter(config)))
def test_connections_beyond_the_limit_are_closed(make_server, limit):
    server = make_server(**limit).start().wait_serving(session=False)
    assert opened(server, 6) == [True] * 3 + [False] * 3
    assert server.alive


@pytest.mark.ours
def test_full_server_still_answers_four_letter_words_and_admin_requests(make_ensemble):
    ensemble = make_ensemble(3)
    ports = {}
    for server in ensemble:
        ports[server.identity] = places.free_port()
        server.config.update({"maxClientCnxns": 3, "admin.enableServer": "true", "admin.serverPort": ports[server.identity]})
        server.write_files()
    ensemble.start().wait_ready()
    leader = ensemble.leader()
    port, held = ports[leader.identity], []
    while len(held) < 3:
        held.append(eventually(leader.session, 20, "a session after the connections of the start have ended"))
    with pytest.raises((w.Disconnected, OSError)):
        leader.session(io_timeout=5)
    assert leader.mode() == "leader" and "zk_synced_followers\t2" in leader.word("mntr")
    assert [ask(port, path)[0] for path in ("/livez", "/readyz")] == [200, 200]
    figures = command(port, "server_stats")["server_stats"]
    assert figures["server_state"] == "leader" and figures["last_processed_zxid"] >= 1 << 32
    assert command(port, "zabstate")["zab_epoch"] >= 1
    assert command(port, "monitor")["synced_followers"] == 2
    assert command(port, "leader")["is_leader"] is True
    members = command(port, "configuration")["membership"].splitlines()
    assert [line.partition("=")[0] for line in members] == ["server.1", "server.2", "server.3", "version"]
    for session in held:
        session.abandon()


def test_connection_throttle_gets_new_tokens_over_time(make_server):
    began = time.monotonic()
    server = make_server(connection_throttle_tokens=2, connection_throttle_fill_time=1000).start().wait_serving(session=False)
    accepted = 0
    while opened(server, 1) == [True]:
        accepted += 1
    # The server begins with two tokens, and gets at most one more each second.
    assert 2 <= accepted <= 2 + int(time.monotonic() - began)
    eventually(lambda: opened(server, 1) == [True], 20, "a new token")


def test_silent_connections_are_closed(make_server):
    server = make_server(**{"nio.sessionlessCnxnTimeout": 1000}).start().wait_serving(session=False)
    began = time.monotonic()
    with socket.create_connection((server.host, server.client_port)) as probe:
        probe.settimeout(60)
        assert probe.recv(1) == b""
        assert time.monotonic() - began > 0.9
    session = server.session(timeout_ms=4000)
    session.sock.settimeout(20)
    with pytest.raises(w.Disconnected):
        session.read_reply()


def test_large_requests_beyond_the_limit_end_their_connection(make_server):
    server = make_server(largeRequestThreshold=100, largeRequestMaxBytes=1000).start().wait_serving()
    session = server.session()
    assert trees.create(session, "/a", b"a" * 800) == "/a"
    with pytest.raises(w.Disconnected):
        trees.create(session, "/b", b"b" * 1200)
    assert trees.create(server.session(), "/c", b"c" * 800) == "/c"


@pytest.mark.parametrize("limit", [{"request_throttle_max_requests": 3}, {"globalOutstandingLimit": 3}],
                         ids=lambda config: next(iter(config)))
def test_requests_beyond_the_limit_wait_and_are_answered_in_order(make_server, limit):
    server = make_server(**limit).start().wait_serving()
    sessions = [server.session() for _ in range(3)]
    for number in range(150):
        for place, session in enumerate(sessions):
            session.send(w.CREATE, w.Out().string(f"/{place}-{number}").buffer(b"").acl(w.OPEN_ACL).int(0).bytes())
    for session in sessions:
        replies = [session.read_reply() for _ in range(150)]
        assert [reply.xid for reply in replies] == list(range(1, 151)) and not any(reply.err for reply in replies)


def test_request_that_waited_too_long_is_refused(make_server, under_test):
    """With a limit of 1 ms any request may be refused, also one that is sent alone: the machine decides."""
    properties = ["zookeeper.request_throttle_max_requests=1", "zookeeper.throttled_op_wait_time=1", "zookeeper.request_throttle_stall_time=20"]
    for place, kind in enumerate((under_test, "apache")):
        server = make_server(kind, folder=f"{kind}-{place}", properties=properties).start().wait_serving()
        session = server.session()
        errors = []
        while set(errors) != {0, -127}:
            first = len(errors)
            assert first < 30_000 and set(errors) <= {0, -127}, (kind, set(errors))
            for number in range(first, first + 300):
                session.send(w.CREATE, w.Out().string(f"/{number}").buffer(b"").acl(w.OPEN_ACL).int(0).bytes())
            errors += [session.read_reply().err for _ in range(300)]
        created = eventually(lambda: children_unless_refused(session), what=f"the children, as {kind} counts them")
        assert len(created) - 1 == errors.count(0), kind


def children_unless_refused(session):
    reply = session.call(w.GET_CHILDREN, w.Out().string("/").bool(False).bytes())
    assert reply.err in (0, -127)
    return None if reply.err else w.In(reply.body).strings()


@pytest.mark.parametrize("buffer", [None, 4096])
def test_jute_maxbuffer_limits_requests_but_not_answers(make_server, under_test, buffer):
    seen = []
    for kind in (under_test, "apache"):
        server = make_server(kind, folder=f"{kind}-{len(seen)}", properties=[f"jute.maxbuffer={buffer}"] if buffer else []).start().wait_serving()
        limit, said = buffer or 1_048_575, []
        for number, size in enumerate((limit - 1, limit, limit + 1)):
            session = server.session()
            empty = len(w.Out().string(f"/{number}").buffer(b"").acl(w.OPEN_ACL).int(0).bytes()) + 8
            try:
                said.append(trees.create(session, f"/{number}", b"x" * (size - empty)))
            except (w.Disconnected, OSError):
                said.append(None)
        session = server.session()
        for number in range(2):
            said.append(len(trees.get(session, f"/{number}")[0] if isinstance(said[number], str) else b""))
        seen.append(said)
        assert server.alive
    assert seen[0] == seen[1]
    # An answer also contains a Stat, so it is larger than the request that wrote the data.
    assert seen[0][1:3] == ["/1", None] and seen[0][4] + 88 > limit


@pytest.mark.ours
def test_slow_reader_gets_a_long_answer_completely(make_server, kazoo):
    """The answer is many times larger than the socket buffers, and the server closes the connection after it."""
    server = make_server(**{"4lw.commands.whitelist": "*"}).start().wait_serving()
    client = kazoo(server.address)
    paths = [f"/{number}-{'x' * 800}" for number in range(10_000)]
    for start in range(0, len(paths), 5000):
        asked = [client.exists_async(path, watch=print) for path in paths[start:start + 5000]]
        for each in asked:
            each.get(30)
    with socket.socket() as slow:
        slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        slow.connect(("127.0.0.1", server.client_port))
        slow.settimeout(20)
        slow.sendall(b"wchp")
        time.sleep(1)
        answer = b""
        while chunk := slow.recv(1 << 20):
            answer += chunk
    assert len([line for line in answer.splitlines() if line.startswith(b"/")]) == len(paths)


# -- small requests that could need a lot of memory

def prove(session, number):
    return trees.authenticate(session, "digest", b"user%d:secret" % number)


@pytest.mark.ours
def test_acl_that_expands_to_too_many_entries_is_refused(make_server):
    """The server replaces each `auth` entry with all identities of the client. A snapshot with the result must stay readable."""
    server = make_server(snapCount=10).start().wait_serving()
    session = server.session()
    assert [prove(session, number) for number in range(10)] == [0] * 10

    def own(count):
        return [(permissions, "auth", "") for permissions in range(1, count + 1)]
    assert trees.create(session, "/a", acl=own(7000)) == -114
    assert trees.create(session, "/a", acl=own(101)) == -114
    assert trees.create(session, "/a", acl=own(100)) == "/a"
    for number in range(30):
        assert trees.create(session, f"/{number}") == f"/{number}"
    server.restart().wait_serving()
    session = server.session()
    assert prove(session, 0) == 0
    assert len(trees.acl(session, "/a")) == 1000


@pytest.mark.ours
def test_number_of_identities_of_a_client_is_limited(make_ensemble):
    ensemble = make_ensemble(3).start().wait_ready()
    follower = ensemble.followers()[0]
    session = follower.session()
    assert [prove(session, number) for number in range(99)] == [0] * 99
    # The follower sends all identities with each request, and the leader accepts them.
    assert trees.create(session, "/a") == "/a"
    other = follower.session()
    assert prove(session, 99) == -115
    with pytest.raises(w.Disconnected):
        session.read_reply()
    assert trees.create(other, "/b") == "/b"


def resident_megabytes(server):
    with open(f"/proc/{server.process.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) >> 10 for line in status if line.startswith("VmRSS"))


@pytest.mark.ours
def test_unread_answers_do_not_fill_the_memory_of_the_server(make_server):
    """A few kilobytes of requests cause 400 MB of answers. The server sends them in order, as fast as the client reads."""
    server = make_server().start().wait_serving()
    session = server.session(io_timeout=60)
    assert trees.create(session, "/big", b"x" * 1_000_000) == "/big"
    before = resident_megabytes(server)
    for _ in range(400):
        session.send(w.GET_DATA, w.Out().string("/big").bool(False).bytes())
    time.sleep(2)
    assert resident_megabytes(server) < before + 64
    assert trees.create(server.session(), "/other") == "/other"
    for number in range(400):
        reply = session.read_reply()
        assert (reply.xid, reply.err, len(w.In(reply.body).buffer())) == (2 + number, 0, 1_000_000)
    assert session.call(w.EXISTS, w.Out().string("/big").bool(False).bytes()).err == 0


@pytest.mark.ours
def test_multi_read_with_a_too_large_answer_is_refused(make_server):
    server = make_server().start().wait_serving()
    session = server.session()
    assert trees.create(session, "/big", b"x" * 1_000_000) == "/big"

    def read(count):
        body = w.Out()
        for _ in range(count):
            body.int(w.GET_DATA).bool(False).int(-1).string("/big").bool(False)
        return session.call(w.MULTI_READ, body.int(-1).bool(True).int(-1).bytes())
    assert read(2100).err == -8
    assert read(10).err == 0
    assert server.alive


def test_dump_shows_when_silent_connections_are_closed(make_server, under_test):
    """The test compares the sets of connections without the empty ones, because Aviary keeps no empty sets."""
    shapes = []
    for kind in (under_test, "apache"):
        server = make_server(kind, folder=f"dump-{kind}").start().wait_serving()
        began = time.time()
        held = [server.session(timeout_ms=each) for each in (30_000, 30_000, 20_000)]
        lines = server.word("dump", timeout=20).partition("Connections dump:\n")[2].splitlines()
        ended = time.time()
        head = re.fullmatch(r"Connections Sets \((\d+)\)/\((\d+)\):", lines[0])
        assert head[2] == "4", lines
        names, due, sets = {f"0x{each.id:x}": f"{each.timeout_ms} ms" for each in held}, None, []
        for line in lines[1:]:
            if told := re.fullmatch(r"(\d+) expire at (\w{3} \w{3} \d\d \d\d:\d\d:\d\d \w+ \d{4}):", line):
                due = time.mktime(time.strptime(re.sub(r" \w+ (\d{4})$", r" \1", told[2])))
                if told[1] != "0":
                    sets.append([])
            else:
                told = re.fullmatch(r"\tip: /127\.0\.0\.1:\d+ sessionId: (0x[0-9a-f]+)", line)
                name = names.get(told[1], "the one that asks")
                sets[-1].append(name)
                timeout = 10 if told[1] == "0x0" else int(name.split()[0]) / 1000
                # The sets are 10 s apart, and the dates have whole seconds.
                assert began + timeout - 2 <= due <= ended + timeout + 12, line
        assert sum(map(len, sets)) == 4 and int(head[1]) >= len(sets), lines
        if kind == "aviary":
            assert int(head[1]) == len(sets)
        shapes.append(sorted(each for one in sets for each in one))
        for each in held:
            each.close()
    assert shapes[0] == shapes[1]
    assert "the one that asks" in shapes[0]
