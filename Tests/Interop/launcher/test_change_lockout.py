"""Servers that give the launcher no session: each change says so, and the operator can always take the setting out again."""
import json
import pathlib

import pytest

from conformance import zkwire
from harness.launcher import Launcher, aviary  # noqa: F401  (a fixture)

pytestmark = [pytest.mark.ours, pytest.mark.budget(240)]

LOGIN = "the servers refuse aviary's login"
SASL = "aviary.admitSuperUser: false, sessionRequireClientSASLAuth: true"


def spec(launcher: Launcher, key: str = "", count: int = 3) -> pathlib.Path:
    logins = launcher.folder / "jaas.conf"
    logins.write_text('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_orders="secret"; };\n')
    path = launcher.folder / "local.yaml"
    path.write_text(f"servers: {count}\nconfig: {{java.security.auth.login.config: {logins}, aviary.leaderTimeoutMs: 0, "
                    f"authProvider.1: org.apache.zookeeper.server.auth.SASLAuthenticationProvider, {key}}}\n")
    return path


@pytest.mark.parametrize("key", [SASL, "aviary.admitSuperUser: false, enforce.auth.schemes: sasl, enforce.auth.enabled: true",
                                 "DigestAuthenticationProvider.enabled: false"], ids=["sasl", "enforced", "no digest"])
def test_changes_name_a_refused_login(aviary: Launcher, key: str) -> None:  # noqa: F811
    aviary.do("up", "--detach", spec(aviary))
    code, _, err = aviary("plan", spec(aviary, key))
    assert code == 2 and f"With {key.partition(':')[0]}, the servers refuse aviary's own login" in err, err
    aviary.do("apply", spec(aviary, key))
    for words in (("scale", 5), ("replace", 1), ("leader", "move", aviary.one("follower"))):
        code, _, err = aviary(*words)
        assert code == 1 and LOGIN in err, err
        assert set(aviary.servers()) == {1, 2, 3} and "is not complete" not in aviary("status")[2]
    code, out, err = aviary("roll")
    assert code == 1 and "0 writes succeeded" in out and "Done" not in out and LOGIN in err, out + err
    # One change takes the key out and then changes the members.
    aviary.do("apply", spec(aviary, count=4))
    assert len(aviary.ready()["servers"]) == 4


def test_the_only_server_that_admits_the_launcher_can_leave(aviary: Launcher) -> None:  # noqa: F811
    aviary.do("up", "--detach", spec(aviary, SASL))
    path = spec(aviary, SASL)
    path.write_text(path.read_text().replace("servers: 3", "servers: [{id: 1}, {id: 2}, {id: 3, config: {sessionRequireClientSASLAuth: false}}]"))
    aviary.do("apply", path)
    code, _, err = aviary("remove", 3)
    # Only server 3 admits the test client, which may not find it in time.
    assert code == 0 or code == 1 and "all steps are done, but the test client could not write" in err, err
    assert set(aviary.servers()) == {1, 2}
    assert json.loads(aviary.do("apply", "--abandon", "--json"))["givenUp"] == []


def test_a_higher_limit_comes_before_a_step_that_needs_a_session(aviary: Launcher) -> None:  # noqa: F811
    aviary.do("up", "--detach", spec(aviary, "maxClientCnxns: 2"))
    held = [zkwire.Session(*server["client"].split(":")) for server in aviary.servers().values() for _ in range(2)]
    aviary.do("apply", spec(aviary, "maxClientCnxns: 50", count=2), "--accept-outage")
    assert set(aviary.servers()) == {1, 2}
    for each in held:
        each.sock.close()


def test_up_starts_stopped_servers_with_the_settings_of_its_spec(aviary: Launcher) -> None:  # noqa: F811
    aviary.do("up", "--detach", spec(aviary, SASL))
    aviary.do("down")
    aviary.do("apply", spec(aviary), code=69)
    aviary.do("up", "--detach", spec(aviary))
    aviary.do("cli", "create", "/admitted")
