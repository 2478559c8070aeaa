"""`aviary lock` and `aviary elect`: commands that run on one host at a time, whatever happens to the processes around them."""
import contextlib
import os
import pathlib
import pty
import signal
import subprocess
import time

import pytest
from kazoo.exceptions import LockTimeout

from harness import places
from harness.waiting import eventually

pytestmark = pytest.mark.ours


@pytest.fixture
def server(make_server, request):
    """A running server that expires the session of a lost client after four seconds, or after the test's parameter."""
    return make_server(maxSessionTimeout=getattr(request, "param", 4000)).start().wait_serving()


@pytest.fixture
def begin(server, aviary):
    """begin(verb, words…, script=…) starts a verb whose command is a script of the shell."""
    running = []

    def begin(verb, *words, script, **more):
        command = [places.aviary_binary(), verb, "-server", f"localhost:{server.client_port}", *words, "--", "sh", "-c", script]
        running.append(subprocess.Popen(command, env=aviary.environment, text=True, stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.PIPE, **more))
        return running[-1]
    yield begin
    for each in running:
        each.terminate()
        each.communicate(timeout=30)


def test_only_one_command_at_a_time_has_the_lock(begin, tmp_path):
    count = tmp_path / "count"
    count.write_text("0")
    running = [begin("lock", "count", script=f'n=$(cat {count}); sleep 0.05; echo $((n + 1)) >{count}; echo $AVIARY_FENCING_TOKEN; exit 3')
               for _ in range(8)]
    tokens = [int(each.communicate(timeout=60)[0]) for each in running]
    assert count.read_text() == "8\n" and len(set(tokens)) == 8 and {each.returncode for each in running} == {3}


def test_a_command_is_not_started_while_another_host_has_the_lock(begin):
    holder = begin("lock", "job", script="echo begun; exec sleep 60")
    assert holder.stdout.readline() == "begun\n"
    out, err = begin("lock", "job", "--wait", "0", script="echo begun").communicate(timeout=30)
    late = begin("lock", "job", "--wait", "0", "--quiet", "--shared", script="echo begun")
    assert late.communicate(timeout=30) == ("", "") and late.returncode == 75
    assert out == "" and f"process {holder.pid}" in err
    holder.send_signal(signal.SIGTERM)
    assert holder.wait(30) == 128 + signal.SIGTERM
    sharing = [begin("lock", "job", "--shared", script="echo begun; exec sleep 60") for _ in range(2)]
    assert [each.stdout.readline() for each in sharing] == ["begun\n"] * 2


# A command that ignores signals is killed when a sixth of the session is left. On a busy machine the guard needs that time.
@pytest.mark.parametrize(("trap", "tool", "server"), [("", "", 4000), ("trap '' TERM INT HUP;", "", 10_000), ("", "timeout 60", 4000), ("", "setsid", 4000)],
                         ids=["obedient", "stubborn", "group", "session"], indirect=["server"])
def test_nothing_of_a_command_is_left_when_the_next_host_gets_the_lock(begin, tmp_path, trap, tool, server):
    beat, work = tmp_path / "beat", tmp_path / "work"
    work.write_text(f"while :; do date +%s.%N >{beat}.new; mv {beat}.new {beat}; sleep 0.02; done")
    holder = begin("lock", "job", script=f"{trap} echo begun; {tool} sh {work} & wait; wait; wait")
    assert holder.stdout.readline() == "begun\n"
    following = begin("lock", "job", script=f"date +%s.%N; cat {beat}; sleep 0.3; cat {beat}")
    eventually(beat.exists, 20)
    holder.kill()
    started, last, later = map(float, following.communicate(timeout=60)[0].split())
    assert last == later < started


def guard_of(holder):
    """The process that runs the command of a verb."""
    return int(subprocess.run(["pgrep", "--parent", str(holder.pid)], text=True, capture_output=True, check=True).stdout)


@pytest.mark.parametrize("tool", ["timeout 60", "setsid", "setsid timeout 60"])
def test_the_lock_stays_taken_until_the_command_of_a_killed_guard_has_ended(begin, tmp_path, tool):
    beat, work = tmp_path / "beat", tmp_path / "work"
    work.write_text(f"trap '' TERM INT HUP; while :; do date +%s.%N >{beat}.new; mv {beat}.new {beat}; sleep 0.02; done")
    holder = begin("lock", "job", script=f"exec {tool} sh {work}")
    eventually(beat.exists, 20)
    guard = guard_of(holder)
    # `killall aviary` must spare one of the two processes.
    with open(f"/proc/{guard}/comm") as name:
        assert name.read() == "command-guard\n"
    following = begin("lock", "job", script=f"date +%s.%N; cat {beat}; sleep 0.3; cat {beat}")
    os.kill(guard, signal.SIGKILL)
    started, last, later = map(float, following.communicate(timeout=60)[0].split())
    assert last == later < started
    assert holder.wait(30) == 128 + signal.SIGKILL and "may still run" not in holder.stderr.read()


