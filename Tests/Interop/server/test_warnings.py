"""What a server knows to be wrong reaches the operator: in the log, in a metric, and by the doctor, with the znode or the file."""
import json
import os
import pathlib
import shutil
import struct
import subprocess
import zlib
from collections.abc import Callable
from typing import Any

import pytest
from kazoo.exceptions import BadArgumentsError
from kazoo.security import make_digest_acl

from conformance import zkwire
from harness import places
from harness.certificates import Authority
from harness.clock import wrong_clock
from harness.server import Server
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(180)]

Aviary = Callable[..., tuple[int, str, str]]
Finding = dict[str, Any]
MACHINE = {"disk-slow", "server-sick", "disk-full", "files-limited"}


def write_history(folder: pathlib.Path, data: bytes, counter: int = 0, epoch: int = 1) -> None:
    """Replaces the files in a version-2 folder by one whole snapshot, in which /a has this data and this sequence counter."""
    zxid = epoch << 32 | 0x70
    out = zkwire.Out().raw(b"ZKSN").int(2).long(-1).int(0).int(0)
    for path in ("", "/zookeeper", "/zookeeper/quota", "/zookeeper/config", "/a"):
        is_own = path == "/a"
        out.string(path).buffer(data if is_own else b"").long(-1).raw(
            struct.pack(">qqqqiiiqq", 0, 0, 0, 0, 0, counter if is_own else 0, 0, 0, 0))
    body = out.string("/").bytes()
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    (folder / f"snapshot.{zxid:x}").write_bytes(body + zkwire.Out().long(zlib.adler32(body)).string("/").bytes())
    for name in ("acceptedEpoch", "currentEpoch"):
        (folder / name).write_text(str(epoch))


def succeed(aviary: Aviary, *words: str) -> str:
    ended, out, err = aviary(*words)
    assert ended == 0, (words, out, err)
    return out


def findings(aviary: Aviary, *words: str) -> list[Finding]:
    ended, out, err = aviary(*(words or ("doctor",)), "--json")
    found = json.loads(out)
    assert ended == any(each["severity"] == "error" for each in found), (out, err)
    return [each for each in found if each["code"] not in MACHINE]


def finding(aviary: Aviary, code: str, *words: str) -> Finding:
    """Waits for a finding, which must be the only one with its code."""
    [found] = eventually(lambda: [each for each in findings(aviary, *words) if each["code"] == code], 30, f"the finding {code}")
    return found


def type_remedy(aviary: Aviary, found: Finding) -> None:
    for command in found["remedy"].split("#")[0].split("&&"):
        succeed(aviary, *command.split()[1:])


def folder_of(aviary: Aviary, number: int) -> pathlib.Path:
    return pathlib.Path(aviary.environment["AVIARY_HOME"]) / "local" / str(number)


def servers(aviary: Aviary) -> dict[int, str]:
    return {each["id"]: each["client"] for each in json.loads(aviary("status", "--json")[1])["servers"]}


def figures(address: str) -> dict[str, str]:
    text = zkwire.four_letter_word("127.0.0.1", int(address.rsplit(":", 1)[1]), "mntr", 20)
    return dict(line.split("\t") for line in text.splitlines())


def spec_of(members: list[Server], folder: pathlib.Path) -> str:
    """Writes the spec of servers that the launcher has not started."""
    lines = ["version: 1", "ensemble: theirs", "runtime: external", "servers:"]
    for each in members:
        _, quorum, election = each.members[each.identity - 1].split(":")
        ports = f"client: {each.address.split(':')[1]}, quorum: {quorum}, election: {election}"
        lines.append(f"  - {{id: {each.identity}, host: 127.0.0.1, ports: {{{ports}}}}}")
    (folder / "theirs.yaml").write_text("\n".join(lines) + "\n")
    return str(folder / "theirs.yaml")


def start_with_trees(aviary: Aviary, *data: bytes, counter: int = 0, spec: tuple[str, ...] = ()) -> None:
    succeed(aviary, "up", *spec, "--detach")
    succeed(aviary, "down")
    for number, each in enumerate(data, 1):
        write_history(folder_of(aviary, number) / "data" / "version-2", each, counter, epoch=9)
    succeed(aviary, "up", "--detach")


