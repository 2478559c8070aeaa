"""Tests of the AdminServer: commands compared with Apache ZooKeeper, snapshots, restores, and probes with correct status codes."""
import base64
import concurrent.futures
import hashlib
import json
import re
import socket
import threading
import time

import pytest

from harness import admin, clients, places
from harness.admin import ask, command, shape
from harness.waiting import eventually

ROOT = {"Authorization": "digest super:secret"}
SUPER_DIGEST = "super:" + base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()


def with_admin(**more):
    port = places.free_port()
    return port, {"admin.enableServer": "true", "admin.serverPort": port,
                  "DigestAuthenticationProvider.superDigest": SUPER_DIGEST, **more}


@pytest.fixture
def administered(make_server):
    """administered(kind, **config): a running server, and the port of its AdminServer."""
    def make(kind=None, **more):
        port, config = with_admin(**more)
        server = make_server(kind, folder=f"{kind}-{port}", **config).start().wait_serving()
        eventually(lambda: listens(port), 20, "the AdminServer listening")
        return server, port
    return make


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def live(server, kazoo):
    """A client with an ephemeral znode, three kinds of watches and some traffic."""
    client = kazoo(server.address)
    client.ensure_path("/a/b")
    client.create("/a/e", b"x", ephemeral=True)
    for number in range(140):
        client.set("/a/b", b"%d" % number)
    client.get("/a", watch=print)
    client.get_children("/a", watch=print)
    client.exists("/zz", watch=print)
    return client


# The leader may be silent for long on a busy machine: an election would end the sessions of a test, and change the epoch.
STEADY = {"aviary.leaderTimeoutMs": 0}
# The comparison leaves out intended differences. COMPATIBILITY.md gives the reasons.
OF_THE_JVM = re.compile(r"^(zookeeper\.)?aviary\.|^(java\.|sun\.|jdk\.|jetty\.|user\.(language|timezone|country)|native\.|file\.|line\.|path\.|os\.)|^zookeeper\.admin|^znode|log4j")
# Some metrics exist only after a first measurement. Two exist only in Aviary, for older tools, and one for the console.
# The counts of operations and of TTL znodes exist since Apache ZooKeeper 3.10. Those after them are Aviary's own.
SOMETIMES = re.compile(r"learner_handler_qp|ack_latency|per_namespace|^followers$|^admin_port$|^outstanding_proposals$|^op_count_|^ttl_node_"
                       r"|slow_request|^span_|early_warnings$|disk_free_bytes$|^health_incident$|_finding_\d+$|tree_digest$|^certificate_seconds_left$"
                       r"|^application_connections$|^roll_steers_clients$|^leader_change_|^tree_memory_|^root_open$|^secret_|^quorum_ports$")


def comparable(name, answer):
    if name == "monitor":
        return {key: kind for key, kind in shape(answer).items() if not SOMETIMES.search(key)}
    if name == "system_properties":
        return {key: kind for key, kind in shape(answer).items() if not OF_THE_JVM.search(key)}
    if name in ("dump", "watches", "watches_by_path"):
        # The number of entries changes all the time, and so does the number of empty entries.
        return {key: sorted({str(shape(each)) for each in value.values()} - {"[]"}) if isinstance(value, dict)
                else shape(value) for key, value in answer.items()}
    if name == "configuration":
        # Aviary also shows the ensemble settings that the four letter word `conf` shows.
        return {key: kind for key, kind in shape(answer).items() if key not in ("init_limit", "sync_limit", "membership")}
    if name in ("initial_configuration", "last_snapshot"):
        return {key: "either" if key == "initial_configuration" else kind for key, kind in shape(answer).items()}
    return shape(answer)


def compare(ours, theirs, names=admin.COMMANDS):
    different = {}
    for name in names:
        left, right = (comparable(name, command(port, name, headers=ROOT)) for port in (ours, theirs))
        if left != right:
            different[name] = {key: (left.get(key, "-"), right.get(key, "-")) for key in left.keys() | right.keys()
                               if left.get(key) != right.get(key)}
    assert not different, json.dumps(different, indent=1)


