"""Tests of the Prometheus endpoint: it has the metric names of Apache ZooKeeper, and a real Prometheus can read it."""
import re
import shutil
import subprocess

import pytest

from harness import admin, places
from harness.admin import ask, command
from harness.prometheus import PROVIDER, scraping
from harness.waiting import eventually

pytestmark = pytest.mark.ours
# Metrics that dashboards, alerts and agents use (the monitoring guide, Grafana's dashboard 10465, mixins).
DASHBOARDS = """znode_count num_alive_connections approximate_data_size watch_count election_time_count
open_file_descriptor_count max_file_descriptor_count fsynctime_sum snapshottime_sum avg_latency max_latency min_latency
quorum_size synced_followers learners pending_syncs outstanding_requests packets_received packets_sent global_sessions
ephemerals_count leader_uptime leader_unavailable_time_count proposal_count commit_count snap_count diff_count
readlatency_count updatelatency_count uptime jvm_memory_bytes_used jvm_memory_bytes_max process_open_fds process_max_fds
process_resident_memory_bytes process_cpu_seconds_total process_start_time_seconds jvm_threads_current""".split()


def with_metrics(**more):
    port = places.free_port()
    return port, {"metricsProvider.className": PROVIDER, "metricsProvider.httpPort": port, **more}


def test_metrics_match_the_monitor_command_of_apache_zookeeper(make_server, kazoo):
    port, config = with_metrics()
    ours = make_server("aviary", folder="ours", **config).start().wait_serving()
    admin_port = places.free_port()
    theirs = make_server("apache", folder="theirs", **{"admin.enableServer": "true", "admin.serverPort": admin_port})
    theirs.start().wait_serving()
    for server in (ours, theirs):
        client = kazoo(server.address)
        client.ensure_path("/a/b")
        client.get("/a/b")
    eventually(lambda: ask(admin_port, "/commands/ruok")[0] == 200, 40, "the AdminServer")
    status, headers, body = ask(port, "/metrics")
    assert status == 200 and headers["Content-Type"].startswith("text/plain; version=0.0.4")
    types = dict(re.findall(r"^# TYPE (\S+) (\S+)$", body.decode(), re.M))
    wanted = {}
    for key in command(admin_port, "monitor"):
        if key in ("command", "error", "version", "server_state", "avg_latency", "max_latency", "min_latency"):
            continue
        summary = re.fullmatch(r"(avg|min|max|cnt|sum|p50|p95|p99|p999)_(?:a_|zookeeper_)?(.+)", key)
        if summary and not key.endswith("client_response_size") and key not in ("max_file_descriptor_count",):
            wanted[summary[2]] = "summary"
        else:
            wanted[key] = None
    missing = [key for key, kind in wanted.items() if key not in types or kind and types[key] != kind]
    assert not missing
    # Advanced summaries have three quantiles. Basic summaries have only the median.
    text = body.decode()
    assert re.search(r'^readlatency\{quantile="0.99"\} \d', text, re.M)
    assert re.search(r'^fsynctime\{quantile="0.5"\} \d', text, re.M)
    assert re.search(r'^read_per_namespace_count\{key="a"\} 1.0$', text, re.M)
    only = ask(port, "/metrics?name%5B%5D=znode_count")[2].decode()
    assert re.findall(r"^[a-z]\S* .*$", only, re.M) == ["znode_count 7.0"]
    both = ask(port, "/metrics?name[]=znode_count&name%5B%5D=watch_count&name[]=nosuch")[2].decode()
    assert sorted(re.findall(r"^[a-z]\S* .*$", both, re.M)) == ["watch_count 0.0", "znode_count 7.0"]


@pytest.mark.budget(120)
def test_a_real_prometheus_scrapes_an_ensemble(make_ensemble, kazoo, tmp_path):
    ensemble = make_ensemble(3)
    ports = {}
    for server in ensemble:
        ports[server.identity], config = with_metrics()
        server.config.update(config)
        server.write_files()
    ensemble.start().wait_ready()
    client = kazoo(ensemble.addresses)
    client.ensure_path("/a/b")
    for number in range(20):
        client.set("/a/b", b"%d" % number)
        client.get("/a/b")
    with scraping(tmp_path, zookeeper=ports.values()) as query:
        eventually(lambda: [each["value"][1] for each in query("up")] == ["1"] * 3, 30, "three targets")
        # A server that answers one scrape too late has no metrics until the next one.
        for expression in (*DASHBOARDS, "increase(packets_received[10s])", "jvm_memory_bytes_used / jvm_memory_bytes_max < 0.8",
                           'readlatency{quantile="0.99"}'):
            eventually(lambda: query(expression), 20, expression)
        leader = f"127.0.0.1:{ports[eventually(ensemble.leader).identity]}"
        eventually(lambda: float(query(f'synced_followers{{instance="{leader}"}}')[0]["value"][1]) == 2, 20, "two synced followers")
        eventually(lambda: float(query(f'proposal_count{{instance="{leader}"}}')[0]["value"][1]) >= 23, 20, "23 proposals")
        eventually(lambda: {each["value"][1] for each in query("quorum_size")} == {"3"}, 20, "the size of the quorum")


def test_the_configuration_and_the_alerts_of_the_compose_file_are_valid():
    program = shutil.which("promtool") or pytest.skip("there is no promtool")
    done = subprocess.run([program, "check", "config", places.ROOT / "compose/monitoring/prometheus.yml"], text=True, capture_output=True)
    assert done.returncode == 0 and "rules found" in done.stdout, done.stdout + done.stderr
