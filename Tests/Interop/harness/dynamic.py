"""Ensembles with dynamic reconfiguration, and requests that read and change their members."""
import kazoo.exceptions as errors

from harness import places
from harness.server import Server
from harness.waiting import eventually

DYNAMIC = {"reconfigEnabled": "true", "standaloneEnabled": "false", "skipACL": "yes", "clientPort": None}


class Dynamic:
    """An ensemble whose servers can join and leave."""

    def __init__(self, folder, started, kinds, config):
        self.folder, self.started, self.config = folder, started, config
        self.lines = {}
        self.servers = {}
        for number in range(1, len(kinds) + 1):
            self.lines[number] = self.line()
        for number, kind in enumerate(kinds, 1):
            self.make(number, kind, self.lines.values())

    def line(self, role="participant"):
        quorum, election, client = (places.free_port() for _ in range(3))
        return f"127.0.0.1:{quorum}:{election}:{role};127.0.0.1:{client}"

    def make(self, number, kind, lines):
        members = [f"server.{n}={line}" for n, line in self.lines.items()]
        client = int(self.lines[number].rsplit(":", 1)[1])
        server = Server(kind, self.folder / str(number), client, self.config, identity=number, members=members)
        self.servers[number] = server
        self.started.append(server)
        return server

    def join(self, number, kind):
        """Starts a server that is not a member yet. In its own configuration it is an observer."""
        line = self.line()
        self.lines[number] = line.replace(":participant;", ":observer;")
        server = self.make(number, kind, self.lines.values())
        self.lines[number] = line
        server.start().wait_serving()
        return server

    def __getitem__(self, number):
        return self.servers[number]

    def mode(self, number):
        return self.servers[number].mode()

    def leader(self):
        leading = [n for n, server in self.servers.items() if server.alive and server.mode() == "leader"]
        assert len(leading) < 2, f"two leaders: {leading}"
        return leading[0] if leading else None

    def addresses(self, *numbers):
        return ",".join(self.servers[n].address for n in numbers or self.servers)


def text(client):
    # The client's server may have just left the ensemble, so the client retries.
    return client.retry(client.get, "/zookeeper/config")[0].decode()


def change(client, joining=None, leaving=None, seconds=40):
    """Tries the change until enough of the new voters are synchronized. Gives the server's answer."""
    def attempt():
        try:
            return client.reconfig(joining=joining, leaving=leaving, new_members=None)
        except errors.NewConfigNoQuorumError:
            return None
    return eventually(attempt, seconds, f"reconfig joining={joining} leaving={leaving}")


def roles(client):
    """{id: role} from the current configuration of this client's server."""
    lines = [line for line in text(client).splitlines() if line.startswith("server.")]
    return {int(line[7:line.index("=")]): line.split(";")[0].rsplit(":", 1)[1] for line in lines}
