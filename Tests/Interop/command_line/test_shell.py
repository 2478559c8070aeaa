"""`aviary cli` prints the same as the shell of Apache ZooKeeper for the same commands."""
import re
import socketserver
import subprocess
import threading
import time

import pytest

from harness import clients, places
from harness.server import java_command
from harness.waiting import eventually

pytestmark = pytest.mark.ours

# Commands whose output has a defined order in both shells. The events of watches can come at any time, so there are no watches.
CONVERSATION = """
create /a hello
create /a
create /x/y z
ls /
ls -s /
ls /nope
ls nope
ls /a/
ls //a
ls
get
get /a
get -s /a
get -b /a
get -x /a
set /a world
set -s /a again
set /a -s 'two words'
set -v 9 /a never
set /nope v
set
stat /a
stat /nope
create -s /a/s- data
create -s /a/s-
create -e /brief dat
create /brief/x
create -s -e /brief-
create -c /container
create -c -s /container
create -t 100000 /ttl
create -t 100000 -s /ttl-
create -t 1000 -e /never
create -t 1000 -c /never
create -t 0 /never
create -t soon /never
create /null
get /null
create /empty ""
get /empty
get -x /empty
delete /a
delete -v 7 /empty
delete /empty
delete /empty
delete /
delete
deleteall /a
deleteall /nope
create /t
create /t/b
create /t/a
create /t/a/x
create /t/a/x/z
create /t/b/y
ls -R /t
getAllChildrenNumber /t
setAcl -R /t world:anyone:cdrwa
deleteall -b 2 /t
getAcl /container
getAcl -s /container
getAcl /nope
setAcl -s /container world:anyone:cdrwa
setAcl -v 5 /container world:anyone:cdrwa
setAcl /container bogus
setAcl /container world:anyone:zqcdrwa
setAcl /container digest:foo:crwda
setAcl /container world:anyone:crwda,ip:127.0.0.1:r
setAcl /container
getAcl /container
addauth digest u:p
addauth
whoami
create /mine x auth::cdrwa
getAcl /mine
create /other x digest:u2:foo:cdrwa
get /other
set /other y
setAcl /other world:anyone:r
getAcl /other
ls /other
stat /other
create /other/x y
create /bad x bogus
create /bad x nope:x:r
sync /
sync nope
getEphemerals
getEphemerals /brief
getEphemerals nope
config
config -c
printwatches
printwatches off
printwatches
printwatches on
get "/a b"
create '/q' 'two words'
get /q
create "/q2" say"hi"there
get /q2
set -b /q aGk=
ls /q watch
get /q watch
stat /q watch
delete /q 1
get /q
create /long "0123456789abcdefghijklmnopqrstuvwxyz äöü"
get -x /long
get -b /long
get /long
create /app some
setquota -n 100 /app
listquota /app
create /app/in
setquota -B 50 /app
listquota /app
setquota -n 1 /app/in
setquota -n 1 /app
delquota -n /app
listquota /app
delquota /app
delquota /app
listquota /app
ls /zookeeper/quota
setquota -n 0 /app
setquota -n 1 /nope
setquota -n 3 /zookeeper/quota
setquota -n 1 -b 2 /app
setquota /app
setquota -n 1
setquota -N 7 /app
setquota -b 1 /app
delquota -b /app
delquota -N -B /app
delquota -N /app
listquota /app
delquota /nope
listquota
delquota
history
redo 1
history
redo -1
ls -sw /app
ls -? /app
set -v=0 /app text
set -v0 /app text
set /app
get -z /app
stat
sync
sync /nope
getAllChildrenNumber
getAllChildrenNumber /nope
getEphemerals /nope
deleteall
config -s
config -z
reconfig -members a -add b
reconfig -members a -file b
reconfig -add server.9=127.0.0.1:1:2;3
reconfig -v 1 -remove 9
addWatch -m
addWatch
addWatch /app /b
version 1
whoami
addauth ip
removewatches /app
removewatches /none
removewatches -d /none
addWatch /app
create /a//b
create /a/.
create /a/..
create ""
create -s /sq/
redo 99999
""".strip("\n").split("\n")

# The last line of each command's output: one for standard output, one for standard error.
MARKS = ("[mark]\n", "Node does not exist: /mark\n")


