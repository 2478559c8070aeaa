"""The thread sanitizer and the address sanitizer report nothing about servers with I/O threads, TLS, snapshots and elections."""
import concurrent.futures
import pathlib
import shutil
import urllib.request
from collections.abc import Callable

import pytest

from harness import clients, places
from harness.certificates import Authority
from harness.server import Server
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(900)]
WRITES = 40


def use(server: Server, parent: str, tls: dict) -> None:
    """Writes, reads and watches in one session, and asks the other ports meanwhile."""
    client = clients.kazoo(f"127.0.0.1:{server.config['secureClientPort']}" if tls else server.address, timeout=40.0, **tls)
    try:
        own = client.create(f"{parent}/", sequence=True, makepath=True)
        client.ChildrenWatch(own, lambda _: None)
        writes = [client.create_async(f"{own}/{number}", bytes(number * 200), ephemeral=number % 2 == 0) for number in range(WRITES)]
        for word in ("mntr", "cons", "wchs", "dirs"):
            assert server.word(word)
        for key, path in (("admin.serverPort", "commands/monitor"), ("metricsProvider.httpPort", "metrics")):
            assert urllib.request.urlopen(f"http://127.0.0.1:{server.config[key]}/{path}", timeout=60).read()
        reads = [client.get_async(each.get(120)) for each in writes]
        assert [len(each.get(120)[0]) for each in reads] == [number * 200 for number in range(WRITES)]
    finally:
        clients.let_go(client)


@pytest.mark.parametrize("sanitizer", ["thread", "address"])
def test_an_ensemble_under_a_sanitizer(sanitizer: str, make_ensemble: Callable, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    program = places.ROOT / ".build" / sanitizer / "debug/aviary"
    if not program.exists():
        pytest.skip(f"there is no such build. Type: Tests/runner/build.sh {sanitizer} --product aviary")
    authority = Authority(tmp_path)
    store = authority.pem_store(*authority.issue("server", "/CN=server"))
    tls = {"use_ssl": True, "ca": str(authority.certificate), "certfile": str(store), "keyfile": str(store)}
    stores = {f"{side}.{kind}.location": file for side in ("ssl", "ssl.quorum")
              for kind, file in (("keyStore", store), ("trustStore", authority.certificate))}
    ensemble = make_ensemble(3, config={
        "snapCount": 100, "syncLimit": 15, "aviary.leaderTimeoutMs": 10_000, "aviary.ioThreads": 2, "sslQuorum": "true", **stores,
        "admin.enableServer": "true", "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"})
    for server in ensemble:
        server.config |= {key: places.free_port() for key in ("secureClientPort", "admin.serverPort", "metricsProvider.httpPort")}
        server.write_files()
        server.program = [program]
        # A server ends without freeing its tree.
        server.environment = {"TSAN_OPTIONS": f"log_path={tmp_path}/report", "ASAN_OPTIONS": f"log_path={tmp_path}/report detect_leaks=0"}

    def load(parent: str) -> None:
        ensemble.wait_ready(180)
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            for each in [pool.submit(use, server, parent, options) for server in ensemble.running for options in ({}, tls) * 2]:
                each.result()
    try:
        ensemble.start()
        load("/first")
        for is_wiped in (False, True):
            old = ensemble.leader()
            held = kazoo(ensemble.followers()[0].address)
            old.kill()
            eventually(ensemble.leader, 120, "a new leader")
            load("/without")
            assert held.retry(held.exists, "/first")
            if is_wiped:
                shutil.rmtree(old.data / "version-2")
            old.start()
            load("/again")
        assert "Getting a snapshot" in old.log and len(kazoo(old.address).get_children("/first")) == 12
        assert all(server.stop(seconds=60) for server in ensemble)
    finally:
        assert not (reports := "".join(each.read_text() for each in tmp_path.glob("report.*"))), reports[:8000]
