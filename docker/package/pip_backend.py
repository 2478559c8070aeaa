"""The build backend (PEP 517) for 'pip install git+URL': it compiles the program, and packs a wheel for this machine.

It installs no system packages, but names those that are missing. It must work with Python 3.9.
"""
from __future__ import annotations

import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

import pack_wheel
import package

# Each program, and the package that has it in Debian.
PROGRAMS = {"make": "make", "git": "git", "strip": "binutils", "cc": "gcc"}
# The name, the header, the name for pkg-config, and the package in Debian.
LIBRARIES = (("libyaml", "yaml.h", "yaml-0.1", "libyaml-dev"), ("zlib", "zlib.h", "zlib", "zlib1g-dev"))


class UnsupportedOperation(Exception):
    """Tells an installer to build the wheel without a source archive."""


def answer(*words: str) -> str | None:
    """The output of a command; None if its program is missing or fails."""
    if not shutil.which(words[0]):
        return None
    done = subprocess.run(words, cwd=package.ROOT, text=True, stdin=subprocess.DEVNULL, capture_output=True)
    return None if done.returncode else done.stdout


def missing_swift() -> list[str]:
    needed = re.findall(r"swift-tools-version: *([\d.]+)", (package.ROOT / "Package.swift").read_text())[0]
    found = re.search(r"Swift version (\d+(\.\d+)*)", answer("swift", "--version") or "")
    if not found:
        reason = "'swift --version' fails" if shutil.which("swift") else "there is no swift in PATH"
    elif list(map(int, found[1].split("."))) < list(map(int, needed.split("."))):
        reason = f"{shutil.which('swift')} is Swift {found[1]}"
    else:
        return []
    return [f"Swift {needed} or later: {reason}. See https://www.swift.org/install"]


def missing_packages() -> list[str]:
    missing = {name: debian for name, debian in PROGRAMS.items() if not shutil.which(name)}
    # Only a C compiler knows where the headers of this system are.
    for name, header, module, debian in () if "cc" in missing else LIBRARIES:
        flags = shlex.split(answer("pkg-config", "--cflags", module) or "")
        if answer("cc", *flags, "-E", "-include", header, "-x", "c", "-") is None:
            missing[f"{name} with its headers"] = debian
    if not missing:
        return []
    advice = ("Install Xcode, and type: brew install libyaml pkg-config" if package.MACOS
              else f"On Debian and Ubuntu, type: sudo apt-get install {' '.join(missing.values())}")
    return [f"{', '.join(missing)}. {advice}"]


def check_tools() -> None:
    missing = missing_swift() + missing_packages()
    if missing:
        sys.exit("\n".join(["Aviary cannot be compiled here. This machine lacks:", *(f"- {each}" for each in missing),
                            "The wheel of a release needs no compiler: pip install aviary_zk-*.whl"]))


def version() -> str:
    """The version that 'make release' would give the wheel. The chart has that of the program."""
    released = re.findall(r"^appVersion: (\S+)", (package.ROOT / "helm/aviary/Chart.yaml").read_text(), re.MULTILINE)[0]
    return package.exact_version(released, (answer("git", "rev-parse", "HEAD") or "unknown").strip(), package.moment())


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: object = None) -> str:
    """With this hook, pip learns the name and the version without a build."""
    check_tools()
    exact = version()
    folder = pathlib.Path(metadata_directory, f"aviary_zk-{exact}.dist-info")
    folder.mkdir()
    for name, text in pack_wheel.metadata(exact, portable=False).items():
        (folder / name).write_text(text)
    return folder.name


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: str | None = None) -> str:
    check_tools()
    # The target `libraries` would call apt or brew.
    if subprocess.run(["make", "--old-file=libraries", "build"], cwd=package.ROOT, stdin=subprocess.DEVNULL).returncode:
        sys.exit("'make build' has failed. The lines above have the reason.")
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch)
        package.strip(package.ROOT / ".build/release/aviary", folder / "bin/aviary")
        package.source_licences(folder / "share/doc/aviary/licences")
        return pack_wheel.pack(folder, version(), package.moment(), pathlib.Path(wheel_directory), portable=False).name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    raise UnsupportedOperation("Aviary has no source archive for Python. Type: pip wheel .")
