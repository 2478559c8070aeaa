"""Commands that only look accept what the servers accept, and count an answer only for the member that gave it."""
import json
import pathlib
import subprocess
from collections.abc import Callable, Iterator

import pytest

from harness import places
from harness.launcher import Launcher
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]
Start = Callable[[int, dict[int, str]], pathlib.Path]


@pytest.fixture
def start(tmp_path: pathlib.Path) -> Iterator[Start]:
    """start(id, lines) starts a server with these members, and returns its zoo.cfg."""
    processes = []

    def begin(number: int, lines: dict[int, str]) -> pathlib.Path:
        data, file = tmp_path / f"data{number}", tmp_path / f"{number}.cfg"
        data.mkdir()
        (data / "myid").write_text(f"{number}\n")
        members = "".join(f"server.{each}={line}\n" for each, line in lines.items())
        file.write_text(f"dataDir={data}\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\n{members}")
        processes.append(subprocess.Popen([places.aviary_binary(), "server", file], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        return file
    yield begin
    for process in processes:
        process.kill()
        process.wait()


def test_one_server_is_never_counted_for_another(start: Start, tmp_path: pathlib.Path) -> None:
    client, quorum, election = (places.free_port() for _ in range(3))
    lines = {number: f"127.0.0.1{number}:{quorum}:{election};127.0.0.1:{client}" for number in (1, 2, 3)}
    file = start(1, lines)
    # On a host of its own, it would listen at the same address. Server 3 never runs.
    start(2, lines | {2: lines[2].replace(";127.0.0.1", ";127.0.0.12")})
    aviary = Launcher(tmp_path)

    def status() -> dict:
        return json.loads(aviary.do("status", file, "--json"))
    said = eventually(status, 60, "a majority")
    first, second, third = said["servers"]
    assert first["mode"] and not third["mode"] and third["failure"] == "down" and not said["quorum"]["mayFail"], said
    assert second["state"] == "unknown", said
    assert 3 in [each["server"] for each in json.loads(aviary.do("doctor", file, "--json", code=1))]


def test_members_may_share_their_quorum_port(start: Start, tmp_path: pathlib.Path) -> None:
    quorum, clients = places.free_port(), {number: places.free_port() for number in (1, 2, 3)}
    lines = {number: f"localhost:{quorum}:{places.free_port()};{port}" for number, port in clients.items()}
    file, *_ = (start(number, lines) for number in lines)
    aviary = Launcher(tmp_path)
    aviary.do("wait", file)
    for target in (file, f"localhost:{clients[1]}"):
        assert json.loads(aviary.do("status", target, "--json"))["quorum"]["mayFail"] == 1
        assert int(aviary.do("leader", target)) in lines
        aviary.do("doctor", target)
    aviary.do("import", file, code=65)
