"""Every purge can be undone, and the README's quick start reaches no other ensemble."""
import json
import os
import pathlib
import re
import shlex
import socket
import subprocess
from collections.abc import Callable, Iterator

import pytest

from harness import places
from harness.hosts import Hosts
from harness.launcher import Launcher
from harness.life.slips import advice
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(240)]


@pytest.fixture
def aviary(tmp_path: pathlib.Path) -> Iterator[Launcher]:
    launcher = Launcher(tmp_path)
    yield launcher
    for name in launcher.do("ls", "--names").split():
        launcher("down", name, "--purge", "--no-undo")
    launcher.switch_off()


@pytest.fixture
def spec(tmp_path: pathlib.Path) -> pathlib.Path:
    file = tmp_path / "orders.yaml"
    file.write_text(f"ports: {places.free_port()}\nservers: [{{id: 1, dataDir: data, dataLogDir: logs}}]\n")
    return file


@pytest.fixture
def shop(machines: Hosts, launcher: Callable, aviary: Launcher, kazoo: Callable, tmp_path: pathlib.Path) -> pathlib.Path:
    """The spec of an ensemble on three hosts, which has the znode /kept."""
    file = write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3))
    aviary.do("up", file, "--detach")
    kazoo(aviary.addresses()).create("/kept", b"old")
    return file


def said(aviary: Launcher, *words: object, code: int = 0) -> str:
    ended, out, err = aviary(*words)
    assert ended == code, out + err
    return out + err


def logs(folder: pathlib.Path) -> list[pathlib.Path]:
    return list(folder.rglob("version-2/log.*"))


def let_expire(aviary: Launcher) -> None:
    for file in aviary.folder.glob("home/.purged/*/purge.json"):
        file.write_text(re.sub(r'("expiresMs" *: *)\d+', r"\g<1>1", file.read_text()))


def test_an_undo_keeps_the_newer_ensemble(aviary: Launcher, spec: pathlib.Path, kazoo: Callable) -> None:
    aviary.do("up", spec, "--detach")
    kazoo(aviary.addresses()).create("/old")
    first = said(aviary, "down", "--purge")
    assert "data is gone" not in first and f"{aviary.folder}/logs/aviary-purged-orders-" in first
    assert shlex.join(advice(first, "bring everything back")) in said(aviary, "status", code=69)
    aviary.do("up", spec, "--detach")
    client = kazoo(aviary.addresses())
    assert not client.exists("/old")
    client.create("/new")
    second = said(aviary, *advice(first, "bring everything back"))
    assert set(kazoo(aviary.addresses()).get_children("/")) == {"old", "zookeeper"}
    assert [each["expiresMs"] for each in json.loads(aviary.do("purged", "--json"))["purged"]] == [None]
    third = said(aviary, *advice(second, "bring everything back"))
    assert set(kazoo(aviary.addresses()).get_children("/")) == {"new", "zookeeper"}
    aviary.do(*advice(third, "free the space now"))
    assert "no purged ensemble" in said(aviary, *advice(third, "bring everything back"), code=69)
    assert json.loads(aviary.do("down", "orders", "--purge", "--no-undo", "--json"))["kept"] is None
    assert not logs(aviary.folder)


def test_the_advice_finds_the_folder_and_a_stopped_ensemble_stays_stopped(aviary: Launcher, spec: pathlib.Path, kazoo: Callable) -> None:
    aviary.do("up", spec, "--detach")
    kazoo(aviary.addresses()).create("/old")
    aviary.do("down")
    other = Launcher(aviary.folder / "other")
    back = said(other, *advice(said(other, "down", spec, "--purge", "--dir", aviary.folder / "home"), "bring everything back"))
    assert json.loads(aviary.do("ls", "--json"))["ensembles"][0]["running"] == 0
    other.do(*shlex.split(back.rpartition("To start it: aviary ")[2]))
    assert kazoo(aviary.addresses()).exists("/old")


@pytest.mark.parametrize("words", ["ls", "status", pytest.param("supervise --detach", id="supervisor")])
def test_the_files_expire(words: str, aviary: Launcher, spec: pathlib.Path) -> None:
    aviary.do("up", "--detach", "-n", 1, "--port", places.free_port())
    aviary.do("up", spec, "--detach")
    kept = json.loads(aviary.do("down", "--purge", "--json"))["kept"]
    folders = [pathlib.Path(each) for each in kept["folders"]]
    assert kept["expiresMs"] - kept["purgedMs"] == 7 * 86_400_000
    aviary.do(*words.split())
    assert len(folders) == 3 and all(each.exists() for each in folders)
    let_expire(aviary)
    if not words.startswith("supervise"):
        aviary.do(words)
    eventually(lambda: not any(each.exists() for each in folders), 90, "the deletion")


