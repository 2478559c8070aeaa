"""Tests of configuration keys that change the log or the access of clients, compared with Apache ZooKeeper 3.9.5."""
import re
import socket

import pytest

from harness import places, trees
from harness.certificates import Authority
from harness.tls import NETTY
from harness.waiting import eventually


def test_log_shows_the_last_packets_of_a_link_when_it_ends(make_ensemble, under_test):
    """With messageTracker, the leader logs the packets of its learner, and the learner logs the packets of its leader."""
    config = {"messageTracker.Enabled": "true", "messageTracker.BufferSize": 3}
    ensemble = make_ensemble([under_test, "apache", under_test], config=config)
    ensemble[2].properties = [f"zookeeper.{key}={value}" for key, value in config.items()]
    ensemble.start_led_by(3)
    trees.create(ensemble[1].session(), "/a")
    ensemble[1].kill()
    sent = r"Last packets to server 1, in ms ago: \w+ \d+(, \w+ \d+){2}$"
    eventually(lambda: re.search(sent, ensemble[3].log, re.M), 20, "the log line about packets to server 1")
    received = re.search(r"Last packets from server 1, in ms ago: (.*)", ensemble[3].log)[1]
    assert set(re.findall(r"[A-Z]+", received)) <= {"ACK", "PING", "REQUEST", "MEMORY"}
    assert "Last packets to server 2" not in ensemble[3].log
    ensemble[3].kill()
    eventually(lambda: "timestamps for messages" in ensemble[2].log, 20, "the log line of Apache ZooKeeper")
    ensemble[1].start()
    eventually(lambda: ensemble[1].mode() and ensemble[2].mode(), 40, "the service of the other two servers")
    ensemble[2].kill()
    eventually(lambda: "Last packets from server 2" in ensemble[1].log, 20, "the log line of an Aviary learner")


@pytest.mark.ours
def test_log_shows_no_packets_unless_message_tracking_is_on(make_ensemble):
    ensemble = make_ensemble(3).start().wait_ready()
    follower = ensemble.followers()[0]
    follower.kill()
    leader = ensemble.leader()
    eventually(lambda: "synced_followers\t1" in leader.word("mntr", timeout=5), 20, "the lower number of followers")
    assert "Last packets" not in "".join(each.log for each in ensemble)


@pytest.mark.parametrize("early", ["true", "false"])
def test_server_without_a_quorum_can_refuse_tls_before_the_handshake(make_ensemble, tmp_path, under_test, early):
    """The server has no quorum. With the key, it closes the connection at once. Without the key, it answers the handshake."""
    import ssl
    authority = Authority(tmp_path / "ca")
    store, trust = authority.pem_store(*authority.issue("server", "/CN=server")), authority.certificate
    for kind in (under_test, "apache"):
        port = places.free_port()
        config = {"secureClientPort": port, "ssl.keyStore.location": store, "ssl.trustStore.location": trust,
                  "ssl.clientAuth": "none", "netty.server.earlyDropSecureConnectionHandshakes": early, **NETTY}
        ensemble = make_ensemble([kind] * 3, config=config)
        ensemble[1].start()

        def shaken():
            """Whether the server answers the handshake. The function does not wait for later data."""
            made = ssl.create_default_context(cafile=trust)
            with socket.create_connection(("127.0.0.1", port), 30) as plain:
                try:
                    with made.wrap_socket(plain, server_hostname="localhost"):
                        return True
                except OSError:
                    return False
        eventually(lambda: ensemble[1].word("ruok", timeout=5) == "imok", 40, "the answer of the server")
        eventually(lambda: not socket.create_connection(("127.0.0.1", port), 5).close(), 20, "the secure port")
        assert shaken() == (early == "false"), kind
        ensemble.kill()


@pytest.mark.ours
def test_log_says_that_an_oracle_has_no_effect(make_server, tmp_path):
    server = make_server(oraclePath=tmp_path / "oracle").start().wait_serving()
    assert "oraclePath has no effect: with it" in server.log


def alone(make_server, kind, client, **config):
    """A server with its own `server.1` line, which ends with `client`."""
    quorum, election = places.free_port(), places.free_port()
    server = make_server(kind=kind, folder=kind, standaloneEnabled="false", **config)
    server.identity, server.members = 1, [f"server.1=127.0.0.1:{quorum}:{election};{client}"]
    return server


@pytest.mark.parametrize("reconfig", ["true", "false"])
def test_server_line_limits_the_client_port_to_one_address(make_server, under_test, reconfig):
    """The key clientPort opens the port at every address. The server's own line limits the port to one address."""
    for kind in (under_test, "apache"):
        server = alone(make_server, kind, "", reconfigEnabled=reconfig)
        server.members = [f"{server.members[0]}127.0.0.1:{server.client_port}"]
        server.write_files()
        server.start().wait_serving()
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.2", server.client_port), 5)
        server.kill()


def test_two_client_ports_of_one_server_are_refused(make_server, under_test):
    for kind in (under_test, "apache"):
        other = places.free_port()
        server = alone(make_server, kind, f"127.0.0.1:{other}")
        server.write_files()
        assert server.start().process.wait(40) != 0, kind
        assert str(other) in server.log and str(server.client_port) in server.log, kind
