"""Tests of the container image on a real engine: its commands, environment variables, probes and speed."""
import contextlib
import json
import os
import re
import shlex
import socket
import time
import types

import pytest
from kazoo.exceptions import SystemZookeeperError

from conformance import zkwire as w
from harness import apache_image, digest_md5, engine as engines, places, secret
from harness.advice import advised
from harness.certificates import Authority
from harness.image import lasting, say
from harness.launcher import Launcher
from harness.load import Load
from harness.manifests import render
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.machine, pytest.mark.budget(150)]
SERVERS = "server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181"
FILES = places.ROOT / "compose"


@pytest.fixture
def engine(module_engine, request):
    yield module_engine
    if getattr(getattr(request.node, "report_call", None), "failed", False):
        for each in module_engine.projects:
            print(each("ps", "-a"), each("logs", "--no-color", "--tail", "25"), sep="\n")
    module_engine.tidy()


@pytest.fixture
def project(engine, tmp_path):
    """project(text of a compose file): a compose project. Its containers are not started yet."""
    if not engine.compose_words:
        say("SKIPPED, there is no compose")
        pytest.skip("there is no compose")

    def make(text):
        text = text.replace("${AVIARY_IMAGE:-aviary}", engine.image)
        return engine.compose(text, tmp_path).free_ports()
    return make


def require_silent_doctor(ensemble, names=("zoo1", "zoo2", "zoo3"), is_closed=True):
    """The files of other images give the servers no secret, and the doctor must say that alone."""
    containers = [ensemble.container(name).wait_ready() for name in names]
    for container in containers:
        found = lasting(container.exec("aviary", "doctor", "--json"))
        assert [each["code"] for each in found] == ([] if is_closed else ["quorum-ports-open"]), found


def fastest_answer(address, port=2181, seconds=90):
    """The mode of the server, as soon as it serves. Each try is a connection, which is faster than a new process."""
    begun = time.monotonic()

    def mode():
        # The timeout grows, because a busy machine can need more than a second for each answer.
        with socket.create_connection((address, port), timeout=1 + (time.monotonic() - begun) / 4) as connection:
            connection.sendall(b"srvr")
            text = b"".join(iter(lambda: connection.recv(65536), b"")).decode()
        found = re.search(r"^Mode: (?!forming)(\S+)", text, re.M)
        return found and found[1]
    return eventually(mode, seconds, f"{address}:{port} serving", every=0.005)


def test_image_is_small_and_runs_as_a_normal_user(engine):
    shown = json.loads(engine("image", "inspect", engine.image))[0]
    size = shown["Size"] / 1e6
    kind = "a release build" if "/release/" in places.aviary_binary() else "a debug build, which is larger"
    say(f"{size:.1f} MB, of {kind}")
    config = shown["Config"]
    assert config["User"] == "1000:1000"
    assert set(config["Volumes"]) == {"/data", "/datalog", "/logs"}
    assert {"2181/tcp", "2888/tcp", "3888/tcp", "8080/tcp"} <= set(config["ExposedPorts"])
    assert config["StopSignal"] == "SIGTERM"
    assert config["Healthcheck"]["Test"][:3] == ["CMD", "aviary", "health"]
    if "/release/" in places.aviary_binary():
        assert size < 60


def test_server_runs_with_a_read_only_root_and_without_capabilities(engine, kazoo):
    begun = time.monotonic()
    server = engine.run("--read-only", "--cap-drop", "ALL", "--security-opt", "no-new-privileges", "--user", "12345:0",
                        engine.image)
    [address] = server.addresses
    fastest_answer(address)
    say(f"{time.monotonic() - begun:.2f} s from docker run to serving")
    client = kazoo(f"{address}:2181")
    client.create("/there", b"kept")
    assert server.health() == "ready: standalone"
    assert server.health("--live") == "alive"
    assert "Mode: standalone" in server.exec("zkServer.sh", "status", check=False)
    assert "Apache ZooKeeper, version 3.9" in server.exec("zkServer.sh", "version")
    assert "there" in server.exec("zkCli.sh", "ls", "/")
    assert server.exec("sh", "-c", "echo ruok | nc localhost 2181") == "imok"
    server.exec("sh", "-c", "sleep 0.2 &")
    eventually(lambda: "sleep" not in server.exec("ps"), 10, "the end of the process that exec started", every=0.2)
    eventually(lambda: server.inspect()["State"]["Health"]["Status"] == "healthy", 60, "the health status `healthy`", every=0.2)
    begun = time.monotonic()
    engine("stop", server.id)
    say(f"{time.monotonic() - begun:.2f} s to stop")
    # If the server does not stop in time, the engine kills it and the exit code is 137.
    assert server.inspect()["State"]["ExitCode"] == 0
    engine("start", server.id)
    [address] = server.addresses
    fastest_answer(address)
    assert kazoo(f"{address}:2181").get("/there")[0] == b"kept"


def test_server_closes_slow_readers_before_container_memory_runs_out(engine, kazoo):
    import urllib.request
    limit = 128 << 20
    server = engine.run("--memory", str(limit), "-e", "ZOO_MAX_CLIENT_CNXNS=0", "-e", "ZOO_CFG_EXTRA=metricsProvider.className="
                        "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider", engine.image)
    [address] = server.addresses
    fastest_answer(address)
    client = kazoo(f"{address}:2181")
    client.create("/big", b"x" * 900_000)
    with contextlib.ExitStack() as stack:
        for _ in range(60):
            session = w.Session(address, 2181)
            stack.callback(session.sock.close)
            with contextlib.suppress(w.Disconnected):
                for _ in range(200):
                    session.send(w.GET_DATA, w.Out().string("/big").bool(False).bytes())
        eventually(lambda: "unread bytes, and this one has the most" in server.log, 30, "the log line about a closed connection", every=0.2)
        time.sleep(2)
        state = server.inspect()["State"]
        assert state["Running"] and not state["OOMKilled"], server.log[-1500:]
        client.set("/big", b"still here")
    with urllib.request.urlopen(f"http://{address}:7000/metrics", timeout=20) as answer:
        assert f'jvm_memory_bytes_max{{area="heap"}} {limit}.0' in answer.read().decode()
    # The server finds the container's limit without a setting.
    with pytest.raises(SystemZookeeperError):
        for number in range(128):
            client.create(f"/big{number}", bytes([number]) * 1_000_000)
    assert number > 40 and server.inspect()["State"]["Running"]
    client.delete("/big0")


def test_server_without_an_id_names_the_variable_to_set(engine):
    lost = engine.run("-e", f"ZOO_SERVERS={SERVERS}", engine.image)
    assert lost.ended() == 65
    assert "Set ZOO_MY_ID" in lost.log


def test_log_lines_can_be_json(engine):
    import json
    server = engine.run("-e", "AVIARY_LOG_FORMAT=json", "-e", "AVIARY_LOG_LEVEL=info", engine.image).wait_ready()
    lines = [json.loads(line) for line in server.log.splitlines()]
    assert {tuple(line) for line in lines} == {("time", "level", "server", "message")}
    assert {"entrypoint", "standalone"} <= {line["server"] for line in lines}
    assert any("zoo.cfg: tickTime=2000" in line["message"] for line in lines)


