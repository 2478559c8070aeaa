"""ClickHouse itself as the client of Keeper's extensions. test_keeper.py has the requests as bytes."""
# The tests take the imported fixture `aviary` as an argument.
# ruff: noqa: F811
import contextlib
import re
import struct
from concurrent.futures import ThreadPoolExecutor

import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import READ_ACL_UNSAFE

from harness import trees
from harness.clickhouse import Bucket, ClickHouse, QueryError
from harness.launcher import aviary  # noqa: F401  (a fixture)
from harness.recorder import Recorder
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]

MAP = "CREATE TABLE map (k UInt64, v String) ENGINE = KeeperMap('/map') PRIMARY KEY k"
LEDGER = "CREATE TABLE ledger (k UInt64) ENGINE = MergeTree ORDER BY k"
ROWS = "/maps/map/data"
XID_64, TRACING, COMPRESSION = "use_xid_64", "pass_opentelemetry_tracing_context", "use_compression"
TRACE_CONTEXT = re.compile(rb"\x01[0-9a-f-]{36}\n\d+\n")


@pytest.fixture
def clickhouse(tmp_path, started):
    """clickhouse(addresses, view=…, **settings) returns a running ClickHouse."""
    def make(addresses, view=False, **settings):
        started.append(ClickHouse(tmp_path / f"clickhouse-{len(started)}", addresses, settings, view))
        return started[-1]
    return make


@pytest.fixture
def bucket(tmp_path, started):
    started.append(Bucket(tmp_path))
    started[-1].create()
    return started[-1]


def numbers(sql, table):
    return [int(each) for each in sql(f"SELECT k FROM {table} ORDER BY k").split()]


def wait_for_refreshes(sql):
    """Waits for two more rows of the view, because the first may come from a refresh that has begun earlier."""
    before = len(numbers(sql, "r.ticks"))

    def refreshes():
        assert len(numbers(sql, "r.ticks")) >= before + 2, sql("SELECT status, exception FROM system.view_refreshes")
        return True
    eventually(refreshes, 120, every=0.2)


def transact(sql, key, ending):
    sql("BEGIN TRANSACTION")
    sql(f"INSERT INTO ledger SELECT {key}")
    sql(ending)


def use_map(sql, count):
    """Writes the rows of a new KeeperMap and changes them. It reads all rows after each of these steps."""
    sql(MAP)
    sql(f"INSERT INTO map SELECT number, 'old' FROM numbers({count})")
    assert numbers(sql, "map") == list(range(count))
    sql("ALTER TABLE map UPDATE v = 'new' WHERE 1")
    assert sql("SELECT count(), sum(k) FROM map WHERE v = 'new'") == f"{count}\t{sum(range(count))}"


def sessions(server):
    return set(re.findall(r"sid=(0x\w+)", server.word("cons")))


class Work:
    """Uses transactions, a KeeperMap and an S3Queue in numbered steps, and remembers the acknowledged writes."""

    def __init__(self, sql, bucket):
        self.sql, self.bucket = sql, bucket
        self.steps, self.committed, self.mapped = [], set(), set()
        sql(MAP)
        sql(LEDGER)
        sql(f"CREATE TABLE queue (k UInt64) ENGINE = S3Queue('{bucket.url}/*.csv', 'dummy', 'dummy', 'CSV') SETTINGS mode = 'unordered', "
            "keeper_path = '/queue', polling_min_timeout_ms = 200, polling_max_timeout_ms = 500")
        sql("CREATE TABLE loaded (k UInt64) ENGINE = MergeTree ORDER BY k")
        sql("CREATE MATERIALIZED VIEW loader TO loaded AS SELECT k FROM queue")

    def step(self):
        key = len(self.steps) + 1
        self.steps.append(key)
        self.bucket.put(f"/{key}.csv", f"{key}\n")
        # A lost session may have left the transaction of the last step open.
        with contextlib.suppress(QueryError):
            self.sql("ROLLBACK")
        self.sql(f"INSERT INTO map SELECT {key}, 'value'")
        self.mapped.add(key)
        transact(self.sql, 0, "ROLLBACK")
        transact(self.sql, key, "COMMIT")
        self.committed.add(key)
        return True

    def check(self, client):
        eventually(self.step, 120, every=0.2)
        wait_for_refreshes(self.sql)
        ledger, rows = numbers(self.sql, "ledger"), numbers(self.sql, "map")
        assert self.committed <= set(ledger) <= set(self.steps) and len(ledger) == len(set(ledger))
        assert self.mapped <= set(rows) <= set(self.steps)
        # S3Queue loads a file again if it loses its session before it has marked the file.
        eventually(lambda: set(numbers(self.sql, "loaded")) == set(self.steps), 120, "the rows of all files", every=0.2)
        eventually(lambda: len(client.get_children("/queue/processed")) == len(self.steps), 120, "a znode for each file")
        client.sync("/")
        assert len(client.get_children(ROWS)) == len(rows)
        assert client.get_children("/clickhouse/txn/log")
        view = self.sql("SELECT uuid FROM system.view_refreshes")
        assert client.get_children(f"/clickhouse/tables/{view}/s1/replicas") == ["r1"]
        assert "keeper" not in client.get_children("/")


