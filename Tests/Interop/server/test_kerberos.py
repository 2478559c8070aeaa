"""Logins of clients with Kerberos, against a real KDC: Java, kazoo and our shell, the ids in ACLs, and the messages for mistakes."""
import pathlib
import subprocess
import textwrap

import pytest
from conformance import zkwire
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl

from harness import digest_md5
from harness.clock import wrong_clock
from harness.realm import MODULE, NAME, SERVICE, WHO_AM_I, Login, sasl_ids
from harness.server import java_command
from harness.waiting import eventually

ACCEPTED, REFUSED = (0, None), (-115, None)


def lines_with(text, *words):
    return [line for line in text.splitlines() if all(word in line for word in words)]


def test_java_and_kazoo_log_in_and_their_acls_hold(realm, make_server, kazoo, tmp_path):
    server = realm.secure(make_server()).start().wait_serving()
    alice, bob = (kazoo(server.address, sasl_options=realm.kinit(name)) for name in ("alice", "bob"))
    alice.create("/alice", b"hers", acl=[make_acl("sasl", f"alice@{NAME}", all=True)])
    words = java_command("apache", tmp_path, tmp_path / "java.log", "org.apache.zookeeper.ZooKeeperMain", "-server", server.address,
                         properties=realm.jaas(tmp_path / "java.conf", Client=realm.module("bob")))
    said = subprocess.run(words, input="create /bob his auth::cdrwa\nget /alice\nquit\n", text=True, timeout=80,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
    assert "Created /bob" in said and "Insufficient permission : /alice" in said, said
    assert (alice.get("/alice")[0], bob.get("/bob")[0]) == (b"hers", b"his")
    for client in (alice, kazoo(server.address)):
        with pytest.raises(NoAuthError):
            client.get("/bob")


@pytest.mark.ours
@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_the_shell_logs_in_with_a_keytab_or_the_ticket_cache(realm, make_server, kind):
    server = realm.secure(make_server(kind, sessionRequireClientSASLAuth="true")).start().wait_serving(session=False)
    cache = f"{MODULE} useTicketCache=true;"
    code, said = realm.shell(server.address, cache, "whoami")
    assert code == 69 and "kinit" in said, said
    realm.kinit("bob")
    for module, name in ((realm.module("alice"), "alice"), (cache, "bob")):
        code, said = realm.shell(server.address, module, "whoami")
        assert code == 0 and f"sasl: {name}@{NAME}" in said, said


@pytest.mark.ours
def test_only_a_fresh_ticket_for_this_service_counts(realm, make_server):
    server = realm.secure(make_server()).start().wait_serving()
    realm.keytab("hdfs/localhost")
    realm.kinit("alice")
    realm.kinit("a/b/c")
    used, session = Login("alice"), server.session()
    assert used.run(session) == ACCEPTED
    assert Login("alice").run(session) == REFUSED, "a second login on one connection"
    server.restart().wait_serving()
    for token in (used.ticket, Login("alice", "hdfs").ticket, Login("alice").ticket[:-9], b"", None, b"\x60", b"\x60" * 70_000, b"other"):
        assert digest_md5.step(server.session(), token) == REFUSED
    for choice in (b"\1\0\0", b"\0\0\0\0", b"\2\0\0\0", b"\4\0\0\0"):
        assert Login("alice").run(server.session(), choice) == REFUSED
    assert Login("a/b/c").run(server.session()) == REFUSED
    session = server.session()
    assert digest_md5.step(session, Login("alice").ticket)[0] == 0
    assert sasl_ids(session.call(WHO_AM_I)) == [], "half a login"
    assert digest_md5.step(session, used.wrap(b"\1\0\0\0")) == REFUSED, "signed with the key of another login"


@pytest.mark.ours
def test_passwords_work_beside_kerberos_and_a_claimed_name_does_not_count(realm, make_server):
    both = realm.module(SERVICE) + 'org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="secret";'
    server = realm.secure(make_server(**{"security.auth_to_local": "RULE:[2:$1]"}), Server=both).start().wait_serving()
    session = server.session()
    digest_md5.login(session, "bob", "secret")
    assert sasl_ids(session.call(WHO_AM_I)) == ["bob"]
    realm.kinit("alice")
    login, session = Login("alice"), server.session()
    # The request does not wait for the answers, and must still come after the login.
    for token in (login.ticket, login.wrap(b"\1\0\0\0super")):
        session.send(zkwire.SASL, zkwire.Out().buffer(token).bytes())
    session.send(WHO_AM_I)
    assert sasl_ids([session.read_reply() for _ in range(3)][-1]) == [f"alice@{NAME}"]


@pytest.mark.ours
def test_a_server_starts_and_checks_tickets_while_the_kdc_is_frozen(realm, make_server):
    server, module = realm.secure(make_server()), realm.module("bob")
    realm.kinit("alice")
    login = Login("alice")
    with realm.frozen():
        assert login.run(server.start().wait_serving().session()) == ACCEPTED
        code, said = realm.shell(server.address, module, "-timeout", "3000", "whoami")
        assert code == 69 and "the KDC does not answer" in said, said
    realm.process.kill()
    code, said = realm.shell(server.address, module, "-timeout", "3000", "whoami")
    assert code == 69 and "KDC" in said and "AuthFailed" not in said, "the client keeps trying: " + said


@pytest.mark.ours
def test_an_old_keytab_is_named_and_a_new_key_needs_no_restart(realm, make_server):
    server = realm.secure(make_server()).start().wait_serving()
    realm.admin("cpw", "-randkey", SERVICE)
    assert realm.shell(server.address, realm.module("alice"), "whoami")[0] == 69
    assert len(eventually(lambda: lines_with(server.log, "Kerberos login", "the keytab does not have the key"))) == 1
    realm.admin("ktadd", "-k", realm.keytab(SERVICE), "-norandkey", SERVICE)
    assert realm.shell(server.address, realm.module("alice"), "whoami")[0] == 0


@pytest.mark.parametrize("version", [1, 400])
def test_the_right_key_counts_under_any_version_number(realm, make_server, version):
    realm.keytab_from_password(SERVICE, version)
    realm.keytab("hdfs/localhost")
    realm.admin("ktadd", "-k", realm.keytab(SERVICE), "-norandkey", "hdfs/localhost")
    server = realm.secure(make_server()).start().wait_serving()
    realm.kinit("alice")
    login = Login("alice")
    assert login.run(server.session()) == ACCEPTED
    assert login.run(server.session()) == REFUSED, "the same token again"
    assert Login("alice", "hdfs").run(server.session()) == REFUSED, "another service of the same keytab"


def test_files_are_read_as_leniently_as_in_java(realm, make_server):
    client = realm.module("bob.smith-2")
    text = realm.conf.read_text().replace("[realms]", f"default_keytab_name = FILE:{realm.keytab(SERVICE)}\n[realms]")
    realm.conf.write_text(textwrap.indent(text, "    "))
    module = f'{MODULE} useKeyTab=true// use it\n storeKey=true/*keep*/ principal="{SERVICE}";'
    config = {"security.auth_to_local": r"RULE:[1:$1]([\\w-.]+) DEFAULT", "kerberos.removeRealmFromPrincipal": "true"}
    server = realm.secure(make_server(**config), Server=module).start().wait_serving()
    for own, name in ((client, "bob.smith-2"), (module, SERVICE)):
        code, said = realm.shell(server.address, own, "whoami")
        assert code == 0 and f"sasl: {name}\n" in said, said


@pytest.mark.ours
def test_the_log_does_not_call_a_malformed_ticket_a_success(realm, make_server):
    server = realm.secure(make_server()).start().wait_serving()
    # The header of Kerberos, and then no ticket.
    assert digest_md5.step(server.session(), bytes.fromhex("600f06092a864886f71201020201000000")) == REFUSED
    [line] = eventually(lambda: lines_with(server.log, "Kerberos login"))
    assert "malformed" in line, line


@pytest.mark.ours
def test_the_shell_names_the_cause_of_a_failed_login(realm, make_server):
    server = realm.secure(make_server()).start().wait_serving()
    old, gone = realm.module("old"), realm.module("gone")
    realm.admin("cpw", "-randkey", "old")
    realm.admin("delprinc", "-force", "gone")
    for module, properties, words in (
        (old, [], ["old.keytab", "the keytab does not have the key"]),
        (realm.module("bob", realm.keytab("alice")), [], ["alice.keytab", "No key table entry found for bob@"]),
        (gone, [], ["gone@", "the KDC does not know this principal"]),
        (realm.module("alice"), ["zookeeper.sasl.client.username=zk"], ["zk/localhost@", "the KDC does not know this principal"]),
    ):
        code, said = realm.shell(server.address, module, "whoami", properties=properties)
        assert code == 69 and len(lines_with(said, *words)) == 1, said


@pytest.mark.ours
@pytest.mark.parametrize("seconds", [600, -600])
def test_a_server_names_a_clock_that_is_off(realm, make_server, tmp_path, seconds):
    server = realm.secure(make_server())
    server.environment |= wrong_clock(tmp_path, seconds)
    realm.kinit("alice")
    assert Login("alice").run(server.start().wait_serving().session()) == REFUSED
    assert len(eventually(lambda: lines_with(server.log, "Kerberos login", "the clocks of the hosts differ"))) == 1


@pytest.mark.ours
def test_only_kerberos_needs_the_library(realm, make_server, tmp_path):
    server = make_server().start().wait_serving()
    assert "krb5" not in pathlib.Path(f"/proc/{server.process.pid}/maps").read_text()
    # The loader finds this file first, and gives up.
    (tmp_path / "libgssapi_krb5.so.2").touch()
    server.environment["LD_LIBRARY_PATH"] = str(tmp_path)
    assert realm.secure(server).restart().process.wait(60) == 65
    assert len(lines_with(server.log, "error", "libgssapi-krb5-2", "krb5-libs")) == 1


PRINCIPALS = ["alice", "Alice", "bob.smith", "a", "banana", "user_17", "kafka", "hbase", "svc-hbase-prod", "PC042$", "hbase/rs1", "hbase/rs2.example.com",
              "HBase/RS1", "kafka/broker-3.dc1", "super/admin", "nn/10.0.0.7", "HTTP/web", "a/a", "yarn/rm1", "solr/banana"]
RULES = [
    "DEFAULT",
    "RULE:[2:$1@$0](hbase@.*)s/.*/hb/DEFAULT",
    r"RULE:[1:$1@$0](.*@AVIARY\.TEST)s/@.*// RULE:[2:$1@$0](.*@AVIARY\.TEST)s/@.*//",
    "RULE:[2:$2]RULE:[1:$0-$1]",
    "RULE:[1:$1]s/a/X/ RULE:[2:$1.$2]s/a/X/g",
    "RULE:[1:$1]s/.*/all/g RULE:[2:$1]s/a*/-/g",
    r"RULE:[2:$1;$2]s/^(\w+);([a-z]+)(\d)?.*$/$3$2_$10/ DEFAULT",
    r"RULE:[1:$1](a|alice|ban)s/$/\$/ RULE:[2:$2](rs\d|rs\d\..+) DEFAULT",
    "RULE:[2:$1/$2](hbase.*) RULE:[1:$1@$0](a.*) DEFAULT",
    r"RULE:[1:$1]s/\p{Upper}|[^\p{Alnum}]/_/g RULE:[2:$1]s/(?i)hbase/[$0]/",
    r"RULE:[1:$1]s/svc-(?<app>.+?)-.*/${app}/ RULE:[2:$2]s/\W|^\D\S/:/g",
    r"RULE:[1:$1]s/[a-z&&[^aeiou]]{2,}+/#/g RULE:[2:$2]s/\Q.\E(?=\d)//g",
    r"RULE:[1:$1]([\w-.]+)s/[\d-_]/x/g RULE:[2:$2]([a-z0-9-.]+)s/[\p{Digit}-.]/y/g",
    "RULE:[3:$3] RULE:[2:$1@$0](.*@OTHER)s/@.*// RULE:[1:$1](kafka)",
]


@pytest.mark.ours
@pytest.mark.budget(400)
def test_ids_are_those_of_apache_wherever_a_rule_fits(realm, make_server):
    def identity(server, principal):
        session = server.session()
        assert Login(principal).run(session, b"\1\0\0\0claimed") == ACCEPTED
        [name] = sasl_ids(session.call(WHO_AM_I))
        session.close()
        return name
    for principal in PRINCIPALS:
        realm.kinit(principal)
    fits, differences = 0, []
    for number, rules in enumerate(RULES):
        config = {"security.auth_to_local": rules.replace("\\", "\\\\"), "kerberos.removeHostFromPrincipal": ["true", "false"][number % 2],
                  "kerberos.removeRealmFromPrincipal": ["true", "false", "TRUE"][number % 3]}
        servers = [realm.secure(make_server(kind, kind, **config)).start() for kind in ("apache", "aviary")]
        for server in servers:
            server.wait_serving()
        for principal in PRINCIPALS:
            theirs, ours = (identity(server, principal) for server in servers)
            # If no rule fits, Apache ZooKeeper 3.9.5 believes the client.
            fits += theirs != "claimed"
            if ours != (f"{principal}@{NAME}" if theirs == "claimed" else theirs):
                differences.append((rules, principal, theirs, ours))
        for server in servers:
            server.stop()
    print(f"\na rule fits in {fits} of {len(RULES) * len(PRINCIPALS)} pairs")
    assert not differences and fits >= 200
