"""Tests of what 'make package' makes: on a clean Debian or Ubuntu, outside the checkout, it does the main job of the README."""
import importlib
import json
import os
import re
import resource
import shutil
import subprocess

import pytest

from harness import booted, cleanroom, places, releases
from harness.releases import ONLY_GLIBC, THREE_SERVERS

pytestmark = pytest.mark.ours
PACKAGER = places.ROOT / "docker/package/package.py"
INSTALL_OURS = "dpkg -i /artefacts/aviary_*.deb"
# The machine has Java, but not as a package.
INSTALL_APACHE = "dpkg --force-depends -i /artefacts/zookeeper_*.deb /artefacts/zookeeperd_*.deb"
CONFIGURE = r"""
sed -i 's,^dataDir=.*,dataDir=/var/lib/zookeeper,; s/^clientPort=.*/clientPort=2199/' /etc/zookeeper/conf/zoo.cfg
echo 7 >/etc/zookeeper/conf/myid
"""
REMOVE_APACHE = """
dpkg --force-depends -r zookeeperd zookeeper
"""
# A standalone server of Apache ZooKeeper never closes the connection of a word that comes just after its start (ZOOKEEPER-5051).
MODE = "timeout 5 bash -c 'exec 3<>/dev/tcp/127.0.0.1/%d; printf srvr >&3; cat <&3' | grep Mode"
BACK_TO_APACHE = "dpkg -r aviary; dpkg --force-depends -i /artefacts/zookeeperd_*.deb"


@pytest.fixture(scope="module")
def artefacts(release):
    """The folder with the tarball and the Debian package."""
    if os.geteuid() != 0:
        pytest.skip("only root can enter a clean Debian")
    releases.prepare()
    return release


@pytest.fixture
def boot(artefacts):
    """boot(folders, java=False): a Debian machine that systemd has booted."""
    try:
        booted.hierarchy()
    except booted.NoSystemd as error:
        pytest.skip(str(error))
    return booted.Machine


@pytest.fixture(params=[cleanroom.BASE, *filter(os.path.exists, [cleanroom.UBUNTU])], ids=lambda base: base.name)
def base(artefacts, request):
    """The folder of a clean system. Ubuntu is one of them if you have downloaded it, as PACKAGES.md says."""
    return request.param


@pytest.fixture
def machine(boot, artefacts, base):
    """A machine that systemd has booted. What 'make package' made is in its /artefacts."""
    with boot({"/artefacts": artefacts}, base=base) as machine:
        yield machine


@pytest.fixture(scope="module")
def debian(artefacts, tmp_path_factory):
    """A folder with our Debian package and with those of Apache ZooKeeper."""
    folder = tmp_path_factory.mktemp("debian")
    for each in [*artefacts.glob("*.deb"), *releases.APACHE.glob("*.deb")]:
        shutil.copy(each, folder)
    return folder


def test_a_program_that_needs_other_libraries_is_not_packaged(tmp_path):
    done = subprocess.run([PACKAGER, "/bin/bash", tmp_path / "package"], text=True, capture_output=True)
    assert done.returncode == 1 and "/bin/bash needs libtinfo.so.6" in done.stderr


@pytest.mark.parametrize(("name", "words"), [("aviary", "Copy it to another folder"), ("mistyped", "there is no file")])
def test_a_wrong_program_does_not_cost_the_last_packages(tmp_path, name, words):
    (tmp_path / "aviary").touch()
    ran = subprocess.run([PACKAGER, tmp_path / name, tmp_path], capture_output=True, text=True)
    assert ran.returncode == 1 and words in ran.stderr and (tmp_path / "aviary").exists()


def test_a_program_that_needs_a_newer_c_library_is_not_packaged(monkeypatch):
    monkeypatch.syspath_prepend(PACKAGER.parent)
    package = importlib.import_module("package")
    monkeypatch.setattr(package, "GLIBC", (2, 2))
    with pytest.raises(package.Unfit, match=r"/bin/true needs glibc 2\.\d+ for \w+.*, and may need at most 2\.2\."):
        package.check("/bin/true")


