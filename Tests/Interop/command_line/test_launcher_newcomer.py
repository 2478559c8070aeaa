"""What a newcomer types first, and programs that start aviary in unusual ways."""
import json
import pathlib
import re
import shutil
import subprocess

import pytest

from harness import places
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.waiting import eventually

pytestmark = [pytest.mark.ours]


def test_arguments_survive_a_preloaded_library_that_sets_a_variable(tmp_path: pathlib.Path) -> None:
    source, library = tmp_path / "preload.c", tmp_path / "preload.so"
    source.write_text('#include <stdlib.h>\n__attribute__((constructor)) static void set(void) { setenv("PRELOADED", "1", 1); }\n')
    subprocess.run([shutil.which("cc") or "clang", "-shared", "-fPIC", "-o", library, source], check=True)
    launcher = Launcher(tmp_path)
    version = launcher.do("--version")
    # The release has Swift's runtime built in, which starts after every library. Other builds get that order from this list: the last starts first.
    linked = subprocess.run(["ldd", places.aviary_binary()], text=True, capture_output=True).stdout
    launcher.environment["LD_PRELOAD"] = " ".join([*re.findall(r"=> (\S*swift\S*)", linked), str(library)])
    assert launcher.do("--version") == version
    assert launcher("status", "-e", "")[0] == 64
    try:
        # The servers inherit the library.
        launcher.do("up", "--detach", "-n", 1)
        assert launcher.status()["ready"]
    finally:
        launcher("down", "--purge")


def test_status_and_doctor_take_the_address_of_apache_servers(aviary: Launcher, make_ensemble) -> None:  # noqa: F811
    ensemble = make_ensemble(["apache"] * 3)
    ensemble.start().wait_ready()
    addresses = ",".join(f"localhost:{server.client_port}" for server in ensemble)
    said = json.loads(aviary.do("status", addresses, "--json"))
    assert sorted(server["mode"] for server in said["servers"]) == ["follower", "follower", "leader"]
    assert "--spec" not in aviary.do("doctor", addresses)


def test_status_and_doctor_take_the_address_of_a_standalone_server(aviary: Launcher, server) -> None:  # noqa: F811
    address = f"localhost:{server.client_port}"
    assert [each["mode"] for each in json.loads(aviary.do("status", address, "--json"))["servers"]] == ["standalone"]
    aviary.do("doctor", address)
    code, _, err = aviary("status", f"localhost:{places.free_port()}")
    assert code == 69 and "no server answers" in err, err


def test_status_names_recover_if_a_majority_has_no_data(aviary: Launcher) -> None:  # noqa: F811
    aviary.do("up", "--detach")
    aviary.do("kill", 2, 3)
    assert "aviary start 2 3" in aviary.do("status", code=69)
    for number in (2, 3):
        shutil.rmtree(aviary.folder / "home" / "local" / str(number) / "data")
    eventually(lambda: "Servers 2, 3 have no data" in aviary("status")[1], 30, "the end of the last leadership")
    assert "aviary recover --ensemble local" in aviary.do("status", code=69)


def test_console_takes_a_spec_and_purge_can_ask(aviary: Launcher) -> None:  # noqa: F811
    spec = aviary.folder / "orders.yaml"
    spec.write_text("servers: 1\n")
    aviary.do("up", "--detach", spec)
    assert aviary.do("console", spec, "--print") == aviary.do("console", "orders", "--print")
    for answer, code in (("y\n", 1), ("", 1), ("orders\n", 0)):
        assert aviary.status()["ready"]
        ran = subprocess.run([places.aviary_binary(), "down", "--purge", "--ask"], env=aviary.environment, input=answer, text=True, capture_output=True)
        assert ran.returncode == code, ran.stderr
    assert not (aviary.folder / "home" / "orders").exists()


def test_commands_of_the_shell_point_to_cli(aviary: Launcher) -> None:  # noqa: F811
    for command in ("get /x", "ls /", "ls -R /", "delete /x", "create /x 1"):
        code, _, err = aviary(*command.split())
        assert code == 64 and f"Type: aviary cli {command}" in err, err
    aviary.do("ls", "--dir", aviary.folder)
    assert "aviary up --detach" in "".join(aviary.do("--help").splitlines()[-5:])