@pytest.mark.parametrize("leader", [1, 3], ids=["follower", "leader"])
def test_a_tree_that_differs_is_an_error_until_its_server_is_replaced(aviary: Aviary, kazoo: Any, leader: int, tmp_path: pathlib.Path) -> None:
    (tmp_path / "local.yaml").write_text("servers: 3\nconfig: {aviary.repairTree: false}\n")
    start_with_trees(aviary, b"right", b"right", b"wrong", spec=(str(tmp_path / "local.yaml"),))
    succeed(aviary, "leader", "move", str(leader))
    kazoo(servers(aviary)[2]).create("/later")
    found = finding(aviary, "tree-differs")
    assert (found["severity"], found["server"], found["canFix"]) == ("error", 3, False)
    assert "servers 1, 2 agree on one tree; server 3 has another" in found["text"]
    assert ("The leader, server 3" in found["text"]) == (leader == 3)
    # The followers that differ from the leader know it themselves.
    eventually(lambda: [number for number, address in servers(aviary).items() if figures(address)["zk_tree_early_warnings"] == "1"]
               == ([1, 2] if leader == 3 else [3]), 20, "the metric of the followers")
    assert "The tree differs from the leader's" in succeed(aviary, "logs")
    eventually(lambda: "different data" in aviary("wait", "--for", "synced", "--timeout", "0.2")[2], 20, "the reason of wait")
    assert aviary("wait", "--for", "synced", "--timeout", "0.2")[0] == 69
    assert aviary("doctor", "--fix")[0] == 1 and 3 in servers(aviary)

    type_remedy(aviary, found)
    succeed(aviary, "wait", "--for", "synced")
    eventually(lambda: findings(aviary) == [], 20, "an ensemble without findings")
    for address in servers(aviary).values():
        client = kazoo(address)
        assert client.get("/a")[0] == b"right" and client.exists("/later")
        assert figures(address)["zk_tree_early_warnings"] == "0"


@pytest.mark.parametrize("role", ["follower", "leader"])
def test_a_server_replaces_a_tree_that_differs_and_keeps_its_files(make_ensemble: Any, kazoo: Any, role: str) -> None:
    ensemble = make_ensemble(3)
    odd = ensemble[3 if role == "leader" else 1]
    for each in ensemble:
        write_history(each.data / "version-2", b"wrong" if each is odd else b"right")
    # A session is a write. Without server 1, no majority could contradict the leader's tree then.
    eventually(ensemble.start(2, 3).ready, 60, "two servers")
    assert ensemble[3].mode() == "leader"
    eventually(ensemble.start(1).ready, 60, "three servers")
    client = kazoo(ensemble[2].address)
    eventually(lambda: client.ensure_path("/later"), 60, "a write")
    eventually(lambda: f"They are in {odd.data}/version-2/differing-" in odd.word("mntr"), 60, "the copy")
    [kept] = odd.data.glob("version-2/differing-*/snapshot.*")
    assert b"wrong" in kept.read_bytes()
    odd.kill()
    odd.start()
    for each in ensemble.wait_ready():
        client = kazoo(each.address)
        assert client.get("/a")[0] == b"right" and client.exists("/later")
        assert ("copies the leader's tree" in each.log) == (each is odd)


@pytest.mark.parametrize("odd", [None, 1])
def test_trees_are_compared_before_any_write(aviary: Aviary, make_ensemble: Any, tmp_path: pathlib.Path, odd: int | None) -> None:
    ensemble = make_ensemble(3)
    for each in ensemble:
        write_history(each.data / "version-2", b"wrong" if each.identity == odd else b"right")
    ensemble.start()
    eventually(ensemble.ready, 60, "three servers")
    spec = spec_of(ensemble.servers, tmp_path)
    assert {figures(each.address)["zk_digest_mismatches_count"] for each in ensemble} == {"0"}
    assert aviary("wait", spec, "--for", "synced", "--timeout", "0.5" if odd else "30")[0] == (69 if odd else 0)
    assert [each["server"] for each in findings(aviary, "doctor", spec) if each["code"] == "tree-differs"] == ([odd] if odd else [])