def test_start_errors_can_be_json(engine):
    """A log collector can read the reason for a failed start in the same format as the other lines."""
    import json
    variables = ["-e", "AVIARY_LOG_FORMAT=json", "-e", "ZOO_MY_ID=one", "-e", "ZOO_TLS_CLIENT_ENABLE=yes", "-e", "ZOO_ENABLE_AUTH=yes"]
    wrong = engine.run(*variables, engine.image)
    assert wrong.ended() == 65
    lines = [json.loads(line) for line in wrong.log.splitlines()]
    assert [line["level"] for line in lines] == ["ERROR", "ERROR"]
    assert {line["server"] for line in lines} == {"entrypoint"}
    for name in ("ZOO_MY_ID=one", "ZOO_ENABLE_AUTH=yes"):
        assert [line for line in lines if line["message"].startswith(name)]
    unknown = engine.run("-e", "AVIARY_LOG_FORMAT=xml", engine.image)
    assert unknown.ended() == 65
    assert unknown.log == "aviary: AVIARY_LOG_FORMAT=xml: the log format is json or text"


def test_log_names_an_unresolved_host_only_once(engine):
    network = engine.network()
    words = ["--net", network, "-e", "ZOO_SERVERS=" + " ".join(SERVERS.split()[:2])]
    first = engine.run(*words, "--hostname", "zoo1", "--network-alias", "zoo1", engine.image)
    eventually(lambda: "zoo2 does not resolve; trying again" in first.log, 20, "the log line about zoo2", every=0.2)
    time.sleep(3)
    assert first.log.count("does not resolve") == 1
    assert [line for line in first.log.splitlines() if "WARN" in line and "zoo2 does not resolve" in line]
    assert "resolves now" not in first.log
    engine.run(*words, "--hostname", "zoo2", "--network-alias", "zoo2", engine.image)
    eventually(lambda: "zoo2 resolves now" in first.log, 20, "the log line that zoo2 resolves", every=0.2)
    first.wait_ready()
    assert first.log.count("zoo2 resolves now") == first.log.count("does not resolve") == 1


def test_the_data_of_another_server_is_refused(engine):
    first = engine.run("-e", f"ZOO_SERVERS={SERVERS}", "-e", "ZOO_MY_ID=1", engine.image)
    # The server starts although the other host names do not resolve yet.
    eventually(lambda: first.health("--live") == "alive", 20, "alive")
    assert first.health().startswith("not ready")
    engine("stop", first.id)
    second = engine.run("-e", f"ZOO_SERVERS={SERVERS}", "-e", "ZOO_MY_ID=2", "--volumes-from", first.id, engine.image)
    assert second.ended() == 65
    assert "belongs to server 1" in second.log


def test_official_compose_example_works_with_this_image(engine, project, kazoo):
    text = (places.ROOT / "Tests/Interop/containers/official-image.yaml").read_text()
    ensemble = project(re.sub(r"image: zookeeper", f"image: {engine.image}", text))
    begun = time.monotonic()
    ensemble("up", "-d")
    started = time.monotonic()
    for port in (2181, 2182, 2183):
        fastest_answer("127.0.0.1", ensemble.ports[port])
    say(f"{time.monotonic() - begun:.2f} s from compose up to three servers serving, {time.monotonic() - started:.2f} s of it "
        "after compose had returned")
    connect = ",".join(f"127.0.0.1:{ensemble.ports[port]}" for port in (2181, 2182, 2183))
    kazoo(connect).create("/orders", b"kept")
    servers = [ensemble.container(f"zoo{number}") for number in (1, 2, 3)]
    modes = [server.health() for server in servers]
    assert sorted(modes) == ["ready: follower", "ready: follower", "ready: leader"]
    for typed, is_partial in ((connect, False), (connect.split(",")[0], True)):
        assert ("servers-unchecked" in Launcher(ensemble.file.parent).do("doctor", typed, "--json")) == is_partial

    # All servers change their addresses at the same time while they run. Each server gets the old address of another server.
    network = f"{ensemble.name}_default"
    before = {server.id: server.addresses for server in servers}
    for server in servers:
        engine("network", "disconnect", network, server.id)
    order = sorted(servers, key=lambda server: [int(part) for part in before[server.id][0].split(".")])
    for server in order[1:] + order[:1]:
        engine("network", "connect", "--alias", f"zoo{servers.index(server) + 1}", network, server.id)
    begun = time.monotonic()
    assert all(server.addresses != before[server.id] for server in servers)
    # The servers may still report their old modes. Only a new write proves that they work together again.
    eventually(lambda: servers[0].exec("zkCli.sh", "create", f"/moved-{time.time()}") is not None, 40,
               "a write at the new addresses", every=0.2)
    for server in servers:
        server.wait_ready(40)
    say(f"{time.monotonic() - begun:.1f} s until all three are in step at their new addresses")

    # All servers stop in time. After the next start they still have their data.
    ensemble("stop")
    assert [server.inspect()["State"]["ExitCode"] for server in servers] == [0, 0, 0]
    ensemble("start")
    for server in servers:
        server.wait_ready()
    assert kazoo(connect).get("/orders")[0] == b"kept"


def test_docker_run_commands_of_older_guides_start_an_ensemble(engine, kazoo):
    """The guides use three machines. This test uses three addresses of one machine, on the host's network."""
    quorum, election = places.free_port(), places.free_port()
    clients = [places.free_port() for _ in range(3)]
    servers = []
    begun = time.monotonic()
    for number in (1, 2, 3):
        lines = [f"server.{each}=127.0.0.{each}:{quorum}:{election}" for each in (1, 2, 3)]
        lines.append(f"clientPort={clients[number - 1]}")
        words = [word for place, line in enumerate(lines, 1) for word in ("-e", f"ADDITIONAL_ZOOKEEPER_{place}={line}")]
        servers.append(engine.run("--net=host", "-e", f"SERVER_ID={number}", *words, engine.image))
    for port in clients:
        fastest_answer("127.0.0.1", port)
    say(f"{time.monotonic() - begun:.2f} s from the first of three docker runs to a quorum of three")
    client = kazoo(",".join(f"127.0.0.1:{port}" for port in clients))
    client.create("/old", b"guide")
    for server in servers:
        assert server.health().startswith("ready")
    assert client.get("/old")[0] == b"guide"


def test_environment_variables_of_bitnami_and_confluent_work(engine):
    network = engine.network()
    for number in (1, 2):
        engine.run("--net", network, "--name", f"{engines.MARK}-b{number}", "-e", f"ZOO_SERVER_ID={number}",
                   "-e", "ALLOW_ANONYMOUS_LOGIN=yes", "-e",
                   f"ZOO_SERVERS={engines.MARK}-b1:2888:3888,{engines.MARK}-b2:2888:3888", engine.image)
    servers = [engines.Container(engine, f"{engines.MARK}-b{number}").wait_ready() for number in (1, 2)]
    assert {server.health() for server in servers} == {"ready: leader", "ready: follower"}
    confluent = engine.run("-e", "ZOOKEEPER_CLIENT_PORT=22181", "-e", "ZOOKEEPER_TICK_TIME=2000", engine.image,
                           "/etc/confluent/docker/run")
    fastest_answer(confluent.addresses[0], 22181)


@pytest.mark.parametrize("points, data, words", [
    (["/bitnami/zookeeper"], "/bitnami/zookeeper/data", ["ALLOW_ANONYMOUS_LOGIN=yes"]),
    (["/bitnami"], "/bitnami/zookeeper/data", ["ALLOW_ANONYMOUS_LOGIN=yes"]),
    (["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"], "/var/lib/zookeeper/data", ["ZOOKEEPER_CLIENT_PORT=2181"])],
    ids=["bitnami", "bitnami-whole", "confluent"])
