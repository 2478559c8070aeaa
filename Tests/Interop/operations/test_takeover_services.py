"""`aviary takeover --services`: aviary itself ends and starts the servers, as processes and systemd services, here and on other hosts."""
import contextlib
import http.client
import os
import pathlib
import pty
import re
import shlex
import shutil
import signal
import subprocess

import pytest

from harness import hosts as namespaces, places
from harness.launcher import STEP, Launcher, steps_until
from harness.server import java_command
from harness.services import DEPENDANT, MAIN, UNIT, end_serving, pid_file, started_by_hand
from harness.takeover import Care, common_digests, serving
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


def pid_of(server):
    return int(pid_file(server).read_text())


def command_of(server):
    return pathlib.Path(f"/proc/{pid_of(server)}/cmdline").read_text().split("\0")


def end_all(ensemble):
    for server in ensemble:
        try:
            if str(server.cfg) in command_of(server):
                os.kill(pid_of(server), signal.SIGKILL)
        except (OSError, ValueError):
            continue


@pytest.fixture
def launcher(tmp_path):
    return Launcher(tmp_path)


def test_processes_are_replaced_and_come_back_as_they_were(make_ensemble, launcher):
    ensemble = make_ensemble(["apache"] * 3)
    try:
        for server in ensemble:
            started_by_hand(server)
        eventually(lambda: all(server.mode() for server in ensemble), 60, "an ensemble")
        before = {server: command_of(server) for server in ensemble}
        care = Care(ensemble)
        code, out, err = launcher("takeover", ensemble.addresses, "--services", "--plan")
        assert code == 2 and err.count(": process ") == 3, err
        code, out, err = launcher("takeover", ensemble.addresses, "--services", seconds=200)
        assert code == 0 and "are Aviary's now" in out, err
        for server in ensemble:
            assert command_of(server)[1:3] == ["server", str(server.cfg)]
            proc = pathlib.Path(f"/proc/{pid_of(server)}")
            variables = (proc / "environ").read_text().split("\0")
            # The second one was an option of the old server's command line.
            assert "MARK=kept" in variables and "-Dzookeeper.globalOutstandingLimit=901" in next(
                each for each in variables if each.startswith("AVIARY_JVMFLAGS=")).split("=", 1)[1].split()
            assert "5000" in next(line for line in (proc / "limits").read_text().splitlines() if "open files" in line)
        replaced_by_a_newer_program(ensemble, launcher)
        # A launcher that is killed at any moment leaves no server down.
        process = launcher.begin("takeover", ensemble.addresses, "--services", "--back")
        steps_until(process, 1)
        process.kill()
        process.communicate()
        code, out, err = launcher("takeover", ensemble.addresses, "--services", "--back", seconds=200)
        assert code == 0 and "are Apache ZooKeeper's" in out, err
        assert {server: command_of(server) for server in ensemble} == before
        care.end()
    finally:
        end_all(ensemble)


def replaced_by_a_newer_program(ensemble, launcher):
    """The same takeover, typed with another build of Aviary, upgrades the servers. They keep the path of their program."""
    newer = launcher.folder / "newer" / "aviary"
    newer.parent.mkdir()
    shutil.copy(places.aviary_binary(), newer)
    with newer.open("ab") as file:
        file.write(b"\0")
    path = {command_of(server)[0] for server in ensemble}

    def run(*words):
        return subprocess.run([newer, "takeover", ensemble.addresses, "--services", *words], env=launcher.environment, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL)
    planned = run("--plan")
    assert planned.returncode == 2 and len(re.findall(r"restart server \d: program .* → this one", planned.stdout)) == 3, planned
    done = run()
    assert done.returncode == 0 and "are Aviary's now" in done.stdout, done
    for server in ensemble:
        assert os.stat(f"/proc/{pid_of(server)}/exe").st_size == newer.stat().st_size
    assert os.geteuid() != 0 or {command_of(server)[0] for server in ensemble} == path
    again = run()
    assert "nothing to change" in again.stdout, again


def killed(process):
    """Kills a launcher with its service on this host, which otherwise completes what it has begun."""
    children = subprocess.run(["pgrep", "-P", str(process.pid), "-f", "host-service"], text=True, capture_output=True).stdout.split()
    for pid in (process.pid, *map(int, children)):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    process.communicate()


