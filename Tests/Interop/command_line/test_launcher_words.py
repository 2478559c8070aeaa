"""Commands and their messages: ensemble names without an option, warnings before a loss, the end of the terminal."""
import json
import os
import pathlib
import pty
import select
import time
from collections.abc import Callable

import pytest
from harness import places
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]
Aviary = Callable[..., tuple[int, str, str]]


def states(aviary: Aviary) -> list[str]:
    return [server["state"] for server in json.loads(aviary("status", "--json")[1])["servers"]]


def has_majority(aviary: Aviary) -> bool:
    return json.loads(aviary("status", "--json")[1])["quorum"]["mayFail"] is not None


def warnings(err: str) -> list[str]:
    """The lines of standard error, without the progress that a slow stop reports."""
    return [line for line in err.splitlines() if not line.lstrip().startswith("stopping, ")]


def test_commands_that_end_the_majority_warn_first_and_name_the_remedy(aviary: Aviary) -> None:
    assert aviary("up", "--detach", "-e", "orders")[0] == 0
    code, _, err = aviary("stop", "3")
    assert (code, warnings(err)) == (0, [])
    for verb, remedy in (("stop", "start"), ("kill", "start"), ("pause", "resume")):
        for _ in range(5):
            # There is a warning only if clients lose something. The two servers may still be electing a leader, and on a busy
            # machine they may do it again at any time.
            eventually(lambda: has_majority(aviary), 30, "service by two servers")
            code, out, err = aviary(verb, "2")
            said = warnings(err)
            assert code == 0, err
            if said:
                break
            assert aviary(remedy, "2")[0] == 0
        assert "without server 2 orders has no majority" in said[0], (verb, err)
        assert f"aviary {remedy} 2 --ensemble orders" in said[-1], (verb, err)
        code, out, _ = aviary("status", "orders")
        assert code == 69 and "Clients get no answers" in out and "aviary" in out.splitlines()[-1]
        assert aviary(remedy, "2")[0] == 0
        assert aviary("wait", "--for", "leader")[0] == 0
    eventually(lambda: has_majority(aviary), 30, "service by two servers")
    code, out, err = aviary("logs", "-n", "2", "orders")
    assert code == 0 and len(out.splitlines()) == 2, (out, err)
    assert aviary("health")[0] == 0
    code, _, err = aviary("down", "orders")
    assert code == 0 and "get no answers" in err and "aviary up --ensemble orders" in err
    assert "orders is stopped. Start it: aviary up --ensemble orders" in aviary("status")[1]
    assert aviary("health")[0] == 1


def test_a_first_start_that_fails_leaves_no_ensemble(aviary: Aviary, tmp_path: pathlib.Path) -> None:
    spec = tmp_path / "new.yaml"
    spec.write_text("servers:\n  - {id: 1, dataDir: /proc/nowhere}\n")
    assert aviary("up", str(spec), "--detach")[0] == 1
    assert "there is no ensemble" in aviary("ls")[2]


def test_foreground_up_stops_its_servers_when_its_terminal_closes(aviary: Aviary) -> None:
    process, terminal = pty.fork()
    if process == 0:
        os.execve(places.aviary_binary(), ["aviary", "up", "-n", "1"], aviary.environment)
    said = b""
    end = time.monotonic() + 30
    while b"is ready in" not in said and time.monotonic() < end:
        if select.select([terminal], [], [], 0.1)[0]:
            said += os.read(terminal, 65536)
    assert b"is ready in" in said, said
    os.close(terminal)
    assert os.waitstatus_to_exitcode(os.waitpid(process, 0)[1]) == 0
    eventually(lambda: states(aviary) == ["stopped"], 20, "the stop of its server")
