"""The credential for changes of an ensemble: the launcher replaces a lost one, and no server loses its settings before that."""
import pathlib
import subprocess

import pytest

from harness import places
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]

KEYS = ("reconfigEnabled", "standaloneEnabled", "superDigest")


@pytest.fixture
def folder(aviary):
    """The folder of an ensemble of three servers whose credential is lost."""
    ended, _, err = aviary("up", "--detach")
    assert ended == 0, err
    folder = pathlib.Path(aviary.environment["AVIARY_HOME"]) / "local"
    (folder / "operator").unlink()
    return folder


def keys(folder, number):
    """The lines about reconfiguration in a server's zoo.cfg."""
    return [line for line in (folder / str(number) / "zoo.cfg").read_text().splitlines() if any(key in line for key in KEYS)]


def test_apply_replaces_a_lost_credential(aviary, folder):
    before = keys(folder, 3)
    assert len(before) == 3
    assert aviary("kill", "3")[0] == 0
    assert aviary("doctor", "--fix")[0] == 0
    assert aviary("restart", "1")[0] == 0
    assert aviary("wait", "--for", "synced")[0] == 0
    assert keys(folder, 3) == keys(folder, 1) == before
    # All messages name the same command.
    command = "aviary apply --ensemble local"
    assert command in aviary("status")[2]
    leader = aviary("leader", "move", "1")
    assert leader[0] == 0 or command in leader[2], leader
    ended, out, _ = aviary("doctor")
    assert ended == 0 and "password is missing" in out and "aviary apply -e local   #" in out, out
    ended, out, _ = aviary("plan")
    assert ended == 2 and out.count("restart server") == 3 and not (folder / "operator").exists(), out
    ended, out, err = aviary("apply", "-e", "local")
    assert ended == 0 and "is a new one" in err, err
    assert "while it leads" not in err, err
    assert (folder / "operator").stat().st_mode & 0o777 == 0o600
    assert keys(folder, 1) == keys(folder, 2) == keys(folder, 3) != before
    eventually(lambda: aviary("plan")[0] == 0, 20, "a plan without changes")
    eventually(lambda: "credential" not in aviary("doctor")[1], 20, "a doctor's report without credentials")


def test_scale_replaces_a_lost_credential_first(aviary, folder):
    ended, _, err = aviary("scale", "5")
    assert ended == 0, err
    steps = [line for line in err.splitlines() if "restart server" in line or "add server" in line]
    assert ["restart" in step for step in steps] == [True] * 3 + [False] * 2, err
    eventually(lambda: aviary("plan")[0] == 0, 20, "a plan without changes")


def test_roll_completes_an_interrupted_replacement_of_the_credential(aviary, folder):
    """The launcher is killed before all servers know the new credential. The doctor must not report this as an edit by hand."""
    process = subprocess.Popen([places.aviary_binary(), "apply"], env=aviary.environment, text=True, stderr=subprocess.PIPE)
    for line in process.stderr:
        if "restart server" in line:
            break
    process.kill()
    process.communicate()
    out = aviary("doctor")[1]
    assert "was edited by hand" not in out and "it was stopped" not in out and "aviary apply -e local" in out, out
    # The killed change may have stopped a server. `roll` starts it, because the operator did not stop it.
    ended, _, err = aviary("roll")
    assert ended == 0 and "stays so" not in err, err
    assert keys(folder, 1) == keys(folder, 2) == keys(folder, 3)
    eventually(lambda: aviary("plan")[0] == 0, 20, "a plan without changes")