@pytest.mark.budget(120)
def test_standalone_admin_commands_match_apache_zookeeper(administered, kazoo, under_test):
    (ours, our_port), (theirs, their_port) = administered(under_test), administered("apache")
    for server in (ours, theirs):
        live(server, kazoo)
    monitors = [command(port, "monitor") for port in (our_port, their_port)]
    compare(our_port, their_port)
    for alias, name in admin.ALIASES.items():
        if name not in ("restore", "snapshot"):
            assert command(our_port, alias)["command"] == name
    # The values of these answers must also be the same on both servers.
    for name in ("watch_summary", "get_trace_mask", "is_read_only", "zabstate", "voting_view"):
        assert command(our_port, name) == command(their_port, name)
    assert command(our_port, "leader")["error"] == command(their_port, "leader")["error"] == "server is not initialized"
    assert command(our_port, "nosuch") == command(their_port, "nosuch")
    assert command(our_port, "stmk?traceMask=7") == command(their_port, "stmk?traceMask=7")
    assert command(our_port, "stmk?traceMask=x") == command(their_port, "stmk?traceMask=x")
    for key in ("znode_count", "ephemerals_count", "watch_count", "approximate_data_size", "global_sessions",
                "max_client_response_size", "min_client_response_size", "insecure_admin_count",
                "cnt_a_read_per_namespace",
                "sum_a_read_per_namespace", "cnt_a_write_per_namespace", "sum_a_write_per_namespace"):
        assert monitors[0][key] == monitors[1][key], key
    # `stat_reset` has set the count to zero. Connections that checked for the start of the server may still be counted late.
    for server, port in ((ours, our_port), (theirs, their_port)):
        before = command(port, "monitor")["connection_drop_count"]
        for _ in range(3):
            server.session().abandon()
        eventually(lambda: command(port, "monitor")["connection_drop_count"] >= before + 3, 30,
                   "the count of the dropped connections")


@pytest.mark.budget(150)
def test_ensemble_admin_commands_match_apache_zookeeper(
        make_ensemble, kazoo, under_test, tmp_path):
    ports = {}
    for kind in (under_test, "apache"):
        folder = tmp_path / f"of-{kind}"
        folder.mkdir(exist_ok=True)
        ensemble = make_ensemble([kind] * 4, observers=(4,))
        for server in ensemble:
            port = places.free_port()
            server.config.update({"admin.enableServer": "true", "admin.serverPort": port,
                                  "DigestAuthenticationProvider.superDigest": SUPER_DIGEST, **STEADY})
            server.folder = folder / str(server.identity)
            server.folder.mkdir()
            server.data, server.cfg = server.folder / "data", server.folder / "zoo.cfg"
            server.config["dataDir"] = server.data
            server.write_files()
            ports[kind, server.identity] = port
        ensemble.start_led_by(2)
        for server in ensemble:
            live_session = kazoo(server.address)
            live_session.ensure_path("/a/b")
            live_session.get("/a", watch=print)
        live_session.create("/a/e", b"x", ephemeral=True)
    for identity in (1, 2, 4):
        compare(ports[under_test, identity], ports["apache", identity])
    for identity in (1, 2, 3, 4):
        ours, theirs = (command(ports[kind, identity], "leader") for kind in (under_test, "apache"))
        assert ours == theirs
        ours, theirs = (command(ports[kind, identity], "zabstate") for kind in (under_test, "apache"))
        for key in ("myid", "is_leader", "voting", "zab_epoch", "zabstate"):
            assert ours[key] == theirs[key], key
    listed = command(ports[under_test, 2], "observers")
    assert listed["synced_observers"] == 1 and listed["observers"][0]["sid"] == 4
    assert listed["observers"][0]["remote_socket_address"].startswith("/127.0.0.1:")


def test_list_of_commands_matches_apache_zookeeper(administered, under_test):
    pages = []
    for kind in (under_test, "apache"):
        _, port = administered(kind)
        status, _, body = ask(port, "/commands")
        assert status == 200
        pages.append(body)
    # The first of these commands comes from 3.10. Only Aviary has the other one.
    pages[0], new = re.subn(rb'<a href="/commands/(shed_connections|top)">.*?</a>\n<br/>\n', b"", pages[0])
    assert pages[0] == pages[1] and new == (2 if under_test == "aviary" else 0)


