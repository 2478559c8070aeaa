"""Makes the Python wheel aviary-zk: the program, the commands that start it, and the pytest plug-in."""
from __future__ import annotations

import base64
import hashlib
import pathlib
import platform
import stat
import time
import zipfile

import package

SOURCES = pathlib.Path(__file__).with_name("python")
# The name `aviary` belongs to another project on PyPI, and `uvx aviary-zk` looks for a command with the wheel's name.
ENTRY_POINTS = """\
[console_scripts]
aviary = aviary_zk.__main__:main
aviary-zk = aviary_zk.__main__:main

[pytest11]
aviary_zk = aviary_zk.plugin
"""
PROGRAM = "aviary_zk/aviary"


def tag(portable: bool) -> str:
    """The systems on which pip installs the wheel. Package.swift names the oldest macOS."""
    linux = "manylinux_{}_{}".format(*package.GLIBC) if portable else "linux"
    return f"py3-none-{'macosx_26_0' if package.MACOS else linux}_{platform.machine()}"


def metadata(version: str, portable: bool) -> dict[str, str]:
    """The files that describe the wheel."""
    return {
        "METADATA": (SOURCES / "METADATA").read_text().replace("@VERSION@", version),
        "WHEEL": f"Wheel-Version: 1.0\nGenerator: aviary\nRoot-Is-Purelib: false\nTag: {tag(portable)}\n",
        "entry_points.txt": ENTRY_POINTS,
    }


def record(name: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(content)}\n"


def pack(folder: pathlib.Path, version: str, epoch: int, directory: pathlib.Path, portable: bool = True) -> pathlib.Path:
    """Writes the wheel into `directory`. `folder` has the files of the tarball. A `portable` program needs only glibc."""
    about = f"aviary_zk-{version}.dist-info"
    files = {PROGRAM: (folder / "bin/aviary").read_bytes(), "aviary_zk/py.typed": b""}
    files |= {f"aviary_zk/{each.name}": each.read_bytes() for each in sorted(SOURCES.glob("aviary_zk/*.py"))}
    files |= {f"{about}/licenses/{each.name}": each.read_bytes() for each in sorted(folder.glob("share/doc/aviary/licences/*"))}
    files |= {f"{about}/{name}": text.encode() for name, text in metadata(version, portable).items()}
    files[f"{about}/RECORD"] = ("".join(record(*each) for each in files.items()) + f"{about}/RECORD,,\n").encode()
    packed = directory / f"aviary_zk-{version}-{tag(portable)}.whl"
    with zipfile.ZipFile(packed, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name, time.gmtime(epoch)[:6])
            entry.external_attr = (stat.S_IFREG | (0o755 if name == PROGRAM else 0o644)) << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return packed