def test_a_takeover_that_is_killed_with_its_service_can_be_continued(make_ensemble, launcher):
    """Whatever the moment: no server stays down, none runs twice, and the files with process ids name the running ones."""
    ensemble = make_ensemble(["apache"] * 3)
    try:
        for server in ensemble:
            started_by_hand(server)
        eventually(lambda: all(server.mode() for server in ensemble), 60, "an ensemble")
        before, care = {server: command_of(server) for server in ensemble}, Care(ensemble)
        for words, product in (((), "Aviary"), (("--back",), "Apache ZooKeeper")):
            for number in range(8):
                process = launcher.begin("takeover", ensemble.addresses, "--services", *words)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(0.2 + 0.15 * number)
                killed(process)
            code, out, err = launcher("takeover", ensemble.addresses, "--services", *words, seconds=200)
            assert code == 0 and f"are {product}'s" in out, err
            assert {server: serving(server) for server in ensemble} == {server: [pid_of(server)] for server in ensemble}
            care.writing.go_on(f"to {product}", care)
        assert {server: command_of(server) for server in ensemble} == before
        # Nothing is left that could start the old servers a second time.
        assert not [each for each in (launcher.folder / "home" / ".replaced").iterdir() if each.name.isdigit()]
        care.end()
    finally:
        end_serving(ensemble)


def killed_at_each_step(launcher, *words):
    """Kills the verb in each step that it announces for the first time, until it ends by itself. Returns these steps."""
    steps = []

    def is_new(seen):
        return bool(seen) and STEP.match(seen[-1].rstrip("\n"))[1] not in steps
    for turn in range(40):
        process = launcher.begin(*words)
        seen = steps_until(process, is_new)
        if not is_new(seen):
            process.communicate()
            assert process.returncode == 0, seen
            return steps
        # At the beginning of a step, or while the old server ends.
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait((0, 0.01, 0.04)[turn % 3])
        killed(process)
        steps.append(STEP.match(seen[-1].rstrip("\n"))[1])
    pytest.fail(f"the takeover does not end: {steps}")


def test_five_processes_are_replaced_although_the_launcher_is_killed_at_each_step(make_ensemble, launcher):
    ensemble = make_ensemble(["apache"] * 5)
    try:
        for server in ensemble:
            started_by_hand(server)
        eventually(lambda: all(server.mode() for server in ensemble), 60, "an ensemble")
        before, care = {server: command_of(server) for server in ensemble}, Care(ensemble)
        for words, product in (((), "Aviary"), (("--back",), "Apache ZooKeeper")):
            steps = killed_at_each_step(launcher, "takeover", ensemble.addresses, "--services", *words)
            print(f"\nto {product}, killed in:", *steps, sep="\n")
            # A kill that comes late can let the verb begin its next step unseen. Most servers must have been hit.
            assert len(set(re.findall(r"restart server (\d)", " ".join(steps)))) >= 3, steps
            assert {server: serving(server) for server in ensemble} == {server: [pid_of(server)] for server in ensemble}
            assert all((MAIN in command_of(server)) == (product != "Aviary") for server in ensemble)
            care.writing.go_on(f"to {product}", care)
            eventually(lambda: common_digests(list(ensemble)), 30, "a common digest")
        assert {server: command_of(server) for server in ensemble} == before
        care.end()
    finally:
        end_serving(ensemble)


def test_a_server_that_cannot_be_replaced_is_named_before_any_stops(make_ensemble, launcher):
    ensemble = make_ensemble(["apache", "aviary", "aviary"], config={"snapCont": 5000}).start_led_by(3)
    # The test itself has started the server, and could do it again.
    code, _, err = launcher("takeover", ensemble.addresses, "--services", "--plan")
    assert code == 1 and re.search(rf"process {os.getpid()} \(.*python.*\) has started it", err), err
    code, _, err = launcher("takeover", ensemble.addresses, "--services", "--accept-jobs", "--plan")
    assert code == 2 and re.search(r"server 1: .*/zoo.cfg:\d+: warning: .*snapCont", err) and "no crontab starts it after a reboot" in err, err
    # A server that an interrupted way back has just started does not answer yet. It counts as Apache ZooKeeper's.
    ensemble[1].tell(signal.SIGSTOP)
    code, _, err = launcher("takeover", ensemble.addresses, "--services", "--back")
    assert code == 1 and "Nothing was changed" in err, err
    assert re.findall(r"server (\d) at .* how Apache ZooKeeper is started there is not known", err) == ["2", "3"], err
    ensemble[1].tell(signal.SIGCONT)
    code, _, err = launcher("takeover", ensemble.addresses, "--services", "--switch", "true")
    assert code == 64 and "choose one" in err, err
    with ensemble[1].cfg.open("a") as file:
        file.write("ssl.crl=true\n")
    code, out, err = launcher("takeover", ensemble.addresses, "--services", "--plan")
    assert code == 65 and "ssl.crl=true" in err and "restart server 1: product" in out, f"{code}: {out}{err}"
    assert [server.starts for server in ensemble] == [1, 1, 1] and all(server.alive for server in ensemble)


