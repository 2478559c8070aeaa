"""The files of 'make release', the modules that make them, and the README's job for each installed file."""
import fcntl
import importlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import pytest

from harness import cleanroom, places

PACKERS = places.ROOT / "docker/package"
# Debian's packages of Apache ZooKeeper.
APACHE = places.TOOLS / "debian-zookeeper"
# Any time after 1980.
EPOCH = 1_700_000_000
THREE_SERVERS = """
cd
aviary up --detach
aviary status
aviary cli create /greeting hello
aviary cli -server localhost:2183 get /greeting
aviary scale 5
aviary down
"""
# From here on, `aviary` runs in a root that has the C library in /glibc, what the command %s installs, and not even a shell.
ONLY_GLIBC = """
mkdir /bare
cd /bare
mkdir dev etc proc root tmp usr
cp -rL /glibc lib64
ln -s lib64 lib
cp /etc/hosts etc
mount --rbind /dev dev
mount -t proc proc proc
%s
chroot . /lib64/libc.so.6
aviary() { chroot /bare /usr/bin/aviary "$@"; }
"""


def prepare():
    """Downloads, once, the systems on which tests install a release. Only root can enter them."""
    if os.geteuid() != 0:
        return
    cleanroom.prepare()
    with open(APACHE.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not APACHE.exists():
            unfinished = APACHE.with_suffix(".unfinished")
            unfinished.mkdir(exist_ok=True)
            subprocess.run(["apt-get", "download", "zookeeper", "zookeeperd"], cwd=unfinished, check=True)
            unfinished.rename(APACHE)
        if shutil.which("micromamba"):
            cleanroom.oldest_library()


def packer(name):
    """Imports a module of docker/package."""
    sys.path.insert(0, str(PACKERS))
    try:
        return importlib.import_module(name)
    finally:
        sys.path.remove(str(PACKERS))


def stand_in(folder):
    """Fills a folder like that of the tarball. Its program starts the binary under test, so packing it takes no time."""
    documents = [f"share/doc/aviary/{name}" for name in ("sbom.spdx.json", "Package.resolved", "licences/aviary")]
    for name in ("bin/aviary", "share/aviary/bin/zkServer.sh", "share/man/man1/aviary.1", *documents, *packer("package").COMPLETIONS.values()):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(name)
    (folder / "bin/aviary").write_text(f'#!/bin/sh\nexec "{places.aviary_binary()}" "$@"\n')
    (folder / "bin/aviary").chmod(0o755)
    packer("package").copy_manual(folder / "share/doc/aviary")
    return folder


def has_full_relro(program):
    """Whether the loader finds all functions at the start, and then makes the table of their addresses read-only."""
    rows = [line.split() for line in subprocess.check_output(["objdump", "-p", program], text=True).splitlines() if line.strip()]
    bind_now = 0x8
    return any(row[0] == "RELRO" for row in rows) and any(row[0] == "FLAGS" and int(row[1], 16) & bind_now for row in rows)


def commit_all(repository, folder=places.ROOT):
    """Commits the files of a folder to a repository of the test, also those that have no commit yet. Returns the commit."""
    subprocess.run(["git", "init", "-q", "--bare", "-b", "main", repository], check=True)
    git = ["git", "--git-dir", repository, "--work-tree", ".", "-c", "user.name=test", "-c", "user.email=test@localhost"]
    for words in (["add", "-A"], ["commit", "-q", "--allow-empty", "-m", "all"]):
        subprocess.run([*git, *words], cwd=folder, check=True)
    return subprocess.check_output([*git, "rev-parse", "HEAD"], text=True).strip()


def build_environment():
    """The environment of a user's build: without the variables of the tests, and of the make that runs them."""
    return {key: value for key, value in os.environ.items() if not key.startswith(("AVIARY_", "MAKE"))}


def build_folder():
    """A temporary folder for a build. That takes gigabytes, and /tmp may be in memory."""
    return tempfile.TemporaryDirectory(prefix="build-", dir=places.TOOLS.resolve())


@pytest.fixture(scope="session")
def release():
    """The folder with the files of 'make release'. The binary under test is the one from which they were made."""
    if "AVIARY_RELEASE" not in os.environ:
        pytest.skip("there is no release. Type 'make release', and set AVIARY_RELEASE=.build/dist")
    return pathlib.Path(os.environ["AVIARY_RELEASE"]).absolute()
