"""The key `applications`, and revoked certificates."""
import base64
import contextlib
import json
import pathlib
import shlex
import shutil
import signal
import ssl
import struct
import urllib.error
import urllib.request

import pytest
from kazoo.exceptions import NoAuthError, NodeExistsError, SystemZookeeperError
from kazoo.security import make_acl, make_digest_acl

from conformance import zkwire as w
from harness import closed, trees
from harness.full import Filler
from harness.launcher import Launcher
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]
NO_AUTH = -102
BOTH = {"shop": {"path": "/shop"}, "bank": {"path": "/teams/bank", "quota": {"znodes": 10, "bytes": "1KB"}}}
SECRET = "/teams/bank/secret"


class Site(Launcher):
    def __init__(self, folder):
        super().__init__(folder)
        self.keys = {"servers": 3, "tls": "auto", "supervise": False,
                     "config": {"aviary.leaderTimeoutMs": 3000, "extendedTypesEnabled": True, "aviary.console.changes": True}}

    def spec(self, applications=None):
        (self.folder / "shared.yaml").write_text(json.dumps(self.keys | ({} if applications is None else {"applications": applications})))
        return self.folder / "shared.yaml"

    def up(self, applications=None):
        self.all = self.json("up", self.spec(applications), "-d")["connect"].split(",")
        return [self.certify(name) for name in BOTH if "tls" in self.keys]

    def certify(self, name, *more):
        return closed.application(self.do, self.folder / name, *more)

    def json(self, *words, code=0):
        return json.loads(self.do(*words, "--json", code=code))

    def findings(self):
        return {each["code"]: each["text"] for each in json.loads(self("doctor", "--json")[1])}

    def refuses(self, options, path):
        return not any(closed.reads(address, options, path) for address in self.all)

    def web(self, options, route, body=None):
        """Returns the status and the text of an answer at the admin port."""
        context = ssl.create_default_context(cafile=options["ca"])
        context.load_cert_chain(options["certfile"])
        port = self.json("spec")["servers"][0]["ports"]["admin"]
        request = urllib.request.Request(f"https://localhost:{port}{route}", body and json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=30, context=context) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()


@pytest.fixture
def site(tmp_path):
    made = Site(tmp_path)
    yield made
    made("down", "--purge")


def at(path):
    return w.Out().string(path)


def create(path, flags=0):
    return at(path).buffer(b"treasure").acl(w.OPEN_ACL).int(flags)


def multi(code, body):
    return struct.pack(">i?i", code, False, -1) + body + struct.pack(">i?i", -1, True, -1)


def requests(path):
    """Each kind of request about a znode, in an order in which all succeed for its owner. Those from 500 on are Keeper's."""
    reads = [(code, at(path).bool(True)) for code in (w.EXISTS, w.GET_DATA, w.GET_CHILDREN, w.GET_CHILDREN2)]
    reads += [(w.GET_ACL, at(path)), (w.GET_ALL_CHILDREN_NUMBER, at(path)), (500, at(path).raw(b"\0\0")), (506, at(path).raw(b"\0\0\1\1")),
              (507, at(path).int(100))]
    writes = [(w.SET_DATA, at(path).buffer(b"treasure").int(-1)), (w.SET_ACL, at(path).acl(w.OPEN_ACL).int(-1)), (w.CHECK, at(path).int(-1)),
              (w.CREATE, create(f"{path}/a")), (w.CREATE2, create(f"{path}/b", 3)), (w.CREATE_CONTAINER, create(f"{path}/c", 4)),
              (w.CREATE_TTL, create(f"{path}/d", 5).long(600000)), (502, create(f"{path}/e")), (501, at(path).int(99)),
              (504, at(path).int(-1).raw(b"\xff" * 68)), (w.DELETE, at(f"{path}/a").int(-1)), (505, at(f"{path}/c").int(-1)),
              (503, at(path).int(100))]
    return [(code, body.bytes(), (code, body) in reads) for code, body in reads + writes]


