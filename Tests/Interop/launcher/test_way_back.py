"""Apply A, then B, whole or interrupted, then A again: the clients of A work again. Each key of the spec has a case."""
import copy
import dataclasses
import json
import re
import shlex
import signal

import pytest

from harness import clients, closed, places
from harness.launcher import Launcher, steps_until
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(900)]


@dataclasses.dataclass
class Case:
    value: object
    # Further keys of A and B. In both, HERE is a folder of the test.
    base: dict = dataclasses.field(default_factory=dict)
    # What `apply` says if it refuses B.
    refusal: str = ""


SSH, TLS = {"runtime": "ssh"}, {"tls": {"certificates": "auto"}}
SHOP = TLS | {"applications": {"shop": {"path": "/shop"}, "bank": {"path": "/bank"}}}
BACKUP, REPAIR = {"backup": {"folder": "HERE/backup"}}, {"repair": {"after": "1h"}}
GROUPS = {"servers": [{"id": number, "group": 1} for number in (1, 2, 3)]}
# A key below `servers` is that of the third one, and one below `applications` that of shop.
CASES = {
    "version": Case(2, refusal="version"), "ensemble": Case("other", refusal="other"), "runtime": Case("docker", refusal="cannot be changed"),
    "docker.image": Case("missing:1", {"runtime": "docker"}, "missing:1"),
    "ssh.directory": Case("/opt/other", SSH, "cannot be moved"), "ssh.user": Case("mistyped", SSH, "denied"), "ssh.sudo": Case(True, SSH, "sudo"),
    "ssh.binary": Case("HERE/aviary", SSH), "ssh.port": Case(23, SSH, "refused"), "ssh.identity": Case("HERE/missing", SSH, "denied"),
    "ssh.options": Case(["Mistyped=1"], SSH, "mistyped"), "serviceUser": Case(False, SSH),
    "supervise": Case(True), "repair": Case(True), "repair.after": Case("15s", REPAIR), "repair.budget": Case(1, REPAIR),
    "repair.spares": Case(["SPARE"], SSH | REPAIR),
    "backup": Case("HERE/backup"), "backup.folder": Case("HERE/other", BACKUP), "backup.command": Case("false", BACKUP, "the command ended"),
    "backup.keep": Case("1h", BACKUP), "backup.trial": Case("1m", BACKUP),
    "backup.rotate": Case("1m", {"backup": {"command": "cat >/dev/null"}}),
    "applications": Case({"bank": {"path": "/shop"}}, TLS), "applications.path": Case(["/shop/inner", "/more"], SHOP),
    "applications.reads": Case("bank", SHOP), "applications.certificate": Case("CN=mistyped", SHOP),
    "applications.login": Case("ann", SHOP | {"config": {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}}),
    "applications.quota.znodes": Case(1, SHOP), "applications.quota.bytes": Case(1, SHOP),
    "listen": Case("127.0.0.2"), "ports": Case(31000), "config": Case({"tickTime": 1500, "maxClientCnxns": 30}),
    "tls": Case("auto"), "tls=off": Case("off", TLS),
    "tls.certificates": Case("manual", TLS, "keyStore"), "tls.plainClients": Case(False, {"tls": {"plainClients": True}}),
    "tls.lifetime": Case("1h", TLS), "tls.names": Case(["zk.example.com"], TLS),
    "servers": Case(1, {"servers": 3}), "servers.id": Case(7), "servers.host": Case("SPARE", SSH),
    "servers.clientHost": Case("localhost", refusal="external"), "servers.role": Case("observer"),
    **{f"servers.ports.{name}": Case(31100) for name in ("client", "quorum", "election", "admin", "metrics")},
    "servers.ports.secureClient": Case(31100, TLS),
    "servers.dataDir": Case("HERE/data", refusal="cannot be moved"), "servers.dataLogDir": Case("HERE/log", refusal="cannot be moved"),
    "servers.config": Case({"snapCount": 500}), "servers.listen": Case("0.0.0.0"), "servers.priority": Case(9),
    "servers.zone": Case("1", {"servers": [{"id": number, "zone": str(number)} for number in (1, 2, 3)]}),
    "servers.group": Case(2, GROUPS), "servers.weight": Case(0, GROUPS),
}
SCHEMA = json.loads((places.ROOT / "conf/ensemble.schema.json").read_text())


