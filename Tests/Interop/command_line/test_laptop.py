"""The laptop's ensemble is the one that its user means: beside other servers and projects, on a new network, with a moved program."""
import os
import pathlib
import shutil
import signal
import socket
import subprocess

import pytest

from harness import places
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.waiting import eventually

pytestmark = pytest.mark.ours


def typed(launcher: Launcher, line: str, folder: pathlib.Path, program: str | None = None) -> tuple[int, str]:
    """Runs a line of Bash in a folder, and returns its exit code and all its output."""
    ran = subprocess.run(["bash", "-c", f'aviary() {{ "$0" "$@"; }}; {line}', program or places.aviary_binary()], cwd=folder, text=True,
                         env=launcher.environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=80)
    return ran.returncode, ran.stdout


def projects(folder: pathlib.Path, text: str) -> list[pathlib.Path]:
    found = [folder / "one", folder / "two"]
    for each in found:
        each.mkdir()
        (each / "zookeeper.yaml").write_text(text)
    return found


@pytest.mark.parametrize("taken", [0, 2])
def test_client_ports_move_together(aviary, taken):  # noqa: F811
    first = places.free_port()
    with socket.create_server(("127.0.0.1", first + taken)):
        code, _, err = aviary("up", "--detach", "--port", first)
    ports = [int(address.rpartition(":")[2]) for address in aviary.addresses().split(",")]
    assert code == 0 and f"The servers use the ports {', '.join(map(str, ports))} from now on" in err, err
    assert ports[0] >= first + 10 and ports == [ports[0], ports[0] + 1, ports[0] + 2]


def test_a_project_neither_serves_nor_purges_the_ensemble_of_another(aviary, kazoo, tmp_path):  # noqa: F811
    one, two = projects(tmp_path, f"servers: 1\nports: {places.free_port()}\n")
    assert typed(aviary, "aviary up zookeeper.yaml -d", one)[0] == 0
    client = kazoo(aviary.addresses())
    client.create("/mine", b"kept")
    assert str(one) in typed(aviary, "aviary apply zookeeper.yaml", two)[1]
    for line in ("up zookeeper.yaml -d", "down zookeeper.yaml --purge", "down -e zookeeper.yaml --purge"):
        code, said = typed(aviary, f"aviary {line}", two)
        assert code == 1 and f"belongs to another project, {one}/zookeeper.yaml" in said, said
    assert str(one) in typed(aviary, "aviary status zookeeper.yaml", two)[1]
    assert client.get("/mine")[0] == b"kept"
    # A link leads to the same project, and a project that has moved keeps its ensemble.
    (tmp_path / "link").symlink_to(one)
    assert "project" not in typed(aviary, "aviary up link/zookeeper.yaml -d", tmp_path)[1]
    one.rename(tmp_path / "moved")
    assert typed(aviary, "aviary up moved/zookeeper.yaml -d", tmp_path)[0] == 0
    advice = typed(aviary, "aviary up zookeeper.yaml -d", two)[1].rpartition("If you mean zookeeper: ")[2]
    assert typed(aviary, f"{advice.strip()} && aviary down zookeeper.yaml --purge", two)[0] == 0


def test_projects_that_name_one_ensemble_share_it_and_are_told(aviary, tmp_path):  # noqa: F811
    one, two = projects(tmp_path, f"ensemble: shop\nservers: 1\nports: {places.free_port()}\n")
    assert typed(aviary, "aviary up zookeeper.yaml -d", one)[0] == 0
    code, said = typed(aviary, "aviary up zookeeper.yaml -d", two)
    assert code == 0 and f"{one}/zookeeper.yaml" in said, said
    assert typed(aviary, "aviary down zookeeper.yaml --purge", two)[0] == 1