def test_no_request_reaches_the_data_of_another_application(site):
    shop, bank = site.up(BOTH)
    owner, plain, keeper = (closed.session(site.all[0], each) for each in (bank, shop, shop))
    for each in (owner, keeper):
        trees.get(each, "/keeper/feature_flags")
    for path, mode in (("/", 1), ("/teams/bank", 0), ("/teams/bank", 1)):
        assert plain.call(w.ADD_WATCH, at(path).int(mode).bytes()).err == 0
    assert owner.call(w.CREATE, create(SECRET).bytes()).err == 0

    for route in (f"znode?path={SECRET}", "znode?path=/teams/bank", "search?text=secr", f"history?path={SECRET}"):
        seen = [site.web(each, f"/console/data/{route}") for each in (bank, shop)]
        assert seen[0][0] == 200 and "secret" in seen[0][1] or "history" in route, seen
        assert not any(word in seen[1][1] for word in ["treasure", base64.b64encode(b"treasure").decode()] + ["secret"] * (SECRET not in route))
    assert site.web(shop, "/console/data/change", {"kind": "delete", "path": SECRET, "version": 0})[0] == 403
    assert "bank" not in site.web(shop, "/commands/connections?identities=true")[1]
    watches = w.Out().long(0).strings([SECRET]).strings([SECRET]).strings(["/teams/bank"])
    assert plain.call(w.SET_WATCHES, watches.bytes(), w.XID_SET_WATCHES).err == 0
    listed = keeper.call(507, at("/").int(1000).bytes()).body
    assert b"/shop" in listed and b"secret" not in listed

    for code, body, is_read in requests(SECRET):
        before = trees.get(owner, SECRET)
        for other in (keeper,) if code >= 500 or code == w.CHECK else (keeper, plain):
            assert other.call(code, body).err == NO_AUTH, code
            if code in (w.GET_DATA, w.GET_CHILDREN, 500, 506, 507) or not is_read and code != w.SET_ACL:
                reply = other.call(w.MULTI_READ if is_read else w.MULTI, multi(code, body))
                assert struct.pack(">i", NO_AUTH) in reply.body and b"treasure" not in reply.body, code
        assert trees.get(owner, SECRET) == before
        assert owner.call(code, body).err == 0, code

    limits = "/zookeeper/quota/teams/bank/zookeeper_limits"
    forbidden = [(w.CREATE, create(path)) for path in ("/new", "/teams/new", "/zookeeper/new", "/zookeeper/quota/shop")]
    forbidden += [(w.CREATE, create("/shop", 2)), (w.RECONFIG, w.Out().buffer(None).string("3").buffer(None).long(-1))]
    forbidden += [(w.DELETE, at(path).int(-1)) for path in ("/teams/bank", limits, "/zookeeper/access")]
    for path in ("/", "/teams", limits, "/zookeeper/access", "/zookeeper/config"):
        forbidden += [(w.SET_DATA, at(path).buffer(b"").int(-1)), (w.SET_ACL, at(path).acl(w.OPEN_ACL).int(-1))]
    assert {plain.call(code, body.bytes()).err for code, body in forbidden} == {NO_AUTH}
    assert plain.call(w.CREATE, create("/shop/own").bytes()).err == 0
    assert [event.path for event in plain.events + keeper.events] == ["/shop/own"]