def keys(form, prefix=""):
    """Yields each key of a schema that has no keys below it."""
    if not isinstance(form, dict):
        return
    for inner in (*form.get("oneOf", ()), form.get("items"), form.get("additionalProperties"), "$ref" in form and SCHEMA["$defs"]["server"]):
        yield from keys(inner, prefix)
    for name, inner in form.get("properties", {}).items():
        yield from list(keys(inner, f"{prefix}{name}.")) or [prefix + name]


def test_each_key_has_a_case():
    assert set(keys(SCHEMA)) | {"repair", "backup", "applications", "tls", "tls=off", "servers"} == set(CASES)


def edited(spec, key, value):
    place = spec = copy.deepcopy(spec)
    *above, last = key.partition("=")[0].split(".")
    for name in above:
        place = place.setdefault(name, {})
        place = place[2] if name == "servers" else place["shop"] if name == "applications" else place
    place[last] = value
    return spec


def follow_notes(spec, said):
    """Makes the edits that `apply` has named for the way back."""
    if "'tls: off' turns it off" in said:
        spec["tls"] = "off"
    for number, port in re.findall(r"server (\d) has client port (\d+)", said):
        spec["servers"][int(number) - 1].setdefault("ports", {"client": int(port)})
    for address in re.findall(r"has listen ([\d.]+\d)", said):
        spec.setdefault("listen", address)


def work(address, options, is_open):
    client = clients.kazoo(address, **options)
    try:
        client.ensure_path("/shop/inner")
        for path in ["/shop/n", "/shop/inner/n"] + ["/top"] * is_open:
            client.delete(client.create(path, b"data", sequence=True))
        return client.set("/shop", b"data").czxid
    finally:
        clients.let_go(client)


@pytest.mark.parametrize("key", [pytest.param(key, marks=[pytest.mark.machine] * key.startswith("docker")) for key in CASES])
def test_the_clients_of_a_work_again(key, tmp_path, request):
    def write(spec):
        file.write_text(json.dumps(spec).replace("HERE", str(tmp_path)).replace("SPARE", spare))
        return file

    case, file, spare = CASES[key], tmp_path / "orders.yaml", ""
    (tmp_path / "aviary").symlink_to(places.aviary_binary())
    first = {"servers": [{"id": number} for number in (1, 2, 3)]} | copy.deepcopy(case.base)
    if first.get("runtime") == "ssh":
        request.getfixturevalue("launcher")
        hosts = request.getfixturevalue("machines")
        first |= {"ssh": hosts.login, "servers": [{"id": number, "host": hosts.address(number)} for number in (1, 2, 3)]}
        spare = hosts.address(4)
    elif first.get("runtime") == "docker":
        first |= {"docker": {"image": request.getfixturevalue("module_engine").image}, "ports": places.free_port()}
    second = edited(first, key, case.value)
    # It takes the address of the engine from the environment.
    aviary = Launcher(tmp_path)
    request.addfinalizer(lambda: aviary("down", "--purge"))
    aviary.do("up", write(first), "--detach")
    options = closed.application(aviary.do, tmp_path / "shop") if first.get("tls") == TLS["tls"] else {}
    addresses, is_open = aviary.addresses().split(","), "applications" not in first
    born = work(addresses[0], options, is_open)
    for is_interrupted in (False, True):
        command = aviary.begin("apply", write(second), "--accept-outage")
        if is_interrupted and len(steps_until(command, 3)) == 3:
            command.send_signal(signal.SIGKILL)
        said = command.communicate(timeout=300)[1]
        print(said)
        assert is_interrupted or bool(command.returncode) == bool(case.refusal) and case.refusal in said
        follow_notes(first, said + aviary("plan", write(first))[2])
        code, out, said = aviary("apply", write(first), "--accept-outage", seconds=300)
        assert code == 0, out + said
        if key == "applications":
            assert not closed.reads(addresses[0], options, "/shop"), "only the named command may open the data"
            aviary.do(*shlex.split(re.search("aviary (apply SPEC --undo-acls)", said)[1].replace("SPEC", shlex.quote(str(file)))))
        for address in addresses:
            assert eventually(lambda address=address: work(address, options, is_open), 30, f"the client at {address}") == born
        aviary.do("plan", file)