def test_a_command_ends_with_its_lock_also_if_its_guard_is_stopped(begin, server):
    holder = begin("lock", "job", script="echo $$; exec setsid sleep 60")
    command = int(holder.stdout.readline())
    os.kill(guard_of(holder), signal.SIGSTOP)
    server.tell(signal.SIGSTOP)
    _, err = holder.communicate(timeout=30)
    server.tell(signal.SIGCONT)
    assert holder.returncode == 69 and "the lock job was lost" in err
    with pytest.raises(ProcessLookupError):
        os.kill(command, 0)


@pytest.mark.parametrize("server", [10_000], indirect=True)
def test_a_command_has_no_time_to_clean_up_if_another_host_can_have_its_lock(begin, kazoo, server):
    holder = begin("lock", "/job", script="trap 'sleep 4; echo cleaned' TERM; echo begun; while :; do sleep 0.05; done")
    assert holder.stdout.readline() == "begun\n"
    client = kazoo(server.address)
    client.delete(f"/job/{client.get_children('/job')[0]}")
    out, err = holder.communicate(timeout=30)
    assert holder.returncode == 69 and out == "" and "has deleted the znode" in err


def test_a_killed_guard_ends_no_process_from_before_the_command(server, aviary):
    """The shell has started one, and has then become the verb."""
    verb = f"{places.aviary_binary()} lock -server localhost:{server.client_port} job -- sh -c 'echo begun; exec sleep 60'"
    with subprocess.Popen(["sh", "-c", f"sleep 60 & echo $!; exec {verb}"], env=aviary.environment, text=True, stdout=subprocess.PIPE) as holder:
        stranger = int(holder.stdout.readline())
        assert holder.stdout.readline() == "begun\n"
        guard = int(subprocess.run(["pgrep", "--parent", str(holder.pid), "command-guard"], text=True, capture_output=True, check=True).stdout)
        os.kill(guard, signal.SIGKILL)
        assert holder.wait(30) == 128 + signal.SIGKILL
        os.kill(stranger, signal.SIGKILL)


def test_a_signal_reaches_a_command_with_a_group_of_its_own(server, aviary):
    command = [places.aviary_binary(), "lock", "-server", f"localhost:{server.client_port}", "job", "--", "timeout", "60", "sh", "-c", "echo begun; exec sleep 60"]
    with subprocess.Popen(command, env=aviary.environment, text=True, stdout=subprocess.PIPE) as holder:
        assert holder.stdout.readline() == "begun\n"
        holder.terminate()
        assert holder.wait(30) == 128 + signal.SIGTERM


def test_a_process_in_the_background_ends_with_the_command(begin):
    """It has the output, which would not end before."""
    holder = begin("lock", "job", script="setsid sleep 600 & echo $!; exit 4")
    pid = int(holder.communicate(timeout=60)[0])
    assert holder.returncode == 4
    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)


@pytest.mark.parametrize("verb", ["lock", "elect"])
def test_kazoo_respects_a_lock_with_its_names(begin, server, kazoo, verb):
    holder = begin(verb, "/report", "--names", "kazoo", script="echo begun; exec sleep 60")
    assert holder.stdout.readline() == "begun\n"
    client = kazoo(server.address)
    for recipe in client.Lock, client.ReadLock, client.WriteLock:
        with pytest.raises(LockTimeout):
            recipe("/report").acquire(timeout=0.2)
    holder.terminate()
    assert client.Lock("/report").acquire(timeout=30)


def test_kazoo_shares_a_lock_with_its_names(begin, server, kazoo):
    holder = begin("lock", "/report", "--names", "kazoo", "--shared", script="echo begun; exec sleep 60")
    assert holder.stdout.readline() == "begun\n"
    client = kazoo(server.address)
    with pytest.raises(LockTimeout):
        client.WriteLock("/report").acquire(timeout=0.2)
    assert client.ReadLock("/report").acquire(timeout=30)


def test_a_command_ends_if_its_host_loses_the_ensemble(begin, server):
    holder = begin("lock", "job", script="echo begun; exec sleep 60")
    assert holder.stdout.readline() == "begun\n"
    server.tell(signal.SIGSTOP)
    begun = time.monotonic()
    _, err = holder.communicate(timeout=30)
    server.tell(signal.SIGCONT)
    assert holder.returncode == 69 and "the lock job was lost" in err and time.monotonic() - begun < 20, err


def handles_signals(process):
    """Whether the program has taken over Ctrl-C."""
    with open(f"/proc/{process.pid}/status") as status:
        caught = next(line.split()[1] for line in status if line.startswith("SigCgt:"))
    return int(caught, 16) >> (signal.SIGINT - 1) & 1


@pytest.mark.parametrize(("verb", "name", "code"), [("lock", "job", 75), ("elect", "job", 0), ("watch", "/conf", 0)])
def test_ctrl_c_ends_the_search_for_a_server(begin, server, verb, name, code):
    """Without it, the search ends after five seconds with the code 69."""
    server.tell(signal.SIGSTOP)
    searching = begin(verb, name, script="true")
    eventually(lambda: handles_signals(searching), 20, "the program's own signals")

    def has_ended():
        searching.send_signal(signal.SIGINT)
        return searching.poll() is not None
    eventually(has_ended, 30, "the end")
    server.tell(signal.SIGCONT)
    assert searching.returncode == code, searching.stderr.read()


def test_a_killed_command_gives_the_lock_back(begin):
    holder = begin("lock", "job", script="echo $$; exec sleep 60")
    following = begin("lock", "job", script="echo begun")
    os.kill(int(holder.stdout.readline()), signal.SIGKILL)
    assert holder.wait(30) == 128 + signal.SIGKILL and following.communicate(timeout=30)[0] == "begun\n"


def test_a_lock_lasts_while_one_server_after_the_other_is_killed(ensemble, aviary, tmp_path):
    where = ["-server", ",".join(each.address for each in ensemble)]
    command = [places.aviary_binary(), "lock", *where, "job", "--", "sh", "-c", "echo begun; read line; exit 7"]
    holder = subprocess.Popen(command, env=aviary.environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    assert holder.stdout.readline() == "begun\n"
    for each in ensemble:
        each.kill()
        assert eventually(lambda: aviary("lock", "job", *where, "--wait", "1", "--quiet", "--", "true")[0] == 75, 30)
        each.start()
        ensemble.wait_ready()
    _, err = holder.communicate("\n", timeout=30)
    assert holder.returncode == 7, err
    assert aviary("lock", "job", *where, "--", "true")[0] == 0


@pytest.fixture
def terminal(server, aviary):
    """terminal(words…) starts a verb in a terminal of its own, and returns the functions type, awaits and code.

    With script=True, a shell runs the words, in which $AVIARY is the program and $SERVER its server.
    """
    def start(verb, *words, script=False):
        pid, screen = pty.fork()
        if pid == 0:
            # Under nohup the tests ignore SIGHUP. A program in a terminal of its own does not.
            signal.signal(signal.SIGHUP, signal.SIG_DFL)
            place = f"localhost:{server.client_port}"
            os.environ.update(aviary.environment, AVIARY=places.aviary_binary(), SERVER=place)
            if script:
                os.execvp("bash", ["bash", "-c", verb])
            os.execv(places.aviary_binary(), ["aviary", verb, "-server", place, *words])
        said = b""

        def has_said(text):
            nonlocal said
            said += os.read(screen, 4096)
            return text in said

        def code():
            ending = eventually(lambda: os.waitpid(pid, os.WNOHANG)[1:] if has_ended(pid) else None, 30, "the end of the verb")
            os.close(screen)
            return os.waitstatus_to_exitcode(ending[0])
        return lambda text: os.write(screen, text), lambda text: eventually(lambda: has_said(text), 30), code
    return start


def has_ended(pid):
    """Whether a child has ended. Its status can still be read."""
    return os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None


def test_a_command_has_the_terminal(terminal):
    """The command reads the terminal, and Ctrl-C reaches it."""
    enter, awaits, code = terminal("lock", "job", "--", "sh", "-c", "trap 'echo caught; exit 5' INT; read line; echo got $line; while :; do sleep 0.1; done")
    enter(b"typed\n")
    awaits(b"got typed")
    enter(b"\x03")
    awaits(b"caught")
    assert code() == 5


@pytest.mark.parametrize("words", [("elect", "job"), ("watch", "/zookeeper", "--now")], ids=lambda words: words[0])
def test_ctrl_c_ends_the_verb_if_its_command_handles_it(terminal, words):
    enter, awaits, code = terminal(*words, "--", "sh", "-c", "trap 'exit 0' INT; echo be''gun; while :; do sleep 0.1; done")
    awaits(b"begun")
    enter(b"\x03")
    assert code() == 0


def test_ctrl_c_reaches_a_command_with_a_group_of_its_own(terminal):
    enter, awaits, code = terminal("elect", "job", "--", "timeout", "60", "sh", "-c", "echo be''gun; exec sleep 60")
    awaits(b"begun")
    enter(b"\x03")
    assert code() == 0


def test_ctrl_c_ends_a_script_together_with_its_command(terminal):
    """bash goes on with its script if the program that it waits for ends in an ordinary way."""
    enter, awaits, code = terminal(
        'for each in 1 2; do "$AVIARY" lock job -server "$SERVER" -- sh -c "echo begun; exec sleep 60"; done', script=True)
    awaits(b"begun")
    enter(b"\x03")
    assert code() == -signal.SIGINT


def test_an_election_ends_with_its_terminal(terminal, tmp_path):
    """The system tells the end of a terminal only to the shell and to the command."""
    place = tmp_path / "verb"
    _, awaits, code = terminal(
        f'sh -c \'echo $$ >{place}; exec "$AVIARY" elect job -server "$SERVER" -- sh -c "echo begun; exec sleep 60"\'; true', script=True)
    awaits(b"begun")
    verb = int(place.read_text())
    os.kill(verb, 0)
    # It closes the terminal after the end of the shell.
    os.kill(os.getsid(verb), signal.SIGHUP)
    code()
    # A process that has ended stays until its parent looks at it.
    status = pathlib.Path(f"/proc/{verb}/stat")
    eventually(lambda: not status.exists() or ") Z" in status.read_text(), 30, "the end of the verb")


def test_a_candidate_in_the_background_outlives_its_terminal(terminal, tmp_path):
    """Ctrl-Z, bg, disown and a logout. If the command ends later, it starts again."""
    log, verb = tmp_path / "log", tmp_path / "verb"
    command = f"echo $$ >>{log}; echo begun; exec sleep 60 >/dev/null 2>&1"
    enter, awaits, code = terminal(
        f"""set -m; "$AVIARY" elect job -server "$SERVER" -- sh -c '{command}'; jobs -p >{verb}; bg; disown; echo left; read""", script=True)
    awaits(b"begun")
    enter(b"\x1a")
    awaits(b"left")
    try:
        first = int(log.read_text())
        eventually(lambda: ") T" not in pathlib.Path(f"/proc/{first}/stat").read_text(), 30, "the command in the background")
        enter(b"\n")
        code()
        os.kill(first, signal.SIGTERM)
        eventually(lambda: len(log.read_text().split()) > 1, 30, "the next start of the command")
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(verb.read_text()), signal.SIGTERM)


def test_a_reload_keeps_a_candidate(begin, kazoo, server, tmp_path):
    """systemd sends SIGHUP to a service that should read its settings again."""
    log = tmp_path / "log"
    log.write_text("")
    script = "trap : HUP; echo {} >>{}; while :; do sleep 0.1; done"
    hosts = {name: begin("elect", "office", script=script.format(name, log), start_new_session=True) for name in ("one", "two")}
    leader = eventually(lambda: log.read_text().split(), 30, "a leader")[0]
    client = kazoo(server.address)
    eventually(lambda: len(client.get_children("/aviary/elections/office")) == 2, 30, "two candidates")
    for each in hosts.values():
        each.send_signal(signal.SIGHUP)
    hosts[leader].terminate()
    eventually(lambda: set(log.read_text().split()) == set(hosts), 30, "the other leader")


def test_one_host_of_many_runs_the_command(begin, server, kazoo, tmp_path):
    log = tmp_path / "log"
    log.write_text("")
    hosts = [begin("elect", "office", script=f"echo $$ >>{log}; exec sleep 60") for _ in range(3)]

    def commands(count):
        return eventually(lambda: len(log.read_text().split()) == count and log.read_text().split(), 30, f"command {count}")
    first = int(commands(1)[0])
    # A program that has only just begun knows no signals yet.
    client = kazoo(server.address)
    eventually(lambda: len(client.get_children("/aviary/elections/office")) == 3, 30, "three candidates")
    os.kill(first, signal.SIGKILL)
    second = int(commands(2)[1])
    os.kill(second, 0)
    for each in hosts:
        each.send_signal(signal.SIGTERM)
    assert [each.wait(30) for each in hosts] == [0, 0, 0]
