"""Tests of the console's data over HTTP: who may ask, what a caller may see, and what servers tell of each other."""
import base64
import hashlib
import json
import os
import pathlib
import re
import shutil
import stat
import time
import urllib.parse

import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import READ_ACL_UNSAFE, make_digest_acl

from harness import admin, places
from harness.waiting import eventually

pytestmark = pytest.mark.ours

DIGEST = "super:" + base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()
ROOT = {"Authorization": "digest super:secret"}
OWNER = {"Authorization": "digest owner:x"}


def settings(**more):
    """Settings with an AdminServer at a port of its own."""
    return {"admin.enableServer": "true", "admin.serverPort": places.free_port(), "DigestAuthenticationProvider.superDigest": DIGEST, **more}


def ask(server, kind, headers=None, status=200, body=None, **query):
    """Asks the console of a server for data."""
    path = f"/console/data/{kind}?{urllib.parse.urlencode(query)}"
    data = None if body is None else json.dumps(body).encode()
    headers = dict(headers or {}, **({"Content-Type": "application/json"} if body else {}))
    got, _, answer = admin.ask(server.config["admin.serverPort"], path, "GET" if body is None else "POST", headers, data)
    assert got == status, (kind, got, answer)
    return json.loads(answer)


@pytest.fixture
def console(make_server):
    """console(**config) returns a running server whose console answers."""
    def make(**more):
        server = make_server(**settings(**more)).start().wait_serving()
        eventually(lambda: admin.ask(server.config["admin.serverPort"], "/livez")[0] == 200, 20, "the AdminServer")
        return server
    return make


def test_only_the_page_itself_gets_data(console):
    server = console(**{"aviary.console.hosts": "zk.example.com"})
    port = server.config["admin.serverPort"]
    status, headers, page = admin.ask(port, "/console")
    assert status == 200 and b"<script>" in page and b"<!--SCRIPT-->" not in page
    policy = headers["Content-Security-Policy"]
    for mark in ("style", "script"):
        content = re.search(rf"<{mark}>(.*?)</{mark}>", page.decode(), re.DOTALL)[1]
        assert f"{mark}-src 'sha256-{base64.b64encode(hashlib.sha256(content.encode()).digest()).decode()}'" in policy
    assert headers["X-Frame-Options"] == "DENY" and headers["Cache-Control"] == "no-store"

    link = {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "document"}
    own = {"Origin": f"http://127.0.0.1:{port}", "Sec-Fetch-Site": "same-origin"}
    # The headers, and the status for the page and for its data.
    for sent, shown, told in [
        ({}, 200, 200), (own, 200, 200), (link, 200, 403), ({"Sec-Fetch-Site": "cross-site"}, 403, 403),
        ({"Origin": "http://evil.example.com"}, 403, 403), ({"Origin": "null"}, 403, 403),
        ({"Host": f"evil.example.com:{port}"}, 403, 403), ({"Host": f"zk.example.com:{port}"}, 200, 200),
        ({"X-Forwarded-For": "10.0.0.7"}, 403, 403), ({"Authorization": "nosuch x"}, 200, 401),
    ]:
        assert admin.ask(port, "/console", headers=sent)[0] == shown, sent
        status, headers, body = admin.ask(port, "/console/data/state", headers=sent)
        assert status == told and headers["Content-Type"] == "application/json", sent
        assert told == 200 or json.loads(body)["error"], sent
    assert admin.ask(port, "/console/data/part", headers=own)[0] == 403
    assert ask(server, "nosuch", status=404)["error"]
    assert "aviary.console.changes" in ask(server, "change", status=403, body={"kind": "delete", "path": "/a"})["error"]
    for kind, query in [("znode", {"path": "a"}), ("znode", {"count": 2000}), ("search", {}), ("top", {"by": "x"}), ("sessions", {"count": "x"})]:
        assert ask(server, kind, status=400, **query)["error"]