def test_data_survives_in_volumes_at_the_paths_of_other_images(engine, kazoo, points, data, words):
    """The engine creates the named volumes, as with the compose files of these images. The data must outlive the container."""
    volumes = [f"{engines.MARK}-volume-{place}" for place in range(len(points))]
    mounts = [word for volume, point in zip(volumes, points) for word in ("-v", f"{volume}:{point}")]
    variables = [word for variable in words for word in ("-e", variable)]
    try:
        first = engine.run(*mounts, *variables, engine.image)
        fastest_answer(first.addresses[0])
        kazoo(f"{first.addresses[0]}:2181").create("/there", b"kept")
        assert f"zoo.cfg: dataDir={data}\n" in first.log
        if len(points) > 1:
            assert f"zoo.cfg: dataLogDir={points[1]}\n" in first.log
            assert "log." in first.exec("ls", f"{points[1]}/version-2")
        engine("rm", "-fv", first.id)
        second = engine.run(*mounts, *variables, engine.image)
        fastest_answer(second.addresses[0])
        assert kazoo(f"{second.addresses[0]}:2181").get("/there")[0] == b"kept"
    finally:
        engine.tidy()
        engine("volume", "rm", *volumes)


@pytest.mark.parametrize("check", [
    "nc -z localhost 2181", "nc -zv localhost 2181 || exit 1", "nc -vz -w 2 127.0.0.1 2181", "echo ruok | nc -w 2 -q 2 localhost 2181",
    "[ $(echo ruok | nc -q 1 localhost 2181) = imok ]", "echo srvr | nc -N localhost 2181 | grep Mode",
    "echo mntr | nc localhost 2181 | grep zk_version"])
def test_health_checks_of_the_official_image_work(engine, check):
    server = engine.run("-e", "ZOO_4LW_COMMANDS_WHITELIST=*", "--health-cmd", check, "--health-interval", "1s", engine.image)
    eventually(lambda: server.inspect()["State"]["Health"]["Status"] == "healthy", 60, check, every=0.2)
    # The check must fail at a port without a server.
    assert server.exec("sh", "-c", check.replace("2181", "2182") + " && echo good", check=False).find("good") < 0


# Commands that run in containers of other ZooKeeper images. They come from health checks, Helm charts, guides and derived images.
WORDS_OF_OTHER_IMAGES = [
    "bin/zkServer.sh status", "./bin/zkCli.sh ls /", "/apache-zookeeper-3.9.4-bin/bin/zkCli.sh ls /", "zkCleanup.sh -n 3",
    "zkCleanup.sh /data/ -n 3",
    "/zookeeper-3.4.14/bin/zkServer.sh status", "/opt/bitnami/zookeeper/bin/zkCli.sh ls /", "cat conf/zoo.cfg",
    'bash -c "echo stat | nc localhost 2181 | grep Mode"', "/bin/bash -ec 'ZOO_HC_TIMEOUT=2 /opt/bitnami/scripts/zookeeper/healthcheck.sh'",
    "bash -c 'exec 3<>/dev/tcp/localhost/2181 && echo ruok >&3 && [[ $(cat <&3) == imok ]]'", "timeout 2 bash -c '</dev/tcp/localhost/2181'",
    "/usr/bin/env bash -c '[[ zk-2 =~ (.*)-([0-9]+)$ ]] && [ ${BASH_REMATCH[2]} = 2 ]'",
    "bash -c 'set -o pipefail; echo ruok | timeout 2 nc -w 2 localhost 2181 | grep imok'",
    "cub zk-ready localhost:2181 40", "bash -c 'dub wait localhost 2181 30 && echo stat | nc localhost 2181 | grep Mode'",
    "zookeeper-shell localhost:2181 ls /", "bash -c 'echo ls / | zookeeper-shell.sh localhost:2181'",
    "curl -fsS http://localhost:8080/commands/ruok", "sh -c '[ $(curl -s -o /dev/null -w %{http_code} localhost:8080/readyz) = 200 ]'",
    "wget -qO- http://localhost:8080/commands/stat"]


def test_a_shell_sources_the_env_files_as_the_user_of_the_server(engine, tmp_path):
    (tmp_path / "java.env").write_text('SERVER_JVMFLAGS="-Dzookeeper.4lw.commands.whitelist=$(echo ruok,cons)"; id -u >/tmp/user\n')
    server = engine.run("--user", "0", "-v", f"{tmp_path}/java.env:/conf/java.env:ro", engine.image).wait_ready()
    assert "queued=" in server.exec("sh", "-c", "echo cons | nc localhost 2181")
    assert server.exec("cat", "/tmp/user").strip() == "1000"
    assert "zookeeper" in server.exec("zkCli.sh", "--config", "/conf", "ls", "/")


def test_commands_of_other_images_work(engine):
    server = engine.run("--user", "0", "-e", "ZOO_4LW_COMMANDS_WHITELIST=*", engine.image).wait_ready()
    failed = []
    for line in WORDS_OF_OTHER_IMAGES:
        try:
            # Some of these commands wait for two seconds at most, and a slow machine may need longer.
            eventually(lambda: server.exec(*shlex.split(line)) is not None, 10, line)
        except AssertionError as error:
            failed.append(str(error))
    assert not failed, "\n".join(failed)
    # The commands must fail at ports without a server.
    for line in ("cub zk-ready localhost:2999 1", "curl -sf localhost:8999", "bash -c '</dev/tcp/localhost/2999'"):
        with pytest.raises(AssertionError):
            server.exec(*shlex.split(line))


def test_zkserver_script_starts_and_stops_the_server_in_a_container(engine):
    """The script starts the server in the background and then shows its log. Every check finds the script's own configuration."""
    script = ("mkdir -p /data/conf && printf 'dataDir=/data\\nclientPort=2199\\n' > /data/conf/zoo.cfg && "
              "zkServer.sh --config /data/conf start && tail -F /logs/*.out")
    server = engine.run("--user", "0", "--read-only", engine.image, "bash", "-c", script).wait_ready()
    # The script polls the server, so this test can see it ready first.
    eventually(lambda: "Starting zookeeper ... STARTED" in server.log, 60, "the script's line STARTED")
    assert "Mode: standalone" in server.exec("zkServer.sh", "status")
    assert server.exec("stat", "-c", "%u", "/data/version-2") == "1000"
    eventually(lambda: server.inspect()["State"]["Health"]["Status"] == "healthy", 60, "the health status `healthy`", every=0.2)
    assert "already running" in server.exec("zkServer.sh", "start", check=False)
    assert "STOPPED" in server.exec("zkServer.sh", "stop")
    assert server.health("--live").startswith("not alive")
    assert "STARTED" in server.exec("zkServer.sh", "--config", "/data/conf", "restart")
    assert server.health() == "ready: standalone"


def test_tls_only_server_has_no_plain_port_for_other_hosts(engine, tmp_path):
    """Environment variables configure the first server. The user's own zoo.cfg configures the second server."""
    import subprocess
    for parent in (tmp_path, *tmp_path.parents[:2]):
        parent.chmod(parent.stat().st_mode | 0o755)
    subprocess.run([str(FILES / "certificates.sh"), str(tmp_path / "tls")], check=True, timeout=30)
    (tmp_path / "tls").chmod(0o755)
    keys = ["ssl.keyStore.location=/tls/server.pem", "ssl.trustStore.location=/tls/ca.pem", "secureClientPort=2281"]
    own = tmp_path / "zoo.cfg"
    own.write_text("\n".join(["dataDir=/data", "admin.enableServer=false", *keys]))
    mounts = ["-v", f"{tmp_path / 'tls'}:/tls:ro"]
    # Confluent's image opens only the configured ports. The official image opens port 2181 by default.
    named = engine.run(*mounts, "-e", f"ZOO_CFG_EXTRA={' '.join(keys[:2])}", "-e", "ZOOKEEPER_SECURE_CLIENT_PORT=2281",
                       engine.image).wait_ready()
    assert "accepted at 127.0.0.1:2181 only" in named.log
    written = engine.run(*mounts, "-v", f"{own}:/conf/zoo.cfg:ro", engine.image)
    eventually(lambda: written.health("--live").startswith("alive"), 20, "the state `alive` with only a TLS port")
    for server in (named, written):
        [address] = server.addresses
        socket.create_connection((address, 2281), timeout=20).close()
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection((address, 2181), timeout=20)


