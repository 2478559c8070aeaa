"""`aviary test -- COMMAND`: an ensemble that exists only as long as a command runs."""
import json
import os
import pathlib
import pty
import shutil
import signal
import socket
import subprocess

import pytest

from harness import places
from harness.waiting import eventually

pytestmark = pytest.mark.ours
SHOW = """echo "$ZOOKEEPER_CONNECT"; echo "$AVIARY_HOME"
for each in "$ZOOKEEPER_HOSTS" "$ZK_HOST" "$ZK_HOSTS"; do [ "$each" = "$ZOOKEEPER_CONNECT" ] || exit 3; done
"""


@pytest.fixture
def begin(tmp_path):
    """begin(script, words…) runs a script of the shell in `aviary test`. Its folders are below tmp_path."""
    environment = dict(os.environ, TMPDIR=str(tmp_path), AVIARY_HOME="/nowhere", AVIARY=places.aviary_binary())

    def begin(script, *words, **more):
        return subprocess.Popen([places.aviary_binary(), "test", *words, "--", "sh", "-c", SHOW + script], env=environment, text=True,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **more)
    yield begin
    eventually(lambda: not list(tmp_path.iterdir()), 30, f"the end of everything in {tmp_path}")


def test_a_command_has_servers_of_its_own_and_gives_its_exit_code(begin):
    process = begin('"$AVIARY" cli create /a "$(cat)" >&2 && "$AVIARY" cli get /a && "$AVIARY" kill 2 >&2 && "$AVIARY" status --json; exit 7')
    out, err = process.communicate("from the input", timeout=80)
    assert process.returncode == 7, err
    addresses, home, data, status = out.split("\n", 3)
    assert data == "from the input" and len(addresses.split(",")) == 3
    servers = json.loads(status)["servers"]
    assert [each["client"] for each in servers] == addresses.split(",") and servers[1]["mode"] is None
    assert not pathlib.Path(home).exists()


@pytest.mark.parametrize("count", ["3", "2"], ids=["from the start", "added"])
def test_a_killed_server_keeps_its_ports_from_other_tests(begin, count):
    grow = '"$AVIARY" scale 3 >&2 && '
    first = begin(grow + '"$AVIARY" kill 3 >&2 && echo killed && read -r line && "$AVIARY" start 3 && "$AVIARY" wait', "-n", count)
    assert [first.stdout.readline() for _ in range(3)][2] == "killed\n", first.communicate()
    second = begin("read -r line")
    assert second.stdout.readline(), second.communicate()
    errors = [each.communicate("\n", timeout=80)[1] for each in (first, second)]
    assert (first.returncode, second.returncode) == (0, 0), errors


def test_a_command_inherits_what_the_launcher_got(begin):
    read, write = os.pipe()
    os.write(write, b"through the pipe\n")
    os.close(write)
    os.set_inheritable(read, True)
    process = begin(f"head -1 /dev/fd/{read}", "-n", "1", pass_fds=[read])
    os.close(read)
    out, err = process.communicate(timeout=60)
    assert process.returncode == 0 and out.endswith("through the pipe\n"), err


def test_a_command_decides_what_ctrl_c_means(begin):
    process = begin("trap 'echo caught; exit 5' INT; echo ready; while :; do sleep 0.1; done", "-n", "1", start_new_session=True)
    for line in process.stdout:
        if line == "ready\n":
            break
    # As a terminal does: the whole group of processes gets the signal.
    os.killpg(process.pid, signal.SIGINT)
    out, err = process.communicate(timeout=60)
    assert process.returncode == 5 and out == "caught\n", err


