"""Real applications of ZooKeeper, one in each module. Only long tests install them, because they take about 2 GB."""
import fcntl
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from .. import places

FOLDER = places.TOOLS / "applications"
CLICKHOUSE, SPARK, PATRONI, SOLR = (FOLDER / name for name in ("clickhouse", "spark", "patroni", "solr"))
# The kazoo of Debian 12.
OLD_KAZOO = FOLDER / "kazoo"
PROGRAMS = places.INTEROP / "harness" / "programs"
JAVA = ("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")


def prepare() -> None:
    """Installs all applications, once. Solr needs micromamba, and so does PostgreSQL: Debian's package would start a service."""
    FOLDER.mkdir(exist_ok=True)
    with open(FOLDER / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        # This release of the library holds the whole server of ClickHouse 25.8. Later ones do not.
        once(CLICKHOUSE, install_clickhouse, "chdb==3.7.2")
        if shutil.which("micromamba"):
            once(PATRONI, install_patroni, "postgresql=17", "patroni==4.1.5", "kazoo==2.11.0", "psycopg2-binary==2.9.13")
            once(SOLR, install_solr, "apache-solr=9.10.1")
        once(SPARK, install_spark, "pyspark==4.3.0")
        once(OLD_KAZOO, lambda package: pip("install", "--target", OLD_KAZOO, package), "kazoo==2.8.0")


def once(folder: Path, install: Callable[..., None], *packages: str) -> None:
    stamp, wanted = folder / "made-of", " ".join(packages)
    if not stamp.exists() or stamp.read_text() != wanted:
        shutil.rmtree(folder, ignore_errors=True)
        install(*packages)
        stamp.write_text(wanted)


def pip(*words: str | Path, python: str | Path = sys.executable) -> None:
    subprocess.run([python, "-m", "pip", "-q", "--disable-pip-version-check", *words], check=True)


def install_clickhouse(package: str) -> None:
    pip("install", "--no-deps", "--no-compile", "--target", CLICKHOUSE, package)


def install_patroni(postgresql: str, *packages: str) -> None:
    """Patroni gets its own Python, because it may run as a user who cannot read ours."""
    subprocess.run(["micromamba", "create", "-y", "-q", "-p", PATRONI, "-c", "conda-forge", postgresql, "python=3.12", "pip"], check=True)
    pip("install", "--root-user-action=ignore", *packages, python=PATRONI / "bin" / "python")


def install_solr(package: str) -> None:
    """Solr runs on the same Java as Spark."""
    subprocess.run(["micromamba", "create", "-y", "-q", "-p", SOLR, "-c", "conda-forge", "--no-deps", package], check=True)


def install_spark(package: str) -> None:
    SPARK.mkdir()
    with tempfile.TemporaryDirectory(dir=SPARK) as scratch:
        pip("download", "--no-deps", "-d", scratch, package)
        [archive] = Path(scratch).iterdir()
        subprocess.run(["tar", "-xzf", archive, "-C", SPARK, "--strip-components=2", "--wildcards", "*/deps/jars/*"], check=True)