def test_a_loop_that_would_start_the_old_server_again_must_end_first(make_ensemble, launcher):
    ensemble = make_ensemble(["apache", "aviary", "aviary"])
    old = ensemble[1]
    try:
        started_by_hand(old, script=["sh", "-c", 'while :; do "$@"; sleep 0.1; done', "sh"])
        ensemble.start(2, 3)
        eventually(lambda: all(server.mode() for server in ensemble), 60, "an ensemble")
        loop, before = pid_of(old), serving(old)
        code, _, err = launcher("takeover", ensemble.addresses, "--services")
        assert code == 1 and "Nothing was changed" in err and serving(old) == before, err
        assert f"process {loop} (sh -c while :; do" in err and f"type on that host: kill {loop}\n" in err, err
        os.kill(loop, signal.SIGTERM)
        eventually(lambda: loop not in serving(old), 10, "the end of the loop")
        code, out, err = launcher("takeover", ensemble.addresses, "--services")
        assert code == 0 and "are Aviary's now" in out, err
        assert serving(old) == [pid_of(old)] and MAIN not in command_of(old)
    finally:
        # The loop ends first.
        for pid in (pid_of(old), *serving(old)):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def test_a_loop_that_was_typed_in_a_terminal_is_found_when_the_server_ends(make_ensemble, launcher):
    ensemble = make_ensemble(["apache", "aviary", "aviary"])
    old = ensemble[1]
    command = shlex.join(java_command("apache", old.folder, old.log_path, MAIN, old.cfg))
    shell, terminal = pty.fork()
    if shell == 0:
        # The tests can run under nohup, and a shell cannot change that for its own commands.
        signal.signal(signal.SIGHUP, signal.SIG_DFL)
        os.execvp("bash", ["bash", "--norc", "-i"])
    try:
        os.write(terminal, f"while :; do {command}; sleep 0.1; done\n".encode())
        ensemble.start(2, 3)
        eventually(lambda: all(server.mode() for server in ensemble), 60, "an ensemble")
        code, _, err = launcher("takeover", ensemble.addresses, "--services")
        assert code == 1 and f"process {shell} (bash --norc -i) goes on" in err and f"kill -HUP {shell}\n" in err, err
        os.kill(shell, signal.SIGHUP)
        eventually(lambda: not serving(old), 20, "the end of the loop")
        # This completes what was begun.
        code, out, err = launcher("takeover", ensemble.addresses, "--services")
        assert code == 0 and "are Aviary's" in out, err
        [new] = serving(old)
        assert MAIN not in pathlib.Path(f"/proc/{new}/cmdline").read_text()
    finally:
        for pid in (shell, *serving(old)):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        os.close(terminal)
        os.waitpid(shell, 0)


def shows_settings(host: str) -> bool:
    """Whether the AdminServer at a host answers the questions of a takeover."""
    for name in ("configuration", "system_properties"):
        with contextlib.closing(http.client.HTTPConnection(host, 8080, timeout=30)) as connection:
            connection.request("GET", f"/commands/{name}")
            if connection.getresponse().status != 200:
                return False
    return True


