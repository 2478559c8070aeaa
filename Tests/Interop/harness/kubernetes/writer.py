"""Writes 20 znodes a second through a service, with kazoo's own retries and a session timeout of 10 s.

It answers each line of its input with a line of JSON. `pause`: the longest time without an acknowledged write since the last such
line. `end`: how many acknowledged writes there were, how many of them are missing, and whether the session is still the first one.
"""
import json
import logging
import os
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException


class Writer(threading.Thread):
    def __init__(self, hosts: str) -> None:
        super().__init__(daemon=True)
        self.client = KazooClient(hosts, timeout=10, **json.loads(os.environ.get("KAZOO", "{}")))
        self.client.start(120)
        self.session = self.client.client_id[0]
        self.parent = self.client.retry(self.client.create, "/writer-", sequence=True)
        self.acknowledged: list[str] = []
        self.last, self.longest = time.monotonic(), 0.0
        self.ending = threading.Event()

    def run(self) -> None:
        while not self.ending.wait(0.05):
            try:
                self.acknowledged.append(self.client.create(f"{self.parent}/n-", sequence=True))
            except KazooException:
                continue
            now = time.monotonic()
            self.last, self.longest = now, max(self.longest, now - self.last)

    def pause(self) -> float:
        """Waits for one more write, so that a pause that lasts counts too."""
        count, limit = len(self.acknowledged), time.monotonic() + 60
        while len(self.acknowledged) < count + 2 and time.monotonic() < limit:
            time.sleep(0.02)
        longest, self.longest = max(self.longest, time.monotonic() - self.last), 0.0
        return round(longest, 2)

    def end(self) -> dict[str, object]:
        self.ending.set()
        self.join(60)
        self.client.retry(self.client.sync, self.parent)
        found = {f"{self.parent}/{name}" for name in self.client.retry(self.client.get_children, self.parent)}
        return {"writes": len(self.acknowledged), "missing": len(set(self.acknowledged) - found),
                "session": self.client.client_id[0] == self.session}


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    writer = Writer(sys.argv[1])
    writer.start()
    for line in sys.stdin:
        print(json.dumps(writer.end() if line.strip() == "end" else writer.pause()), flush=True)
