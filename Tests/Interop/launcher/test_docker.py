"""Tests of `runtime: docker`: the launcher's commands manage containers of the local engine."""
import json
import os
import re
import shutil
import signal
import subprocess

import pytest

from harness import admin, engine as engines, places
from harness.closed import application, require_closed
from harness.tls import secured
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.machine, pytest.mark.budget(300)]
NAME = f"t{os.getpid()}"


@pytest.fixture
def launcher(module_engine, tmp_path):
    """launcher(words…): the output of an `aviary` command. All containers of the test are removed after it."""
    def launch(*words, code=0, seconds=120):
        ran = subprocess.run([places.aviary_binary(), *map(str, words), "--dir", str(tmp_path / "home")], text=True,
                             capture_output=True, timeout=seconds)
        assert ran.returncode == code, f"aviary {' '.join(map(str, words))}: {ran.returncode}\n{ran.stdout}{ran.stderr}"
        return ran.stdout if code == 0 else ran.stderr
    launch.engine = module_engine
    yield launch
    subprocess.run([places.aviary_binary(), "down", "--purge", "--dir", str(tmp_path / "home")], capture_output=True, timeout=60)
    left = module_engine("ps", "-aq", "--filter", f"name=aviary-{NAME}-").split()
    if left:
        module_engine("rm", "-fv", *left)


def write_spec(path, image, ports, config="tickTime: 500"):
    servers = "".join(f"  - {{id: {number}, ports: {{client: {port}}}}}\n" for number, port in ports.items())
    path.write_text(f"ensemble: {NAME}\nruntime: docker\ndocker: {{image: {image}}}\nconfig: {{{config}}}\nservers:\n{servers}")
    return path


def containers(engine, form="{{.Names}}"):
    return sorted(engine("ps", "--filter", f"name=aviary-{NAME}-", "--format", form).split())


def nameless_volumes(engine, *names):
    """The volumes that the engine created for containers only because their image declares them."""
    mounts = [each for name in names for each in json.loads(engine("inspect", name))[0]["Mounts"] if each["Type"] == "volume"]
    return {each["Name"] for each in mounts if not each["Name"].startswith(f"aviary-{NAME}-")}


def volumes(engine):
    return set(engine("volume", "ls", "--format", "{{.Name}}").split())


def test_launcher_commands_work_with_containers(launcher, kazoo, tmp_path):
    engine = launcher.engine
    ports = {number: places.free_port() for number in range(1, 6)}
    three = {number: ports[number] for number in (1, 2, 3)}
    # A server that cannot read this file does not start.
    logins = tmp_path / "jaas.conf"
    logins.write_text('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };\n')
    config = f"tickTime: 500, java.security.auth.login.config: {logins}"
    spec = write_spec(tmp_path / "spec.yaml", engine.image, three, config)
    up = json.loads(launcher("up", spec, "--detach", "--json"))
    os.write(2, f"\ndocker: {up['milliseconds']} ms from aviary up to three containers that are ready\n".encode())
    assert up["connect"] == ",".join(f"localhost:{port}" for port in three.values())
    assert containers(engine) == [f"aviary-{NAME}-{number}" for number in (1, 2, 3)]
    assert f"aviary-{NAME}" in engine("network", "ls", "--format", "{{.Name}}").split()
    assert f"aviary-{NAME}-2" in engine("volume", "ls", "--format", "{{.Name}}").split()
    client = kazoo(up["connect"])
    client.create("/kept", b"all the while")

    # The shell uses the published ports, because the servers' names are known only in their own network.
    shown = subprocess.run([places.aviary_binary(), "cli", "get", "/kept"], text=True, capture_output=True, timeout=30,
                           env=dict(os.environ, AVIARY_HOME=str(tmp_path / "home")))
    assert shown.returncode == 0 and "all the while" in shown.stdout, shown.stderr

    def ready():
        """The status, if the ensemble is ready. On a busy machine a server may answer late, or elect again."""
        status = json.loads(launcher("status", "--json"))
        return status["ready"] and status
    status = eventually(ready, 30, "a ready ensemble")
    assert status["quorum"]["mayFail"] == 1
    assert all(server["pid"] and server["residentBytes"] for server in status["servers"])
    # This machine cannot resolve the names of the containers. The doctor must not report that as a fault.
    found = json.loads(launcher("doctor", "--json"))
    assert not [each for each in found if each["severity"] == "error" or each["code"].startswith("name-")], found
    assert "binding to port" in launcher("logs")
    assert "binding to port" in engine("logs", f"aviary-{NAME}-1")
    admin.require_console(launcher, 3)

    # The status shows a crashed server. The launcher can start it again.
    nameless = nameless_volumes(engine, f"aviary-{NAME}-2")
    assert nameless and nameless <= volumes(engine)
    launcher("kill", "2")
    down = eventually(lambda: [each for each in json.loads(launcher("status", "--json"))["servers"] if each["pid"] is None],
                      30, "the status without a dead server")
    assert [each["id"] for each in down] == [2]
    launcher("start", "2")
    launcher("wait")
    # The server's own volume stays. The other volumes of the old container are removed.
    assert not nameless & volumes(engine) and f"aviary-{NAME}-2" in volumes(engine)

    # The engine still restarts a crashed server after a pause.
    launcher("pause", "3")
    assert {each["id"]: each["state"] for each in json.loads(launcher("status", "--json"))["servers"]}[3] == "paused"
    launcher("resume", "3")
    launcher("wait")
    pid = engine("inspect", "--format", "{{.State.Pid}}", f"aviary-{NAME}-3")
    subprocess.run(["kill", "-9", pid], check=True)
    eventually(lambda: engine("inspect", "--format", "{{.State.Running}} {{.State.Pid}}", f"aviary-{NAME}-3") not in (
        f"true {pid}", "false 0"), 30, "the restart by the engine")
    launcher("wait")

    # `apply` starts the five servers of the edited spec with its new setting. After that, the plan has no steps.
    write_spec(spec, engine.image, ports, config.replace("500", "700"))
    launcher("apply", spec)
    assert len(containers(engine)) == 5
    assert "tickTime=700" in kazoo(f"127.0.0.1:{ports[1]}").command(b"conf")
    assert json.loads(launcher("plan", spec, "--json"))["steps"] == []

    # `roll` changes the image of one server after the other.
    other = f"{engine.image}:next"
    try:
        engine("tag", engine.image, other)
        report = json.loads(launcher("roll", "--image", other, "--json"))
        assert report["sessionsLost"] == 0
        os.write(2, f"\ndocker: {report['milliseconds']} ms for a roll of five to another image, longest gap of writes "
                    f"{report['longestGapMilliseconds']} ms\n".encode())
        assert set(containers(engine, "{{.Image}}")) == {other}
        # If the new image does not exist, the launcher stops no server.
        message = launcher("roll", "--image", "nobody/has:this", "--timeout", "5", code=1)
        assert "nobody/has:this" in message
        assert set(containers(engine, "{{.Image}}")) == {other} and len(containers(engine)) == 5
        launcher("scale", "3")
        assert len(containers(engine)) == 3
        assert client.get("/kept")[0] == b"all the while"

        # `down` keeps only the data. `up` uses the same data again.
        nameless = nameless_volumes(engine, *containers(engine))
        launcher("down")
        assert nameless and not nameless & volumes(engine)
        assert containers(engine, "{{.ID}}") == []
        assert f"aviary-{NAME}" not in engine("network", "ls", "--format", "{{.Name}}").split()
        launcher("up", "--detach")
        assert kazoo(f"127.0.0.1:{ports[1]}").get("/kept")[0] == b"all the while"
        launcher("down", "--purge")
        assert not (tmp_path / "home" / NAME).exists()
        assert not [name for name in engine("volume", "ls", "--format", "{{.Name}}").split() if NAME in name]
    finally:
        engine("rmi", other, check=False)


def test_errors_name_the_missing_image_and_the_right_option(launcher, tmp_path):
    engine = launcher.engine
    spec = write_spec(tmp_path / "spec.yaml", "nobody/has:this", {1: places.free_port()})
    message = launcher("up", spec, "--detach", code=1)
    assert "nobody/has:this" in message and "docker image ls" in message
    with engines.folder():
        write_spec(spec, engine.image, {1: places.free_port()})
    launcher("up", spec, "--detach")
    assert "--image NAME" in launcher("roll", "--binary", "/bin/true", code=64)


def test_no_restart_stops_a_container_whose_image_is_gone(launcher, tmp_path):
    engine, image = launcher.engine, f"localhost/aviary-{NAME}:gone"
    engine("tag", engine.image, image)
    launcher("up", write_spec(tmp_path / "spec.yaml", image, {1: places.free_port()}), "--detach")
    engine("rmi", image)
    started = engine("inspect", "--format", "{{.State.StartedAt}} {{.State.Running}}", *containers(engine))
    for verb in ("restart", "roll"):
        assert "there is no image" in launcher(verb, 1, "--accept-outage", code=1)
    assert engine("inspect", "--format", "{{.State.StartedAt}} {{.State.Running}}", *containers(engine)) == started


