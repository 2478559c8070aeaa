"""Commands that change a running ensemble while clients write: no acknowledged write is lost, and no session ends."""
# The tests take the imported fixture `aviary` as an argument.
# ruff: noqa: F811
import json
import os
import re
import signal
import socket
import threading
import urllib.request

import pytest
from kazoo.exceptions import KazooException

from conformance import zkwire
from harness import clients, places
from harness.launcher import STEP, aviary, check_steps, steps_until  # noqa: F401  (a fixture)
from harness.load import Load, Majority
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(240)]


def steady(folder):
    """Returns a spec of three servers that keep their leader, unless a command moves it.

    Otherwise a busy machine that delays the leader for half a second causes an election.
    """
    path = folder / "local.yaml"
    path.write_text("servers: 3\nconfig: {aviary.leaderTimeoutMs: 0}\n")
    return path


def on_record(aviary, column=4):
    """One port of each server, from the launcher's record. Column 4 has the client port, column 7 the AdminServer's port."""
    try:
        lines = (aviary.folder / "home" / "local" / "launcher").read_text().splitlines()
    except OSError:
        return []
    return [int(line.split()[column]) for line in lines if line.startswith("server ")]


@pytest.fixture
def load(aviary):
    """load(): writers on a running ensemble. They stop after the test, even if it fails."""
    made = []

    def make(count=3):
        made.append(Load(aviary.addresses(), count))
        return made[-1]
    yield make
    for each in made:
        for writer in each.writers:
            writer.over = True
            clients.let_go(writer.client)


def test_scale_to_5_3_1_and_3_loses_no_acknowledged_write(aviary, load):
    aviary.do("up", "--detach")
    writing = load()
    for count in (5, 3, 1, 3):
        out = aviary.do("scale", count)
        assert out.startswith("Test client during the change: ")
        said = aviary.ready()
        clients_now = ",".join(sorted(server["client"] for server in said["servers"]))
        assert out.splitlines()[-1].endswith(f" Clients now connect to {clients_now}"), out
        writing.go_on(f"scale {count}", aviary)
        assert len(said["servers"]) == count
        assert {server["configVersion"] for server in said["servers"]} != {None}
    writing.end(aviary)
    assert "no changes" in aviary.do("plan")


def test_a_new_server_does_not_report_a_lost_disk(aviary):
    """Every new server starts without data. Its log must not present that as a fault."""
    aviary.do("up", "--detach")
    aviary.do("add")
    log = (aviary.folder / "home" / "local" / "4" / "server.log").read_text()
    assert "There is no database yet" in log and "has no data" not in log


def test_every_server_including_the_leader_can_be_replaced_under_load(aviary, load):
    aviary.do("up", "--detach")
    writing = load()
    old = set(aviary.servers())
    for _ in range(3):
        # Replace the leader first while it is one of the old servers, so that a leader hands over at least once.
        victim = aviary.leader() if aviary.leader() in old else min(old)
        was = "the leader" if victim == aviary.leader() else "a follower"
        aviary.do("replace", victim)
        writing.go_on(f"replace {victim}, {was}", aviary)
        old.discard(victim)
    assert not old and not set(aviary.servers()) & {1, 2, 3}
    writing.end(aviary)


def test_roll_restarts_every_server_and_the_leader_last(aviary, load):
    aviary.do("up", "--detach", steady(aviary.folder))
    writing = load()
    before, leader = aviary.servers(), aviary.leader()
    code, out, err = aviary("roll")
    assert code == 0, err
    steps = check_steps(err)
    restarts = [step for step in steps if step.startswith("restart")]
    assert len(restarts) == 3 and restarts[-1] == f"restart server {leader}"
    # The leader hands over before it restarts.
    assert steps[steps.index(restarts[-1]) - 1].startswith("let server "), steps
    assert aviary.leader() != leader
    print("\n" + out.splitlines()[-1])
    after = aviary.servers()
    assert all(after[number]["pid"] != server["pid"] for number, server in before.items())
    writing.go_on("roll", aviary)
    aviary.do("roll", min(before))
    last = aviary.servers()
    assert [number for number in last if last[number]["pid"] != after[number]["pid"]] == [min(before)]
    writing.go_on("roll of one", aviary)
    writing.end(aviary)


