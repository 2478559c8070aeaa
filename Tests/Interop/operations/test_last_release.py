"""An ensemble that the last release has made is upgraded under load, changed and rolled back, with the commands of UPGRADING.md."""
import filecmp
import json
import re
import shlex
import shutil
import subprocess

import pytest

from harness import clients, closed, places, previous
from harness.launcher import Launcher
from harness.load import Load, end
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(900)]


class Installation(Launcher):
    """The launcher at a path of its own, where one release can replace another."""

    def install(self, binary):
        shutil.copy(binary, self.folder / "download")
        (self.folder / "download").rename(self.folder / "aviary")

    def __call__(self, *words, seconds=300):
        ran = subprocess.run([self.folder / "aviary", *map(str, words)], env=self.environment, text=True, capture_output=True,
                             stdin=subprocess.DEVNULL, timeout=seconds)
        return ran.returncode, ran.stdout, ran.stderr

    def spec(self, servers, connections):
        path = self.folder / "orders.yaml"
        path.write_text(f"servers: {servers}\ntls: auto\nbackup: {self.folder}/backup\n"
                        f"config: {{aviary.leaderTimeoutMs: 3000, maxClientCnxns: {connections}}}\n")
        return path

    def runs(self, servers, supervisor, backup):
        """Waits until the kernel shows these releases for the processes."""
        def programs():
            status = self.status()
            found = [[release_of(each) for each in status["servers"]], release_of(status["supervisor"]), release_of(status["backup"])]
            assert found == [servers, supervisor, backup], found
            return status["ready"]
        eventually(programs, 90, every=1)


def release_of(process):
    binaries = {"old": previous.BINARY, "new": places.aviary_binary()}
    [name] = [name for name, binary in binaries.items() if filecmp.cmp(f"/proc/{process['pid']}/exe", binary, shallow=False)]
    return name


@pytest.fixture
def aviary(tmp_path):
    previous.prepare_last()
    installation = Installation(tmp_path)
    installation.install(previous.BINARY)
    yield installation
    for log in sorted(tmp_path.glob("home/**/*.log")):
        print(f"--- {log}\n{log.read_text()[-2500:]}")
    installation("down", "--purge")


@pytest.mark.parametrize("way", ["installed", "named"])
def test_upgrade_change_and_rollback(way, aviary, make_server, request, tmp_path):
    """`installed`: the new program replaces the old one. `named`: the old launcher gets it with --binary."""
    def roll(binary, *ids):
        aviary.do("roll", *ids, *(["--binary", binary] if way == "named" else []))

    def mark(name):
        """Notes the newest acknowledged write as a moment to restore."""
        load.go_on(name, aviary)
        written = list(writer.acknowledged)
        moments[name] = (eventually(lambda: writer.client.exists(f"{writer.root}/{written[-1]}"), 60).czxid, written)
        eventually(lambda: int(json.loads((tmp_path / "backup/status.json").read_text())["zxid"], 16) >= moments[name][0], 90, "the backup", 0.2)

    def restore(name):
        zxid, written = moments[name]
        server = make_server(folder=f"restored-{name}")
        aviary.do("restore", tmp_path / "backup", "--to", hex(zxid), "--into", server.data)
        server.start().wait_serving()
        reader = clients.kazoo(f"127.0.0.1:{server.client_port}")
        found = set(reader.get_children(writer.root))
        clients.let_go(reader)
        server.kill()
        assert found >= set(written) and max(found) == written[-1], name

    def require_sound(connections):
        assert not [each for each in json.loads(aviary("doctor", "--json")[1]) if each["severity"] == "error"]
        closed.require_closed(aviary.addresses(), tls)
        for address in aviary.addresses().split(","):
            with closed.connect(address, tls) as stream:
                stream.sendall(b"conf")
                assert f"maxClientCnxns={connections}\n" in stream.makefile().read()

    new, launcher = places.aviary_binary(), "new" if way == "installed" else "old"
    aviary.do("up", aviary.spec(3, 70), "--detach")
    aviary.runs(["old"] * 3, "old", "old")
    tls = closed.application(aviary.do, tmp_path / "shop")
    load = Load(aviary.addresses(), count=2, pause=0.05, **tls)
    request.addfinalizer(lambda: end(load))
    writer, moments = load.writers[0], {}
    mark("before")

    if way == "installed":
        aviary.install(new)
    roll(new, 1)
    aviary.runs(["new", "old", "old"], launcher, launcher)
    for leader in (1, 2):
        aviary.do("leader", "move", leader)
        mark(f"mixed-{leader}")
    roll(new)
    aviary.runs(["new"] * 3, launcher, launcher)
    require_sound(70)
    if way == "installed":
        assert json.loads(aviary.do("secret", "--json"))["required"]
    restore("before")

    aviary.do("apply", aviary.spec(3, 80))
    aviary.do("scale", 5)
    aviary.runs(["new"] * 5, launcher, launcher)
    mark("changed")

    if way == "installed":
        aviary.do("secret", "off")
        aviary.install(previous.BINARY)
    roll(previous.BINARY)
    aviary.runs(["old"] * 5, "old", "old")
    require_sound(80)
    aviary.do("scale", 3)
    aviary.runs(["old"] * 3, "old", "old")
    closed.require_closed(aviary.addresses(), closed.application(aviary.do, tmp_path / "later"))
    mark("back")
    load.end(aviary)
    aviary.do("down")
    for name in ("mixed-1", "mixed-2", "changed", "back"):
        restore(name)


