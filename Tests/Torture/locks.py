"""A process with holders of locks, and with witnesses that see the locks go. `overlaps` judges what it has written.

A holder trusts its ephemeral znode as the client libraries do: until it loses its connection, or has heard nothing for two thirds of its
timeout. The record counts this time from the request and not from the answer, so a busy machine cannot make a trust seem longer.
The process ends with the first line of its standard input.
"""
import contextlib
import itertools
import json
import os
import pathlib
import random
import select
import sys
import threading
import time

from client import LOST, create, w

FOLDER = "/l"
NO_SESSION = (0, b"\0" * 16)
NODE_EXISTS = -110
# Shorter than syncLimit, so that a session can expire while its server still has a role.
TIMEOUTS = (1000, 2000)


class Locks:
    def __init__(self, plan):
        self.servers = dict(enumerate(plan["servers"], 1))
        self.file = os.open(plan["file"], os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        # The locks that no witness has missed yet, each with a zxid at which it existed.
        self.held = {}

    def record(self, **entry):
        os.write(self.file, json.dumps(entry).encode() + b"\n")

    def hold(self, home, timeout):
        """Holds one lock after the other, mostly at the same server."""
        source = random.Random(f"{home} {timeout}")
        for count in itertools.count():
            name, identity, zxid = f"{home}-{timeout}-{count}", NO_SESSION, 0
            while True:
                time.sleep(0.05)
                number = home if source.random() < 0.8 else source.choice(list(self.servers))
                with contextlib.suppress(*LOST):
                    asked = time.monotonic()
                    session = w.Session(*self.servers[number], timeout_ms=timeout, session=identity, last_zxid=zxid, io_timeout=timeout / 1500)
                    with session.sock:
                        if session.id == 0:
                            break
                        identity = (session.id, session.passwd)
                        if not zxid:
                            reply = session.call(*create(f"{FOLDER}/{name}", "", 1))
                            if reply.err not in (0, NODE_EXISTS):
                                continue
                            self.held[name] = zxid = reply.zxid
                        self.trust(session, name, number, asked, timeout / source.choice((3000, 10000)))

    def trust(self, session, name, number, asked, interval):
        """Pings until the connection is lost, and records the end of the trust."""
        try:
            while not select.select([session.sock], [], [], interval)[0]:
                sent = time.monotonic()
                session.call(w.PING, xid=w.XID_PING)
                asked = sent
        finally:
            self.record(lock=name, server=number, trusted=min(time.monotonic(), asked + session.timeout_ms / 1500))

    def witness(self, number):
        """Records when a server first shows that a lock is free."""
        while True:
            time.sleep(0.1)
            with contextlib.suppress(*LOST):
                session = w.Session(*self.servers[number], timeout_ms=4000, io_timeout=2)
                with session.sock:
                    # The zxid of a reply can be later than its data, so that of the reply before counts.
                    seen = 0
                    while not (reply := session.call(w.GET_CHILDREN, w.Out().string(FOLDER).bool(False).bytes())).err:
                        names = w.In(reply.body).strings()
                        for name, zxid in self.held.copy().items():
                            if zxid <= seen and name not in names and self.held.pop(name, None):
                                self.record(lock=name, server=number, free=time.monotonic())
                        seen = reply.zxid
                        time.sleep(0.03)


def overlaps(path, kinds):
    """Returns the number of locks that became free, and a complaint for each that its holder still trusted.

    Apache ZooKeeper's servers promise nothing here. Its leader confirms sessions without a majority, which matters with more than three servers.
    """
    records = [json.loads(line) for line in pathlib.Path(path).read_text().splitlines()]
    free = {each["lock"]: each["free"] for each in records if "free" in each}
    if "apache" in kinds and len(kinds) > 3:
        return 0, []
    return len(free), [
        f"two holders: the client of server {each['server']} trusted lock {each['lock']} for {each['trusted'] - free[each['lock']]:.2f} s after it was free"
        for each in records if each.get("trusted", 0) > free.get(each["lock"], float("inf")) and kinds[each["server"] - 1] == "aviary"]


def main():
    locks = Locks(json.loads(sys.argv[1]))
    threads = [threading.Thread(target=locks.witness, args=(number,), daemon=True) for number in locks.servers]
    threads += [threading.Thread(target=locks.hold, args=each, daemon=True) for each in itertools.product(locks.servers, TIMEOUTS)]
    for each in threads:
        each.start()
    sys.stdin.readline()
    return 0 if all(each.is_alive() for each in threads) else 1


if __name__ == "__main__":
    sys.exit(main())
