"""What newcomers type, and how a narrow terminal shows the answers."""
import fcntl
import os
import struct
import subprocess
import termios

import pytest

from harness import places
from harness.launcher import aviary  # noqa: F401
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]


def test_usual_words_work(aviary):  # noqa: F811
    assert aviary("version") == aviary("--version")
    assert "Did you mean client?" in aviary("tls", "clinet", "shop")[2]
    [usage] = [line for line in aviary.do("help", "test").splitlines() if line.startswith("USAGE")]
    assert "--" not in usage.partition(" -- ")[2]
    script = 'ls $ZOOKEEPER_TLS; "$0" cli -client-configuration $ZOOKEEPER_TLS/client.properties whoami'
    said = aviary.do("test", "-n", 1, "--secure", "--", "sh", "-c", script, places.aviary_binary())
    assert "client.pem" in said and "CN=test" in said


def test_booleans_completion_and_the_reason_for_a_killed_server(aviary, tmp_path):  # noqa: F811
    (tmp_path / "spec.yaml").write_text(f"servers: 3\nsupervise: TRUE\nrepair: No\ntls: false\nbackup: {tmp_path}/backup\n")
    assert "does not run" not in aviary.do("up", tmp_path / "spec.yaml", "-d")
    assert "supervise: true" in aviary.do("spec")
    script = ('source <("$0" completion bash); COMP_WORDS=("$0" kill ""); COMP_CWORD=2; COMP_LINE="$0 kill "; COMP_POINT=${#COMP_LINE}; '
              '_aviary "$0" "" kill; echo "${COMPREPLY[@]}"')
    offered = subprocess.run(["bash", "-c", script, places.aviary_binary()], env=aviary.environment, text=True, capture_output=True)
    assert {"1", "2", "3"} <= set(offered.stdout.split()), offered
    aviary.do("kill", 3)
    eventually(lambda: "its log names no reason" in aviary("status")[1], 60, "the supervisor's line")


@pytest.mark.parametrize("words", [["help", "up"], ["up", "--wrong"], ["tls", "clinet"]])
def test_a_terminal_breaks_lines_between_words(words):
    near, far = os.openpty()
    fcntl.ioctl(far, termios.TIOCSWINSZ, struct.pack("4H", 24, 50, 0, 0))
    subprocess.run([places.aviary_binary(), *words], stdout=far, stderr=far)
    lines = os.read(near, 1 << 16).decode().splitlines()
    for each in (near, far):
        os.close(each)
    breaks = [line[place - 1:place + 1] for line in lines for place in range(50, len(line), 50)]
    assert breaks and all(" " in each for each in breaks), lines


def test_the_doctor_does_not_guess_about_servers_of_another_tool(make_ensemble, aviary):  # noqa: F811
    ensemble = make_ensemble(config={"tickTime": 2000})
    ensemble[3].config["4lw.commands.whitelist"] = "srvr"
    ensemble[3].write_files()
    ensemble.start().wait_ready()
    spec = aviary.folder / "other.yaml"
    spec.write_text(aviary.do("import", *(each.cfg for each in ensemble)).replace("runtime: process", "runtime: external"))
    assert "tickTime" not in aviary("doctor", spec)[1]
    for number in (2, 3):
        ensemble[number].kill()
    eventually(lambda: "server 1 serves no clients" in aviary("doctor", spec)[1], 60, "the lost quorum")
