"""One server: limits, four letter words, invalid requests, and restarts."""
import re
import socket
import struct

import pytest

from conformance import zkwire as w
from harness import trees
from harness.garbage import GARBAGE, shout
from harness.waiting import eventually


def test_request_above_jute_maxbuffer_closes_only_its_own_connection(server):
    session = server.session()
    assert trees.create(session, "/big", b"x" * 1_000_000) == "/big"
    with pytest.raises((w.Disconnected, OSError)):
        trees.create(session, "/bigger", b"x" * 1_100_000)
    other = server.session()
    assert trees.get(other, "/bigger") == -101
    assert len(trees.get(other, "/big")[0]) == 1_000_000


def test_jute_maxbuffer_can_be_set(make_server):
    server = make_server(**{"jute.maxbuffer": 4096})
    if server.kind != "aviary":
        pytest.skip("a system property there, not a key of zoo.cfg")
    server.start().wait_serving()
    with pytest.raises((w.Disconnected, OSError)):
        trees.create(server.session(), "/bigger", b"x" * 5000)
    assert trees.create(server.session(), "/fits", b"x" * 3000) == "/fits"


def test_connections_of_one_address_are_limited(make_server):
    server = make_server(maxClientCnxns=3).start()
    eventually(lambda: server.mode() == "standalone", 30)
    sessions = [eventually(server.session) for _ in range(3)]
    with pytest.raises((w.Disconnected, OSError)):
        server.session(io_timeout=5)
    sessions.pop().close()
    sessions.append(eventually(server.session, 20, "a connection after another one has gone"))
    assert trees.create(sessions[-1], "/ok") == "/ok"


def test_timeouts_are_negotiated_within_the_configured_bounds(make_server):
    server = make_server(tickTime=500, minSessionTimeout=1500, maxSessionTimeout=6000).start().wait_serving()
    assert server.session(timeout_ms=100).timeout_ms == 1500
    assert server.session(timeout_ms=4000).timeout_ms == 4000
    assert server.session(timeout_ms=600000).timeout_ms == 6000


def test_silent_session_expires_and_its_ephemerals_are_deleted(make_server):
    server = make_server(tickTime=200, maxSessionTimeout=60_000).start().wait_serving()

    def with_ephemeral():
        # On a slow machine, the session may expire before this request arrives. Then the next one has the ephemeral.
        session = server.session(timeout_ms=1000)
        assert trees.create(session, "/gone", flags=1) == "/gone"
        return session
    silent, other = eventually(with_ephemeral, 40, "a session with an ephemeral"), server.session(timeout_ms=60_000)
    silent.abandon()
    eventually(lambda: trees.get(other, "/gone") == -101, 30, "the deletion of the ephemeral of an expired session")
    again = server.session(session=(silent.id, silent.passwd))
    assert (again.id, again.timeout_ms) == (0, 0)


def test_session_reconnects_only_with_its_password(server):
    first = server.session()
    trees.create(first, "/mine", flags=1)
    thief = server.session(session=(first.id, b"\x01" * 16))
    assert thief.id == 0
    first.abandon()
    again = server.session(session=(first.id, first.passwd))
    assert again.id == first.id and again.passwd == first.passwd
    assert trees.get(again, "/mine")[1].ephemeralOwner == first.id
    again.close()
    assert trees.get(server.session(), "/mine") == -101


WORDS = {
    "ruok": r"imok",
    "isro": r"rw",
    "srvr": r"Zookeeper version: \S+.*\nLatency min/avg/max: \d+/\d+\.\d+/\d+\nReceived: \d+\nSent: \d+\nConnections: \d+\n"
            r"Outstanding: \d+\nZxid: 0x[0-9a-f]+\nMode: standalone\nNode count: \d+\n",
    "stat": r"Zookeeper version: .*\nClients:\n( /127\.0\.0\.1:\d+\[[01]\]\(queued=\d+,recved=\d+,sent=\d+\)\n)+\nLatency.*",
    "cons": r"( /127\.0\.0\.1:\d+\[[01]\]\(queued=\d+,recved=\d+,sent=\d+(,sid=0x[0-9a-f]+,lop=[A-Z0-9]+,est=\d+,to=\d+,"
            r"(lcxid=0x[0-9a-f]+,)?lzxid=0x[0-9a-f]+,lresp=\d+,llat=\d+,minlat=\d+,avglat=\d+,maxlat=\d+)?\)\n)+\n",
    "conf": r"clientPort=\d+\nsecureClientPort=-1\ndataDir=/.*/version-2\ndataDirSize=\d+\ndataLogDir=/.*/version-2\n"
            r"dataLogSize=\d+\ntickTime=2000\nmaxClientCnxns=0\nminSessionTimeout=4000\nmaxSessionTimeout=40000\n"
            r"clientPortListenBacklog=-1\nserverId=0\n",
    "envi": r"Environment:\nzookeeper\.version=.*\nhost\.name=.*",
    "mntr": r"(zk_[^\t\n]+\t[^\n]*\n)+",
    "dirs": r"datadir_size: \d+\nlogdir_size: \d+\n",
    "hash": r"",
    "gtmk": r"306",
    "stmk": r"",
    "dump": r"SessionTracker dump:\nSession Sets \(\d+\)/\(\d+\):\n.*ephemeral nodes dump:\nSessions with Ephemerals \(1\):\n"
            r"0x[0-9a-f]+:\n\t/words-e\nConnections dump:\nConnections Sets \(\d+\)/\(\d+\):\n.*",
    "wchs": r"1 connections watching 1 paths\nTotal watches:1\n",
    "wchc": r"0x[0-9a-f]+\n\t/words\n\n",
    "wchp": r"/words\n\t0x[0-9a-f]+\n\n",
    "crst": r"Connection stats reset\.\n",
    "srst": r"Server stats reset\.\n",
}