def test_the_leader_is_moved_under_load(aviary, load):
    """The leader hands over without an election. The test prints the longest pause of the launcher's test client for each move."""
    aviary.do("up", "--detach", steady(aviary.folder))
    writing = load()
    assert aviary.do("leader").strip() == str(aviary.leader())
    felt = []
    for turn in range(6):
        wanted = [number for number in aviary.servers() if number != aviary.leader()][turn % 2]
        said = json.loads(aviary.do("leader", "move", wanted, "--json"))
        assert said["leader"] == wanted == aviary.leader() and said["sessionsLost"] == 0 and said["changes"] == 1
        felt.append(said["longestGapMilliseconds"])
        aviary.ready()
        writing.go_on(f"leader move {wanted}", aviary)
    print(f"\nthe launcher's own probe: {sorted(felt)} ms")
    logs = "".join(each.read_text() for each in aviary.folder.glob("home/*/*/server.log"))
    ends = [line for line in logs.splitlines() if "No longer leading" in line]
    assert sum("leads under the new configuration" in line or "takes over without a reconfig" in line for line in ends) == 6, ends
    assert "already" in aviary.do("leader", "move", aviary.leader())
    assert aviary("leader", "move", 9)[0] == 64
    aviary.do("add", "--observer")
    code, _, err = aviary("leader", "move", 4)
    assert code == 64 and "has no vote" in err
    assert "no changes" in aviary.do("plan")
    writing.end(aviary)


def test_an_observer_is_promoted_under_load(aviary, load):
    aviary.do("up", "--detach")
    aviary.do("add", "--observer")
    writing = load()
    path = aviary.folder / "promoted.yaml"
    text = aviary.do("import", aviary.addresses(), "--name", "local")
    # A running server does not report the port of its AdminServer, and that port is not the usual one if another program uses it.
    for client, admin in zip(on_record(aviary), on_record(aviary, 7)):
        assert text.count(f"client: {client},") == 1
        text = text.replace(f"client: {client},", f"client: {client}, admin: {admin},")
    path.write_text(text.replace("runtime: external", "runtime: process"))
    assert "no changes" in aviary.do("plan", path)
    for role in ("participant", "observer", "participant"):
        lines = re.sub(r"    role: observer\n", "", path.read_text())
        if role == "observer":
            lines = lines.replace("  - id: 4\n", "  - id: 4\n    role: observer\n")
        path.write_text(lines)
        aviary.do("apply", path)
        assert (aviary.mode(4) == "observer") == (role == "observer")
        writing.go_on(f"server 4 a {role}", aviary)
    writing.end(aviary)


@pytest.mark.parametrize("text", ["exec tail -f /dev/null", "echo no server >&2; exit 1", "tail -f /dev/null; :", "tail -f /dev/null &"],
                         ids=["hangs", "ends", "stays", "leaves"])
def test_roll_restores_the_old_binary_if_the_new_one_does_not_serve(aviary, text):
    aviary.do("up", "--detach")
    before = aviary.servers()
    bad = aviary.folder / "bad"
    bad.write_text(f"#!/bin/sh\n{text}\n")
    bad.chmod(0o755)
    code, out, err = aviary("roll", "--binary", bad, "--timeout", 3)
    assert code == 1 and "with its old settings" in err and "Type: aviary apply --abandon" in err, err
    # The message shows only what the new binary printed, not an older line of the log.
    assert f"{bad} runs: it has said nothing" in err or f"{bad} ended with exit status 1: no server" in err, err
    aviary.do("wait", "--for", "ready")
    after = aviary.servers()
    assert len([number for number in before if before[number]["pid"] != after[number]["pid"]]) == 1
    # The next roll replaces the failed one.
    aviary.do("roll", "--binary", places.aviary_binary())
    assert "no changes" in aviary.do("plan")


def test_verbs_act_on_the_server_that_a_wrapper_script_starts(aviary):
    """The script waits until its server ends. After `down`, neither process is left."""
    aviary.do("up", "--detach")
    script = aviary.folder / "script"
    script.write_text(f'#!/bin/sh\n{places.aviary_binary()} "$@"\n')
    script.chmod(0o755)
    aviary.do("roll", "--binary", script)

    def command(pid):
        return open(f"/proc/{pid}/cmdline").read().split("\0")
    servers = aviary.servers()
    assert all(command(server["pid"])[0] == places.aviary_binary() for server in servers.values()), servers
    leader = aviary.leader()
    aviary.do("pause", leader)
    assert aviary.servers()[leader]["state"] == "paused"
    aviary.do("resume", leader)
    # The server continues after its script was killed.
    script_pid = os.getsid(servers[1]["pid"])
    assert script_pid != servers[1]["pid"]
    os.kill(script_pid, signal.SIGKILL)
    eventually(lambda: not os.path.exists(f"/proc/{script_pid}/fd/9"), 20, "the end of the script")
    assert aviary.servers()[1]["pid"] == servers[1]["pid"]
    aviary.do("restart", 1)
    aviary.do("kill", 2)
    aviary.do("start", 2)
    aviary.do("wait", "--for", "synced")
    aviary.do("roll")
    last = aviary.servers()
    aviary.do("down")
    for server in [*servers.values(), *last.values()]:
        assert not os.path.exists(f"/proc/{server['pid']}/fd/9"), server