@pytest.mark.parametrize("has_own_file", [False, True])
def test_commands_work_beside_a_server_that_requires_certificates_and_logins(engine, tmp_path, has_own_file):
    authority = Authority(tmp_path / "tls")
    for name in ("server", "client"):
        authority.issue(name, f"/CN={name}", "DNS:zoo", "ec", uses=f"{name}Auth")
    keys = ["ssl.keyStore.location=/tls/server.crt", "ssl.client.keyStore.location=/tls/client.crt", "ssl.trustStore.location=/tls/ca.pem",
            "admin.enableServer=false"]
    (authority.folder / "zoo.cfg").write_text("\n".join(["dataDir=/data", "secureClientPort=2281", *keys]))
    for path in (*authority.folder.iterdir(), authority.folder, tmp_path, *tmp_path.parents[:2]):
        path.chmod(path.stat().st_mode | 0o755)
    variables = ["ZOO_CONF_DIR=/tls"] if has_own_file else [
        "ZOO_ENABLE_AUTH=yes", "ZOO_SERVER_USERS=ann", "ZOO_SERVER_PASSWORDS=secret",
        f"ZOO_CFG_EXTRA={' '.join(keys)} aviary.plainClients=refuse sessionRequireClientSASLAuth=true"]
    server = engine.run("-v", f"{authority.folder}:/tls:ro", *(f"--env={each}" for each in variables), engine.image).wait_ready()
    assert server.health("--live").startswith("alive")
    assert "Client SSL: true.\nMode: standalone" in server.exec("zkServer.sh", "status")
    assert "standalone" in server.exec("aviary", "status", check=False)
    for shell in (["zkCli.sh"], ["aviary", "cli"]):
        assert "CN=client" in server.exec(*shell, "whoami")
    server.exec("aviary", "lock", "job", "--", "true")
    assert "CN=client" not in server.exec("zkCli.sh", "-server", f"localhost:{2281 if has_own_file else 2181}", "whoami", check=False)
    if not has_own_file:
        eventually(lambda: "'sasl,'ann" in server.exec("zkCli.sh", "getAcl", "/"), 30, "the ACL of the root")


@pytest.fixture
def foreign(tmp_path):
    """foreign(name): an empty folder that belongs to root. An engine creates such folders for bind mounts."""
    if os.geteuid() != 0:
        pytest.skip("only root can make folders that are root's")

    def make(name):
        folder = tmp_path / name
        folder.mkdir()
        folder.chmod(0o755)
        return folder
    return make


def test_server_names_a_bind_mount_that_it_cannot_use(engine, foreign):
    """The message names the required owner and the command to type. It also says that a start as root solves the problem."""
    data, log = foreign("data"), foreign("datalog")
    for options, user in ([], "1000:1000"), (["--user", "12345:0"], "12345:0"):
        refused = engine.run(*options, "-v", f"{data}:/data", "-v", f"{log}:/datalog", engine.image)
        assert refused.ended() == 1
        for part in (f"/data cannot be used by {user}", "belongs to 0:0, mode 755", f"chown -R {user} DIR",
                     "mounted at /data", "--user 0"):
            assert part in refused.log
    # The command from the message is enough. For a read-only mount the message gives the true reason.
    os.chown(data, 1000, 1000)
    os.chown(log, 1000, 1000)
    mended = engine.run("-v", f"{data}:/data", "-v", f"{log}:/datalog", engine.image)
    fastest_answer(mended.addresses[0])
    engine("stop", mended.id)
    sealed = engine.run("-v", f"{data}:/data:ro", "-v", f"{log}:/datalog", engine.image)
    assert sealed.ended() == 1 and "Read-only file system" in sealed.log and "chown" not in sealed.log
    # The server of another user may have left a subfolder that belongs to that user.
    os.chown(log / "version-2", 0, 0)
    deep = engine.run("-v", f"{data}:/data", "-v", f"{log}:/datalog", engine.image)
    assert deep.ended() == 1
    assert "/datalog/version-2 cannot be used by 1000:1000" in deep.log and "mounted at /datalog" in deep.log


def test_server_started_as_root_takes_over_its_folders_and_drops_root_rights(engine, kazoo, foreign):
    data, log, conf = foreign("data"), foreign("datalog"), foreign("conf")
    outside = foreign("outside")
    (data / "link").symlink_to("/tmp/elsewhere")
    mounts = [word for folder, point in ((data, "/data"), (log, "/datalog"), (conf, "/conf"), (outside, "/tmp/elsewhere"))
              for word in ("-v", f"{folder}:{point}")]
    secret = outside / "id"
    secret.write_text("7\n")
    secret.chmod(0o600)
    server = engine.run("--user", "0", *mounts, "-e", "ZOO_MY_ID_FILE=/tmp/elsewhere/id", engine.image)
    [address] = server.addresses
    fastest_answer(address)
    kazoo(f"{address}:2181").create("/there", b"kept")
    assert "continues as 1000:1000" in server.log
    status = server.exec("cat", "/proc/1/status")
    fields = dict(line.split(":", 1) for line in status.splitlines())
    assert fields["Uid"].split() == fields["Gid"].split() == ["1000"] * 4
    assert fields["Groups"].split() == ["1000"]
    assert int(fields["CapEff"], 16) == int(fields["CapPrm"], 16) == 0
    assert server.health() == "ready: standalone"
    for folder in (data, log, conf):
        owners = {(each.lstat().st_uid, each.lstat().st_gid) for each in [folder, *folder.rglob("*")]}
        assert owners == {(1000, 1000)}, folder
    # The target of a link does not belong to the data, so its owner stays the same.
    assert outside.stat().st_uid == 0 and secret.stat().st_uid == 0
    assert (data / "myid").read_text() == "7\n"
    # The next start works without root.
    engine("stop", server.id)
    assert server.inspect()["State"]["ExitCode"] == 0
    again = engine.run("-v", f"{data}:/data", "-v", f"{log}:/datalog", engine.image)
    fastest_answer(again.addresses[0])
    assert kazoo(f"{again.addresses[0]}:2181").get("/there")[0] == b"kept"


def test_server_does_not_start_if_root_cannot_drop_its_rights(engine):
    refused = engine.run("--user", "0", "--cap-drop", "SETUID", engine.image)
    assert refused.ended() == 1
    assert "cannot switch to another user" in refused.log and "SETUID" in refused.log
    # Root without capabilities has no rights to drop. The server then runs as root and uses folders that belong to root.
    bare = engine.run("--user", "0", "--cap-drop", "ALL", "--tmpfs", "/data:mode=700", "--tmpfs", "/datalog:mode=700", "--tmpfs",
                      "/conf:mode=700", engine.image)
    fastest_answer(bare.addresses[0])
    assert "continues as" not in bare.log
    # The image drops root rights only for the server. Other commands still run as root.
    assert engine("run", "--rm", "--user", "0", engine.image, "sh", "-c", "cat /proc/self/status | grep Uid").split()[1] == "0"


