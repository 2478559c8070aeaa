"""Runs the tests that kazoo ships in its package, unchanged. They start, stop and secure three servers by themselves.

kazoo_suite/kazoo_adapter.py replaces the Java servers that kazoo would start with the server under test.
"""
import os
import re
import subprocess
import sys

import pytest

from harness import places, server as servers

FOLDER = places.INTEROP / "kazoo_suite"
# At least so many tests must pass. `make reference PYTEST='-k kazoos_own'` shows how many pass with Apache ZooKeeper 3.9.5.
PASSES = 483
# All but three tests with a race. test_lock waits to see a free lock, and hangs if the next contender is faster. test_invalid_sasl_auth
# gets another exception if the server refuses the login before kazoo's start() has woken up. test_connection_dropped fails if
# its write is answered before it drops the connection.
SOUND = "(not KazooLockTests or test_lock_ or read_lock or write_lock or rw_lock) and not test_invalid_sasl_auth and not test_connection_dropped"


def command(kind, folder):
    """Returns the command that starts a server in the foreground. {cfg} stands for the path of its zoo.cfg."""
    if kind == "aviary":
        return f"{places.aviary_binary()} server {{cfg}}"
    jar = f"{places.TOOLS}/zookeeper-3.9.5/*"
    script = folder / "apache"
    script.write_text(f"#!/bin/sh\nexec java {' '.join(servers.JVM)} -Dzookeeper.admin.enableServer=false $SERVER_JVMFLAGS "
                      f"-cp '{jar}' org.apache.zookeeper.server.quorum.QuorumPeerMain \"$1\"\n")
    script.chmod(0o755)
    return f"{script} {{cfg}}"


def run(kind, folder, *tests, before=(), **more):
    """Runs tests of kazoo. Returns the number of passed tests and the names of the failed ones.

    `before` is a command that runs them, and `more` are variables in place of the command that starts a server.
    """
    environment = dict(os.environ, PYTHONPATH=str(FOLDER), ZK_ADAPTER_PORTS=str(places.free_port()),
                       **(more or {"ZK_SERVER_CMD": command(kind, folder)}))
    # If CI is set, kazoo also tests the settings of its own CI machines.
    environment.pop("CI", None)
    ran = subprocess.run([*before, sys.executable, "-m", "pytest", "-p", "kazoo_adapter", "-p", "no:cacheprovider", "-W", "ignore", "-q",
                          "-rfE", "--tb=short", "-k", SOUND, *(tests or ("--pyargs", "kazoo.tests"))],
                         cwd=folder, env=environment, text=True, capture_output=True)
    print(ran.stdout[-6000:], ran.stderr[-2000:])
    counted = re.search(r"passed (\d+) failed (\d+) skipped (\d+)\s*$", ran.stdout)
    assert counted, ran.stdout[-3000:] + ran.stderr[-3000:]
    failed = re.findall(r"^(?:FAILED|ERROR) (\S+)", ran.stdout, re.MULTILINE)
    assert len(set(failed)) == int(counted[2])
    return int(counted[1]), sorted(set(failed))


@pytest.mark.budget(240)
def test_some_of_kazoos_own_tests_pass(tmp_path, under_test):
    names = ("counter", "election", "party", "queue")
    passed, failed = run(under_test, tmp_path, "--pyargs", *(f"kazoo.tests.test_{name}" for name in names))
    assert failed == [] and passed > 20


@pytest.mark.ours
@pytest.mark.budget(240)
def test_kazoos_locks_and_elections_pass_inside_aviary_test(tmp_path):
    """Kazoo's tests use the servers of `aviary test`, as those of an application would."""
    launcher = [places.aviary_binary(), "test", "--", "sh", "-c", 'ZK_ENDPOINTS=$ZOOKEEPER_CONNECT exec "$@"', "sh"]
    passed, failed = run("aviary", tmp_path, "--pyargs", "kazoo.tests.test_lock", "kazoo.tests.test_election", before=launcher, ZK_SERVER_CMD="")
    assert failed == [] and passed > 20


@pytest.mark.budget(1500)
def test_all_of_kazoos_own_tests_pass(tmp_path, under_test):
    passed, failed = run(under_test, tmp_path)
    assert failed == []
    assert passed >= PASSES
