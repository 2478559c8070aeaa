"""`aviary takeover`: servers of Apache ZooKeeper become Aviary's while clients work, and go back."""
import contextlib
import json
import os
import pty
import re
import signal
import subprocess
import threading
import types

import pytest

from harness import places
from harness.ensemble import Ensemble
from harness.external import Restarter
from harness.launcher import Launcher, steps_until
from harness.load import Load
from harness.takeover import Care, Replacer, common_digests, serving, taken
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


def test_the_reported_pause_is_the_one_that_clients_feel(tmp_path, make_ensemble):
    """The launcher waits for a command in which nothing restarts. Its own wait must not count as a pause of clients."""
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(3).start().wait_ready()
    writing, place = Load(ensemble.addresses, 1), types.SimpleNamespace(addresses=lambda: ensemble.addresses)
    pairs = []
    # With one processor, all tasks share one thread. On a busy machine, one of two clients can be late alone, but not each time.
    while len(pairs) < 3 and not any(reported < felt + 400 for reported, felt in pairs):
        writing.go_on("start", place)
        ran = subprocess.run(["taskset", "-c", str(min(os.sched_getaffinity(0))), places.aviary_binary(), "takeover", ensemble.addresses, "--back",
                              "--switch", "sleep 3; false"], env=aviary.environment, text=True, capture_output=True, stdin=subprocess.DEVNULL)
        assert ran.returncode == 1 and "exited with status 1" in ran.stderr, ran.stderr
        # The other servers are Apache ZooKeeper's before the leader restarts, and those choose their leader themselves.
        assert ran.stderr.count(": product Aviary → Apache ZooKeeper") > 2 and "let server" not in ran.stderr, ran.stderr
        writing.go_on("a command that restarts nothing", place)
        pairs.append((int(re.search(r"Longest pause: (\d+) ms", ran.stderr)[1]), writing.gaps[-1][1] * 1000))
    writing.end(place)
    assert any(reported < felt + 400 for reported, felt in pairs), f"reported and felt: {pairs}"
    assert [server.starts for server in ensemble] == [1, 1, 1]


def test_an_ensemble_of_apache_becomes_ours_under_load_and_goes_back(tmp_path, make_ensemble):
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(["apache"] * 3)
    for server in ensemble:
        # Many static configurations have a wildcard in the server's own line.
        own = f"server.{server.identity}="
        server.members = [re.sub(r"=[^:]+", "=0.0.0.0", line) if line.startswith(own) else line for line in server.members]
        server.write_files()
    ensemble.start().wait_ready()
    code, out, _ = aviary("takeover", ensemble.addresses, "--plan")
    assert code == 2 and len(re.findall(r"restart server \d: product Apache ZooKeeper 3.9.5 → Aviary", out)) == 3, out
    replacer, care = Replacer(tmp_path, ensemble), Care(ensemble)
    try:
        out, _ = taken(aviary, ensemble, replacer, "aviary", "--json")
        report = json.loads(out)
        assert 0 <= report["longestGapSinceAviaryLeadsMilliseconds"] <= report["longestGapMilliseconds"], report
        care.writing.go_on("from Apache ZooKeeper", care)
        code, out, err = aviary("takeover", ensemble.addresses, "--switch", "false")
        assert code == 0 and "are Aviary's: nothing to change" in out, err
        out, _ = taken(aviary, ensemble, replacer, "apache", "--back", "--json")
        report = json.loads(out)
        # Only a takeover by Aviary watches who leads.
        assert report["steps"] > 3 and report["longestGapSinceAviaryLeadsMilliseconds"] is None, report
        care.writing.go_on("and back", care)
        care.end()
    finally:
        replacer.end()


def test_a_takeover_of_five_servers_can_be_killed_at_any_step(tmp_path, make_ensemble):
    """The same command continues. The server that was being replaced comes back first."""
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(["apache"] * 5).start().wait_ready()
    replacer, care = Replacer(tmp_path, ensemble), Care(ensemble)
    try:
        for words, product in (((), "aviary"), (("--back",), "apache")):
            replacer.order.clear()
            kills = 0
            while {server.kind for server in ensemble} != {product} and kills < 12:
                process = aviary.begin("takeover", ensemble.addresses, "--switch", replacer.command, *words)
                # Each time, the takeover comes one step further.
                steps_until(process, 1 + kills % 3)
                process.kill()
                process.communicate()
                kills += 1
            code, out, err = aviary("takeover", ensemble.addresses, "--switch", replacer.command, *words, seconds=200)
            assert code == 0 and kills > 2, err
            assert {server.kind for server in ensemble} == {product}
            assert sorted(replacer.order) == [1, 2, 3, 4, 5], "no server is replaced twice"
            care.writing.go_on(f"to {product}, killed {kills} times", care)
        care.end()
    finally:
        replacer.end()


