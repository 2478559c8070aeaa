"""Changes of ensembles that the launcher does not start, with servers of Apache ZooKeeper, of Aviary, and of both."""
import itertools
import json
import re
import threading
import time

import pytest
from kazoo.security import make_acl, make_digest_acl

from harness import clients
from harness.dynamic import Dynamic, roles
from harness.external import spec, three
from harness.launcher import Launcher, check_steps, steps_until
from harness.load import Load, Majority, end
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(200)]

# The kinds of the servers 1 to 5. Server 3 leads at first. Servers 4 and 5 join later.
COMPOSITIONS = {"apache": ("apache",) * 5, "ours-leads": ("apache", "aviary", "aviary", "apache", "aviary"),
                "apache-leads": ("aviary", "aviary", "apache", "aviary", "apache"), "ours": ("aviary",) * 5}


class Elsewhere(Dynamic):
    """An ensemble whose servers have one address for each other and another one for clients."""

    def line(self, role="participant"):
        line, _, port = super().line(role).rpartition(":")
        return f"{line.rpartition(';')[0]};127.0.0.2:{port}"

    def make(self, number, kind, lines):
        server = super().make(number, kind, lines)
        server.host = "127.0.0.2"
        return server


@pytest.mark.parametrize("kinds", [("apache", "aviary", "apache"), ("aviary", "aviary", "aviary")], ids=["mixed", "ours"])
def test_the_launcher_works_with_separate_addresses_for_clients(tmp_path, started, kinds):
    aviary = Launcher(tmp_path)
    ensemble, options, Addresses = three(tmp_path, started, kinds, Elsewhere)
    first, path = ensemble[1].address, tmp_path / "imported.yaml"
    aviary.do("import", first, "--name", "foreign", "--out", path)
    assert path.read_text().count("    host: 127.0.0.1\n    clientHost: 127.0.0.2\n") == 3
    assert "no changes" in aviary.do("plan", path, *options)
    status = json.loads(aviary.do("status", path, "--json"))
    assert status["ready"] and [s["client"] for s in status["servers"]] == ensemble.addresses().split(",")
    assert "does not answer" not in aviary("check", path)[1]
    # This spec has the client address of one server. The launcher finds the others in the committed configuration.
    one = tmp_path / "one.yaml"
    one.write_text(re.sub(r"(?m)^    clientHost: .*\n", "", path.read_text()).replace("    host: 127.0.0.1\n", "    host: 127.0.0.1\n    clientHost: 127.0.0.2\n", 1))
    assert "no changes" in aviary.do("plan", one, *options)
    code, out, err = aviary("leader", "move", "2", one, *options)
    assert code == 0 or "choose their successors" in err, err
    assert ("made an observer for a moment" in err) == ("apache" in kinds)
    eventually(lambda: ensemble.leader() is not None, 20, "a leader")

    # A new server can have a separate client address too.
    line = ensemble.line()
    path.write_text(path.read_text() + re.sub(r"127.0.0.1:(\d+):(\d+):participant;127.0.0.2:(\d+)",
        r"  - id: 4\n    host: 127.0.0.1\n    clientHost: 127.0.0.2\n    ports: {client: \3, quorum: \1, election: \2}\n", line))
    apply_with_joiners(aviary, ensemble, path, options, {4: (line, "aviary")})
    assert "no changes" in aviary.do("plan", path, *options)
    assert "no changes" in aviary.do("plan", path, *options)
    # Without any `clientHost` the launcher reaches no server, and its message names the key.
    nowhere = tmp_path / "nowhere.yaml"
    nowhere.write_text(re.sub(r"(?m)^    clientHost: .*\n", "", path.read_text()))
    code, _, err = aviary("plan", nowhere, *options)
    assert code == 69 and "clientHost" in err, err


def apply_with_joiners(aviary, ensemble, path, options, joiners):
    """Applies a spec, and starts each new server when `apply` shows its members. `joiners` is {number: (line, kind)}."""
    process = aviary.begin("apply", path, *options)
    said = []
    reader = threading.Thread(target=lambda: said.extend(process.stderr), daemon=True)
    reader.start()
    for number, (line, kind) in joiners.items():
        eventually(lambda: any(f"  server.{number}=" in text and ":observer;" in text for text in said), 30,
                   f"the line of server {number} in {''.join(said)}")
        ensemble.line = lambda role="participant", line=line: line
        ensemble.join(number, kind)
        del ensemble.line
    assert process.wait(60) == 0, "".join(said)
    reader.join(10)
    check_steps("".join(said))


