"""From Apache ZooKeeper on three hosts to an ensemble of the launcher, and back. Each host has a real systemd and sshd."""
import contextlib
import itertools
import os
import re
import shutil
import subprocess

import pytest

from harness import booted, cleanroom, clients, places, releases
from harness.hosts import Hosts, NoHosts, run
from harness.latches import Latches
from harness.launcher import Launcher
from harness.load import Load
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.machine, pytest.mark.budget(900)]

LOGIN = r"""
cp /given/*.so* /usr/lib || :
dpkg --unpack /login/*.deb; useradd --system sshd; ssh-keygen -A; usermod -p '*' root
install -D -m 600 /given/key.pub /root/.ssh/authorized_keys
printf '[Service]\nRuntimeDirectory=sshd\nKillMode=process\nExecStart=/usr/sbin/sshd -D -f /dev/null -o KexAlgorithms=curve25519-sha256\n' \
    >/etc/systemd/system/login.service
systemctl add-wants multi-user.target login; systemctl start login
"""
OPTIONS = "-Xmx128m -XX:TieredStopAtLevel=1 -Djute.maxbuffer=3000000"
INSTALLATIONS = {
    "debian": rf"""
        dpkg --force-depends -i /apache/zookeeper*.deb; systemctl stop zookeeper
        printf "dataDir=/var/lib/zookeeper\n$SETTINGS" >/etc/zookeeper/conf/zoo.cfg; echo $ID >/etc/zookeeper/conf/myid
        echo 'JAVA_OPTS="{OPTIONS}"' >>/etc/default/zookeeper
        printf '[Unit]\nRequires=zookeeper.service\nAfter=zookeeper.service\n[Service]\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/kafka.service
        systemctl add-wants multi-user.target kafka; systemctl start kafka""",
    "tarball": rf"""
        useradd --system zookeeper; mkdir -p /usr/local/zookeeper; cd /usr/local/zookeeper; mkdir bin conf data
        cp /scripts/zkServer.sh bin; echo $ID >data/myid; printf "dataDir=$PWD/data\n$SETTINGS" >conf/zoo.cfg
        echo "JAVA=java ZOOCFGDIR=$PWD/conf ZOOCFG=$PWD/conf/zoo.cfg ZOO_LOG_DIR=$PWD/logs CLASSPATH='/jars/*' JVMFLAGS='{OPTIONS}'" >bin/zkEnv.sh
        chown -R zookeeper: .; mkdir -p /etc/cron.d; echo "@reboot zookeeper $PWD/bin/zkServer.sh start" >/etc/cron.d/zk
        setpriv --reuid zookeeper --regid zookeeper --init-groups bin/zkServer.sh start || :""",
}
SERVERS = """for each in /proc/[0-9]*; do
    case $(tr '\\0' ' ' <$each/cmdline) in *'/zoo.cfg ') echo "$(stat -c %U $each) $(tr '\\0' '\\n' <$each/cmdline | tail -n 1)" ;; esac
done"""


class Site(contextlib.ExitStack):
    """Booted hosts on one network, and the operator's machine."""

    def __init__(self, folder):
        super().__init__()
        self.network = self.enter_context(contextlib.closing(Hosts(folder, 0)))
        self.folder, self.hosts, self.aviary, self.spec = folder, {}, Launcher(folder), folder / "orders.yaml"
        for library in re.findall(r"=> (\S*(?:swift|yaml)\S*)", run("ldd", places.aviary_binary())):
            shutil.copy(library, folder)
        self.ssh = [f"--ssh-option={each}" for each in ("User=root", f"IdentityFile={self.network.key}", *self.network.login["options"])]
        self.adoption = ("adopt", self.addresses(), "--ensemble", "orders", "--out", self.spec, *self.ssh)

    def boot(self, number):
        folders = {"/given": self.folder, "/login": cleanroom.LOGIN, "/apache": releases.APACHE, "/jars": places.TOOLS / "zookeeper-3.9.5",
                   "/scripts": "/usr/share/zookeeper/bin"}
        host = self.hosts[number] = self.enter_context(booted.Machine(folders, java=True))
        pair = f"{self.network.mark}v{number}"
        run("ip", "link", "add", pair, "up", "master", f"{self.network.mark}b", "type", "veth", "peer", "name", "eth0", "netns", host.init)
        self.callback(run, "ip", "link", "del", pair)
        run("nsenter", "--target", host.init, "--net", "sh", "-ec", f"ip addr add {self.network.address(number)}/24 dev eth0; ip link set eth0 up")
        host(LOGIN)
        return host

    def install(self, kind):
        for number in (1, 2, 3):
            members = "".join(f"server.{each}={'0.0.0.0' if each == number and kind == 'tarball' else self.network.address(each)}:2888:3888\\n"
                              for each in (1, 2, 3))
            self.boot(number)(f"ID={number} SETTINGS='tickTime=2000\\ninitLimit=10\\nsyncLimit=5\\nclientPort=2181\\n{members}'\n{INSTALLATIONS[kind]}")
        eventually(lambda: self.aviary("wait", self.addresses())[0] == 0, 120, "Apache's ensemble")

    def addresses(self):
        return ",".join(f"{self.network.address(number)}:2181" for number in (1, 2, 3))

    def do(self, *words, code=0):
        found, out, err = self.aviary(*words, seconds=400)
        print(f"$ aviary {words[0]}\n{err}{out}")
        assert found == code
        return err + out

    def running(self):
        """The user and the zoo.cfg of each server."""
        return [self.hosts[number](SERVERS).strip() for number in (1, 2, 3)]