@pytest.mark.parametrize("odd", [None, 1, 2])
def test_trees_are_compared_with_those_of_apache_zookeeper(
        aviary: Aviary, make_ensemble: Any, kazoo: Any, tmp_path: pathlib.Path, odd: int | None) -> None:
    ensemble = make_ensemble(["aviary", "apache", "apache"])
    for each in ensemble:
        write_history(each.data / "version-2", b"wrong" if each.identity == odd else b"right")
    # A leader of Apache ZooKeeper sends its tree to a server that joins later, so the odd one begins with it.
    ensemble.start(odd or 1, 3).wait_ready()
    ensemble.start(3 - (odd or 1)).wait_ready()
    client = kazoo(ensemble[3].address)
    # Apache ZooKeeper tells the digest at every 128th zxid.
    for number in range(130):
        client.create(f"/n{number}")
    if odd == 1:
        # No voter of Apache ZooKeeper answers a question about its tree, so the leader's counts.
        eventually(lambda: "version-2/differing-" in ensemble[1].log, 60, "the copy")
        assert kazoo(ensemble.wait_ready()[1].address).get("/a")[0] == b"right"
        return
    eventually(lambda: len({each.zxid() for each in ensemble}) == 1, 20, "the last write on all servers")
    spec = spec_of(ensemble.servers, tmp_path)
    if odd:
        found = finding(aviary, "tree-differs", "doctor", spec)
        assert found["server"] == odd and found["remedy"].startswith(f"# stop server {odd} ")
    else:
        succeed(aviary, "wait", spec, "--for", "synced")
        assert "tree-differs" not in [each["code"] for each in findings(aviary, "doctor", spec)]


def test_a_sequence_counter_near_its_end_is_named(aviary: Aviary, kazoo: Any) -> None:
    start_with_trees(aviary, b"", b"", b"", counter=2**31 - 2)
    found = finding(aviary, "counter-ending")
    assert found["severity"] == "warning" and found["text"].startswith("servers 1, 2, 3: /a has used over 1.6 billion")
    assert figures(servers(aviary)[1])["zk_counters_early_warnings"] == "1"
    client = kazoo(servers(aviary)[1])
    client.create("/a/n-", sequence=True)
    with pytest.raises(BadArgumentsError):
        client.create("/a/m-", sequence=True)
    assert finding(aviary, "counter-ended")["severity"] == "error"
    log = succeed(aviary, "logs", "1")
    assert log.count("/a has used over") == 1 and log.count("/a has used up") == 1
    client.delete("/a", recursive=True)
    client.create("/a")
    eventually(lambda: findings(aviary) == [], 20, "the end of the finding")


def test_a_large_znode_is_named_once_unless_clients_may_not_know_it(aviary: Aviary, kazoo: Any) -> None:
    succeed(aviary, "up", "--detach")
    client = kazoo(servers(aviary)[1], auth_data=[("digest", "ann:secret")])
    client.create("/large", b"x" * 900_000)
    succeed(aviary, "wait", "--for", "synced")
    assert finding(aviary, "trouble-ahead")["text"].startswith("servers 1, 2, 3: /large has data near")
    client.create("/closed", acl=[make_digest_acl("ann", "secret", all=True)])
    client.create("/closed/hidden", b"x" * 900_000)
    succeed(aviary, "wait", "--for", "synced")
    out = aviary("doctor")[1]
    assert out.count("a znode below /closed (the log names it)") == 1 and out.count("store less") == 1
    assert "hidden" not in out + str(figures(servers(aviary)[1])) and "/closed/hidden" in succeed(aviary, "logs", "1")


def test_a_promise_of_a_later_epoch_has_a_way_out(aviary: Aviary) -> None:
    succeed(aviary, "up", "--detach")
    succeed(aviary, "stop", "1")
    succeed(aviary, "wait", "--for", "leader")
    promise = folder_of(aviary, 1) / "data" / "version-2" / "acceptedEpoch"
    promise.write_text("99")
    assert aviary("start", "1", "--timeout", "3")[0] == 69
    eventually(lambda: "promised, 99 in version-2/acceptedEpoch. If this repeats" in succeed(aviary, "logs", "1"), 20, "the reason")
    found = finding(aviary, "epochs-wrong")
    assert f"promised epoch 99 in {promise}" in found["text"] and "aviary restart" not in aviary("doctor")[1]
    type_remedy(aviary, found)
    eventually(lambda: findings(aviary) == [], 20, "an ensemble without findings")