def test_an_ensemble_with_data_gets_and_loses_applications(site, kazoo):
    shop, bank = site.up()
    old = site.certify("old")
    first, second, states = kazoo(site.all[0], **shop), kazoo(site.all[1], **bank), []
    first.add_listener(states.append)
    stranger = closed.session(site.all[2], old)
    assert stranger.call(w.CREATE, create("/old").bytes()).err == 0
    with pytest.raises(NoAuthError):
        first.create("/zookeeper/access")
    first.create("/shop/a/b", makepath=True)
    first.create("/shop/mixed", acl=[make_digest_acl("u", "p", all=True), make_acl("world", "anyone", read=True)])
    second.create(SECRET, b"42", makepath=True)
    assert "/ is open" in site.do("doctor")
    plan = site.do("plan", site.spec(BOTH), code=2)
    assert all(text in plan for text in ("2 of bank, 4 of shop", "shut out: CN=old at", "open to all applications: /old")), plan
    assert first.get(SECRET)[0] == b"42"
    assert site.json("apply", site.spec(BOTH))["steps"] == 0
    with pytest.raises(w.Disconnected):
        stranger.read_reply()
    assert site.refuses(shop, SECRET) and site.refuses(old, "/old") and "/ is open" not in site.do("doctor")
    assert [(each.perms, each.id.scheme) for each in first.get_acls("/shop/mixed")[0]] == [(31, "digest"), (1, "x509")]
    site.do("plan", site.spec(BOTH))

    for path in ("/teams", "/teams/bank"):
        with pytest.raises(NodeExistsError):
            second.create(path)
    second.delete("/teams/bank", recursive=True)
    second.create(SECRET, b"42", makepath=True)
    for number in range(8):
        second.create(f"/teams/bank/{number}")
    for write in (lambda: second.create("/teams/bank/more"), lambda: second.set(SECRET, bytes(1001))):
        with pytest.raises(SystemZookeeperError):
            write()
    rows = {row["key"]: row.get("quotaShare") for row in site.json("top", "--by", "application", "--once")["rows"]}
    assert (rows["bank"], rows["shop"]) == (1, None) and "bank has used 90" in site.findings()["application-warning"]
    kazoo(site.all[0], **shop).create("/shop/new")
    eventually(lambda: "application:shop" in site.do("history", "/shop/new"))

    assert "all of them stay" in site("apply", site.spec())[2] and site.refuses(old, "/old")
    site.do("plan", site.spec(BOTH), "--out", site.folder / "old.plan")
    site.do("stop", 3)
    site.do("apply", site.spec({"shop": BOTH["shop"]}))
    site.do("apply", site.folder / "old.plan", code=1)
    assert json.loads(site.do("up", site.spec(BOTH), "-d", "--json", code=1))["leftToApply"] == ["application bank is added"]
    assert site.refuses(bank, SECRET) and site.do("cli", "get", SECRET) == "42\n" and "secret" not in site.web(bank, "/console/data/search?text=secr")[1]
    site.do("apply", site.spec({"shop": BOTH["shop"], "old": {"path": "/teams/bank"}}))
    assert closed.reads(site.all[0], old, SECRET) and first.get_children("/zookeeper/quota/teams") == []
    site.do("apply", site.spec("off"))
    site.do("cli", "setAcl", "-R", "/shop", "world:anyone:cdrwa")
    assert closed.reads(site.all[0], bank, "/shop/a") and states == []


def test_an_interrupted_apply_continues(site, kazoo):
    shop, _ = site.up()
    client = kazoo(site.all[0], **shop)
    for folder in range(20):
        many = client.transaction()
        client.ensure_path(f"/shop/{folder}")
        for number in range(500):
            many.create(f"/shop/{folder}/{number}")
        many.commit()
    command = site.begin("apply", site.spec(BOTH))
    eventually(lambda: client.get_acls("/shop")[0][0].id.scheme == "x509", 60, "the first ACL", every=0.001)
    command.send_signal(signal.SIGKILL)
    command.communicate()
    assert "shop are not protected yet" in site.findings()["application-warning"]
    site.do("apply")
    answers = [client.get_acls_async(f"/shop/{folder}/{number}") for folder in range(20) for number in range(500)]
    assert {entry.id.id for each in answers for entry in each.get()[0]} == {"CN=shop"} and "application-warning" not in site.findings()


@pytest.mark.parametrize("start", [["up", "-d"], ["start", 1, 2, 3]], ids=["up", "start"])
def test_one_certificate_is_revoked_and_stays_so_after_a_restore(start, site, tmp_path):
    old, bank = site.up()
    new = site.certify("new/shop")
    gone, kept = (closed.session(site.all[1], each) for each in (old, new))
    site.do("backup", tmp_path / "backup", "--once")
    listed = site.json("tls")["certificates"]
    assert [(each["name"], each["state"]) for each in listed] == [("bank", "issued"), ("shop", "in use"), ("shop", "in use")]
    assert site.json("tls", "revoke", old["certfile"])["revoked"] == [listed[1]["serial"]]
    with pytest.raises(w.Disconnected):
        gone.read_reply()
    assert trees.children(kept, "/") == ["zookeeper"]
    site.do("tls", "revoke", "nobody", code=64)
    site.do("tls", "revoke", "bank")
    for words in (["down"], ["restore", tmp_path / "backup"], start, ["wait"]):
        site.do(*words)
    assert site.refuses(old, "/")
    site.do("replace", 3)
    site.all = site.addresses().split(",")
    assert site.refuses(old, "/") and site.refuses(bank, "/") and closed.reads(site.all[2], new, "/")