def test_only_the_flag_and_a_test_delete_at_once(aviary: Launcher) -> None:
    aviary.do("up", "--detach", "-n", 1, "--port", places.free_port())
    aviary.do("cli", "create", "/old")
    for name in ([], ["local"], ["-e", "local"]):
        aviary.do(*advice(said(aviary, "down", *name, "--purge"), "bring everything back"))
        aviary.do("cli", "get", "/old")
    assert "--no-undo needs --purge" in said(aviary, "down", "--no-undo", code=64)
    assert aviary.do("down", "--purge", "--no-undo") == "local is down, and its data is gone\n" and not logs(aviary.folder)
    assert "its data is gone" in aviary.do("test", "-n", 1, "--", places.aviary_binary(), "down", "--purge")


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount a full disk")
@pytest.mark.parametrize("has_messages", [True, False])
def test_on_a_full_disk_the_purge_deletes_no_data(aviary: Launcher, spec: pathlib.Path, has_messages: bool) -> None:
    home = aviary.folder / "home"
    home.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "full", home], check=True)
    try:
        aviary.do("up", spec, "--detach")
        aviary.do("cli", "create", "/old")
        aviary.do("down")
        (messages,) = home.rglob("server.log")
        messages.write_text("a message\n" * 10_000 * has_messages)
        subprocess.run(["sh", "-c", f"cat /dev/zero >{home}/filler"], capture_output=True)
        if has_messages:
            undo = advice(said(aviary, "down", "--purge"), "bring everything back")
            (home / "filler").unlink()
            aviary.do(*undo)
            aviary.do("up", "--detach")
            aviary.do("cli", "get", "/old")
            aviary.do("down")
        else:
            refusal = said(aviary, "down", "--purge", code=1)
            assert (aviary.folder / "logs/version-2").exists() and "Nothing was deleted" in refusal
            aviary.do(*refusal.rpartition("at once: aviary ")[2].split())
            assert not logs(aviary.folder)
    finally:
        subprocess.run(["umount", "-l", home])


def test_hosts_come_back_without_one_of_them(shop: pathlib.Path, machines: Hosts, aviary: Launcher, kazoo: Callable) -> None:
    undo = advice(said(aviary, "down", "--purge"), "bring everything back")
    for number in (2, 3):
        machines.crash(number)
    try:
        assert "nothing was changed" in said(aviary, *undo, code=69)
    finally:
        machines.start(2)
    try:
        assert f"{machines.address(3)} does not answer, so its files stay" in said(aviary, *undo, code=1)
        assert kazoo(f"{machines.address(1)}:2181").get("/kept")[0] == b"old"
    finally:
        machines.start(3)
    aviary.do("up", "--detach")
    assert kazoo(f"{machines.address(3)}:2181").get("/kept")[0] == b"old"
    aviary.do(*advice(aviary.do("purged"), "free the space now"))
    assert not list(machines.state(3).glob(".purged/*"))


def test_an_undo_leaves_the_ensemble_of_another_machine_alone(shop: pathlib.Path, machines: Hosts, aviary: Launcher, kazoo: Callable) -> None:
    undo = advice(said(aviary, "down", "--purge"), "bring everything back")
    other = Launcher(aviary.folder / "other")
    other.do("up", shop, "--detach")
    client = kazoo(other.addresses())
    client.create("/new")
    assert f"{machines.address(1)}:/var/lib/aviary/orders" in said(aviary, *undo, code=1)
    let_expire(aviary)
    machines.crash(3)
    try:
        assert "tries again after a day" in said(aviary, "ls") and "again" not in said(aviary, "ls")
    finally:
        machines.start(3)
    assert [bool(logs(machines.state(number) / ".purged")) for number in (1, 2, 3)] == [False, False, True]
    let_expire(aviary)
    assert "has expired" in said(aviary, "ls") and not logs(machines.state(3) / ".purged")
    assert eventually(lambda: client.exists("/new"), 30, "the newer ensemble's znode")


def test_the_quick_start_runs_beside_an_ensemble_over_ssh(shop: pathlib.Path, machines: Hosts, aviary: Launcher, kazoo: Callable) -> None:
    with socket.socket() as probe:
        if probe.connect_ex(("127.0.0.1", 2181)) == 0:
            pytest.skip("the README names the default ports, and another program has port 2181")
    client, events = kazoo(aviary.addresses()), []
    client.add_listener(events.append)

    def facts() -> tuple:
        client.sync("/")
        return [machines.processes_of(number) for number in (1, 2, 3)], client.get_children("/"), client.last_zxid
    before = facts()
    commands = re.search(r"## Quick start.*?```sh\n(.*?)```", (places.ROOT / "README.md").read_text(), re.DOTALL)[1]
    (aviary.folder / ".build/release").mkdir(parents=True)
    (aviary.folder / ".build/release/aviary").symlink_to(places.aviary_binary())
    done = subprocess.run(["bash", "-ec", commands], cwd=aviary.folder, env=aviary.environment, text=True, capture_output=True, stdin=subprocess.DEVNULL)
    assert done.returncode == 0 and "hello\n" in done.stdout and "local is down, and purged" in done.stdout, done.stdout + done.stderr
    assert facts() == before and not events
    assert aviary.status()["ensemble"] == "orders"
