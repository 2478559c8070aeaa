"""Only an administrator administers: every HTTP route and privileged request, with every kind of caller, on every kind of server."""
import http.client
import json
import re
import socket
import ssl
import types
import urllib.parse

import pytest
from kazoo.exceptions import BadArgumentsError, NoAuthError
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl, make_digest_acl_credential

from harness import admin, closed, places, tls
from harness.certificates import Authority
from harness.launcher import aviary  # noqa: F401  (a fixture)
from harness.realm import PROVIDER
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(200)]

KEY = "aviary.adminByRootACL"
DATA, NAME = "only-for-orders", "hidden-name"
SNAPSHOT, RESTORE = "/commands/snapshot", "/commands/restore"
# PUBLIC tells no secret. FILTERED tells one to administrators alone. RESERVED refuses all other callers.
PUBLIC, FILTERED, RESERVED = "public", "filtered", "reserved"
# A row has the path with its query, the rule, and the body of a POST. The last two rows disconnect clients.
ROUTES = [
    *((path, PUBLIC, None) for path in ("/", "/commands", "/livez", "/readyz", "/console")),
    *((f"/commands/{name}", PUBLIC, None) for name in """configuration connection_stat_reset dirs environment get_trace_mask hash
      initial_configuration is_read_only last_snapshot leader monitor observer_connection_stat_reset observers ruok server_stats
      set_trace_mask?traceMask=1 stat_reset stats system_properties top?by=path voting_view watch_summary zabstate""".split()),
    *((f"/commands/{name}", FILTERED, None) for name in ("connections", "connections?records=0", "dump", "watches", "watches_by_path")),
    *((f"/console/data/{name}", PUBLIC, None) for name in ("state", "past", "part", "part?by=path", "part?seconds=60", "top?by=path")),
    *((f"/console/data/{name}", FILTERED, None) for name in ("znode?path=/orders", "history?path=/orders", "search?text=hidden", "sessions", "queues")),
    ("/console/data/part", FILTERED, b'{"sessions": ["SESSION"], "paths": true}'),
    ("/console/data/change", RESERVED, b'{"kind": "create", "path": "/orders/new", "data": ""}'),
    ("/console/data/findings", RESERVED, b'{"findings": []}'),
    (SNAPSHOT, RESERVED, None),
    ("/commands/shed_connections", RESERVED, b'{"percentage": 100}'),
    (RESTORE, RESERVED, b"SNAPSHOT"),
]
OF_METRICS = ("/", "/livez", "/readyz", "/metrics")
# These reset counters or show session ids, and have no caller. So they are off unless the operator lists them.
WORDS = ("cons", "crst", "dump", "srst", "wchc", "wchp")
CLAIMS = (None, "digest any:thing", "digest super:wrong", "digest shop:secret", "ip", "x509", "x509 CN=boss", "sasl super", "super", "world anyone")

SUPER = {"DigestAuthenticationProvider.superDigest": make_digest_acl_credential("super", "secret"), "aviary.admitSuperUser": "true"}
PASSWORDS = PROVIDER | {"java.security.auth.login.config": "{jaas}"}
REQUIRED = {"sessionRequireClientSASLAuth": "true"}
CLIENT_TLS = {"client.portUnification": "true", "ssl.keyStore.location": "{store}", "ssl.trustStore.location": "{ca}"}
STORES = {"ssl.quorum.keyStore.location": "{store}", "ssl.quorum.trustStore.location": "{ca}"}
HTTPS = STORES | {"admin.forceHttps": "true", "admin.needClientAuth": "true"}
KINDS = {
    "open": {}, "super-digest": SUPER, "super-login": PASSWORDS | {"superUser": "boss"},
    "super-certificate": CLIENT_TLS | HTTPS | {"X509AuthenticationProvider.superUser": "CN=boss"},
    "client-tls": CLIENT_TLS, "quorum-tls": STORES | {"sslQuorum": "true"}, "admin-tls": HTTPS,
    "passwords": PASSWORDS, "passwords-required": PASSWORDS | REQUIRED, "passwords-and-super": PASSWORDS | REQUIRED | SUPER,
    "digest-required": {"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"},
    "kerberos": REQUIRED, "kerberos-and-super": REQUIRED | SUPER,
}
COMMON = {"admin.rateLimiterIntervalInMS": 0, "aviary.console.changes": "true"}