def test_the_doctor_says_recover_once(aviary: Aviary) -> None:
    succeed(aviary, "up", "--detach")
    succeed(aviary, "stop", "2", "3")
    for number in (2, 3):
        shutil.rmtree(folder_of(aviary, number) / "data")
    assert sum("aviary recover" in each["remedy"] for each in findings(aviary)) > 2
    assert aviary("doctor")[1].count("aviary recover") == 1


class Secured:
    """A spec with TLS between the servers, and a key store that a test can renew."""

    def __init__(self, folder: pathlib.Path, days: int, reloads: bool = False) -> None:
        self.authority = Authority(folder / "tls")
        self.prolong(self.authority, 3650)
        self.store, self.trust, self.spec = folder / "server.pem", folder / "trust.pem", str(folder / "secured.yaml")
        shutil.copy(self.authority.certificate, self.trust)
        self.renew(days)
        pathlib.Path(self.spec).write_text(
            f"version: 1\nensemble: local\nservers: 3\nconfig:\n  sslQuorum: true\n  sslQuorumReloadCertFiles: {str(reloads).lower()}\n"
            f"  ssl.quorum.keyStore.location: {self.store}\n  ssl.quorum.trustStore.location: {self.trust}\n")

    @staticmethod
    def prolong(authority: Authority, days: int) -> None:
        authority.certificate.write_bytes(subprocess.check_output(
            ["openssl", "x509", "-in", authority.certificate, "-signkey", authority.key, "-days", str(days)]))

    def renew(self, days: int) -> None:
        """Replaces the key store, and notes its end as openssl reads it."""
        certificate, key = self.authority.issue("server", "/CN=localhost", algorithm="ec", days=days)
        self.authority.pem_store(certificate, key).replace(self.store)
        end = subprocess.check_output(["openssl", "x509", "-in", certificate, "-noout", "-enddate", "-dateopt", "iso_8601"], text=True)
        self.end = end.strip().removeprefix("notAfter=").removesuffix("Z")


@pytest.mark.parametrize("reloads", [False, True], ids=["restart", "reload"])
def test_a_certificate_near_its_end_is_named_until_the_servers_use_a_new_one(aviary: Aviary, tmp_path: pathlib.Path, reloads: bool) -> None:
    secured = Secured(tmp_path, 29, reloads)
    sentence = f"the certificate CN=localhost in {secured.store} expires on {secured.end} UTC"
    assert sentence in finding(aviary, "certificate-ending", "check", secured.spec)["text"]
    succeed(aviary, "up", secured.spec, "--detach")
    found = finding(aviary, "certificate-ending")
    assert found["severity"] == "warning" and f"servers 1, 2, 3: {sentence}" in found["text"]
    assert succeed(aviary, "logs", "1").count(sentence) == 1
    assert 28 * 86400 < int(figures(servers(aviary)[1])["zk_certificate_seconds_left"]) <= 29 * 86400
    secured.renew(31)
    if not reloads:
        # The servers still use the old one.
        assert finding(aviary, "certificate-ending") == found
        type_remedy(aviary, found)
    eventually(lambda: findings(aviary) == [], 30, "the end of the finding")
    assert int(figures(servers(aviary)[1])["zk_certificate_seconds_left"]) > 30 * 86400


def test_an_expired_certificate_stops_a_change_and_explains_a_lost_majority(aviary: Aviary, tmp_path: pathlib.Path) -> None:
    secured = Secured(tmp_path, 90)
    succeed(aviary, "up", secured.spec, "--detach")
    secured.renew(-1)
    sentence = f"{secured.store} expired on {secured.end} UTC"
    assert finding(aviary, "certificate-ended", "check", secured.spec)["severity"] == "error"
    for words in (["roll"], ["apply", secured.spec]):
        ended, _, err = aviary(*words)
        assert ended == 1 and sentence in err and "nothing was changed" in err
    succeed(aviary, "wait")
    succeed(aviary, "down")
    aviary("up", secured.spec, "--detach", "--timeout", "1")
    found = finding(aviary, "certificate-ended")
    assert sentence in found["text"] and sentence in succeed(aviary, "logs", "1")
    secured.renew(90)
    type_remedy(aviary, found)
    eventually(lambda: findings(aviary) == [], 30, "an ensemble without findings")