def test_apply_abandon_gives_up_a_change_and_restarts_no_server(aviary, tmp_path, monkeypatch):
    # cat must find nothing with the name "server".
    monkeypatch.chdir(tmp_path)
    aviary.do("up", "--detach")
    assert "nothing to give up" in aviary.do("apply", "--abandon")
    code, _, err = aviary("roll", 1, "--binary", "/bin/cat", "--timeout", 5)
    assert code == 1 and "/bin/cat ended with exit status 1: /bin/cat: server: No such file" in err and "aviary apply --abandon" in err, err
    aviary.do("wait")
    assert "'aviary apply --abandon' gives it up" in aviary("status")[2]
    assert "restart server 1 with /bin/cat" in aviary.do("plan", code=2)
    before = aviary.servers()
    assert "gave up the change of local: server 1: binary /bin/cat" in aviary.do("apply", "--abandon")
    assert "no changes" in aviary.do("plan") and "is not complete" not in aviary("status")[2]
    assert "nothing to change" in aviary.do("apply")
    assert {number: server["pid"] for number, server in aviary.servers().items()} == {n: s["pid"] for n, s in before.items()}

    # Give up a scale half-way. Servers that have joined stay members. `apply` stops the servers that were only started.
    for _ in range(6):
        interrupted(aviary, signal.SIGKILL, ("scale", 5), steps=3, undo=("scale", 3))
        said = json.loads(aviary.do("apply", "--abandon", "--json"))
        if said["strays"]:
            break
        # On a busy machine both servers may have joined before the kill.
        aviary.do("scale", 3)
    assert said["strays"] and not set(said["strays"]) & set(before), said
    assert any("joins as participant" in text for text in said["givenUp"]), said
    assert {n: s["pid"] for n, s in aviary.servers().items() if n in before} == {n: s["pid"] for n, s in before.items()}
    assert f"stop server {said['strays'][0]}" in aviary.do("plan", code=2)
    aviary.do("apply")
    assert len(aviary.servers()) == 5 - len(said["strays"])

    # Give up a roll half-way. Servers that already run from the new binary keep it.
    aviary.do("scale", 3)
    interrupted(aviary, signal.SIGKILL, ("roll", "--binary", places.aviary_binary()), steps=3)
    before = aviary.servers()
    said = json.loads(aviary.do("apply", "--abandon", "--json"))
    assert said["strays"] == [] and said["givenUp"], said
    aviary.do("plan", code=0 if len([s for s in before.values() if s["pid"]]) == 3 else 2)
    aviary.do("apply")
    assert aviary.ready() and "no changes" in aviary.do("plan")


def interrupted(aviary, number, words, steps=1, undo=None):
    """Begins a change, and sends the launcher a signal after some steps. Returns the process, and what it printed after these steps.

    On a busy machine the change may be complete before this test reads the steps. Then `undo` reverts it, and the test tries again.
    """
    for _ in range(6):
        process = aviary.begin(*words)
        steps_until(process, steps)
        process.send_signal(number)
        if number == signal.SIGSTOP:
            if process.poll() is None:
                return process, ""
            process.communicate()
        else:
            _, err = process.communicate(timeout=90)
            if process.returncode != 0:
                return process, err
        if undo:
            aviary.do(*undo)
    raise AssertionError(f"{words} was always complete before the signal")


def test_the_check_of_the_majority_notices_a_leader_without_one():
    class Told(Majority):
        """A leader of three servers that says how many followers it has."""
        followers = 1

        def ask(self, port, word):
            members = "".join(f"server.{number}=localhost:1:2:participant\n" for number in (1, 2, 3))
            return members if word == "conf" else f"zk_server_state\tleader\nzk_synced_followers\t{self.followers}\n"
    majority = Told(lambda: [2181])
    eventually(lambda: majority.looks > 3, 20, "a leader with a majority")
    assert not majority.missed
    majority.followers = 0
    eventually(lambda: majority.missed, 20, "a leader without a majority")
    majority.over = True
    majority.join(10)


