"""The console and `aviary top` with an admin port that accepts only TLS, wherever the servers run."""
import contextlib
import fcntl
import json
import subprocess
import urllib.request

import pytest

from harness import admin, places
from harness.certificates import Authority
from harness.launcher import Launcher
from harness.ssh import write_spec
from harness.tls import secured
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]


@pytest.mark.parametrize("asks", [True, False])
def test_top_asks_servers_of_this_machine(asks, tmp_path):
    config, context = secured(tmp_path / "keys", "DNS:localhost,IP:127.0.0.1", asks)
    spec, aviary = tmp_path / "spec.yaml", Launcher(tmp_path)
    ports = ", ".join(f"{name}: {places.free_port()}" for name in ("client", "quorum", "election", "admin"))
    spec.write_text(f"ensemble: orders\nconfig: {{{config}}}\nservers: [{{id: 1, ports: {{{ports}}}}}]\n")
    aviary.do("up", spec, "--detach")
    try:
        assert admin.require_console(lambda *words: aviary(*words)[1], 1, context).startswith("https://")
    finally:
        aviary("down", "--purge")


def test_findings_reach_a_console_behind_a_relay(machines, launcher, tmp_path):
    config, context = secured(tmp_path / "keys", f"DNS:localhost,IP:{machines.address(1)}")
    launcher("up", write_spec(machines, tmp_path / "spec.yaml", (1,), config), "--detach")
    assert admin.require_console(launcher, 1, context).startswith("https://localhost:")


def is_locked(path):
    with path.open() as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_findings_reach_a_console_that_is_open_to_all(scheme, machines, launcher, tmp_path):
    config, context = secured(tmp_path / "keys", f"IP:{machines.address(1)}") if scheme == "https" else ("tickTime: 500", None)
    launcher("up", write_spec(machines, tmp_path / "spec.yaml", (1,), config + ", aviary.console: all"), "--detach")
    address, folder = launcher("console", "--print").strip(), tmp_path / "home" / "orders"
    assert address == f"{scheme}://{machines.address(1)}:8080/console"

    def source(headers):
        request = urllib.request.Request(f"{address}/data/state", headers=headers)
        with urllib.request.urlopen(request, timeout=20, context=context) as answer:
            return json.load(answer)["findingsOf"]
    operator = {"Authorization": "digest " + (folder / "operator").read_text().splitlines()[-1]}
    eventually(lambda: source(operator) == "doctor", 60, "the doctor's findings", every=0.2)
    # Findings name files and hosts. A stranger on another machine does not see them.
    assert source({}) == "server"
    assert is_locked(folder / "findings-1")


def test_a_passage_sends_nothing_to_a_program_with_another_certificate(make_server, tmp_path):
    """The other program is a server with a key of another authority."""
    stores = [each.pem_store(*each.issue("server", "/CN=server")) for each in (Authority(tmp_path / "ours"), Authority(tmp_path / "theirs"))]
    port = places.free_port()
    ours, other = (make_server("aviary", folder=f"server{number}", **{
        "admin.enableServer": "true", "admin.serverPort": port, "admin.forceHttps": "true", "ssl.quorum.keyStore.location": store})
        for number, store in enumerate(stores))
    other.start().wait_serving()

    def answer(server):
        with subprocess.Popen([places.aviary_binary(), "admin-passage", server.cfg, "127.0.0.1", str(port)], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, bufsize=0) as passage:
            with contextlib.suppress(BrokenPipeError):
                passage.stdin.write(b"GET /commands/ruok HTTP/1.0\r\n\r\n")
            return passage.stdout.read()
    eventually(lambda: b"ruok" in answer(other), 20, "an answer with the right certificate")
    assert answer(ours) == b""
