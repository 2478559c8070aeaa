"""`backup:` in the spec: the supervisor keeps it running, trial restores check it, and it brings a lost ensemble back."""
# ruff: noqa: F811
import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import zlib

import pytest

from harness import closed, places
from harness.launcher import aviary  # noqa: F401  (a fixture)
from harness.load import Load
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(240)]


@pytest.fixture
def supervise(aviary, tmp_path):
    """supervise(words…) runs `aviary up` in the foreground until the ensemble is ready, and returns its process."""
    made = []

    def start(*words):
        with open(tmp_path / "up.log", "a") as log:
            made.append(subprocess.Popen([places.aviary_binary(), "up", *words], env=aviary.environment, stdin=subprocess.DEVNULL,
                                         stdout=subprocess.DEVNULL, stderr=log))
        eventually(lambda: aviary.status()["ready"], 90, "a ready ensemble", every=0.2)
        return made[-1]
    yield start
    for each in made:
        each.kill()
        each.wait()
    for log in [*tmp_path.glob("up.log"), *tmp_path.glob("home/*/backup.log")]:
        print(log.read_text())


def spec_with(tmp_path, backup, servers=1):
    (tmp_path / "orders.yaml").write_text(f"servers: {servers}\n" + (f"backup: {backup}\n" if backup else ""))
    return tmp_path / "orders.yaml"


def reported(aviary, condition):
    """Waits until the backup in `status` meets a condition, and returns it."""
    def report():
        backup = aviary.status()["backup"]
        assert condition(backup), backup
        return backup
    return eventually(report, 60, every=0.2)


def write_and_prove(aviary, path):
    """Creates a znode, and waits for a trial restore that has it."""
    aviary.do("cli", "create", path, "42")
    zxid = int(re.search(r"cZxid = (\w+)", aviary.do("cli", "stat", path))[1], 16)
    return reported(aviary, lambda backup: backup["trial"] and backup["trial"]["digestEqual"] and int(backup["trial"]["zxid"], 16) >= zxid)


def measured(aviary, condition, tls=None):
    """Waits until the backup's metrics of each server meet a condition."""
    addresses = aviary.addresses().split(",")

    def metrics():
        for address in addresses:
            with closed.connect(address, tls) as stream:
                stream.sendall(b"mntr")
                text = stream.makefile().read()
            found = {key: int(value) for key, value in re.findall(r"zk_backup_(\w+)\t(\d+)", text)}
            assert "zk_version" in text and condition(found), found
        return True
    eventually(metrics, 60, every=0.2)


def findings(aviary):
    return [each["code"] for each in json.loads(aviary("doctor", "--json")[1]) if "backup" in each["code"]]


def falsify(folder, old, new):
    """Changes data in the log of a backup, with a right checksum: only the digest shows it."""
    [log] = folder.glob("history-1/version-2/log.*")
    with open(log, "r+b") as file:
        file.seek(16)
        while size := struct.unpack(">qi", file.read(12))[1]:
            body = file.read(size + 1)[:-1]
            if old in body:
                body = body.replace(old, new)
                os.pwrite(file.fileno(), struct.pack(">qi", zlib.adler32(body), size) + body, file.tell() - size - 13)
                return
    raise AssertionError(f"{log} has no {old}")


def test_the_key_comes_and_goes_without_a_restart(aviary, supervise, tmp_path):
    supervise(spec_with(tmp_path, None))
    server = aviary.servers()[1]["pid"]
    spec = spec_with(tmp_path, f"{{folder: {tmp_path}/backup, keep: 7d, trial: 1s}}")
    assert "backup keep unset → 7d" in aviary.do("plan", spec, code=2)
    aviary.do("apply", spec)
    aviary.do("plan", spec)
    assert write_and_prove(aviary, "/orders")["running"]
    assert "the digests are equal" in aviary.do("status")
    measured(aviary, lambda found: found["trial_ok"] == 1 and found["lag_seconds"] < 10 and found["trial_age_seconds"] < 10)
    assert findings(aviary) == []
    aviary.do("apply", spec_with(tmp_path, None))
    eventually(lambda: json.loads((tmp_path / "backup/status.json").read_text())["ended"])
    measured(aviary, lambda found: found == {})
    assert "backup" not in aviary.status() and aviary.servers()[1]["pid"] == server


def test_a_single_backup_ends_and_reports_failures(aviary, tmp_path):
    aviary.do("up", "-n", "1", "--detach")
    aviary.do("restore", code=64)
    aviary.do("cli", "create", "/orders", "42")
    assert json.loads(aviary.do("backup", tmp_path / "backup", "--once", "--json"))["trial"]["digestEqual"]
    aviary.do("backup", "--once", "--command", "cat >/dev/null; exit 3", code=1)
    aviary.do("backup", "--once", "--command", f"cat >{tmp_path}/all.tar")
    assert b"/orders" in (tmp_path / "all.tar").read_bytes() and findings(aviary) == []
    aviary.do("cli", "delete", "/orders")
    aviary.do("down")
    aviary.do("backup", tmp_path / "other", "--once", "--timeout", "200ms", code=69)
    aviary.do("restore")
    aviary.do("up", "--detach")
    assert aviary.do("cli", "get", "/orders") == "42\n"


