"""Ensembles as the tutorials make them: `clientPort=` in zoo.cfg, and no client address in the list of members."""
import json
import re

import pytest
from kazoo.security import make_digest_acl_credential

from harness import places
from harness.launcher import Launcher
from harness.server import Server
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(200)]

DYNAMIC = {"reconfigEnabled": "true", "standaloneEnabled": "false",
           "DigestAuthenticationProvider.superDigest": make_digest_acl_credential("super", "secret")}


class Classic:
    def __init__(self, folder, started, kind, config):
        self.folder, self.started, self.kind = folder, started, kind
        self.ports = {number: {key: places.free_port() for key in ("client", "quorum", "election")} for number in (1, 2, 3, 4)}
        self.servers = {number: self.start(number, config) for number in (1, 2, 3)}
        for server in self.servers.values():
            server.wait_serving()
        (folder / "credential").write_text("super:secret\n")
        self.credential = ("--credential", folder / "credential")

    def line(self, number):
        return "server.{}=127.0.0.1:{quorum}:{election}".format(number, **self.ports[number])

    def start(self, number, config):
        members = [self.line(each) for each in (1, 2, 3)] + ([self.line(4) + ":observer"] if number == 4 else [])
        self.started.append(Server(self.kind, self.folder / str(number), self.ports[number]["client"], config, identity=number, members=members))
        return self.started[-1].start()

    def spec(self, count, **keys):
        servers = [{"id": number, "host": "127.0.0.1", "ports": self.ports[number]} for number in range(1, count + 1)]
        (self.folder / "orders.yaml").write_text(json.dumps({"runtime": "external", "servers": servers, **keys}))
        return self.folder / "orders.yaml"


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_members_have_client_addresses_all_or_none(tmp_path, started, kazoo, kind):
    ensemble, aviary = Classic(tmp_path, started, kind, DYNAMIC), Launcher(tmp_path)
    client = kazoo(ensemble.servers[1].address)
    client.add_auth("digest", "super:secret")

    def addressed():
        eventually(lambda: client.sync("/"), 30, "a session")
        return [b";" in line for line in re.findall(rb"server\..*", client.get("/zookeeper/config")[0])]
    code, _, err = aviary("leader", "move", "1", ensemble.spec(3), *ensemble.credential)
    assert (code == 0 or "choose their successors" in err) and addressed() == [False] * 3, err
    spec = ensemble.spec(4)
    code, _, err = aviary("plan", spec)
    assert code == 2 and "--credential" in err and "needs clientPort=" in err, err
    code, _, err = aviary("apply", spec)
    assert code == 1 and "--credential" in err and "start server" not in err, err
    ensemble.start(4, DYNAMIC)
    aviary.do("apply", spec, *ensemble.credential)
    assert addressed() == [False] * 4 and "Curator" not in aviary("doctor", spec)[1]
    client.reconfig(f"{ensemble.line(4)};{ensemble.ports[4]['client']}", None, None)
    eventually(lambda: "client-addresses-partial" in aviary("doctor", spec, "--json")[1], 30, "the finding")
    aviary.do("apply", spec, *ensemble.credential)
    assert addressed() == [True] * 4


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_a_plan_names_what_cannot_be_applied(tmp_path, started, kind):
    ensemble, aviary = Classic(tmp_path, started, kind, {"maxClientCnxns": 70}), Launcher(tmp_path)
    assert "already matches" in aviary.do("apply", ensemble.spec(3, config={"maxClientCnxns": 70}))
    for command in ("plan", "apply"):
        code, out, err = aviary(command, ensemble.spec(3, config={"maxClientCnxns": 200, "snapCount": 5}))
        assert code == 0 and "already matches" not in out and "other values for maxClientCnxns. aviary cannot check snapCount" in out + err
        code, out, err = aviary(command, ensemble.spec(4))
        assert code == 1 and "reconfigEnabled=false" in out + err and "start server" not in err


def test_a_leader_without_reconfig_takes_followers_that_have_numbered_the_same_members(tmp_path, started):
    ensemble = Classic(tmp_path, started, "aviary", DYNAMIC)
    for server in ensemble.servers.values():
        server.stop()
    fixed = ensemble.start(3, {})
    ensemble.servers[1].start()
    eventually(lambda: (fixed.mode(), ensemble.servers[1].mode()) == ("leader", "follower"), 60, "a quorum")
    assert "version=0" in fixed.word("conf") and "version=0" not in ensemble.servers[1].word("conf")


def test_the_doctor_names_a_client_from_before_a_wipe(tmp_path, make_server, kazoo):
    server, aviary = make_server().start().wait_serving(), Launcher(tmp_path)
    client = kazoo(server.address)
    for _ in range(200):
        client.set("/", b"")
    assert "client-ahead" not in aviary("doctor", server.address, "--json")[1]
    server.stop()
    for file in server.folder.glob("**/version-2/*"):
        file.unlink()
    server.start()
    eventually(lambda: "client-ahead" in aviary("doctor", server.address, "--json")[1], 60, "the finding", every=0.5)