@pytest.mark.budget(600)
def test_clickhouse_works_through_a_killed_leader_a_roll_and_scaling(aviary, clickhouse, bucket, kazoo):
    aviary.do("up", "--detach")
    sql = clickhouse(aviary.addresses(), view=True, session_timeout_ms=10000)
    work, client = Work(sql, bucket), kazoo(aviary.addresses())
    work.check(client)
    leader = aviary.leader()
    for words in (("kill", leader), ("start", leader), ("roll",), ("scale", 5), ("scale", 3)):
        with ThreadPoolExecutor() as pool:
            change = pool.submit(aviary.do, *words)
            while not change.done():
                with contextlib.suppress(QueryError):
                    work.step()
            change.result()
        work.check(client)
        print(f"{words}: {len(work.committed)} of {len(work.steps)} steps acknowledged, {sql.events('ZooKeeperInit')} sessions so far")
    assert sql.events("ZooKeeperInit") > 1
    for table in ("loader", "queue", "map"):
        sql(f"DROP TABLE {table} SYNC")
    eventually(lambda: not client.exists("/queue") and not client.exists("/maps/map"), 60, "the removal of the tables' znodes")


@pytest.mark.parametrize("options", [(XID_64,), (TRACING,), (XID_64, TRACING), (COMPRESSION,), (XID_64, COMPRESSION),
                                     (XID_64, TRACING, COMPRESSION)], ids="+".join)
def test_each_handshake_serves_a_login_queries_and_heartbeats(server, clickhouse, kazoo, options):
    with contextlib.closing(Recorder(server.client_port)) as relay:
        sql = clickhouse(relay.address, identity="user:secret", session_timeout_ms=10000, **dict.fromkeys(options, "true"))
        use_map(sql, 10)
        sent = relay.sent[-1]
        heartbeat, idle_from = struct.pack(">qi" if XID_64 in options else ">ii", -2, 11), len(sent)
        eventually(lambda: sent.count(heartbeat, idle_from) >= 2, 60, "two heartbeats")
        assert numbers(sql, "map") == list(range(10))
        assert struct.unpack_from(">i", sent, 4)[0] == (12 if TRACING in options else 11 if XID_64 in options else 0)
        assert bool(TRACE_CONTEXT.search(sent)) == (TRACING in options)
        assert relay.sent[-1] is sent and sql.events("ZooKeeperInit") == 1
    with pytest.raises(NoAuthError):
        kazoo(server.address).get_children(ROWS)
    assert len(kazoo(server.address, auth_data=[("digest", "user:secret")]).get_children(ROWS)) == 10


def test_the_extensions_work_below_a_root(server, clickhouse, kazoo):
    client = kazoo(server.address)
    client.create("/tenant")
    sql = clickhouse(server.address, view=True, root="/tenant")
    wait_for_refreshes(sql)
    sql(LEDGER)
    transact(sql, 1, "COMMIT")
    transact(sql, 2, "ROLLBACK")
    assert numbers(sql, "ledger") == [1]
    use_map(sql, 10)
    assert len(client.get_children(f"/tenant{ROWS}")) == 10
    sql("DROP TABLE map SYNC")
    assert not client.exists("/tenant/maps/map")
    assert sorted(client.get_children("/")) == ["tenant", "zookeeper"]