def ask(port, path, claim=None, context=None, body=None):
    """Returns the status and the body; 0 if the port refuses the connection's TLS, or its lack."""
    link = (http.client.HTTPSConnection("127.0.0.1", port, context=context, timeout=60) if context
            else http.client.HTTPConnection("127.0.0.1", port, timeout=60))
    try:
        link.request("GET" if body is None else "POST", path, body, {"Content-Type": "application/json"} | ({"Authorization": claim} if claim else {}))
        answer = link.getresponse()
        return answer.status, answer.read()
    except (ssl.SSLError, ConnectionResetError, BrokenPipeError, http.client.BadStatusLine):
        return 0, b""
    finally:
        link.close()


@pytest.fixture
def secured(request, tmp_path, make_ensemble):
    """secured(kind, **config): an ensemble of one server, with the ways to reach it."""
    def by_launcher():
        launcher = request.getfixturevalue("aviary")
        ports = {name: places.free_port() for name in ("client", "quorum", "election", "admin", "metrics")}
        (tmp_path / "local.yaml").write_text(json.dumps({"tls": "auto", "config": COMMON, "servers": [{"id": 1, "ports": ports}]}))
        launcher.do("up", tmp_path / "local.yaml", "--detach")
        options = closed.application(launcher.do, tmp_path / "shop")
        context = ssl.create_default_context(cafile=options["ca"])
        context.load_cert_chain(options["certfile"])
        password = (tmp_path / "home" / "local" / "operator").read_text().strip()
        return types.SimpleNamespace(
            address=launcher.addresses(), port=ports["admin"], metrics=[ports["metrics"]], options=options, context=context,
            boss=(f"digest {password}", context), log=lambda: launcher.do("logs"), secrets=[make_digest_acl_credential(*password.split(":"))],
            tunnel=urllib.parse.urlsplit(launcher.do("console", "--print")).port)

    def make(kind, **more):
        if kind in ("up-secure", "tunnel"):
            return by_launcher()
        authority, jaas = Authority(tmp_path / "keys"), tmp_path / "jaas.conf"
        keys = {name: authority.issue(name, f"/CN={name}", algorithm="ec") for name in ("server", "shop", "boss")}
        jaas.write_text('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_shop="secret"; };\n')
        files = {"jaas": jaas, "store": authority.pem_store(*keys["server"]), "ca": authority.certificate}
        port, *metrics = (places.free_port() for _ in range(3))
        config = {key: value.format(**files) for key, value in KINDS.get(kind, {}).items()} | COMMON | more | {
            "admin.enableServer": "true", "admin.serverPort": port, "reconfigEnabled": "true", "standaloneEnabled": "false",
            "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
            "metricsProvider.httpPort": metrics[0], "aviary.jmxExporter": f"{metrics[1]}:lowercase", "4lw.commands.whitelist": None}
        server, options = make_ensemble(1, config=config)[1], {}
        server.members[0] += f";{server.client_port}"
        server.write_files()
        if "kerberos" in kind:
            realm = request.getfixturevalue("realm")
            realm.secure(server)
            options = {"sasl_options": realm.kinit("shop")}
        elif "authProvider.1" in config:
            options = {"sasl_options": {"mechanism": "DIGEST-MD5", "username": "shop", "password": "secret"}}
        elif "ssl.keyStore.location" in config:
            options = {"use_ssl": True, "ca": str(authority.certificate), "certfile": str(keys["shop"][0]), "keyfile": str(keys["shop"][1])}
        server.start()
        eventually(lambda: "Started AdminServer" in server.log and server.log.count("Started metrics") == 2, 40, "the HTTP ports")
        # A client port that refuses plain clients answers no four letter word.
        if "aviary.plainClients" in config:
            eventually(lambda: "LEADING" in server.log, 40, "the service")
        else:
            server.wait_serving(session=False)
        boss = ("digest super:secret", None) if SUPER.keys() <= config.keys() else None
        return types.SimpleNamespace(
            address=server.address, port=port, metrics=metrics, options=options, log=lambda: server.log, tunnel=None,
            context=tls.context(authority, keys["shop"]) if "admin.forceHttps" in config else None,
            boss=("x509", tls.context(authority, keys["boss"])) if kind == "super-certificate" else boss,
            secrets=[make_digest_acl_credential("super", "secret")])
    return make