def test_an_expired_ca_is_an_error_only_if_the_servers_need_it(aviary: Aviary, tmp_path: pathlib.Path) -> None:
    secured, other = Secured(tmp_path, 90), Authority(tmp_path / "other", "other")
    secured.prolong(other, -1)
    valid = secured.authority.certificate.read_text()
    secured.prolong(secured.authority, -1)
    expired = secured.authority.certificate.read_text()
    for text, codes in ((valid + other.certificate.read_text(), ["certificate-ending"]), (expired + valid, []), (expired, ["certificate-ended"])):
        secured.trust.write_text(text)
        found = findings(aviary, "check", secured.spec)
        assert [each["code"] for each in found] == codes and all(str(secured.trust) in each["text"] for each in found)


def test_cas_that_expired_long_ago_are_one_hint_and_no_warning(aviary: Aviary, tmp_path: pathlib.Path) -> None:
    secured = Secured(tmp_path, 90)
    for name in ("one", "two"):
        old = subprocess.check_output(["openssl", "req", "-x509", "-key", secured.authority.key, "-subj", f"/CN={name}", "-days", "1"],
                                      env=os.environ | wrong_clock(tmp_path, -10 * 86400), text=True)
        secured.trust.write_text(secured.trust.read_text() + old)
    assert findings(aviary, "check", secured.spec) == []
    succeed(aviary, "up", secured.spec, "--detach")
    assert figures(servers(aviary)[1])["zk_certificates_early_warnings"] == "0"
    assert succeed(aviary, "logs", "1").count("the server does not need: 2, such as CN=one") == 1


@pytest.mark.skipif(not shutil.which("promtool"), reason="needs promtool")
def test_the_alerts_about_trees_certificates_and_backups_fire(tmp_path: pathlib.Path) -> None:
    def case(series: str, values: str, alerts: list[str], days: int = 29) -> dict[str, Any]:
        left = {"series": 'certificate_seconds_left{job="zookeeper"}', "values": f"{days * 86400}x10"}
        fired = 'count by (alertname) (ALERTS{alertstate="firing", alertname!="ServerWithoutQuorum"})'
        return {"interval": "1m", "input_series": [{"series": series, "values": values}, left], "promql_expr_test": [
            {"expr": fired, "eval_time": "8m", "exp_samples": [{"labels": f'{{alertname="{each}"}}', "value": 1} for each in alerts]}]}
    (tmp_path / "test.yml").write_text(json.dumps({"rule_files": [str(places.ROOT / "compose" / "monitoring" / "alerts.yml")], "tests": [
        case('early_warnings{job="zookeeper", key="tree"}', "1x10", ["TreeDiffers"]),
        case('backup_lag_seconds{job="zookeeper"}', "0+60x10", ["BackupBehind"]),
        case('tree_nearly_full{job="zookeeper", key="/app"}', "1x10", ["TreeNearlyFull"]),
        case('backup_lag_seconds{job="zookeeper"}', "3x10", []),
        case('supervisor_heartbeat_age_seconds{job="zookeeper"}', "100+60x10", ["SupervisorDown"]),
        case('supervisor_repairs_stopped{job="zookeeper"}', "1x10", ["RepairsStopped"]),
        case('backup_trial_ok{job="zookeeper"}', "0x10", ["BackupTrialFailed"]),
        case('backup_trial_age_seconds{job="zookeeper"}', "172800+60x10", ["BackupTrialOverdue"]),
        case('digest_mismatches_count{job="zookeeper"}', "0+1x10", ["TreeDiffers"]),
        case('early_warnings{job="zookeeper", key="certificates"}', "1x10", ["CertificateExpires"]),
        case('early_warnings{job="zookeeper", key="certificates"}', "1x10", ["TrustedCAExpires"], days=31),
        case('early_warnings{job="zookeeper", key="clients"}', "1x10", ["ClientCertificateExpires"]),
        case('early_warnings{job="zookeeper", key="health"}', "1x10", ["ServerSick"]),
        case('early_warnings{job="zookeeper", key="counters"}', "1x10", ["TroubleAhead"]),
        case('early_warnings{job="zookeeper", key="tree"}', "0x10", [])]}))
    ran = subprocess.run(["promtool", "test", "rules", tmp_path / "test.yml"], capture_output=True, text=True)
    assert ran.returncode == 0, ran.stdout + ran.stderr
