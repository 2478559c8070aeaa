"""Verbs for scripts that have no client library: subtrees as files, commands that run at each change, and tests among failing servers."""
import os
import re
import signal
import subprocess

import pytest
from kazoo.security import make_acl, make_digest_acl_credential

from harness import places
from harness.waiting import eventually

pytestmark = pytest.mark.ours

LONG = "é" * 300 + ".txt"


@pytest.fixture
def address(server):
    return f"localhost:{server.client_port}"


@pytest.fixture
def start(address, aviary):
    """start(words…) starts a verb that connects to the server. Its output can be read line by line."""
    running = []

    def start(verb, *words, **more):
        running.append(subprocess.Popen([places.aviary_binary(), verb, "-server", address, *words], env=aviary.environment, text=True,
                                        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **more))
        return running[-1]
    yield start
    for each in running:
        each.kill()
        each.communicate()


def tree_of(client, path):
    """All znodes below a path, with data and ACL."""
    found = {path: (client.get(path)[0], set(client.get_acls(path)[0]))}
    for name in client.get_children(path):
        found.update(tree_of(client, f"{path}/{name}"))
    return found


def make_odd_tree(client):
    """Makes a subtree that is hard to keep in files. Returns it without its ephemeral znode."""
    secret = [make_acl("digest", make_digest_acl_credential("ann", "pass"), all=True), make_acl("world", "anyone", read=True)]
    client.create("/app", b"top")
    for name, data, acl in [("100%", b"\r\n\x00\xff", None), (".git", b"", None), ("@acl", b"x", None), (LONG, b"long", None),
                            ("secret", b"s", secret), ("secret/child", b"c", secret), ("secret/open", b"o", None), ("a", None, None),
                            ("a/b", b"1\n", None), ("a b ☃", b"2", None), ("services", b"", None)]:
        client.create(f"/app/{name}", data, acl=acl)
    whole = tree_of(client, "/app")
    client.create("/app/services/me", b"", ephemeral=True)
    return whole


def test_a_subtree_goes_into_files_and_back_exactly(aviary, address, kazoo, tmp_path):
    client = kazoo(address)
    client.add_auth("digest", "ann:pass")
    whole = make_odd_tree(client)
    (tmp_path / "ann").write_text("ann:pass\n")
    user = ["-server", address, "--credential", str(tmp_path / "ann")]
    out = tmp_path / "out"
    code, said, err = aviary("tree", "export", "/app", str(out), *user)
    assert code == 0 and f"{len(whole)} znodes" in said and "1 ephemeral" in said, err
    assert (out / "100%25").read_bytes() == b"\r\n\x00\xff" and (out / "a/b").read_bytes() == b"1\n" and (out / "services").is_file()
    files = {each: each.read_bytes() for each in out.rglob("*") if each.is_file()}
    assert aviary("tree", "diff", str(out), "/app", *user) == (0, "", "")
    # The second export replaces the first one, and gives the same files.
    assert aviary("tree", "export", "/app", str(out), *user)[0] == 0
    assert files == {each: each.read_bytes() for each in out.rglob("*") if each.is_file()}
    client.delete("/app", recursive=True)
    code, said, err = aviary("tree", "import", str(out), "/app", *user)
    assert code == 0 and len(said.splitlines()) == len(whole), (said, err)
    assert tree_of(client, "/app") == whole
    code, said, err = aviary("tree", "import", str(out), "/other/place", *user)
    assert code == 0 and {path.replace("/other/place", "/app"): znode for path, znode in tree_of(client, "/other/place").items()} == whole, err