@pytest.mark.parametrize("change", [("scale", 5), ("replace", "leader"), ("scale", 1), ("roll",)], ids=lambda words: words[0] + str(words[-1]))
@pytest.mark.budget(500)
def test_apply_completes_a_change_after_the_launcher_was_killed_at_any_step(aviary, load, change):
    """The test kills the launcher at its first step, then at its second, and so on, until a change ends before the kill."""
    aviary.do("up", "--detach")
    writing = load(2)
    majority = Majority(lambda: on_record(aviary))
    addresses = set(aviary.addresses().split(","))
    reached = 0
    while True:
        words = [aviary.leader() if word == "leader" else word for word in change]
        process = aviary.begin(*words)
        reached += 1
        seen = steps_until(process, reached)
        process.kill()
        process.communicate()
        if len(seen) < reached:
            break
        # `apply` examines the servers again and takes the open steps. Afterwards no step is left.
        aviary.do("apply")
        assert "no changes" in aviary.do("plan")
        aviary.ready()
        assert len(aviary.servers()) == {"scale": change[-1], "replace": 3, "roll": 3}[change[0]]
        if change[0] == "replace":
            assert set(aviary.addresses().split(",")) == addresses
        if change[0] == "scale":
            aviary.do("scale", 3)
        writing.go_on(f"killed at: {STEP.match(seen[-1].strip())[1][:20]}", aviary)
    assert reached > 3, f"only {reached} steps"
    aviary.do("apply")
    writing.go_on("the last", aviary)
    majority.end()
    writing.end(aviary)


@pytest.mark.parametrize("who", ["leader", "follower", "joiner"])
def test_a_server_that_dies_during_a_change_is_started_again(aviary, load, who):
    """The launcher still completes the change, and no acknowledged write is lost."""
    aviary.do("up", "--detach")
    writing = load(2)
    leader = aviary.leader()
    process = aviary.begin("scale", 5)
    # The launcher starts both new servers first. Then it waits for each of them and adds it, one after the other.
    seen = steps_until(process, 3)
    victim = {"leader": leader, "follower": next(n for n in (1, 2, 3) if n != leader), "joiner": 4}[who]
    pid = aviary.servers()[victim]["pid"]
    assert pid, seen
    os.kill(pid, signal.SIGKILL)
    _, err = process.communicate(timeout=90)
    assert process.returncode == 0, "".join(seen) + err
    # On a busy machine the change may have ended just before the kill.
    if "no changes" not in aviary("plan")[1]:
        aviary.do("apply")
        assert "no changes" in aviary.do("plan")
    aviary.ready()
    after = aviary.servers()
    assert sorted(after) == [1, 2, 3, 4, 5] and after[victim]["pid"] not in (None, pid)
    writing.go_on(f"kill -9 of the {who} during scale 5", aviary)
    writing.end(aviary)


def test_changes_by_another_administrator_are_corrected_or_reported(aviary):
    """The launcher adds a removed server again, because the change needs it. It reports an added server and does not manage it."""
    aviary.do("up", "--detach", "-n", 4)
    other = clients.kazoo(aviary.addresses())
    kind, digest = (aviary.folder / "home" / "local" / "operator").read_text().split("\n")[0], "digest"
    other.add_auth(digest, kind)

    def meanwhile(words, undo=None, **change):
        process, _ = interrupted(aviary, signal.SIGSTOP, words, undo=undo)
        change_until_taken(other, **change)
        process.send_signal(signal.SIGCONT)
        _, err = process.communicate(timeout=90)
        return process.returncode, err
    try:
        code, err = meanwhile(("scale", 5), undo=("scale", 4), leaving="2")
        assert code == 0 and "add server 2 as participant" in err, err
        assert sorted(aviary.servers())[:4] == [1, 2, 3, 4] and len(aviary.servers()) == 5 and "no changes" in aviary.do("plan")
        port = places.free_port()
        code, err = meanwhile(("roll",), joining=f"server.9=localhost:{places.free_port()}:{places.free_port()}:observer;{port}")
        assert code == 1 and "The ensemble has a server 9 that aviary did not start" in err and "aviary remove 9" in err, err
        # The command from the message removes server 9, and the launcher then completes the roll.
        code, _, err = aviary("remove", 9)
        assert code == 0 and "remove server 9" in err and "An earlier change of local was interrupted" in err, err
        assert "no changes" in aviary.do("plan")
        aviary.ready()
    finally:
        clients.let_go(other)


def change_until_taken(client, joining=None, leaving=None):
    """Changes the members as another administrator. Repeats it until it is in force, because a change of the launcher may be open."""
    number = (joining or f"server.{leaving}=").split("=")[0] + "="

    def attempt():
        try:
            data = client.reconfig(joining=joining, leaving=leaving, new_members=None)[0]
        except KazooException:
            data = client.get("/zookeeper/config")[0]
        return (number in data.decode()) == (joining is not None)
    eventually(attempt, 30, f"the change of {number}")


