"""Hosts, a spec and a launcher for tests of the ssh runtime."""
import os
import shutil
import subprocess

import pytest

from harness import hosts as namespaces, places


@pytest.fixture(scope="module")
def machines(tmp_path_factory):
    try:
        made = namespaces.Hosts(tmp_path_factory.mktemp("hosts"), 4)
    except namespaces.NoHosts as error:
        os.write(2, f"\nssh: SKIPPED, {error}\n".encode())
        pytest.skip(str(error))
    yield made
    made.close()


@pytest.fixture
def launcher(machines, tmp_path):
    """launcher(words…): runs a verb and returns its output. All servers end after the test."""
    def launch(*words, code=0, seconds=120):
        ran = subprocess.run([places.aviary_binary(), *map(str, words), "--dir", str(tmp_path / "home")], text=True,
                             capture_output=True, timeout=seconds)
        assert ran.returncode == code, f"aviary {' '.join(map(str, words))}: {ran.returncode}\n{ran.stdout}{ran.stderr}"
        return ran.stdout if code == 0 else ran.stderr
    yield launch
    subprocess.run([places.aviary_binary(), "down", "--purge", "--dir", str(tmp_path / "home")], capture_output=True, timeout=60)
    for number in machines.all:
        for pid in machines.processes_of(number):
            subprocess.run(["kill", "-9", pid])
        # `down --purge` leaves these files if a host of the spec does not exist.
        shutil.rmtree(machines.state(number) / "orders", ignore_errors=True)
        shutil.rmtree(machines.state(number) / ".purged", ignore_errors=True)


def write_spec(machines, path, numbers, config="tickTime: 500", name="orders"):
    hosts = numbers if isinstance(numbers, dict) else {number: number for number in numbers}
    servers = "".join(f"  - {{id: {number}, host: {machines.address(host)}}}\n" for number, host in hosts.items())
    path.write_text(
        f"ensemble: {name}\nruntime: ssh\nconfig: {{{config}}}\n"
        f"ssh: {{user: root, identity: {machines.key}, options: [StrictHostKeyChecking=no, UserKnownHostsFile=/dev/null, "
        f"LogLevel=ERROR]}}\nservers:\n{servers}")
    return path
