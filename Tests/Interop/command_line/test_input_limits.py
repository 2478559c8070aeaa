"""Oversized, endless and special input gets a short refusal that names its cause."""
import os
import pathlib
import subprocess

import pytest

from harness import places

pytestmark = pytest.mark.ours
WORD = "k" * 900_000
SERVER = "dataDir=data\nclientPort=0\nadmin.enableServer=false\n"
# The command, the text of its file, and a part of the answer.
CASES = {
    "mistakes": ("check", "{servers: 3, " + "".join(f"k{number}: 1, " for number in range(2000)) + "} # " + "a" * 200_000, "1950 more errors"),
    "aliases": ("check", "servers: 3\nssh: {options: [&a " + "a" * 500_000 + ", *a" * 15_000 + "]}", "4 MiB"),
    "long-key": ("check", f"servers: 3\nconfig:\n  ? {WORD}\n  : 1\n", "unknown key kkk"),
    "long-value": ("server", f"{SERVER}tickTime={WORD}\n", "a number from"),
    "many-keys": ("server", SERVER + "".join(f"key{number}=1\n" for number in range(20_000)), "200 problems"),
    **{f"{key}-{name.strip('/').replace('/', '-')}": ("server", f"{SERVER}{key}={name}\n", "is a pipe or a device")
       for key in ("dynamicConfigFile", "java.security.auth.login.config") for name in ("/dev/zero", "pipe")},
}


@pytest.mark.parametrize("case", CASES)
def test_the_refusal_is_short(case: str, tmp_path: pathlib.Path) -> None:
    command, text, cause = CASES[case]
    (tmp_path / "input").write_text(text)
    os.mkfifo(tmp_path / "pipe")
    ran = subprocess.run([places.aviary_binary(), command, "input"], cwd=tmp_path, env=dict(os.environ, AVIARY_HOME=str(tmp_path / "home")),
                         text=True, capture_output=True)
    assert ran.returncode == 65 and cause in ran.stderr and len(ran.stdout + ran.stderr) < 50_000, ran.stderr[:2000]
