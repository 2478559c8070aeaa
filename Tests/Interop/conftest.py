"""Fixtures that always stop their servers after a test, and a time limit for every test."""
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import zlib

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).parents[1]))
sys.path.insert(0, str(pathlib.Path(__file__).parent))
sys.path.insert(0, str(pathlib.Path(__file__).parent / "conformance"))

# A background program of a shell ignores Ctrl-C, and so do all processes that it starts. The tests need servers that obey it.
if signal.getsignal(signal.SIGINT) == signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

# Pytest explains a failed `assert` only in modules that it rewrites.
pytest.register_assert_rewrite("harness")

from harness import clients, logs, places, selection  # noqa: E402
from harness.backups import backup  # noqa: E402, F401  (each F401 marks fixtures)
from harness.budget import budget  # noqa: E402
from harness.cluster import cluster, module_cluster, pytest_sessionfinish  # noqa: E402, F401
from harness.ensemble import Ensemble  # noqa: E402
from harness.image import module_engine  # noqa: E402, F401
from harness.realm import realm  # noqa: E402, F401
from harness.releases import release  # noqa: E402, F401
from harness.server import Server  # noqa: E402
from harness.services import machine  # noqa: E402, F401
from harness.ssh import launcher, machines  # noqa: E402, F401
from harness.swift_build import build  # noqa: E402, F401

pytest_plugins = ["harness.skips"]

# Tests and servers share few processors. A leader that waits for one must not lose its followers, and with them the test's sessions.
Server.OURS = {"aviary.leaderTimeoutMs": 3000}
CORES = os.environ.get("AVIARY_CORES")


def pytest_addoption(parser):
    parser.addoption("--keep", action="store_true", help="leave the files of the servers where they are")
    parser.addoption("--under-test", default="aviary", choices=("aviary", "apache"),
                     help="what stands where Aviary's servers stand; `apache` proves the tests themselves")
    parser.addoption("--seeds", default="7", metavar="FIRST-LAST", help="random programs to compare, in test_conformance_live.py")
    parser.addoption("--lives", default="1-1", metavar="FIRST-LAST", help="seeds for each runtime, in test_operator_life.py")
    parser.addoption("--part", default="all", choices=selection.PARTS, help="quick is first and rest; all is quick and long")
    parser.addoption("--stage", choices=selection.STAGES, help="only the tests of this stage of Tests/run.py")
    parser.addoption("--operations", type=int, default=1000, help="how many requests each of them has")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    selection.choose(config, items)
    if config.getoption("--under-test") == "aviary":
        if config.getoption("--part") != "builds":
            places.aviary_binary()  # without a binary, fail once here and not in every test
        return
    for item in items:
        if item.get_closest_marker("ours"):
            item.add_marker(pytest.mark.skip(reason="about Aviary alone"))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item):
    """Limits the time of every test with its fixtures. So a test that hangs fails, and the report names it."""
    marker = item.get_closest_marker("budget")
    with budget(marker.args[0] if marker else 90):
        yield


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    outcome = yield
    setattr(item, f"report_{outcome.get_result().when}", outcome.get_result())


@pytest.fixture(scope="session")
def under_test(request):
    """The kind of the server under test."""
    return request.config.getoption("--under-test")


def cores_for(name):
    """Returns the cores that servers count: four for half of all names, because most users have I/O threads."""
    return CORES or ("4" if zlib.crc32(name.encode()) % 2 else "2")


@pytest.fixture(scope="module", autouse=True)
def cores_of_shared_servers(request):
    os.environ["AVIARY_CORES"] = cores_for(request.path.name)


@pytest.fixture(autouse=True)
def cores_of_servers(request):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("AVIARY_CORES", cores_for(request.node.name))
        yield


@pytest.fixture
def started(request):
    """A list of servers and ensembles that are killed after the test. If the test fails, the end of each server log is printed."""
    things = []
    yield things
    for each in things:
        each.kill()
    logs.show_after_failure(request, things)


@pytest.fixture(scope="module")
def shared(request, tmp_path_factory):
    """shared(kinds, leader) returns a running ensemble for all tests of a module. These tests must leave its servers running."""
    things = []

    def make(kinds, leader):
        things.append(Ensemble(tmp_path_factory.mktemp("shared"), kinds))
        return things[-1].start_led_by(leader)
    yield make
    for each in things:
        each.kill()
        if not request.config.getoption("--keep"):
            shutil.rmtree(each.folder, ignore_errors=True)


@pytest.fixture
def make_server(tmp_path, started, under_test):
    """make_server(kind=…, **config) returns a standalone server that is not started yet."""
    def make(kind=None, folder="server", properties=(), **config):
        server = Server(kind or under_test, tmp_path / folder, places.free_port(), config, properties=properties)
        started.append(server)
        return server
    return make


@pytest.fixture
def server(make_server):
    """A running standalone server."""
    return make_server().start().wait_serving()


@pytest.fixture
def make_ensemble(tmp_path, started, under_test):
    """make_ensemble(kinds or a number, **more) returns an ensemble that is not started yet."""
    def make(kinds=3, **more):
        kinds = [under_test] * kinds if isinstance(kinds, int) else kinds
        ensemble = Ensemble(tmp_path, kinds, **more)
        started.append(ensemble)
        return ensemble
    return make


@pytest.fixture
def ensemble(make_ensemble):
    """A running ensemble of three servers."""
    return make_ensemble(3).start().wait_ready()


@pytest.fixture
def aviary(tmp_path, request):
    """aviary(words…) runs the launcher and returns (exit status, stdout, stderr). Its ensembles are stopped after the test."""
    environment = dict(os.environ, AVIARY_HOME=str(tmp_path / "home"))

    def run(*words, seconds=60):
        ran = subprocess.run([places.aviary_binary(), *words], env=environment, text=True, capture_output=True,
                             stdin=subprocess.DEVNULL, timeout=seconds)
        return ran.returncode, ran.stdout, ran.stderr
    run.environment = environment
    yield run
    home = tmp_path / "home"
    if getattr(getattr(request.node, "report_call", None), "failed", False):
        for log in sorted(home.glob("*/*/server.log")):
            print(f"--- {log}", *log.read_text(errors="replace").splitlines()[-25:], sep="\n")
    for name in sorted(each.name for each in home.iterdir() if each.is_dir()) if home.exists() else []:
        run("down", "--purge", "--no-undo", "--ensemble", name)


@pytest.fixture
def kazoo():
    """kazoo(addresses) returns a connected client, which is closed after the test."""
    made = []

    def make(addresses, **more):
        made.append(clients.kazoo(addresses, **more))
        return made[-1]
    yield make
    for each in made:
        clients.let_go(each)


@pytest.fixture(autouse=True)
def tidy_tmp(request, tmp_path):
    """Deletes the data of each test after it, because every transaction log takes 64 MiB."""
    yield
    if request.config.getoption("--keep"):
        return
    for each in tmp_path.iterdir():
        shutil.rmtree(each, ignore_errors=True) if each.is_dir() else each.unlink()
