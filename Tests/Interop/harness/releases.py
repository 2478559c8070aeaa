"""The files of 'make release', the modules that make them, and the README's job for each installed file."""
import importlib
import os
import pathlib
import subprocess
import sys

import pytest

from harness import places

PACKERS = places.ROOT / "docker/package"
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
    for name in ("bin/aviary", "share/man/man1/aviary.1", *documents, *packer("package").COMPLETIONS.values()):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(name)
    (folder / "bin/aviary").write_text(f'#!/bin/sh\nexec "{places.aviary_binary()}" "$@"\n')
    (folder / "bin/aviary").chmod(0o755)
    return folder


@pytest.fixture(scope="session")
def release():
    """The folder with the files of 'make release': that in AVIARY_RELEASE, or a new one."""
    if "AVIARY_RELEASE" not in os.environ:
        subprocess.run(["make", "release"], cwd=places.ROOT, check=True)
    return pathlib.Path(os.environ.get("AVIARY_RELEASE", places.ROOT / ".build/dist")).absolute()