def test_ctrl_z_gives_the_terminal_to_the_shell_until_fg(tmp_path):
    pid, screen = pty.fork()
    if pid == 0:
        os.environ.update(TMPDIR=str(tmp_path), AVIARY=places.aviary_binary(), PS1="$ ")
        os.execvp("bash", ["bash", "--norc", "-i"])
    said = b""

    def awaits(text):
        def has_said():
            nonlocal said
            said += os.read(screen, 4096)
            return text in said
        eventually(has_said, 60, text)
    # What the terminal repeats must not look like the output.
    os.write(screen, b"""$AVIARY test -n 1 -- sh -c 'echo be""gun; read word; echo "got $word"'\n""")
    awaits(b"begun")
    os.write(screen, b"\x1a")
    awaits(b"Stopped")
    os.write(screen, b"echo the she''ll\n")
    awaits(b"the shell")
    os.write(screen, b"fg\nit\n")
    awaits(b"got it")
    os.write(screen, b"exit\n")
    os.waitpid(pid, 0)
    os.close(screen)


def test_no_server_is_left_if_its_folder_is_deleted_first(begin):
    process = begin("cat", "-n", "1")
    address, home = process.stdout.readline().strip(), pathlib.Path(process.stdout.readline().strip())
    shutil.rmtree(home)
    process.communicate(timeout=60)

    def refused():
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", int(address.split(":")[1]))) != 0
    eventually(refused, 30, "the end of the server")


def test_several_commands_run_at_once_with_different_servers(begin):
    running = [begin("cat", "-n", "1") for _ in range(6)]
    addresses = [each.stdout.readline() for each in running]
    assert len(set(addresses)) == 6 and all(addresses), addresses
    for each in running:
        each.communicate(timeout=60)
        assert each.returncode == 0


@pytest.mark.budget(600)
def test_fifty_ensembles_run_at_once(begin):
    running = [begin("cat", "--timeout", "3600") for _ in range(50)]
    addresses = [address for each in running for address in each.stdout.readline().strip().split(",")]
    assert len(set(addresses)) == len(addresses) == 150, addresses
    for each in running:
        _, err = each.communicate(timeout=60)
        assert each.returncode == 0, err


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_nothing_is_left_if_the_launcher_ends_first(begin, number):
    process = begin("exec cat")
    address, home = process.stdout.readline().strip(), pathlib.Path(process.stdout.readline().strip())
    assert home.exists() and address
    process.send_signal(number)
    assert process.wait(60) == (-number if number == signal.SIGKILL else 128 + number)
    # The command has the output, and its input is still open.
    assert not process.stdout.read()
    eventually(lambda: not home.exists(), 30, "the end of the servers")
    assert not subprocess.run(["pgrep", "-f", str(home)], capture_output=True, text=True).stdout
    process.communicate()


def test_a_command_ends_with_the_servers_if_its_guard_is_killed(begin):
    process = begin("echo $$; exec timeout 60 sleep 50", "-n", "1")
    command = [process.stdout.readline() for _ in range(3)][2]
    guard = subprocess.run(["pgrep", "--parent", str(process.pid), "command-guard"], capture_output=True, text=True, check=True).stdout
    os.kill(int(guard), signal.SIGKILL)
    _, err = process.communicate(timeout=60)
    assert process.returncode == 128 + signal.SIGKILL, err
    with pytest.raises(ProcessLookupError):
        os.kill(int(command), 0)


def test_nothing_is_left_if_the_process_that_cleans_up_is_killed(begin):
    process = begin("exec cat", "-n", "1")
    address, home = process.stdout.readline().strip(), pathlib.Path(process.stdout.readline().strip())
    assert home.exists() and address
    # `killall aviary` spares it.
    cleaner = subprocess.run(["pgrep", "--parent", str(process.pid), "--exact", "test-cleaner"], capture_output=True, text=True, check=True).stdout
    os.kill(int(cleaner), signal.SIGKILL)
    _, err = process.communicate(timeout=60)
    assert process.returncode == 0 and not home.exists(), err
    assert not subprocess.run(["pgrep", "-f", str(home)], capture_output=True, text=True).stdout


def test_mistakes_are_named(begin):
    def said(*words):
        ran = subprocess.run([places.aviary_binary(), "test", *words], capture_output=True, text=True, timeout=60)
        return ran.returncode, ran.stderr
    code, err = said("-n", "3")
    assert code == 64 and "write the command after --" in err
    code, err = said("-n", "1", "--", "no-such-program")
    assert code == 127 and "no-such-program" in err