def test_server_with_a_mounted_spec_takes_its_id_from_its_host_name(engine, tmp_path):
    """As in a stateful set, all servers have the same spec, and their host names end with a number."""
    network = engine.network()
    spec = tmp_path / "spec.yaml"
    servers = "".join(f"  - {{id: {number}, host: zk-{number - 1}.zk}}\n" for number in (1, 2, 3))
    spec.write_text(f"version: 1\nconfig: {{tickTime: 1000}}\nservers:\n{servers}")
    tmp_path.chmod(0o755)
    started = [engine.run("--net", network, "--hostname", f"zk-{number}", "--network-alias", f"zk-{number}.zk",
                          "-v", f"{spec}:/spec.yaml:ro", "-e", "AVIARY_SPEC=/spec.yaml", engine.image) for number in range(3)]
    modes = [server.wait_ready().health() for server in started]
    assert sorted(modes) == ["ready: follower", "ready: follower", "ready: leader"]
    assert "server 3 (id from the host name zk-2)" in started[2].log


@pytest.mark.parametrize("name, modes", [
    ("one-server", ["standalone"]), ("three-servers", ["follower", "follower", "leader"]),
    ("observer", ["follower", "follower", "leader", "observer"])])
def test_compose_files_of_this_project_start_servers_that_keep_data(project, kazoo, name, modes):
    ensemble = project(re.sub(r"\n.*build: .*", "", (FILES / f"{name}.yaml").read_text()))
    ensemble("up", "-d")
    found = [fastest_answer("127.0.0.1", port) for port in ensemble.ports.values()]
    assert sorted(found) == modes
    require_silent_doctor(ensemble, ensemble("config", "--services").split())
    kazoo(f"127.0.0.1:{list(ensemble.ports.values())[-1]}").create("/written", b"by the last")
    # New containers use the changed environment and keep the data.
    ensemble("down")
    ensemble.text = ensemble.text.replace("  environment:\n", "  environment:\n    ZOO_TICK_TIME: 1234\n")
    ensemble("up", "-d")
    for port in ensemble.ports.values():
        fastest_answer("127.0.0.1", port)
    client = kazoo(f"127.0.0.1:{list(ensemble.ports.values())[0]}")
    client.sync("/written")
    assert client.get("/written")[0] == b"by the last"
    if "ZOO_TICK_TIME" in ensemble.text:
        assert b"tickTime=1234" in client.command(b"conf").encode()


@pytest.mark.budget(300)
@pytest.mark.parametrize("check, waits", [
    # The order of a StatefulSet with OrderedReady. No first server passes a check that needs a majority, in any image.
    pytest.param("echo ruok | nc localhost 2181 | grep imok", {2: [1], 3: [2]}, id="ruok"),
    pytest.param("echo srvr | nc localhost 2181", {2: [1], 3: [2]}, id="srvr"),
    pytest.param("zkServer.sh status", {3: [1, 2]}, id="status"),
    pytest.param("echo srvr | nc localhost 2181 | grep Mode", {3: [1, 2]}, id="mode")])
def test_servers_that_wait_for_the_health_of_others_start(engine, tmp_path, check, waits):
    project = engine.compose(json.dumps({"services": {f"zoo{each}": {
        "image": engine.image, "hostname": f"zoo{each}", "environment": {"ZOO_SERVERS": SERVERS},
        "healthcheck": {"test": check, "interval": "1s", "timeout": "10s", "retries": 60},
        "depends_on": {f"zoo{other}": {"condition": "service_healthy"} for other in waits.get(each, [])}} for each in (1, 2, 3)}}), tmp_path)
    project("up", "-d")
    assert sorted(project.container(f"zoo{each}").wait_ready().health() for each in (1, 2, 3)) == ["ready: follower"] * 2 + ["ready: leader"]


def test_the_log_of_a_waiting_container_has_the_command_to_begin(project):
    ensemble = project(re.sub(r"\n +(build|ports): .*", "", (FILES / "three-servers.yaml").read_text()))
    ensemble("up", "-d", "zoo1", "zoo2")
    first = ensemble.container("zoo1")
    eventually(lambda: "waits for server 3. If the ensemble has run" in first.log, 60, "the reason for the wait")
    first.exec("aviary", *advised(first.log, "recover"))
    assert "Created" in ensemble.container("zoo2").wait_ready().exec("aviary", "cli", "create", "/first", check=False)


def test_commands_see_a_compose_ensemble_from_the_host_and_from_inside(project, tmp_path):
    ensemble = project(re.sub(r"\n.*build: .*", "", (FILES / "three-servers.yaml").read_text()))
    ensemble("up", "-d")
    containers = [ensemble.container(f"zoo{each}").wait_ready() for each in (1, 2, 3)]
    host, addresses = Launcher(tmp_path), [f"127.0.0.1:{port}" for port in ensemble.ports.values()]
    assert "3 serving" in host.do("status", ",".join(addresses))
    host.do("doctor", ",".join(addresses))
    assert "a majority serves, but 2 of 3 servers cannot be asked" in host.do("status", addresses[0])
    shown = host.do("doctor", addresses[0])
    assert "has not checked servers 2, 3" in shown and "recover" not in shown
    assert not json.loads(containers[0].exec("aviary", "top", "--by", "client", "--once", "--json"))["silent"]


def environment_in_style(style, own, own_host):
    hosts = [own_host if each == own else f"zoo{each}" for each in (1, 2, 3)]
    return {
        "official": {"ZOO_MY_ID": own, "ZOO_SERVERS": " ".join(f"server.{each}={host}:2888:3888;2181" for each, host in enumerate(hosts, 1))},
        "bitnami": {"ZOO_SERVER_ID": own, "ALLOW_ANONYMOUS_LOGIN": "yes", "ZOO_SERVERS": ",".join(f"{host}:2888:3888" for host in hosts)},
        "confluent": {"ZOOKEEPER_SERVER_ID": own, "ZOOKEEPER_CLIENT_PORT": f"{own}2181",
                      "ZOOKEEPER_SERVERS": ";".join(f"{host}:{each}2888:{each}3888" for each, host in enumerate(hosts, 1))},
    }[style]


@pytest.mark.parametrize("own_host", ["zoo{}", "0.0.0.0"])
@pytest.mark.parametrize("style", ["official", "bitnami", "confluent"])
def test_the_doctor_is_silent_in_the_styles_of_other_images(engine, project, style, own_host):
    ensemble = project(json.dumps({"services": {
        f"zoo{own}": {"image": engine.image, "environment": environment_in_style(style, own, own_host.format(own))} for own in (1, 2, 3)}}))
    ensemble("up", "-d")
    require_silent_doctor(ensemble, is_closed=False)
    ensemble.container("zoo1").exec("aviary", "wait", "--for", "synced")