def settle(aviary, path, options):
    """Waits until the plan is empty. A follower may lack the newest writes at the moment when the launcher asks."""
    eventually(lambda: "no changes" in aviary.do("plan", path, *options), 40, "a plan without changes")


def leave(aviary, ensemble, path, options, left):
    """Applies a spec that lacks the servers `left`. Then stops these servers, as `apply` says."""
    code, out, err = aviary("apply", path, *options)
    assert code == 0, err
    check_steps(err)
    for number in left:
        said = f"server {number} has left the ensemble: you can stop it now"
        # A committed configuration may not be active yet. So a test write must succeed before a removed server may stop.
        assert err.count(said) == 1 and re.search(f"remove server {number} .*check the new members with one test write.*{said}", err, re.S), err
        ensemble[number].stop()
        del ensemble.servers[number], ensemble.lines[number]
    return out


@pytest.mark.parametrize("kind", ["apache", "aviary"])
@pytest.mark.budget(300)
def test_apply_of_5_3_1_and_3_members_loses_no_acknowledged_write(tmp_path, started, kazoo, kind):
    """With standaloneEnabled=false, Apache ZooKeeper can also shrink to one participant and grow again."""
    aviary = Launcher(tmp_path)
    ensemble, options, where = three(tmp_path, started, (kind,) * 3)
    writing = Load(ensemble.addresses(), 3)
    try:
        def grow(*numbers):
            new = {number: (ensemble.line(), kind) for number in numbers}
            lines = {**ensemble.lines, **{number: line for number, (line, _) in new.items()}}
            apply_with_joiners(aviary, ensemble, spec(tmp_path, lines), options, new)
            writing.go_on(f"{len(lines) - len(numbers)} to {len(lines)}", where)

        def shrink(count):
            leader = eventually(ensemble.leader, 40, "a leader")
            # The leader leaves too. Of the other servers, those with the lowest ids leave, so that new servers replace the first ones.
            left = [leader, *[n for n in ensemble.lines if n != leader]][:len(ensemble.lines) - count]
            lines = {n: line for n, line in ensemble.lines.items() if n not in left}
            leave(aviary, ensemble, spec(tmp_path, lines), options, left)
            writing.go_on(f"{count + len(left)} to {count}, without the leader", where)
        grow(4, 5)
        shrink(3)
        shrink(1)
        assert roles(kazoo(ensemble.addresses())) == dict.fromkeys(ensemble.lines, "participant")
        grow(6, 7)
        settle(aviary, spec(tmp_path, ensemble.lines), options)
        writing.end(where)
    finally:
        end(writing)


@pytest.mark.parametrize("kinds", [("apache",) * 3, ("aviary",) * 3, ("apache", "aviary", "aviary"), ("aviary", "aviary", "apache")],
                         ids=["apache", "ours", "ours-leads", "apache-leads"])
def test_the_leader_is_moved(tmp_path, started, kazoo, kinds):
    """Aviary's leader hands over at once. If a server is Apache ZooKeeper's, the launcher makes the leader an observer for a moment."""
    aviary = Launcher(tmp_path)
    ensemble, options, where = three(tmp_path, started, kinds)
    path = spec(tmp_path, ensemble.lines)
    writing = Load(ensemble.addresses(), 2)
    try:
        for _ in range(2):
            before = eventually(ensemble.leader, 40, "a leader")
            wanted = next(n for n in (1, 2, 3) if n != before)
            code, out, err = aviary("leader", "move", wanted, path, *options)
            assert ("made an observer for a moment" in err) == ("apache" in kinds), err
            # A leader of Aviary names its successor. Apache ZooKeeper's servers elect one, and may never elect the wanted one.
            assert code == 0 or (code == 1 and kinds[before - 1] == "apache" and "choose their successors" in err), err
            leader = eventually(ensemble.leader, 40, "a leader")
            assert code == 1 or leader == wanted
            assert kinds[before - 1] == "apache" or "succeeded" in out
            settle(aviary, path, options)
            writing.go_on(f"leader move {wanted}, from {kinds[before - 1]} {before}", where)
            print(out)
        writing.end(where)
    finally:
        end(writing)


