"""Several clients: kazoo, the shell of Apache ZooKeeper, and a program that uses its C library."""
import contextlib
import os
import re
import subprocess

from kazoo.client import KazooClient
from kazoo.recipe.lock import Lock

from . import places


def kazoo(addresses, timeout=10.0, **more):
    """Returns a connected kazoo client. `addresses` is a connect string."""
    client = KazooClient(hosts=addresses, timeout=timeout, **more)
    try:
        client.start(timeout=20)
    except BaseException:
        client.stop()
        client.close()
        raise
    return client


def let_go(client):
    """Closes a kazoo client in any state."""
    client.stop()
    client.close()


def zkcli(address, *commands, seconds=40):
    """Runs commands in the shell of Apache ZooKeeper, one a line on its standard input. Returns its stdout and stderr together."""
    environment = dict(os.environ, CLIENT_JVMFLAGS="-Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData",
                       JVMFLAGS="-Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1", ZOO_LOG4J_PROP="WARN,CONSOLE")
    ran = subprocess.run([str(places.ZKCLI), "-server", address], input="\n".join([*commands, "quit"]) + "\n", text=True,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=seconds, env=environment)
    return ran.stdout


def zkcli_once(address, *words, seconds=40):
    """Runs one command, which the shell gets as arguments. Returns (exit status, output)."""
    environment = dict(os.environ, CLIENT_JVMFLAGS="-Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData",
                       ZOO_LOG4J_PROP="WARN,CONSOLE")
    ran = subprocess.run([str(places.ZKCLI), "-server", address, *words], text=True, stdin=subprocess.DEVNULL,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=seconds, env=environment)
    return ran.returncode, ran.stdout


def without_events(output):
    """The stdout of the Apache shell without its greeting and events. Another thread prints the events, before or after any line."""
    return re.sub(r"Connecting to .*\n|\nWATCHER::\n|\nWatchedEvent .*\n", "", output)


def c_client(*arguments, seconds=40):
    """Runs the C program. Returns (exit status, output)."""
    ran = subprocess.run([str(places.CCLIENT), *arguments], text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                         stderr=subprocess.STDOUT, timeout=seconds)
    return ran.returncode, ran.stdout


@contextlib.contextmanager
def c_client_held(*arguments):
    """Starts the C program and yields its process, whose output can be read line by line. The program is killed at the end."""
    process = subprocess.Popen([str(places.CCLIENT), *arguments], text=True, stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    try:
        yield process
    finally:
        process.kill()
        process.wait()
        process.stdin.close()
        process.stdout.close()


def curator(address, path, kind, count, file):
    """Starts a Java program that takes a lock `count` times, and writes +curator and -curator into the file under it."""
    return subprocess.Popen(["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{places.CURATOR}:/usr/share/java/*",
                             "CuratorSections", address, path, kind, str(count), str(file)],
                            text=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


class CuratorLock(Lock):
    """Kazoo's lock with the names of Curator's, so that both exclude each other."""
    _NODE_NAME = "-lock-"
    _EXCLUDE_NAMES = ["-lock-"]  # noqa: RUF012 (kazoo's own form)
    assured_path = property(lambda _self: False, lambda _self, _value: None)
