"""Debian's own kernel with systemd, cgroups v2 and eight cores, emulated by qemu. It runs our package, and reaches no network."""
import os
import pathlib
import platform
import shlex
import shutil
import socket
import subprocess
import warnings

from conformance import zkwire

from . import cleanroom, places
from .waiting import eventually

KERNEL = places.TOOLS / "debian-kernel"
IS_POSSIBLE = os.geteuid() == 0 and platform.machine() == "x86_64"
PATIENCE = 300
DATA = "/var/lib/zookeeper"
OPTIONS = "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet mitigations=off nowatchdog no_timer_check cryptomgr.notests"
FILES = {
    "etc/hosts": "127.0.0.1 localhost guest\n",
    "etc/hostname": "guest\n",
    "etc/fstab": f"/run/volume {DATA} auto nofail,x-systemd.requires=volume.service\n",
    # Like a cloud's volume, it comes when someone attaches it.
    "etc/systemd/system/volume.service": """[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'until [ -e /run/volume ]; do sleep 0.3; done'
""",
    # The test's shell, on the second serial port.
    "etc/systemd/system/shell.service": """[Service]
ExecStart=sh -ec 'busybox modprobe -a virtio_pci virtio_net xfs; busybox ifconfig eth0 10.0.2.15 up; \\
    exec </dev/ttyS1 >/dev/ttyS1 2>&1; stty raw -echo; echo ready; cat | sh'
[Install]
WantedBy=multi-user.target
""",
}
INSTALL = """
dpkg -i /aviary.deb
sed -i /^clientPortAddress/d /etc/zookeeper/conf/zoo.cfg
echo '4lw.commands.whitelist=*' >>/etc/zookeeper/conf/zoo.cfg
busybox depmod "$(ls /lib/modules)"
systemctl --root=/ enable shell.service
systemctl --root=/ mask getty.target timers.target ldconfig.service systemd-logind.service e2scrub_reap.service
"""


def run(*words: object, **more: object) -> str:
    return subprocess.check_output([str(word) for word in words], text=True, stdin=subprocess.DEVNULL, **more)


def prepare() -> None:
    """Installs qemu, and downloads the system, once. The cloud kernel has NVMe and ext4 built in, so it needs no initrd."""
    if not IS_POSSIBLE:
        return
    run(places.DEBIAN, "install", "qemu-system-x86", "e2fsprogs", "xfsprogs")
    cleanroom.prepare()
    if not KERNEL.exists():
        unfinished = KERNEL.with_suffix(".unfinished")
        unfinished.mkdir(exist_ok=True)
        image = run("apt-cache", "depends", "linux-image-cloud-amd64").split()[2]
        run("apt-get", "download", image, "busybox-static", cwd=unfinished)
        for package in unfinished.glob("*.deb"):
            run("dpkg-deb", "--extract", package, unfinished)
        unfinished.rename(KERNEL)


def make_system(folder: pathlib.Path, package: pathlib.Path) -> None:
    """Writes root.img, with the package installed."""
    prepare()
    root = folder / "root"
    run("cp", "-a", cleanroom.BASE, root)
    run("cp", "-a", KERNEL / "lib/modules", root / "usr/lib")
    shutil.copy(KERNEL / "bin/busybox", root / "usr/bin")
    shutil.copy(package, root / "aviary.deb")
    for name, text in FILES.items():
        (root / name).write_text(text)
    run("chroot", root, "sh", "-ec", INSTALL, env={"PATH": cleanroom.PATH})
    run("mkfs.ext4", "-q", "-d", root, folder / "root.img", "2G")
    shutil.rmtree(root)


class Guest:
    """A machine with a data volume. Each boot begins with a new copy of the system."""

    def __init__(self, system: pathlib.Path, folder: pathlib.Path, file_system: str = "ext4") -> None:
        self.system, self.folder, self.port = system, folder, places.free_port()
        self.process: subprocess.Popen[bytes] | None = None
        run("truncate", "--size=2G", folder / "volume.img")
        run(f"mkfs.{file_system}", "-q", folder / "volume.img")

    def boot(self, megabytes: int = 512) -> None:
        """Returns when the shell answers. The volume is not attached yet."""
        console = self.folder / "console.log"
        self.start(megabytes)
        # qemu 7.2 itself sometimes crashes while a kernel starts on several cores, and a rare boot hangs. Our server has not run by then.
        if not self.is_ready():
            warnings.warn(f"the guest boots a second time; the console of the first:\n{console.read_text(errors='replace')}", stacklevel=2)
            self.cut_power()
            self.start(megabytes)
            assert self.is_ready(), console.read_text(errors="replace")

    def is_ready(self) -> bool:
        try:
            return "ready" in self.shell.readline()
        except TimeoutError:
            return False

    def start(self, megabytes: int) -> None:
        ours, theirs = socket.socketpair()
        with ours, theirs:
            self.process = subprocess.Popen([
                "qemu-system-x86_64", "-accel", "tcg", "-cpu", "Westmere", "-smp", "8", "-m", str(megabytes), "-nodefaults", "-display", "none",
                "-kernel", *KERNEL.glob("boot/vmlinuz-*"), "-append", OPTIONS, "-serial", "file:console.log",
                "-chardev", f"socket,id=shell,fd={theirs.fileno()}", "-serial", "chardev:shell", "-device", "nvme,serial=disks",
                "-drive", f"file={self.system}/root.img,format=raw,if=none,id=root,snapshot=on", "-device", "nvme-ns,drive=root",
                "-drive", "file=volume.img,format=raw,if=none,id=volume,cache=unsafe", "-device", "nvme-ns,drive=volume",
                "-nic", f"user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:{self.port}-:2181"],
                cwd=self.folder, pass_fds=[theirs.fileno()], stdin=subprocess.DEVNULL)
            ours.settimeout(PATIENCE)
            self.shell = ours.makefile("rw", errors="replace")

    def do(self, script: str) -> str:
        print(f'sh -ec {shlex.quote(script)} </dev/null; printf "\\nstatus %s\\n" $?', file=self.shell, flush=True)
        text = ""
        while (line := self.shell.readline()) and not line.startswith("status "):
            text += line
        assert line == "status 0\n", f"{script}\n{text}"
        return text.strip()

    def attach(self, is_new: bool = False) -> zkwire.Session:
        """Attaches the volume, and returns a session when systemd has started the server."""
        if is_new:
            self.do(f"mount /dev/nvme0n2 /mnt; cp -a {DATA}/. /mnt; umount /mnt")
        self.do("ln -s /dev/nvme0n2 /run/volume")
        return self.session()

    def session(self) -> zkwire.Session:
        return eventually(lambda: zkwire.Session("127.0.0.1", self.port, 40_000, io_timeout=120), 120, "the guest's server", every=0.3)

    def require_one_start(self) -> None:
        assert self.do("systemctl show --value -p NRestarts zookeeper") == "0", self.log()

    def log(self) -> str:
        return self.do("journalctl --no-pager --output cat --lines 60 --unit zookeeper")

    def cut_power(self) -> None:
        """The page cache is lost. What the disk has got stays."""
        if self.process:
            self.process.kill()
            self.process.wait()
            self.shell.close()
