"""Tests of the wheel aviary-zk in a new virtual environment: its commands, and its pytest plug-in with the examples of the manual."""
import os
import pathlib
import re
import subprocess
import sys
import sysconfig
import time

import pytest

from harness import places, releases
from harness.waiting import eventually

pytestmark = pytest.mark.ours

FAULTS = """
import json, pathlib, pickle
import pytest
from aviary_zk import AviaryError

def serving(zookeeper):
    return json.loads(zookeeper.run("status", "--json"))["quorum"]["serving"]

def test_faults(zookeeper):
    pathlib.Path("home").write_text(zookeeper.home)
    assert pickle.loads(pickle.dumps(zookeeper)) == zookeeper
    assert zookeeper.run("cli", "ls", "/").strip() == "[zookeeper]", "the servers of an earlier test"
    follower = zookeeper.leader() % 3 + 1
    for fault, repair in ((zookeeper.kill, zookeeper.start), (zookeeper.pause, zookeeper.resume)):
        fault(follower)
        assert serving(zookeeper) == 2
        repair(follower)
        zookeeper.wait()
        assert serving(zookeeper) == 3
    with pytest.raises(AviaryError, match="aviary kill 9"):
        zookeeper.kill(9)
    zookeeper.pause(follower)
"""
KILLED = """
import os, aviary_zk
with aviary_zk.ensemble("-n", "1") as servers:
    print(servers.home, flush=True)
    os.kill(os.getpid(), 9)
"""


class Environment:
    """A virtual environment that has the wheel and nothing else."""

    def __init__(self, folder, wheel):
        self.folder, self.bin = folder, folder / "venv/bin"
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder / "venv"], check=True)
        pip = [sys.executable, "-m", "pip", "--python", self.bin / "python", "--disable-pip-version-check"]
        subprocess.run([*pip, "install", "--quiet", "--no-index", wheel], check=True)

    def run(self, command, *words, **variables):
        variables = {"PATH": f"{self.bin}:/usr/bin:/bin", "HOME": str(self.folder), **variables}
        return subprocess.run([command, *words], cwd=self.folder, env=variables, text=True, stdin=subprocess.DEVNULL, capture_output=True)

    def pytest(self, **files):
        """Runs these test files with the pytest and kazoo of our own environment."""
        for name, text in files.items():
            (self.folder / f"{name}.py").write_text(text)
        done = self.run("python", "-m", "pytest", "-q", *(f"{name}.py" for name in files), PYTHONPATH=sysconfig.get_path("purelib"))
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout


def example():
    return re.search(r"```python\n(from kazoo.*?\(zookeeper\).*?)```", (places.ROOT / "Documentation/Guides/CONNECT.md").read_text(), re.DOTALL)[1]


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    folder = tmp_path_factory.mktemp("wheel")
    return Environment(folder, releases.packer("pack_wheel").pack(releases.stand_in(folder / "files"), "1.2.3", releases.EPOCH, folder))


@pytest.mark.parametrize("command", ["aviary", "aviary-zk"])
def test_the_command_is_the_program(installed, command):
    assert re.fullmatch(r"\d+\.\d+\.\d+\n", installed.run(command, "--version").stdout)
    assert installed.run(command, "no-such-subcommand").returncode == 64


def test_each_test_gets_servers_of_its_own_and_can_make_them_fail(installed):
    assert "2 passed" in installed.pytest(test_manual=example(), test_faults=FAULTS)
    assert not os.path.exists((installed.folder / "home").read_text())


def test_the_servers_end_with_a_killed_python(installed):
    done = installed.run("python", "-c", KILLED)
    assert done.returncode == -9 and done.stdout.startswith("/"), done.stderr
    eventually(lambda: not pathlib.Path(done.stdout.strip()).exists(), 30, "the end of the ensemble")


def test_a_wrong_spec_is_an_error_with_its_reason(installed):
    done = installed.run("python", "-c", "import aviary_zk; aviary_zk.ensemble('missing.yaml').__enter__()")
    assert "AviaryError: 'aviary test' started no servers" in done.stderr and "missing.yaml" in done.stderr.partition("Traceback")[0]


@pytest.mark.budget(300)
def test_the_released_wheel_starts_three_servers(release, tmp_path):
    [wheel] = release.glob("*.whl")
    begun = time.monotonic()
    environment = Environment(tmp_path, wheel)
    try:
        started = environment.run("aviary", "up", "--detach")
        print(f"\n{time.monotonic() - begun:.2f} s from the wheel's file to three serving servers")
        assert started.returncode == 0, started.stderr
        done = environment.run("sh", "-ec", "aviary status; aviary cli create /greeting hello; aviary cli get /greeting")
        assert "3 serving" in done.stdout and "hello" in done.stdout.splitlines(), done.stderr
    finally:
        environment.run("aviary", "down", "--purge")
    assert "2 passed" in environment.pytest(test_manual=example(), test_faults=FAULTS)
