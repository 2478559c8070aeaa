"""Tests of the ways to the image without a compiler: the OCI archive of 'make release', and the Dockerfile with a finished binary."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile

import pytest

from harness import cleanroom, engine as engines, places
from harness.releases import EPOCH, packer
from harness.waiting import eventually

pytestmark = pytest.mark.ours
# Any small program stands in for Aviary.
PACK = f"import pack_image, pathlib, sys; pack_image.pack('/bin/true', 'aviary:1.2.3', {EPOCH}, pathlib.Path(sys.argv[1]))"
NOTICE = "/usr/share/doc/aviary/licences/swift-foundation-uuid"
JOB = "aviary up --detach; aviary status; aviary cli create /greeting hello; aviary cli get /greeting; aviary down"


def output(*words, **more):
    return subprocess.check_output(words, text=True, **more)


def test_any_user_makes_the_same_archive_and_skopeo_reads_it():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        folder.chmod(0o777)
        sources = shutil.copytree(places.ROOT / "docker", folder / "docker") / "package"
        archive, other = folder / "first.tar", folder / "second.tar"
        output("/usr/bin/python3", "-B", "-c", PACK, archive, cwd=sources)
        user = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
        output("/usr/bin/python3", "-B", "-c", PACK, other, cwd=sources, env={"PATH": "/usr/bin:/bin"}, umask=0o077, **user)
        assert output("sha256sum", archive).split()[0] == output("sha256sum", other).split()[0]
        assert json.loads(output("skopeo", "inspect", "--config", f"docker-archive:{archive}"))["config"]["User"] == "1000:1000"
        # A copy checks every digest.
        output("skopeo", "--insecure-policy", "copy", f"oci-archive:{archive}:1.2.3", f"dir:{folder}/copy")
        with tarfile.open(max((folder / "copy").iterdir(), key=lambda each: each.stat().st_size)) as layer:
            owners = {each.name: (each.uid, each.gid, each.mode) for each in layer}
            assert layer.extractfile("./etc/ssl/certs/ca-certificates.crt").read().count(b"-----BEGIN CERTIFICATE-----\n") > 50
    assert owners["./data"] == (1000, 0, 0o775) and owners["./usr/local/bin/aviary"] == (0, 0, 0o755)


def test_the_image_names_its_system_its_licences_and_its_sources(tmp_path):
    subprocess.run(["tar", "-x", "-C", tmp_path], input=packer("pack_image").layer("/bin/true", EPOCH), check=True)
    for name in ("etc/os-release", "etc/debian_version"):
        assert not (tmp_path / name).is_symlink() and (tmp_path / name).read_text() == pathlib.Path("/", name).read_text()
    sources, texts = (tmp_path / "usr/share/doc/SOURCES").read_text().splitlines(), set()
    for status in (tmp_path / "var/lib/dpkg/status.d").iterdir():
        assert output("dpkg-query", "-W", "-f", "${source:Package}=${source:Version}", status.name) in sources
        texts |= set(re.findall(r"common-licenses/([\w.-]*\w)", (tmp_path / "usr/share/doc" / status.name / "copyright").read_text()))
    assert {"GPL-2", "GPL-3", "LGPL-2.1"} <= texts <= set(os.listdir(tmp_path / "usr/share/common-licenses"))


@pytest.mark.parametrize("line", ["LABEL a=b", "ENV second=line", "COPY more /more"])
def test_a_line_of_the_dockerfile_is_never_left_out_silently(line):
    with pytest.raises(packer("package").Unfit, match=line):
        packer("pack_image").settings((places.ROOT / "docker/Dockerfile").read_text() + line)


@pytest.fixture
def engine(module_engine):
    yield module_engine
    module_engine.tidy()


@pytest.fixture
def loaded(engine, release):
    """The name of the released image after 'docker load'. An image that had the name before gets it back."""
    [archive] = release.glob("*.oci.tar")
    name = f"aviary:{archive.name.split('-')[1]}"
    before = {each: engine("images", "-q", each) for each in (name, "aviary:latest")}
    shown = engine("load", "-i", str(archive))
    assert all(f"Loaded image: {each}" in shown for each in before)
    yield name
    engine.tidy()
    for each, image in before.items():
        engine(*(("tag", image, each) if image else ("rmi", each)))


@pytest.mark.machine
@pytest.mark.budget(600)
def test_docker_runs_the_archive_with_the_settings_of_the_dockerfile(engine, loaded):
    def settings(image):
        return {key: value for key, value in json.loads(engine("image", "inspect", image))[0]["Config"].items() if key != "ArgsEscaped"}

    assert settings(loaded) == settings(engine.image)
    server = engine.run(loaded).wait_ready()
    assert "zookeeper" in server.exec("zkCli.sh", "ls", "/")
    assert "Redistribution" in server.exec("cat", NOTICE)
    shown = engine("run", "--rm", loaded, "sh", "-ec", JOB)
    assert "3 serving" in shown and "hello" in shown.splitlines()


@pytest.mark.machine
@pytest.mark.budget(600)
def test_containerd_imports_the_archive_and_runs_it(release, module_engine):
    """The engine's package brings containerd. The test starts one of its own."""
    if os.geteuid() != 0:
        pytest.skip("only root can start containerd")
    [archive] = release.glob("*.oci.tar")
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "config.toml").write_text('version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n')
        words = ["containerd", "--config", "config.toml", "--root", f"{folder}/root", "--state", f"{folder}/state", "--address", f"{folder}/socket"]
        with subprocess.Popen(words, cwd=folder) as daemon:
            try:
                ctr = ("ctr", "--address", f"{folder}/socket", "--connect-timeout", "60s")
                eventually(lambda: os.path.exists(f"{folder}/socket"), 60, "the socket of containerd")
                output(*ctr, "images", "import", "--snapshotter", "native", archive)
                name = f"docker.io/library/aviary:{archive.name.split('-')[1]}"
                shown = output(*ctr, "run", "--rm", "--snapshotter", "native", "--net-host", name, engines.MARK, "sh", "-ec", JOB)
            finally:
                daemon.terminate()
    assert "3 serving" in shown and "hello" in shown.splitlines()


