"""Ensembles of the external runtime: the test starts and restarts the servers, not the launcher."""
import re
import signal
import threading
import time

from kazoo.security import make_digest_acl_credential

from harness.dynamic import DYNAMIC, Dynamic
from harness.waiting import eventually


def spec(folder, lines, roles=None):
    """Writes a spec of these members and returns its path. `lines` is {id: 'host:quorum:election:role;host:client'}."""
    text = "version: 1\nensemble: foreign\nruntime: external\nservers:\n"
    for number, line in lines.items():
        host, quorum, election, role, client = re.match(r"([^:]+):(\d+):(\d+):(\w+);.*?(\d+)$", line).groups()
        text += (f"  - id: {number}\n    host: {host}\n    role: {(roles or {}).get(number, role)}\n"
                 f"    ports: {{client: {client}, quorum: {quorum}, election: {election}}}\n")
    path = folder / "foreign.yaml"
    path.write_text(text)
    return path


def three(tmp_path, started, kinds, shape=Dynamic, **more):
    """Returns three serving servers, led by server 3; the options that allow changes; and an object that knows the addresses."""
    config = {**DYNAMIC, "skipACL": "no", "DigestAuthenticationProvider.superDigest": make_digest_acl_credential("super", "secret"), **more}
    ensemble = shape(tmp_path, started, kinds[:3], config)
    ensemble[1].start()
    ensemble[3].start()
    eventually(lambda: ensemble.mode(3) == "leader", 40, "server 3 leading")
    ensemble[2].start()
    # A majority may serve before the third server does.
    for number in (1, 2, 3):
        ensemble[number].wait_serving()
    credential = tmp_path / "credential"
    credential.write_text("super:secret\n")

    class Addresses:
        @staticmethod
        def addresses():
            return ensemble.addresses()
    return ensemble, ("--credential", credential), Addresses


class Restarter(threading.Thread):
    """Restarts a server when the command asks for it, as an init system does."""

    # The command prints a line between the stop and the start. If the launcher is dead, no process reads that line. The command must
    # not end because of that, or the server would stay stopped.
    COMMAND = ('cd {folder}; echo "$AVIARY_ID $AVIARY_HOST $AVIARY_CLIENT" > "stop.$AVIARY_ID"; '
               'while [ -e "stop.$AVIARY_ID" ]; do sleep 0.05; done; echo stopped; echo stopped >&2; '
               'touch "start.$AVIARY_ID"; while [ -e "start.$AVIARY_ID" ]; do sleep 0.05; done; echo started')

    def __init__(self, folder, ensemble):
        super().__init__(daemon=True)
        self.folder, self.ensemble, self.order, self.asked, self.over = folder / "care", ensemble, [], [], False
        # `stopped`: a stopped server does not start before `go_on`. `started`: it starts, and does nothing before `go_on`.
        self.held = None
        self.folder.mkdir()
        self.command = self.COMMAND.format(folder=self.folder)
        self.start()

    def run(self):
        while not self.over:
            for path in sorted(self.folder.iterdir()):
                word, number = path.name.split(".")
                server = self.ensemble[int(number)]
                if word == "stop":
                    text = path.read_text()
                    if not text.endswith("\n"):
                        continue
                    self.asked.append(text.split())
                    self.order.append(int(number))
                    server.stop()
                    self.stopped(server, *text.split()[3:])
                else:
                    if self.held == "stopped":
                        continue
                    server.start()
                    if self.held == "started":
                        server.tell(signal.SIGSTOP)
                path.unlink()
            time.sleep(0.02)

    def go_on(self):
        self.held = None
        for number in self.order:
            self.ensemble[number].resume()

    def stopped(self, server):
        """Is called between the stop and the start of a server."""

    def end(self):
        self.over = True
        self.join(30)