class Comparer(Replacer):
    """Compares the digests of the other servers before it starts one. By then, the server of the last step is up to date again."""

    def __init__(self, folder, ensemble):
        self.results = []
        super().__init__(folder, ensemble)

    def stopped(self, server, product):
        super().stopped(server, product)
        self.compare([each for each in self.ensemble if each is not server])

    def compare(self, servers):
        try:
            self.results.append(eventually(lambda: common_digests(servers), 30, f"a common digest of {servers}"))
        except Exception as error:
            self.results.append(error)


def test_digests_agree_after_each_step(tmp_path, make_ensemble):
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(["apache"] * 5).start().wait_ready()
    replacer, care, pauses = Comparer(tmp_path, ensemble), Care(ensemble), []
    try:
        for words, product in (((), "aviary"), (("--back",), "apache")):
            replacer.results.clear()
            out, _ = taken(aviary, ensemble, replacer, product, *words)
            replacer.compare(ensemble)
            assert len(replacer.results) == 6 and all(isinstance(each, int) for each in replacer.results), replacer.results
            pauses += re.findall(r"since Aviary leads: (\d+) ms", out)
            care.writing.go_on(f"to {product}", care)
            if product == "aviary":
                # Writes pause when the leader changes. The first leader of ours stays.
                assert pauses and sum(server.log.count("LEADING, epoch") for server in ensemble) == 1
        care.end()
    finally:
        replacer.end()


def typed(lines):
    """Types lines into a shell of its own, and closes the terminal."""
    master, terminal = pty.openpty()
    shell = subprocess.Popen(["setsid", "--ctty", "sh", "-i"], stdin=terminal, stdout=terminal, stderr=terminal)
    os.close(terminal)
    os.write(master, "".join(f"{line}\n" for line in [*lines, "echo all was $((40 + 2))"]).encode())
    said = b""
    while b"all was 42" not in said:
        said += os.read(master, 4096)
    os.close(master)
    shell.wait(20)


@pytest.mark.skipif(os.geteuid() == 0 and os.path.isdir("/run/systemd/system"), reason="root would make a service of this machine")
def test_a_takeover_says_what_to_type_for_a_server_of_this_machine(tmp_path, make_ensemble):
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(["apache", "aviary", "aviary"]).start().wait_ready()
    master, terminal = pty.openpty()
    process = subprocess.Popen([places.aviary_binary(), "takeover", ensemble.addresses], env=aviary.environment, stdin=subprocess.DEVNULL,
                               stdout=subprocess.PIPE, stderr=terminal, text=True)
    os.close(terminal)
    said = b""
    while b"This command waits" not in said:
        said += os.read(master, 4096)
    shown = said.decode().replace("\r\n", "\n")
    end, start = re.findall("^  (.+)", shown, re.MULTILINE)[-2:]
    server = f"server {ensemble[1].cfg}"
    assert f"kill {ensemble[1].process.pid} &&" in end and f" {server} " in start and "after a reboot" in shown, shown

    def read_on():
        # The launcher must not wait for this terminal.
        with contextlib.suppress(OSError):
            while os.read(master, 4096):
                pass
    reader = threading.Thread(target=read_on, daemon=True)
    reader.start()
    try:
        # The line before these two would install the program.
        typed([end, re.sub(rf"\S+ {server}", f"{places.aviary_binary()} {server}", start)])
        assert "are Aviary's now" in process.communicate(timeout=80)[0]
        assert ensemble[1].mode() == "follower"
    finally:
        for pid in serving(ensemble[1]):
            os.kill(pid, signal.SIGKILL)
    reader.join(20)
    os.close(master)