def require_refusals(place, routes, tells):
    for path, rule, body in routes:
        if place.context:
            assert ask(place.port, path, "digest any:thing", None, body)[0] == 0, path
        for claim in CLAIMS:
            status, answer = ask(place.port, path, claim, place.context, body)
            allowed = (401, 403) if rule == RESERVED else (200, 401, 403) if path.startswith("/console/") else (200,)
            assert status in allowed and not tells(answer), (path, claim, status, answer[:300])
            assert status != 403 or path.startswith("/console/") or KEY.encode() in answer, answer
    for port in place.metrics:
        for path in OF_METRICS:
            status, answer = ask(port, path)
            assert status == 200 and not tells(answer), path


def require_refused_requests(place, shop):
    """The privileged requests of the client port."""
    with pytest.raises(NoAuthError):
        shop.reconfig(None, None, shop.get("/zookeeper/config")[0].decode().splitlines()[0])
    for attempt in (lambda: shop.set_acls("/zookeeper/config", OPEN_ACL_UNSAFE), lambda: shop.set("/zookeeper/config", b""),
                    lambda: shop.delete("/zookeeper/config"), lambda: shop.get("/orders"), lambda: shop.set_acls("/orders", OPEN_ACL_UNSAFE)):
        with pytest.raises((NoAuthError, BadArgumentsError)):
            attempt()
    for word in WORDS:
        with closed.connect(place.address, place.options if "ca" in place.options else None) as stream:
            stream.sendall(f"{word}\n".encode())
            assert b"not in the whitelist" in stream.recv(200), word


def require_service(place, routes, tells, kazoo):
    claim, context = place.boss
    name = "x509:CN=boss" if claim == "x509" else "digest:super"
    actions = ["Snapshotting", "Disconnected", "Restoring"]
    if claim != "x509":
        boss = kazoo(place.address, auth_data=[tuple(claim.split())], **place.options)
        boss.reconfig(None, None, boss.get("/zookeeper/config")[0].decode().splitlines()[0])
        actions.append("Proposing the reconfig")
    for path, rule, body in routes:
        status, answer = ask(place.port, path, claim, context, body)
        # The page changes znodes only with a password.
        assert status == (400 if (claim, path) == ("x509", "/console/data/change") else 200), (path, answer)
        assert rule != FILTERED or tells(answer), (path, answer)
    for action in actions:
        eventually(lambda: re.search(rf"{action}.* for an administrator \(ip:.*{name}\)", place.log()), 20, f"{action} with {name} in the log")
    assert claim == "x509" or claim.split()[1] not in place.log()


@pytest.mark.parametrize("kind", [*KINDS, "up-secure", "tunnel"])
def test_only_an_administrator_administers(kind, secured, kazoo):
    place = secured(kind)
    orders, shop = (kazoo(place.address, timeout=40, auth_data=[("digest", f"{name}:secret")], **place.options) for name in ("orders", "shop"))
    own = [make_digest_acl("orders", "secret", all=True)]
    orders.create("/orders", DATA.encode(), own)
    orders.get(orders.create(f"/orders/{NAME}-lock-", acl=own, ephemeral=True, sequence=True), watch=lambda event: None)
    session = orders.client_id[0]
    image = ask(place.port, SNAPSHOT, *place.boss)[1] if place.boss else b"ZKSN"
    routes = [(path, rule, body and body.replace(b"SESSION", b"%#x" % session).replace(b"SNAPSHOT", image)) for path, rule, body in ROUTES]

    def tells(answer):
        return any(each.encode() in answer for each in (DATA, NAME, str(session), f"{session:x}", *place.secrets))
    if kind == "tunnel":
        for path, _, body in routes:
            for claim in CLAIMS:
                assert ask(place.tunnel, path, claim, None, body)[0] == (200 if path == "/console" else 401), (path, claim)
        place.port, place.boss = place.tunnel, (place.boss[0], None)
    else:
        require_refusals(place, routes, tells)
        # Every application can write itself into an open ACL.
        shop.set_acls("/", [make_acl("auth", "", all=True), make_acl("ip", "127.0.0.1", all=True), make_acl("world", "anyone", read=True)])
        require_refusals(place, [row for row in routes if row[1] != PUBLIC], tells)
        require_refused_requests(place, shop)
    assert all(name.endswith(("digest:super", "CN=boss")) for name in re.findall(r"for an administrator \((.*)\)", place.log()))
    if place.boss:
        require_service(place, routes, tells, kazoo)


