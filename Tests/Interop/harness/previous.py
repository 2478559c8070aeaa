"""The last release: its program, its chart and its folder `docker`. AVIARY_RELEASED_BIN names a program that is built already."""
import fcntl
import os
import pathlib
import shutil
import subprocess

from . import places

COMMIT = "1ce95e3fd1705dcf52faf1a4900cc3840337fc4c"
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


def prepare() -> None:
    """Exports and builds the release, once. An interrupted build continues."""
    if FILES.exists() and BINARY.exists():
        return
    FOLDER.mkdir(parents=True, exist_ok=True)
    with open(FOLDER / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        export(FILES, "helm", "docker")
        if BINARY.exists():
            return
        if os.environ.get("AVIARY_RELEASED_BIN"):
            raise FileNotFoundError(f"AVIARY_RELEASED_BIN names {BINARY}, which does not exist")
        source = FOLDER / "source"
        export(source)
        subprocess.run(["make", "-C", source, "quick", f"AVIARY_COMMIT={COMMIT}", "AVIARY_TAG="], check=True)
        (source / ".build" / "quick" / "release" / "aviary").rename(BINARY)
        shutil.rmtree(source)