@pytest.mark.parametrize("word", WORDS)
def test_four_letter_words_have_the_expected_format(server, word):
    session = server.session()
    trees.create(session, "/words")
    trees.create(session, "/words-e", flags=1)
    session.call(w.GET_DATA, w.Out().string("/words").bool(True).bytes())
    said = server.word(word)
    assert re.fullmatch(WORDS[word], said, re.DOTALL), said


def test_a_client_that_ends_its_requests_gets_the_answer(server):
    for _ in range(30):
        with socket.create_connection((server.host, server.client_port), 10) as client:
            client.sendall(b"ruok")
            client.shutdown(socket.SHUT_WR)
            assert client.recv(100) == b"imok"


def test_a_client_that_ends_after_a_full_buffer_gets_the_answer(server):
    """The server reads 2048 bytes at first. This request has exactly as many."""
    greeting = struct.pack(">iiqiqi16s?", 45, 0, 0, 10_000, 0, 16, bytes(16), False)
    path = b"/" + b"a" * 2030
    question = struct.pack(">iiii", 13 + len(path), 1, 3, len(path)) + path + b"\0"
    assert len(question) == 2048
    for _ in range(30):
        with socket.create_connection((server.host, server.client_port), 10) as client:
            client.sendall(greeting)
            assert len(client.recv(100)) == 41
            client.sendall(question)
            client.shutdown(socket.SHUT_WR)
            # There is no such znode.
            assert client.recv(100).endswith(struct.pack(">i", -101))


def test_mntr_has_the_values_that_dashboards_need(server):
    values = dict(line.split("\t", 1) for line in server.word("mntr").splitlines())
    for key in ("version", "server_state", "avg_latency", "max_latency", "min_latency", "packets_received", "packets_sent",
                "num_alive_connections", "outstanding_requests", "znode_count", "watch_count", "ephemerals_count",
                "approximate_data_size", "open_file_descriptor_count", "max_file_descriptor_count"):
        assert "zk_" + key in values, f"zk_{key} is missing"
    assert values["zk_server_state"] == "standalone"


def test_hash_gtmk_and_stmk_answer_like_apache(make_server, under_test):
    said = []
    for kind in (under_test, "apache"):
        server = make_server(kind, folder=f"{kind}-{len(said)}").start().wait_serving()
        session = server.session()
        for number in range(260):
            trees.create(session, f"/h{number}")
        words = [server.word(each) for each in ("gtmk", "stmk\0\0\0\0\0\0\0\7", "gtmk", "stmk", "stmk\0\0\0")]
        lines = server.word("hash").splitlines()
        # The digests depend on the time, so only their zxids are compared.
        assert all(re.fullmatch(r"[0-9a-f]+: -?\d+", line) for line in lines), lines
        said.append((words, [line.split(":")[0] for line in lines]))
    assert said[0] == said[1]
    assert said[0] == (["306", "7", "7", "", ""], ["80", "100"])


@pytest.mark.ours
def test_server_creates_no_data_directory_if_the_environment_forbids_it(make_server, tmp_path):
    server = make_server(dataDir=tmp_path / "gone" / "data")
    server.environment = {"ZOO_DATADIR_AUTOCREATE_DISABLE": "1", "JVMFLAGS": "-Xmx1g -Dzookeeper.foo=1", "JMXPORT": "9"}
    server.start()
    assert server.process.wait(20) == 3
    assert "datadir.autocreate" in server.log and not (tmp_path / "gone").exists()
    assert server.log.count("accepted without effect") == 1 and ": -Xmx1g, JMXPORT\n" in server.log
    assert "-Dzookeeper.foo: warning: unknown key foo\n" in server.log


def test_words_outside_the_whitelist_are_refused(make_server):
    server = make_server(**{"4lw.commands.whitelist": "srvr,ruok"}).start().wait_serving()
    assert server.word("ruok") == "imok"
    assert server.word("mntr") == "mntr is not executed because it is not in the whitelist.\n"


