"""The backup of a spec that cannot run, or whose folder has the backup of another ensemble: what commands say, and what stays."""
# ruff: noqa: F811
import json
import pathlib
import re
import shutil
from collections.abc import Callable, Iterator

import pytest

from harness import places
from harness.advice import advised
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(240)]


@pytest.fixture
def other(tmp_path: pathlib.Path) -> Iterator[Launcher]:
    """A launcher with another home."""
    (tmp_path / "other").mkdir()
    launcher = Launcher(tmp_path / "other")
    yield launcher
    launcher("down", "--purge", "--no-undo", "orders")


def spec_of(launcher: Launcher, backup: object, more: str = "") -> pathlib.Path:
    path = launcher.folder / "orders.yaml"
    ports = re.search(r"ports: \d+", path.read_text())[0] if path.exists() else f"ports: {places.free_port()}"
    path.write_text(f"servers: 1\n{ports}\nbackup: {backup}\n{more}")
    return path


def said(launcher: Launcher, *words: object, code: int = 0) -> str:
    ended, out, err = launcher(*words)
    assert ended == code, out + err
    print("$ aviary", *words, "\n" + out + err)
    return out + err


def write(launcher: Launcher, kazoo: Callable, path: str, backup: pathlib.Path) -> None:
    """Creates a znode, and waits until the backup has it."""
    client = kazoo(launcher.addresses())
    zxid = client.create(path, b"1", include_data=True)[1].czxid
    client.stop()
    eventually(lambda: int(json.loads((backup / "status.json").read_text())["zxid"], 16) >= zxid, 60, "the write in the backup")


def znodes(launcher: Launcher, kazoo: Callable, code: int = 0) -> set[str]:
    """Starts the ensemble, and returns its znodes."""
    launcher.do("up", "--detach", code=code)
    client = kazoo(launcher.addresses())
    names = set(client.get_children("/")) - {"zookeeper"}
    client.stop()
    return names


def errors(launcher: Launcher) -> list[dict]:
    return [each for each in json.loads(launcher("doctor", "--json")[1]) if "backup" in each["code"] and each["severity"] == "error"]


def test_the_real_start_after_a_rehearsal_has_a_backup_and_keeps_the_older_one(aviary: Launcher, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    backup = tmp_path / "backup"
    spec = spec_of(aviary, backup)
    aviary.do("up", spec, "--detach")
    assert not errors(aviary)
    write(aviary, kazoo, "/rehearsal", backup)
    aviary.do("down", "orders", "--purge", "--no-undo")
    assert f"moves to {backup}/earlier-orders." in " ".join(said(aviary, "check", spec).split())
    text = said(aviary, "up", spec, "--detach")
    write(aviary, kazoo, "/real", backup)
    aviary.do("backup", "--status", backup)
    assert not errors(aviary)
    aviary.do("down")
    look = advised(text, "restore")
    aviary.do(*look)
    aviary.do(*[word for word in look if word != "--plan"])
    assert znodes(aviary, kazoo) == {"rehearsal"}


@pytest.mark.parametrize("way", ["plain", "named", "moment", "written", "key"])
def test_a_new_machine_restores_the_old_data_and_not_the_empty_backup(
        way: str, aviary: Launcher, other: Launcher, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    backup = tmp_path / "backup"
    for path in ("/rehearsal", "/orders"):
        other.do("up", spec_of(other, backup), "--detach")
        write(other, kazoo, path, backup)
        shutil.copy(other.folder / "home/orders/recovery-key", tmp_path / "key")
        other.do("down", "orders", "--purge", "--no-undo")
    aviary.do("up", spec_of(aviary, backup), "--detach")
    eventually(lambda: aviary("backup", "--status", backup)[0] == 0, 60, "the backup of the empty ensemble")
    words: list = {"named": ["restore", backup], "moment": ["restore", "--to", "0s"]}.get(way, ["restore"])
    if way == "written":
        write(aviary, kazoo, "/early-client", backup)
    if way == "key":
        aviary.do("down", "orders", "--purge", "--no-undo")
        words = advised(said(aviary, "attach", backup, "--key", tmp_path / "key").replace(" && ", "\n"), "restore")
    aviary.do("down")
    if way == "written":
        words = advised(said(aviary, "restore", code=1), "restore", 1)
    said(aviary, *words)
    assert znodes(aviary, kazoo) == {"orders"}
    # The next loss of the disks brings back the present backup.
    write(aviary, kazoo, "/later", backup)
    aviary.do("down")
    shutil.rmtree(aviary.folder / "home/orders/1/data/version-2")
    aviary.do("restore")
    assert znodes(aviary, kazoo) == {"orders", "later"}


def test_a_running_ensemble_keeps_its_folder(aviary: Launcher, other: Launcher, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    backup = tmp_path / "backup"
    other.do("up", spec_of(other, backup), "--detach")
    write(other, kazoo, "/first", backup)
    spec = spec_of(aviary, backup)
    for words in (["check", spec], ["up", spec, "--detach"], ["apply", spec], ["supervise", "--detach"]):
        assert "which still runs" in " ".join(said(aviary, *words, code=1).split())
    aviary.do("doctor", code=1)
    [finding] = errors(aviary)
    eventually(lambda: "still runs" in aviary.status()["backup"]["problem"])
    write(other, kazoo, "/second", backup)
    assert not list(backup.glob("earlier-*"))
    spec_of(aviary, tmp_path / "own")
    said(aviary, *advised(finding["remedy"], "apply"))
    write(aviary, kazoo, "/own", tmp_path / "own")
    assert not errors(aviary)


def test_a_backup_that_stores_nothing_is_named(aviary: Launcher, tmp_path: pathlib.Path) -> None:
    spec = spec_of(aviary, tmp_path / "backup", "supervise: false\n")
    assert "supervise: true" in said(aviary, "check", spec)
    text = said(aviary, "up", spec, "--detach")
    assert "supervise: true" in text and [each["code"] for each in errors(aviary)] == ["backup-stopped"]
    spec_of(aviary, tmp_path / "backup", "supervise: true\n")
    said(aviary, *advised(text, "apply"))
    assert not errors(aviary)
    spec_of(aviary, "{command: no-such-uploader}", "supervise: true\n")
    assert "no program no-such-uploader" in " ".join(said(aviary, "check", spec, code=1).split())
    assert "the command ended" in said(aviary, "apply", spec, code=1)
    eventually(lambda: [each["code"] for each in errors(aviary)] == ["backup-behind"], 60, "the doctor's error", every=1)


def test_writes_that_the_command_has_not_stored_outlive_the_servers(aviary: Launcher, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    aviary.environment["TMPDIR"] = str(tmp_path)
    spec = spec_of(aviary, "{command: 'false'}")
    aviary.do("up", spec, "--detach", code=1)
    [first] = tmp_path.glob(".aviary-stream-*")
    aviary.do("down")
    # The servers have these writes, so the next backup removes the folder.
    aviary.do("up", "--detach", code=1)
    eventually(lambda: not first.exists())
    [second] = tmp_path.glob(".aviary-stream-*")
    write(aviary, kazoo, "/orders", second)
    aviary.do("down", "orders", "--purge", "--no-undo")
    aviary.do("up", spec, "--detach", code=1)
    log = aviary.folder / "home/orders/backup.log"
    words = eventually(lambda: advised(log.read_text(), "restore"))
    aviary.do("down")
    aviary.do(*[word for word in words if word != "--plan"])
    assert znodes(aviary, kazoo, code=1) == {"orders"}
