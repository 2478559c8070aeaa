"""ClickHouse as a real client, and a local S3 server for its queues. Only long tests install them, because they take almost 1 GB."""
import contextlib
import fcntl
import json
import os
import pathlib
import subprocess
import sys
import urllib.request
import uuid
from collections.abc import Mapping

from . import places
from .waiting import eventually

PACKAGES = ("chdb-core==26.11.1", "moto[s3]==5.2.7", "flask==3.1.3", "flask-cors==6.0.5")
VENV = places.TOOLS / "clickhouse"
PYTHON = VENV / "bin" / "python"
# The AWS libraries must use neither the keys of this machine nor the metadata service of a cloud.
ENVIRONMENT = {"AWS_EC2_METADATA_DISABLED": "true", "AWS_DEFAULT_REGION": "us-east-1", "AWS_CONFIG_FILE": os.devnull,
               "AWS_SHARED_CREDENTIALS_FILE": os.devnull, "TZ": "UTC"}
CONFIG = """<clickhouse>
    <zookeeper>{zookeeper}</zookeeper>
    <keeper_map_path_prefix>/maps</keeper_map_path_prefix>
    <allow_experimental_transactions>1</allow_experimental_transactions>
    <!-- Only the default profile can start traces of requests to ZooKeeper: SET has no effect on them. -->
    <users_config>config.xml</users_config>
    <users><default><password/><profile>default</profile></default></users>
    <profiles><default><opentelemetry_start_keeper_trace_probability>1</opentelemetry_start_keeper_trace_probability></default></profiles>
    <tcp_port>9000</tcp_port>
    <macros><shard>s1</shard><replica>r1</replica></macros>
    <logger><level>debug</level><log>{folder}/clickhouse.log</log></logger>
</clickhouse>
"""


def prepare() -> None:
    """Installs the packages into their own virtual environment, once."""
    stamp, wanted = VENV / "made-of", " ".join(PACKAGES)
    with open(places.TOOLS / "clickhouse.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if stamp.exists() and stamp.read_text() == wanted:
            return
        subprocess.run([sys.executable, "-m", "venv", "--clear", VENV], check=True)
        subprocess.run([PYTHON, "-m", "pip", "install", "-q", "--disable-pip-version-check", "--no-compile", *PACKAGES], check=True)
        stamp.write_text(wanted)


class QueryError(Exception):
    """ClickHouse has answered a query with an error."""


class ClickHouse:
    """ClickHouse in a child process. `settings` are elements of its <zookeeper> section."""

    def __init__(self, folder: pathlib.Path, addresses: str, settings: Mapping[str, object], view: bool = False) -> None:
        prepare()
        self.folder = folder
        folder.mkdir()
        nodes = ["<node><host>{}</host><port>{}</port></node>".format(*each.split(":")) for each in addresses.split(",")]
        elements = [f"<{key}>{value}</{key}>" for key, value in settings.items()]
        (folder / "config.xml").write_text(CONFIG.format(zookeeper="".join(nodes + elements), folder=folder))
        if view:
            self.write_view()
        program = places.INTEROP / "harness" / "programs" / "clickhouse_queries.py"
        with open(folder / "stderr.log", "w") as errors:
            self.process = subprocess.Popen([PYTHON, program, folder], env=ENVIRONMENT, cwd=folder, text=True,
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors)

    def write_view(self) -> None:
        """Writes the files of a Replicated database, because the library cannot create one. Its view adds a row to r.ticks every second."""
        database = str(uuid.uuid4())
        store, metadata = self.folder / "data" / "store" / database[:3] / database, self.folder / "data" / "metadata"
        store.mkdir(parents=True)
        metadata.mkdir()
        (metadata / "r").symlink_to(store)
        (metadata / "r.sql").write_text(f"ATTACH DATABASE _ UUID '{database}' ENGINE = Replicated('/database', 's1', 'r1')\n")
        (store / "ticks.sql").write_text(f"ATTACH TABLE _ UUID '{uuid.uuid4()}' (k UInt64) ENGINE = MergeTree ORDER BY k\n")
        (store / "view.sql").write_text(
            f"ATTACH MATERIALIZED VIEW _ UUID '{uuid.uuid4()}' REFRESH EVERY 1 SECOND APPEND TO r.ticks (k UInt64) AS SELECT 1 AS k\n")

    def __call__(self, query: str) -> str:
        """Runs a query, and returns its rows with tabs between the values."""
        assert self.process.stdin and self.process.stdout
        print(json.dumps(query), file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        assert line, f"ClickHouse ended with {self.process.wait()}"
        result: dict[str, str] = json.loads(line)
        if "error" in result:
            raise QueryError(result["error"])
        return result["rows"]

    def events(self, name: str) -> int:
        """Returns a counter of system.events."""
        return int(self(f"SELECT sum(value) FROM system.events WHERE event = '{name}'"))

    @property
    def log(self) -> str:
        return "".join(each.read_text(errors="replace") for each in sorted(self.folder.glob("*.log")))

    def kill(self) -> None:
        with contextlib.suppress(BrokenPipeError), self.process:
            self.process.kill()


class Bucket:
    """A bucket of a local moto server, which accepts any keys."""

    def __init__(self, folder: pathlib.Path) -> None:
        prepare()
        port = places.free_port()
        self.url, self.log_path = f"http://127.0.0.1:{port}/bucket", folder / "moto.log"
        with open(self.log_path, "w") as log:
            self.process = subprocess.Popen([PYTHON, "-m", "moto.server", "-H", "127.0.0.1", "-p", str(port)], env=ENVIRONMENT,
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def create(self) -> None:
        eventually(lambda: self.put("", ""), 120, "a bucket", every=0.2)

    def put(self, path: str, text: str) -> bool:
        request = urllib.request.Request(self.url + path, text.encode(), {"Content-Type": "text/plain"}, method="PUT")
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
            return bool(answer.status == 200)

    @property
    def log(self) -> str:
        return self.log_path.read_text(errors="replace")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
