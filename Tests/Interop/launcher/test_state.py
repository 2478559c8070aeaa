"""Commands and a supervisor meet faulty files in the launcher's folder. StateStoreTests.swift tries each file alone."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess

import pytest

from harness import closed, places, processes
from harness.launcher import Launcher
from harness.limited import small_disk
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]
FILES = ("launcher", "identity", "begun", "tls/ca.json", "tls/issued.json", "spec", "recovery-key", "record.json")
FAULTS = {
    "missing": lambda file, _: file.unlink(),
    "empty": lambda file, _: file.write_text(""),
    "cut": lambda file, _: os.truncate(file, file.stat().st_size // 2),
    "unreadable": lambda file, _: file.unlink() or file.mkdir(),
    "older": lambda file, older: file.write_text(older),
}


class Site(Launcher):
    """One server, with a znode."""

    def start(self, keys: str = "") -> None:
        self.home, self.spec = self.folder / "home/s", self.folder / "s.yaml"
        self.spec.write_text("servers: 1\nsupervise: false\n" + keys)
        self.do("up", self.spec, "--detach")
        self.do("cli", "create", "/kept", "1")

    def texts(self) -> dict[str, str]:
        return {name: (self.home / name).read_text() for name in FILES}

    def type(self, advice: str) -> None:
        script = f'aviary() {{ {places.aviary_binary()} "$@"; }}; ' + advice.replace("SPEC", str(self.spec))
        subprocess.run(["sh", "-ec", script], env=self.environment, check=True, timeout=100)

    def replace_ca(self) -> tuple[closed.Options, closed.Options]:
        """Returns a withdrawn and a present certificate, and keeps the files from before the withdrawal."""
        old = closed.application(self.do, self.folder / "old")
        self.do("tls", "replace-ca")
        self.older = self.texts()
        new = closed.application(self.do, self.folder / "new")
        self.do("tls", "replace-ca", "--finish")
        return old | {"ca": new["ca"]}, new


@pytest.fixture
def site(tmp_path):
    made = Site(tmp_path)
    yield made
    made.switch_off()


def test_each_fault_heals_under_each_command(site):
    site.start("tls: auto\nbackup: ./backup\n")
    old, new = site.replace_ca()
    site.spec.write_text(site.spec.read_text() + "config: {maxClientCnxns: 70}\n")
    site.do("apply", site.spec)
    whole, commands = site.texts(), (["up", "--detach"], ["apply", site.spec], ["doctor"])

    def damage(fault):
        for name in FILES:
            fault(site.home / name, site.older[name])
    for fault in FAULTS.values():
        for words in commands:
            damage(fault)
            code, _, err = site(*words)
            assert code == (words == ["doctor"]) and "tls/ca.json was" in err and site.texts() == whole, err
    # Without a supervisor, the spec's backup does not run. That is the doctor's only error.
    errors = [each["code"] for each in json.loads(site("doctor", "--json")[1]) if each["severity"] == "error"]
    assert errors and all(code.startswith("backup") for code in errors), errors
    newer = whole["launcher"].replace("version 1", "version 2")
    (site.home / "launcher").write_text(newer)
    for words in commands:
        code, _, err = site(*words)
        assert code == 65 and "Upgrade aviary" in err and site.texts()["launcher"] == newer, err
    (site.home / "launcher").write_text(whole["launcher"])

    supervisor = int(re.search(r"\d+", site.do("supervise", "--detach"))[0])
    eventually((site.home / "backups").exists, 60, "the start of the backup")
    for fault in FAULTS.values():
        eventually(lambda: not json.loads((site.home / "state.json").read_text())["pending"], 30, "the end of the last update")
        processes.pause(supervisor)
        damage(fault)
        os.kill(supervisor, signal.SIGCONT)
        eventually(lambda: site.texts() == whole, 30, "the supervisor's repair")
    (site.folder / "newer").write_text(newer)
    (site.folder / "newer").rename(site.home / "launcher")
    eventually(lambda: "Upgrade aviary" in (site.home / "supervisor.log").read_text(), 30, "the supervisor's refusal")
    (site.home / "launcher").unlink()
    assert closed.reads(site.addresses(), new, "/kept") and not closed.serves(site.addresses(), old)


@pytest.mark.parametrize("name, text", [("identity", ""), ("identity", "s.0123456789abcdef\n"), ("launcher", "")], ids=["empty", "wrong", "spec"])
def test_without_the_copy_the_servers_files_help(name, text, site):
    site.start("tls: auto\n")
    address = site.addresses()
    site.do("down")
    (site.home / "state.json").unlink()
    (site.home / name).write_text(text)
    code, _, err = site("up", "--detach")
    assert bool(code) == bool(text or name == "launcher"), err
    if name == "launcher":
        move, start = err.partition("do without it: ")[2].split(" && ")
        site.type(move)
        assert "Name the spec" in site("up", "--detach", "-e", "s", "-n", 1)[2]
        site.type(start)
    elif text:
        [remedy] = [each["remedy"] for each in json.loads(site("doctor", "--json")[1]) if each["code"] == "data-foreign"]
        site.type(remedy.replace("aviary up", "aviary up --detach"))
    assert site.do("cli", "get", "/kept") == "1\n" and site.addresses() == address


def test_without_the_copy_an_older_ca_is_refused(site):
    site.start("tls: auto\nbackup: ./backup\n")
    old, new = site.replace_ca()
    address, trusted = site.addresses(), (site.home / "1/tls/ca.pem").read_text()
    (site.home / "state.json").unlink()
    (site.home / "tls/ca.json").write_text(site.older["tls/ca.json"])
    code, _, err = site("tls", "renew")
    assert code == 65 and (site.home / "1/tls/ca.pem").read_text() == trusted and closed.serves(address, new), err
    site.type(err.partition("If that is lost: ")[2])
    third = closed.application(site.do, site.folder / "third")
    assert closed.serves(address, third) and not closed.serves(address, old | {"ca": third["ca"]})


@pytest.mark.parametrize("keys", ["", "applications: {shop: {path: /shop}}\n"], ids=["plain", "applications"])
def test_restored_data_refuses_a_revoked_certificate_at_once(keys, site):
    site.start("tls: auto\n" + keys)
    stolen, other = (closed.application(site.do, site.folder / each) for each in ("shop", "other/shop"))
    address, moment = site.addresses(), site.servers()[1]["zxid"]
    shutil.copytree(site.home / "1/data", site.folder / "copy", ignore=shutil.ignore_patterns("*.tmp"))
    [serial] = json.loads(site.do("tls", "revoke", stolen["certfile"], "--json"))["revoked"]
    site.do("down")
    site.do("restore", site.home / "1/data", "--to", moment, "--into", site.folder / "into")
    assert serial.encode() in next(site.folder.glob("into/version-2/log.*")).read_bytes()
    site.do("restore", site.folder / "copy")
    # No launcher helps this server.
    server = site.begin("server", site.home / "1/zoo.cfg")
    try:
        eventually(lambda: closed.reads(address, other, "/"), 60, "the restored server")
        assert not closed.reads(address, stolen, "/")
    finally:
        server.kill()
        server.communicate()


@pytest.mark.machine
def test_on_a_full_disk_a_pause_fails_and_a_purge_works(site):
    (site.folder / "home").mkdir()
    with small_disk(site.folder / "home", 96):
        site.start()
        subprocess.run(["dd", "if=/dev/zero", f"of={site.folder}/home/filler", "bs=4k"], capture_output=True)
        code, _, err = site("pause", 1)
        assert code == 1 and "disk is full" in err, err
        assert "(stopped)" not in pathlib.Path(f"/proc/{site.servers()[1]['pid']}/status").read_text()
        site.do("down", "--purge")
        assert list(site.folder.glob("home/.purged/*/*/1/data/version-2/snapshot.*"))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can write for another user")
def test_root_leaves_the_state_to_its_owner(site):
    site.start()
    os.chown(site.home, 1234, 1234)
    site.do("stop", 1)
    assert {(site.home / name).stat().st_uid for name in ("state.json", "state.lock", "held-1")} == {1234}
