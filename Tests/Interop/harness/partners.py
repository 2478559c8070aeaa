"""Clients with the recipes of several libraries, which perform the same tasks: a task is a line such as `put /queue simple x`."""
import concurrent.futures
import os
import subprocess
import threading

from kazoo.exceptions import LockTimeout

from . import places
from .waiting import eventually

PATIENCE = 60


class Program:
    """A process that reads tasks from its standard input, and prints each result after `= `."""

    def __init__(self, *command, **environment):
        self.process = subprocess.Popen(command, env={**os.environ, **environment}, text=True, bufsize=1, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def tell(self, *task):
        print(*task, file=self.process.stdin)

    def answer(self):
        said = []
        for line in self.process.stdout:
            if line.startswith("= "):
                return line[2:].strip()
            said.append(line)
        raise EOFError("".join(said))

    def ask(self, *task):
        self.tell(*task)
        return self.answer()

    def end(self):
        self.process.kill()
        self.process.communicate()


def aviary(build, address):
    return Program(build / "aviaryPackageTests.xctest", "--testing-library", "swift-testing", "--filter", "AviaryRecipesTests.*partner of other libraries",
                   AVIARY_TEST_EXCHANGES=address)


def curator(address):
    return Program("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{places.CURATOR}:/usr/share/java/*", "CuratorExchanges", address)


class Kazoo:
    """Performs the tasks with kazoo, one after the other in a thread."""

    def __init__(self, client):
        self.client, self.held, self.parties, self.guests = client, {}, {}, {}
        self.thread, self.result = concurrent.futures.ThreadPoolExecutor(1), None

    def tell(self, task, *words):
        # Kazoo's recipes read without a sync, and the partner may have written at another server.
        self.client.sync("/")
        self.result = self.thread.submit(getattr(self, task), *words)

    def answer(self):
        result = self.result.result(PATIENCE)
        return {True: "yes", None: "yes", False: "no"}.get(result, result)

    def ask(self, *task):
        self.tell(*task)
        return self.answer()

    def take(self, path, kind, seconds=PATIENCE):
        if kind == "kazoo-election":
            return self.lead(path, seconds)
        lock = (self.client.ReadLock if kind == "kazoo-read" else self.client.WriteLock)(path)
        try:
            lock.acquire(timeout=seconds)
        except LockTimeout:
            return False
        self.held[path] = lock.release
        return True

    def lead(self, path, seconds):
        election, begin, end = self.client.Election(path), threading.Event(), threading.Event()

        def lead():
            begin.set()
            end.wait(PATIENCE)
        office = threading.Thread(target=election.run, args=(lead,))
        office.start()

        def leave():
            end.set()
            office.join(PATIENCE)
        self.held[path] = leave
        if not begin.wait(seconds):
            election.cancel()
            self.free(path)
            return False
        return True

    def free(self, path):
        self.held.pop(path)()

    def add(self, path, kind, amount):
        counter = self.client.Counter(path, support_curator=kind == "shared")
        counter += int(amount)
        return str(counter.value)

    def put(self, path, _, item):
        self.client.Queue(path).put(item.encode())

    def get(self, path, _):
        return self.client.Queue(path).get().decode()

    def replace(self, path, value):
        self.client.ensure_path(path)
        self.client.set(path, value.encode())

    def join(self, path, name, _):
        self.parties[path] = self.client.Party(path, name)
        self.parties[path].join()

    def leave(self, path):
        self.parties.pop(path).leave()

    def members(self, path, names, _):
        return eventually(lambda: ",".join(sorted(self.client.Party(path))) == names, PATIENCE, f"the members {names}")

    def close(self, path):
        self.client.Barrier(path).create()

    def open(self, path):
        return self.client.Barrier(path).remove()

    def peek(self, path):
        return self.client.Barrier(path).wait(0.1)

    def enter(self, path, count):
        self.guests[path] = self.client.DoubleBarrier(path, int(count))
        self.guests[path].enter()

    def exit(self, path):
        self.guests.pop(path).leave()


# Two tasks of every partner that differ only in their patience.
setattr(Kazoo, "try", lambda self, path, kind: self.take(path, kind, 0.1))
setattr(Kazoo, "pass", lambda self, path: self.client.Barrier(path).wait(PATIENCE))