def test_every_route_has_a_row(secured):
    """The server lists its commands. All other routes are literals in the sources of its responders."""
    routes = set(re.findall(r'href="(.*?)"', ask(secured("super-digest").port, "/")[1].decode()))
    driver = places.ROOT / "Sources" / "Server" / "ServerDriver"
    for file in [*driver.glob("HTTP/*.swift"), *driver.glob("Console/*.swift")]:
        routes |= {re.sub("^/data/", "/console/data/", path) for path in re.findall(r'"(/[\w/.-]*)"', file.read_text()) if not path.startswith("/proc/")}
    assert routes | {"/commands"} == {path.partition("?")[0] for path, _, _ in ROUTES} | set(OF_METRICS)


def test_aliases_and_skipped_acls_open_nothing(secured):
    place = secured("passwords-required", skipACL="yes")
    for name, body in (("snapshot", None), ("snap", None), ("%73nap", None), ("rest", b"x"), ("shed", b'{"percentage": 1}')):
        assert ask(place.port, f"/commands/{name}", "digest any:thing", body=body)[0] == 403, name


@pytest.mark.parametrize("kind", ["open", "super-digest"])
def test_the_rule_of_apache_holds_with_the_key(kind, secured, kazoo):
    place = secured(kind, **{KEY: "true"})
    assert ask(place.port, SNAPSHOT, "digest any:thing")[0] == 200
    kazoo(place.address).set_acls("/", [make_digest_acl("backup", "secret", all=True), make_acl("world", "anyone", read=True)])
    assert [ask(place.port, SNAPSHOT, f"digest backup:{password}")[0] for password in ("secret", "wrong")] == [200, 403]
    assert "session_ids" not in admin.command(place.port, "dump", headers={"Authorization": "digest backup:secret"})


def test_a_web_page_cannot_use_the_commands_of_a_loopback_port(secured):
    port = secured("open", **{"aviary.console.hosts": "zk.example"}).port

    def status(headers, path="/commands/stat_reset"):
        return admin.ask(port, path, headers=headers)[0]
    for headers in ({"Host": f"website.example:{port}"}, {"Origin": "http://website.example"}, {"Sec-Fetch-Site": "cross-site"},
                    {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "document"}):
        assert (status(headers), status(headers, "/readyz")) == (403, 200), headers
    for headers in ({}, {"Sec-Fetch-Site": "none"}, *({"Host": f"{name}:{port}"} for name in ("localhost", "[::1]", "ZK.example", socket.gethostname()))):
        assert status(headers) == 200, headers


@pytest.mark.parametrize(("certificates", "status"), [("need", 401), ("none", 200)])
def test_the_console_needs_a_certificate_if_the_client_port_does(certificates, status, secured):
    port = secured("client-tls", **SUPER, **{"aviary.plainClients": "refuse", "ssl.clientAuth": certificates}).port
    claims = (None, "digest any:thing", "digest super:secret")
    assert [ask(port, "/console/data/znode?path=/", claim)[0] for claim in claims] == [status, status, 200]


def test_a_tunnel_checks_each_request_of_a_connection(secured):
    place = secured("tunnel")
    link = http.client.HTTPConnection("127.0.0.1", place.tunnel, timeout=60)
    seen = []
    for path, body, claim in (("/console", None, "ip"), ("/console/data/findings", '{"findings": []}' + " " * 100_000, place.boss[0]),
                              ("/commands/ruok", None, place.boss[0]), (RESTORE, "x" * 1_000_000, "x509")):
        link.request("POST" if body else "GET", path, body, {"Authorization": claim, "Content-Type": "application/json"})
        port, answer = link.sock.getsockname()[1], link.getresponse()
        seen.append((port, answer.status, b"This tunnel" in answer.read()))
    assert seen == [(port, 200, False)] * 3 + [(port, 401, True)]


def test_the_plan_of_a_takeover_names_the_key(aviary, make_ensemble):  # noqa: F811
    ensemble = make_ensemble(["apache", "aviary", "aviary"], config={"DigestAuthenticationProvider.superDigest": "super:x"})
    ensemble[1].config |= {"admin.enableServer": "true", "admin.serverPort": places.free_port()}
    ensemble[1].write_files()
    ensemble.start().wait_ready()
    for sources in ([ensemble.addresses], [server.cfg for server in ensemble]):
        code, _, err = aviary("takeover", *sources, "--plan")
        assert code == 2 and f"{KEY}=true" in err, err
