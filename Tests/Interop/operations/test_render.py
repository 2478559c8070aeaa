"""Tests of `aviary render`: its Kubernetes manifests and its systemd units are valid, and servers run from the units.

test_image.py starts the rendered compose files, and test_kubernetes.py the manifests.
"""
import os
import re
import shlex
import shutil
import socket
import subprocess

import pytest

from harness import manifests, places, secret
from harness.manifests import render
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]
SPEC = """version: 1
ensemble: orders
config: {tickTime: 500, 4lw.commands.whitelist: "*", maxClientCnxns: 77}
servers:
"""


def word(port, text):
    with socket.create_connection(("127.0.0.1", port), timeout=5) as connection:
        connection.sendall(text.encode())
        return b"".join(iter(lambda: connection.recv(65536), b"")).decode()


@pytest.mark.parametrize("version", ["1.30", "1.36"])
@pytest.mark.parametrize("spec", [[], [places.ROOT / "conf/observers.yaml", "--first", "3"], [places.ROOT / "conf/secured.yaml"],
                                  [places.ROOT / "conf/hierarchical.yaml", "--image", "example.com/aviary:1"]])
def test_manifests_are_valid(spec, version):
    validate = pytest.importorskip("kubernetes_validate")
    import yaml
    documents = list(yaml.safe_load_all(render("kubernetes", *spec)))
    # If clients use only TLS, a network policy closes the plain port.
    policies = [document for document in documents if document["kind"] == "NetworkPolicy"]
    assert len(policies) == ("conf/secured.yaml" in " ".join(map(str, spec)))
    for document in policies:
        validate.validate(document, version, strict=True)
        documents.remove(document)
    kinds = [document["kind"] for document in documents]
    assert kinds == ["Service", "Service", "PodDisruptionBudget", "Secret", "Secret", "ConfigMap", "ServiceAccount", "Role", "RoleBinding",
                     "StatefulSet", "Deployment"]
    for document in documents:
        validate.validate(document, version, strict=True)
    [container] = documents[9]["spec"]["template"]["spec"]["containers"]
    names = [variable["name"] for variable in container["env"]]
    assert len(names) == len(set(names)), names
    wants_tls = "secured.yaml" in str(spec)
    assert ({"name": "client-tls", "containerPort": 2281} in container["ports"]) == wants_tls
    assert ({"name": "ZOO_CFG_secureClientPort", "value": "2281"} in container["env"]) == wants_tls
    mounted = {each["mountPath"] for each in container["volumeMounts"]}
    assert mounted == {"/data", "/run/aviary/admin"} | ({"/run/aviary/files"} if wants_tls else set())
    # The validator must find a mistake, or its success proves nothing.
    documents[9]["spec"]["template"]["spec"]["containers"][0]["image"] = 7
    with pytest.raises(validate.ValidationError):
        validate.validate(documents[9], version, strict=True)


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="there is no systemd-analyze")
@pytest.mark.parametrize("spec", [[], [places.ROOT / "conf/multi-host.yaml"]])
def test_units_are_valid(tmp_path, spec):
    files = manifests.units(*spec, "--binary", places.aviary_binary(), "--out", tmp_path / "units")
    ran = subprocess.run(["systemd-analyze", "verify", *files], capture_output=True, text=True, timeout=30)
    assert ran.returncode == 0 and not ran.stderr, ran.stderr
    # The verifier must find a mistake, or its success proves nothing.
    broken = tmp_path / "broken.service"
    broken.write_text(open(files[0]).read().replace("Restart=always", "Restart=perhaps"))
    assert "perhaps" in subprocess.run(["systemd-analyze", "verify", str(broken)], capture_output=True, text=True).stderr


def test_servers_run_from_their_units(tmp_path, started, kazoo):
    """The test runs the command of each unit in its environment, as systemd does. Only the folder /var/lib/aviary is replaced."""
    ports = [places.free_port() for _ in range(9)]
    spec = tmp_path / "orders.yaml"
    spec.write_text(SPEC + "".join(
        f"  - {{id: {number}, ports: {{client: {ports[3 * number - 3]}, quorum: {ports[3 * number - 2]}, "
        f"election: {ports[3 * number - 1]}}}}}\n" for number in (1, 2, 3)))
    running = []
    try:
        for number in range(3):
            # Each server gets a new rendering, which must keep the secret.
            unit = manifests.units(spec, "--binary", places.aviary_binary(), "--out", tmp_path / "units")[number]
            assert not unit.with_suffix(".env").stat().st_mode & 0o077
            environment = os.environ | manifests.variables(unit, tmp_path / "state")
            [command] = re.findall("^ExecStart=(.*)$", unit.read_text(), re.M)
            running.append(subprocess.Popen(shlex.split(command), env=environment, stdout=subprocess.DEVNULL))
        clients = [ports[0], ports[3], ports[6]]
        client = kazoo(",".join(f"127.0.0.1:{port}" for port in clients))
        client.create("/unit", b"file")
        eventually(lambda: all("Mode: " in word(port, "srvr") for port in clients), 40, "the service of all three servers")
        assert "maxClientCnxns=77" in word(clients[0], "conf")
        eventually(lambda: not any(map(secret.answers_strangers, ports[2::3])), 40, "the closed election ports")
    finally:
        for process in running:
            process.terminate()
        codes = [process.wait(40) for process in running]
    assert codes == [0, 0, 0]


def test_render_refuses_server_ids_with_gaps(tmp_path):
    spec = tmp_path / "gap.yaml"
    spec.write_text("servers: [{id: 1}, {id: 3}, {id: 4}]\n")
    ran = subprocess.run([places.aviary_binary(), "render", "kubernetes", str(spec)], capture_output=True, text=True, timeout=20)
    assert ran.returncode == 65 and "numbered without gaps" in ran.stderr