def changes(steps):
    """The number of announced steps that change something. Steps that wait do not count, because their number varies."""
    return sum(not check_steps(step)[0].startswith("wait") for step in steps)


# The moments at which the test kills the launcher. Both changes below have two steps that change something.
MOMENTS = {"at the first change": lambda steps: changes(steps) == 1,
           "at what follows it": lambda steps: changes(steps[:-1]) == 1,
           "at the second change": lambda steps: changes(steps) == 2}


@pytest.mark.parametrize("change", ["leader move", "roles"])
@pytest.mark.budget(400)
def test_apply_restores_the_members_after_a_killed_change(tmp_path, started, change):
    """In the middle of a leader move, Apache ZooKeeper's leader has no vote. `apply` gives it back."""
    aviary = Launcher(tmp_path)
    ensemble, options, where = three(tmp_path, started, ("apache",) * 3)
    whole = spec(tmp_path, ensemble.lines).rename(tmp_path / "whole.yaml")
    writing = Load(ensemble.addresses(), 2)
    majority = Majority(lambda: [int(line.rsplit(":", 1)[1]) for line in ensemble.lines.values()], 2.0)
    try:
        for again, (moment, reached) in itertools.product((False, True), MOMENTS.items()):
            before = eventually(ensemble.leader, 40, "a leader")
            other = next(n for n in (1, 2, 3) if n != before)
            if change == "roles":
                # The leader and one other server become observers, so the last participant leads.
                words = ("apply", spec(tmp_path, ensemble.lines, {before: "observer", other: "observer"}), *options)
            else:
                words = ("leader", "move", other, whole, *options)
            process = aviary.begin(*words)
            seen = steps_until(process, reached)
            process.kill()
            process.communicate()
            assert seen and reached(seen), f"{moment}: {seen}"
            # In the second round, the test first repeats the killed leader move. Then `apply` restores all roles.
            if change == "leader move" and again:
                code, _, err = aviary(*words)
                assert code == 0 or "choose their successors" in err, err
            code, _, err = aviary("apply", whole, *options)
            assert code == 0, err
            check_steps(err)
            settle(aviary, whole, options)
            writing.go_on(f"killed {moment}", where)
        majority.end()
        writing.end(where)
    finally:
        end(writing)


def test_a_plan_waits_for_a_leader_that_is_slow_to_answer(tmp_path, started):
    """The leader answers `srvr`, but a new session takes longer than one attempt of the launcher. A busy machine causes the same."""
    aviary = Launcher(tmp_path)
    # By default, a leader gives up after two seconds without its followers. Then no server would answer `srvr`, and the plan may end.
    ensemble, _, _ = three(tmp_path, started, ("aviary",) * 3, **{"aviary.leaderTimeoutMs": 0, "syncLimit": 30})
    path = spec(tmp_path, ensemble.lines)
    for number in (1, 2):
        ensemble[number].pause()
    process = aviary.begin("plan", path)
    time.sleep(2.5)
    assert process.poll() is None, process.communicate()
    for number in (1, 2):
        ensemble[number].resume()
    out, err = process.communicate(timeout=30)
    assert process.returncode == 0 and "no changes" in out, out + err


