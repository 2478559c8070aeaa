"""The whole program, built for arm64 and run by qemu. Emulation on x86-64 cannot show faults of memory ordering."""
import os
import platform
import subprocess
import sys

import pytest

from harness import places, releases, trees
from harness.certificates import Authority
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.builds, pytest.mark.machine, pytest.mark.budget(3600),
              pytest.mark.skipif(os.geteuid() != 0 or platform.machine() != "x86_64", reason="the cross-compiler needs root on x86-64")]
SCRIPT = places.ROOT / "Tests/Platforms/arm64.sh"
PROGRAM = places.TOOLS / "arm64/aviary"
RECORDINGS = sorted((places.INTEROP / "conformance/golden").glob("*.jsonl.gz"))
ELF_AARCH64 = 183


def output(*words, **more):
    done = subprocess.run(words, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **more)
    assert done.returncode == 0, done.stdout[-8000:]
    return done.stdout


@pytest.fixture(scope="module")
def arm64():
    """The words that start the program."""
    output(SCRIPT, "build", env=releases.build_environment())
    assert PROGRAM.read_bytes()[18] == ELF_AARCH64
    return [str(SCRIPT), "run", str(PROGRAM)]


def test_the_launcher_starts_three_servers(arm64, tmp_path):
    (tmp_path / "job.py").write_text("""import os
from kazoo.client import KazooClient
for address in os.environ["ZOOKEEPER_CONNECT"].split(","):
    client = KazooClient(address, timeout=30)
    client.start(60)
    print(client.create("/visit-", sequence=True), client.command(b"srvr"))
    client.stop()
""")
    (tmp_path / "slow.yaml").write_text("servers: 3\nconfig: {aviary.leaderTimeoutMs: 5000}\n")
    said = output(*arm64, "test", "slow.yaml", "--", sys.executable, "job.py", cwd=tmp_path)
    assert said.count("Mode: follower") == 2 and said.count("Mode: leader") == 1 and said.count("/visit-") == 3, said


@pytest.mark.parametrize("recording", RECORDINGS, ids=lambda path: path.name)
def test_it_answers_as_apache_did(arm64, make_server, recording):
    server = make_server()
    server.program = arm64
    server.start().wait_serving(120, session=False)
    said = output(sys.executable, places.INTEROP / "conformance/zkdiff.py", "--replay", recording, "--b", server.address)
    assert said.strip().endswith(", 0 failed") and server.alive, said


@pytest.mark.parametrize("leader", [2, 3])
def test_it_shares_a_tls_ensemble_with_x86_64(arm64, make_ensemble, tmp_path, leader):
    authority = Authority(tmp_path)
    ensemble = make_ensemble(3, config={
        "tickTime": 3000, "sslQuorum": "true", "ssl.quorum.trustStore.location": authority.certificate,
        "ssl.quorum.keyStore.location": authority.pem_store(*authority.issue("server", "/CN=localhost"))})
    ensemble[3].program = arm64
    ensemble.start_led_by(leader)
    values = {f"/{server.identity}": os.urandom(200_000) for server in ensemble}
    for server, (path, value) in zip(ensemble, values.items()):
        trees.create(server.session(), path, value)
    first, *others = map(trees.dump, ensemble)
    assert others == [first] * 2 and {path: first[path][0] for path in values} == values


@pytest.mark.parametrize("compression", [None, "gz", "snappy"])
def test_each_opens_the_files_of_the_other(arm64, make_server, compression):
    server, tree = make_server(snapCount=20, **{"snapshot.compression.method": compression}), None
    for turn, program in enumerate([None, arm64, None]):
        server.program = program
        server.start().wait_serving(120)
        assert tree is None or not trees.difference(tree, trees.dump(server))
        session, before = server.session(), set(server.data.glob("version-2/snapshot.*"))
        for number in range(60):
            assert trees.create(session, f"/{turn}-{number}", os.urandom(number * 171)) == f"/{turn}-{number}"
        eventually(lambda before=before: set(server.data.glob("version-2/snapshot.*")) - before, 60, "a new snapshot")
        tree = trees.dump(server)
        server.stop()
    # A server would pass over a snapshot with a wrong checksum, and say so.
    assert not [line for line in server.log.splitlines() if " ERROR " in line or " WARN " in line and "snapshot" in line]