@pytest.mark.ours
def test_http_methods_and_paths_get_correct_status_codes(administered):
    _, port = administered()
    assert ask(port, "/")[0] == 200 and b"/commands/monitor" in ask(port, "/")[2]
    assert ask(port, "/nowhere")[0] == 404
    assert ask(port, "/commands/ruok", "PUT")[0] == 405
    assert ask(port, "/commands/ruok", "POST", data=b"")[0] == 405
    assert ask(port, "/commands/restore", headers=ROOT)[0] == 405
    status, headers, body = ask(port, "/commands/ruok", "HEAD")
    assert (status, body) == (200, b"") and int(headers["Content-Length"]) > 0
    assert ask(port, "/commands/ruok", "POST", data=b"x" * 100_000)[0] == 413
    # The server refuses a restore without rights, even if the body is large.
    for claim in ({}, {"Authorization": "nosuch x"}, {"Authorization": "digest"}):
        for size in (1, 100_000):
            assert ask(port, "/commands/restore", "POST", data=b"x" * size, headers=claim)[0] == 401


def test_snapshot_needs_rights_and_has_a_rate_limit(administered, under_test):
    _, port = administered(under_test)
    path = "/commands/snapshot?streaming=true"
    assert ask(port, path)[0] == 401
    assert ask(port, path, headers={"Authorization": "digest"})[0] == 401
    assert ask(port, path, headers={"Authorization": "nosuch a:b"})[0] == 401
    status, headers, body = ask(port, path, headers=ROOT)
    assert status == 200 and headers["Content-Type"] == "application/octet-stream"
    assert int(headers["snapshot_size"]) == len(body) and body.startswith(b"ZKSN")
    assert int(headers["last_zxid"], 16) >= 0
    assert ask(port, path, headers=ROOT)[0] == 429


def test_user_with_only_read_rights_cannot_take_a_snapshot(administered, kazoo, under_test):
    from kazoo.security import make_digest_acl
    server, port = administered(under_test)
    client = kazoo(server.address)
    client.add_auth("digest", "admin:secret")
    client.set_acls("/", [make_digest_acl("admin", "secret", all=True), make_digest_acl("eve", "x", read=True)])
    path = "/commands/snapshot?streaming=true"
    assert ask(port, path, headers={"Authorization": "digest eve:x"})[0] == 403
    assert ask(port, path, headers=ROOT)[0] == 200


@pytest.mark.ours
def test_a_snapshot_shows_one_moment_while_a_client_writes(administered, kazoo):
    server, port = administered("aviary")
    client = kazoo(server.address)
    paths = [f"/{number}" for number in range(40)]
    for path in paths:
        client.create(path, bytes(500_000))
    client.create("/last")
    writes = []

    def write():
        # The first and the last znode always change together, and all others lie between them in the snapshot.
        while not done.is_set():
            both = client.transaction()
            for path in ("/0", "/last"):
                both.set_data(path, b"")
            writes.append(both.commit()[0].mzxid)
    done = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writer = pool.submit(write)
        try:
            eventually(lambda: writes, 20, "the first write")
            _, headers, image = ask(port, "/commands/snapshot", headers=ROOT)
        finally:
            done.set()
        writer.result()
    # Apache ZooKeeper accepts the order of the znodes.
    target, port = administered("apache")
    assert ask(port, "/commands/restore", "POST", data=image, headers={**ROOT, "Content-Type": "application/octet-stream"})[0] == 200
    after = kazoo(target.address)
    assert after.exists("/0").mzxid == after.exists("/last").mzxid == int(headers["last_zxid"], 16)
    assert all(after.exists(path).dataLength == 500_000 for path in paths[1:])


