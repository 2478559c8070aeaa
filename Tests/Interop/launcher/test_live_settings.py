"""Settings that change without a restart."""
import json
import signal
import subprocess
import time

import pytest
from conformance import zkwire
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl

from harness import places
from harness.busy import BusyClients
from harness.launcher import Launcher
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


class Site(Launcher):
    """An ensemble with a JAAS file."""

    def __init__(self, folder):
        super().__init__(folder)
        self.keys, self.logins = {"ensemble": "live", "servers": 3}, folder / "jaas.conf"
        self.users("ann")

    def users(self, *names):
        """Replaces the file, as editors do."""
        self.logins.unlink(missing_ok=True)
        options = " ".join(f'user_{name}="secret"' for name in names)
        self.logins.write_text(f"Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required {options}; }};")

    def spec(self, **config):
        config |= {"aviary.leaderTimeoutMs": 3000, "java.security.auth.login.config": str(self.logins),
                   "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}
        (self.folder / "live.yaml").write_text(json.dumps(self.keys | {"config": config}))
        return self.folder / "live.yaml"

    def pids(self):
        return [row["pid"] for row in self.ready()["servers"]]

    def shows(self, line):
        parts = [address.rpartition(":") for address in self.addresses().split(",")]
        return all(line + "\n" in zkwire.four_letter_word(host, int(port), "conf", 20) for host, _, port in parts)


@pytest.fixture
def site(tmp_path):
    made = Site(tmp_path)
    yield made
    made("down", "--purge")


def login(name):
    return {"sasl_options": {"mechanism": "DIGEST-MD5", "username": name, "password": "secret"}}


def change_unnoticed(site, kazoo):
    site.do("up", site.spec(), "--detach")
    pids, addresses = site.pids(), site.addresses().split(",")
    with BusyClients(addresses, each=1) as busy:
        spec = site.spec(maxClientCnxns=77, snapCount=5000)
        assert "No server restarts." in site.do("plan", spec, code=2)
        print(site.do("apply", spec))
        site.users("ann", "bob")
        assert site.do("plan", spec, code=2).count(": JAAS users") == 3
        print(site.do("apply", spec))
        assert not busy.take_dropped()
    assert site.pids() == pids and site.shows("maxClientCnxns=77") and "no changes" in site.do("plan", spec)
    for address in addresses:
        bob = kazoo(address, **login("bob"))
        assert bob.get(bob.create("/bob", b"1", [make_acl("sasl", "bob", all=True)], sequence=True))[0] == b"1"
    # The servers write zoo.cfg again at each move.
    site.do("leader", "move", site.leader() % 3 + 1)
    assert not {"zoo-cfg-edited", "restart-pending"} & {each["code"] for each in json.loads(site("doctor", "--json")[1])}


def test_processes(site, kazoo):
    change_unnoticed(site, kazoo)


def test_hosts(machines, launcher, site, kazoo):
    site.keys |= {"runtime": "ssh", "ssh": machines.login, "servers": [{"id": number, "host": machines.address(number)} for number in (1, 2, 3)]}
    change_unnoticed(site, kazoo)


@pytest.mark.machine
def test_containers(module_engine, site, kazoo):
    site.keys |= {"runtime": "docker", "docker": {"image": module_engine.image}, "ports": places.free_port()}
    change_unnoticed(site, kazoo)
    # The containers still see the first file, which has only Ann.
    site.users("bob")
    site.do("apply", site.spec())
    reloads = site.do("logs", 1).count("Reloaded the settings")
    [container] = subprocess.check_output(["docker", "ps", "--quiet", "--filter", "name=live.*-1$"], text=True).split()
    subprocess.run(["docker", "kill", "--signal", "USR1", container], check=True)
    eventually(lambda: site.do("logs", 1).count("Reloaded the settings") > reloads, 30, "the reload")
    assert "no changes" in site.do("plan")
    assert kazoo(site.addresses().split(",")[0], **login("bob")).exists("/")


def test_a_bad_value_changes_nothing(site):
    site.do("up", site.spec(), "--detach")
    pids = site.pids()
    site.do("apply", site.spec(maxClientCnxns=77, maxSessionTimeout=10), code=65)
    site.logins.write_text("Server {")
    site.do("apply", site.spec(maxClientCnxns=77), code=65)
    site.users("ann")
    assert site.shows("maxClientCnxns=60") and site.pids() == pids and "no changes" in site.do("plan")


def test_lost_rights_end_at_once(site, kazoo):
    site.users("ann", "bob", "eve")
    site.do("up", site.spec(superUser="bob"), "--detach")
    ann, bob, eve = (kazoo(site.addresses(), **login(name)) for name in ("ann", "bob", "eve"))
    ann.create("/ann", b"", [make_acl("sasl", "ann", all=True)])
    bob.set("/ann", b"1")
    states = []
    ann.add_listener(states.append)
    site.users("ann", "bob")
    site.do("apply", site.spec())
    eventually(lambda: eve.client_state in ("AUTH_FAILED", "CLOSED"), 30, "the refusal of the removed user")
    with pytest.raises(NoAuthError):
        bob.retry(bob.set, "/ann", b"2")
    assert ann.get("/ann")[0] == b"1" and not states


def test_a_signal_lets_a_server_read_its_file(server, kazoo):
    def reload(outcome, config):
        count = server.log.count(outcome)
        server.config |= config
        server.write_files()
        server.tell(signal.SIGUSR1)
        eventually(lambda: server.log.count(outcome) > count, 30, outcome)
    client = kazoo(server.address)
    reload("The settings stay as they are", {"maxSessionTimeout": 9000, "snapCount": "many"})
    assert server.session().timeout_ms == 30000
    reload("Reloaded the settings", {"snapCount": 4, "audit.enable": "true", "autopurge.purgeInterval": "1s", "tickTime": 3000,
                                     "4lw.commands.whitelist": "conf"})
    assert server.session().timeout_ms == 9000 and "tickTime=2000" in server.word("conf") and server.word("ruok") != "imok"
    eventually(lambda: client.set("/", b"x") and not (server.data / "version-2/snapshot.0").exists(), 60, "snapshots and a purge")
    assert "operation=setData" in server.log
    assert "wait for a restart: tickTime from 2000 to 3000\n" in server.log
    reload("The settings stay as they are", {"tickTime": "2s"})
    server.cfg.with_name("java.env").write_text("JVMFLAGS='-Dzookeeper.globalOutstandingLimit=77 -Dzookeeper.skipACL=yes'\n")
    reload("globalOutstandingLimit from its default to 77", {"tickTime": 2000, "maxClientCnxs": 9})
    assert "skipACL from its default to yes" in server.log and "did you mean maxclientcnxns" in server.log.lower()
    reload("Reloaded the settings", {"maxClientCnxns": 1})
    with pytest.raises(zkwire.Disconnected):
        server.session()
    assert client.exists("/")


def test_a_reload_waits_for_logins_that_it_cannot_read(site, kazoo):
    site.do("up", site.spec(), "--detach")
    folder = site.folder / "home/live/1"
    logins, request = folder / "reload.jaas", folder / "reload.request"
    (folder / "next").mkdir()
    logins.symlink_to("next")
    (folder / "wanted").write_text((folder / "zoo.cfg").read_text())
    (folder / "wanted").rename(request)
    # The server looks for a request five times a second. One that is gone would mean success.
    time.sleep(1)
    assert request.exists()
    site.users("bob")
    site.logins.rename(logins)
    eventually(lambda: not request.exists(), 30, "the reload")
    assert kazoo(site.addresses().split(",")[0], **login("bob")).exists("/")