def test_a_system_with_a_newer_c_library_is_refused_before_the_build(tmp_path):
    (tmp_path / "getconf").write_text("#!/bin/sh\necho glibc 2.39\n")
    (tmp_path / "getconf").chmod(0o755)
    words = [PACKAGER.with_name("static.sh"), tmp_path / "static"]
    done = subprocess.run(words, text=True, capture_output=True, env={**os.environ, "PATH": f"{tmp_path}:{os.environ['PATH']}"})
    assert done.returncode == 1 and "works on Debian 12" in done.stderr and "This one has glibc 2.39." in done.stderr
    assert not (tmp_path / "static").exists()


def test_scripts_read_the_version_alone_and_people_see_the_commit_too():
    done = subprocess.run([places.aviary_binary(), "--version"], text=True, capture_output=True)
    assert re.fullmatch(r"\d+\.\d+\.\d+\n", done.stdout) and re.fullmatch(r"(tag v\S+\n)?commit (unknown|[0-9a-f]{40}(-changed)?)\n", done.stderr)


def test_a_build_gets_the_tag_of_its_commit(tmp_path):
    environment = {key: value for key, value in os.environ.items() if not key.startswith(("AVIARY_", "MAKE", "GIT_"))}

    def run(*words):
        return subprocess.run(words, cwd=tmp_path, env=environment, check=True, text=True, capture_output=True).stdout

    def tag():
        return re.search(r"AVIARY_TAG=(\S*) ", run("make", "--dry-run", "build"))[1]
    commit = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--allow-empty", "-m", "A change"]
    shutil.copy(places.ROOT / "Makefile", tmp_path)
    run("git", "init")
    run(*commit)
    run("git", "tag", "experiment")
    assert tag() == ""
    run("git", "tag", "v1.2.3")
    assert tag() == "v1.2.3"
    run(*commit)
    assert re.fullmatch(r"v1\.2\.3-1-g[0-9a-f]{7}", tag())


@pytest.mark.parametrize("options, missing", [("-z,relro,-z,lazy", "BIND_NOW"), ("-z,norelro,-z,now", "GNU_RELRO")])
def test_a_program_without_full_relro_is_not_packaged(tmp_path, options, missing):
    subprocess.run(["cc", f"-Wl,{options}", "-x", "c", "-o", tmp_path / "program", "-"], input=b"int main(void) {}", check=True)
    package = releases.packer("package")
    assert not releases.has_full_relro(tmp_path / "program")
    with pytest.raises(package.Unfit, match=f"lacks {missing}"):
        package.lay_out(tmp_path / "program", tmp_path / "files", "")


@pytest.mark.builds
@pytest.mark.machine
@pytest.mark.budget(2400)
def test_swift_build_needs_only_a_fresh_clone(tmp_path):
    releases.commit_all(tmp_path / "aviary.git")
    with releases.build_folder() as clone:
        for words in (["git", "clone", "-q", f"file://{tmp_path}/aviary.git", "."], ["swift", "build", "--product", "aviary"],
                      [".build/debug/aviary", "--version"]):
            done = subprocess.run(words, cwd=clone, env=releases.build_environment(), text=True, stdin=subprocess.DEVNULL, capture_output=True)
            assert done.returncode == 0, done.stdout[-5000:] + done.stderr[-5000:]


@pytest.mark.budget(300)
def test_the_tarball_starts_three_servers_on_a_clean_system(artefacts, base, tmp_path):
    shown = cleanroom.run("tar -xzf /artefacts/aviary-*.tar.gz -C /usr/local --strip-components=1" + THREE_SERVERS, artefacts, base)
    assert "3 serving" in shown and "hello" in shown.splitlines()
    subprocess.run(["tar", "-xzf", *artefacts.glob("*.tar.gz"), "-C", tmp_path], check=True)
    [parts] = tmp_path.glob("*/share/doc/aviary/sbom.spdx.json")
    names = {each["name"] for each in json.loads(parts.read_text())["packages"]}
    resolved = {each["identity"] for each in json.loads(parts.with_name("Package.resolved").read_text())["pins"]}
    assert resolved | {"swift", "libyaml-dev", "zlib1g-dev", "llhttp"} < names
    assert resolved | {"aviary", "swift", "swift-foundation-uuid"} < set(os.listdir(parts.with_name("licences")))