@pytest.mark.parametrize("source", ["ours", "theirs"])
def test_aviary_and_apache_zookeeper_restore_snapshots_of_each_other(administered, kazoo, under_test, source):
    from_kind, to_kind = (under_test, "apache") if source == "ours" else ("apache", under_test)
    taker, taker_port = administered(from_kind)
    client = kazoo(taker.address)
    client.ensure_path("/kept/here")
    client.set("/kept/here", b"the value")
    _, _, image = ask(taker_port, "/commands/snapshot?streaming=true", headers=ROOT)
    target, port = administered(to_kind)
    before = kazoo(target.address)
    before.ensure_path("/to/be/gone")
    clients.let_go(before)
    status, _, body = ask(port, "/commands/restore", "POST", data=image,
                          headers={**ROOT, "Content-Type": "application/octet-stream"})
    assert status == 200, body
    assert json.loads(body)["last_zxid"] > 0
    after = kazoo(target.address)
    assert after.get("/kept/here")[0] == b"the value"
    assert after.exists("/to/be/gone") is None
    after.create("/and/so/on", b"", makepath=True)
    clients.let_go(after)
    if to_kind == "aviary":
        target.restart()
        target.wait_serving()
        again = kazoo(target.address)
        assert again.get("/kept/here")[0] == b"the value" and again.exists("/and/so/on")
        assert again.exists("/to/be/gone") is None


@pytest.mark.ours
def test_broken_snapshot_is_refused_and_changes_no_data(administered, kazoo):
    server, port = administered(**{"admin.rateLimiterIntervalInMS": 0})
    client = kazoo(server.address)
    client.create("/here", b"1")
    _, _, image = ask(port, "/commands/snapshot?streaming=true", headers=ROOT)
    for broken in (b"", b"nonsense", image[:-20], image[:200] + b"!" + image[201:]):
        status, _, body = ask(port, "/commands/restore", "POST", data=broken, headers=ROOT)
        assert status == 500 and json.loads(body)["error"]
    assert client.get("/here")[0] == b"1"


@pytest.mark.ours
def test_restore_has_a_rate_limit_for_snapshots_of_every_size(administered, kazoo):
    server, port = administered()
    client = kazoo(server.address)
    client.create("/large", b"x" * 200_000)
    _, _, image = ask(port, "/commands/snapshot?streaming=true", headers=ROOT)
    clients.let_go(client)
    assert ask(port, "/commands/restore", "POST", data=image, headers=ROOT)[0] == 200
    for body in (image, image[:5000], b""):
        status, _, answer = ask(port, "/commands/restore", "POST", data=body, headers=ROOT)
        assert status == 429 and "admin.rateLimiterIntervalInMS" in json.loads(answer)["error"]
    assert command(port, "monitor")["restore_rate_limited_count"] == 3


@pytest.mark.ours
@pytest.mark.parametrize("name", ["snapshot", "restore"])
def test_snapshots_over_http_can_be_switched_off(administered, name):
    _, port = administered(**{f"admin.{name}.enabled": "false"})
    method, data = ("POST", b"x" * 100_000) if name == "restore" else ("GET", None)
    status, _, body = ask(port, f"/commands/{name}", method, data=data, headers=ROOT)
    assert status == 503 and "disabled" in json.loads(body)["error"]


@pytest.mark.ours
def test_rights_by_address_use_the_forwarded_address_if_enabled(administered, kazoo, under_test):
    from kazoo.security import make_acl
    seen = []
    for kind in (under_test, "apache"):
        properties = ["zookeeper.IPAuthenticationProvider.usexforwardedfor=true"]
        server, port = administered(kind, properties=properties, **{"admin.rateLimiterIntervalInMS": 0, "aviary.adminByRootACL": "true"})
        kazoo(server.address).set_acls("/", [make_acl("ip", "10.1.2.3", all=True), make_acl("world", "anyone", read=True)])
        seen.append([ask(port, "/commands/snapshot?streaming=false", headers={"Authorization": "ip", **more})[0] for more in (
            {}, {"X-Forwarded-For": "10.1.2.3"}, {"X-Forwarded-For": "no address"}, {"X-Forwarded-For": "10.1.2.3, 10.9.9.9"},
            {"X-Forwarded-For": "10.9.9.9, 10.1.2.3"})])
    assert seen[0][:3] == seen[1][:3], seen
    # The last address counts since Apache ZooKeeper 3.9.6: a client can write the others itself.
    assert seen[0] == [403, 200, seen[1][2], 403, 200]