def test_a_key_closes_the_console(console):
    server = console(**{"aviary.console": "off"})
    for path in ("/console", "/console/data/state", "/console/data/part"):
        assert admin.ask(server.config["admin.serverPort"], path)[0] == 404


def test_only_an_administrator_tells_what_the_doctor_has_found(console):
    """A doctor on another machine tells the server its findings, as `aviary console` does for containers and other hosts."""
    server = console()
    finding = {"code": "server-down", "severity": "error", "server": 2, "text": "<b>server 2</b> is down", "remedy": "aviary start 2"}
    told = {"findings": [finding]}
    for headers in (None, OWNER, dict(ROOT, Origin="http://evil.example.com"), dict(ROOT, Host="evil.example.com")):
        assert ask(server, "findings", headers, 403, told)["error"]
    assert ask(server, "findings", ROOT, 400, {"findings": 5})["error"]
    assert ask(server, "findings", ROOT, 405)["error"]
    port = server.config["admin.serverPort"]
    assert admin.ask(port, "/console/data/findings", "POST", ROOT, json.dumps(told).encode())[0] == 400, "not sent as JSON"
    assert ask(server, "state")["findingsOf"] == "server"
    ask(server, "findings", ROOT, body=told)
    state = ask(server, "state")
    assert state["findingsOf"] == "doctor" and state["findings"] == [finding] and state["findingsTime"] <= state["time"]


def everything(server, headers=None):
    """All that the console tells a caller, as one text."""
    told = [ask(server, "state", headers), ask(server, "sessions", headers), ask(server, "queues", headers)]
    told += [ask(server, "top", headers, by=by) for by in ("client", "connection", "path", "watch", "kind")]
    told += [ask(server, "search", headers, text="hush"), ask(server, "znode", headers, path="/")]
    return json.dumps(told)


def test_a_closed_subtree_is_invisible_everywhere(console, kazoo):
    server = console()
    client = kazoo(server.address, auth_data=[("digest", "owner:x")])
    closed = [make_digest_acl("owner", "x", all=True)]
    client.create("/closed", b"", acl=closed)
    client.create("/closed/hush", b"hush")
    client.create("/closed/hush/lock-", b"hush", ephemeral=True, sequence=True)
    for _ in range(300):
        client.get("/closed/hush", watch=lambda _: None)
    session, port = f"0x{client.client_id[0]:x}", client._connection._socket.getsockname()[1]
    for headers in (None, {"Authorization": "digest owner:wrong"}):
        told = everything(server, headers)
        assert "/closed" in told and "hush" not in told, told
        assert session not in told and f":{port}" not in told
        assert ask(server, "znode", headers, 403, path="/closed")["error"]
    told = everything(server, OWNER)
    assert "/closed/hush/lock-0000000000" in told and session not in told
    told = everything(server, ROOT)
    assert session in told and f"127.0.0.1:{port}" in told and "/closed/hush/lock-0000000000" in told
    state = ask(server, "state", ROOT)
    assert state["user"] == "super" and state["isAdministrator"] and not state["mayChange"]


def test_what_users_store_arrives_whole(console, kazoo):
    server = console()
    client = kazoo(server.address)
    names = ['quote"and\\', "<script>alert(1)</script>".replace("/", "|"), "grün-\u2028-ß", "a b%41+&=?#"]
    data = bytes(range(256))
    client.create("/all", b"")
    for name in names:
        client.create(f"/all/{name}", data)
    seen = ask(server, "znode", path="/all")
    assert [each["name"] for each in seen["children"]] == sorted(names, key=str.encode)
    for name in names:
        znode = ask(server, "znode", path=f"/all/{name}")
        assert znode["path"] == f"/all/{name}" and base64.b64decode(znode["data"]) == data
        assert ask(server, "search", text=name[2:9])["found"] == [f"/all/{name}"]
    assert ask(server, "search", text="GRÜN")["found"] == [f"/all/{names[2]}"]


