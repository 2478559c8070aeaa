"""Locks and elections of AviaryRecipes, Curator and kazoo at the same paths: the clients exclude each other."""
import os
import re
import subprocess
import threading
import time

import pytest

from harness import clients, places
from harness.waiting import eventually


def ours(folder, address, path, kind, count, file):
    """Starts our library, which takes the lock `count` times and writes +aviary and -aviary into the file under it."""
    return subprocess.Popen(
        [folder / "aviaryPackageTests.xctest", "--testing-library", "swift-testing", "--filter", "AviaryRecipesTests.*lock that other libraries"],
        env={**os.environ, "AVIARY_TEST_WORK": f"{address} {path} {kind} {count} {file}"}, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def work_with_kazoo(client, path, count, file):
    lock = clients.CuratorLock(client, path)
    for _ in range(count):
        with lock, file.open("a", buffering=1) as lines:
            token = client.retry(client.exists, f"{path}/{lock.node}").czxid
            lines.write(f"+kazoo:{token}\n")
            time.sleep(0.005)
            lines.write(f"-kazoo:{token}\n")


def order_of_work(file):
    """The clients in the order of their work. No work may begin before the one before it has ended, and the fencing tokens must grow."""
    lines = file.read_text().split()
    for begin, end in zip(lines[::2], lines[1::2]):
        assert begin[0] == "+" and end == "-" + begin[1:], f"two clients worked at the same time: {lines}"
    work = [line[1:].partition(":") for line in lines[::2]]
    tokens = [int(token) for _, _, token in work if token]
    assert all(first < second for first, second in zip(tokens, tokens[1:])), tokens
    return [name for name, _, _ in work]


@pytest.mark.ours
@pytest.mark.parametrize("kind", ["mutex", "write", "latch"])
def test_libraries_exclude_each_other(make_ensemble, kazoo, build, tmp_path, kind):
    """Each library is at another server. Kazoo has a name of Curator only for its mutex."""
    addresses = [server.address for server in make_ensemble(3).start().wait_ready()]
    file = tmp_path / "work"
    file.touch()
    curator = clients.curator(addresses[0], "/shared", kind, 20, file)
    eventually(file.read_text, 60, "the first work of Curator")
    expected = {"curator": 20, "aviary": 10}
    swift = ours(build, addresses[1], "/shared", kind, 10, file)
    if kind == "mutex":
        expected["kazoo"] = 10
        python = threading.Thread(target=work_with_kazoo, args=(kazoo(addresses[2]), "/shared", 10, file))
        python.start()
        python.join(60)
    output, _ = swift.communicate(timeout=60)
    assert swift.returncode == 0 and curator.wait(60) == 0, output
    names = order_of_work(file)
    assert {name: names.count(name) for name in set(names)} == expected, output


@pytest.mark.ours
@pytest.mark.budget(900)
def test_libraries_take_turns_a_thousand_times_while_servers_fail(kazoo, build, tmp_path):
    """A Swift, a Java and a Python process, each with its own library, while servers are killed, paused and parted.

    How many faults there are depends on the speed of the machine.
    """
    launcher = subprocess.Popen([places.aviary_binary(), "test", "--chaos", "23", "--", "sh", "-c", 'echo "$ZOOKEEPER_CONNECT"; cat; exit 3'],
                                text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    address = launcher.stdout.readline().strip()
    file = tmp_path / "work"
    file.touch()
    curator = clients.curator(address, "/shared", "mutex", 333, file)
    swift = ours(build, address, "/shared", "mutex", 334, file)
    python = threading.Thread(target=work_with_kazoo, args=(kazoo(address, timeout=30.0, command_retry={"max_tries": -1}), "/shared", 333, file))
    python.start()
    output, _ = swift.communicate(timeout=800)
    assert swift.returncode == 0 and curator.wait(300) == 0, output
    python.join(300)
    names = order_of_work(file)
    assert {name: names.count(name) for name in set(names)} == {"curator": 333, "aviary": 334, "kazoo": 333}, output
    _, faults = launcher.communicate(timeout=60)
    assert launcher.returncode == 3 and len(re.findall("server . is", faults)) >= 3, faults