def test_a_backup_reaches_servers_whose_ports_are_not_published(launcher, kazoo, tmp_path):
    engine, folder, out = launcher.engine, tmp_path / "backup", tmp_path / "stream.tar"
    port = places.free_port()
    launcher("up", write_spec(tmp_path / "spec.yaml", engine.image, {1: port, 2: places.free_port(), 3: places.free_port()}), "--detach")
    client = kazoo(f"localhost:{port}")
    words = [places.aviary_binary(), "backup", folder, "--dir", tmp_path / "home", "--command", f"cat >{out}"]
    helpers = ("ps", "-aq", "--filter", f"name=aviary-{NAME}-helper")
    for number, name in enumerate([signal.SIGINT, signal.SIGKILL]):
        zxid = client.create(f"/{number}", b"1", include_data=True)[1].czxid
        running = subprocess.Popen([str(word) for word in words], text=True, stderr=subprocess.PIPE, start_new_session=True)

        def has():
            assert running.poll() is None, running.stderr.read()
            status = folder / "status.json"
            return status.exists() and int(json.loads(status.read_text())["zxid"], 16) >= zxid
        eventually(has, 40, "the write in the backup")
        zxid = client.set(f"/{number}", b"2").mzxid
        eventually(has, 40, "the next write in the backup")
        assert engine(*helpers)
        running.send_signal(name)
        code = running.wait(30)
        assert code == (0 if name == signal.SIGINT else -name), running.stderr.read()
        # However the program ends, its container does, too.
        eventually(lambda: not engine(*helpers), 20, "the end of the container")
    assert {path.stat().st_uid for path in folder.rglob("*")} == {os.getuid()}
    assert out.stat().st_size > 1000
    # The files of the servers name the client, and the backup has them.
    history = launcher("history", "/0", "--data", folder)
    assert re.search(r"  session 0x\w+ from [\d.]+:\d+  data changed", history), history
    launcher("down")
    assert f"aviary-{NAME}" not in engine("network", "ls", "--format", "{{.Name}}").split()
    # The containers start from the moment before the last change.
    launcher("restore", folder, "--to", hex(zxid - 1))
    launcher("up", tmp_path / "spec.yaml", "--detach")
    restored = kazoo(f"localhost:{port}")
    assert (restored.get("/0")[0], restored.get("/1")[0]) == (b"2", b"1")


def test_an_ensemble_continues_with_the_container_that_is_left(launcher, kazoo, tmp_path):
    engine = launcher.engine
    ports = {number: places.free_port() for number in (1, 2, 3)}
    launcher("up", write_spec(tmp_path / "spec.yaml", engine.image, ports), "--detach")
    kazoo(f"localhost:{ports[1]}").create("/kept", b"all the while")
    launcher("wait", "--for", "synced")
    launcher("kill", "1", "2", "3")
    for number in (2, 3):
        shutil.rmtree(tmp_path / "home" / NAME / str(number) / "data")
    # The engine must not start the old containers again.
    assert "there is no data in" in launcher("recover", code=1)
    report = json.loads(launcher("recover", "--lost", "2,3", "--accept-loss", "--json"))
    os.write(2, f"\ndocker: {report['milliseconds']} ms from aviary recover to three containers that are ready\n".encode())
    assert report["source"] == "server 1"
    assert sorted(report["connect"].split(",")) == sorted(f"localhost:{port}" for port in ports.values())
    assert containers(engine) == [f"aviary-{NAME}-{number}" for number in (1, 4, 5)]
    assert not {f"aviary-{NAME}-2", f"aviary-{NAME}-3"} & volumes(engine)
    # All of them have the data, and are members of one ensemble.
    launcher("wait", "--for", "synced")
    for port in ports.values():
        assert kazoo(f"localhost:{port}").get("/kept")[0] == b"all the while"
    launcher("replace", "1")
    assert kazoo(f"localhost:{ports[2]}").get("/kept")[0] == b"all the while"


def test_findings_and_top_reach_an_admin_port_with_tls(launcher, tmp_path):
    config, context = secured(tmp_path / "keys", "DNS:localhost")
    launcher("up", write_spec(tmp_path / "spec.yaml", launcher.engine.image, {1: places.free_port()}, config), "--detach")
    assert admin.require_console(launcher, 1, context).startswith("https://localhost:")


def test_containers_get_tls_and_a_new_ca_while_a_backup_runs(launcher, backup, kazoo, tmp_path):
    engine = launcher.engine
    spec = write_spec(tmp_path / "spec.yaml", engine.image, {number: places.free_port() for number in (1, 2, 3)})
    addresses = json.loads(launcher("up", spec, "--detach", "--json"))["connect"]
    spec.write_text(spec.read_text() + "tls: auto\n")
    launcher("apply", spec, seconds=600)
    copy = backup("--dir", tmp_path / "home")
    launcher("tls", "replace-ca")
    options = application(launcher, tmp_path / "orders")
    launcher("tls", "replace-ca", "--finish")
    launcher("roll")
    require_closed(addresses, options)
    copy.has(kazoo(addresses, **options).create("/a", include_data=True)[1].czxid)
    copy.stop()
    admin.require_console(launcher, 3, operator=tmp_path / "home" / NAME / "operator")
    eventually(lambda: engine("inspect", "-f", "{{.State.Health.Status}}", f"aviary-{NAME}-1").strip() == "healthy", 90, every=1)
