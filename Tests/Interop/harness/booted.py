"""A Debian machine that systemd has booted, for tests of services:

    cleanroom.prepare()                                          # once: downloads Debian, a minute
    with booted.Machine({"/artefacts": folder}) as machine:      # a second; `folder` can be read there as /artefacts
        machine("dpkg -i /artefacts/aviary_*.deb")               # a shell script as root; returns what it prints
        machine.until("systemctl is-active zookeeper")           # repeats it until its exit status is 0
        machine.reboot()

It has memory instead of a disk, and a network of its own without other machines. With `java=True` it also has the Java and
the Java libraries of this machine, so that Apache ZooKeeper runs there, as a service of Debian's packages too:
`apt-get download zookeeper zookeeperd` into the folder, and `dpkg --force-depends -i /artefacts/zookeeper*.deb`.
`base=cleanroom.UBUNTU` makes it an Ubuntu.

Only root can start one.
"""
import os
import pathlib
import signal
import subprocess
import tempfile

from harness import cleanroom
from harness.waiting import eventually

JAVA = {str(path): path for path in (pathlib.Path("/usr/lib/jvm"), pathlib.Path("/usr/share/java"), *pathlib.Path("/etc").glob("java-*"))}
# Everything of the machine ends with this `cat`, and that with the test.
POWER = cleanroom.COPY + """
echo on
exec cat
"""
# `0` is the process that writes. The root of a cgroup namespace is the group in which its first process is.
START = """
echo 0 >"$GROUP/cgroup.procs"
exec unshare --mount --cgroup --pid --ipc --uts --fork --kill-child sh -ec "$BOOT"
"""
# systemd finds what container engines also give it. It may not change the settings of this machine's kernel.
BOOT = """
cd /mnt/root
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs sysfs sys
mount -o remount,bind,ro sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
for name in null zero full random urandom tty; do
    touch dev/$name
    mount --bind /dev/$name dev/$name
done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666,mode=620,gid=5 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
for number in 0:stdin 1:stdout 2:stderr; do ln -s /proc/self/fd/${number%:*} dev/${number#*:}; done
pivot_root . mnt
exec chroot . sh -c 'umount -l /mnt && exec env -i container=test /sbin/init'
"""


class NoSystemd(Exception):
    """The reason why this machine cannot run another systemd."""


def hierarchy():
    """The folder with all cgroups of version 2."""
    for line in pathlib.Path("/proc/mounts").read_text().splitlines():
        _, place, kind, *_ = line.split()
        if kind == "cgroup2":
            return pathlib.Path(place)
    raise NoSystemd("this machine has no cgroups of version 2")


def child(pid):
    """The only child of a process."""
    return int(subprocess.run(["pgrep", "--parent", str(pid)], text=True, capture_output=True).stdout)


class Machine:
    """A context manager; see the top of this file. `folders`: path there, path here."""

    def __init__(self, folders=None, java=False, base=cleanroom.BASE):
        if os.geteuid() != 0:
            raise NoSystemd("only root can start systemd")
        self.java = java
        self.environment = cleanroom.environment({**(folders or {}), **(JAVA if java else {})}, base)
        self.group = hierarchy() / f"aviary-test-{os.getpid()}-{id(self)}"
        self.log = tempfile.TemporaryFile("w+")

    def __enter__(self):
        words = ["unshare", "--mount", "--propagation", "private", "--net", "--pid", "--fork", "--kill-child", "sh", "-c", POWER]
        self.power = subprocess.Popen(words, env=self.environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      stderr=self.log)
        if self.power.stdout.readline() != "on\n":
            self.power.wait(10)
            raise NoSystemd(f"this machine cannot make a copy of Debian: {self.written()}")
        try:
            self.boot()
            if self.java:
                self("ln -s $(ls -d /usr/lib/jvm/java-*/bin/java | head -n 1) /usr/bin/java")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.power.stdin.close()
        self.power.wait(20)
        self.remove_groups()

    def boot(self):
        """Starts systemd, and waits until it has started everything."""
        self.group.mkdir()
        enter = ["nsenter", "--target", str(child(self.power.pid)), "--mount", "--net", "--pid", "sh", "-ec", START]
        self.outside = subprocess.Popen(enter, env={**self.environment, "GROUP": str(self.group), "BOOT": BOOT},
                                        stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log)

        def started():
            assert self.outside.poll() is None, "systemd has ended"
            self.init = child(child(self.outside.pid))
            return self("systemctl is-system-running || true").strip() in ("running", "degraded")
        try:
            eventually(started, 60, "the end of the boot", every=0.1)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.written()}") from None

    def reboot(self, cleanly=True):
        """Starts the machine again, with all its files: after a shutdown, or as after a loss of power."""
        if cleanly:
            self("systemctl poweroff", check=False)
        else:
            os.kill(self.init, signal.SIGKILL)
        self.outside.wait(60)
        self.remove_groups()
        self.boot()

    def __call__(self, script, check=True, seconds=180):
        """Runs a shell script as root, and returns what it printed. With `check`, each of its commands must succeed."""
        enter = ["nsenter", "--target", str(self.init), "--mount", "--cgroup", "--pid", "--ipc", "--uts", "--net"]
        variables = ["env", "-i", "HOME=/root", f"PATH={cleanroom.PATH}", "DEBIAN_FRONTEND=noninteractive"]
        done = subprocess.run([*enter, *variables, "sh", "-ec" if check else "-c", script], text=True, stdin=subprocess.DEVNULL,
                              capture_output=True, timeout=seconds)
        assert not check or done.returncode == 0, f"{script}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout if check else done.stdout + done.stderr

    def until(self, script, seconds=30):
        """Repeats a script until it succeeds, and returns what it printed then.

        An attempt can hang without end, so each has only a third of the time.
        """
        return eventually(lambda: (self(script, seconds=seconds / 3), ), seconds, script, every=0.1)[0]

    def written(self):
        """What was written outside of the machine's own log."""
        self.log.seek(0)
        return self.log.read()

    def remove_groups(self):
        def removed():
            for folder, _, _ in os.walk(self.group, topdown=False):
                os.rmdir(folder)
            return not self.group.exists()
        eventually(removed, 20, "the end of all processes of the machine")