def test_a_spec_names_folders_beside_itself_and_in_the_home(aviary, tmp_path):  # noqa: F811
    one, two = projects(tmp_path, f"ports: {places.free_port()}\nservers: [{{id: 1, dataDir: data/1, dataLogDir: ~/log}}]\n")
    aviary.environment["HOME"] = str(two)
    assert typed(aviary, "aviary up one/zookeeper.yaml -d", tmp_path)[0] == 0
    assert (one / "data/1/myid").exists() and (two / "log/version-2").exists()
    assert typed(aviary, "aviary plan zookeeper.yaml", one)[0] == 0


def test_a_spec_can_be_a_pipe(aviary, tmp_path):  # noqa: F811
    spec = f"printf 'servers: 1\\nports: {places.free_port()}\\n'"
    for line in (f"{spec} | aviary up - -d", f"aviary status <({spec})", f"{spec} | aviary plan -", f"{spec} | aviary status -e -",
                 "aviary spec | aviary apply /dev/stdin", f"mkfifo local.yaml; {spec} >local.yaml & aviary check local.yaml",
                 "aviary roll --accept-outage"):
        code, said = typed(aviary, line, tmp_path)
        assert code == 0, f"{line}: {said}"
    assert aviary.status()["ensemble"] == "local" and not (tmp_path / "home/local/spec").exists()
    assert typed(aviary, f"{spec} | aviary down - --purge", tmp_path)[0] == 64
    code, said = typed(aviary, "yes | aviary check -", tmp_path)
    assert code == 65 and "larger than 2 MiB" in said, said


def test_a_key_and_a_credential_can_be_pipes(aviary, tmp_path):  # noqa: F811
    (tmp_path / "shop.yaml").write_text(f"servers: 3\nports: {places.free_port()}\nbackup: backup\n")
    aviary.do("up", tmp_path / "shop.yaml", "--detach")
    first = aviary.addresses().split(",")[0]
    (tmp_path / "external.yaml").write_text(aviary.do("import", first))
    leader = aviary.leader() % 3 + 1
    code, said = typed(aviary, f"aviary leader move {leader} external.yaml --credential <(cat home/shop/operator)", tmp_path)
    assert code == 0 and aviary.leader() == leader, said
    eventually(lambda: list((tmp_path / "backup").glob("*.json")) and aviary.status()["backup"]["completeMs"], 60, "a backup", every=0.5)
    aviary.do("down")
    for number, key in enumerate(("-", "/dev/stdin", "<(cat home/shop/recovery-key)")):
        code, said = typed(aviary, f"cat home/shop/recovery-key | aviary attach backup --dir other{number} --key {key}", tmp_path)
        assert code == 0 and "This machine operates shop now" in said, said


@pytest.mark.parametrize("command", ["up -d", "supervise --detach"])
def test_a_supervisor_whose_program_is_gone_is_replaced(aviary, tmp_path, command):  # noqa: F811
    old = tmp_path / "venv" / "aviary"
    old.parent.mkdir()
    shutil.copy(places.aviary_binary(), old)
    assert typed(aviary, f"aviary up -d -n 1 --supervise --port {places.free_port()}", tmp_path, str(old))[0] == 0
    old.parent.rename(tmp_path / "elsewhere")
    said = aviary.do("doctor", code=1)
    assert f"{old} is gone" in said and "aviary supervise --detach" in said
    aviary.do(*command.split())
    pid = aviary.servers()[1]["pid"]
    os.kill(pid, signal.SIGKILL)
    eventually(lambda: aviary.ready()["servers"][0]["pid"] != pid, 30, "the restart of the server")
    aviary.do("doctor")


def test_a_backup_folder_that_cannot_be_made_is_named(aviary, tmp_path):  # noqa: F811
    # Root may write everywhere, but not below a file.
    (tmp_path / "file").touch()
    (tmp_path / "local.yaml").write_text(f"servers: 1\nports: {places.free_port()}\nbackup: file/backup\n")
    assert "so there is no backup" in aviary.do("check", tmp_path / "local.yaml", code=1)
    code, _, err = aviary("up", tmp_path / "local.yaml", "--detach")
    assert code == 1 and "so there is no backup" in err, err