def test_an_import_shows_and_changes_only_what_differs(aviary, address, kazoo, tmp_path):
    client = kazoo(address)
    for path in ("/app/same", "/app/old/below", "/app/changed"):
        client.create(path, b"1", makepath=True)
    client.create("/app/used/by", b"", ephemeral=True, makepath=True)
    out = tmp_path / "conf"
    (out / "new").mkdir(parents=True)
    (out / ".hidden").write_text("no znode")
    for name in ("same", "changed", "new/file"):
        (out / name).write_text("1" if name == "same" else "2")
    where = [str(out), "/app", "-server", address]
    code, said, _ = aviary("tree", "diff", *where)
    assert code == 2 and said.splitlines() == ["- /app/old", "~ /app/changed data", "+ /app/new", "+ /app/new/file"], said
    before = client.get("/app/same")
    code, said, err = aviary("tree", "import", *where)
    assert code == 0 and "1 more have no file" in err and client.exists("/app/old/below"), err
    assert aviary("tree", "import", *where, "--delete", "--json")[:2] == (0, '{"change":"delete","path":"/app/old"}\n')
    assert client.get("/app/same") == before and client.get("/app/new/file")[0] == b"2" and not client.exists("/app/old")
    assert client.exists("/app/used/by") and aviary("tree", "diff", *where) == (0, "", "")


def test_an_import_that_was_killed_can_be_repeated(aviary, address, kazoo, tmp_path, start):
    for number in range(3000):
        folder = tmp_path / "many" / str(number % 50)
        folder.mkdir(parents=True, exist_ok=True)
        (folder / str(number)).write_text(str(number))
    process = start("tree", "import", str(tmp_path / "many"), "/many")
    for _ in range(100):
        process.stdout.readline()
    process.kill()
    client = kazoo(address)
    where = [str(tmp_path / "many"), "/many", "-server", address]
    assert aviary("tree", "import", *where)[0] == 0
    assert sum(len(client.get_children(f"/many/{each}")) for each in client.get_children("/many")) == 3000
    assert aviary("tree", "diff", *where)[0] == 0


def test_files_that_cannot_be_znodes_are_refused_before_any_change(aviary, address, kazoo, tmp_path):
    client = kazoo(address)

    def refusal(folder, *more):
        code, _, err = aviary("tree", "import", str(tmp_path / folder), "/app", "-server", address, *more)
        assert code in (64, 65) and not client.exists("/app"), (code, err)
        return err
    for folder in ("large", "name", "acl", "empty", "pipe"):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "0").write_text("first")
    (tmp_path / "large/z").write_bytes(b"x" * 2_000_000)
    (tmp_path / "name/100%").write_text("")
    (tmp_path / "acl/@acl").write_text("world:anyone:rz\n")
    os.mkfifo(tmp_path / "pipe/z")
    (tmp_path / "empty/0").unlink()
    assert "at most" in refusal("large") and "%25" in refusal("name") and "permission z" in refusal("acl") and "neither" in refusal("pipe")
    assert "would delete all" in refusal("empty", "--delete") and "not a folder" in refusal("missing")
    code, _, err = aviary("tree", "export", "/", str(tmp_path / "large"), "-server", address)
    assert code == 64 and "Choose a new folder" in err and (tmp_path / "large/0").exists()
    client.create("/hidden", b"", acl=[make_acl("digest", make_digest_acl_credential("a", "b"), all=True), make_acl("world", "anyone", read=True)])
    code, _, err = aviary("tree", "export", "/hidden", str(tmp_path / "hidden"), "-server", address)
    assert code == 1 and "--credential" in err


def test_a_missing_chroot_is_named(aviary, address, tmp_path):
    for words in (["tree", "export", "/", tmp_path / "out"], ["lock", "job", "--", "true"]):
        at = 2 if words[0] == "tree" else 1
        words = [*words[:at], "-server", f"{address}/none", *words[at:]]
        code, _, err = aviary(*words)
        assert code == 1 and f"'aviary cli -server {address} create /none'" in err, err


