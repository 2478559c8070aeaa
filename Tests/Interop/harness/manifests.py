"""Runs `aviary render`."""
import pathlib
import re
import shlex
import subprocess

from harness import places


def render(*words):
    ran = subprocess.run([places.aviary_binary(), "render", *map(str, words)], capture_output=True, text=True, timeout=20)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout


def units(*words: object) -> list[pathlib.Path]:
    """Renders for systemd with `--out`, and returns the units."""
    return [pathlib.Path(line) for line in render("systemd", *words).splitlines() if line.endswith(".service")]


def variables(unit: pathlib.Path, state: pathlib.Path) -> dict[str, str]:
    """Returns the variables of a unit and of its private file, with `state` in place of /var/lib/aviary."""
    lines = re.findall("^Environment=(.*)$", unit.read_text(), re.M) + unit.with_suffix(".env").read_text().splitlines()[1:]
    return dict(shlex.split(line.replace("/var/lib/aviary", str(state)))[0].split("=", 1) for line in lines)
