"""The scripts of Apache ZooKeeper's bin folder: one table of situations, for its own scripts and for ours.

apache_scripts.json has the results of Apache's. To record them again, without other workers:

    APACHE_SCRIPTS=zookeeper/bin RECORD=1 pytest --under-test apache test_apache_scripts.py test_apache_units.py
"""
import os
import pathlib
import shlex

import pytest

from harness import places, scripts
from harness.server import java_command

pytestmark = pytest.mark.budget(200)

START, STOP, STATUS = "start start", "bin/zkServer.sh stop", "bin/zkServer.sh status"
CLI = "-server 127.0.0.1:$PORT"
# This option shows at the port whether the server has got it: neither product answers `cons` by default.
CONS, HAS_CONS = "-Dzookeeper.4lw.commands.whitelist=cons", "word cons | grep -q queued="
FOREGROUND = "bin/zkServer.sh start-foreground >/dev/null 2>&1 & await serves"
MEMBER = 'printf "initLimit=10\\nsyncLimit=5\\nstandaloneEnabled=false\\nserver.1=$QUORUM%s\\n" "$LINE" >>conf/zoo.cfg; mkdir "$TOP/data"'
LOGIN = ("""echo 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_shop="secret"; };
    Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="shop" password="secret"; };' >$TOP/jaas.conf;"""
         " echo authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider >>conf/zoo.cfg")
JAAS = "-Djava.security.auth.login.config=$TOP/jaas.conf -Dzookeeper.fips-mode=false"
HISTORY = f"{START} && {STOP} && for n in 1 2 3 4 5 6; do cp data/version-2/snapshot.0 data/version-2/snapshot.${{n}}0; done"
LEFT = "fact $(ls data/version-2 | grep snapshot)"
LINKED = 'cp -a "$TOP/one" "$TOP/two"; ln -s one/share/aviary "$TOP/current"; "$TOP/current/bin/zkServer.sh" start && await serves'
SWITCH = 'ln -sfn two/share/aviary "$TOP/current"'

SITUATIONS = {
    "verbs": [STATUS, STOP, START, STATUS, "bin/zkServer.sh start", f"bin/zkCli.sh {CLI} create /kept yes", "start restart",
              f"bin/zkCli.sh {CLI} get /kept", STOP],
    "version-and-usage": ["bin/zkServer.sh version", "bin/zkServer.sh", "bin/zkServer.sh reload"],
    "print-cmd": [f'command=$(SERVER_JVMFLAGS={CONS} bin/zkServer.sh print-cmd | tail -n 1)', 'eval "$command" >/dev/null & await serves', HAS_CONS,
                  "rm -rf logs"],
    "restart-without-server": ["start restart", STATUS],
    "through-a-shell": ["bash bin/zkServer.sh start && await serves", "cd bin && ./zkServer.sh status", "cd / && $OLDPWD/zkServer.sh stop"],
    "named-file": ["mv conf/zoo.cfg conf/zoo1.cfg", "start start zoo1.cfg", "bin/zkServer.sh status conf/zoo1.cfg",
                   "ZOOCFG=zoo1.cfg bin/zkServer.sh status", 'bin/zkServer.sh stop "$PWD/conf/zoo1.cfg"'],
    "config-folder": [f'mv conf "$TOP/etc"; echo SERVER_JVMFLAGS={CONS} >"$TOP/etc/java.env"', 'start --config "$TOP/etc" start', HAS_CONS,
                      'ZOOCFGDIR="$TOP/etc" bin/zkServer.sh status', 'bin/zkServer.sh --config "$TOP/etc" stop'],
    "config-folder-and-restart": ['cp -r conf "$TOP/etc"; echo "ZOOPIDFILE=$TOP/own.pid" >"$TOP/etc/java.env"', 'start --config "$TOP/etc" start',
                                  'bin/zkServer.sh --config "$TOP/etc" restart'],
    "env-files-of-the-folder": [f'cp conf/zoo.cfg "$TOP/zoo.cfg"; echo SERVER_JVMFLAGS={CONS} >conf/java.env', 'start start "$TOP/zoo.cfg"', HAS_CONS],
    "typo-in-zoo-cfg": ["echo tickTime=2s >>conf/zoo.cfg", "bin/zkServer.sh start-foreground"],
    "no-autocreate": ["export ZOO_DATADIR_AUTOCREATE_DISABLE=1", "bin/zkServer.sh start", "bin/zkServer-initialize.sh", START],
    "initialize": ["bin/zkServer-initialize.sh --myid=3", "fact $(cat data/myid)", "touch data/version-2/log.1", "bin/zkServer-initialize.sh --myid 4",
                   'bin/zkServer-initialize.sh --force --myid 4 --configfile="$PWD/conf/zoo.cfg"', "fact $(cat data/myid; ls data/version-2)",
                   "fact $(ls data/*/log.1 2>/dev/null)", "bin/zkServer-initialize.sh --what"],
    # Env files are shell.
    "env-file-with-commands": [
        """echo 'export JAVA_HOME=$(dirname "$(dirname "$(readlink -f "$(which java)")")")
        ZOOPIDFILE=$TOP/run/zk.pid; ZOO_LOG_DIR=$TOP/log; umask 027; . "$ZOOCFGDIR/more.sh"' >conf/zookeeper-env.sh""",
        f"""echo 'if [[ -d / ]]; then flags=({CONS}); SERVER_JVMFLAGS="${{flags[*]}}"; fi' >conf/more.sh""", START, HAS_CONS,
        "fact $(stat -c %a data/version-2)", "start restart", HAS_CONS, STATUS],
    "env-files-in-order": ["mv conf/zoo.cfg conf/own.cfg; echo 'ZOOCFG=own.cfg JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=stat' >conf/zookeeper-env.sh",
                           f"""echo 'JVMFLAGS="$JVMFLAGS {CONS}"; echo "= $ZOOCFG" | sed "s|= .*/|= |"' >conf/java.env""", START, HAS_CONS],
    "env-file-that-exits": ["echo 'exit 7' >conf/java.env", "bin/zkServer.sh start"],
    "edited-zkEnv": [f"""echo 'SERVER_JVMFLAGS="$SERVER_JVMFLAGS {CONS}"; ZOO_LOG_DIR=$TOP/log' >>bin/zkEnv.sh""", START, HAS_CONS],
    "sourced-zkEnv": ["echo 'ZOOPIDFILE=/run/zk.pid' >conf/zookeeper-env.sh; ZOOBINDIR=$PWD/bin; . bin/zkEnv.sh",
                      'fact $(realpath -m "$ZOOCFG" "$ZOOCFGDIR" "$ZOO_LOG_DIR" "$ZOOKEEPER_PREFIX") "$ZOOPIDFILE"',
                      '(unset ZOOCFG; set -- --config /other start; . bin/zkEnv.sh; fact "$ZOOCFG" "$@")', 'fact "${JAVA:+java}${CLASSPATH:+ jars}"'],
    "restart-after-a-typo": [START, "echo tickTime=2s >>conf/zoo.cfg", "bin/zkServer.sh restart >said 2>&1; sleep 3; grep Stopping said",
                             "fact $(serves && echo serves)"],
    "shell-with-a-login": [LOGIN, f'echo "export SERVER_JVMFLAGS=\\"{JAAS}\\"" >conf/zookeeper-env.sh', START,
                           f"bin/zkCli.sh {CLI} create /closed x sasl:shop:cdrwa", f"bin/zkCli.sh {CLI} get /closed",
                           f'mkdir "$TOP/etc"; echo "CLIENT_JVMFLAGS=\\$(echo {JAAS})" >"$TOP/etc/java.env"',
                           f'bin/zkCli.sh --config "$TOP/etc" {CLI} get /closed',
                           f'echo "export CLIENT_JVMFLAGS=\\"{JAAS}\\"" >>conf/zookeeper-env.sh', f"bin/zkCli.sh {CLI} get /closed"],
    # Signals.
    "signals-in-the-background": [START, "kill -HUP $(pid); kill -QUIT $(pid); sleep 1", STATUS],
    "sigterm-in-the-foreground": [FOREGROUND, STOP, "kill -QUIT $!; sleep 1; serves", "kill $!; wait $!"],
    "sighup-in-the-foreground": [FOREGROUND, "kill -HUP $!; sleep 3; serves"],
    # Whose process it is.
    "link-changes-before-the-stop": [LINKED, SWITCH, '"$TOP/current/bin/zkServer.sh" restart && await serves', '"$TOP/current/bin/zkServer.sh" stop'],
    "old-folder-is-gone": [LINKED, f'{SWITCH}; old=$(pid); cd /; rm -r "$TOP/one"', '"$TOP/current/bin/zkServer.sh" stop', "await ended $old"],
    "stale-pid-file": ['mkdir "$TOP/data"; echo 4194303 >data/zookeeper_server.pid', START, "kill -9 $(pid); await ended $(pid)", STOP],
    "pid-of-a-stranger": ['mkdir "$TOP/data"; sleep 100 & echo $! >data/zookeeper_server.pid', STOP, "kill $! 2>/dev/null",
                          "sleep 100 & echo $! >data/zookeeper_server.pid", "bin/zkServer.sh start", "kill $!"],
    "pid-of-a-failed-start": [FOREGROUND, "echo 4194303 >data/zookeeper_server.pid", f"{STOP} 2>/dev/null"],
    "pid-of-another-server": ['sed "s|/data|/other|" conf/zoo.cfg >conf/other.cfg', "start start other.cfg",
                              'mkdir "$TOP/data"; cp "$TOP/other/zookeeper_server.pid" data', STOP],
    # Other users.
    "status-of-another-user": [MEMBER, "echo 1 >data/myid", START, 'chown -R 4242:4242 "$TOP/data"; chmod 750 "$TOP/data"', f"other {STATUS}"],
    "status-without-myid": [MEMBER, f"{STATUS} >said 2>&1; code=$?; cat said; ! grep -i container said && (exit $code)"],
    "port-in-the-list": ['sed -i /clientPort/d conf/zoo.cfg; LINE=";$PORT"', MEMBER, "echo 1 >data/myid", START, STATUS,
                         'chown -R 4242:4242 "$TOP/data"; chmod 750 "$TOP/data"', f"other {STATUS}"],
    # Cron jobs.
    "cleanup": [HISTORY, "bin/zkCleanup.sh -n 2", "bin/zkCleanup.sh 5", 'bin/zkCleanup.sh "$TOP/data" 5', LEFT,
                'bin/zkCleanup.sh "$TOP/data" -n 5', LEFT, 'cd / && "$OLDPWD/bin/zkCleanup.sh" -n 4; cd - >/dev/null', LEFT,
                'mv conf "$TOP/etc"; bin/zkCleanup.sh --config "$TOP/etc" -n 3', LEFT],
    "cleanup-with-a-log-folder": ['echo "dataLogDir=$TOP/txn" >>conf/zoo.cfg', HISTORY, "touch $TOP/txn/version-2/log.{1,11,21,31,41,51}",
                                  "bin/zkCleanup.sh -n 4", LEFT, "fact $(ls $TOP/txn/version-2)", 'bin/zkCleanup.sh "$TOP/data" -n 3'],
    "cleanup-of-another-folder": [HISTORY, 'cp -r "$TOP/data" "$TOP/copy"; touch data/version-2/log.{1,11,21,51}', 'bin/zkCleanup.sh "$TOP/copy" -n 3',
                                  "fact $(ls data/version-2 | grep log)"],
    "toolkits": [f"{START} && bin/zkCli.sh {CLI} create /a && {STOP}", "bin/zkTxnLogToolkit.sh data/version-2/log.1",
                 "bin/zkSnapShotToolkit.sh data/version-2/snapshot.0"],
}

# Our own results by their index, with the words of their row in COMPATIBILITY.md.
USING, OUT = "exit 0 | Using config | ", "one/share/aviary/logs/zookeeper-zk-server-HOST.out"
DIFFERENCES = {
    "config-folder-and-restart": ("`--config DIR restart`", {2: USING + "Stopping zookeeper ... STOPPED | Starting zookeeper ... STARTED",
                                                             3: f"files: {OUT} own.pid", 4: "servers: 1"}),
    "initialize": ("`zkServer-initialize.sh --force`", {6: "exit 0 | = data/before-initialize/log.1"}),
    "sourced-zkEnv": ("a script sources `zkEnv.sh`", {3: "exit 0 | = "}),
    "restart-after-a-typo": ("`restart` with a wrong zoo.cfg", {2: "exit 1", 3: "exit 0 | = serves", 5: "servers: 1"}),
    "sighup-in-the-foreground": ("SIGHUP after `start-foreground`", {1: "exit 0", 3: "servers: 1"}),
    "pid-of-a-stranger": ("the id of another program", {2: "exit 0", 4: USING + "Starting zookeeper ... STARTED",
                                                        6: f"files: data/zookeeper_server.pid {OUT}", 7: "servers: 1"}),
    "pid-of-a-failed-start": ("the pid file is stale, and the server runs", {4: "servers: 0"}),
    "pid-of-another-server": ("the id of another server", {3: "exit 1 | Using config", 5: "servers: 1",
                                                           4: f"files: data/zookeeper_server.pid {OUT} other/zookeeper_server.pid"}),
    "cleanup-with-a-log-folder": ("`zkCleanup.sh DIR` with a `dataLogDir`", {6: "exit 0 | Removing file"}),
    "toolkits": ("`zkTxnLogToolkit.sh`", {1: "exit 1", 2: "exit 1"}),
}


