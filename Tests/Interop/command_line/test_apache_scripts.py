"""zkServer.sh and zkCli.sh on a host, as the tutorials type them."""
import os
import pathlib
import re
import shutil
import subprocess

import pytest

from harness import places
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(200)]


class Folder:
    """A folder like that of Apache's archive."""

    def __init__(self, root: pathlib.Path, kind: str) -> None:
        self.path, self.port = root / kind / "share/aviary", places.free_port()
        for each in ("bin", "conf", "../../bin"):
            (self.path / each).mkdir(parents=True)
        (root / kind / "bin/aviary").symlink_to(places.aviary_binary())
        for name in ("zkServer.sh", "zkCli.sh"):
            script = self.path / "bin" / name
            if kind == "link":
                script.symlink_to(places.aviary_binary())
                continue
            shutil.copy(f"/usr/share/zookeeper/bin/{name}" if kind == "apache" else places.ROOT / "docker/package/apache-script.sh", script)
            script.chmod(0o755)
        (self.path / "bin/zkEnv.sh").write_text(
            f"JAVA=java ZOOCFGDIR=$PWD/conf ZOOCFG=$PWD/conf/zoo.cfg ZOO_LOG_DIR=$PWD/logs CLASSPATH='{places.TOOLS}/zookeeper-3.9.5/*'\n")
        (self.path / "conf/zoo.cfg").write_text(f"tickTime=2000\ndataDir={self.path}/data\nclientPort={self.port}\nadmin.enableServer=false\n")

    def __call__(self, line: str) -> tuple[int, str]:
        ran = subprocess.run(line, shell=True, cwd=self.path, text=True, stdout=subprocess.PIPE, timeout=90, check=False)
        return ran.returncode, re.sub(r"\d+", "N", ran.stdout.replace(str(self.path), ""))


@pytest.mark.parametrize("kind", ["package", "link", "apache"])
def test_the_output_and_the_exit_codes_are_those_of_apache(tmp_path, kind):
    typed = Folder(tmp_path, kind)
    found, pid = "Client port found: N. Client address: localhost. Client SSL: false.\n", typed.path / "data/zookeeper_server.pid"
    assert typed("bin/zkServer.sh status") == (1, found + "Error contacting service. It is probably not running.\n")
    assert typed("bin/zkServer.sh stop") == (0, "Stopping zookeeper ... no zookeeper to stop (could not find file /data/zookeeper_server.pid)\n")
    try:
        assert typed("bin/zkServer.sh start conf/zoo.cfg") == (0, "Starting zookeeper ... STARTED\n")
        eventually(lambda: typed("bin/zkServer.sh status zoo.cfg") == (0, found + "Mode: standalone\n"), 60, "the mode")
        assert "zoo.cfg" in pathlib.Path(f"/proc/{pid.read_text()}/cmdline").read_text() and list(typed.path.glob("logs/zookeeper-*.out"))
        assert typed("bin/zkServer.sh start") == (1, "Starting zookeeper ... already running as process N.\n")
        assert typed(f"bin/zkCli.sh -server 127.0.0.1:{typed.port} create /kept yes")[0] == 0
        assert typed("bin/zkServer.sh restart") == (0, "Stopping zookeeper ... STOPPED\nStarting zookeeper ... STARTED\n")
        eventually(lambda: "yes" in typed(f"bin/zkCli.sh -server 127.0.0.1:{typed.port} get /kept")[1], 60, "the znode")
    finally:
        assert typed("bin/zkServer.sh stop") == (0, "Stopping zookeeper ... STOPPED\n") and not pid.exists()
    with subprocess.Popen(["bin/zkServer.sh", "start-foreground"], cwd=typed.path) as server:
        try:
            eventually(lambda: typed("bin/zkServer.sh status")[0] == 0, 60, "the server in the foreground")
        finally:
            server.terminate()
    assert typed("bin/zkServer.sh status")[0] == 1


def test_stop_fails_if_it_cannot_read_the_script_that_may_name_the_pid_file(tmp_path):
    """Not even root can read a link to itself."""
    typed = Folder(tmp_path, "package")
    (typed.path / "conf/zookeeper-env.sh").symlink_to("zookeeper-env.sh")
    code, said = typed("bin/zkServer.sh stop 2>&1")
    assert code == 1 and "zookeeper-env.sh" in said and "no zookeeper to stop" not in said


def test_a_stale_pid_file_stops_no_other_program_and_a_typo_fails_the_start(tmp_path):
    typed = Folder(tmp_path, "package")
    (typed.path / "conf/zookeeper-env.sh").write_text(f"ZOOPIDFILE={tmp_path}/pid\n")
    with subprocess.Popen(["sleep", "100"]) as other:
        (tmp_path / "pid").write_text(str(other.pid))
        assert typed("bin/zkServer.sh stop")[0] == 0 and other.poll() is None and not os.path.exists(tmp_path / "pid")
        other.kill()
    assert typed("echo tickTime=2s >>conf/zoo.cfg; bin/zkServer.sh --config conf start") == (1, "Starting zookeeper ... FAILED TO START\n")