def test_servers_on_other_hosts_are_replaced_by_ssh(tmp_path_factory, make_ensemble, launcher):
    try:
        machines = namespaces.Hosts(tmp_path_factory.mktemp("hosts"), 3)
    except namespaces.NoHosts as error:
        pytest.skip(str(error))
    ensemble = make_ensemble(["apache"] * 3)
    try:
        for number, server in enumerate(ensemble, 1):
            server.host, server.client_port, server.config["clientPort"] = machines.address(number), 2181, 2181
            server.members = [f"server.{each}={machines.address(each)}:2888:3888" for each in (1, 2, 3)]
            server.config |= {"admin.enableServer": "true", "snapCont": 5000}
            server.write_files()
            started_by_hand(server, "ip", "netns", "exec", machines.all[number])
        eventually(lambda: all(server.mode() for server in ensemble), 60, "an ensemble")
        # An AdminServer starts after its server, and needs seconds for its first answer on a busy machine.
        eventually(lambda: all(shows_settings(server.host) for server in ensemble), 120, "the AdminServers")
        addresses = ",".join(server.address for server in ensemble)
        code, _, err = launcher("takeover", addresses, "--plan")
        assert code == 2 and re.search("server 1, 2, 3: .*snapCont", err) and "server 1, 2, 3: only the settings that the AdminServer shows" in err, err
        words = [word for option in (f"IdentityFile={machines.key}", "User=root", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null",
                                     "LogLevel=ERROR") for word in ("--ssh-option", option)]
        for direction, product in (((), "Aviary"), (("--back",), "Apache ZooKeeper")):
            code, out, err = launcher("takeover", addresses, "--services", *words, *direction, seconds=250)
            assert code == 0 and f"are {product}'s now" in out, err
            for number, server in enumerate(ensemble, 1):
                assert (MAIN in command_of(server)) == (product != "Aviary")
                assert str(pid_of(server)) in subprocess.run(["ip", "netns", "pids", machines.all[number]], capture_output=True, text=True).stdout
    finally:
        end_all(ensemble)
        machines.close()


def test_systemd_services_are_replaced_in_their_units(machine):
    numbers = (1, 2, 3)
    members = "".join(f"server.{number}=localhost:288{number}:388{number}\n" for number in numbers)
    for number in numbers:
        text = (f"dataDir=/srv/{number}/data\nclientPort=218{number}\ntickTime=1000\ninitLimit=20\nsyncLimit=10\n"
                f"4lw.commands.whitelist=*\nadmin.enableServer=false\n{members}")
        machine(f"mkdir -p /srv/{number}/data && echo {number} >/srv/{number}/data/myid\nchown -R daemon:daemon /srv/{number}\n"
                f"cat >/srv/{number}/zoo.cfg <<'END'\n{text}END\n"
                f"cat >/etc/systemd/system/zookeeper{number}.service <<'END'\n{UNIT.format(number=number, main=MAIN)}END\n")
    # The operator has changed the command of the last unit with 'systemctl edit'.
    machine("folder=/etc/systemd/system/zookeeper3.service; mkdir $folder.d\n"
            "{ echo [Service]; echo ExecStart=; grep ^ExecStart= $folder; } >$folder.d/override.conf; sed -i 's/^ExecStart=.*/ExecStart=\\/bin\\/false/' $folder")
    # Another unit would start the first server at the next boot.
    machine("cp /etc/systemd/system/zookeeper1.service /etc/systemd/system/again.service")
    machine("systemctl daemon-reload && systemctl enable --now zookeeper1 zookeeper2 zookeeper3 && systemctl enable again")

    def serving(product):
        for number in numbers:
            machine.until(f"echo srvr | /programs/nc localhost 218{number} | grep Mode", 90)
            shown = machine(f"systemctl show --property=MainPID,User,LimitNOFILE zookeeper{number}")
            pid = re.search(r"MainPID=(\d+)", shown)[1]
            command = machine(f"tr '\\0' ' ' </proc/{pid}/cmdline; stat -c %U /proc/{pid}; tr '\\0' '\\n' </proc/{pid}/environ")
            assert ("aviary" in command.split()[0]) == (product == "Aviary"), command
            assert product == "Apache ZooKeeper" or "-Djute.maxbuffer=3000000" in command
            assert "User=daemon" in shown and "LimitNOFILE=4000" in shown and " daemon\n" in command and "MARK=kept" in command
    serving("Apache ZooKeeper")
    takeover = "/programs/aviary takeover localhost:2181,localhost:2182,localhost:2183 --services"
    assert machine(f"{takeover} --plan 2>&1 || [ $? = 2 ]").count("systemd unit zookeeper") == 3
    machine("/programs/aviary cli -server localhost:2181 create /kept before")
    print(machine(f"{takeover} 2>&1", seconds=200))
    serving("Aviary")
    # An earlier release has given the file this name, which comes before the one of 'systemctl edit'.
    machine("cd /etc/systemd/system/zookeeper1.service.d && mv ./~aviary-takeover.conf aviary-takeover.conf")
    machine.reboot()
    serving("Aviary")
    assert machine("systemctl show --property=ActiveState,ConditionResult again").split() == ["ActiveState=inactive", "ConditionResult=no"]
    # Another build of Aviary replaces the first one.
    machine("cp /programs/aviary /srv/newer && printf '\\0' >>/srv/newer")
    print(machine(f"{takeover.replace('/programs/aviary', '/srv/newer')} 2>&1", seconds=200))
    serving("Aviary")
    for number in numbers:
        machine(f"cmp /srv/newer /proc/$(systemctl show --property=MainPID --value zookeeper{number})/exe")
    machine("cd /etc/systemd/system/zookeeper2.service.d && mv ./~aviary-takeover.conf aviary-takeover.conf")
    print(machine(f"{takeover} --back 2>&1", seconds=200))
    serving("Apache ZooKeeper")
    assert "before" in machine("/programs/aviary cli -server localhost:2183 get /kept 2>&1")
    assert machine("cd /etc/systemd/system; ls -d *.d/*").split() == ["zookeeper3.service.d/override.conf"]


