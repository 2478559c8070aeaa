"""The last release: its program, its chart and its folder `docker`. AVIARY_RELEASED_BIN names a program that is built already."""
import fcntl
import os
import pathlib
import shutil
import subprocess

from . import places

COMMIT = "ae91d6ec2bd8d19113cb2031897ab2a4933b2dc3"
# Release 0.2 has closed trees without keeping their former ACLs.
WITHOUT_NOTES = "1ce95e3fd1705dcf52faf1a4900cc3840337fc4c"
FOLDER = places.TOOLS / "previous" / COMMIT[:8]
FILES = FOLDER / "files"
CHART = FILES / "helm" / "aviary"
BINARY = pathlib.Path(os.environ.get("AVIARY_RELEASED_BIN") or FOLDER / "aviary").resolve()


def export(folder: pathlib.Path, *paths: str, commit: str = COMMIT) -> None:
    """Writes files of the release into a folder, once. The folder appears when it is complete."""
    if folder.exists():
        return
    archive = subprocess.run(["git", "-C", places.ROOT, "archive", commit, *paths], capture_output=True)
    if archive.returncode:
        raise RuntimeError(f"git cannot export the release {commit}: {archive.stderr.decode().strip()}\n"
                           "The tests need a clone with its history. In a shallow clone, type `git fetch --unshallow`.")
    partial = folder.with_suffix(".partial")
    partial.mkdir(exist_ok=True)
    subprocess.run(["tar", "-x", "-C", partial], input=archive.stdout, check=True)
    partial.rename(folder)


def built(commit: str) -> pathlib.Path:
    """Returns the program of a release, which it builds once. An interrupted build continues."""
    folder = FOLDER.with_name(commit[:8])
    binary, source = folder / "aviary", folder / "source"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not binary.exists():
            export(source, commit=commit)
            subprocess.run(["make", "-C", source, "quick", f"AVIARY_COMMIT={commit}", "AVIARY_TAG="], check=True)
            next(source.glob(".build/quick/*/aviary")).rename(binary)
            shutil.rmtree(source)
    return binary


def prepare_last() -> None:
    """Exports and builds the last release, once."""
    FOLDER.mkdir(parents=True, exist_ok=True)
    with open(FOLDER / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        export(FILES, "helm", "docker")
    if not os.environ.get("AVIARY_RELEASED_BIN"):
        built(COMMIT)
    elif not BINARY.exists():
        raise FileNotFoundError(f"AVIARY_RELEASED_BIN names {BINARY}, which does not exist")


def prepare() -> None:
    prepare_last()
    built(WITHOUT_NOTES)
