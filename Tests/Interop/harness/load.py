"""Clients that write while an ensemble changes, and the checks that no write and no majority is lost."""
import threading
import time

from conformance import zkwire

from harness import clients
from harness.waiting import eventually


class Writer(threading.Thread):
    """Creates znodes one after the other until `over` is set, and records which of them were acknowledged."""

    def __init__(self, name, addresses, pause=0.0, **options):
        super().__init__(name=name, daemon=True)
        self.client = clients.kazoo(addresses, timeout=20.0, **options)
        self.session = self.client.client_id[0]
        self.states, self.pause = [], pause
        self.client.add_listener(self.states.append)
        self.root = f"/{name}"
        self.client.ensure_path(self.root)
        self.client.create(f"{self.root}-lives", b"", ephemeral=True)
        self.acknowledged, self.failed, self.gap, self.over = [], 0, 0.0, False

    def run(self):
        number, last = 0, time.monotonic()
        while not self.over:
            number += 1
            time.sleep(self.pause)
            path = f"{self.root}/{number:07}"
            try:
                self.client.create(path, str(number).encode())
            except Exception:
                # The server may or may not have created the znode, so the test does not expect it later.
                self.failed += 1
                continue
            now = time.monotonic()
            self.gap, last = max(self.gap, now - last), now
            self.acknowledged.append(path.rsplit("/", 1)[1])

    def phase(self):
        """The longest time between two acknowledged writes since the last call."""
        gap, self.gap = self.gap, 0.0
        return gap


class Load:
    """Several writers, and the check that no acknowledged write is lost."""

    def __init__(self, addresses, count=3, pause=0.0, **options):
        self.options = options
        self.writers = [Writer(f"writer{number}", addresses, pause, **options) for number in range(count)]
        self.gaps = []
        for writer in self.writers:
            writer.start()

    def go_on(self, what, aviary):
        """Records the longest gap during the change `what`, and gives the clients the present addresses of the servers."""
        before = [len(writer.acknowledged) for writer in self.writers]
        eventually(lambda: all(len(w.acknowledged) > b for w, b in zip(self.writers, before)), 30, f"a write after {what}")
        self.gaps.append((what, max(writer.phase() for writer in self.writers)))
        for writer in self.writers:
            writer.client.set_hosts(aviary.addresses())

    def shown(self, reader):
        """What a server shows after a `sync`: for each writer, the names of its znodes, and the Stat of its ephemeral."""
        reader.sync("/")
        return [(set(reader.get_children(writer.root)), reader.exists(f"{writer.root}-lives")) for writer in self.writers]

    def end(self, aviary):
        """Stops the writers. Every server must have every acknowledged write, and every client must still have its first session."""
        for writer in self.writers:
            writer.over = True
        for writer in self.writers:
            writer.join(30)
        try:
            for address in aviary.addresses().split(","):
                reader = clients.kazoo(address, **self.options)
                # On a busy machine an election may end the connection. The first complete answer counts.
                shown = eventually(lambda: self.shown(reader), 30, f"the znodes on {address}")
                for writer, (names, lives) in zip(self.writers, shown):
                    missing = set(writer.acknowledged) - names
                    assert not missing, f"{len(missing)} acknowledged writes are not on {address}"
                    assert lives.ephemeralOwner == writer.session
                clients.let_go(reader)
            for writer in self.writers:
                assert writer.client.client_id[0] == writer.session and "LOST" not in writer.states
        finally:
            for writer in self.writers:
                clients.let_go(writer.client)
        total = sum(len(writer.acknowledged) for writer in self.writers)
        print(f"\n{total} writes acknowledged, {sum(w.failed for w in self.writers)} failed; longest gaps:")
        for what, gap in self.gaps:
            print(f"  {what:32} {gap * 1000:6.0f} ms")
        return dict(self.gaps)


class Majority(threading.Thread):
    """Checks all the time that a majority of the committed configuration is up to date, the leader included."""

    def __init__(self, ports, patience=0.2):
        """`patience`: how many seconds a leader may lack followers. Apache ZooKeeper reports a leader before it has followers. On a busy
        machine, followers can leave a leader that is late, and are back at once. A server that was stopped needs longer.
        """
        super().__init__(daemon=True)
        self.ports, self.patience, self.since, self.longest = ports, patience, None, 0.0
        self.over, self.looks, self.missed, self.least = False, 0, [], {}
        self.start()

    @staticmethod
    def ask(port, word):
        try:
            return zkwire.four_letter_word("127.0.0.1", port, word, 0.5)
        except OSError:
            return ""

    def run(self):
        while not self.over:
            for port in self.ports():
                before = self.ask(port, "conf")
                figures = dict(line.split("\t", 1) for line in self.ask(port, "mntr").splitlines() if "\t" in line)
                if figures.get("zk_server_state") != "leader":
                    continue
                # Skip this answer if the configuration changed while `mntr` was read.
                members = [line for line in before.splitlines() if line.startswith(("server.", "version="))]
                if members != [line for line in self.ask(port, "conf").splitlines() if line.startswith(("server.", "version="))]:
                    continue
                voters = sum(":participant" in line for line in members)
                synced = 1 + int(float(figures["zk_synced_followers"]))
                self.looks += 1
                self.least[voters] = min(synced, self.least.get(voters, synced))
                if synced >= voters // 2 + 1:
                    self.since = None
                    continue
                self.since = self.since or time.monotonic()
                short = time.monotonic() - self.since
                self.longest = max(self.longest, short)
                if short >= self.patience:
                    self.missed.append(f"{synced} of {voters} in step for {short:.1f} s, says {port}: {members}")
            time.sleep(0.05)

    def end(self):
        self.over = True
        self.join(10)
        print(f"\n{self.looks} looks at the leader; fewest participants in step, by how many vote: {dict(sorted(self.least.items()))}; "
              f"too few for {self.longest:.2f} s")
        assert self.looks > 20 and not self.missed, self.missed


def end(writing):
    for writer in writing.writers:
        writer.over = True
        clients.let_go(writer.client)