@pytest.mark.ours
def test_clients_move_to_other_servers_when_a_server_sheds_them(make_ensemble, kazoo):
    ensemble = make_ensemble(3, config=STEADY)
    ports = {}
    for server in ensemble:
        ports[server.identity], config = with_admin()
        server.config.update(config)
        server.write_files()
    ensemble.start().wait_ready()
    client = kazoo(ensemble.addresses)
    client.create("/mine", ephemeral=True)

    def shed(port, body, headers=ROOT):
        status, _, answer = ask(port, "/commands/shed_connections", "POST", headers, body)
        return status, json.loads(answer)
    assert shed(ports[1], b'{"percentage": 100}', {})[0] == 401
    assert shed(ports[1], b"100%")[0] == 400
    assert ask(ports[1], "/commands/shed", headers=ROOT)[0] == 405
    answers = [shed(port, b'{"percentage": 100}') for port in ports.values()]
    assert all(status == 200 and answer["percentage_requested"] == 100 and answer["error"] is None for status, answer in answers)
    assert sum(answer["connections_shed"] for _, answer in answers) >= 1
    # The session has survived.
    assert eventually(lambda: client.connected and client.exists("/mine"), 30, "the ephemeral znode")


@pytest.mark.ours
@pytest.mark.budget(120)
def test_an_ensemble_is_restored_through_its_leader(make_ensemble, kazoo):
    ensemble = make_ensemble(3, config=STEADY)
    ports = {}
    for server in ensemble:
        ports[server.identity], config = with_admin(**{"admin.rateLimiterIntervalInMS": 0})
        server.config.update(config)
        server.write_files()
    ensemble.start().wait_ready()
    client = kazoo(ensemble.addresses)
    client.create("/kept", b"1")
    leader = eventually(ensemble.leader, 30, "a leader")
    # A follower may answer the client before the leader has applied the write.
    at_leader = kazoo(leader.address)
    eventually(lambda: at_leader.exists("/kept"), 20, "the znode at the leader")
    _, _, image = ask(ports[leader.identity], "/commands/snapshot", headers=ROOT)
    client.create("/gone", b"2")
    follower = next(server for server in ensemble if server is not leader)
    status, _, body = ask(ports[follower.identity], "/commands/restore", "POST", data=image, headers=ROOT)
    assert status == 409 and f"server {leader.identity}" in json.loads(body)["error"]
    status, _, body = ask(ports[leader.identity], "/commands/restore", "POST", data=image, headers=ROOT)
    assert status == 200, body
    ensemble.wait_ready()
    for server in ensemble:
        each = kazoo(server.address)
        # A server may lose this connection when it finds that the old leader has gone. The first complete answer counts.
        kept, gone = eventually(lambda: (each.sync("/"), (each.exists("/kept"), each.exists("/gone")))[1], 30, f"answers of {server}")
        assert kept and gone is None
        assert each.get("/kept")[0] == b"1"
    kazoo(ensemble.addresses).create("/after", b"3")
    ensemble.stop()
    ensemble.start().wait_ready()
    again = kazoo(ensemble.addresses)
    assert again.exists("/after") and again.exists("/gone") is None


@pytest.mark.ours
def test_probes_show_if_a_server_is_alive_and_if_it_is_ready(make_ensemble):
    ensemble = make_ensemble(3, config=STEADY)
    ports = {}
    for server in ensemble:
        ports[server.identity], config = with_admin()
        server.config.update(config)
        server.write_files()
    ensemble.start(1)
    eventually(lambda: listens(ports[1]), 20, "the AdminServer listening")
    assert ask(ports[1], "/livez")[::2] == (200, b"alive\n")
    status, _, body = ask(ports[1], "/readyz")
    assert status == 503 and body.startswith(b"not ready: no quorum yet")
    # Operators need the command `monitor` most during an outage.
    assert command(ports[1], "monitor")["server_state"] == "looking"
    assert command(ports[1], "srvr")["error"] == "This ZooKeeper instance is not currently serving requests"
    ensemble.start(2, 3)
    ensemble.wait_ready()
    for server in ensemble:
        # On a busy machine a mode may be unknown for a moment.
        mode = eventually(server.mode, 20, f"the mode of {server}")
        assert ask(ports[server.identity], "/readyz")[::2] == (200, f"ready: {mode}\n".encode())


