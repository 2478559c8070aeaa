"""Dashboards that were made for the JMX exporter: `aviary.jmxExporter` serves their names, and a takeover sets it."""
import re
import subprocess

import pytest

from harness import places
from harness.admin import ask
from harness.launcher import Launcher
from harness.prometheus import scraping
from harness.services import end_serving, started_by_hand
from harness.waiting import eventually

pytestmark = pytest.mark.ours
# What tells the files of the dialects apart.
RULES = {"example": 'rules:\n- name: "zookeeper_$2"\n# lowercaseOutputName: true\n',
         "lowercase": "lowercaseOutputName: true\nrules:\n- name: zookeeper_$2\n",
         "confluent": "lowercaseOutputName: true\nlowercaseOutputLabelNames: true\nrules:\n- name: zookeeper_$4\n  labels: {server_name: $1}\n"}
OF_SERVER = """NumAliveConnections OutstandingRequests MinRequestLatency AvgRequestLatency MaxRequestLatency PacketsReceived PacketsSent TickTime
InMemoryDataTree_NodeCount InMemoryDataTree_WatchCount""".split()
OF_PROCESS = "process_cpu_seconds_total process_open_fds jvm_memory_bytes_used jvm_memory_used_bytes jvm_memory_bytes_max".split()


def scraped(port):
    return eventually(lambda: ask(port, "/metrics")[2].decode(), 20, "the metrics")


def with_agent(make_server, tmp_path, rules, **config):
    """A server with the option of the exporter, and the port in that option."""
    port, server = places.free_port(), make_server(**config)
    if rules is not None:
        (tmp_path / "rules.yml").write_text(rules)
    server.environment = {"JVMFLAGS": f"-javaagent:/opt/jmx_prometheus_javaagent.jar=127.0.0.1:{port}:{tmp_path}/rules.yml"}
    return server.start().wait_serving(), port


@pytest.mark.parametrize("rules, line", [(RULES["example"], "zookeeper_NodeCount 5"), (RULES["lowercase"], "zookeeper_nodecount 5"),
                                         (RULES["confluent"], 'nodecount{server_id="1"'), ("{}", "zookeeper_NodeCount 5")], ids=[*RULES, "unknown"])
def test_the_file_of_the_agent_chooses_the_names(make_server, tmp_path, rules, line):
    server, port = with_agent(make_server, tmp_path, rules)
    assert line in scraped(port)
    assert ("has unknown rules" in server.log) == (rules == "{}") and "javaagent" not in server.log


@pytest.mark.parametrize("rules, key, words", [(None, None, "cannot be read"), ("httpServer:\n  authentication: {}", None, "asks for TLS or a password"),
                                               (RULES["example"], "off", "")], ids=["missing", "password", "off"])
def test_a_port_that_may_have_been_protected_stays_closed(make_server, tmp_path, rules, key, words):
    server, port = with_agent(make_server, tmp_path, rules, **{"aviary.jmxExporter": key})
    assert words in server.log
    with pytest.raises(OSError, match="Connection refused"):
        ask(port, "/metrics")


@pytest.mark.budget(200)
@pytest.mark.parametrize("dialect", RULES)
def test_a_real_prometheus_has_data_for_each_dialect(make_ensemble, kazoo, tmp_path, dialect):
    ensemble = make_ensemble(3)
    ports = [places.free_port() for _ in ensemble]
    for server, port in zip(ensemble, ports):
        server.config["aviary.jmxExporter"] = f"{port}:{dialect}"
        server.write_files()
    client = kazoo(ensemble.start().wait_ready().addresses)
    client.ensure_path("/a/b")
    client.get("/a", watch=lambda _: None)
    role, number, size = ("member_type", "server_id", "status_QuorumSize") if dialect == "confluent" else ("memberType", "replicaId", "QuorumSize")

    def name(attribute):
        return "zookeeper_" + (attribute if dialect == "example" else attribute.lower())
    wanted = {f'count({name(each)}{{{role}=~"Leader|Follower",{number}=~"[123]"}})': 3 for each in OF_SERVER}
    wanted |= {f"count({each})": 3 for each in OF_PROCESS}
    wanted |= {f"max({name(size)})": 3, f"avg({name('InMemoryDataTree_NodeCount')})": 7, f"sum({name('InMemoryDataTree_WatchCount')})": 1,
               f"sum({name('NumAliveConnections')})": 1}
    if dialect == "confluent":
        wanted |= {"count(zookeeper_nodecount)": 3, "avg(zookeeper_nodecount)": 7, "sum(zookeeper_watchcount)": 1, 'sum(zookeeper_status{state="leading"})': 1}
    else:
        wanted[f"count(rate({name('PacketsSent_total')}[1m]))"] = 3
    with scraping(tmp_path, zookeeper=ports) as query:
        for expression, value in wanted.items():
            eventually(lambda: query(f"{expression} == {value}"), 40, expression)
        for server in list(ensemble)[1:]:
            server.kill()
        eventually(lambda: query(f"count({name(size)}) == 1 and absent({name('InMemoryDataTree_NodeCount')})"), 40, "no server that counts as online")


def as_in_the_example(line):
    """Returns the metric and the memberType that the exporter's example makes of an attribute."""
    bean, attribute = line.split()
    names = dict(each.split("=") for each in bean.split(","))
    return "_".join(filter(None, ["zookeeper", names.get("name3"), attribute])), names.get("name2", "")


@pytest.mark.budget(400)
def test_a_takeover_keeps_the_port_and_the_names_of_apaches_beans(make_ensemble, tmp_path, monkeypatch):
    (tmp_path / "manifest").write_text("Premain-Class: BeanAgent\n")
    (tmp_path / "rules.yml").write_text(RULES["example"])
    subprocess.run(["javac", "-d", tmp_path, places.ROOT / "Tests/Interop/harness/programs/BeanAgent.java"], check=True)
    subprocess.run(["jar", "cfm", "jmx_exporter.jar", "manifest", "BeanAgent.class"], cwd=tmp_path, check=True)
    ensemble = make_ensemble(["apache"] * 3)
    ports = [places.free_port() for _ in ensemble]
    try:
        for server, port in zip(ensemble, ports):
            with monkeypatch.context() as patch:
                patch.setenv("JDK_JAVA_OPTIONS", f"-javaagent:{tmp_path}/jmx_exporter.jar={port}:{tmp_path}/rules.yml")
                started_by_hand(server)
        eventually(lambda: all(server.mode() for server in ensemble), 120, "an ensemble")
        theirs = {as_in_the_example(line) for port in ports for line in scraped(port).splitlines()}
        code, _, err = Launcher(tmp_path)("takeover", ensemble.addresses, "--services", seconds=300)
        assert code == 0, err
        ours = {each for port in ports for each in re.findall(r'^(zookeeper_\w+?)(?:_total)?[ {](?:memberType="(\w+)")?', scraped(port), re.M)}
        assert ours - theirs == set()
        with scraping(tmp_path, zookeeper=ports) as query:
            eventually(lambda: query("count(zookeeper_InMemoryDataTree_NodeCount) == 3"), 40, "three servers")
    finally:
        end_serving(ensemble)
