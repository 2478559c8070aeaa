#!/usr/bin/env python3
"""Makes all files of a release from those of 'make package': release.py PACKAGE_DIRECTORY DIRECTORY

'make release' calls it. All files hold the program of the tarball. Each name has its system and its processor, so the files of several
machines fit into one folder. `release.py --checksums DIRECTORY` then writes SHA256SUMS for all of them.
"""
from __future__ import annotations

import hashlib
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile

import pack_image
import pack_rpm
import pack_wheel
import package

CHART = package.ROOT / "helm/aviary"
SUMS = "SHA256SUMS"


def check_versions(version: str, tags: list[str], chart: str) -> None:
    """Refuses a release whose tag or chart has another version than its program."""
    for tag in tags:
        if re.match(r"v\d", tag) and tag != f"v{version}":
            raise package.Unfit(f"this commit has the tag {tag}, but the program has version {version}. Change one of them")
    for key in ("version", "appVersion"):
        if f"{key}: {version}" not in chart.splitlines():
            raise package.Unfit(f"the program has version {version}. Write '{key}: {version}' into helm/aviary/Chart.yaml")


def pack_chart(version: str, epoch: int, directory: pathlib.Path) -> pathlib.Path:
    """Writes the archive that 'helm package' would make."""
    with tempfile.TemporaryDirectory() as scratch:
        copy = shutil.copytree(CHART, pathlib.Path(scratch, CHART.name))
        for each in [copy, *copy.rglob("*")]:
            each.chmod(0o755 if each.is_dir() else 0o644)
        return pathlib.Path(shutil.move(package.pack(copy, epoch), directory / f"aviary-{version}.tgz"))


def write_checksums(directory: pathlib.Path) -> None:
    """Writes the list that 'sha256sum --check' reads."""
    files = sorted(each for each in directory.glob("*") if each.is_file() and each.name != SUMS)
    if not files:
        raise package.Unfit(f"{directory} has no files")
    (directory / SUMS).write_text("".join(f"{hashlib.sha256(each.read_bytes()).hexdigest()}  {each.name}\n" for each in files))
    print(*files, directory / SUMS, sep="\n")


def release(packages: pathlib.Path, directory: pathlib.Path) -> None:
    program = next(packages.glob("aviary-*/bin/aviary"), None)
    if not program:
        raise package.Unfit(f"{packages} lacks the files of 'make package'")
    folder = program.parents[1]
    version, commit = package.identity(program)
    check_versions(version, package.tags(), (CHART / "Chart.yaml").read_text())
    epoch = package.moment()
    exact = package.exact_version(version, commit, epoch)
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    for each in [*packages.glob("*.tar.gz"), *packages.glob("*.deb")]:
        shutil.copy(each, directory)
    pack_wheel.pack(folder, exact, epoch, directory)
    if not package.MACOS:
        pack_rpm.pack(folder, exact, epoch, directory)
        pack_image.pack(program, f"aviary:{version}", epoch, directory / f"{folder.name}.oci.tar")
        # The chart is the same for all machines, so only one of them makes it.
        if platform.machine() == "x86_64":
            pack_chart(version, epoch, directory)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit("usage: release.py PACKAGE_DIRECTORY DIRECTORY, or release.py --checksums DIRECTORY")
    directory = pathlib.Path(sys.argv[2])
    try:
        if sys.argv[1] != "--checksums":
            release(pathlib.Path(sys.argv[1]), directory)
        write_checksums(directory)
    except (package.Unfit, subprocess.CalledProcessError) as error:
        sys.exit(f"release.py: {error}")


if __name__ == "__main__":
    main()
