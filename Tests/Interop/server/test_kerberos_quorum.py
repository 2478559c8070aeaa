"""Logins between servers with Kerberos, against a real KDC: access rules, a frozen KDC, backups, and the takeover of Apache ZooKeeper."""
import functools
import time

import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl

from harness import clients
from harness.launcher import Launcher
from harness.realm import NAME
from harness.takeover import Care, Replacer, taken
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]
HOSTS = ["127.0.0.11", "127.0.0.12", "127.0.0.13"]


@pytest.fixture
def secured(realm, make_ensemble):
    """secured(kinds, config) returns three servers that are not started yet. Each has its own host and principal."""
    def make(kinds=3, config=None):
        ensemble = make_ensemble(kinds, config=config, hosts=HOSTS)
        for server, host in zip(ensemble, HOSTS):
            realm.secure(server, f"zookeeper/{host}")
        return ensemble
    return make


def tickets(realm, since=0):
    """The least number of tickets that a server has got for another one, after this place in the KDC's log."""
    issued = [line for line in realm.log[since:].splitlines() if "ISSUE" in line]
    return min(sum(f"zookeeper/{a}@{NAME} for zookeeper/{b}@" in line for line in issued) for a in HOSTS for b in HOSTS if a != b)


def lose(ensemble, how):
    """Kills or pauses the leader. Returns it, and the seconds until another server has committed a new session."""
    leader = eventually(ensemble.leader)
    others = [server for server in ensemble if server is not leader]
    start = time.monotonic()
    getattr(leader, how)()
    eventually(lambda: [server for server in others if server.mode() == "leader"], 60, "a new leader", every=0.005)[0].wait_serving()
    return leader, time.monotonic() - start


def test_an_election_needs_no_kdc_and_a_new_process_joins_when_it_is_back(realm, secured):
    ensemble = secured().start().wait_ready()
    eventually(lambda: tickets(realm), 30, "the tickets of all servers for all others")
    with realm.frozen():
        lost, seconds = lose(ensemble, "kill")
        print(f"\na killed leader cost {seconds:.3f} s")
        lost.start()
        eventually(lambda: lost.word("ruok") == "imok", 30, "the start")
    ensemble.wait_ready()


def test_a_silent_leader_is_replaced_without_a_request_to_the_kdc(realm, secured):
    ensemble = secured().start().wait_ready()
    eventually(lambda: tickets(realm), 30, "the tickets of all servers for all others")
    requests = realm.log.count("_REQ")
    lose(ensemble, "pause")
    assert realm.log.count("_REQ") == requests > 0
    assert any("a majority of the voters has heard nothing" in server.log for server in ensemble)


def test_servers_renew_their_tickets(realm, secured):
    ensemble = secured()
    realm.admin("modprinc", "-maxlife", "10 seconds", f"krbtgt/{NAME}")
    # Otherwise a ticket would count for five minutes after its end.
    realm.conf.write_text(realm.conf.read_text().replace("[realms]", "  clockskew = 3\n[realms]"))
    ensemble.start().wait_ready()
    eventually(lambda: tickets(realm) >= 6, 120, "five renewals")
    lose(ensemble, "kill")


def test_after_new_keytabs_a_follower_dials_its_leader_again_with_a_new_ticket(realm, secured):
    """The new keytabs lack the old keys, and have other version numbers than the KDC."""
    ensemble = secured(config={"initLimit": 1000}).start().wait_ready()
    eventually(lambda: tickets(realm), 30, "the tickets of all servers for all others")
    for host in HOSTS:
        realm.keytab_from_password(f"zookeeper/{host}", 7)
    seen = [len(server.log) for server in ensemble]
    print(f"\nwith new keytabs, a killed leader cost {lose(ensemble, 'kill')[1]:.3f} s")
    logs = [server.log[start:] for server, start in zip(ensemble, seen)]
    assert any("it refused the Kerberos login" in log for log in logs)
    assert max(log.count("the leader's link is closed") for log in logs) == 1, "a second election"


def test_a_server_names_why_it_cannot_join(realm, secured):
    ensemble = secured().start(1, 2).wait_ready()
    third = ensemble[3]
    realm.keytab("old/host"), realm.keytab("gone/host")
    realm.admin("cpw", "-randkey", "old/host")
    realm.admin("delprinc", "-force", "gone/host")
    for principal, witness, words in (
        *((name, ensemble[1], "is not the principal of a member") for name in ("alice", f"hdfs/{HOSTS[2]}", "zookeeper/elsewhere")),
        ("old/host", third, "the keytab does not have the key"), ("gone/host", third, "the KDC does not know this principal"),
    ):
        realm.secure(third, f"zookeeper/{HOSTS[2]}", QuorumLearner=realm.module(principal)).restart()
        eventually(lambda: any(f"{principal}@" in line and words in line for line in witness.log.splitlines()), 30, f"the line about {principal}")
        assert third.mode() is None
    realm.secure(third, f"zookeeper/{HOSTS[2]}").restart().wait_serving()


def test_a_backup_logs_in_with_a_principal_of_its_own(realm, secured, backup, kazoo, tmp_path, monkeypatch):
    ensemble = secured(config={"aviary.kerberos.peers": f"backup@{NAME}"}).start().wait_ready()
    # Its host has only its own keytab.
    missing = realm.module("zookeeper/other", tmp_path / "missing.keytab")
    properties = realm.jaas(tmp_path / "backup.conf", Server=missing, QuorumServer=missing, QuorumLearner=realm.module("backup"))
    config = tmp_path / "backup.cfg"
    config.write_text(ensemble[1].cfg.read_text() + "\n".join(properties) + "\n")
    monkeypatch.delenv("KRB5_CONFIG")
    copy = backup("--config", config)
    copy.has(kazoo(ensemble.addresses).create("/a", include_data=True)[1].czxid)
    copy.stop()


def test_apache_with_kerberos_is_taken_over_and_given_back_under_load(realm, secured, kazoo, tmp_path, monkeypatch):
    aviary = Launcher(tmp_path)
    ensemble = secured(["apache"] * 3, {f"kerberos.remove{part}FromPrincipal": "true" for part in ("Host", "Realm")}).start().wait_ready()
    # All clients log in, and their znodes are closed to others.
    monkeypatch.setattr(clients, "kazoo", functools.partial(clients.kazoo, sasl_options=realm.kinit("hbase/rs1"),
                                                            default_acl=[make_acl("sasl", "hbase", all=True)]))
    replacer, care = Replacer(tmp_path, ensemble), Care(ensemble)
    try:
        for product, words in (("aviary", ()), ("apache", ("--back",))):
            taken(aviary, ensemble, replacer, product, *words)
            care.writing.go_on(f"to {product}", care)
            with pytest.raises(NoAuthError):
                kazoo(ensemble.addresses, sasl_options=None).get("/flag")
        care.end()
    finally:
        replacer.end()


def test_three_rolling_restarts_replace_passwords_by_kerberos(realm, secured):
    digest = "org.apache.zookeeper.server.auth.DigestLoginModule required"
    users, own = f'{digest} user_zk="secret";', f'{digest} username="zk" password="secret";'
    ensemble = secured()
    for server in ensemble:
        realm.secure(server, QuorumServer=users, QuorumLearner=own)
    ensemble.start().wait_ready()
    for accepted, dials in ((users, own), (users, None), ("", None)):
        for server, host in zip(ensemble, HOSTS):
            keys = realm.module(f"zookeeper/{host}")
            realm.secure(server, QuorumServer=keys + accepted, QuorumLearner=dials or keys).restart()
            ensemble.wait_ready()
