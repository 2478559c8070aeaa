"""`aviary log`, `snapshot` and `history`: what the files of a server tell, of our servers and of Apache ZooKeeper's."""
import base64
import json
import re
import signal
import stat

import pytest

from conformance import zkwire as w
from harness import clients
from harness.launcher import Launcher
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(60)]


@pytest.mark.parametrize("kind", ["aviary", "apache", "debian"])
def test_a_history_says_why_an_ephemeral_znode_vanished(kind, make_server, tmp_path):
    server = make_server(kind, tickTime=100).start().wait_serving()
    aviary, client = Launcher(tmp_path), clients.kazoo(server.address)
    client.create("/locks", b"\x00")
    owners = [server.session(timeout_ms=1000) for _ in range(2)]
    for number, owner in enumerate(owners):
        body = w.Out().string(f"/locks/{number}").buffer(b"owner").acl(w.OPEN_ACL).int(1)
        assert owner.call(w.CREATE, body.bytes()).err == 0
    # The other client sends nothing any more, so its session expires.
    owners[0].close()
    eventually(lambda: not client.get_children("/locks"), 30, "the end of both znodes")
    client.set("/locks", b"12345")

    def events(path, *words):
        code, out, err = aviary("history", path, "--data", server.data, "--json", *words)
        assert code == 0, err
        return [json.loads(line) for line in out.splitlines()]
    for number, change in enumerate(["sessionClosed", "sessionExpired"]):
        found = events(f"/locks/{number}")
        assert [each["change"] for each in found] == ["created", change]
        assert {each["session"] for each in found} == {f"{owners[number].id:#x}"}
    first, last = events("/locks")
    assert (first["change"], last["change"]) == ("created", "data")
    assert events("/locks", "--from", last["time"]) == [last] == events("/locks", "--from", last["zxid"])
    assert "no change of /locks in this time" in aviary("history", "/locks", "--data", server.data, "--from", "2100-01-01")[2]
    code, out, _ = aviary("history", "/locks", "--data", server.cfg)
    assert re.search(r"data changed: version 1, 5 bytes$", out, re.M), out
    clients.let_go(client)
    server.stop(signal.SIGTERM)
    code, out, err = aviary("log", "--data", server.data, "--path", "/locks")
    assert code == 0 and len(re.findall(r"  create /locks/\d  ephemeral, 5 bytes", out)) == 2, out + err
    code, out, err = aviary("snapshot", "--data", server.data)
    assert code == 0 and re.search(r"^/zookeeper  ", out, re.M) and "znode" in err, out + err


def test_a_history_names_the_clients_of_all_servers(tmp_path):
    aviary = Launcher(tmp_path)
    aviary.do("up", "--detach")
    try:
        wanted = {}
        for number, address in enumerate(aviary.addresses().split(",")):
            client = clients.kazoo(address, auth_data=[("digest", f"user{number}:secret")])
            client.create(f"/job-{number}", b"", ephemeral=True)
            host, port = client._connection._socket.getsockname()[:2]
            clients.let_go(client)
            wanted[f"/job-{number}"] = (f"{host}:{port}", [f"digest:user{number}"])

        def found(path):
            events = [json.loads(line) for line in aviary.do("history", path, "--json").splitlines()]
            return [(event["change"], event["address"], event["identities"]) for event in events]
        for path, client in wanted.items():
            eventually(lambda: found(path) == [("created", *client), ("sessionClosed", *client)], 20, f"the client of {path}")
        files = list(tmp_path.glob("home/*/*/data/aviary-clients"))
        assert len(files) == 3 and all(stat.S_IMODE(each.stat().st_mode) == 0o600 for each in files)
        assert not any("secret" in each.read_text() for each in files)
    finally:
        aviary("down", "--purge")