def conversation(command, lines):
    """Returns the standard output and the standard error of each line, and the watch events.

    After each line, two commands that always print the same mark its end. A thread of its own prints the events of the Apache
    shell, perhaps after the output of later lines, so they are apart.
    """
    text = "create /m\ncreate /m/mark\n" + "".join(f"ls /m\nget /mark\n{line}\n" for line in lines)
    ran = subprocess.run(command, input=text + "quit\n", text=True, capture_output=True, timeout=60)
    parts, events = [], []
    for stream, mark in zip((ran.stdout, ran.stderr), MARKS):
        events += re.findall(r"\nWatchedEvent (state:\w+ type:(?!None)\w+ path:\S+) zxid: ", stream)
        stream = re.sub(r"\n(WATCHER::|WatchedEvent [^\n]*)\n", "", stream)
        stream = re.sub(r"(ctime|mtime) = \w{3} \w{3} [\d ]\d \d\d:\d\d:\d\d \w+ \d{4}", r"\1 = NOW", stream)
        stream = re.sub(r"org\.apache\.commons\.cli\.\w+Exception: ", "", stream)
        # Zxids are left out, because deleteall of the Apache shell puts several deletes into one transaction.
        parts.append(re.sub(r"[cmp]Zxid = 0x[0-9a-f]+", "Zxid", stream).split(mark)[1:])
    return list(zip(*parts)), events


def apache_shell(folder, address):
    return java_command("apache", folder, folder / "shell.log", "org.apache.zookeeper.ZooKeeperMain", "-server", address)


def cli(address, *words, seconds=20):
    ran = subprocess.run([places.aviary_binary(), "cli", "-server", address, *words], text=True, stdin=subprocess.DEVNULL,
                         stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=seconds)
    return ran.returncode, ran.stdout, ran.stderr


@pytest.mark.budget(120)
def test_aviary_cli_prints_the_same_as_the_apache_shell(make_server, tmp_path):
    answers = []
    for name in ("theirs", "ours"):
        server = make_server(kind="apache", folder=name).start()
        server.wait_serving()
        ours = [places.aviary_binary(), "cli", "-server", server.address]
        command = ours if name == "ours" else apache_shell(server.folder, server.address)
        answers.append(conversation(command, CONVERSATION))
        server.stop()
    (theirs, their_events), (ours, our_events) = answers
    assert len(theirs) == len(ours) == len(CONVERSATION)
    different = [f"{line}\n  theirs: {each}\n  ours:   {own}" for line, each, own in zip(CONVERSATION, theirs, ours) if each != own]
    assert not different, "\n".join(different)
    assert their_events == our_events


def test_a_single_command_has_the_streams_and_exit_codes_of_the_apache_shell(server):
    def theirs(*words):
        ran = subprocess.run([*apache_shell(server.folder, server.address), *words], text=True, stdin=subprocess.DEVNULL,
                             capture_output=True, timeout=40)
        out = clients.without_events(ran.stdout)
        return ran.returncode, out, re.sub(r"org\.apache\.commons\.cli\.\w+Exception: ", "", ran.stderr)

    for words in (["ls", "/"], ["get", "/nope"], ["get"], ["get", "-z", "/"], ["ls", "nope"], ["getAcl", "/"]):
        assert cli(server.address, *words) == theirs(*words), words
    assert cli(server.address, "frobnicate")[0] == theirs("frobnicate")[0] == 127


def test_results_are_on_stdout_and_all_else_on_stderr(server):
    assert cli(server.address, "create", "/a", "some data") == (0, "", "Created /a\n")
    assert cli(server.address, "get", "/a") == (0, "some data\n", "")
    assert cli(server.address, "ls", "/") == (0, "[a, zookeeper]\n", "")
    assert cli(server.address, "get", "/b") == (1, "", "Node does not exist: /b\n")
    assert cli(server.address + "/a", "create", "/below") == (0, "", "Created /below\n")
    assert cli(server.address, "ls", "/a") == (0, "[below]\n", "")
    code, out, err = cli(server.address, "frobnicate")
    assert (code, out) == (127, "") and err.startswith("Command not found: frobnicate.") and err.count("\n") == 1


