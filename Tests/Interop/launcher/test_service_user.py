"""`runtime: ssh` on a host with real systemd, sshd and sudo."""
import json
import re
import shlex
import shutil
import subprocess

import pytest

from harness import booted, cleanroom, places

pytestmark = [pytest.mark.ours, pytest.mark.machine, pytest.mark.budget(600)]

SETUP = """
cp /program/aviary /usr/local/bin; cp /program/*.so* /usr/lib || :
dpkg --unpack /login/*.deb; dpkg --configure sudo
useradd --system sshd; useradd -m -p '*' ann; ssh-keygen -A
echo "127.0.0.1 $(hostname)" >>/etc/hosts
su - ann -c 'ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519; cp .ssh/*.pub .ssh/authorized_keys; echo StrictHostKeyChecking no >.ssh/config'
"""
SSHD = "mkdir -p /run/sshd; /usr/sbin/sshd -f /dev/null"
SUDO = "echo 'ann ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ann"


class Host(booted.Machine):
    def ann(self, script: str, check: bool = True) -> str:
        return self(f"su - ann -c {shlex.quote('set -e; exec 2>&1; ' + script)}", check=check, seconds=200)

    def write(self, **keys: object) -> None:
        spec = {"ensemble": "orders", "runtime": "ssh", "servers": [{"id": number, "host": "127.0.0.1"} for number in (1, 2, 3)]}
        self.ann(f"echo {shlex.quote(json.dumps(spec | keys))} >orders.yaml")

    def users(self) -> list[str]:
        return self("for file in /var/lib/aviary/orders/*/server.pid; do stat -c %U /proc/$(cat $file); done").split()


@pytest.fixture
def host(tmp_path):
    cleanroom.prepare()
    shutil.copy(places.aviary_binary(), tmp_path / "aviary")
    for library in re.findall(r"=> (\S*(?:swift|yaml)\S*)", subprocess.check_output(["ldd", tmp_path / "aviary"], text=True)):
        shutil.copy(library, tmp_path)
    try:
        with Host({"/program": tmp_path, "/login": cleanroom.LOGIN}) as machine:
            machine(SETUP + SSHD)
            yield machine
    except booted.NoSystemd as error:
        pytest.skip(str(error))


def test_a_new_ensemble_runs_as_its_own_user(host):
    servers = [{"id": number, "host": "127.0.0.1", "dataLogDir": f"/disk/{number}"} for number in (1, 2, 3)]
    host.write(ssh={"sudo": True}, tls="auto", backup={"folder": "/home/ann/backup"}, servers=servers)
    assert "a password is required" in host.ann("! aviary check orders.yaml")
    host(SUDO)
    host.ann("aviary up orders.yaml --detach; aviary cli create /kept yes")
    assert host.users() == ["aviaryzk"] * 3
    packaged = (places.ROOT / "docker/package/debian/zookeeper.service").read_text()
    assert re.search(r"^ProtectSystem=.*?\n\n", packaged, re.DOTALL | re.MULTILINE)[0].strip() in host("systemctl cat aviary-orders-1")
    assert "/disk/1" in host("systemctl show aviary-orders-1 --property RequiresMountsFor")
    host("chown root /var/lib/aviary/orders/1/data")
    assert "cannot write to /var/lib/aviary/orders/1/data" in host.ann("! aviary doctor")
    host("chown aviaryzk /var/lib/aviary/orders/1/data")
    host.ann("! cat /var/lib/aviary/orders/1/data/myid")
    host("! sudo -u aviaryzk cat /var/lib/aviary/orders/record/record.json")
    host.ann("aviary tls replace-ca; aviary tls replace-ca --finish; aviary replace 3; aviary top --by client --once; aviary doctor")
    host.ann("aviary attach ann@127.0.0.1 --sudo --key .local/state/aviary/orders/recovery-key --dir other; aviary status --dir other")
    host.reboot(cleanly=False)
    host.until("systemctl is-active aviary-orders-1")
    host(SSHD)
    assert host.ann("aviary wait >/dev/null 2>&1; aviary cli create /later yes >/dev/null 2>&1; aviary cli get /kept") == "yes\n"
    former = re.search(r"before-restore-\d+", host.ann("aviary down; aviary restore; aviary up --detach; ! aviary cli get /later"))[0]
    host.ann(f"aviary down; aviary restore {former}; aviary up --detach; aviary cli get /later")
    assert "are free at /" in host.ann("aviary clean 1 --ensemble orders")
    assert host.users() == ["aviaryzk"] * 3 and not host("find /var/lib/aviary/orders/? /disk/? ! -user aviaryzk")
    host.ann("aviary down --purge; [ ! -e /var/lib/aviary/orders ]; ! systemctl cat aviary-orders-1")


def test_a_purge_is_undone_with_users_and_services(host: Host) -> None:
    host(SUDO + "; cp -r /home/ann/.ssh /root")
    host.write(ssh={"sudo": True, "user": "ann"}, servers=[{"id": number, "host": "127.0.0.1", "dataLogDir": f"/disk/{number}"} for number in (1, 2, 3)])
    host.ann("aviary up orders.yaml --detach; aviary cli create /kept yes")
    home = "--dir /home/ann/.local/state/aviary"
    host.ann(f"sudo aviary supervise --install {home}")
    [undo] = re.findall(r"everything back: (.*)", host.ann(f"sudo aviary down --purge {home}"))
    host("! systemctl cat aviary-supervisor-orders && ! systemctl cat aviary-orders-1")
    host.ann("aviary up orders.yaml --detach; ! aviary cli get /kept")
    said = host.ann(undo)
    host.ann(re.findall(r"Type: (sudo .*)", said)[0])
    assert host.users() == ["aviaryzk"] * 3 and host.ann("aviary cli get /kept") == "yes\n"
    host.ann(re.findall(r"space now: (.*)", said)[0])
    assert not host("find /var/lib/aviary/.purged /disk -path '*purged*orders*'")
    host.ann("sudo " + re.findall(r"everything back: (.*)", host.ann(f"sudo aviary down --purge {home}"))[0])
    host("systemctl is-active aviary-supervisor-orders aviary-orders-1")


def test_a_running_ensemble_changes_its_user(host):
    host.write()
    assert "may not write to /var/lib" in host.ann("! aviary check orders.yaml")
    host(f"install -d -o ann /var/lib/aviary; {SUDO}")
    assert "do not start the servers at boot" in host.ann("aviary up orders.yaml --detach; aviary cli create /kept yes")
    for is_wanted, user in ((True, "aviaryzk"), (False, "root"), (True, "aviaryzk")):
        host.write(ssh={"sudo": True}, serviceUser=is_wanted)
        host.ann("aviary apply orders.yaml; aviary cli get /kept")
        assert host.users() == [user] * 3


def test_a_shared_directory_keeps_its_owner(host):
    host(f"mkdir /data; touch /data/other; {SUDO}")
    servers = [{"id": 1, "host": "127.0.0.1", "dataDir": "/data"}, *({"id": number, "host": "127.0.0.1"} for number in (2, 3))]
    host.write(ssh={"sudo": True}, servers=servers)
    assert "the servers run as root" in host.ann("aviary up orders.yaml --detach")
    host.write(ssh={"sudo": True}, servers=servers, serviceUser=True)
    assert "/data has other files too" in host.ann("! aviary apply orders.yaml")
    host.ann("aviary wait")
    assert not host("find /data ! -user root")
