"""The guide's recipe and the chart's pod store their backup in an S3 server that checks rights, as a role for one bucket."""
# ruff: noqa: F811
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
from collections.abc import Callable, Iterator

import pytest

from harness import places
from harness.chart import template
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)
from harness.seaweed import WEED, prepare
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(600)]
RCLONE = places.TOOLS / "rclone/bin/rclone"
ROLES = {"admin": ["Admin", "Read", "Write", "List"], "store": ["Read:backups", "Write:backups", "List:backups"]}


class Store:
    """SeaweedFS with the bucket `backups`. The remote `admin` may do everything, and `store` may only use that bucket."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.config = folder / "rclone.conf"
        ports = {name: places.free_port() for part in ("master", "volume", "filer", "s3") for name in (f"{part}.port", f"{part}.port.grpc")}
        self.config.write_text("".join(
            f"[{name}]\ntype = s3\nprovider = SeaweedFS\nenv_auth = false\naccess_key_id = {name}\nsecret_access_key = {name}-secret\n"
            f"region = us-east-1\nendpoint = http://127.0.0.1:{ports['s3.port']}\n" for name in ROLES))
        (folder / "roles.json").write_text(json.dumps({"identities": [
            {"name": name, "credentials": [{"accessKey": name, "secretKey": f"{name}-secret"}], "actions": actions} for name, actions in ROLES.items()]}))
        self.environment = {"HOME": str(folder), "RCLONE_CONFIG": str(self.config), "AWS_EC2_METADATA_DISABLED": "true"}
        with open(folder / "weed.log", "w") as log:
            self.process = subprocess.Popen(
                [WEED, "server", f"-dir={folder}", "-ip=127.0.0.1", "-s3", f"-s3.config={folder}/roles.json", "-s3.port.iceberg=0",
                 "-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=100", "-volume.minFreeSpace=0",
                 *[f"-{name}={port}" for name, port in ports.items()]], cwd=folder, env=self.environment, stdout=log, stderr=log)

    def __call__(self, *words: object, check: bool = True) -> subprocess.CompletedProcess[bytes]:
        return subprocess.run([RCLONE, "--retries=1", "--low-level-retries=1", *words], env=self.environment, input=b"test", capture_output=True, check=check)

    def awaits(self, place: str, text: bytes) -> None:
        eventually(lambda: text in self("cat", f"admin:{place}", check=False).stdout, 120, f"an object with {text!r}", every=1)


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Store]:
    prepare()
    if not RCLONE.exists() or not WEED.exists():
        pytest.skip("rclone and SeaweedFS come from conda-forge, and there is no micromamba")
    made = Store(tmp_path_factory.mktemp("s3"))
    try:
        eventually(lambda: made("rcat", "admin:backups/ready", check=False).returncode == 0, 120, "SeaweedFS", every=1)
        assert b"AccessDenied" in made("mkdir", "store:another", check=False).stderr
        yield made
    finally:
        made.process.kill()
        made.process.wait()


@pytest.fixture(autouse=True)
def tools(aviary: Launcher, store: Store, tmp_path: pathlib.Path) -> None:
    """Gives the launcher both programs and the remote, and none of this machine's credentials."""
    (tmp_path / "bin").mkdir()
    for name, program in (("aviary", places.aviary_binary()), ("rclone", RCLONE), ("httpd", shutil.which("true"))):
        (tmp_path / "bin" / name).symlink_to(program)
    own = {key: value for key, value in aviary.environment.items() if not key.startswith(("AWS_", "RCLONE_"))}
    aviary.environment = own | store.environment | {"PATH": f"{tmp_path}/bin:{own['PATH']}", "TMPDIR": str(tmp_path)}


