"""Simulated hosts: network namespaces on one bridge. Each has its own address, a real sshd and its own /var/lib/aviary."""
import itertools
import os
import pathlib
import subprocess

from . import places
from .waiting import eventually

SSHD = places.DAEMONS / "usr/sbin/sshd"
SERIALS = itertools.cycle(range(100))


class NoHosts(Exception):
    """The reason why this machine cannot simulate hosts."""


def run(*words, check=True, **options):
    ran = subprocess.run([str(word) for word in words], text=True, capture_output=True, timeout=30, **options)
    assert not check or ran.returncode == 0, f"{' '.join(map(str, words))}: {ran.stdout}{ran.stderr}"
    return ran.stdout.strip()


class Hosts:
    """Simulated hosts with the numbers 1 to `count`. Host N has the address 10.77.K.N, and this machine has 10.77.K.254."""

    def __init__(self, folder, count):
        self.folder = pathlib.Path(folder)
        if os.geteuid() != 0:
            raise NoHosts("only root can make network namespaces")
        if not SSHD.exists():
            raise NoHosts("there is no sshd: Tests/Interop/setup.sh unpacks it")
        # sshd needs a user of its own, which only the hosts get.
        users = pathlib.Path("/etc/passwd").read_text()
        (self.folder / "passwd").write_text(users if "\nsshd:" in users else users + "sshd:x:65533:65534::/run/sshd:/usr/sbin/nologin\n")
        # A test can make hosts of its own while those of its module exist.
        serial = next(SERIALS)
        self.mark = f"av{os.getpid() % 100000}x{serial}"
        self.network = f"10.77.{(os.getpid() + serial) % 250}"
        self.key = self.folder / "key"
        self.all = {}
        self.processes = {}
        self.moved = {}
        try:
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key)
            run("ip", "link", "add", f"{self.mark}b", "type", "bridge")
            run("ip", "addr", "add", f"{self.network}.254/24", "dev", f"{self.mark}b")
            run("ip", "link", "set", f"{self.mark}b", "up")
            # A container engine that has run on this machine may block the packets between the ports of a bridge.
            run("iptables", "-I", "FORWARD", "-i", f"{self.mark}b", "-j", "ACCEPT", check=False)
        except AssertionError as error:
            self.close()
            raise NoHosts(str(error)) from None
        for number in range(1, count + 1):
            self.add(number)

    def address(self, number):
        return f"{self.network}.{self.moved.get(number, number)}"

    def readdress(self, number, last):
        """Switches a host off, and gives its address another last number."""
        self.crash(number)
        self.inside(number, "ip", "address", "flush", "dev", "eth0")
        self.moved[number] = last
        self.inside(number, "ip", "address", "add", f"{self.address(number)}/24", "dev", "eth0")
        self.configure(number, {})

    @property
    def login(self):
        """The key `ssh` of a spec."""
        return {"user": "root", "identity": str(self.key), "options": ["StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "LogLevel=ERROR"]}

    def add(self, number):
        name, pair, address = f"{self.mark}n{number}", f"{self.mark}v{number}", self.address(number)
        self.all[number] = name
        run("ip", "netns", "add", name)
        run("ip", "link", "add", pair, "type", "veth", "peer", "name", "eth0", "netns", name)
        run("ip", "link", "set", pair, "master", f"{self.mark}b", "up")
        run("ip", "-n", name, "addr", "add", f"{address}/24", "dev", "eth0")
        run("ip", "-n", name, "link", "set", "eth0", "up")
        run("ip", "-n", name, "link", "set", "lo", "up")
        run("ip", "-n", name, "route", "add", "default", "via", f"{self.network}.254")
        home = self.folder / f"host{number}"
        home.mkdir()
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home / "hostkey")
        pathlib.Path("/run/sshd").mkdir(exist_ok=True)
        (home / "authorized_keys").write_text((self.folder / "key.pub").read_text())
        (home / "login").mkdir()
        self.configure(number, {})
        self.start(number)

    def configure(self, number, variables):
        """Writes the settings of the host's sshd. `variables` are added to the environment of each login."""
        home = self.folder / f"host{number}"
        # With the home of this machine's root, each login would run its ~/.bashrc, which can take any time and do anything.
        environment = " ".join(f"{key}={value}" for key, value in {"HOME": home / "login", **variables}.items())
        (home / "sshd_config").write_text(
            f"ListenAddress {self.address(number)}:22\nHostKey {home}/hostkey\nAuthorizedKeysFile {home}/authorized_keys\nUsePAM no\n"
            f"PidFile {home}/sshd.pid\nStrictModes no\nPermitRootLogin yes\nPasswordAuthentication no\nUseDNS no\n"
            f"PermitUserRC no\nSetEnv {environment}\n"
            # The default key exchange takes 0.2 s of processor time for each login.
            "KexAlgorithms curve25519-sha256\n")

    def restart_with(self, number, *commands):
        """Kills all processes of the host, runs `commands` there, and starts its sshd again."""
        self.crash(number)
        self.start(number, *commands)

    def start(self, number, *commands):
        """Runs `commands` on the host, and then starts its sshd."""
        home = self.folder / f"host{number}"
        # Each host has its own mount namespace, and so its own /var/lib/aviary.
        (home / "state").mkdir(exist_ok=True)
        pathlib.Path("/var/lib/aviary").mkdir(exist_ok=True)
        mounts = f"mount --bind {home}/state /var/lib/aviary", f"mount --bind {self.folder}/passwd /etc/passwd"
        script = "".join(f"{command} && " for command in (*mounts, *commands))
        script += f"exec '{SSHD}' -D -e -f {home}/sshd_config"
        log = open(home / "sshd.log", "a")
        self.processes[number] = subprocess.Popen(
            ["ip", "netns", "exec", self.all[number], "unshare", "-m", "sh", "-c", script], stdout=log, stderr=log)
        eventually(lambda: run("ip", "netns", "exec", self.all[number], "ss", "-ltn", "sport = :22").count("LISTEN"), 25, "sshd")

    def boot(self, number):
        """Starts a crashed host with its server, as a systemd unit would."""
        [server] = [f"/var/lib/aviary/{each.parent.relative_to(self.state(number))}" for each in self.state(number).glob("*/*/zoo.cfg")]
        program = f"/var/lib/aviary/bin/{next(self.state(number).glob('bin/aviary-*')).name}"
        self.start(number, f"rm {server}/server.pid", f"AVIARY_PID_FILE={server}/server.pid setsid -f {program} server {server}/zoo.cfg",
                   f"until [ -s {server}/server.pid ]; do sleep 0.1; done")

    def set_environment(self, number, variables):
        """Sets the environment of everything that ssh starts on the host from now on."""
        self.configure(number, variables)
        self.restart_with(number)

    def state(self, number):
        """Returns the folder on this machine that the host sees as /var/lib/aviary."""
        return self.folder / f"host{number}" / "state"

    def inside(self, number, *words, check=True):
        return run("ip", "netns", "exec", self.all[number], *words, check=check)

    def processes_of(self, number):
        """Returns the process ids of the servers on a host."""
        pids = run("ip", "netns", "pids", self.all[number], check=False).split()
        return [pid for pid in pids if "host-service" not in self.command(pid) and " server " in self.command(pid)]

    @staticmethod
    def command(pid):
        try:
            return " ".join(pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")) + " "
        except OSError:
            return ""

    def cut(self, number):
        """Cuts the host off from all others."""
        run("ip", "link", "set", f"{self.mark}v{number}", "down")

    def mend(self, number):
        run("ip", "link", "set", f"{self.mark}v{number}", "up")

    def crash(self, number):
        """Kills all processes of the host at once."""
        for pid in run("ip", "netns", "pids", self.all[number], check=False).split():
            run("kill", "-9", pid, check=False)
        if self.processes.get(number):
            self.processes[number].wait(10)

    def close(self):
        for number, name in self.all.items():
            self.crash(number)
            run("ip", "netns", "del", name, check=False)
            run("ip", "link", "del", f"{self.mark}v{number}", check=False)
        run("iptables", "-D", "FORWARD", "-i", f"{self.mark}b", "-j", "ACCEPT", check=False)
        run("ip", "link", "del", f"{self.mark}b", check=False)
