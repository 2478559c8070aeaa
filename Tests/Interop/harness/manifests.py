"""Runs `aviary render`."""
import subprocess

from harness import places


def render(*words):
    ran = subprocess.run([places.aviary_binary(), "render", *map(str, words)], capture_output=True, text=True, timeout=20)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout
