"""`aviary roll` for servers that the launcher does not start: the operator restarts them by a command or by hand."""
import os
import pty
import re
import signal
import subprocess
import threading
import time

import pytest

from harness import places
from harness.external import Restarter, spec, three
from harness.launcher import Launcher, check_steps, steps_until
from harness.load import Load, Majority, end
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(200)]

# Server 3 leads at first.
KINDS = {"apache": ("apache",) * 3, "ours": ("aviary",) * 3, "ours-leads": ("apache", "aviary", "aviary"),
         "apache-leads": ("aviary", "aviary", "apache"), "apache-leads-one": ("apache", "aviary", "apache")}


@pytest.mark.parametrize("name", KINDS)
def test_roll_restarts_all_servers_under_load_and_the_leader_last(tmp_path, started, name):
    aviary = Launcher(tmp_path)
    ensemble, options, where = three(tmp_path, started, KINDS[name])
    path = spec(tmp_path, ensemble.lines)
    care = Restarter(tmp_path, ensemble)
    writing = Load(ensemble.addresses(), 2)
    try:
        code, out, err = aviary("roll", path, *options, "--restart", care.command)
        assert code == 0, err
        check_steps(err)
        print(f"\n{err}{out}")
        writing.go_on(f"roll, {name}", where)
        assert care.order == [1, 2, 3], "the followers restart first, and the leader last"
        assert care.asked == [[str(n), "127.0.0.1", ensemble[n].address] for n in (1, 2, 3)]
        assert [ensemble[n].starts for n in (1, 2, 3)] == [2, 2, 2]
        # A leader can only hand over to a chosen server if no server is Apache ZooKeeper's.
        assert ("let server 2 lead" in err) == (name == "ours"), err
        assert "The roll of foreign is done" in out and "succeeded" in out
        eventually(lambda: "no changes" in aviary("plan", path, *options)[1], 20, "a plan without changes")
        writing.end(where)
    finally:
        care.end()
        end(writing)


def test_roll_restarts_chosen_servers_without_a_credential(tmp_path, started):
    """Without a credential, a leader of Aviary cannot hand over before it restarts. The launcher says so."""
    aviary = Launcher(tmp_path)
    ensemble, _, _ = three(tmp_path, started, KINDS["ours"])
    care = Restarter(tmp_path, ensemble)
    try:
        code, _, err = aviary("roll", "3", spec(tmp_path, ensemble.lines), "2", "--restart", care.command)
        assert code == 0 and care.order == [2, 3], err
        assert err.count("let server") == 1 and "the leader restarts while it leads, so clients wait a little longer: " in err and "--credential" in err
        assert [ensemble[n].starts for n in (1, 2, 3)] == [1, 2, 2]
    finally:
        care.end()


@pytest.mark.budget(300)
def test_roll_can_be_repeated_after_the_launcher_was_killed_at_any_step(tmp_path, started):
    """The restart command continues without the launcher. The next roll waits for that server first."""
    aviary = Launcher(tmp_path)
    ensemble, options, where = three(tmp_path, started, KINDS["apache"])
    path = spec(tmp_path, ensemble.lines)
    care = Restarter(tmp_path, ensemble)
    writing = Load(ensemble.addresses(), 2)
    # A new leader of Apache ZooKeeper waits up to 20 s (initLimit) for its followers. On a busy machine they need some seconds.
    majority = Majority(lambda: [int(line.rsplit(":", 1)[1]) for line in ensemble.lines.values()], 10.0)
    try:
        reached, seen = 0, []
        while len(seen) == reached:
            leader = eventually(ensemble.leader, 20, "a leader")
            reached += 1
            process = aviary.begin("roll", path, *options, "--restart", care.command)
            seen = steps_until(process, reached)
            process.kill()
            process.communicate()
            care.order.clear()
            code, out, err = aviary("roll", path, str(leader), *options, "--restart", care.command)
            assert code == 0, err
            check_steps(err)
            # Another server may come first, because the command of the killed roll may still have been running.
            assert care.order[-1] == leader
            writing.go_on(f"killed at {seen[-1].strip()[:40] if seen else '-'}", where)
            if reached == 6:
                break
        assert reached >= 6, f"only {reached} steps"
        majority.end()
        writing.end(where)
    finally:
        care.end()
        end(writing)


@pytest.mark.parametrize("kind", ["apache", "aviary"])
def test_roll_stops_if_a_server_does_not_return(tmp_path, started, kind):
    """No other server restarts until this one is up to date. Then the command from the message restarts the others."""
    aviary = Launcher(tmp_path)
    ensemble, options, _ = three(tmp_path, started, (kind,) * 3)
    path = spec(tmp_path, ensemble.lines)
    script = tmp_path / "it's a script"
    script.write_text(f"kill -9 {ensemble[1].process.pid}\n")
    code, _, err = aviary("roll", path, *options, "--timeout", "12", "--restart", f'sh "{script}"')
    assert code == 1 and f"server 1 at {ensemble[1].address} has restarted, and is not up to date after 12 s" in err, err
    again = re.search(r"To go on: aviary (roll .*foreign\.yaml 2 3 --restart .*)$", err.strip())
    assert again, err

    def go_on(seconds=12):
        words = again[1].replace("--timeout 12", f"--timeout {seconds}")
        ran = subprocess.run(["sh", "-c", f"{places.aviary_binary()} {words}"], env=aviary.environment, text=True, capture_output=True, timeout=120)
        return ran.returncode, ran.stderr
    code, err = go_on()
    assert code == 1 and f"server 1 at {ensemble[1].address} is not up to date" in err and "foreign.yaml 2 3 --restart" in err, err
    assert [ensemble[n].alive for n in (1, 2, 3)] == [False, True, True]
    ensemble[1].stop()
    ensemble[1].start().wait_serving()
    care = Restarter(tmp_path, ensemble)
    try:
        script.write_text(care.command)
        code, err = go_on(60)
        assert code == 0 and care.order == [2, 3], err
        assert [ensemble[n].starts for n in (1, 2, 3)] == [2, 2, 2]
    finally:
        care.end()


def test_roll_stops_if_the_command_fails_does_nothing_or_does_not_end(tmp_path, started):
    aviary = Launcher(tmp_path)
    ensemble, options, _ = three(tmp_path, started, KINDS["apache-leads-one"])
    path = spec(tmp_path, ensemble.lines)

    def refuse(seconds, command, *more):
        code, _, err = aviary("roll", path, *options, *more, "--timeout", seconds, "--restart", command)
        assert code == 1 and "Nothing more is" in err and "aviary roll" in err, err
        assert [ensemble[n].starts for n in (1, 2, 3)] == [1, 1, 1]
        return err
    # This command ends at once, but on a busy machine it may begin late.
    failed = refuse(60, 'echo "it is $AVIARY_ID"; echo "cannot" >&2; exit 7')
    assert "exited with status 7" in failed and "\n  it is 1\n  cannot\n" in failed
    # The command `true` restarts no server.
    assert "still answers as before" in refuse(8, "true", "2", "3")
    mark = f"sleep {100 + os.getpid() % 1000}.5"
    assert "has not exited after 2 s" in refuse(2, f"echo begun; {mark}; echo never")
    # The launcher also ends the processes of the command. A killed process may need a moment to end.
    eventually(lambda: not subprocess.run(["pgrep", "-f", mark], capture_output=True).stdout, 20, "the end of all processes of the command")


def test_roll_waits_until_the_operator_has_restarted_each_server(tmp_path, started):
    aviary = Launcher(tmp_path)
    ensemble, options, _ = three(tmp_path, started, KINDS["apache-leads-one"])
    path = spec(tmp_path, ensemble.lines)
    master, terminal = pty.openpty()
    process = subprocess.Popen([places.aviary_binary(), "roll", path, *options], env=aviary.environment, stdin=subprocess.DEVNULL,
                               stdout=subprocess.PIPE, stderr=terminal, text=True)
    os.close(terminal)
    said = []

    def read():
        while True:
            try:
                part = os.read(master, 4096)
            except OSError:
                return
            if not part:
                return
            said.append(part.decode())
    reader = threading.Thread(target=read, daemon=True)
    reader.start()
    for number, role in ((1, "a follower"), (2, "a follower"), (3, "the leader")):
        text = f"restart server {number} now, which is {role}, on 127.0.0.1 (clients at {ensemble[number].address})"
        eventually(lambda: text in "".join(said), 60, text)
        # The operator waits a little. The launcher must not name the next server before the restart.
        time.sleep(1.5)
        assert f"restart server {number + 1} now" not in "".join(said)
        ensemble[number].restart()
    assert process.wait(80) == 0, "".join(said)
    assert "The roll of foreign is done" in process.stdout.read()
    os.close(master)


@pytest.mark.parametrize("kinds", [("aviary",) * 3, ("apache", "aviary", "apache")], ids=["ours", "mixed"])
def test_roll_works_with_static_member_lists(tmp_path, make_ensemble, kinds):
    """Most ensembles have static files. They allow no reconfiguration, and their configuration has no client ports."""
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(kinds).start().wait_ready()
    path = tmp_path / "static.yaml"
    aviary.do("import", ensemble.addresses, "--name", "static", "--out", path)
    leader = ensemble.leader().identity
    care = Restarter(tmp_path, ensemble)
    try:
        code, _, err = aviary("roll", path, "--restart", care.command)
        assert code == 0 and [server.starts for server in ensemble] == [2, 2, 2], err
        assert care.order[-1] == leader
        assert ("reconfigEnabled=false" in err) == (kinds == ("aviary",) * 3), err
        aviary.do("wait", path)
    finally:
        care.end()


def test_an_interrupted_roll_first_completes_the_restart_of_a_server(tmp_path, started):
    """The message names a command that restarts the other servers. If no server is left, this command only waits."""
    aviary = Launcher(tmp_path)
    ensemble, options, _ = three(tmp_path, started, KINDS["apache"])
    path = spec(tmp_path, ensemble.lines)
    care = Restarter(tmp_path, ensemble)

    def interrupt(steps, held, *ids):
        # The server is held, so that the roll cannot go on before the signal arrives.
        care.held = held
        process = aviary.begin("roll", path, *ids, *options, "--restart", care.command)
        steps_until(process, steps)
        if held == "stopped":
            eventually(lambda: care.order and not ensemble[care.order[-1]].alive, 30, "the stop of the server")
        process.send_signal(signal.SIGINT)
        # The roll asks the server several times a second whether it has gone.
        time.sleep(2)
        care.go_on()
        _, err = process.communicate(timeout=80)
        assert process.returncode == 75, err
        return err
    try:
        assert re.search(r"To continue: aviary roll \S+ 2 3 --restart", interrupt(1, "stopped"))
        assert care.order == [1]
        aviary.do("wait", path)
        assert re.search(r"To continue: aviary wait \S+$", interrupt(2, "started", "2").strip())
        assert care.order == [1, 2]
        aviary.do("wait", path)
    finally:
        care.end()


def test_an_election_does_not_count_as_a_restart(tmp_path, started):
    """Apache ZooKeeper's servers close their connections and reset their uptime when the leader changes."""
    aviary = Launcher(tmp_path)
    ensemble, options, _ = three(tmp_path, started, KINDS["apache"])
    path = spec(tmp_path, ensemble.lines)
    process = aviary.begin("roll", path, "1", *options, "--timeout", "25", "--restart", "true")
    steps_until(process, 1)
    time.sleep(0.5)
    # The restart of the leader causes an election, in which server 1 takes part.
    ensemble[3].restart()
    _, err = process.communicate(timeout=100)
    assert process.returncode == 1 and "still answers as before" in err, err
    assert ensemble[1].starts == 1


def test_roll_refuses_bad_input_before_it_restarts_a_server(tmp_path, started):
    aviary = Launcher(tmp_path)
    ensemble, options, _ = three(tmp_path, started, KINDS["ours"])
    path = spec(tmp_path, ensemble.lines)

    def refuse(code, text, *words):
        ended, _, err = aviary("roll", *words)
        assert ended == code and text in err, f"{ended}: {err}"
    refuse(64, "Name the command that restarts one", path)
    refuse(64, "there is no server 9 in foreign", path, "9", "--restart", "true")
    refuse(64, "Install the new program", path, "--binary", "/bin/true", "--restart", "true")
    refuse(64, "one spec", path, "other.yaml", "--restart", "true")
    less = {n: line for n, line in ensemble.lines.items() if n != 2}
    refuse(1, "a roll changes none", spec(tmp_path, less), *options, "--restart", "true")
    spec(tmp_path, ensemble.lines, {1: "observer"})
    refuse(1, "a roll changes none", path, *options, "--restart", "true")
    # With two participants every restart is an outage.
    spec(tmp_path, less)
    code, _, err = aviary("apply", path, *options)
    assert code == 0, err
    ensemble[2].stop()
    refuse(1, "--accept-outage", path, *options, "--restart", "true")
    assert [ensemble[n].starts for n in (1, 2, 3)] == [1, 1, 1]
