"""Hosts as people have them: logins that print, strict daemons, broken connections, and machines that only run a job."""
# ruff: noqa: F811  (the tests take the imported fixture `aviary` as an argument)
import json
import pathlib
import shutil
from collections.abc import Iterator

import pytest

from harness import admin
from harness.hosts import Hosts
from harness.launcher import Launcher, aviary  # noqa: F401
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


@pytest.fixture
def hosts(machines: Hosts, launcher: object) -> Iterator[Hosts]:
    yield machines


def spec(hosts: Hosts, folder: pathlib.Path, count: int, **keys: object) -> pathlib.Path:
    file = folder / "orders.yaml"
    servers = [{"id": number, "host": hosts.address(number)} for number in range(1, count + 1)]
    file.write_text(json.dumps({"ensemble": "orders", "runtime": "ssh", "ssh": hosts.login, "servers": servers, **keys}))
    return file


def wrap_ssh(machine: Launcher, script: str) -> pathlib.Path:
    """Puts a script before the real ssh, which it knows as $SSH."""
    program = machine.folder / "bin/ssh"
    program.parent.mkdir(exist_ok=True)
    program.write_text(f"#!/bin/sh\nSSH={shutil.which('ssh')}\n{script}\n")
    program.chmod(0o755)
    machine.environment["PATH"] = f"{program.parent}:{machine.environment['PATH']}"
    return program


def test_a_broken_connection_installs_no_program_and_a_cut_one_is_repaired(hosts: Hosts, aviary: Launcher) -> None:
    file, programs = spec(hosts, aviary.folder, 1), hosts.state(1) / "bin"
    shutil.rmtree(programs, ignore_errors=True)
    breaking = wrap_ssh(aviary, 'case "$*" in *"cat > "*) head -c 5000000 | $SSH "$@";; *) exec $SSH "$@";; esac')
    code, _, err = aviary("up", file, "-d")
    assert code != 0 and "Check the connection" in err and "sudo" not in err and not list(programs.iterdir()), err
    breaking.unlink()
    aviary.do("up", file, "-d")
    aviary.do("down")
    [program] = programs.iterdir()
    whole = program.read_bytes()
    program.unlink()
    program.write_bytes(whole[:5000000])
    program.chmod(0o755)
    aviary.do("up", "-d")
    assert program.stat().st_size == len(whole)


def test_a_login_may_print_and_forbid_forwarding_and_have_a_remote_command(hosts: Hosts, aviary: Launcher) -> None:
    settings = hosts.folder / "host1/sshd_config"
    usual = settings.read_text()
    settings.write_text(usual + "AllowTcpForwarding no\nForceCommand printf 'a title'; eval \"$SSH_ORIGINAL_COMMAND\"\n")
    hosts.restart_with(1)
    (aviary.folder / "config").write_text("RemoteCommand tmux attach\nRequestTTY yes\n")
    wrap_ssh(aviary, f'exec $SSH -F {aviary.folder}/config "$@"')
    try:
        aviary.do("up", spec(hosts, aviary.folder, 1), "-d")
        admin.require_console(aviary.do, 1)
        assert json.loads(aviary.do("doctor", "--json")) is not None
        aviary.do("down", "--purge", "--no-undo")
    finally:
        settings.write_text(usual)
        hosts.restart_with(1)


def test_a_job_leaves_a_stopped_host_alone_and_becomes_no_supervisor(hosts: Hosts, aviary: Launcher) -> None:
    file = spec(hosts, aviary.folder, 3, backup=str(aviary.folder / "backup"))
    aviary.do("up", file, "-d")
    runner = Launcher(aviary.folder / "runner")
    for verb in ("plan", "apply", "check"):
        code, _, err = runner(verb, file)
        assert code != 0 and f"aviary attach {file}" in err, err
    runner.do("attach", file, "--key", aviary.folder / "home/orders/recovery-key")
    aviary.do("stop", 3)
    hosts.crash(3)
    try:
        for verb in ("plan", "apply"):
            assert json.loads(runner.do(verb, file, "--json"))["stopped"] == [3]
        code, _, err = aviary("start", 3)
        assert code == 69 and "disk" not in err and aviary.status()["stopped"] == [3], err
    finally:
        hosts.start(3)
    aviary.do("start", 3)
    aviary.switch_off()
    eventually(lambda: not runner.status()["backup"]["running"], 60, "the end of the backup")
    code, _, err = runner("apply", file)
    assert code == 1 and "aviary supervise --detach" in err and not runner.status()["supervisor"]["running"], err
    try:
        runner.do("supervise", "--detach")
        runner.do("apply", file)
    finally:
        runner.switch_off()
