"""Two ClickHouse servers with a ReplicatedMergeTree. Inserts go to both in turn, and each check adds a column ON CLUSTER."""
import sys

from .. import places
from ..clickhouse import ENVIRONMENT
from . import CLICKHOUSE, PROGRAMS
from .application import Database, Noticed, Service, http

CONFIG = """<clickhouse>
    <path>{folder}/data/</path>
    <logger><level>information</level><console>1</console></logger>
    <listen_host>127.0.0.1</listen_host>
    <http_port>{http}</http_port>
    <tcp_port>{tcp}</tcp_port>
    <interserver_http_host>127.0.0.1</interserver_http_host>
    <interserver_http_port>{interserver}</interserver_http_port>
    <zookeeper>{nodes}</zookeeper>{tls}
    <macros><shard>s1</shard><replica>{folder.name}</replica></macros>
    <remote_servers><pair><shard><internal_replication>true</internal_replication>{replicas}</shard></pair></remote_servers>
    <distributed_ddl><path>/clickhouse/task_queue/ddl</path></distributed_ddl>
    <users><default><password/><profile>default</profile></default></users>
    <profiles><default/></profiles>
    <send_crash_reports><enabled>false</enabled></send_crash_reports>
    <!-- The executable is Python. -->
    <skip_binary_checksum_checks>true</skip_binary_checksum_checks>
    <mlock_executable>false</mlock_executable>
</clickhouse>
"""
TLS = """<openSSL><client>
    <certificateFile>{certfile}</certificateFile><privateKeyFile>{keyfile}</privateKeyFile><caConfig>{ca}</caConfig>
</client></openSSL>"""


class ClickHouse(Database):
    columns = 0
    # The files of its certificate, as kazoo names them.
    tls: dict[str, str] | None = None

    def start(self) -> str:
        self.ports, native = ([places.free_port() for _ in range(2)] for _ in range(2))
        nodes = "".join("<node><host>{}</host><port>{}</port></node>".format(*each.split(":")) for each in self.addresses.split(","))
        if self.tls:
            nodes = nodes.replace("</node>", "<secure>1</secure></node>")
        replicas = "".join(f"<replica><host>127.0.0.1</host><port>{port}</port></replica>" for port in native)
        for replica in (0, 1):
            folder = self.folder / f"replica{replica}"
            folder.mkdir()
            config = folder / "config.xml"
            config.write_text(CONFIG.format(folder=folder, http=self.ports[replica], tcp=native[replica], interserver=places.free_port(),
                                            nodes=nodes, replicas=replicas, tls=TLS.format(**self.tls) if self.tls else ""))
            words = [sys.executable, PROGRAMS / "clickhouse_server.py", CLICKHOUSE / "chdb" / "_chdb.abi3.so", f"--config-file={config}"]
            self.services.append(Service(folder, words, dict(ENVIRONMENT, CLICKHOUSE_WATCHDOG_ENABLE="0")))
        self.wait(lambda: all(http(port, "/ping") for port in self.ports), "two servers")
        self.on_cluster("CREATE TABLE IF NOT EXISTS t ON CLUSTER pair (n UInt64) "
                        "ENGINE = ReplicatedMergeTree('/clickhouse/tables/{shard}/t', '{replica}') ORDER BY n")
        self.repeat(self.write, 0.1)
        return "ClickHouse " + ".".join(self.sql(0, "SELECT version()").split(".")[:2])

    def sql(self, replica: int, query: str) -> str:
        return http(self.ports[replica], "/", query)

    def on_cluster(self, query: str) -> None:
        self.wait(lambda: len(self.sql(0, query).splitlines()) == 2, f"the answer of both replicas to {query}")

    def insert(self, number: int) -> None:
        self.sql(number % 2, f"INSERT INTO t (n) VALUES ({number})")

    def check(self) -> None:
        self.check_rows()
        self.columns += 1
        self.on_cluster(f"ALTER TABLE t ON CLUSTER pair ADD COLUMN IF NOT EXISTS c{self.columns} UInt8")
        for replica in (0, 1):
            self.wait(lambda: len(self.sql(replica, "DESCRIBE t").splitlines()) == 1 + self.columns, f"all columns on replica {replica}")

    def noticed(self) -> Noticed:
        # ClickHouse never resumes a session, and its replicas have no single leader.
        ended = self.logged("Finalizing session")
        return Noticed(disconnects=ended, lost_sessions=ended, failed_writes=self.failed_writes, failovers=0, exits=self.exits)