@pytest.mark.budget(300)
def test_the_tarball_needs_nothing_but_the_oldest_c_library(artefacts):
    if not shutil.which("micromamba"):
        pytest.skip("there is no micromamba, which downloads that library")
    shown = cleanroom.run(ONLY_GLIBC % "tar -xzf /artefacts/aviary-*.tar.gz -C usr --strip-components=1" + THREE_SERVERS, artefacts,
                          folders={"/glibc": cleanroom.oldest_library()})
    assert "release version 2.34" in shown and "3 serving" in shown and "hello" in shown.splitlines()


@pytest.mark.budget(300)
def test_the_debian_package_starts_three_servers_on_a_clean_system(artefacts, base):
    shown = cleanroom.run(INSTALL_OURS + THREE_SERVERS, artefacts, base)
    assert "3 serving" in shown and "hello" in shown.splitlines()


@pytest.mark.budget(300)
@pytest.mark.parametrize("before, after", [
    pytest.param(INSTALL_APACHE + CONFIGURE + INSTALL_OURS, REMOVE_APACHE, id="installed"),
    pytest.param(INSTALL_APACHE + CONFIGURE + REMOVE_APACHE + INSTALL_OURS, "", id="removed-before"),
    pytest.param(INSTALL_OURS + CONFIGURE + "dpkg --force-depends -i /artefacts/zookeeper_*.deb", REMOVE_APACHE, id="installed-later"),
])
def test_data_id_and_settings_survive_the_purge_of_apaches_packages(boot, debian, before, after):
    with boot({"/artefacts": debian}, java=True) as machine:
        machine(before)
        machine("systemctl restart zookeeper")
        machine.until("aviary cli -server localhost:2199 create /orders 42")
        machine(f"{after}\ndpkg -P zookeeperd zookeeper")
        machine.reboot()
        assert "42" in machine.until("aviary cli -server localhost:2199 get /orders").split()
        assert "localhost:2199" in machine("aviary status")
        assert machine("cat /var/lib/zookeeper/myid; stat -c %U:%G:%a /var/lib/zookeeper").split() == ["7", "zookeeper:zookeeper:750"]


@pytest.mark.budget(300)
def test_a_running_service_of_debian_becomes_ours_and_goes_back(boot, debian):
    """Each server is an ensemble of one, and so needs its id."""
    with boot({"/artefacts": debian}, java=True) as machine:
        machine(INSTALL_APACHE + CONFIGURE + """
            echo server.7=127.0.0.1:2888:3888 >>/etc/zookeeper/conf/zoo.cfg
            echo standaloneEnabled=false >>/etc/zookeeper/conf/zoo.cfg
            systemctl restart zookeeper""")
        machine.until(MODE % 2199)
        assert "java" in machine("cat /proc/[0-9]*/comm", check=False)
        machine(INSTALL_OURS)
        machine.until("aviary cli -server localhost:2199 create /orders 42")
        assert "java" not in machine("cat /proc/[0-9]*/comm", check=False)
        machine(BACK_TO_APACHE)
        assert machine.until(MODE % 2199) == "Mode: leader\n"
        machine(INSTALL_OURS)
        assert "42" in machine.until("aviary cli -server localhost:2199 get /orders").split()