def test_a_wrong_tree_fails_the_trial_and_a_new_folder_repairs_it(aviary, supervise, tmp_path):
    supervise(spec_with(tmp_path, f"{{folder: {tmp_path}/backup, trial: 1s}}"))
    write_and_prove(aviary, "/first")
    write_and_prove(aviary, "/right")
    falsify(tmp_path / "backup", b"/right", b"/wrong")
    assert "digest differs" in reported(aviary, lambda backup: not backup["trial"]["ok"])["trial"]["problem"]
    measured(aviary, lambda found: found["trial_ok"] == 0)
    assert findings(aviary) == ["backup-trial-failed"]
    aviary.do("backup", "--status", tmp_path / "backup", code=1)
    shutil.copytree(tmp_path / "backup/history-1", tmp_path / "nameless/history-1")
    aviary.do("apply", spec_with(tmp_path, tmp_path / "nameless"))
    eventually((tmp_path / "nameless/earlier-unnamed/history-1/since").exists)
    aviary.do("up", spec_with(tmp_path, tmp_path / "new"), "--detach")
    measured(aviary, lambda found: found["trial_ok"] == 1)
    assert (tmp_path / "new/history-1/since").exists()


def test_one_backup_runs_whatever_happens_to_its_supervisors(aviary, supervise, tmp_path):
    first = supervise(spec_with(tmp_path, f"{{folder: {tmp_path}/backup, trial: 1s}}"))
    killed = write_and_prove(aviary, "/a")["pid"]
    os.kill(killed, signal.SIGKILL)
    pid = write_and_prove(aviary, "/b")["pid"]
    first.kill()
    assert write_and_prove(aviary, "/c")["pid"] == pid != killed
    others = [supervise(), supervise()]
    # This is what a supervisor starts that has lost the race.
    aviary.do("backup", "--of-spec")
    assert write_and_prove(aviary, "/d")["pid"] == pid
    for each in others:
        each.kill()
        each.wait()
    os.kill(pid, signal.SIGKILL)
    aviary.do("restart", "1", "--accept-outage")
    measured(aviary, lambda found: found["lag_seconds"] > 10)
    assert findings(aviary) == ["backup-stopped"] and "does not run" in aviary.do("status")
    last = supervise()
    write_and_prove(aviary, "/e")
    last.kill()
    aviary.do("down")
    assert not aviary.status()["backup"]["running"]
    assert [each.name for each in (tmp_path / "backup").glob("history-*")] == ["history-1"]


def test_trials_pass_and_streams_are_complete_under_load_and_changes(aviary, supervise, tmp_path):
    command = f"cat >{tmp_path}/part && mv {tmp_path}/part {tmp_path}/$AVIARY_BACKUP_START.tar"
    supervise(spec_with(tmp_path, f"{{folder: {tmp_path}/backup, trial: 1s, rotate: 2s, command: '{command}'}}", servers=3))
    load = Load(aviary.addresses())
    write_and_prove(aviary, "/first")
    for change in (["roll"], ["replace", "1"]):
        aviary.do(*change)
        write_and_prove(aviary, "/" + change[0])
    measured(aviary, lambda found: found["trial_ok"] == 1 and found["lag_seconds"] < 10)
    eventually(lambda: len(list(tmp_path.glob("*.tar"))) >= 3)
    load.end(aviary)
    write_and_prove(aviary, "/last")
    aviary.do("down")
    assert "trial restore failed" not in (tmp_path / "home/orders/backup.log").read_text()
    for archive in tmp_path.glob("*.tar"):
        archive.with_suffix("").mkdir()
        subprocess.run(["tar", "-xf", archive, "-C", archive.with_suffix("")], check=True)
        aviary.do("restore", archive.with_suffix(""), "--into", archive.with_suffix(".data"))
    assert b"/last" in max(tmp_path.glob("*.tar")).read_bytes()


@pytest.mark.parametrize("lost", ["disks", "launcher"])
def test_the_backup_continues_after_all_disks_were_lost(lost, aviary, supervise, tmp_path):
    spec = spec_with(tmp_path, f"{{folder: {tmp_path}/backup, trial: 1s}}", servers=3)
    supervisor = supervise(spec)
    write_and_prove(aviary, "/orders")
    if lost == "launcher":
        aviary.do("down", "--purge")
        supervisor.wait(60)
        supervisor = supervise(spec)
        reported(aviary, lambda backup: backup["completeMs"])
    else:
        supervisor.kill()
        for number, server in aviary.servers().items():
            os.kill(server["pid"], signal.SIGKILL)
            shutil.move(tmp_path / f"home/orders/{number}", tmp_path / f"lost-{number}")
    aviary.do("down")
    supervisor.wait(60)
    aviary.do("restore")
    supervise()
    assert aviary.do("cli", "get", "/orders") == "42\n"
    write_and_prove(aviary, "/later")