def test_long_lists_come_in_pages(console, kazoo):
    server = console()
    client = kazoo(server.address)
    client.create("/many")
    for start in range(0, 2500, 500):
        change = client.transaction()
        for number in range(start, start + 500):
            change.create(f"/many/{number * 7 % 2500}")
        change.commit()
    names, after = [], {}
    while after is not None:
        page = ask(server, "znode", path="/many", count=1000, **after)
        names += [each["name"] for each in page["children"]]
        after = {"after": page["next"]} if page["next"] else None
    assert names == sorted(map(str, range(2500)))


def test_changes_have_the_rights_of_the_caller(console, kazoo):
    server = console(**{"aviary.console.changes": "true", "audit.enable": "true"})
    client = kazoo(server.address, auth_data=[("digest", "owner:x")])
    client.create("/mine", b"", acl=[make_digest_acl("owner", "x", all=True)])

    def change(headers, status, kind, path, data=None, **more):
        body = {"kind": kind, "path": path, **more, **({} if data is None else {"data": base64.b64encode(data).decode()})}
        return ask(server, "change", headers, status, body)
    assert ask(server, "state")["mayChange"]
    for headers in (None, {"Authorization": "digest owner:wrong"}):
        assert change(headers, 403, "create", "/mine/a", b"1")["error"]
    assert change(OWNER, 200, "create", "/mine/a", b"1") == {"path": "/mine/a"}
    # A new znode has the ACL of its parent.
    with pytest.raises(NoAuthError):
        kazoo(server.address).get("/mine/a")
    change(OWNER, 409, "set", "/mine/a", b"2", version=7)
    change(OWNER, 200, "set", "/mine/a", b"2", version=0)
    assert client.get("/mine/a")[0] == b"2"
    change(OWNER, 409, "delete", "/mine")
    change(OWNER, 200, "delete", "/mine/a", version=1)
    change(OWNER, 404, "delete", "/mine/a")
    assert len(re.findall(r"audit: .*user=\S*owner.*/mine/a", server.log)) >= 3
    # Websites can send forms, and forms have other types.
    port = server.config["admin.serverPort"]
    assert admin.ask(port, "/console/data/change", "POST", {"Content-Type": "text/plain"}, b'{"kind":"delete","path":"/mine"}')[0] == 400


def made(make_ensemble, *kinds, **more):
    """A running ensemble whose members have client addresses."""
    ensemble = make_ensemble(list(kinds))
    members = [f"{line};{server.client_port}" for line, server in zip(ensemble.members, ensemble)]
    for server in ensemble:
        server.members = members
        server.config["clientPort"] = None
        if server.kind == "aviary":
            server.config.update(settings(**more))
        server.write_files()
    return ensemble.start().wait_ready()