def test_the_recipe_of_the_guide(aviary: Launcher, store: Store, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    section = (places.ROOT / "Documentation/Guides/RECOVERY.md").read_text().split("### Object storage")[1]
    key, commands = re.findall(r"```\w+\n(.*?)```", section, re.DOTALL)[:2]
    spec, recipe = tmp_path / "orders.yaml", "servers: 1\n" + key.replace("5m", "2s")
    spec.write_text(recipe.replace(" --s3-no-check-bucket", ""))
    aviary.do("up", spec, "--detach", code=1)
    eventually(lambda: any(each["code"] == "backup-behind" and each["severity"] == "error" for each in json.loads(aviary("doctor", "--json")[1])),
               90, "the doctor's error", every=1)
    assert "CreateBucket" in (tmp_path / "home/orders/backup.log").read_text() and not store("lsf", "admin:backups/orders").stdout

    spec.write_text(recipe)
    aviary.do("apply", spec)
    client, large = kazoo(aviary.addresses()), os.urandom(1_000_000)
    # rclone sends more than 5 MiB in parts.
    for number in range(6):
        client.create(f"/large-{number}", large)
    client.create("/orders", b"42")
    client.stop()
    aviary.do("down", "orders", "--purge", "--no-undo")
    subprocess.run(["bash", "-e", "-o", "pipefail", "-c", commands], cwd=tmp_path, env=aviary.environment, check=True)
    client = kazoo(aviary.addresses())
    assert (client.get("/orders")[0], client.get("/large-5")[0]) == (b"42", large)


@contextlib.contextmanager
def backup_pod(aviary: Launcher, store: Store, remote: str, edit: Callable[[str], str] = str) -> Iterator[pathlib.Path]:
    """Runs the command of the chart's pod with its variables, and returns its volume. Folders of the test stand for the mounts."""
    [pod] = [each["spec"]["template"] for each in template({"backup": {"enabled": True, "remote": remote, "rotate": "2s"}}) if each["kind"] == "Deployment"]
    container, root = pod["spec"]["containers"][0], aviary.folder / "pod"
    shutil.rmtree(root, ignore_errors=True)
    files = {"config/zoo.cfg": pod["metadata"]["annotations"]["aviary/config"], "rclone/rclone.conf": store.config.read_text(),
             "admin/credential": (aviary.folder / "home/local/operator").read_text(), "record/identity": "first",
             "config/aviary.secret": (aviary.folder / "home/local/secret/servers").read_text()}
    for name, text in files.items():
        (root / "run/aviary" / name).parent.mkdir(parents=True, exist_ok=True)
        (root / "run/aviary" / name).write_text(text)
    (root / "run/aviary/tools").symlink_to(aviary.folder / "bin")

    def moved(text: str) -> str:
        return re.sub(r"(?<![\w/])/(backup|run/aviary)\b", rf"{root}/\1", text).replace("zk-zookeeper:2181", aviary.addresses())
    variables = {each["name"]: moved(each["value"]) for each in container["env"]} | {"PATH": aviary.environment["PATH"]}
    with open(root / "log", "w") as log, subprocess.Popen(
            [edit(moved(word)) for word in container["args"]], env=store.environment | variables, stdout=log, stderr=log) as process:
        try:
            yield root
        finally:
            process.send_signal(signal.SIGTERM)
            process.wait(120)
            print((root / "log").read_text())


def test_the_pod_of_the_chart(aviary: Launcher, store: Store, kazoo: Callable, tmp_path: pathlib.Path) -> None:
    aviary.do("up", "-n", 1, "--detach")
    client = kazoo(aviary.addresses())
    client.create("/orders", b"42")
    client.stop()
    with backup_pod(aviary, store, "store:backups/zk", lambda text: text.replace("CHECK_BUCKET=true", "CHECK_BUCKET=false")) as pod:
        eventually(lambda: "CreateBucket" in (pod / "log").read_text(), 90, "the refusal")
    assert not store("lsf", "admin:backups/zk").stdout
    # An administrator needs no bucket in advance.
    with backup_pod(aviary, store, "admin:missing/zk"):
        store.awaits("missing/zk", b"/orders")
    with backup_pod(aviary, store, "store:backups/zk") as pod:
        store.awaits("backups/zk", b"/orders")
        assert (pod / "backup/writable").exists() and "AccessDenied" not in (pod / "log").read_text()
    aviary.do("down", "local", "--purge", "--no-undo")

    # These are the calls of a pod with `restore.from`.
    listing = store("lsf", "--files-only", "-R", "--max-depth=2", "--format=sp", "--", "store:backups/zk").stdout.decode()
    store("copyto", "--", "store:backups/zk/" + max(re.findall(r";(.*\.tar)", listing)), tmp_path / "backup.tar")
    (tmp_path / "fetched").mkdir()
    subprocess.run(["tar", "-xf", tmp_path / "backup.tar", "-C", tmp_path / "fetched"], check=True)
    for words in (["up", "-n", 1, "--detach"], ["down"], ["restore", tmp_path / "fetched"], ["up", "--detach"]):
        aviary.do(*words)
    assert kazoo(aviary.addresses()).get("/orders")[0] == b"42"
