"""Valgrind finds no access to freed or foreign memory. Safe Swift can have one too, if the optimizer is wrong."""
import shutil
import subprocess
import sys

import pytest

from harness import clients, places
from harness.waiting import eventually

pytestmark = pytest.mark.ours
CONFORMANCE = places.INTEROP / "conformance"
# Valgrind's own sigsuspend writes to the mask. That of libdispatch is constant, so valgrind would crash.
PAUSE = "int pause(void); int sigsuspend(const void *mask) { return pause(); }"


class Valgrind:
    """Runs the binary under test in valgrind, and collects the errors of all runs."""

    def __init__(self, program, folder):
        self.folder = folder
        # Swift copies the padding of values, so undefined bytes are no errors.
        options = ["--quiet", "--undef-value-errors=no", "--fair-sched=yes", f"--log-file={folder}/%p.valgrind"]
        self.words = ["env", f"LD_PRELOAD={program.with_name('pause.so')}", "valgrind", *options, program]

    def run(self, *words):
        return subprocess.run([*self.words, *map(str, words)], text=True, stdin=subprocess.DEVNULL, capture_output=True)

    def take(self, server):
        """Lets the server run in valgrind from its next start on."""
        server.program = self.words
        return server

    def errors(self):
        reports = list(self.folder.glob("*.valgrind"))
        assert reports, "valgrind has not run"
        # Its remarks about system calls begin with dashes.
        return "\n".join(line for each in reports for line in each.read_text().splitlines() if line.startswith("=="))[:6000]


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    """The binary under test without its line numbers, which older versions of valgrind cannot read."""
    if not shutil.which("valgrind"):
        pytest.skip("this system has no valgrind")
    copy = tmp_path_factory.mktemp("valgrind") / "aviary"
    subprocess.run(["objcopy", "--strip-debug", places.aviary_binary(), copy], check=True)
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", copy.with_name("pause.so")], input=PAUSE, text=True, check=True)
    yield copy
    copy.unlink()


@pytest.fixture
def valgrind(program, tmp_path):
    return Valgrind(program, tmp_path)


def write(server, parent, count):
    client = clients.kazoo(server.address, timeout=40.0)
    client.create(parent)
    for number in range(count):
        client.create(f"{parent}/{number}", b"x" * (100 + number))
    clients.let_go(client)


def children(server, parent):
    client = clients.kazoo(server.address, timeout=40.0)
    try:
        client.sync(parent)
        return len(client.get_children(parent))
    finally:
        clients.let_go(client)


def test_the_search_for_records_behind_damage(make_server, valgrind):
    server = make_server().start().wait_serving()
    write(server, "/a", 50)
    server.kill()
    [log] = (server.data / "version-2").glob("log.*")
    content = bytearray(log.read_bytes())
    content[content.index(b"/a/20") + 50] ^= 1
    log.write_bytes(content)
    done = valgrind.run("log", "--data", log)
    assert "create /a/19 " in done.stdout and f"{log} at offset" in done.stderr, done.stderr
    assert valgrind.errors() == ""


@pytest.mark.budget(600)
def test_all_kinds_of_requests_and_a_start_after_a_crash(make_server, valgrind):
    server = valgrind.take(make_server(snapCount=200)).start().wait_serving(120, session=False)
    words = [sys.executable, CONFORMANCE / "zkdiff.py", "--replay", CONFORMANCE / "golden/full-101.jsonl.gz", "--b", server.address]
    done = subprocess.run(words, text=True, capture_output=True)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    write(server, "/before-the-crash", 20)
    server.kill()
    assert children(server.start().wait_serving(120), "/before-the-crash") == 20
    assert server.stop(seconds=60)
    for verb in ("log", "snapshot"):
        assert valgrind.run(verb, "--data", server.data).returncode == 0
    assert valgrind.errors() == ""


@pytest.mark.budget(600)
def test_an_ensemble_that_elects_and_catches_up(make_ensemble, valgrind):
    ensemble = make_ensemble(3, config={"snapCount": 40, "aviary.leaderTimeoutMs": 10000})
    for server in ensemble:
        valgrind.take(server)
    ensemble.start().wait_ready(180)
    old = ensemble.leader()
    write(old, "/first", 30)
    old.kill()
    eventually(lambda: any(each.mode() == "leader" for each in ensemble.running), 120, "a new leader")
    write(ensemble.leader(), "/second", 60)
    assert children(old.start().wait_serving(120), "/second") == 60
    old.kill()
    shutil.rmtree(old.data / "version-2")
    assert children(old.start().wait_serving(120), "/first") == 30
    ensemble.stop()
    assert valgrind.errors() == ""