def test_one_server_tells_of_the_whole_ensemble(make_ensemble, kazoo):
    ensemble = made(make_ensemble, "aviary", "apache", "aviary")
    first, second, third = ensemble

    def whole():
        state = ask(first, "state", ROOT)
        return state if [each["state"] for each in state["servers"]].count("follower") == 2 else None
    state = eventually(whole, 20, "the state of all servers")
    assert state["asked"] == 1 and state["voters"] == state["answering"] == 3 and state["mayFail"] == 1
    assert {each["code"] for each in state["findings"]} <= {"disk-slow", "server-sick"} and state["findingsOf"] == "server"
    assert state["leader"] == ensemble.leader().identity
    ours, theirs, other = state["servers"]
    assert theirs["product"] == "Apache ZooKeeper" and theirs["console"] is None and theirs["received"] > 0
    assert other["product"] == "Aviary" and other["console"].endswith(f":{third.config['admin.serverPort']}/console")
    assert ours["clientPort"] == first.client_port and other["syncAverage"] is not None
    assert {each["server"] for each in state["events"]} == {1, 3}

    clients = [kazoo(server.address) for server in ensemble]
    clients[2].get_children("/", watch=lambda _: None)
    ids = [f"0x{client.client_id[0]:x}" for client in clients]

    def sessions(headers=None):
        told = ask(first, "sessions", headers)
        assert told["silent"] == [2]
        return told["sessions"]
    by_id = eventually(lambda: (found := {each["id"]: each for each in sessions(ROOT)}) and all(map(found.get, ids)) and found, 20, "all sessions")
    assert [by_id[each]["server"] for each in ids] == [1, None, 3]
    assert by_id[ids[2]]["address"].startswith("127.0.0.1:") and by_id[ids[2]]["watches"] == ["/"]
    for _ in range(300):
        clients[2].get("/zookeeper/quota")
    used = ask(first, "top", ROOT, by="path")
    assert used["silent"] == [2] and "/zookeeper/quota" in [each["key"] for each in used["rows"]], used
    hidden = sessions()
    assert {each["server"] for each in hidden} == {1, None, 3} and all(each["id"].startswith("hidden ") for each in hidden)
    assert all(each["address"] is None for each in hidden)

    # A member that hangs delays no answer.
    second.pause()
    eventually(lambda: ask(first, "state")["servers"][1]["state"] == "unreachable", 20, "the silence of a server")
    begun = time.monotonic()
    for _ in range(5):
        ask(first, "state")
    assert time.monotonic() - begun < 2
    second.resume()
    eventually(whole, 40, "the state of all servers")


def test_a_server_of_another_ensemble_is_no_member(make_ensemble):
    """Ensembles on one machine often have the same ports, and can follow each other there."""
    ensemble = made(make_ensemble, *["aviary"] * 3, **{"aviary.ensemble": "one"})
    first, _, third = ensemble

    def seen():
        return ask(first, "state", ROOT)["servers"][2]["state"]
    eventually(lambda: seen() in ("leader", "follower"), 20, "the third server")
    third.stop()
    shutil.rmtree(third.data)
    # A server alone serves at once.
    third.members = []
    third.config.update({"aviary.ensemble": "other", "clientPort": third.client_port})
    third.write_files()
    third.start()
    eventually(lambda: admin.ask(third.config["admin.serverPort"], "/console/data/part")[0] == 200, 20, "the other server")
    eventually(lambda: seen() == "unreachable", 20, "the silence of the third server")


def test_the_launcher_opens_the_console_without_showing_the_password(aviary, tmp_path):
    code, out, err = aviary("up", "--detach", "-n", "1")
    assert code == 0, err
    assert re.search(r"^Console: (http://localhost:\d+/console)$", out, re.M), out
    # Scripts take the connect string from the last line.
    assert re.fullmatch(r"local is ready in \d+ ms; clients connect to localhost:\d+", out.splitlines()[-1])
    address = re.search(r"^Console: (\S+)", out, re.M)[1]
    assert aviary("console", "--print")[1] == address + "\n"

    # This stands in the place of the program that opens a browser.
    (tmp_path / "bin").mkdir()
    opener, seen = tmp_path / "bin" / "xdg-open", tmp_path / "seen"
    opener.write_text(f'#!/bin/sh\necho "$@" >{seen}\n')
    opener.chmod(0o755)
    aviary.environment.update(DISPLAY=":0", PATH=f"{opener.parent}{os.pathsep}{os.environ['PATH']}")
    code, out, err = aviary("console")
    assert (code, out) == (0, address + "\n") and "signed in" in err, err
    home = pathlib.Path(aviary.environment["AVIARY_HOME"])
    password = (home / "local/operator").read_text().strip().partition(":")[2]
    file = pathlib.Path(seen.read_text().strip())
    assert file == home / "local/console.html" and stat.S_IMODE(file.stat().st_mode) == 0o600
    assert f"{address}#login=super%3A{password}" in file.read_text() and password not in out + err

    # The doctor examines this ensemble, and changes nothing in it.
    port = int(re.search(r":(\d+)/", address)[1])
    folder = home / "local"
    before = {each: each.stat().st_mtime_ns for each in folder.rglob("*") if "version-2" not in str(each) and each.suffix != ".log"}

    def examined():
        state = json.loads(admin.ask(port, "/console/data/state")[2])
        return state if state["findingsOf"] == "doctor" else None
    state = eventually(examined, 20, "the doctor's findings")
    assert state["ensemble"] == "local" and "no-quorum" not in [each["code"] for each in state["findings"]]
    assert {each: each.stat().st_mtime_ns for each in before} == before and not list(folder.rglob(".aviary-doctor"))
    assert aviary("down")[0] == 0
    assert aviary("console", "--print")[0] == 69