def test_hosts_with_tls_get_the_metrics_and_their_data_back(machines, launcher, aviary, supervise, tmp_path):
    spec = write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3))
    spec.write_text(spec.read_text() + f"tls: auto\nbackup: {{folder: {tmp_path}/backup, trial: 1s}}\n")
    supervisor = supervise(spec)
    write_and_prove(aviary, "/orders")
    tls = closed.application(aviary.do, tmp_path / "shop")
    measured(aviary, lambda found: found["trial_ok"] == 1 and found["lag_seconds"] < 10, tls)
    supervisor.kill()
    for number in (1, 2, 3):
        os.kill(aviary.servers()[number]["pid"], signal.SIGKILL)
        shutil.move(machines.state(number) / "orders", tmp_path / f"lost-{number}")
    aviary.do("down")
    aviary.do("restore")
    supervise()
    assert aviary.do("cli", "get", "/orders") == "42\n"
    write_and_prove(aviary, "/later")


class Bucket:
    """An S3 server on this machine. `environment` makes it the remote `store` of rclone."""

    def __init__(self, rclone, folder):
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        self.rclone, self.folder = rclone, folder
        (folder / "data/backups").mkdir(parents=True)
        (folder / "rclone.conf").write_text("[store]\ntype = s3\nprovider = Rclone\nenv_auth = false\naccess_key_id = test\n"
                                            f"secret_access_key = test-secret\nendpoint = http://127.0.0.1:{self.port}\n")
        self.environment = {"RCLONE_CONFIG": str(folder / "rclone.conf"), "RCLONE_RETRIES": "1", "RCLONE_LOW_LEVEL_RETRIES": "1"}

    def start(self):
        self.process = subprocess.Popen([self.rclone, "serve", "s3", "--addr", f"127.0.0.1:{self.port}", "--auth-key", "test,test-secret",
                                         self.folder / "data"], env=self.environment | {"HOME": str(self.folder)})
        eventually(lambda: socket.create_connection(("127.0.0.1", self.port)).close() is None)

    def stop(self):
        self.process.kill()
        self.process.wait()

    def has(self, text):
        eventually(lambda: any(text in each.read_bytes() for each in self.folder.glob("data/backups/orders/*.tar")), 90, every=0.2)


@pytest.fixture
def bucket(aviary, tmp_path):
    rclone = shutil.which("rclone", path=places.TOOLS / "rclone/bin")
    if not rclone:
        pytest.skip("there is no rclone, and no micromamba that could install it")
    made = Bucket(rclone, tmp_path / "s3")
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/aviary").symlink_to(places.aviary_binary())
    (tmp_path / "bin/rclone").symlink_to(rclone)
    own = {key: value for key, value in aviary.environment.items() if not key.startswith(("AWS_", "RCLONE_"))}
    aviary.environment = own | made.environment | {"PATH": f"{tmp_path}/bin:{own['PATH']}", "TMPDIR": str(tmp_path)}
    made.start()
    yield made
    made.stop()


def test_a_new_machine_restores_from_the_bucket_alone(aviary, bucket, supervise, tmp_path):
    """The spec and the commands are those of the manual."""
    section = (places.ROOT / "Documentation/Guides/RECOVERY.md").read_text().split("### Object storage")[1]
    key, commands = re.findall(r"```\w+\n(.*?)```", section, re.DOTALL)[:2]
    (tmp_path / "orders.yaml").write_text("servers: 3\n" + key.replace("5m", "2s"))
    supervisor = supervise(tmp_path / "orders.yaml")
    aviary.do("cli", "create", "/before", "1")
    bucket.has(b"/before")

    # rclone reads a small stream to its end before it notices that the bucket is away.
    bucket.stop()
    aviary.do("cli", "create", "/meanwhile", "2")
    reported(aviary, lambda backup: backup["behindMs"] > 11_000 and "the command ended" in backup["problem"])
    assert findings(aviary) == ["backup-behind"]
    bucket.start()
    bucket.has(b"/meanwhile")
    pid = reported(aviary, lambda backup: backup["behindMs"] < 5000 and not backup["problem"])["pid"]

    # The machine is lost at once: its last upload does not end.
    supervisor.kill()
    supervisor.wait()
    os.kill(pid, signal.SIGSTOP)
    for child in subprocess.run(["pgrep", "-P", str(pid)], text=True, capture_output=True).stdout.split():
        os.killpg(int(child), signal.SIGKILL)
    os.kill(pid, signal.SIGKILL)
    aviary.do("down", "--purge")
    for folder in [tmp_path / "home", *tmp_path.glob(".aviary-stream-*")]:
        shutil.rmtree(folder)
    subprocess.run(["bash", "-e", "-o", "pipefail", "-c", commands], cwd=tmp_path, env=aviary.environment, check=True)
    assert [aviary.do("cli", "get", path) for path in ("/before", "/meanwhile")] == ["1\n", "2\n"]
