"""A majority that runs has a leader: with slow or dead DNS, with IPv6 alone, and after a follower has given up."""
import os
import socket

import pytest

from harness import places
from harness.dns import DNS
from harness.waiting import eventually

pytestmark = pytest.mark.ours
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a program another DNS server")
# Port 53 is free at an address of our own, also while other runs of these tests use theirs.
ADDRESS = f"127.78.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"
# No test waits as long as this limit.
PATIENT = {"initLimit": 500}


@pytest.fixture
def dns():
    server = DNS(ADDRESS, {number: f"127.0.1.{number}" for number in (1, 2, 3)})
    server.start()
    yield server
    server.stop()


@pytest.fixture
def named(make_ensemble, dns, tmp_path):
    """Three servers that find each other through `dns`."""
    resolver = tmp_path / "resolv.conf"
    resolver.write_text(f"nameserver {ADDRESS}\noptions timeout:30 attempts:5\n")
    ensemble = make_ensemble(3, config={**PATIENT, "cnxTimeout": 1500}, hosts=[f"zk{number}.test" for number in dns.addresses])
    for server in ensemble:
        server.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(resolver)]
    return ensemble


@needs_root
@pytest.mark.parametrize(("state", "words"), [("silent", "is slow"), ("failing", "fails")])
def test_a_leader_is_replaced_without_dns(named, dns, kazoo, state, words):
    named.start().wait_ready()
    dns.state = state
    eventually(named.leader).kill()
    named.wait_ready(30)
    leader = eventually(named.leader)
    kazoo(leader.address).create("/written")
    line = f"DNS {words} for zk{leader.identity}.test: using its last address, {dns.addresses[leader.identity]}"
    eventually(lambda: all(line in server.log for server in named.running), 30, "a warning that names DNS")


@needs_root
def test_servers_start_although_a_lookup_takes_longer_than_a_connection_may(named, dns):
    dns.delay = 2
    named.start().wait_ready(40)


@needs_root
def test_a_late_answer_replaces_the_last_address(named, dns):
    named.start().wait_ready()
    named[1].kill()
    dns.delay, dns.addresses[1] = 0.5, "127.0.1.9"
    # Server 1 has the lowest id, so the others must dial it.
    named[1].start().wait_serving()


@needs_root
def test_a_name_that_dns_denies_loses_its_address(named, dns):
    named.start().wait_ready()
    leader = eventually(named.leader)
    del dns.addresses[leader.identity]
    leader.kill()
    named.running[0].kill()
    eventually(lambda: f"zk{leader.identity}.test does not resolve" in named.running[0].log, 30, "a dial without an address")


@pytest.mark.parametrize("hosts", [["[::1]"] * 3, ["[::1]", "127.0.0.1", "127.0.0.1"]], ids=["ipv6", "both"])
def test_listening_on_all_addresses_includes_ipv6(make_ensemble, hosts):
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip("this machine has no IPv6")
    make_ensemble(3, config={"quorumListenOnAllIPs": "true"}, hosts=hosts).start().wait_ready(30)


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_a_leader_votes_again_when_its_only_follower_was_turned_away(make_ensemble, kind):
    """The follower's connection closes before the leader's first packet, as after a refused login."""
    ensemble = make_ensemble([kind, "aviary", "aviary"], config=PATIENT)
    follower, port = ensemble[1], places.free_port()
    host, _, election = follower.members[1].split(":")
    follower.members[1] = f"{host}:{port}:{election}"
    follower.write_files()
    with socket.create_server(("127.0.0.1", port)) as door:
        door.settimeout(0.1)
        ensemble.start(1, 2)

        def calls_or_leads():
            # A leader that has failed twice lets another server win, which then calls no other server.
            try:
                door.accept()[0].close()
            except TimeoutError:
                return follower.mode() == "leader"
            return True

        # Each further call needs a new election.
        for _ in range(3):
            eventually(calls_or_leads, 40)
    assert "no quorum has joined, and voters have another leader or look for one" in ensemble[2].log