def test_ctrl_c_leaves_an_ensemble_that_serves(aviary):
    aviary.do("up", "--detach")
    process, err = interrupted(aviary, signal.SIGINT, ("scale", 5), steps=3, undo=("scale", 3))
    assert process.returncode == 75 and "To continue: 'aviary apply" in err, err
    eventually(lambda: aviary.status()["quorum"]["mayFail"] is not None, 20, "a quorum")
    code, out, _ = aviary("plan")
    assert code == 2 and "add server" in out
    aviary.do("apply")
    assert len(aviary.servers()) == 5 and aviary.ready()


def spec(aviary, servers, **config):
    """A spec file of the ensemble 'made': {id: (ports, role)}."""
    lines = ["version: 1", "ensemble: made"]
    if config:
        lines += ["config:"] + [f"  {key}: {value}" for key, value in config.items()]
    lines.append("servers:")
    for number, (ports, role) in servers.items():
        names = ", ".join(f"{name}: {port}" for name, port in zip(("client", "quorum", "election", "admin"), ports))
        lines += [f"  - id: {number}", f"    ports: {{{names}}}", f"    role: {role}"]
    path = aviary.folder / "made.yaml"
    path.write_text("\n".join(lines) + "\n")
    return path


def test_an_edited_spec_is_planned_and_applied(aviary, load):
    def ports():
        return [places.free_port() for _ in range(4)]
    wanted = {number: (ports(), "participant") for number in (1, 2, 3)}
    aviary.do("up", "--detach", spec(aviary, wanted))
    writing = load(2)
    assert "no changes" in aviary.do("plan", spec(aviary, wanted))

    # An observer joins. Then it becomes a participant while server 1 becomes an observer. Then the ports and the settings change.
    wanted[4] = (ports(), "observer")
    said = json.loads(aviary.do("plan", "--json", spec(aviary, wanted), code=2))
    assert [step["step"] for step in said["steps"]][:1] == ["start-joiner"] and said["changes"] is True
    assert all(step["margin"]["mayFail"] is not None for step in said["steps"])
    aviary.do("apply", spec(aviary, wanted))
    assert aviary.mode(4) == "observer"
    writing.go_on("an observer", aviary)

    wanted[4] = (wanted[4][0], "participant")
    wanted[1] = (wanted[1][0], "observer")
    aviary.do("apply", spec(aviary, wanted))
    assert aviary.mode(1) == "observer" and aviary.mode(4) in ("leader", "follower")
    writing.go_on("roles", aviary)

    moved = {number: ([old[0][0], places.free_port(), places.free_port(), old[0][3]], old[1]) for number, old in wanted.items()}
    aviary.do("apply", spec(aviary, moved))
    assert aviary.ready()
    writing.go_on("quorum and election ports", aviary)

    for number in moved:
        moved[number][0][0] = places.free_port()
    aviary.do("apply", spec(aviary, moved))
    assert sorted(server["client"] for server in aviary.servers().values()) == sorted(f"localhost:{p[0]}" for p, _ in moved.values())
    writing.go_on("client ports", aviary)

    before = aviary.servers()
    aviary.do("apply", spec(aviary, moved, preAllocSize=5000))
    assert all(before[number]["pid"] != server["pid"] for number, server in aviary.servers().items()), "new settings restart all servers"
    writing.go_on("settings", aviary)
    aviary.do("wait", "--for", "ready")
    assert "no changes" in aviary.do("plan", spec(aviary, moved, preAllocSize=5000))
    writing.end(aviary)


def test_up_with_an_outdated_spec_starts_the_present_servers(aviary):
    path = aviary.folder / "local.yaml"
    path.write_text("servers: [{id: 1}, {id: 2}, {id: 3}]\n")
    aviary.do("up", "--detach", path)
    aviary.do("replace", 1)
    aviary.do("down")
    aviary.do("up", "--detach", path)
    assert sorted(aviary.servers()) == [2, 3, 4]
    aviary.do("scale", 5)
    aviary.do("down")
    code, _, err = aviary("up", "--detach", path)
    assert code == 0 and "has the servers 2, 3, 4, 5 and 6, and the spec has 1, 2 and 3" in err and f"aviary apply {path}" in err, err
    assert sorted(aviary.servers()) == [2, 3, 4, 5, 6]