# What `ls2` and `stat` of 3.4 print about a znode, by the source of that version (`ZooKeeperMain.printStat`).
FIGURES_OF_3_4 = r"""cZxid = 0x[0-9a-f]+
ctime = \w{3} \w{3} \d\d \d\d:\d\d:\d\d \w+ \d{4}
mZxid = 0x[0-9a-f]+
mtime = \w{3} \w{3} \d\d \d\d:\d\d:\d\d \w+ \d{4}
pZxid = 0x[0-9a-f]+
cversion = 1
dataVersion = 1
aclVersion = 0
ephemeralOwner = 0x0
dataLength = 3
numChildren = 1
"""


def test_commands_of_zookeeper_3_4_print_the_same_text(server):
    def out(*words):
        code, text, err = cli(server.address, *words)
        assert code == 0 and "deprecated" in err, (words, err)
        return text
    for words in (["create", "/a", "data"], ["create", "/a/b"], ["set", "/a", "new", "0"]):
        assert cli(server.address, *words)[0] == 0
    assert re.fullmatch(r"\[b\]\n" + FIGURES_OF_3_4, out("ls2", "/a"))
    assert re.fullmatch(FIGURES_OF_3_4, out("stat", "/a", "watch"))
    assert out("ls", "/a", "watch") == "[b]\n"
    assert out("get", "/a", "watch") == "new\n"
    assert out("rmr", "/a") == ""
    assert cli(server.address, "ls", "/") == (0, "[zookeeper]\n", "")


def test_a_script_of_a_windows_editor_is_read(server):
    script = "create /from-a-script données\r\nget /from-a-script\r\n".encode("utf-8-sig")
    ran = subprocess.run([places.aviary_binary(), "cli", "-server", server.address], input=script, capture_output=True, timeout=60)
    assert "données" in ran.stdout.decode() and b"not found" not in ran.stderr, ran


def test_input_that_is_too_long_or_no_text_changes_nothing(server):
    shell = [places.aviary_binary(), "cli", "-server", server.address]
    assert cli(server.address, "create", "/note", "kept")[0] == 0
    for script, reason in [(b'set /note "' + b" " * 4_500_000 + b'deleteall /note "\n', b"longer than 4 MiB"),
                           (b"set /note caf\xe9\n", b"not text in UTF-8"), ("delete /note\n".encode("utf-16"), b"not text in UTF-8")]:
        ran = subprocess.run(shell, input=script, capture_output=True, timeout=60)
        assert ran.returncode == 1 and reason in ran.stderr, ran.stderr
    with open("/dev/zero", "rb") as endless:
        assert subprocess.run(shell, stdin=endless, capture_output=True, timeout=60).returncode == 1
    assert subprocess.run([*shell, "set", "/note", b"caf\xe9"], capture_output=True, timeout=60).returncode == 64
    assert cli(server.address, "get", "/note")[1] == "kept\n"


def test_cli_reports_an_unreachable_server_at_once():
    greetings = []
    with socketserver.TCPServer(("127.0.0.1", 0), lambda stream, *_: greetings.append(stream.recv(1))) as closing:
        threading.Thread(target=closing.serve_forever, daemon=True).start()
        code, out, err = cli(f"127.0.0.1:{closing.server_address[1]}", "ls", "/", seconds=60)
        closing.shutdown()
    # A shell that waits for its timeout asks for a session seven times. A second attempt may begin while it gives up.
    assert greetings.count(b"\0") in (1, 2)
    assert (code, out) == (69, "") and "ConnectionLoss" in err and "aviary status" in err


def test_interactive_cli_keeps_its_session_when_the_server_restarts(server):
    """The session keeps its watches and ephemerals."""
    shell = subprocess.Popen([places.aviary_binary(), "cli", "-server", server.address], text=True, stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=1)
    try:
        shell.stdin.write("create /w 1\ncreate -e /brief\nget -w /w\n")
        for line in shell.stdout:
            if line == "1\n":
                break
        server.stop()
        server.start()
        server.wait_serving()
        eventually(lambda: "brief" in cli(server.address, "ls", "/")[1], 25, "the ephemeral after the restart")
        assert cli(server.address, "set", "/w", "2")[0] == 0
        shell.stdin.write("get /w\nquit\n")
        rest = shell.communicate(timeout=40)[0]
        assert "WatchedEvent state:SyncConnected type:NodeDataChanged path:/w" in rest
        assert "\n2\n" in rest
        assert shell.returncode == 0
    finally:
        shell.kill()
    assert cli(server.address, "ls", "/")[1] == "[w, zookeeper]\n"