def test_addresses_survive_apache_zookeeper_in_the_same_folder(make_server, tmp_path):
    server = make_server("aviary", tickTime=100).start().wait_serving()
    aviary, records = Launcher(tmp_path), server.data / "aviary-clients"

    def create(path):
        owner = server.session(timeout_ms=1000)
        host, port = owner.sock.getsockname()
        assert owner.call(w.CREATE, w.Out().string(path).buffer(b"").acl(w.OPEN_ACL).int(1).bytes()).err == 0
        owner.abandon()
        return f"session {owner.id:#x} from {host}:{port}  "

    def told(path):
        return aviary.do("history", path, "--data", server.data)
    client = create("/lost")
    line = re.escape(client) + r"removed with its session, which expired: .*; the connection was lost at 20.*Z$"
    eventually(lambda: re.search(line, told("/lost"), re.M), 30, "the end of the session")
    server.stop()
    kept = records.read_text()
    server.kind = "apache"
    server.start().wait_serving()
    create("/unknown")
    eventually(lambda: "removed with" in told("/unknown"), 30, "the end of the session")
    assert told("/unknown").count("address not recorded") == 2 and client in told("/lost")
    event = json.loads(aviary.do("history", "/unknown", "--data", server.data, "--json").splitlines()[0])
    assert event["address"] is event["identities"] is None
    server.stop()
    assert records.read_text() == kept
    # A torn line does not hide those after it.
    records.write_text(kept[:-5])
    server.kind = "aviary"
    server.start().wait_serving()
    client = create("/again")
    eventually(lambda: told("/again").count(client) == 2, 30, "the end of the session")
    assert "created" in told("/lost")


def test_files_that_tell_nothing_are_named(make_server, tmp_path):
    aviary = Launcher(tmp_path)
    (tmp_path / "empty").mkdir()
    for words, code, text in (((tmp_path / "empty",), 1, "neither logs nor snapshots"), ((tmp_path / "none",), 1, "does not exist")):
        ended, _, err = aviary("history", "/a", "--data", *words)
        assert ended != 0 and text in err, f"{ended} instead of {code}: {err}"
    assert "looks like /app/config" in aviary("history", "a")[2]
    assert "it is a zxid such as" in aviary("log", "--from", "soon")[2]
    server = make_server("aviary").start().wait_serving()
    client = clients.kazoo(server.address)
    for number in range(50):
        client.create(f"/{number}", b"x" * 100)
    clients.let_go(client)
    server.stop()
    log = max((server.data / "version-2").glob("log.*"), key=lambda path: path.stat().st_size)
    content = bytearray(log.read_bytes())
    content[2000] ^= 1
    log.write_bytes(content)
    ended, out, err = aviary("log", "--data", log)
    last = out.splitlines()[-1].split()[0]
    assert ended != 0 and f"{log} at offset" in err and f"up to {last} can be read" in err and out.count("\n") > 3, err


def test_data_is_shown_only_on_request(make_server, tmp_path):
    server = make_server("aviary", snapCount=2).start().wait_serving()
    aviary, client, data = Launcher(tmp_path), clients.kazoo(server.address), b'se"cret\n\x1b\xff'
    client.create("/a", data, ephemeral=True)
    batch = client.transaction()
    batch.set_data("/a", data)
    batch.commit()

    def shown(verb, *words):
        code, out, err = aviary(verb, "--data", server.data, *words)
        assert code == 0, err
        return out
    eventually(lambda: client.set("/", b"") and shown("snapshot", "--path", "/a"), 30, "a snapshot with the znode")
    for verb, count in (("snapshot", 1), ("log", 2)):
        assert "cret" not in shown(verb) and '"data"' not in shown(verb, "--json")
        assert shown(verb, "--path", "/a", "--values").count(', data "se\\"cret\\n\\u{1b}\ufffd"\n') == count
        rows = [json.loads(line) for line in shown(verb, "--path", "/a", "--values", "--json").splitlines()]
        assert [base64.b64decode(row.get("operations", [row])[0]["data"]) for row in rows] == [data] * count
    session = hex(client.client_id[0])
    assert json.loads(shown("snapshot", "--sessions", "--json")) == {"session": session, "timeout": 10000, "ephemerals": 1}
    assert shown("snapshot", "--sessions") == f"{session}  timeout 10000 ms, 1 ephemeral znode\n"
    clients.let_go(client)