def test_a_new_machine_adopts_hosts_that_have_no_record(machines, launcher, aviary, kazoo, tmp_path):
    spec, second = write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3)), Launcher(tmp_path / "second")
    aviary.do("up", spec, "--detach")
    aviary.do("cli", "create", "/kept", "1")
    aviary.switch_off()
    # Release 0.1 has written none.
    for number in (1, 2, 3):
        shutil.rmtree(machines.state(number) / "orders/record")
    try:
        for words in (["attach", spec, "--without-key"], ["apply"], ["replace", 1]):
            second.do(*words)
        assert set(second.servers()) == {2, 3, 4} and kazoo(second.addresses()).get("/kept")[0] == b"1"
    finally:
        second.switch_off()


def test_two_releases_share_one_record(machines, launcher, aviary, tmp_path):
    spec, new = write_spec(machines, tmp_path / "orders.yaml", (1, 2, 3)), Launcher(tmp_path / "new")
    spec.write_text(spec.read_text() + f"tls: auto\nbackup: {tmp_path}/backup\n")
    record = machines.state(1) / "orders/record/record.json"
    aviary.do("up", spec, "--detach")
    aviary.switch_off()
    try:
        new.do("attach", spec, "--key", tmp_path / "home/orders/recovery-key")
        new.do("supervise", "--detach")
        begun = new.folder / "home/orders/begun"
        site = eventually(lambda: str(new.folder) in (text := begun.read_text()) and text, 90, "the new place of the backup")
        aviary.do("supervise", "--detach")
        for number, (one, other) in enumerate([(new, aviary), (aviary, new)], 1):
            stolen = closed.application(one.do, tmp_path / f"shop{number}")
            other.do("tls", "revoke", f"shop{number}")
            one.do("replace", number)
            assert number + 3 in other.servers() and not closed.reads(other.servers()[3]["client"], stolen, "/")
        settled = record.read_text()
        for each in (aviary, new, aviary, new):
            assert [row["state"] for row in json.loads(each.do("tls", "--json"))["certificates"]] == ["revoked"] * 2
            assert (each.folder / "home/orders/begun").read_text() == site and record.read_text() == settled
    finally:
        new.switch_off()


@pytest.mark.parametrize("is_off", [False, True])
def test_the_acls_of_release_0_2_are_undone(is_off, aviary, tmp_path, kazoo):
    aviary.install(previous.built(previous.WITHOUT_NOTES))
    spec, new, keys = tmp_path / "orders.yaml", Launcher(tmp_path), "servers: 3\ntls: auto\nsupervise: false\n"
    spec.write_text(keys + "applications: {shop: {path: /teams/shop}}")
    aviary.do("up", spec, "--detach")
    aviary.do("cli", "create", "/teams/shop/old")
    spec.write_text(keys + "applications: off")
    if is_off:
        aviary.do("apply", spec)
    new.do("roll", "--binary", places.aviary_binary())
    code, _, said = new("apply", spec, "--undo-acls")
    assert code == is_off and "release 0.2" in said, said
    for advice in re.findall(": aviary (.*)", said):
        new.do(*shlex.split(advice))
    other = kazoo(new.addresses(), **closed.application(new.do, tmp_path / "other"))
    assert all(other.create(f"{parent}/new") for parent in ("", "/teams", "/teams/shop/old")) and "--undo-acls" not in new.do("doctor")