def test_a_history_has_only_what_the_present_acl_has_allowed(console, kazoo):
    server = console()
    client = kazoo(server.address, auth_data=[("digest", "owner:x")])
    closed = [make_digest_acl("owner", "x", all=True)]

    def changes(headers=None):
        return [(each["change"], base64.b64decode(each["data"] or "")) for each in ask(server, "history", headers, path="/a")["changes"]]
    client.create("/a", b"hush", acl=closed)
    assert changes(OWNER) == [("created", b"")] and changes(ROOT) == [("created", b"hush")]
    ask(server, "history", status=403, path="/a")
    client.set("/a", b"")
    client.set_acls("/a", closed + READ_ACL_UNSAFE)
    client.set("/a", b"open")
    assert changes() == [("data", b""), ("acl", b"")]
    for secret in (closed[0].id.id, f"{client.client_id[0]:x}", "127.0.0.1"):
        assert secret not in str(ask(server, "history", path="/a"))
        eventually(lambda: secret in str(ask(server, "history", ROOT, path="/a")), what=secret)
    client.delete("/a")
    ask(server, "history", OWNER, 404, path="/a")
    assert [kind for kind, _ in changes(ROOT)] == ["deleted", "data", "acl", "data", "created"]
    client.create("/a", b"new")
    assert changes() == [("created", b"")]
    for number in range(60):
        client.set("/a", bytes([number]) * 1000)
    assert changes(ROOT) == [("data", bytes([number]) * 256) for number in range(59, 9, -1)]
    ask(server, "history", status=400, path="a")
    os.truncate(next(server.data.glob("version-2/log.*")), 513 << 20)
    assert "512 MiB" in ask(server, "history", status=503, path="/a")["error"]


def test_a_finding_links_only_to_znodes_that_the_caller_may_know(console, kazoo):
    server = console()
    client = kazoo(server.address, auth_data=[("digest", "owner:x")])
    client.create("/closed", acl=[make_digest_acl("owner", "x", all=True)])
    for path in ("/big", "/closed/hush"):
        client.create(path, bytes(1_000_000))
        client.get(path)

    def linked(headers=None):
        return [path for each in ask(server, "state", headers)["findings"] for path in each.get("znodes", [])]
    eventually(lambda: linked(OWNER) == ["/big", "/closed/hush"])
    assert linked() == ["/big"]


def test_servers_record_their_past_without_a_page(make_ensemble):
    ensemble = made(make_ensemble, *["aviary"] * 3)
    old = ensemble.leader()
    old.kill()
    new = eventually(ensemble.leader)
    asked = next(each for each in ensemble if each not in (old, new))

    def of_leader():
        past = next(each for each in ask(asked, "past")["servers"] if each["id"] == new.identity)
        return past["samples"][-1]["absent"] == [old.identity] and past
    past = eventually(of_leader, 30, "a sample of the new leader")
    leaders = [each["leader"] for each in past["leaders"]]
    assert old.identity in leaders and leaders[-2:] == [None, new.identity] and past["samples"][-1]["memory"] > 1 << 20
    eventually(lambda: ask(asked, "state")["servers"][new.identity - 1]["diskFree"] > 0, 30, "the free disk space")
    for seconds in ("-1", "3601", "x"):
        ask(asked, "past", status=400, seconds=seconds)