@pytest.mark.budget(400)
@pytest.mark.parametrize("old, new", [(3, 5), (5, 3)])
def test_an_edited_list_without_effect_is_named_with_its_cure(engine, project, old, new):
    def file(count, extra):
        servers = " ".join(f"server.{each}=zoo{each}:2888:3888;2181" for each in range(1, count + 1))
        services = {f"zoo{each}": {"image": engine.image, "hostname": f"zoo{each}", "volumes": [f"data{each}:/data", f"log{each}:/datalog"],
                                   "environment": {"ZOO_SERVERS": servers, **extra}} for each in range(1, count + 1)}
        return json.dumps({"services": services, "volumes": {f"{kind}{each}": None for kind in ("data", "log") for each in range(1, 6)}})
    dynamic = {"ZOO_CFG_EXTRA": "reconfigEnabled=true"}
    ensemble = project(file(old, dynamic))

    def up(count, extra):
        ensemble.text = file(count, extra)
        ensemble("up", "-d", "--remove-orphans")
        return [ensemble.container(f"zoo{each}").wait_ready() for each in (1, 2, 3)][0]
    first = up(old, dynamic)
    first.exec("aviary", "cli", "create", "/kept", "1")
    require_silent_doctor(ensemble, is_closed=False)
    first = up(new, dynamic)
    [found] = [each for each in json.loads(first.exec("sh", "-c", "aviary doctor --json 2>/dev/null; true")) if "has no effect" in each["text"]]
    assert found["text"].count("server.3=") == 2 and found["text"].count("server.5=") == 1 and found["text"] in first.log
    assert "take reconfigEnabled out of ZOO_CFG_EXTRA" in found["remedy"] and "only one server with each edit" in found["remedy"]
    for count in (old, 4, new):
        first = up(count, {})
        first.exec("aviary", "wait", "--for", "synced")
        first.exec("aviary", "cli", "create", f"/kept/{count}")
    assert f"{new} serving, {new // 2} more may fail" in first.exec("aviary", "status")
    require_silent_doctor(ensemble, is_closed=False)
    assert ensemble.container(f"zoo{new}").exec("aviary", "cli", "ls", "/kept").strip() == "[3, 4, 5]"


@pytest.mark.budget(300)
def test_leftover_volumes_do_not_replace_a_new_compose_ensemble(engine, project, kazoo, tmp_path):
    ensemble = project("")

    def resize(count, ready):
        (tmp_path / "z.yaml").write_text(f"ensemble: z\nservers: {count}\n")
        ensemble.text = re.sub(r"\n +ports: .*", "", render("compose", tmp_path / "z.yaml", "--image", engine.image))
        ensemble("up", "-d", "--remove-orphans")
        containers = [ensemble.container(f"zoo{each + 1}").wait_ready() for each in range(ready)]
        return kazoo(f"{containers[-1].addresses[0]}:2181")
    resize(3, ready=3).stop()
    resize(5, ready=5).create("/old")
    resize(3, ready=3).stop()
    ensemble.down()
    resize(3, ready=3).create("/new")
    assert sorted(resize(5, ready=3).get_children("/")) == ["new", "zookeeper"]
    for name in ("zoo4", "zoo5"):
        leftover = ensemble.container(name)
        eventually(lambda leftover=leftover: "left from an earlier ensemble" in leftover.log, 30, "the warning")
        assert not leftover.health().startswith("ready")
    # The commands of the manual.
    ensemble("rm", "-sf", "zoo4", "zoo5")
    engine("volume", "rm", *(f"{ensemble.name}_{kind}{each}" for kind in ("data", "datalog") for each in (4, 5)))
    assert sorted(resize(5, ready=5).get_children("/")) == ["new", "zookeeper"]


def test_leftover_volume_of_the_observer_file_stays_out(project):
    four, three = (re.sub(r"\n +(build|ports): .*", "", (FILES / f"{name}.yaml").read_text()) for name in ("observer", "three-servers"))
    ensemble = project(four)
    four = ensemble.text
    ensemble("up", "-d")
    ensemble.container("zoo4").wait_ready()
    ensemble.text = three
    ensemble("down", "-v", "--remove-orphans")
    ensemble.text = four
    ensemble("up", "-d")
    ensemble.container("zoo1").wait_ready()
    leftover = ensemble.container("zoo4")
    eventually(lambda: "left from an earlier ensemble" in leftover.log, 30, "the warning")
    assert not leftover.health().startswith("ready")


@pytest.fixture
def swarm(engine):
    """Makes this engine the only node of a swarm and gives the name for a stack. The stack is removed after the test."""
    if engine("info", "--format", "{{.Swarm.LocalNodeState}}") != "inactive":
        say("SKIPPED, the engine is in a swarm of somebody else's")
        pytest.skip("the engine is in a swarm")
    engine("swarm", "init", "--advertise-addr", "127.0.0.1")
    stack = engines.MARK
    try:
        yield stack
    finally:
        engine("stack", "rm", stack, check=False)
        eventually(lambda: not engine("ps", "-aq", "--filter", f"name={stack}_"), 60, "the end of the stack's containers", every=0.2)
        engine("volume", "rm", *engine("volume", "ls", "-q", "--filter", f"name={stack}_").split(), check=False)
        engine("swarm", "leave", "--force")


def test_swarm_file_starts_an_ensemble_that_keeps_data(engine, swarm, kazoo, tmp_path):
    text = (FILES / "swarm.yaml").read_text().replace("${AVIARY_IMAGE:-aviary}", engine.image)
    ports = [places.free_port() for _ in range(3)]
    for number, port in enumerate(ports, 2181):
        text = text.replace(f"published: {number},", f"published: {port},")
    file = tmp_path / "stack.yaml"
    file.write_text(text)
    labels = [word for number in (1, 2, 3) for word in ("--label-add", f"zoo{number}=yes")]
    engine("node", "update", *labels, *engine("node", "ls", "-q").split())
    (tmp_path / "secret").write_text(os.urandom(32).hex() + "\n")
    engine("secret", "create", "zookeeper", str(tmp_path / "secret"))
    engine("stack", "deploy", "--resolve-image", "never", "-c", str(file), swarm)
    modes = [fastest_answer("127.0.0.1", port) for port in ports]
    assert sorted(modes) == ["follower", "follower", "leader"]
    client = kazoo(",".join(f"127.0.0.1:{port}" for port in ports))
    eventually(lambda: all(secret.figures(f"127.0.0.1:{port}")["zk_quorum_ports"] == "closed" for port in ports), 60, "the secret")
    client.retry(client.create, "/kept", b"in the swarm")
    # The engine replaces a container. The new container uses the same data.
    engine("service", "update", "--force", "--detach=false", f"{swarm}_zoo1", seconds=90)
    fastest_answer("127.0.0.1", ports[0])
    client.retry(client.sync, "/kept")
    assert client.retry(client.get, "/kept")[0] == b"in the swarm"


def render(*words):
    import subprocess
    return subprocess.run([places.aviary_binary(), "render", *map(str, words)], capture_output=True, text=True, check=True,
                          timeout=20).stdout


def test_rendered_compose_file_starts_an_ensemble(engine, project, kazoo, tmp_path):
    spec = tmp_path / "spec.yaml"
    ports = [places.free_port() for _ in range(4)]
    spec.write_text("ensemble: made\nconfig: {tickTime: 1000, 4lw.commands.whitelist: '*'}\nservers:\n" + "".join(
        f"  - {{id: {number}, ports: {{client: {port}}}, role: {'observer' if number == 4 else 'participant'}}}\n"
        for number, port in enumerate(ports, 1)))
    ensemble = project(render("compose", spec, "--image", engine.image))
    ensemble("up", "-d")
    assert sorted(fastest_answer("127.0.0.1", port) for port in ports) == ["follower", "follower", "leader", "observer"]
    client = kazoo(f"127.0.0.1:{ports[3]}")
    client.create("/written", b"by the last")
    assert "tickTime=1000" in client.command(b"conf")
    require_silent_doctor(ensemble, ensemble("config", "--services").split())