def test_dropping_a_large_queue_below_a_read_only_root_leaves_no_znode(server, clickhouse, bucket, kazoo):
    client, path = kazoo(server.address), "/clickhouse/s3queue/events"
    client.create("/clickhouse")
    client.set_acls("/", READ_ACL_UNSAFE)
    sql = clickhouse(server.address, operation_timeout_ms=30000)
    sql(f"CREATE TABLE queue (k UInt64) ENGINE = S3Queue('{bucket.url}/*.csv', 'dummy', 'dummy', 'CSV') SETTINGS mode = 'unordered', "
        f"keeper_path = '{path}', tracked_files_limit = 100000")
    # These paths are too long for one transaction.
    for each in [client.create_async(f"{path}/processed/{number:01000}") for number in range(2500)]:
        each.get()
    sql("DROP TABLE queue SYNC")
    assert not client.exists(path)


def test_one_thread_reads_a_map_of_30000_rows(server, clickhouse, kazoo):
    sql = clickhouse(server.address, operation_timeout_ms=30000)
    sql(MAP)
    for first in range(0, 30000, 5000):
        sql(f"INSERT INTO map SELECT number, toString(number) FROM numbers({first}, 5000)")
    before = sql.events("ZooKeeperTransactions")
    assert sql("SELECT count(), sum(toUInt64(v)) FROM map SETTINGS max_threads = 1") == f"30000\t{sum(range(30000))}"
    assert sql.events("ZooKeeperTransactions") - before < 100
    sql("DROP TABLE map SYNC")
    assert not kazoo(server.address).exists("/maps/map")
    assert sql.events("ZooKeeperInit") == 1


@pytest.mark.parametrize("megabytes, message", [(2, "error: Bad arguments"), (70, "exceeds limit")], ids=["jute.maxbuffer", "max_request_size"])
def test_an_insert_above_a_limit_fails_and_the_session_stays(server, clickhouse, megabytes, message):
    sql = clickhouse(server.address)
    use_map(sql, 10)
    before = sessions(server)
    with pytest.raises(QueryError, match=message):
        sql(f"INSERT INTO map SELECT number, repeat('x', 10000) FROM numbers(100, {megabytes * 100})")
    sql("INSERT INTO map SELECT 10, 'small'")
    assert numbers(sql, "map") == list(range(11))
    assert before and sessions(server) == before


def test_the_extensions_save_three_quarters_of_the_requests_of_a_map(make_server, clickhouse):
    """Almost all remaining requests belong to the drop, for which ClickHouse lists the children of each row."""
    requests = {}
    for enabled in ("true", "false"):
        server = make_server(folder=enabled, **{"aviary.keeperExtensions": enabled}).start().wait_serving()
        sql = clickhouse(server.address)
        use_map(sql, 1000)
        sql("DROP TABLE map SYNC")
        requests[enabled] = sql.events("ZooKeeperTransactions")
    print(f"{requests['true']} requests with the extensions, {requests['false']} without")
    assert 0 < 4 * requests["true"] <= requests["false"]


def test_a_view_refreshes_on_a_follower_of_an_apache_leader(make_ensemble, clickhouse):
    ensemble = make_ensemble(["aviary", "apache", "aviary"]).start_led_by(2)
    sql = clickhouse(ensemble[1].address, view=True)
    wait_for_refreshes(sql)
    use_map(sql, 10)
    assert ensemble.leader() is ensemble[2]
    # The flags of the view must also stay when Aviary begins to lead.
    ensemble[2].kill()
    ensemble.wait_ready().start(2).wait_ready()
    wait_for_refreshes(sql)
    sql("DROP TABLE map SYNC")
    sql.kill()
    eventually(lambda: trees.dump(ensemble[1]) == trees.dump(ensemble[2]), 60, "equal trees")


def test_clickhouse_reads_the_zone(make_server, clickhouse):
    server = make_server(**{"aviary.zone": "north-1"}).start().wait_serving()
    sql = clickhouse(server.address, availability_zone_autodetect="true")
    sql(MAP)
    eventually(lambda: "Updated availability zones: [north-1]" in sql.log, 60, "the zone in the log of ClickHouse")