def test_the_words_for_a_person_leave_a_service_and_lead_back(machine):
    """A server alone gets them without a terminal."""
    text = "dataDir=/srv/1/data\nclientPort=2181\nadmin.enableServer=false\n"
    machine(f"mkdir -p /srv/1/data && printf '{text}' >/srv/1/zoo.cfg && chown -R daemon:daemon /srv/1\n"
            f"cat >/etc/systemd/system/zookeeper.service <<'END'\n{UNIT.format(number=1, main=MAIN)}END\n"
            "echo '@reboot daemon /opt/zk/bin/zkServer.sh start /srv/1/zoo.cfg' >/etc/cron.d/zk\n"
            f"cat >/etc/systemd/system/kafka.service <<'END'\n{DEPENDANT.format(relation='Requires', unit='zookeeper')}END\n"
            f"cat >/etc/systemd/system/bound.service <<'END'\n{DEPENDANT.format(relation='BindsTo', unit='zookeeper')}END\n"
            "systemctl enable --now zookeeper kafka bound")

    def serving_with(words):
        machine.until("echo srvr | /programs/nc localhost 2181 | grep Mode", 90)
        found = machine(RUNNING % 1).splitlines()
        assert len(found) == 1 and found[0].startswith("daemon ") and words in found[0], found
    serving_with(MAIN)
    before = machine("cat /etc/cron.d/zk")
    for option, words in (("", "aviary server"), ("--back", MAIN)):
        said = machine(f"/programs/aviary takeover localhost:2181 {option} 2>&1 || [ $? = 64 ]")
        lines = re.findall("^  (.+)", said, re.MULTILINE)
        assert len(lines) == (4 if option else 5) and "type as root" in said, said
        kafka = machine("systemctl show --property=MainPID kafka")
        for line in lines:
            machine(line)
        serving_with(words)
        assert machine("systemctl show --property=MainPID kafka") == kafka and machine("systemctl is-active kafka bound").split() == ["active"] * 2
        assert (machine("cat /etc/cron.d/zk") == before) == bool(option)
        machine.reboot()
        serving_with(words)
        assert option or "-Djute.maxbuffer=3000000" in machine("tr '\\0' '\\n' </proc/$(systemctl show --property=MainPID --value zookeeper)/environ")