@pytest.mark.machine
@pytest.mark.budget(600)
def test_the_dockerfile_takes_a_finished_binary(engine, release, tmp_path):
    """The Debian of the other tests stands in for the base image, so the test needs no registry."""
    if os.geteuid() != 0:
        pytest.skip("only root can make a clean Debian")
    cleanroom.prepare()
    base, image = f"{engines.MARK}-debian", f"{engines.MARK}-finished"
    context = shutil.copytree(places.ROOT / "docker", tmp_path / "context/docker").parent
    output("tar", "-xzf", next(release.glob("*.tar.gz")), "-C", context, "--strip-components=2", "--wildcards", "*/bin/aviary")
    output("tar", "-xzf", next(release.glob("*.tar.gz")), "-C", context, "--strip-components=4", "--wildcards", "*/licences")
    shutil.copy(places.ROOT / "LICENSE", context)
    output("tar", "-cf", tmp_path / "debian.tar", "-C", cleanroom.BASE, "--exclude=./var/cache/apt/archives/*.deb", ".")
    try:
        engine("import", str(tmp_path / "debian.tar"), base, seconds=300)
        output(engine.client, "build", "--network", "host", "-f", "docker/Dockerfile", "--build-arg", "BUILT=binary",
               "--build-arg", f"DEBIAN={base}", "-t", image, ".", cwd=context, env={**os.environ, "DOCKER_BUILDKIT": "1"})
        server = engine.run(image).wait_ready()
        assert "zookeeper" in server.exec("zkCli.sh", "ls", "/")
        assert "Redistribution" in server.exec("cat", NOTICE)
    finally:
        engine.tidy()
        engine("rmi", image, base, check=False)


@pytest.mark.machine
@pytest.mark.budget(300)
@pytest.mark.parametrize("wait", ["port", "health check", "binding to port 0.0.0.0/0.0.0.0:2181", r"PrepRequestProcessor \(sid:0\) started",
                                  "Started AdminServer on address"], ids=["port", "health", "binding", "processor", "admin"])
def test_the_usual_waits_of_testcontainers_succeed(engine, kazoo, monkeypatch, wait):
    # Its cleaner is an image from a registry.
    monkeypatch.setenv("TESTCONTAINERS_RYUK_DISABLED", "true")
    from testcontainers.core import wait_strategies as waits
    from testcontainers.core.container import DockerContainer
    others = {"port": waits.PortWaitStrategy(2181), "health check": waits.HealthcheckWaitStrategy()}
    strategy = (others.get(wait) or waits.LogMessageWaitStrategy(wait)).with_startup_timeout(60)
    with DockerContainer(engine.image).with_exposed_ports(2181).waiting_for(strategy) as server:
        client = kazoo(f"{server.get_container_host_ip()}:{server.get_exposed_port(2181)}")
        assert client.create("/greeting", b"hello") == "/greeting"
        client.stop()