def check(name: str, kind: str, root: pathlib.Path) -> None:
    if any(step.startswith("other ") for step in SITUATIONS[name]) and os.geteuid():
        pytest.skip("only root can be another user")
    scripts.compare(name, kind, scripts.play(root, kind, SITUATIONS[name]), DIFFERENCES.get(name, ("", {}))[1])


@pytest.mark.parametrize("name", SITUATIONS)
def test_situation(name, tmp_path, under_test):
    check(name, under_test, tmp_path)


@pytest.mark.ours
@pytest.mark.parametrize("name", ["verbs", "env-file-with-commands", "env-files-in-order", "env-files-of-the-folder", "shell-with-a-login", "cleanup"])
def test_links_to_the_program_are_the_same(name, tmp_path):
    check(name, "link", tmp_path)


@pytest.mark.ours
def test_the_manual_has_each_difference():
    section = (places.ROOT / "Documentation/Reference/COMPATIBILITY.md").read_text().split("## The scripts in `bin`")[1].split("\n## ")[0]
    rows = [line for line in section.splitlines() if line.startswith("| ")][1:]
    assert [[words for words, _ in DIFFERENCES.values() if words in row] != [] for row in rows] == [True] * len(DIFFERENCES)


@pytest.mark.ours
def test_stop_ends_a_server_that_apache_has_started_from_its_own_folder(tmp_path):
    java = shlex.join(map(str, java_command("apache", tmp_path, tmp_path / "log", "org.apache.zookeeper.server.quorum.QuorumPeerMain")))
    steps = [f'mkdir "$TOP/data"; cp -r conf "$TOP/apache"; {java} "$TOP/apache/zoo.cfg" >/dev/null 2>&1 & echo $! >data/zookeeper_server.pid',
             "await serves", "bin/zkServer.sh start", STOP]
    assert scripts.play(tmp_path, "aviary", steps)[2:] == [
        "exit 1 | Using config | Starting zookeeper ... already running as process N.", USING + "Stopping zookeeper ... STOPPED", "files:", "servers: 0"]


@pytest.mark.ours
@pytest.mark.parametrize("mistake, cause", [
    ("echo tickTime=2s >>conf/zoo.cfg", "tickTime=2s"), ("printf 'secureClientPort=2281\\nssl.keyStore.location=/none.pem\\n' >>conf/zoo.cfg", "/none.pem"),
    ("printf 'if then\\n. ./logins.sh\\n' >conf/java.env", "may set logins"), ("ln -s java.env conf/java.env", "java.env"),
    ("echo '. /none/logins.sh; true' >conf/java.env", "/none/logins.sh")])
def test_a_mistake_is_named_at_the_terminal_and_stops_nothing(mistake, cause, tmp_path):
    seen = scripts.play(tmp_path, "aviary", [START, mistake, "bin/zkServer.sh restart 2>said", f"grep -q '{cause}' said", "serves"])
    assert seen[2:5] == ["exit 65" if cause == "/none/logins.sh" else "exit 1", "exit 0", "exit 0"]


@pytest.mark.ours
def test_status_and_the_shell_name_an_env_file_that_they_cannot_read(tmp_path):
    steps = [START, "ln -s java.env conf/java.env", f"{STATUS} >/dev/null 2>said", "grep -q 'not used.*java.env' said",
             f"bin/zkCli.sh {CLI} ls / >/dev/null 2>said", "grep -q 'not used.*java.env' said"]
    assert scripts.play(tmp_path, "aviary", steps)[-6:-2] == ["exit 0"] * 4


@pytest.mark.ours
@pytest.mark.parametrize("files", [
    f"echo JAVA_TOOL_OPTIONS={CONS} >conf/java.env",
    f'cp -r conf "$TOP/etc"; echo "ZOOCFGDIR=$TOP/etc" >conf/zookeeper-env.sh; echo JVMFLAGS={CONS} >"$TOP/etc/zookeeper-env.sh"'])
def test_options_count_that_the_program_reads_without_the_script(files, tmp_path):
    assert scripts.play(tmp_path, "aviary", [files, START, HAS_CONS])[2] == "exit 0"


@pytest.mark.ours
def test_a_file_from_windows_keeps_its_first_line_and_a_warning_reaches_the_terminal(tmp_path):
    steps = [rf"printf '\xef\xbb\xbfSERVER_JVMFLAGS={CONS}\r\nulimit -n 999\r\n' >conf/java.env", f"{START} 2>said", HAS_CONS,
             "grep -q 'java.env:2.*not a simple assignment' said"]
    assert scripts.play(tmp_path, "aviary", steps)[2:4] == ["exit 0", "exit 0"]
