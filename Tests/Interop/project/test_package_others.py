"""Tests of the Debian package on machines with a ZooKeeper that no package of Debian has installed: it stays as it is."""
import os
import pathlib
import shutil
import sys

import pytest

from harness import booted, cleanroom, places, releases

PACKAGE = places.ROOT / "docker/package"
pytestmark = [
    pytest.mark.ours,
    pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("dpkg-divert"), reason="only root of a Debian can try its packages"),
]
# Takes away what this machine itself has of ZooKeeper, and runs the scripts as dpkg does.
INSTALL = """
exec 2>&1
rm -rf /etc/zookeeper /var/lib/zookeeper /var/lib/aviary /etc/init.d/zookeeper
userdel zookeeper || true
mkdir -p /etc/systemd/system /etc/cron.d /var/lib/zookeeper
%s
/artefacts/preinst install
[ ! -e /var/lib/aviary/other-zookeeper ] || /artefacts/postinst configure
ls -l /var/lib/zookeeper
"""
# A process like that of a server of the launcher.
LAUNCHED = "mkdir -p /srv/b; cp /bin/bash /srv/b/aviary-1; echo 'sleep 60; :' >/srv/b/server; (cd /srv/b; exec ./aviary-1 server zoo.cfg) & sleep 0.2"
# The package `zookeeper` without `zookeeperd`.
SHELL_OF_DEBIAN = "mkdir -p /etc/zookeeper/conf_example; touch /etc/zookeeper/conf_example/zoo.cfg"
OWN_USER = "useradd --system --comment ZooKeeper --home-dir /var/lib/zookeeper --shell /bin/false zookeeper"


@pytest.mark.parametrize("before, found", [
    ("printf 'ExecStart=/srv/start' >/etc/systemd/system/zookeeper.service", "/etc/systemd/system/zookeeper.service"),
    ("printf 'ExecStart=/opt/zk/bin/zkServer.sh start' >/etc/systemd/system/orders.service", "/etc/systemd/system/orders.service"),
    ("echo '@reboot root /opt/zk/bin/zkServer.sh start' >/etc/cron.d/zk", "/etc/cron.d/zk"),
    ("""printf 'ExecStart="/var/lib/aviary/bin/aviary-13-1-2" server "/srv/1/zoo.cfg"' >/etc/systemd/system/aviary-orders-1.service""",
     "/etc/systemd/system/aviary-orders-1.service"),
    (LAUNCHED, "process "),
    (f"{SHELL_OF_DEBIAN}; {LAUNCHED}", "process "),
    ("bash -c 'exec -a org.apache.zookeeper.server.quorum.QuorumPeerMain sleep 60' & sleep 0.2", "process "),
    ("echo 1 >/var/lib/zookeeper/myid", "/var/lib/zookeeper"),
    (f"{OWN_USER}; chown daemon /var/lib/zookeeper", "/var/lib/zookeeper"),
    ("mkdir -p /etc/zookeeper/conf /srv/zk/version-2; echo dataDir=/srv/zk >/etc/zookeeper/conf/zoo.cfg", "/srv/zk"),
], ids=["unit", "unit-of-another-name", "cron", "launcher", "process-of-launcher", "launcher-beside-debians-shell", "process",
        "data", "owner", "data-elsewhere"])
def test_another_zookeeper_is_found_and_named(before, found):
    shown = cleanroom.run(INSTALL % before, PACKAGE / "debian", pathlib.Path("/"))
    assert f"aviary: this machine has another ZooKeeper ({found}" in shown and "type their addresses: aviary takeover " in shown
    assert "myid ->" not in shown


@pytest.mark.parametrize("before", [
    "",
    # What a purge of this package leaves.
    f"{OWN_USER}; echo 1 >/var/lib/zookeeper/myid; chown zookeeper /var/lib/zookeeper",
    "mkdir -p /etc/zookeeper/conf_example /var/lib/zookeeper/version-2; touch /etc/zookeeper/conf_example/zoo.cfg",
    # An ensemble that the user has tried Aviary with.
    f"{SHELL_OF_DEBIAN}; touch /etc/init.d/zookeeper; {LAUNCHED}",
    "mkdir -p /etc/zookeeper/conf; echo dataDir=/srv/empty >/etc/zookeeper/conf/zoo.cfg",
], ids=["nothing", "ours", "of-debian", "of-debian-beside-a-trial", "only-settings"])
def test_data_of_debian_or_of_this_package_are_taken_over(before):
    assert "another ZooKeeper" not in cleanroom.run(INSTALL % before, PACKAGE / "debian", pathlib.Path("/"))


