"""Servers of Apache ZooKeeper as operators run them: as background processes, and as systemd services."""
import contextlib
import os
import re
import shutil
import signal
import subprocess

import pytest

from harness import booted, cleanroom, places
from harness.server import java_command
from harness.takeover import serving

MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
UNIT = """[Unit]
Description=ZooKeeper {number}
[Service]
User=daemon
Group=daemon
LimitNOFILE=4000
Environment=MARK=kept
ExecStart=/usr/bin/java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djute.maxbuffer=3000000 -cp '/zookeeper/*' {main} /srv/{number}/zoo.cfg
SuccessExitStatus=143
Restart=always
[Install]
WantedBy=multi-user.target
"""
DEPENDANT = """[Unit]
{relation}={unit}.service
After={unit}.service
[Service]
ExecStart=/bin/sleep infinity
Restart=always
[Install]
WantedBy=multi-user.target
"""


def started_by_hand(server, *prefix, script=()):
    """Starts a server of Apache ZooKeeper as `zkServer.sh start` does: in the background, with its output and its process id in files.

    `script` is a command that runs the server. The process id is its own then.
    """
    command = java_command("apache", server.folder, server.log_path, MAIN, server.cfg, properties=["zookeeper.globalOutstandingLimit=901"])
    start = 'cd / && { nohup "$@" >>"$OUT" 2>&1 </dev/null & echo $! >"$PID"; }'
    # The limit of open files and the variables of the old server are the new one's, too.
    environment = dict(os.environ, OUT=str(server.folder / "zookeeper.out"), PID=str(pid_file(server)), MARK="kept")
    subprocess.run([*prefix, "sh", "-c", f"ulimit -n 5000; {start}", "sh", *script, *command], env=environment, check=True,
                   start_new_session=True)


def pid_file(server):
    return server.data / "zookeeper_server.pid"


def end_serving(ensemble):
    """Kills every process that has the zoo.cfg of one of the servers, also one that no file names."""
    for server in ensemble:
        for pid in serving(server):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


@pytest.fixture
def machine(tmp_path):
    """A machine with systemd, cron, Java, Apache ZooKeeper's files and the program under test with its libraries."""
    cleanroom.prepare()
    programs = tmp_path / "programs"
    programs.mkdir()
    shutil.copy(places.aviary_binary(), programs / "aviary")
    (programs / "nc").symlink_to("aviary")
    needed = subprocess.run(["ldd", places.aviary_binary()], text=True, capture_output=True).stdout
    for library in re.findall(r"(/\S+) \(0x", needed):
        # The machine has a C library of its own.
        if not re.search(r"/(ld-linux|lib(c|m|dl|rt|pthread)\.)", library):
            shutil.copy(library, programs)
    programs.chmod(0o755)
    try:
        with booted.Machine({"/programs": programs, "/cron": cleanroom.CRON, "/zookeeper": places.TOOLS / "zookeeper-3.9.5"}, java=True) as found:
            found("echo /programs >/etc/ld.so.conf.d/programs.conf && ldconfig")
            found("groupadd --system --force crontab; dpkg --force-depends -i /cron/*.deb")
            yield found
    except booted.NoSystemd as error:
        pytest.skip(str(error))
