"""A Debian or Ubuntu with nothing but its essential packages and systemd, on which a test installs Aviary. See also booted.py."""
import fcntl
import os
import platform
import shutil
import subprocess

from harness import places

BASE = places.TOOLS / "debian-12"
# No test downloads this one, because Debian has no keys for its packages.
UBUNTU = places.TOOLS / "ubuntu-22.04"
# The oldest C library that the packages support, from conda-forge.
OLDEST = places.TOOLS / "glibc-2.34"
# The packages of Debian's cron. A test that needs it installs them.
CRON = places.TOOLS / "debian-cron"
# The same for sudo and ssh, with the libraries that they need.
LOGIN = places.TOOLS / "debian-login"
PACKAGES = {CRON: "cron cron-daemon-common",
            LOGIN: "sudo openssh-client openssh-server libwrap0 libnsl2 libtirpc3 libgssapi-krb5-2 libkrb5-3 libk5crypto3 libkrb5support0 libkeyutils1"}
DEBOOTSTRAP = ("debootstrap", "--variant=minbase", "--include=systemd-sysv,dbus")
PATH = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# A new copy of $BASE in the working directory. What changes there is in memory, and gone with the mount namespace. FOLDERS
# has a line for each folder of this machine that can be read there: its path there, and its path here.
COPY = """
set -e
ip link set lo up
mount -t tmpfs tmpfs /mnt
mkdir /mnt/changes /mnt/work /mnt/root
mount -t overlay overlay -o "lowerdir=$BASE,upperdir=/mnt/changes,workdir=/mnt/work" /mnt/root
cd /mnt/root
echo "$FOLDERS" | while read -r there here; do
    mkdir -p ".$there"
    mount --bind -o ro "$here" ".$there"
done
echo 127.0.0.1 localhost >etc/hosts
"""
ENTER = COPY + f"""
mount --rbind /dev dev
mount -t proc proc proc
exec chroot . env -i HOME=/root PATH={PATH} DEBIAN_FRONTEND=noninteractive sh -exc "$SCRIPT"
"""


def prepare():
    """Downloads the packages of Debian 12, once. Of tests that need them at the same time, one does it and the others wait."""
    with open(BASE.with_name("debian-12.lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not BASE.exists():
            download()
        for folder, names in PACKAGES.items():
            if not folder.exists():
                unfinished = folder.with_name(f"{folder.name}-unfinished")
                unfinished.mkdir(exist_ok=True)
                subprocess.run(["apt-get", "download", *names.split()], cwd=unfinished, check=True)
                unfinished.rename(folder)


def download():
    """A download that breaks off is continued."""
    unfinished, packages = BASE.with_name("debian-unfinished"), BASE.with_name("debian-packages")
    packages.mkdir(exist_ok=True)
    words = [*DEBOOTSTRAP, f"--cache-dir={packages}", "bookworm", unfinished]
    for _ in range(3):
        subprocess.run(["rm", "-rf", unfinished], check=True)
        done = subprocess.run(words, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode == 0:
            unfinished.rename(BASE)
            return
    raise AssertionError(f"debootstrap failed three times. Its last lines:\n{done.stdout[-3000:]}")


def oldest_library():
    """Returns a folder with the files of glibc 2.34, and libgcc_s, which glibc itself needs. micromamba downloads them once."""
    folder = OLDEST / f"{platform.machine()}-conda-linux-gnu/sysroot/lib64"
    if not (folder / "libgcc_s.so.1").exists():
        package = "sysroot_linux-64" if platform.machine() == "x86_64" else f"sysroot_linux-{platform.machine()}"
        subprocess.run(["micromamba", "create", "-q", "-y", "-p", OLDEST, "-c", "conda-forge", f"{package}=2.34", "libgcc"], check=True)
        shutil.copy(OLDEST / "lib/libgcc_s.so.1", folder)
    return folder


def environment(folders, base=BASE):
    """The variables that COPY needs. `folders`: path there, path here. `base`: BASE or UBUNTU."""
    return dict(os.environ, BASE=str(base), FOLDERS="\n".join(f"{there} {here}" for there, here in folders.items()))


def run(script, artefacts, base=BASE, folders=None):
    """Runs a shell script as root in a new copy, without systemd and without a network. The folder `artefacts` is
    /artefacts there, and `folders` has others. Returns what the script printed; all its processes have ended then."""
    words = ["unshare", "--mount", "--propagation", "private", "--net", "--pid", "--fork", "--kill-child", "sh", "-c", ENTER]
    done = subprocess.run(words, env=environment({"/artefacts": artefacts, **(folders or {})}, base) | {"SCRIPT": script}, text=True,
                          stdin=subprocess.DEVNULL, capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout
