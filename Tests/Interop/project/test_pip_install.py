"""Tests of 'pip install git+URL': it compiles and installs the program, or names what the machine lacks."""
import os
import pathlib
import shutil
import subprocess
import sys

import pytest

from harness import places, releases

pytestmark = pytest.mark.ours
TOOLS = ("git", "make", "strip", "cc", "uname", "tr", "mkdir", "cp")
# In place of the compiler: its program is `echo`.
SWIFT = """
[ "$1" != --version ] || { echo 'Swift version 6.10 (swift-6.10-RELEASE)'; exit; }
mkdir -p .build/release .build/checkouts && cp /bin/echo .build/release/aviary
"""


def install(repository, folder, environment):
    """Installs into the new virtual environment `folder`. Returns pip's exit code and output."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder], check=True)
    words = [sys.executable, "-m", "pip", "--python", folder / "bin/python", "install", "--no-index", "--no-cache-dir", f"git+file://{repository}"]
    done = subprocess.run(words, env=environment, text=True, stdin=subprocess.DEVNULL, capture_output=True)
    return done.returncode, done.stdout + done.stderr


@pytest.fixture(scope="module")
def sources(tmp_path_factory):
    """A repository with all that pip needs around the compiler. Its target `libraries`, which would call apt, fails."""
    folder = tmp_path_factory.mktemp("sources")
    files = ["pyproject.toml", "Makefile", "Package.swift", "LICENSE", ".gitignore", "docker", "helm"]
    subprocess.run(["cp", "-R", *files, folder], cwd=places.ROOT, check=True)
    with open(folder / "Makefile", "a") as makefile:
        makefile.write("libraries:\n\texit 1\n")
    releases.commit_all(folder / ".git", folder)
    return folder


@pytest.fixture
def pip(sources, tmp_path):
    """pip(name=script, …) installs on a machine with these scripts in place of programs. None removes a program."""
    def run(**changes):
        folder = tmp_path / "bin"
        folder.mkdir()
        for name, script in ({name: f'exec {shutil.which(name)} "$@"' for name in TOOLS} | {"swift": SWIFT} | changes).items():
            if script:
                (folder / name).write_text(f"#!/bin/sh\n{script}\n")
                (folder / name).chmod(0o755)
        return install(sources, tmp_path / "venv", {"PATH": str(folder), "HOME": str(tmp_path)})
    return run


@pytest.mark.parametrize("changes, words", [
    ({"swift": None, "make": None}, ["Swift 6.3 or later: there is no swift in PATH", "sudo apt-get install make\n"]),
    ({"swift": "echo Swift version 5.10.1", "cc": f'exec {shutil.which("cc")} -nostdinc "$@"'},
     ["swift is Swift 5.10.1", "libyaml with its headers", "sudo apt-get install libyaml-dev zlib1g-dev\n"]),
    ({"swift": "exit 1"}, ["'swift --version' fails"]),
    ({"swift": SWIFT + "echo error: the disk is full; exit 1"}, ["error: the disk is full", "'make build' has failed"]),
], ids=["no-swift-no-make", "old-swift-no-headers", "broken-swift", "failed-build"])
def test_pip_says_why_it_cannot_install(pip, tmp_path, changes, words):
    code, said = pip(**changes)
    assert code != 0 and all(each in said for each in words) and "Traceback" not in said, said
    assert not (tmp_path / "venv/bin/aviary").exists()


def test_pip_installs_what_the_compiler_makes_and_no_system_packages(pip, tmp_path):
    code, said = pip()
    assert code == 0 and "py3-none-linux_" in said, said
    assert subprocess.check_output([tmp_path / "venv/bin/aviary", "hello"], text=True) == "hello\n"


@pytest.fixture
def build_folder():
    with releases.build_folder() as folder:
        yield pathlib.Path(folder)


@pytest.mark.builds
@pytest.mark.machine
@pytest.mark.budget(5400)
def test_pip_compiles_a_program_that_starts_three_servers(build_folder):
    repository, venv = build_folder / "aviary.git", build_folder / "venv"
    commit = releases.commit_all(repository)
    environment = releases.build_environment()
    code, said = install(repository, venv, environment | {"TMPDIR": str(build_folder)})
    assert code == 0, said[-10000:]
    job = "aviary --version; aviary status; aviary cli create /greeting hello; aviary cli get /greeting"
    done = subprocess.run(["aviary", "test", "--", "sh", "-ec", job], env=environment | {"PATH": f"{venv}/bin:{os.defpath}"},
                          cwd=venv, text=True, stdin=subprocess.DEVNULL, capture_output=True)
    assert done.returncode == 0 and "3 serving" in done.stdout and "hello" in done.stdout.splitlines(), done.stdout + done.stderr
    assert f"commit {commit}\n" in done.stderr
    [program] = venv.glob("lib/*/site-packages/aviary_zk/aviary")
    assert releases.has_full_relro(program)
