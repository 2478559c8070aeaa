"""Real Curator clients, and the changes of their connections."""
import contextlib
import subprocess

from . import places
from .waiting import eventually


class Latches:
    """Contenders with Curator's LeaderLatch, in one Java process."""

    def __init__(self, file):
        self.file = file
        with open(file, "w") as output:
            self.process = subprocess.Popen(
                ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{places.CURATOR}:/usr/share/java/*", "CuratorLatches"],
                text=True, stdin=subprocess.PIPE, stdout=output, stderr=subprocess.DEVNULL)

    def join(self, name, addresses, path, timeout):
        print(name, addresses, path, timeout, file=self.process.stdin, flush=True)

    def events(self, name):
        return [(line.split()[1], int(line.split()[2])) for line in self.file.read_text().split("\n")[:-1] if line.startswith(name + " ")]

    def times(self, name, event):
        """Waits for an event, and returns all its times in milliseconds."""
        return eventually(lambda: [when for what, when in self.events(name) if what == event], 60, f"{name} {event}")

    def close(self):
        self.process.kill()
        self.process.wait()


def disconnects_of_a_roll(launcher, count):
    """Returns how often each of some new clients was suspended. They know all servers, and have Curator's default timeout."""
    names, addresses = [f"client-{number}" for number in range(count)], launcher.addresses()
    with contextlib.closing(Latches(launcher.folder / "latches.txt")) as latches:
        for name in names:
            latches.join(name, addresses, f"/{latches.process.pid}-{name}", 60000)
        for name in names:
            latches.times(name, "leads")
        launcher.do("roll")
        for name in names:
            latches.times(name, "resigns")
            # Curator calls the listeners of a connection in any order, so "leads" need not be the last event.
            eventually(lambda name=name: len(latches.times(name, "leads")) > len(latches.times(name, "resigns")), 60,
                       f"the leadership after {latches.events(name)}")
        assert "LOST" not in latches.file.read_text()
        return [len(latches.times(name, "SUSPENDED")) for name in names]