def test_a_command_runs_at_each_change_with_the_data(start, kazoo, address):
    client = kazoo(address)
    watch = start("watch", "/conf", "--", "sh", "-c", 'echo "$AVIARY_EVENT $AVIARY_PATH [$(cat)]"')
    assert watch.stderr.readline() == "watching /conf\n"
    for action, line in [(lambda: client.create("/conf", b"one"), "created /conf [one]"), (lambda: client.set("/conf", b"two"), "changed /conf [two]"),
                         (lambda: client.create("/conf/child", b"three"), None), (lambda: client.delete("/conf", recursive=True), "deleted /conf []")]:
        action()
        if line:
            assert watch.stdout.readline() == line + "\n"
    watch.send_signal(signal.SIGINT)
    assert watch.wait(20) == 0


def test_a_watch_of_a_tree_misses_nothing_while_the_server_is_away(start, kazoo, address, server):
    client = kazoo(address)
    for name in ("kept", "gone", "changed"):
        client.create(f"/tree/{name}", b"1", makepath=True)
    watch = start("watch", "/tree", "--tree", "--", "sh", "-c", 'echo "$AVIARY_EVENT $AVIARY_PATH"')
    assert watch.stderr.readline() == "watching /tree\n"
    # While the watch is stopped, it sees no event, and its connection ends.
    watch.send_signal(signal.SIGSTOP)
    client.delete("/tree/gone")
    client.set("/tree/changed", b"2")
    client.create("/tree/new/deep", b"", makepath=True)
    # The watch may not read this one, as without a restart.
    client.create("/tree/secret", b"", acl=[make_acl("digest", make_digest_acl_credential("ann", "pass"), all=True)])
    server.stop()
    server.start().wait_serving()
    watch.send_signal(signal.SIGCONT)
    found = {watch.stdout.readline().strip() for _ in range(4)}
    assert found == {"deleted /tree/gone", "changed /tree/changed", "created /tree/new", "created /tree/new/deep"}


def test_a_watch_can_end_with_the_first_command(aviary, address, kazoo):
    kazoo(address).create("/flag", b"5")
    where = ["-server", address, "--now", "--once", "--"]
    assert aviary("watch", "/flag", *where, "sh", "-c", "exit $(cat)")[0] == 5
    code, _, err = aviary("watch", "/flag", *where, "no-such-program")
    assert code == 127 and "no-such-program" in err
    assert aviary("watch", "/flag", "-server", address)[0] == 64


def faults(err):
    return re.findall(r"\d+\.\d{3} s: (server \d is (?:killed|paused|cut off from the others))\n", err)


def test_each_fault_is_shown_at_once():
    running = subprocess.Popen([places.aviary_binary(), "test", "--chaos", "7", "--show-faults", "--", "cat"], text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    assert faults(running.stderr.readline())
    assert running.communicate(timeout=60)[0] == "" and running.returncode == 0


@pytest.mark.budget(400)
def test_a_seed_repeats_the_faults_and_a_majority_always_works(tmp_path):
    script = """i=0; end=$(($(date +%s) + 15)); while [ $i -lt 5 ] || [ $(date +%s) -lt $end ]; do
                "$AVIARY" cli create -s /n- $i 2>/dev/null && i=$((i + 1)); done
                rm "$AVIARY_FAULTS"; "$AVIARY" wait >&2 && "$AVIARY" cli getAllChildrenNumber /; exit $0"""
    environment = dict(os.environ, TMPDIR=str(tmp_path), AVIARY=places.aviary_binary())
    running = {code: subprocess.Popen([places.aviary_binary(), "test", "--chaos", "7", *words, "--", "sh", "-c", script, str(code)],
                                      env=environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
               for code, words in ((0, []), (3, ["--no-show-faults"]))}
    found = []
    for code, each in running.items():
        out, err = each.communicate(timeout=200)
        assert each.returncode == code, err
        found.append(faults(err))
    assert "faults of --chaos 7:\n" in err, err
    common = min(map(len, found))
    assert common > 0 and found[0][:common] == found[1][:common], found
    eventually(lambda: not list(tmp_path.iterdir()), 30, "the end of all servers")