def test_garbage_on_the_client_port_does_not_harm_the_server(server):
    session = server.session()
    for data in GARBAGE:
        shout(server.host, server.client_port, data)
    for size in (1, 3, 8, 20):
        hurt = server.session()
        hurt.send_frame(b"\xff" * size)
        hurt.abandon()
    for opcode in (1, 2, 5, 14, 15, 7, 101, 105, 100, 106, 103):
        hurt = server.session()
        try:
            hurt.call(opcode, b"\xff" * 7)
        except (w.Disconnected, OSError, AssertionError):
            pass
    assert trees.create(session, "/still-there") == "/still-there"
    assert server.alive


TTL_IN_MULTI = w.Out().int(w.CREATE_TTL).bool(False).int(-1).string("/k").buffer(b"").acl(w.OPEN_ACL).int(5).long(-5) \
    .int(-1).bool(True).int(-1).bytes()
NEGATIVE_TTL = w.Out().string("/k").buffer(b"").acl(w.OPEN_ACL).int(0).long(-1).bytes()


@pytest.mark.ours
@pytest.mark.parametrize("opcode,body", [(w.MULTI, TTL_IN_MULTI), (w.CREATE_TTL, NEGATIVE_TTL)], ids=["multi", "mode"])
def test_server_survives_a_ttl_that_crashes_apache(server, opcode, body):
    session = server.session()
    try:
        session.call(opcode, body)
    except w.Disconnected:
        session = server.session()
    assert trees.create(session, "/after") == "/after"
    server.restart()
    server.wait_serving()
    assert trees.get(server.session(), "/after")[0] == b""


def test_tree_is_complete_after_a_restart_and_after_a_kill(server):
    session = server.session()
    for i in range(50):
        trees.create(session, f"/n{i}", b"v%d" % i)
    trees.create(session, "/n1/seq-", flags=2)
    for how in (server.stop, server.kill):
        before = trees.dump(server)
        how()
        server.start().wait_serving()
        assert trees.difference(before, trees.dump(server)) == {}
    assert trees.create(server.session(), "/n1/seq-", flags=2) == "/n1/seq-0000000001"


def test_only_the_torn_record_at_the_end_of_the_log_is_lost(server):
    session = server.session()
    for i in range(20):
        trees.create(session, f"/n{i}", b"v" * 100)
    server.kill()
    log = max((server.data / "version-2").glob("log.*"), key=lambda path: int(path.name.split(".")[1], 16))
    data = log.read_bytes()
    last = data.rindex(b"/n19")
    log.write_bytes(data[:last + 20])
    server.start().wait_serving()
    session = server.session()
    assert trees.get(session, "/n18")[0] == b"v" * 100
    assert trees.get(session, "/n19") == -101
    assert trees.create(session, "/n19") == "/n19"


def test_the_log_has_the_lines_for_which_scripts_wait(server):
    eventually(lambda: "PrepRequestProcessor (sid:0) started" in server.log)
    assert re.search(rf"binding to port \S*/[\d.]+:{server.client_port}$", server.log, re.MULTILINE)


@pytest.mark.ours
def test_a_server_with_damaged_data_does_not_say_that_it_is_ready(server):
    trees.create(server.session(), "/n")
    server.stop()
    for each in (server.data / "version-2").glob("snapshot.*"):
        each.unlink()
    server.log_path.unlink()
    server.start()
    assert server.process.wait(20) != 0 and "ready for clients" not in server.log


@pytest.mark.ours
def test_a_server_reads_its_data_only_if_it_has_its_port(server):
    """Apache's server takes no lock on its data. While it writes a record, the log looks torn."""
    trees.create(server.session(), "/n", b"v" * 100)
    server.kill()
    log = max((server.data / "version-2").glob("log.*"), key=lambda path: int(path.name.split(".")[1], 16))
    data = log.read_bytes()
    torn = data[:data.rindex(b"/n") + 20]
    log.write_bytes(torn)
    with socket.create_server((server.host, server.client_port)):
        server.start()
        assert server.process.wait(20) == 1 and f"cannot listen for clients on port {server.client_port}" in server.log
    assert log.read_bytes() == torn
    server.restart().wait_serving()


def test_snapshots_are_taken_while_serving_and_purged_at_start(make_server):
    server = make_server(snapCount=20, **{"autopurge.snapRetainCount": 3, "autopurge.purgeInterval": 1}).start().wait_serving()

    def snapshots():
        return [p for p in (server.data / "version-2").glob("snapshot.*") if ".tmp" not in p.name]
    written = 0
    while len(snapshots()) < 6 and written < 5000:
        session = server.session()
        for _ in range(25):
            trees.create(session, "/n-", b"x", flags=2)
        written += 25
        session.close()
    before = trees.dump(server)
    assert len(before) == written + 2
    assert len(snapshots()) >= 6
    server.restart()
    server.wait_serving()
    eventually(lambda: len(snapshots()) <= 4, 20, "the removal of old snapshots")
    assert trees.difference(before, trees.dump(server)) == {}
    server.restart()
    server.wait_serving()
    assert trees.difference(before, trees.dump(server)) == {}