def test_up_with_an_edited_spec_does_not_change_running_servers(aviary):
    def ports():
        return [places.free_port() for _ in range(4)]
    wanted = {number: (ports(), "participant") for number in (1, 2, 3)}
    aviary.do("up", "--detach", spec(aviary, wanted, maxClientCnxns=80))
    before = aviary.servers()

    edited = spec(aviary, wanted, maxClientCnxns=90)
    code, out, err = aviary("up", "--detach", edited)
    assert code == 0 and f"the running servers differ from the spec: maxClientCnxns 80 → 90. To change them: 'aviary apply {edited}'" in err, err
    assert "was edited by hand" not in aviary("doctor")[1]
    assert "no changes" in aviary.do("plan", spec(aviary, wanted, maxClientCnxns=80))
    # The edited setting does not make `roll 1` restart the other servers.
    code, _, err = aviary("roll", 1, "--binary", places.aviary_binary())
    restarts = [step for step in check_steps(err) if step.startswith("restart")]
    assert code == 0 and restarts == [f"restart server 1 with {places.aviary_binary()}"], err
    after = aviary.servers()
    assert [number for number in before if before[number]["pid"] != after[number]["pid"]] == [1]

    said = json.loads(aviary.do("plan", "--json", spec(aviary, wanted, maxClientCnxns=90), code=2))
    whys = [step["reasons"] for step in said["steps"] if step["step"] == "reload"]
    assert whys == [[{"key": "maxClientCnxns", "old": "80", "new": "90"}]] * 3
    assert aviary.do("plan", edited, code=2).count(": maxClientCnxns 80 → 90 ") == 3

    # No server runs, so `up` uses the edited settings and says so.
    aviary.do("down")
    code, _, err = aviary("up", "--detach", edited)
    assert code == 0 and "starting with the changes of the spec: maxClientCnxns 80 → 90" in err, err
    assert "no changes" in aviary.do("plan", edited)
    files = [(aviary.folder / "home" / "made" / str(number) / "zoo.cfg").read_text() for number in (1, 2, 3)]
    assert all("maxClientCnxns=90" in text for text in files)


def test_apply_raises_a_limit_and_opens_a_port_while_every_server_is_full(aviary):
    file = aviary.folder / "made.yaml"
    file.write_text("version: 1\nensemble: made\nservers: 3\nconfig: {maxClientCnxns: 2}\n")
    aviary.do("up", "--detach", file)
    held = [zkwire.Session(*server["client"].split(":")) for server in aviary.servers().values() for _ in range(2)]
    provider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
    file.write_text(f"version: 1\nensemble: made\nservers: 3\nconfig: {{maxClientCnxns: 50, metricsProvider.className: {provider}}}\n")
    aviary.do("apply", file)
    assert "no changes" in aviary.do("plan", file)
    ports = [server["ports"]["metrics"] for server in json.loads(aviary.do("spec", "--json"))["servers"]]
    for port in ports:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=20) as answer:
            assert b"znode_count" in answer.read()
    # The ports close again when the spec no longer names the service.
    file.write_text("version: 1\nensemble: made\nservers: 3\nconfig: {maxClientCnxns: 50}\n")
    aviary.do("apply", file)
    for port in ports:
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", port), 20)
    for each in held:
        each.sock.close()


def test_the_launcher_says_whether_a_change_makes_the_spec_file_outdated(aviary):
    file = aviary.folder / "five.yaml"
    ports = [[places.free_port() for _ in range(4)] for _ in range(3)]
    lines = [f"{{id: {n}, ports: {{client: {c}, quorum: {q}, election: {e}, admin: {a}}}}}" for n, (c, q, e, a) in enumerate(ports, 1)]
    file.write_text(f"version: 1\nensemble: made\nservers: [{', '.join(lines)}]\nconfig: {{maxClientCnxns: 80}}\n")
    aviary.do("up", "--detach", file)
    code, _, err = aviary("roll", 1)
    assert code == 0 and f"{file}" not in err, err
    # After a replacement the file still describes this ensemble. `replace` says so, once.
    for old, new in ((3, 4), (1, 5)):
        code, out, err = aviary("replace", old)
        assert code == 0 and f"server {old} is now server {new}" in err and "The file needs no edit." in err, err
        assert "Clients now connect to" not in out, out
        code, out, err = aviary("plan", file)
        assert code == 0 and "no changes" in out and "is now server" not in err, out + err
    assert "nothing to change" in aviary.do("apply", file)
    new = max(aviary.servers())
    assert sorted(aviary.servers()) == [2, 4, 5]
    # After `remove`, the file still wants three servers. `apply` adds one with a new id.
    aviary.do("remove", 2)
    assert "add server 6" in aviary.do("plan", file, code=2)
    aviary.do("apply", file)
    assert sorted(aviary.servers()) == [4, 5, 6] and "no changes" in aviary.do("plan", file)
    new = 6

    file.write_text(aviary.do("spec"))
    assert "no changes" in aviary.do("plan", file)
    assert aviary.do("spec") == file.read_text()
    code, _, err = aviary("up", "--detach", file)
    assert code == 0 and "differs" not in err, err
    code, _, err = aviary("scale", 4)
    assert code == 0 and "With 4 voting servers, 1 may fail. An even number survives no more failures" in err, err
    assert f"The file {file} is out of date: " in err and f"aviary spec --ensemble made > {file}" in err, err
    aviary.do("apply", file)
    assert sorted(aviary.servers()) == [4, 5, new]
    count = aviary.folder / "count.yaml"
    count.write_text("version: 1\nensemble: made\nservers: 3\nconfig: {maxClientCnxns: 80}\n")
    assert "no changes" in aviary.do("plan", count), "a spec with only the number of servers fits any ids"