def test_rendered_compose_file_starts_an_ensemble_with_tls(engine, project, tmp_path):
    """The compose file publishes the TLS port. It mounts the key and trust stores at the same paths as on the host."""
    import subprocess
    from harness import clients
    tls = tmp_path / "tls"
    for folder in (tmp_path, *tmp_path.parents[:2]):
        folder.chmod(folder.stat().st_mode | 0o755)
    subprocess.run([str(FILES / "certificates.sh"), str(tls)], check=True, timeout=30)
    tls.chmod(0o755)
    spec = tmp_path / "spec.yaml"
    ports = {number: (places.free_port(), places.free_port()) for number in (1, 2, 3)}
    spec.write_text(
        f"ensemble: made\nconfig:\n  tickTime: 1000\n  sslQuorum: true\n" + "".join(
            f"  {kind}.keyStore.location: {tls}/server.pem\n  {kind}.trustStore.location: {tls}/ca.pem\n"
            for kind in ("ssl", "ssl.quorum"))
        + "servers:\n" + "".join(f"  - {{id: {number}, ports: {{client: {plain}, secureClient: {secure}}}}}\n"
                                 for number, (plain, secure) in ports.items()))
    ensemble = project(render("compose", spec, "--image", engine.image))
    ensemble("up", "-d")
    assert sorted(fastest_answer("127.0.0.1", plain) for plain, _ in ports.values()) == ["follower", "follower", "leader"]
    client = clients.kazoo(",".join(f"127.0.0.1:{secure}" for _, secure in ports.values()), use_ssl=True, ca=str(tls / "ca.pem"),
                           certfile=str(tls / "client.crt"), keyfile=str(tls / "client.key"))
    try:
        client.create("/written", b"through TLS")
    finally:
        clients.let_go(client)
    require_silent_doctor(ensemble, ensemble("config", "--services").split())
    # If a key store is missing, the servers do not start. The engine must not create a folder with the name of the file.
    (tls / "server.pem").unlink()
    ensemble("down")
    with pytest.raises(AssertionError, match="server.pem"):
        ensemble("up", "-d")
    assert not (tls / "server.pem").exists()


def test_http_probes_answer_with_status_and_reason(engine):
    """Load balancers and Kubernetes read the status code of a probe. The body gives the reason."""
    import urllib.error
    import urllib.request

    def ask(server, path):
        try:
            with urllib.request.urlopen(f"http://{server.addresses[0]}:8080{path}", timeout=20) as answer:
                return answer.status, answer.read().decode().strip()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode().strip()
    network = engine.network()
    words = ["--net", network, "-e", f"ZOO_SERVERS={SERVERS}"]
    first = engine.run(*words, "--hostname", "zoo1", "--network-alias", "zoo1", engine.image)
    eventually(lambda: ask(first, "/livez") == (200, "alive"), 20, "the answer `alive` without a quorum")
    code, reason = ask(first, "/readyz")
    assert code == 503 and "quorum" in reason
    # The first start needs all voters.
    for name in ("zoo2", "zoo3"):
        engine.run(*words, "--hostname", name, "--network-alias", name, engine.image)
    eventually(lambda: ask(first, "/readyz")[0] == 200, 20, "the answer `ready` with a quorum")
    assert ask(first, "/readyz")[1] in ("ready: leader", "ready: follower")


def test_a_variable_opens_the_console_to_the_host(engine):
    import urllib.error
    import urllib.request

    def page(server):
        try:
            with urllib.request.urlopen(f"http://{server.addresses[0]}:8080/console", timeout=20) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            return error.code
        except OSError:
            return None
    network = engine.network()
    closed = engine.run("--net", network, engine.image)
    opened = engine.run("--net", network, "-e", "ZOO_CFG_EXTRA=aviary.console=all", engine.image)
    eventually(lambda: page(closed) == 403, 20, "the refusal of the console")
    eventually(lambda: page(opened) == 200, 20, "the console")


def test_secured_compose_file_accepts_only_clients_with_certificates(project, tmp_path):
    import subprocess
    from harness import clients
    tls = tmp_path / "tls"
    tmp_path.chmod(0o755)
    for parent in tmp_path.parents[:2]:
        parent.chmod(parent.stat().st_mode | 0o755)
    subprocess.run([str(FILES / "certificates.sh"), str(tls)], check=True, timeout=30)
    assert not (tls.stat().st_mode | (tls / "client.pem").stat().st_mode) & 0o077
    text = re.sub(r"\n.*build: .*", "", (FILES / "secured.yaml").read_text()).replace("${TLS_DIRECTORY:-./tls}", str(tls))
    ports = {port: places.free_port() for port in (2281, 2282, 2283)}
    for port, free in ports.items():
        text = text.replace(f'"{port}:2281"', f'"{free}:2281"')
    ensemble = project(text)
    ensemble("up", "-d")
    for number in (1, 2, 3):
        ensemble.container(f"zoo{number}").wait_ready()
    connect = ",".join(f"127.0.0.1:{port}" for port in ports.values())
    with_certificate = dict(use_ssl=True, ca=str(tls / "ca.pem"), certfile=str(tls / "client.crt"), keyfile=str(tls / "client.key"))
    client = clients.kazoo(connect, **with_certificate)
    try:
        client.create("/written", b"by one who is known")
    finally:
        clients.let_go(client)
    # The servers refuse clients without a certificate, clients without TLS, and clients at the plain port.
    from kazoo.handlers.threading import KazooTimeoutError
    from kazoo.client import KazooClient
    address = ensemble.container("zoo1").addresses[0]
    for refused in (dict(hosts=connect, use_ssl=True, ca=str(tls / "ca.pem")), dict(hosts=connect), dict(hosts=f"{address}:2181")):
        client = KazooClient(**refused)
        try:
            with pytest.raises(KazooTimeoutError):
                client.start(timeout=3)
        finally:
            clients.let_go(client)
    # Inside the container, the operator's shell still works.
    assert "written" in ensemble.container("zoo2").exec("zkCli.sh", "ls", "/")
    # The other servers answer only at their ports for TLS.
    status = json.loads(ensemble.container("zoo2").exec("aviary", "status", "--json"))
    assert sorted(each["mode"] for each in status["servers"]) == ["follower", "follower", "leader"]
    require_silent_doctor(ensemble)


@pytest.fixture(scope="module")
def prometheus(module_engine):
    """An image with the Prometheus program of this machine, because some machines cannot download the official image."""
    import shutil
    import subprocess
    import tarfile
    program = shutil.which("prometheus")
    if not program:
        pytest.skip("there is no prometheus")
    name = f"{engines.MARK}-prometheus"
    with engines.folder() as folder:
        with tarfile.open(f"{folder}/root.tar", "w") as tar:
            tar.add(os.path.realpath(program), "bin/prometheus")
            linked = subprocess.run(["ldd", program], capture_output=True, text=True).stdout
            for library in re.findall(r"(/\S+)", linked):
                tar.add(os.path.realpath(library), library.lstrip("/"))
            for made in ("tmp", "prometheus"):
                entry = tarfile.TarInfo(made)
                entry.type, entry.mode = tarfile.DIRTYPE, 0o1777
                tar.addfile(entry)
        module_engine("import", "--change", "WORKDIR /prometheus", "--change",
                      'ENTRYPOINT ["/bin/prometheus", "--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]',
                      f"{folder}/root.tar", name, seconds=120)
    yield name
    module_engine("rmi", "-f", name, check=False)