def test_mistakes_are_named_before_a_server_stops(tmp_path, make_ensemble, started):
    aviary = Launcher(tmp_path)
    ensemble, other = make_ensemble(3), Ensemble(tmp_path / "other", ["aviary"] * 3)
    started.append(other)
    for each in (ensemble, other):
        each.start().wait_ready()

    def refuse(code, text, *words):
        ended, _, err = aviary("takeover", *words, "--back", "--switch", "false", "--timeout", "5")
        assert ended == code and text in err, f"{ended}: {err}"
        return err
    refuse(64, "belong to different ensembles", f"{ensemble.addresses},{other[1].address}")
    refuse(64, "/kafka at the end of the addresses", f"{ensemble.addresses}/kafka")
    # All servers have the same host, so it does not help to wait.
    assert "Waiting" not in refuse(65, "no named address is that server's", ensemble[1].address)
    other[2].stop()
    # Its address is the only one without an answer.
    refuse(1, "server 2", other.addresses)
    login = tmp_path / "jaas.conf"
    login.write_text("Server { com.sun.security.auth.module.LdapLoginModule required; };\n")
    ensemble[2].cfg.with_name("java.env").write_text(f'export SERVER_JVMFLAGS="-Djava.security.auth.login.config={login}"\n')
    code, _, err = aviary("takeover", *(server.cfg for server in ensemble), "--plan")
    assert code == 65 and "DigestLoginModule" in err and "Nothing was changed" in err, err
    assert [server.starts for server in ensemble] == [1, 1, 1]


def test_a_server_alone_gets_the_same_advice_by_address_and_by_file(tmp_path, make_server):
    aviary, alone = Launcher(tmp_path), make_server().start().wait_serving()
    said = [aviary("takeover", source, "--back") for source in (alone.address, alone.cfg)]
    for code, _, err in said:
        assert code == 64 and "stands alone" in err and f" zkServer.sh start {alone.cfg}\n" in err, err
    assert said[0][2].split("On its host")[1] == said[1][2].split("On its host")[1]


def test_a_takeover_stops_if_the_old_server_comes_back(tmp_path, make_ensemble):
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(["apache", "aviary", "aviary"]).start().wait_ready()
    replacer = Restarter(tmp_path, ensemble)
    try:
        code, _, err = aviary("takeover", ensemble.addresses, "--switch", replacer.command)
        assert code == 1 and "server 1 has restarted, but it is not Aviary's" in err, err
        assert "To go on: aviary takeover " in err and replacer.order == [1]
    finally:
        replacer.end()
    code, _, err = aviary("takeover", ensemble.addresses)
    assert code == 64 and "add --services" in err, err


def test_settings_are_checked_before_a_takeover_by_address(tmp_path, make_ensemble):
    """The files of servers on this machine can be read."""
    aviary = Launcher(tmp_path)
    ensemble = make_ensemble(["apache", "aviary", "aviary"], config={"snapCont": 5000}).start().wait_ready()
    code, _, err = aviary("takeover", ensemble.addresses, "--plan")
    assert code == 2 and re.search(r"server 1: .*snapCont", err) and "not checked" not in err, err
    with ensemble[1].cfg.open("a") as file:
        file.write("ssl.crl=true\n")
    code, _, err = aviary("takeover", ensemble.addresses, "--switch", "false")
    assert code == 65 and "ssl.crl=true" in err and "Nothing was changed" in err, err


def test_copies_of_files_are_checked_and_say_what_they_do_not_show(tmp_path, make_ensemble):
    aviary, ensemble, copies = Launcher(tmp_path), make_ensemble(["apache", "aviary", "aviary"]).start().wait_ready(), []
    for server in ensemble:
        copies.append(tmp_path / f"copy{server.identity}" / "zoo.cfg")
        copies[-1].parent.mkdir()
        copies[-1].write_text(re.sub(r"(?m)^dataDir=.*", "dataDir=/srv/of/another/host", server.cfg.read_text()))
        copies[-1].with_name("myid").write_text(str(server.identity))
    code, _, err = aviary("takeover", *copies, "--plan")
    assert code == 2 and "the logins and the options of Java on their hosts were not checked" in err, err
    with copies[1].open("a") as file:
        file.write("ssl.crl=true\n")
    code, _, err = aviary("takeover", *copies, "--switch", "false")
    assert code == 65 and "ssl.crl=true" in err and [server.starts for server in ensemble] == [1, 1, 1], err