@pytest.fixture
def site(tmp_path):
    if os.geteuid() != 0:
        pytest.skip("only root can boot hosts")
    cleanroom.prepare()
    releases.prepare()
    try:
        with Site(tmp_path) as made:
            yield made
            made.aviary("down", "--purge")
    except (booted.NoSystemd, NoHosts) as error:
        pytest.skip(str(error))


@contextlib.contextmanager
def applications(site):
    """Curator and two writers keep their sessions, and no acknowledged write is lost."""
    with contextlib.closing(Latches(site.folder / "latches.txt")) as curator:
        curator.join("shop", site.addresses(), "/latch", 60000)
        curator.times("shop", "leads")
        load = Load(site.addresses(), 2, pause=0.05)

        def owners():
            client = load.writers[0].client
            return [client.exists(f"/latch/{name}").ephemeralOwner for name in client.get_children("/latch")]
        before = owners()
        try:
            yield load
            eventually(lambda: owners() == before, 60, "Curator's session")
            assert "LOST" not in curator.file.read_text()
            load.end(site)
        finally:
            for writer in load.writers:
                writer.over = True
                clients.let_go(writer.client)


ADOPTED = [f"zookeeper /var/lib/aviary/orders/{number}/zoo.cfg" for number in (1, 2, 3)]


def test_three_commands_lead_to_a_backup_a_supervisor_and_five_servers(site):
    site.install("debian")
    site.boot(4)
    site.boot(5)
    assert "First type: aviary takeover" in site.do(*site.adoption, code=1)
    with applications(site) as load:
        site.do("takeover", site.addresses(), "--services", *site.ssh)
        load.go_on("takeover", site)
        site.do(*site.adoption)
        load.go_on("adopt", site)
        assert site.running() == ADOPTED and "no changes" in site.do("plan", site.spec)
        print(site.spec.read_text())
        with site.spec.open("a") as spec:
            spec.writelines(f"  - {{id: {number}, host: {site.network.address(number)}}}\n" for number in (4, 5))
            spec.write(f"backup: {site.folder}/backup\n")
        site.do("apply", site.spec)
        load.go_on("apply", site)
        load.writers[0].client.create("/large", bytes(2_000_000))
        eventually(lambda: re.search(r"5 serving.*trial restore passed.*supervisor runs", site.aviary("status")[1], re.DOTALL), 120, "the backup")
        site.hosts[1].reboot(cleanly=False)
        site.do("wait")
        assert site.running() == ADOPTED
        site.hosts[1].until("systemctl is-active kafka")
    site.spec.write_text(site.spec.read_text() + "tls: auto\n")
    site.do("apply", site.spec, "--drop-plain-clients")
    assert "large" in site.do("cli", "ls", "/")
    assert "server 4 has joined" in site.do("adopt", "--back", code=1)
    site.do("doctor")


def interrupt(site, *words):
    """Kills the command while it moves its second server."""
    with site.aviary.begin(*words) as process:
        assert len(list(itertools.islice((line for line in process.stderr if "] restart server" in line), 2))) == 2
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(0.2)
        process.kill()


@pytest.mark.parametrize("kind", INSTALLATIONS)
def test_an_adoption_can_be_killed_and_leads_back_to_apache(site, kind):
    site.install(kind)
    starts = "cat /etc/cron.d/zk; ls -R /etc/systemd/system; systemctl show --property MainPID kafka"
    first, files = site.hosts[1](starts, check=False), site.running()
    takeover = ("takeover", site.addresses(), "--services", *site.ssh)
    with applications(site):
        site.do(*takeover)
        if kind == "debian":
            site.hosts[1]("systemctl reload zookeeper")
            site.hosts[1].until("journalctl --unit zookeeper | grep Reloaded")
        taken = site.hosts[1](starts, check=False)
        site.do(*site.adoption, "--plan", code=2)
        assert not site.spec.exists() and site.running() == files
        interrupt(site, *site.adoption)
        assert "aviary adopt" in site.do("up", site.spec, "--detach", code=1)
        site.do("adopt", "--ensemble", "orders", "--back")
        assert site.running() == files
        interrupt(site, *site.adoption)
        site.do(*site.adoption)
        assert "nothing to change" in site.do(*site.adoption)
        assert site.running() == ADOPTED and "adopt --back" in site.do(*takeover, "--back", code=1)
        assert site.hosts[1]("grep -sv '^#' /etc/cron.d/zk || :") == ""
        site.spec.write_text(site.spec.read_text() + "supervise: true\n")
        site.do("apply", site.spec)
        site.do("roll")
        interrupt(site, "adopt", "--back")
        site.do("adopt", "--ensemble", "orders", "--back")
        assert "nothing to change" in site.do("adopt", "--ensemble", "orders", "--back")
        assert site.running() == files and site.hosts[1](starts, check=False) == taken
        site.do(*takeover, "--back")
        assert site.running() == files and site.hosts[1](starts, check=False) == first
