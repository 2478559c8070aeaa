"""Makes the rpm for Red Hat Enterprise Linux 9 and its relatives, from aviary.spec."""
from __future__ import annotations

import os
import pathlib
import platform
import subprocess
import tempfile

import package


def pack(folder: pathlib.Path, version: str, epoch: int, directory: pathlib.Path) -> pathlib.Path:
    """Writes the rpm into `directory`. `folder` has the files of the tarball."""
    packed = directory / f"aviary-{version}-1.{platform.machine()}.rpm"
    with tempfile.TemporaryDirectory() as scratch:
        macros = {
            "aviary_version": version, "aviary_files": folder.resolve(),
            "_topdir": scratch, "_dbpath": scratch, "_rpmdir": directory.resolve(), "_rpmfilename": packed.name,
            # With these, the bytes depend on neither the machine nor the time.
            "_buildhost": "localhost", "use_source_date_epoch_as_buildtime": 1, "clamp_mtime_to_source_date_epoch": 1,
        }
        words = ["rpmbuild", "-bb", *(f"--define={name} {value}" for name, value in macros.items())]
        done = subprocess.run([*words, pathlib.Path(__file__).with_name("aviary.spec")], env={**os.environ, "SOURCE_DATE_EPOCH": str(epoch)},
                              text=True, capture_output=True)
    if done.returncode:
        raise package.Unfit(f"rpmbuild has failed:\n{done.stderr}")
    return packed