@pytest.mark.budget(300)
def test_the_package_keeps_no_data_in_tmp(boot, debian):
    """Debian's package has the data there, and Debian empties the folder at each start."""
    with boot({"/artefacts": debian}, java=True) as machine:
        machine(INSTALL_APACHE)
        machine.until(MODE % 2181)
        machine("dpkg-deb -x /artefacts/aviary_*.deb /opt/ours")
        machine.until("/opt/ours/usr/bin/aviary cli create /orders 42")
        assert "dataDir is now /var/lib/zookeeper," in machine(INSTALL_OURS)
        machine.reboot()
        assert "42" in machine.until("aviary cli get /orders").split()
        machine(BACK_TO_APACHE)
        machine.until(MODE % 2181)


@pytest.mark.budget(300)
def test_an_upgrade_moves_a_running_member_out_of_tmp_beside_older_data(boot, debian):
    with boot({"/artefacts": debian}) as machine:
        machine(INSTALL_OURS)
        machine.until("aviary cli create /older")
        machine("""
            install -d -o zookeeper /tmp/zookeeper
            echo 7 >/tmp/zookeeper/myid
            sed -i 's,^dataDir=.*,dataDir=/tmp/zookeeper\\ndataLogDir = /tmp/log,' /etc/zookeeper/conf/zoo.cfg
            printf 'server.7=127.0.0.1:2888:3888\\nstandaloneEnabled=false\\n' >>/etc/zookeeper/conf/zoo.cfg
            systemctl restart zookeeper
            systemd-run --unit kafka --property Requires=zookeeper.service sleep infinity""")
        machine.until("aviary cli create /orders 42")
        machine(f"{INSTALL_OURS}; systemctl is-active kafka; ! grep /tmp /etc/zookeeper/conf/zoo.cfg")
        machine.reboot()
        assert "42" in machine.until("aviary cli get /orders").split()
        machine("grep -rq /older /var/lib/zookeeper/version-2")


@pytest.mark.budget(300)
def test_systemd_runs_the_server_of_the_package(machine):
    def process():
        return int(machine("systemctl show --value --property MainPID zookeeper"))

    machine(INSTALL_OURS)
    first = process()
    machine.until("aviary cli create /orders 42")
    assert machine(f"stat -c %U /proc/{first}").strip() == "zookeeper"
    # A machine that is a container itself may allow less.
    allowed = min(65536, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    assert re.search(rf"Max open files +{allowed} ", machine(f"cat /proc/{first}/limits"))
    assert "binding to port" in machine("journalctl --unit zookeeper")
    # It also names faults in units of the distribution.
    assert "zookeeper" not in machine("systemd-analyze verify --man=no zookeeper.service 2>&1")

    machine("echo maxClientCnxns=77 >>/etc/zookeeper/conf/zoo.cfg; systemctl reload zookeeper")
    machine.until("journalctl --unit zookeeper | grep 'maxClientCnxns.*77'")
    assert process() == first

    machine(f"kill -9 {first}")
    machine.until("aviary cli get /orders")
    assert process() not in (0, first)

    machine("systemctl stop zookeeper")
    assert machine("systemctl show --value --property Result --property ExecMainStatus zookeeper").split() == ["success", "0"]
    machine.reboot()
    machine.until("aviary cli get /orders")
    machine.reboot(cleanly=False)
    machine.until("aviary cli get /orders")

    before = process()
    machine(INSTALL_OURS)
    machine.until("aviary cli get /orders")
    assert process() not in (0, before)
    machine("systemctl disable --now zookeeper")
    machine(INSTALL_OURS)
    assert process() == 0, "an upgrade has started a service that the operator had disabled"

    machine("echo tickTime=much >>/etc/zookeeper/conf/zoo.cfg; systemctl enable --now zookeeper")
    machine.until("systemctl is-failed zookeeper")
    assert "tickTime=much: a number" in machine("systemctl status zookeeper", check=False)
    machine("sed -i /tickTime=much/d /etc/zookeeper/conf/zoo.cfg; systemctl start zookeeper; dpkg --remove aviary")
    assert machine("systemctl is-active zookeeper", check=False).strip() in ("inactive", "unknown")
    machine("dpkg --purge aviary")
    machine(INSTALL_OURS)
    assert "42" in machine.until("aviary cli get /orders").split()