@pytest.mark.ours
def test_admin_server_closes_an_idle_connection(administered):
    _, port = administered(**{"admin.idleTimeout": 400})
    # The server may accept the connection long before this test continues.
    began = time.monotonic()
    with socket.create_connection(("127.0.0.1", port), 60) as silent:
        assert silent.recv(1) == b"" and time.monotonic() - began > 0.3


@pytest.mark.ours
def test_probes_work_when_all_admin_connections_are_in_use(administered):
    server, port = administered()
    held = [socket.create_connection(("127.0.0.1", port)) for _ in range(256)]
    try:
        eventually(lambda: ask(port, "/commands/ruok")[0] == 503, 20, "the refusal of further commands")
        assert ask(port, "/livez")[::2] == (200, b"alive\n")
        assert ask(port, "/readyz")[0] == 200
    finally:
        for each in held:
            each.close()
    eventually(lambda: ask(port, "/commands/ruok")[0] == 200, 20, "the answer to a command")


@pytest.mark.parametrize("kind", ["ours", "apache"])
def test_leader_that_serves_no_clients_answers_admin_commands(make_ensemble, under_test, kind):
    ensemble = make_ensemble([under_test if kind == "ours" else kind] * 3, config={"leaderServes": "no", **STEADY})
    ports = {}
    for server in ensemble:
        ports[server.identity], config = with_admin()
        server.config.update(config)
        if kind == "apache":
            server.properties.append("zookeeper.leaderServes=no")
        server.write_files()
    ensemble.start()
    eventually(lambda: len([s for s in ensemble if s.mode() == "follower"]) == 2, 60, "two followers")
    leader = eventually(lambda: next(s for s in ensemble if command(ports[s.identity], "monitor")["server_state"] == "leader"),
                        20, "the state `leader`")
    assert command(ports[leader.identity], "stats")["error"] is None


@pytest.mark.ours
def test_server_starts_and_logs_a_line_if_its_admin_port_is_in_use(make_server):
    with socket.socket() as other:
        other.bind(("0.0.0.0", places.free_port()))
        other.listen()
        port = other.getsockname()[1]
        server = make_server(**{"admin.enableServer": "true", "admin.serverPort": port}).start().wait_serving()
        eventually(lambda: f"no AdminServer: port {port} is not available" in server.log, 20, "the line")
        assert server.log.count(f"no AdminServer: port {port} is not available") == 1


@pytest.mark.ours
def test_launcher_gives_each_server_its_admin_port_from_the_spec(aviary, tmp_path):
    spec = tmp_path / "spec.yaml"
    lines = ["ensemble: adm", "servers:"]
    for number in (1, 2, 3):
        ports = ", ".join(f"{key}: {places.free_port()}" for key in ("client", "quorum", "election", "admin"))
        lines.append(f"  - {{id: {number}, ports: {{{ports}}}}}")
    spec.write_text("\n".join(lines) + "\n")
    code, out, err = aviary("up", "--detach", str(spec))
    assert code == 0, out + err
    for line in lines[2:]:
        port = int(re.search(r"admin: (\d+)", line)[1])
        eventually(lambda: ask(port, "/readyz")[0] == 200, 20, f"the answer `ready` at port {port}")


@pytest.mark.budget(120)
def test_srst_resets_the_same_statistics_as_in_apache_zookeeper(make_ensemble, make_server, kazoo, under_test, tmp_path):
    def figures(server):
        return dict(line.split("\t") for line in server.word("mntr").splitlines())
    seen = {}
    for kind in (under_test, "apache"):
        alone = make_server(kind, folder=f"alone-{kind}").start().wait_serving()
        client = kazoo(alone.address)
        client.create("/a", b"x" * 500)
        # A later ping of this client would count again after the reset.
        clients.let_go(client)
        assert alone.word("srst") == "Server stats reset.\n"
        seen[kind] = {key: figures(alone)[f"zk_{key}"] for key in ("last_client_response_size", "max_latency",
                                                                   "cnt_updatelatency")}
    assert seen[under_test] == seen["apache"]
    ensemble = make_ensemble(3, config=STEADY).start().wait_ready()
    leader = eventually(ensemble.leader, 30, "a leader")
    kazoo(leader.address).create("/a", b"x" * 500)
    leader.word("srst")
    assert int(figures(leader)["zk_max_proposal_size"]) > 500