def test_certificates_in_use_are_named_before_they_fail(site, kazoo):
    site.up()
    kazoo(site.all[0], **site.certify("shop", "--lifetime", "10m"))
    site.do("tls", "replace-ca")
    for name in BOTH:
        site.certify(f"new/{name}")
    assert "CN=shop, which expires" in site.findings()["client-certificate-ending"]
    code, _, said = site("tls", "replace-ca", "--finish", "--if-all-renewed")
    assert code == 1 and "still use the old CA" in said and "CN=shop at" in said, said


def test_logins_need_no_tls_and_the_tools_work(site, kazoo, tmp_path):
    del site.keys["tls"]
    assert "needs a certificate or a login" in site("up", site.spec(BOTH), "-d")[2]
    jaas = tmp_path / "jaas.conf"
    jaas.write_text('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="a" user_bob="a"; };')
    site.keys["config"] |= {"java.security.auth.login.config": str(jaas), "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}
    site.up({"shop": {"path": "/shop", "login": "ann"}, "bank": {"path": "/bank", "login": ["bob"]}})
    ann, bob = (kazoo(",".join(site.all), sasl_options={"mechanism": "DIGEST-MD5", "username": name, "password": "a"}) for name in ("ann", "bob"))
    ann.create("/shop/a", b"42")
    host, _, port = site.all[0].rpartition(":")
    with contextlib.closing(w.Session(host, int(port))) as stranger:
        assert stranger.call(w.EXISTS, at("/").bool(False).bytes()).err == NO_AUTH
    assert "failed to authenticate" in "".join(Launcher(tmp_path / "other")("cli", "-server", site.all[0], "ls", "/")[1:])
    for words in (["backup", tmp_path / "backup", "--once"], ["cli", "delete", "/shop/a"], ["restore", tmp_path / "backup", "--path", "/shop"],
                  ["lock", "/shop/lock", "--", "true"], ["status", site.all[0]], ["doctor"], ["scale", 4]):
        site.do(*words)
    assert ann.get("/shop/a")[0] == b"42"
    with pytest.raises(NoAuthError):
        bob.get("/shop/a")


@pytest.mark.parametrize("value, text", [
    ("{a: {path: /a}, b: {path: /a/b}}", "overlap"), ("{a: {path: /a/}}", "without a last slash"), ("{a: {path: /zookeeper/a}}", "outside"),
    ("{a: {path: /a}, b: {path: /b, certificate: CN=a}}", "same certificate"), ("", "Write {}"), ("{a: {}}", "needs a path"),
    ("{a: {path: [/a, /a/b]}}", "overlap"), ("{a: {reads: b}}", "no application"),
    ("{a: {path: /a, quota: {bytes: much}}}", "500MB"), ("{a: {path: /a, certificate: 'CN=a, O=b'}}", "without spaces")])
def test_a_mistake_is_named(value: str, text: str, tmp_path: pathlib.Path):
    (tmp_path / "spec.yaml").write_text(f"servers: 3\ntls: auto\napplications: {value}\n")
    code, _, said = Launcher(tmp_path)("up", tmp_path / "spec.yaml", "-d")
    assert code == 65 and text in said, said


def test_the_console_moves_to_a_server_that_runs(site):
    site.up(BOTH)
    address, password = site.do("console", "--print").strip(), (site.folder / "home/shared/operator").read_text().strip()

    def ask(route):
        request = urllib.request.Request(f"{address}/data/{route}", headers={"Authorization": f"digest {password}"})
        with urllib.request.urlopen(request, timeout=20) as answer:
            return json.load(answer)
    assert ask("state")["asked"] == 1
    site.do("stop", 1)
    eventually(lambda: ask("state")["asked"] == 2, 60, "the other server", every=0.5)
    assert [row["quotaShare"] for row in ask("top?by=application")["rows"] if row["key"] == "bank"] == [0.1]


def test_each_cure_fits_a_full_tree(site):
    site.keys["config"]["aviary.memoryLimitMb"] = 8
    shop, bank = site.up(BOTH)
    Filler(closed.session(site.all[0], shop), "/shop").fill()
    assert "Quota has exceeded : /more" in site("cli", "create", "/more", "x")[2]
    site.do("tls", "revoke", "shop")
    assert site.refuses(shop, "/shop")
    site.do("apply", site.spec({"bank": {"path": "/other/bank", "quota": {"znodes": 20}}}))
    assert closed.reads(site.all[0], bank, "/other/bank") and "access-differs" not in site.findings()


@pytest.mark.parametrize("quota", [{}, {"quota": {"bytes": "500KB"}}], ids=["tree", "quota"])
def test_a_subtree_that_fits_is_restored_over_junk(quota, site):
    site.keys |= {"servers": 1, "config": {"aviary.memoryLimitMb": 8}}
    shop, _ = site.up({"shop": {"path": "/shop", **quota}})
    session = closed.session(site.all[0], shop)
    for path, size in (("/shop/a", 300_000), ("/shop/b", 1), ("/shop/b/c", 1)):
        trees.create(session, path, b"x" * size)
    moment = trees.get(session, "/shop/b/c")[1].mzxid
    assert session.call(w.DELETE, at("/shop/a").int(-1).bytes()).err == 0
    assert session.call(w.SET_DATA, at("/shop/b/c").buffer(bytes(400_000 if quota else 900_000)).int(-1).bytes()).err == 0
    Filler(session, "/shop").fill(locks=False)
    site.do("restore", "--to", hex(moment), "--path", "/shop")
    assert sorted(trees.children(session, "/shop")) == ["a", "b"]
    assert [trees.get(session, path)[0] for path in ("/shop/a", "/shop/b/c")] == [b"x" * 300_000, b"x"]


def test_a_certificate_is_listed_as_revoked_only_when_the_servers_refuse_it(site):
    def state():
        return {each["name"]: each["state"] for each in site.json("tls")["certificates"]}["shop"]
    shop, _ = site.up(BOTH)
    site.do("pause", 2, 3)
    assert site("tls", "revoke", "shop", "--timeout", 1)[0]
    site.do("resume", 2, 3)
    eventually(lambda: closed.reads(site.all[0], shop, "/shop"), 60, "a majority")
    assert state() == "still accepted"
    site.do("apply")
    assert state() == "revoked" and site.refuses(shop, "/shop")


def test_the_plan_names_harm_and_the_rules_hold_after_a_restore(site, kazoo):
    site.keys["servers"] = 1
    shop, _ = site.up()
    client = kazoo(site.all[0], **shop)
    client.create("/controller", ephemeral=True)
    moment = client.create("/shop/a/b", b"12345", makepath=True, include_data=True)[1].czxid
    spec = site.spec({"shop": {"path": "/shop", "quota": {"znodes": 2, "bytes": 4}}})
    harms = ["CN=shop at 127.0.0.1 can no longer create /controller",
             "/controller is ephemeral, and no application can create it again", "shop has 3 znodes and a quota of 2, so it cannot grow",
             "shop has 5 bytes and a quota of 4, so it cannot grow"]
    assert site.json("plan", spec, code=2)["applications"]["warnings"] == site.json("apply", spec)["applications"]["warnings"] == harms
    site.do("restore", "--to", hex(moment), "--path", "/")
    with pytest.raises(NoAuthError):
        client.create("/other")
    assert "access-differs" not in site.findings()
    site.do("cli", "setAcl", "/", "world:anyone:cdrwa")
    assert "ACLs or quotas differ" in site.findings()["access-differs"]
    site.do("apply")
    assert "access-differs" not in site.findings()


def all_acls(client, path="/"):
    found = {path: client.get_acls(path)[0]}
    for name in client.get_children(path):
        found |= all_acls(client, f"{path.rstrip('/')}/{name}")
    return found


def test_one_command_undoes_the_acls_also_for_apache(site, kazoo, make_server):
    site.keys["servers"] = 1
    shop, bank = site.up()
    client = kazoo(site.all[0], **shop, auth_data=[("digest", "u:p")])
    client.create("/shop/open", b"42", makepath=True)
    client.create("/shop/private", acl=[make_acl("x509", "CN=shop", all=True)])
    client.create("/shop/mixed", acl=[make_acl("world", "anyone", read=True), make_digest_acl("u", "p", all=True)])
    before = all_acls(client)
    site.do("apply", site.spec(BOTH))
    client.create("/shop/later")
    assert "changing /shop. To undo them" in site("apply", site.spec(BOTH | {"shop": {"path": "/moved"}}))[2]
    client.create("/shop/latest")
    assert site.refuses(bank, "/shop/latest")
    site.do("apply", "--undo-acls")
    assert not site.refuses(bank, "/shop/latest") and site.refuses(bank, "/moved") and site.refuses(bank, "/shop/private")
    code, _, said = site("apply", site.spec("off"))
    assert code == 0 and "--undo-acls" in said and site.refuses(bank, "/moved") and "/, /moved, /teams/bank" in site.findings()["acls-left"]
    site.keys["tls"] = "off"
    site.do("pause", "1")
    assert "without TLS they may shut out every client" in site("apply", site.spec("off"), "--timeout", "1")[2]
    site.do("resume", "1")
    code, _, said = site("apply", site.spec("off"), "--accept-outage")
    assert code == 1 and "no client could use /moved, /teams/bank" in said and closed.reads(site.all[0], shop, "/moved")
    assert "in 1 znode, such as /shop/private" in site.do("plan", site.spec("off"), "--undo-acls", "--accept-outage", code=2)
    assert site("apply", site.spec("off"), "--undo-acls")[0] and site.refuses(bank, "/moved"), "a refused change opens nothing"
    site.do(*shlex.split(said.rpartition(": aviary ")[2]))
    administrator = kazoo(site.all[0], auth_data=[("digest", (site.folder / "home/shared/operator").read_text().strip())])
    after = all_acls(administrator)
    assert after.items() >= before.items() and "acls-left" not in site.findings()
    assert [path for path in after.keys() - before.keys() if after[path] != before["/"]] == ["/zookeeper/access"]
    site.do("down")
    apache = make_server("apache")
    shutil.copytree(site.folder / "home/shared/1/data/version-2", apache.data / "version-2", dirs_exist_ok=True)
    plain = kazoo(apache.start().wait_serving().address)
    assert plain.get("/shop/open")[0] == b"42" and plain.create("/top") and plain.create("/teams/bank/new")


def test_the_layouts_of_kafka_and_hbase_fit(site, kazoo):
    site.keys["servers"] = 1
    kafka, hbase, reader = (kazoo(site.all[0], **each) for each in (*site.up(), site.certify("reports")))
    kafka.create("/brokers")
    kafka.create("/controller", ephemeral=True)
    own = make_acl("x509", "CN=bank", all=True)
    hbase.create("/hbase/master", b"here", [own, make_acl("world", "anyone", read=True)], makepath=True)
    hbase.create("/hbase/tokens", acl=[own])
    reader.get("/hbase/master")
    wrong = {"shop": {"path": "/brokers"}, "bank": {"path": "/hbase"}, "reports": {"path": "/reports"}}
    assert site.json("plan", site.spec(wrong), code=2)["applications"]["warnings"][:2] == [
        "CN=reports at 127.0.0.1 can no longer read /hbase/master", "CN=shop at 127.0.0.1 can no longer create /controller"]
    right = wrong | {"shop": {"path": ["/brokers", "/controller", "/admin"]}, "reports": {"reads": "bank"}}
    assert site.json("apply", site.spec(right))["applications"]["warnings"] == []
    earlier = site.folder / "earlier"
    earlier.write_text("#!/bin/sh\necho 0.1.0\n")
    earlier.chmod(0o755)
    assert "release 0.1.0 would shut out" in site("roll", "--binary", earlier)[2]
    kafka.delete("/controller")
    site.do("plan", site.spec(right))
    assert kafka.create("/controller", ephemeral=True) and kafka.create("/admin") and reader.get("/hbase/master")[0] == b"here"
    for request in (lambda: reader.get("/hbase/tokens"), lambda: reader.set("/hbase/master", b""), lambda: reader.get("/controller"),
                    lambda: hbase.delete("/controller")):
        with pytest.raises(NoAuthError):
            request()
    # So the tree looks after a leader that knows no applications.
    administrator = kazoo(site.all[0], **site.certify("again/shop"), auth_data=[("digest", (site.folder / "home/shared/operator").read_text().strip())])
    policy = administrator.get("/zookeeper/access")[0]
    administrator.set("/zookeeper/access", b'{"version": 1}')
    kafka.create("/brokers/open")
    administrator.set("/zookeeper/access", policy)
    assert hbase.get("/brokers/open") and "ACLs or quotas differ" in site.findings()["access-differs"]
    site.do("apply")
    with pytest.raises(NoAuthError):
        hbase.get("/brokers/open")