@pytest.fixture
def stub(tmp_path, monkeypatch):
    """A folder with the Debian package. Its program only sleeps."""
    monkeypatch.syspath_prepend(PACKAGE)
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    import package
    files = tmp_path / "package/aviary"
    for name in ("bin/aviary", "share/man/man1/aviary.1", "share/doc/aviary/sbom.spdx.json", package.COMPLETIONS["zsh"]):
        (files / name).parent.mkdir(parents=True, exist_ok=True)
        (files / name).write_text("#!/bin/sh\nexec sleep infinity\n")
    (files / "bin/aviary").chmod(0o755)
    package.pack_debian(files, "1.0", 315532800)
    return files.parent


@pytest.mark.budget(300)
@pytest.mark.parametrize("first", ["", "dpkg -r zookeeperd"], ids=["dpkg", "as-apt-does"])
def test_units_that_need_the_service_run_after_each_change_of_packages(stub: pathlib.Path, first: str) -> None:
    releases.prepare()
    shutil.copytree(releases.APACHE, stub, dirs_exist_ok=True)
    units = "systemctl is-active zookeeper kafka behind stopped || true"
    try:
        with booted.Machine({"/artefacts": stub}, java=True) as machine:
            machine(r"""
                dpkg --force-depends -i /artefacts/zookeeper*.deb
                echo "JAVA_OPTS=-Da=1; export JAVA_TOOL_OPTIONS=\"-Db='1 2'\"" >>/etc/default/zookeeper
                chmod 600 /etc/default/zookeeper
                for each in kafka:zookeeper behind:kafka stopped:zookeeper; do
                    printf '[Unit]\nRequires=%s\nAfter=%s\n[Service]\nExecStart=/bin/sleep infinity\n' ${each#*:}.service ${each#*:}.service \
                        >/etc/systemd/system/${each%:*}.service
                done
                systemctl daemon-reload
                systemctl start behind""")
            said = machine(f"{first}\ndpkg -i /artefacts/aviary_*.deb")
            assert machine(units).split() == ["active", "active", "active", "inactive"] and "kafka.service was stopped" in said, said
            machine("[ ! -e /etc/zookeeper/conf/java.env ]; setpriv --reuid zookeeper --regid zookeeper --init-groups cat /etc/default/zookeeper")
            # The copy that an earlier release has made must go, and a file of the user must stay.
            machine(r"""
                echo JAVA_OPTS=-Da=1 >/etc/default/zookeeper
                echo 'SERVER_JVMFLAGS="-Da=1"' >/etc/zookeeper/conf/java.env
                dpkg -i /artefacts/aviary_*.deb; [ ! -e /etc/zookeeper/conf/java.env ]
                echo 'SERVER_JVMFLAGS="-Da=2"' >/etc/zookeeper/conf/java.env
                dpkg -i /artefacts/aviary_*.deb; [ -e /etc/zookeeper/conf/java.env ]""")
            machine("dpkg -r aviary; dpkg --force-depends -i /artefacts/zookeeperd_*.deb")
            assert machine(units).split() == ["active", "active", "active", "inactive"]
    except booted.NoSystemd as error:
        pytest.skip(str(error))


@pytest.mark.budget(300)
def test_a_server_from_elsewhere_keeps_its_unit_its_process_and_its_data(stub):
    """Also if it came after the package, and its unit took the name."""
    cleanroom.prepare()
    install = "dpkg -i /artefacts/aviary_*.deb"
    unit = r"""
        printf '[Service]\nUser=zk\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/zookeeper.service
        systemctl daemon-reload
        systemctl restart zookeeper"""
    process = "systemctl show --value --property MainPID zookeeper"
    state = f"""{process}
        stat -c '%U %a %F' /var/lib/zookeeper /var/lib/zookeeper/myid"""
    try:
        with booted.Machine({"/artefacts": stub}) as machine:
            machine(f"""
                useradd --system zk
                mkdir /var/lib/zookeeper
                echo 1 >/var/lib/zookeeper/myid
                chown -R zk /var/lib/zookeeper
                {unit}""")
            before = machine(state)
            for change in (install, install, "dpkg -r aviary", install, "dpkg -P aviary"):
                machine(change)
                assert machine(state) == before, change

            machine("systemctl stop zookeeper; rm -r /etc/systemd/system/zookeeper.service /var/lib/zookeeper; systemctl daemon-reload")
            machine(install)
            machine("systemctl is-active zookeeper")
            machine("systemctl stop zookeeper; systemd-run --unit apache bash -c "
                    "'exec -a org.apache.zookeeper.server.quorum.QuorumPeerMain sleep infinity'")
            machine.until("grep -z QuorumPeerMain /proc/$(systemctl show --value --property MainPID apache)/cmdline")
            assert "the service zookeeper was not started" in machine(install) and machine(process) == "0\n"
            machine("systemctl stop apache")
            machine(install)
            machine("systemctl is-active zookeeper")
            machine(unit)
            before = machine(process)
            for change in (install, "dpkg -r aviary"):
                machine(change)
                assert machine(process) == before, change
    except booted.NoSystemd as error:
        pytest.skip(str(error))