# What zkServer.sh of Apache ZooKeeper does: it starts the server in the background, unless the file names a running process.
START_SCRIPT = f"""#!/bin/sh
folder=${{2%/*}} pid=${{2%/*}}/data/zookeeper_server.pid
kill -0 "$(cat "$pid")" 2>/dev/null && exit 1
nohup /usr/bin/java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '/zookeeper/*' {MAIN} "$2" >>"$folder/out" 2>&1 </dev/null &
echo $! >"$pid"
"""
# The users and the commands of the processes that have the zoo.cfg of a server as their last word.
RUNNING = """
for each in /proc/[0-9]*; do
    command=$(tr '\\0' ' ' <$each/cmdline) || continue
    case $command in *zkServer.sh*) ;; *" /srv/%d/zoo.cfg ") echo "$(stat -c %%U $each) $command" ;; esac
done 2>/dev/null
"""
# One server has a line of root, one a line for another user that cron repeats each minute, and one a line of the script for each boot.
JOBS = {
    "/var/spool/cron/crontabs/root": "MAILTO=root\n@reboot /opt/zk/bin/zkServer.sh start /srv/1/zoo.cfg\n",
    "/etc/cron.d/zk": "* * * * * daemon /opt/zk/bin/zkServer.sh start /srv/2/zoo.cfg >/dev/null\n",
    "/etc/rc.local": "#!/bin/sh\nif true; then\n  /opt/zk/bin/zkServer.sh start /srv/3/zoo.cfg\nfi\n",
}


def jobs(machine):
    # Debian's crontab puts a comment above the lines, and does not show it.
    return {path: machine("crontab -l" if path.endswith("/root") else f"cat {path}") for path in JOBS}


def killed_at_several_moments(machine, command):
    """Kills a launcher with its whole process group, and so with its service on the host."""
    for seconds in (0.3, 0.8, 1.5, 3, 5):
        machine(f"timeout --signal=KILL {seconds} {command} 2>&1 || true")


def test_jobs_that_would_start_the_old_servers_start_ours_until_the_way_back(machine):
    """Apache's server takes no lock on its data: beside ours, it would damage them."""
    members = "".join(f"server.{number}=localhost:288{number}:388{number}\n" for number in (1, 2, 3))
    for number in (1, 2, 3):
        text = f"dataDir=/srv/{number}/data\nclientPort=218{number}\ntickTime=1000\ninitLimit=20\nsyncLimit=10\nadmin.enableServer=false\n{members}"
        machine(f"mkdir -p /srv/{number}/data && echo {number} >/srv/{number}/data/myid\ncat >/srv/{number}/zoo.cfg <<'END'\n{text}END\n")
    machine(f"chown -R daemon:daemon /srv/2\nmkdir -p /opt/zk/bin\ncat >/opt/zk/bin/zkServer.sh <<'END'\n{START_SCRIPT}END\nchmod 755 /opt/zk/bin/zkServer.sh")
    for path, text in JOBS.items():
        machine(f"cat >{path} <<'END'\n{text}END\n")
    machine("chmod 755 /etc/rc.local; chmod 600 /var/spool/cron/crontabs/root; chgrp crontab /var/spool/cron/crontabs/root")

    def serving(product):
        for number in (1, 2, 3):
            machine.until(f"echo srvr | timeout 5 /programs/nc localhost 218{number} | grep Mode", 120)
            found = machine(RUNNING % number).splitlines()
            assert len(found) == 1 and (MAIN in found[0]) == (product != "Aviary"), found
            assert found[0].startswith("daemon " if number == 2 else "root "), found
    machine.reboot()
    serving("Apache ZooKeeper")
    takeover = "/programs/aviary takeover localhost:2181,localhost:2182,localhost:2183 --services"
    planned = machine(f"{takeover} --plan 2>&1 || [ $? = 2 ]")
    assert planned.count("is out of use") == 3 and "the systemd unit" not in planned and jobs(machine) == JOBS, planned
    killed_at_several_moments(machine, takeover)
    print(machine(f"{takeover} 2>&1", seconds=200))
    serving("Aviary")
    changed = jobs(machine)
    assert "nothing to change" in machine(f"{takeover} 2>&1") and jobs(machine) == changed
    machine.reboot()
    serving("Aviary")
    killed_at_several_moments(machine, f"{takeover} --back")
    print(machine(f"{takeover} --back 2>&1", seconds=200))
    serving("Apache ZooKeeper")
    assert jobs(machine) == JOBS


INIT_SCRIPT = """#!/bin/sh
### BEGIN INIT INFO
# Provides: zk1
# Required-Start: $remote_fs
# Required-Stop:
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
[ "$1" != start ] || /opt/zk/bin/zkServer.sh start /srv/1/zoo.cfg
"""
WATCHDOG = "#!/bin/sh\nwhile :; do /opt/zk/bin/zkServer.sh start /srv/1/zoo.cfg; sleep 1; done\n"