def test_monitoring_compose_file_collects_metrics_and_raises_alerts(engine, project, prometheus):
    import json
    import urllib.request
    web = places.free_port()
    text = re.sub(r"\n.*build: .*", "", (FILES / "monitoring.yaml").read_text())
    text = text.replace("${PROMETHEUS_IMAGE:-prom/prometheus}", prometheus).replace('127.0.0.1:9090:9090', f'127.0.0.1:{web}:9090')
    ensemble = project(text.replace("./monitoring:", f"{FILES / 'monitoring'}:"))
    ensemble("up", "-d")
    require_silent_doctor(ensemble)

    def ask(path):
        with urllib.request.urlopen(f"http://127.0.0.1:{web}/api/v1/{path}", timeout=20) as answer:
            return json.load(answer)["data"]
    eventually(lambda: [each["value"][1] for each in ask("query?query=up")["result"]] == ["1"] * 3, 60, "three targets", every=0.2)
    eventually(lambda: {each["value"][1] for each in ask("query?query=quorum_size")["result"]} == {"3"}, 30, "the size of the quorum")
    # An alert rule needs this metric.
    assert ask("query?query=outstanding_requests")["result"]

    def rules():
        [group] = ask("rules")["groups"]
        return [(rule["name"], rule["health"], [alert["state"] for alert in rule["alerts"]]) for rule in group["rules"]]
    # Alerts from the start of the servers disappear at the next evaluation.
    quiet = [(name, "ok", []) for name in re.findall(r"alert: (\w+)", (FILES / "monitoring" / "alerts.yml").read_text())]
    eventually(lambda: rules() == quiet, 60, "alert rules without an alert", every=0.2)
    # After a server stops, its alert is pending at the next evaluation.
    ensemble("stop", "-t", "2", "zoo1")
    eventually(lambda: rules()[0] == ("ServerDown", "ok", ["pending"]), 30, "the pending alert ServerDown", every=0.2)


@pytest.mark.budget(300)
def test_containers_of_apache_become_ours_and_go_back(engine, tmp_path):
    """`aviary takeover --services`: each container keeps its name, volume, port and network, and gets the other image."""
    image = apache_image.build(engine, tmp_path, f"{engines.MARK}-apache")
    network, names = engine.network(), [f"{engines.MARK}-zoo{number}" for number in (1, 2, 3)]
    file = tmp_path / "zoo.cfg"
    file.write_text("dataDir=/data\ntickTime=1000\ninitLimit=20\nsyncLimit=10\n4lw.commands.whitelist=*\nadmin.enableServer=false\n"
                    + "".join(f"server.{number}={name}:2888:3888;2181\n" for number, name in enumerate(names, 1)))
    file.chmod(0o644)
    ports = [places.free_port() for _ in names]
    try:
        for number, (name, port) in enumerate(zip(names, ports, strict=True), 1):
            engine.run("--name", name, "--network", network, "-p", f"127.0.0.1:{port}:2181", "-e", f"ZOO_MY_ID={number}", "--memory", "700m",
                       "-v", f"{file}:/conf/zoo.cfg:ro", "--restart", "unless-stopped", image)
        for port in ports:
            fastest_answer("127.0.0.1", port)
        addresses = ",".join(f"127.0.0.1:{port}" for port in ports)
        load, aviary, servers = Load(addresses, 2), Launcher(tmp_path), types.SimpleNamespace(addresses=lambda: addresses)
        before = {name: kept(engine, name) for name in names}
        # The settings are checked before a container stops: those of its volumes count, too.
        text = file.read_text()
        file.write_text(f"{text}ssl.crl=true\n")
        code, _, err = aviary("takeover", addresses, "--services", "--image", engine.image)
        assert code == 65 and err.count("Aviary would not start from its settings") == 3 and "ssl.crl" in err, err
        file.write_text(text)
        # Data outside of the volumes would be deleted with the container.
        engine("exec", names[1], "sh", "-c", "mkdir /tmp/version-2 && touch /tmp/version-2/log.1")
        code, _, err = aviary("takeover", addresses, "--services", "--image", engine.image)
        assert code and f"{names[1]} has no volume for its data" in err, err
        engine("exec", names[1], "sh", "-c", "rm -r /tmp/version-2")
        # What a takeover leaves that is killed before it starts the new container.
        engine("rename", names[0], f"{names[0]}-before-takeover")
        engine("stop", f"{names[0]}-before-takeover")
        for direction, wanted in (((), engine.image), (("--back",), image)):
            code, _, err = aviary("takeover", addresses, "--services", "--image", engine.image, *direction, seconds=300)
            assert code == 0, err
            say(err.splitlines()[-1])
            assert {json_of(engine, name)["Config"]["Image"] for name in names} == {wanted}
            assert {name: kept(engine, name) for name in names} == before
            load.go_on(wanted, servers)
        load.end(servers)
    finally:
        engine.tidy()
        engine("rmi", "-f", image, check=False)


def json_of(engine, name):
    return json.loads(engine("inspect", name))[0]


def kept(engine, name):
    """What a user has chosen for a container, and its data."""
    shown = json_of(engine, name)
    return (shown["HostConfig"]["PortBindings"], shown["HostConfig"]["Memory"], shown["HostConfig"]["RestartPolicy"]["Name"],
            [each for each in shown["Config"]["Env"] if each.startswith("ZOO")], list(shown["NetworkSettings"]["Networks"]),
            sorted((each["Destination"], each.get("Name")) for each in shown["Mounts"] if each["Destination"] in ("/conf", "/data")))


def test_bitnamis_users_and_passwords(engine, kazoo):
    """Two servers need each other, so they have logged in. Aviary's commands in a container mean its ensemble."""
    from kazoo.exceptions import NoAuthError
    variables = {"ZOO_SERVERS": "zoo1:2888:3888,zoo2:2888:3888", "ZOO_ENABLE_AUTH": "yes", "ZOO_SERVER_USERS": "ann,bob",
                 "ZOO_SERVER_PASSWORDS": "one,two", "ZOO_ENABLE_QUORUM_AUTH": "yes", "ZOO_QUORUM_LEARNER_USER": "peer",
                 "ZOO_QUORUM_LEARNER_PASSWORD": "three", "ZOO_QUORUM_SERVER_USERS": "peer", "ZOO_QUORUM_SERVER_PASSWORDS": "three"}
    words = ["--net", engine.network(), "--read-only", *(word for pair in variables.items() for word in ("-e", "=".join(pair)))]
    servers = [engine.run(*words, "--hostname", name, "--network-alias", name, engine.image) for name in ("zoo1", "zoo2")]
    eventually(lambda: any("have rights on /zookeeper/quota" in each.log for each in servers), 60, "the ACLs", every=0.2)
    address = f"{servers[0].wait_ready().addresses[0]}:2181"
    kazoo(address, sasl_options={"mechanism": "DIGEST-MD5", "username": "bob", "password": "two"}).create("/mine")
    with pytest.raises(NoAuthError):
        kazoo(address).create("/anyones")
    # Kazoo reports a timeout instead of AuthFailed (-115) if the refusal arrives before its `start` returns.
    session = w.Session(servers[0].addresses[0], 2181)
    with contextlib.closing(session.sock):
        assert digest_md5.login(session, "bob", "one")[1][0] == -115
    assert "quorum.auth.serverRequireSasl=true" in servers[0].log and "three" not in servers[0].log
    assert sorted(each["mode"] for each in json.loads(servers[1].exec("aviary", "status", "--json"))["servers"]) == ["follower", "leader"]
    assert "as sasl:bob" in eventually(lambda: "bob" in (said := servers[0].exec("aviary", "history", "/mine")) and said, 20, "the user")
    assert "error" not in [each["severity"] for each in json.loads(servers[0].exec("aviary", "doctor", "--json"))]
