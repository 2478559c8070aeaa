"""ClickHouse and Curator share an ensemble with the key `applications`. They get certificates, and no other setting."""
import contextlib
import subprocess

import pytest

from harness import applications, closed, partners, places
from harness.applications.clickhouse import ClickHouse
from harness.launcher import aviary  # noqa: F401

pytestmark = [pytest.mark.ours, pytest.mark.budget(600)]
JARS = ":".join([f"{places.TOOLS}/zookeeper-3.9.5/*", *(f"/usr/share/java/{name}.jar" for name in ("curator-client", "curator-framework", "guava"))])
BOTH = "applications:\n  clickhouse: {path: /clickhouse, quota: {znodes: 2000000}}\n  shop: {path: /shop}\n"


@pytest.mark.parametrize("first", ["", BOTH], ids=["with-data", "from-the-start"])
def test_clickhouse_and_curator_share_an_ensemble(first, aviary, tmp_path):  # noqa: F811
    def spec(more):
        (tmp_path / "spec.yaml").write_text("servers: 3\ntls: auto\nconfig: {aviary.leaderTimeoutMs: 5000}\n" + more)
        return tmp_path / "spec.yaml"
    applications.prepare()
    aviary.do("up", spec(first), "-d")
    addresses = aviary.addresses()
    closed.application(aviary.do, tmp_path / "shop")
    subprocess.run(["javac", "-proc:none", "-d", tmp_path, "-cp", JARS, places.INTEROP / "harness/programs/CuratorRestarts.java"], check=True)
    keys = [f"-D{line}" for line in (tmp_path / "shop/client.properties").read_text().splitlines()]
    with contextlib.closing(ClickHouse(tmp_path, addresses)) as database, contextlib.ExitStack() as later:
        curator = partners.Program("java", "-XX:TieredStopAtLevel=1", "-Dlog4j2.level=OFF", *keys, "-cp", f"{tmp_path}:{JARS}", "CuratorRestarts", addresses)
        later.callback(curator.end)
        database.tls = closed.application(aviary.do, tmp_path / "clickhouse")
        database.start()
        assert curator.ask("/shop").split()[0] == "written"
        before = database.noticed()
        for number, more in enumerate((BOTH, BOTH + "  third: {path: /third}\n", BOTH)):
            aviary.do("apply", spec(more))
            database.check()
            assert curator.ask(f"/shop/{number}").split()[0] == "written"
        assert database.noticed() == before
        assert curator.ask("/clickhouse/tables/s1/t/metadata").split()[0] == "NoAuthException"
        with pytest.raises(OSError, match="Not authenticated"):
            database.sql(0, "SELECT name FROM system.zookeeper WHERE path = '/shop'")