def test_a_server_that_outlives_its_service_ends_before_the_next_one_starts(machine):
    """systemd lets the script in /etc/init.d end the server, and this one does nothing. A watchdog would start it again."""
    members = "".join(f"server.{number}=localhost:288{number}:388{number}\n" for number in (1, 2, 3))
    for number in (1, 2, 3):
        text = f"dataDir=/srv/{number}/data\nclientPort=218{number}\ntickTime=1000\ninitLimit=20\nsyncLimit=10\nadmin.enableServer=false\n{members}"
        machine(f"mkdir -p /srv/{number}/data && echo {number} >/srv/{number}/data/myid\ncat >/srv/{number}/zoo.cfg <<'END'\n{text}END\n")
    watch = "/etc/systemd/system/zk-watch.service"
    for path, text in (("/opt/zk/bin/zkServer.sh", START_SCRIPT), ("/etc/init.d/zk1", INIT_SCRIPT), ("/opt/zk/watch", WATCHDOG),
                       (watch, "[Service]\nExecStart=/opt/zk/watch\n")):
        machine(f"mkdir -p $(dirname {path})\ncat >{path} <<'END'\n{text}END\nchmod 755 {path}")
    machine("systemctl daemon-reload && systemctl start zk1 && systemctl start zk-watch\n"
            "for number in 2 3; do /opt/zk/bin/zkServer.sh start /srv/$number/zoo.cfg; done")

    def serving(product):
        for number in (1, 2, 3):
            machine.until(f"echo srvr | timeout 5 /programs/nc localhost 218{number} | grep Mode", 120)
        [found] = machine(RUNNING % 1).splitlines()
        assert (MAIN in found) == (product != "Aviary"), found
    serving("Apache ZooKeeper")
    before = machine(RUNNING % 1)
    takeover = "/programs/aviary takeover localhost:2181,localhost:2182,localhost:2183 --services"
    said = machine(f"{takeover} 2>&1 || [ $? = 1 ]")
    assert "type on that host: systemctl disable --now zk-watch.service\n" in said and machine(RUNNING % 1) == before, said
    machine("systemctl disable --now zk-watch.service")
    for option, product in (("", "Aviary"), ("--back", "Apache ZooKeeper")):
        print(machine(f"{takeover} {option} 2>&1", seconds=200))
        serving(product)
        # Beside the old server, the new one would have ended at once.
        assert machine("systemctl show --property=NRestarts zk1") == "NRestarts=0\n"


def test_the_line_for_a_script_that_does_not_run_as_root_starts_the_server(machine):
    members = "".join(f"server.{number}=localhost:288{number}:388{number}\n" for number in (1, 2, 3))
    for number in (1, 2, 3):
        text = f"dataDir=/srv/{number}/data\nclientPort=218{number}\ntickTime=1000\ninitLimit=20\nsyncLimit=10\nadmin.enableServer=false\n{members}"
        machine(f"mkdir -p /srv/{number}/data && echo {number} >/srv/{number}/data/myid\ncat >/srv/{number}/zoo.cfg <<'END'\n{text}END\n")
    as_daemon = "cd /; setpriv --reuid=daemon --regid=daemon --clear-groups"
    machine(f"chown -R daemon:daemon /srv/?\ncat >/srv/zkServer.sh <<'END'\n{START_SCRIPT}END\n"
            f"for number in 1 2 3; do {as_daemon} sh /srv/zkServer.sh start /srv/$number/zoo.cfg; done")
    for number in (1, 2, 3):
        machine.until(f"echo srvr | timeout 5 /programs/nc localhost 218{number} | grep Mode", 120)
    said = machine("/programs/aviary takeover localhost:2181,localhost:2182,localhost:2183 --services 2>&1", seconds=200)
    [line] = set(re.findall(r"if that script runs as daemon and not as root, use this line: (.*/srv/1/zoo.cfg.*)", said))
    machine("kill -9 $(cat /srv/1/data/zookeeper_server.pid)")
    eventually(lambda: not machine(RUNNING % 1), 20, "the end of server 1")
    machine(f"cat >/srv/boot <<'END'\n{line}\nEND\n{as_daemon} sh /srv/boot")
    machine.until("echo srvr | timeout 5 /programs/nc localhost 2181 | grep Mode", 60)
    [found] = machine(RUNNING % 1).splitlines()
    assert found.startswith("daemon ") and "aviary server" in found, found