def test_remove_warns_that_no_server_may_fail_and_says_how_to_undo_it(aviary):
    file = aviary.folder / "orders.yaml"
    file.write_text("servers: 3\n")
    for words in (("plan", file), ("apply", file), ("roll", file)):
        code, _, err = aviary(*words)
        assert code == 69 and "there is no ensemble orders" in err and f"Start it: aviary up {file}" in err, err
    aviary.do("up", "--detach", file)
    code, _, err = aviary("remove", 1, 2)
    lines = err.splitlines()
    assert code == 0 and lines[0].startswith("With 1 voting server, none may fail. Until now, the ensemble could lose 1 server."), err
    assert "To have 3 voting servers again: aviary scale 3" in lines, err
    # `scale` counts the servers that are left after an interrupted change. Only the newest server leaves, and the others stay.
    aviary.do("scale", 6)
    process, err = interrupted(aviary, signal.SIGINT, ("scale", 3), undo=("scale", 6))
    assert process.returncode == 75, err
    before = sorted(aviary.servers())
    aviary.do("scale", 5)
    after = sorted(aviary.servers())
    assert len(after) == 5 and set(after) >= set(before[:5]) and "no changes" in aviary.do("plan")


def test_an_impossible_number_is_refused_and_named(aviary):
    for words, what in ((("scale", -1), "not -1"), (("wait", "--timeout", -1), "not -1"), (("apply", "--timeout", -2.5), "not -2.5"),
                        (("remove", -3), "not -3"), (("add", "-n", -1), "1 to 254")):
        code, _, err = aviary(*words)
        assert code == 64 and what in err and "Unknown option" not in err, (words, err)


def test_a_saved_plan_is_refused_after_the_members_have_changed(aviary):
    aviary.do("up", "--detach")
    aviary.do("scale", 4)
    text = aviary.folder / "five.yaml"
    text.write_text("version: 1\nensemble: local\nservers: 3\n")
    plan = aviary.folder / "three.plan"
    aviary.do("plan", text, "--out", plan, code=2)
    assert "remove server 4" in plan.read_text()
    aviary.do("add", "--observer")
    code, _, err = aviary("apply", plan)
    assert code == 1 and "the plan was made for configuration" in err
    aviary.do("plan", text, "--out", plan, code=2)
    aviary.do("apply", plan)
    assert sorted(aviary.servers()) == [1, 2, 3]


def test_a_refused_change_says_why_and_what_to_type(aviary):
    assert aviary("plan")[0] == 69
    aviary.do("up", "--detach", "-n", 1)
    code, _, err = aviary("roll")
    assert code == 1 and "--accept-outage" in err
    aviary.do("roll", "--accept-outage")
    aviary.do("wait", "--for", "ready")
    code, _, err = aviary("remove", 1)
    assert code == 64 and "no participant" in err
    code, _, err = aviary("remove", 7)
    assert code == 64 and "there is no server 7" in err
    # Without a leader the launcher does not know how many servers are needed, so the step shows no numbers.
    aviary.do("kill", 1)
    code, _, err = aviary("roll", "--accept-outage")
    assert code == 0 and "] start server 1\n" in err and "0 up to date" not in err.split("start server 1")[1].splitlines()[0], err
    aviary.do("down")
    code, _, err = aviary("plan")
    assert code == 69 and "aviary up" in err


def test_roll_does_not_start_a_server_that_was_stopped(aviary):
    aviary.do("up", "--detach", "-n", 4)
    other = aviary.one("follower")
    before = aviary.servers()
    aviary.do("stop", other)
    # With four voting servers, three are needed, so no other server may restart.
    code, _, err = aviary("roll")
    assert code == 1 and f"Type: aviary start {other}, and then repeat your command" in err, err
    assert aviary.servers()[other]["pid"] is None
    aviary.do("start", other)
    aviary.do("wait", "--for", "synced")
    aviary.do("remove", other)
    code, _, err = aviary("start", other)
    assert code == 64 and f"removed/{other}-" in err and "aviary add" in err, err
    last = aviary.one("follower")
    aviary.do("scale", 5)
    aviary.do("stop", last)
    code, _, err = aviary("roll")
    assert code == 0 and f"aviary start {last}" in err and f"start server {last}" not in err, err
    after = aviary.servers()
    assert after[last]["state"] == "stopped" and all(after[number]["pid"] != before[number]["pid"] for number in before if number in after)
    code, _, err = aviary("scale", 3)
    assert code == 0 and (f"Server {last} stays stopped" in err or last not in aviary.servers()), err