def test_every_verb_accepts_the_spec_or_says_what_to_type(tmp_path, started):
    """The test types the commands that a new user would try."""
    aviary = Launcher(tmp_path)
    ensemble, options, _ = three(tmp_path, started, ("apache", "aviary", "apache"))
    path = spec(tmp_path, ensemble.lines)

    def say(code, text, *words):
        ended, out, err = aviary(*words)
        assert ended == code and text in out + err, f"{words}: {ended}\n{out}\n{err}"
        return out
    assert json.loads(say(0, '"ready":true', "status", path, "--json"))["servers"][2]["mode"] == "leader"
    assert say(0, "3", "leader", path).strip() == "3"
    say(0, "foreign is ready", "wait", path)
    say(0, "foreign is synced", "wait", path, "--for", "synced")
    # The doctor also says that there is no backup.
    examined = say(0, f"aviary backup DIR --spec {path}", "doctor", path)
    # These servers have no secret.
    for said in (examined, say(0, "", "check", path)):
        assert "quorum ports of server 2" in " ".join(said.split()) and said.splitlines()[-1] == "0 errors, 1 warning"
    for words in (("add", path), ("remove", "2", path), ("replace", "2", path), ("scale", "5", path)):
        say(64, f"Edit 'servers' in {path}", *words)
    ensemble[1].stop()
    say(0, "no answer", "status", path)
    say(1, f"server 1 does not answer srvr at {ensemble[1].address}", "doctor", path)
    say(69, f"server 1 does not answer. Details: 'aviary status {path}'", "wait", path, "--timeout", "0.2")
    say(1, "It does not answer there: start it", "apply", path, *options, "--timeout", "5")
    ensemble[1].start().wait_serving()

    # `apply` names all new servers at once, because the operator has to start them.
    more = spec(tmp_path, {**ensemble.lines, 4: ensemble.line(), 5: ensemble.line()})
    code, _, err = aviary("apply", more, *options, "--timeout", "5")
    assert code == 1 and err.count("(it joins as an observer)") == 2, err
    assert "start server 4 now" in err and "start server 5 now" in err and "start it with the members shown above. To continue, type the same again" in err
    # The launcher has no files of a server that it did not start, so the plan has no step that moves them.
    steps = json.loads(say(2, "confirm", "plan", spec(tmp_path, {n: ensemble.lines[n] for n in (2, 3)}), *options, "--json"))["steps"]
    assert [step["step"] for step in steps] == ["remove", "confirm", "stop"]


@pytest.mark.parametrize("kind", ["apache", "aviary"])
def test_apply_needs_only_the_right_to_change_members(tmp_path, started, kazoo, kind):
    """The credential does not allow the test write at the root. But the refusal is a transaction too, so it confirms the new members."""
    aviary = Launcher(tmp_path)
    ensemble, _, _ = three(tmp_path, started, (kind,) * 3)
    client = kazoo(ensemble.addresses())
    client.add_auth("digest", "super:secret")
    client.set_acls("/zookeeper/config", [make_digest_acl("operator", "word", all=True), make_acl("world", "anyone", read=True)])
    client.set_acls("/", [make_acl("world", "anyone", read=True)])
    credential = tmp_path / "operator"
    credential.write_text("operator:word\n")
    options = ("--credential", credential, "--timeout", "40")
    # Otherwise the change may begin with one more step, which waits for a follower.
    settle(aviary, spec(tmp_path, ensemble.lines), options[:2])
    out = leave(aviary, ensemble, spec(tmp_path, {n: ensemble.lines[n] for n in (1, 3)}), options, [2])
    assert "Done: 3 steps in " in out
    assert "it may not create a znode at /, so nothing was measured" in out, "a refused test write is not an outage"
    eventually(lambda: roles(client) == {1: "participant", 3: "participant"}, what="two members at the server of the client")


