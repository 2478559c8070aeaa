"""Set-ups in the styles of other images: commands raise no false alarm, and show no false calm."""
import contextlib
import json
import pathlib
import socket
import subprocess
from collections.abc import Callable, Iterator

import pytest

from harness import places
from harness.launcher import Launcher
from harness.life.members import members
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]
Start = Callable[[str, int, str], subprocess.Popen]


@pytest.fixture
def start(tmp_path: pathlib.Path) -> Iterator[Start]:
    """start(name, id, lines of zoo.cfg) starts a server in the folder `name`."""
    with contextlib.ExitStack() as ending:
        def begin(name: str, number: int, lines: str) -> subprocess.Popen:
            folder = tmp_path / name
            folder.mkdir()
            (folder / "myid").write_text(f"{number}\n")
            (folder / "aviary.secret").write_text("a" * 32)
            (folder / "zoo.cfg").write_text(f"dataDir={folder}\ntickTime=500\ninitLimit=40\nsyncLimit=20\nadmin.enableServer=false\n"
                                            f"4lw.commands.whitelist=*\naviary.leaderTimeoutMs=3000\n{lines}")
            log = ending.enter_context(open(folder / "log", "w"))
            process = ending.enter_context(subprocess.Popen([places.aviary_binary(), "server", folder / "zoo.cfg"], stdout=log, stderr=log))
            ending.callback(process.kill)
            return process
        yield begin


def said(folder: pathlib.Path, *words: object, code: int = 0) -> str:
    ended, out, err = Launcher(folder)(*words)
    assert ended == code, out + err
    return out + err


def test_a_guessed_client_port_is_unknown(start: Start, tmp_path: pathlib.Path) -> None:
    ports = {number: places.free_port() for number in (1, 2, 3)}
    lines = "".join(f"server.{number}=127.0.0.1{number}:{places.free_port()}:{places.free_port()}\n" for number in ports)
    servers = [start(str(number), number, f"clientPort={port}\nclientPortAddress=127.0.0.1{number}\n{lines}") for number, port in ports.items()]
    for number, port in ports.items():
        members(f"127.0.0.1{number}:{port}")
    for number in ports:
        file = tmp_path / f"{number}/zoo.cfg"
        assert "a majority serves" in said(tmp_path, "status", file)
        assert said(tmp_path, "wait", file, "--for", "synced", "--timeout", 20).count("is not checked") == 2
        assert json.loads(said(tmp_path, "doctor", file, "--json")) == []
    servers[1].kill()
    servers[1].wait()
    members(f"127.0.0.11:{ports[1]}")
    shown = said(tmp_path, "doctor", tmp_path / "1/zoo.cfg", code=1)
    assert "server 2 does not answer" in shown and "no further server may fail" in shown and "recover" not in shown, shown
    servers[2].kill()
    eventually(lambda: "Clients get no answers" in said(tmp_path, "status", tmp_path / "1/zoo.cfg", code=69), 30, "the lost majority")


def test_a_server_may_list_itself_with_a_wildcard(start: Start, tmp_path: pathlib.Path) -> None:
    ports = {number: [places.free_port() for _ in range(3)] for number in (1, 2, 3)}
    for own in ports:
        start(str(own), own, "".join(f"server.{number}={'0.0.0.0' if number == own else '127.0.0.1'}:{quorum}:{election};{client}\n"
                                     for number, (quorum, election, client) in ports.items()))
    for own in ports:
        said(tmp_path, "wait", tmp_path / f"{own}/zoo.cfg")
        assert json.loads(said(tmp_path, "doctor", tmp_path / f"{own}/zoo.cfg", "--json")) == []


def test_the_doctor_tries_a_client_at_a_server_that_another_tool_starts(start: Start, tmp_path: pathlib.Path) -> None:
    port = places.free_port()
    start("1", 1, f"clientPort={port}\njute.maxbuffer=4\n")
    eventually(lambda: said(tmp_path, "status", tmp_path / "1/zoo.cfg"), 30, "the start")
    assert "serves no new client" in said(tmp_path, "doctor", tmp_path / "1/zoo.cfg", code=1)


def test_a_roll_takes_a_host_that_is_in_no_record(start: Start, tmp_path: pathlib.Path) -> None:
    ports = {number: places.free_port() for number in (1, 2, 3)}
    lines = "".join(f"server.{number}=127.0.0.1{number}:{places.free_port()}:{places.free_port()};{port}\n" for number, port in ports.items())
    for number in ports:
        start(str(number), number, lines)
    for number, port in ports.items():
        members(f"127.0.0.1{number}:{port}")
    shown = said(tmp_path, "roll", tmp_path / "1/zoo.cfg", "127.0.0.12", "--restart", "false", code=1)
    assert "restart server 2" in shown, shown


@pytest.mark.parametrize("role", ["observer", "participant"])
def test_one_of_two_joiners_with_one_id_is_refused(start: Start, tmp_path: pathlib.Path, role: str) -> None:
    def line(number: int, role: str, port: int) -> str:
        return f"server.{number}=127.0.0.1:{places.free_port()}:{places.free_port()}:{role};{port}\n"

    def log(name: object) -> str:
        return (tmp_path / str(name) / "log").read_text()
    ports = {name: places.free_port() for name in (1, 2, 3, "a", "b")}
    lines = "reconfigEnabled=true\nskipACL=yes\n" + "".join(line(number, "participant", ports[number]) for number in (1, 2, 3))
    for number in (1, 2, 3):
        start(str(number), number, lines)
    members(f"127.0.0.1:{ports[1]}")
    own = {name: line(4, role, ports[name]) for name in "ab"}
    for name in own:
        start(name, 4, lines + own[name])
    [refused] = eventually(lambda: [name for name in own if "another one has joined with the id 4" in log(name)], 60, "a refusal")
    [joined] = own.keys() - {refused}
    assert sum(log(number).count("Two servers join with the id 4") for number in (1, 2, 3)) == 1
    said(tmp_path, "cli", "-server", f"127.0.0.1:{ports[1]}", "reconfig", "-add", own[joined].strip())
    assert members(f"127.0.0.1:{ports[joined]}").keys() == {1, 2, 3, 4}
    assert log(joined).count("No longer following") <= 2, log(joined)
    with socket.create_connection(("127.0.0.1", ports[refused])) as connection:
        connection.sendall(b"srvr")
        assert b"not currently serving" in connection.makefile("rb").read()