def test_a_refused_change_is_not_done_later(aviary):
    """The launcher records a change only if it accepts it. If the launcher is killed, the next verb completes the change and says so."""
    aviary.do("up", "--detach", "-n", 1)
    [pid] = [server["pid"] for server in aviary.servers().values()]
    code, _, err = aviary("roll")
    assert code == 1 and "Nothing was changed. Type: aviary scale 3" in err and "stay on record" not in err, err
    assert "no changes" in aviary.do("plan") and "is not complete" not in aviary("status")[2]
    code, _, err = aviary("scale", 3)
    assert code == 0 and "restart" not in err and "earlier change" not in err, err
    assert aviary.servers()[1]["pid"] == pid
    interrupted(aviary, signal.SIGKILL, ("roll", 1))
    code, _, err = aviary("roll", 2)
    assert code == 0 and "An earlier change of local was interrupted. Its open steps are done now, too: server 1: roll" in err, err
    assert aviary.servers()[1]["pid"] != pid and "no changes" in aviary.do("plan")


def test_a_change_names_a_paused_server_and_the_command_that_resumes_it(aviary):
    aviary.do("up", "--detach")
    leader = aviary.leader()
    paused = next(number for number in aviary.servers() if number != leader)
    aviary.do("pause", paused)
    for words in ("roll",), ("scale", 5):
        code, _, err = aviary(*words)
        assert code == 1 and f"server {paused} is paused" in err and f"Type: aviary resume {paused}, and then repeat your command" in err, err
    plan = aviary.folder / "four.yaml"
    plan.write_text("ensemble: local\nservers: 4\n")
    assert f"aviary resume {paused}" in aviary.do("plan", plan, code=1)
    assert "is not complete" not in aviary("status")[2]
    # The message names `leader move` to try again, because `apply` does not move the leader.
    code, _, err = aviary("leader", "move", paused, "--timeout", 1)
    assert code == 1 and f"server {leader} still leads: server {paused} is not up to date after 1 s. It is paused. Type: aviary resume {paused}" in err, err
    assert f"aviary leader move {paused}" in err and "apply" not in err, err
    # The launcher also names the paused servers if there is no quorum.
    aviary.do("pause", leader)
    aviary.do("pause", *[number for number in aviary.servers() if number not in (leader, paused)])
    code, _, err = aviary("roll", "--timeout", 1)
    assert code == 69 and "there is no leader after 1 s. Type: aviary resume 1 2 3" in err, err
    aviary.do("resume", 1, 2, 3)
    aviary.do("apply", "--abandon")
    aviary.do("wait")
    aviary.do("leader", "move", paused)
    assert aviary.leader() == paused
    aviary.do("kill", leader)
    code, _, err = aviary("leader", "move", leader, "--timeout", 1)
    assert code == 1 and f"Type: aviary start {leader}; then repeat your command: aviary leader move {leader}" in err, err


def test_foreground_up_also_manages_servers_that_join_later(aviary):
    process = aviary.begin("up")
    drain = threading.Thread(target=process.communicate, daemon=True)
    try:
        aviary.ready()
        drain.start()
        aviary.do("scale", 5)
        aviary.do("scale", 3)
        aviary.do("replace", aviary.leader())
        new = max(aviary.servers())
        victim = aviary.servers()[new]["pid"]
        os.kill(victim, signal.SIGKILL)
        eventually(lambda: aviary.status()["ready"] and aviary.servers()[new]["pid"] != victim, 30, "the new server's restart")
        pids = [server["pid"] for server in aviary.servers().values()]
        process.send_signal(signal.SIGINT)
        drain.join(30)
        eventually(lambda: not [pid for pid in pids if os.path.exists(f"/proc/{pid}")], 30, "the end of every server")
    finally:
        process.kill()


def test_only_one_change_runs_at_a_time(aviary):
    aviary.do("up", "--detach")
    process, _ = interrupted(aviary, signal.SIGSTOP, ("scale", 5), undo=("scale", 3))
    try:
        code, _, err = aviary("apply")
        assert code == 1 and f"process {process.pid} is changing local" in err
    finally:
        os.kill(process.pid, signal.SIGCONT)
    process.communicate(timeout=60)
    assert process.returncode == 0 and len(aviary.servers()) == 5