@pytest.mark.parametrize("composition", ["apache", "apache-leads"])
def test_apply_completes_a_change_after_a_server_was_killed_and_restarted(tmp_path, started, kazoo, composition):
    """The test kills a follower while two servers join, and the leader while two servers leave. It starts each of them again."""
    aviary = Launcher(tmp_path)
    kinds = COMPOSITIONS[composition]
    ensemble, options, Addresses = three(tmp_path, started, kinds)
    writing = Load(ensemble.addresses(), 2)

    def begin(lines):
        process = aviary.begin("apply", spec(tmp_path, lines), *options)
        said = []
        reader = threading.Thread(target=lambda: said.extend(process.stderr), daemon=True)
        reader.start()
        return process, said, reader

    def end(process, said, reader, lines):
        code = process.wait(100)
        reader.join(10)
        if code:  # The killed server may not have sent an answer. Then `apply` fails and names the same command.
            assert "the same again" in "".join(said), "".join(said)
            aviary.do("apply", spec(tmp_path, lines), *options)
        settle(aviary, spec(tmp_path, lines), options)

    def kill(number, said, step):
        eventually(lambda: any(step in line for line in said), 60, step)
        ensemble[number].kill()
        ensemble[number].start()
        ensemble[number].wait_serving()
    try:
        lines = {**ensemble.lines, 4: ensemble.line(), 5: ensemble.line()}
        process, said, reader = begin(lines)
        for number in (4, 5):
            eventually(lambda: any(f"  server.{number}=" in line and ":observer;" in line for line in said), 30, f"line of server {number}")
            ensemble.line = lambda role="participant", number=number: lines[number]
            ensemble.join(number, kinds[number - 1])
        leader = eventually(ensemble.leader, 40, "a leader")
        kill(next(number for number in (1, 2) if number != leader), said, "] add server 4")
        end(process, said, reader, lines)
        eventually(lambda: len(roles(kazoo(ensemble.addresses(1)))) == 5, 30, "five members")
        writing.go_on("kill -9 of a follower, three to five", Addresses)

        leader = eventually(ensemble.leader, 40, "a leader")
        other = next(number for number in (4, 5, 1) if number != leader)
        less = {number: line for number, line in lines.items() if number not in (leader, other)}
        process, said, reader = begin(less)
        kill(leader, said, f"] remove server {other}")
        end(process, said, reader, less)
        for number in (leader, other):
            ensemble[number].stop()
            del ensemble.servers[number]
        client = kazoo(ensemble.addresses())
        eventually(lambda: sorted(roles(client)) == sorted(less), what="three members at the server of the client")
        writing.go_on("kill -9 of the leader, five to three", Addresses)
        writing.end(Addresses)
    finally:
        for writer in writing.writers:
            writer.over = True
            clients.let_go(writer.client)


@pytest.mark.parametrize("composition", ["ours-leads", "apache-leads"])
def test_apply_of_5_and_3_members_works_with_every_mix_of_servers(tmp_path, started, kazoo, composition):
    aviary = Launcher(tmp_path)
    kinds = COMPOSITIONS[composition]
    ensemble, options, Addresses = three(tmp_path, started, kinds)
    assert "no changes" in aviary.do("plan", spec(tmp_path, ensemble.lines), *options)
    writing = Load(ensemble.addresses(), 2)
    try:
        # Without the right to change members, `apply` names the missing option and changes nothing.
        less = {1: ensemble.lines[1], 3: ensemble.lines[3]}
        code, _, err = aviary("apply", spec(tmp_path, less))
        assert code == 1 and "--credential" in err, err

        # Two servers join. `apply` shows the members to start them with, and waits until they run.
        lines = {**ensemble.lines, 4: ensemble.line(), 5: ensemble.line()}
        code, out, _ = aviary("plan", spec(tmp_path, lines), *options)
        assert code == 2 and "start server 4" in out and "add server 5" in out
        process = aviary.begin("apply", spec(tmp_path, lines), *options)
        said = []
        reader = threading.Thread(target=lambda: said.extend(process.stderr), daemon=True)
        reader.start()
        for number in (4, 5):
            eventually(lambda: any(f"  server.{number}=" in line and ":observer;" in line for line in said), 30, f"line of server {number}")
            ensemble.line = lambda role="participant", number=number: lines[number]
            ensemble.join(number, kinds[number - 1])
        assert process.wait(60) == 0, "".join(said)
        reader.join(10)
        check_steps("".join(said))
        client = kazoo(ensemble.addresses(1))
        eventually(lambda: roles(client) == dict.fromkeys(range(1, 6), "participant"), what="five members at server 1")
        writing.go_on("three to five", Addresses)

        # Two servers leave, and one of them is the leader. `apply` says when each can be stopped.
        leader = eventually(ensemble.leader, 40, "a leader")
        other = next(number for number in (1, 2) if number != leader)
        less = {number: line for number, line in lines.items() if number not in (leader, other)}
        code, out, err = aviary("apply", spec(tmp_path, less), *options)
        assert code == 0, err
        check_steps(err)
        for number in (leader, other):
            assert f"server {number} has left the ensemble: you can stop it now" in err
            ensemble[number].stop()
            del ensemble.servers[number]
        writing.go_on("five to three", Addresses)
        settle(aviary, spec(tmp_path, less), options)
        writing.end(Addresses)
    finally:
        for writer in writing.writers:
            writer.over = True
            clients.let_go(writer.client)
