"""The Debian package on Debian's kernel: memory limits, a late volume, and power cuts. GUEST_CUTS=15 cuts more often on each file system."""
import concurrent.futures
import contextlib
import itertools
import os
import random
import re
import time

import pytest
from conformance import zkwire

from harness import guest, trees
from harness.full import Filler
from harness.guest import DATA, Guest
from harness.releases import release  # noqa: F401
from harness.waiting import eventually

CUTS = int(os.environ.get("GUEST_CUTS", 3))
pytestmark = [pytest.mark.ours, pytest.mark.budget(300 + 100 * CUTS), pytest.mark.skipif(not guest.IS_POSSIBLE, reason="needs root on x86-64")]
# Scripts that end at the moment of a cut.
MOMENTS = {
    "writes": "true",
    "snapshot": 'until set -- unfinished-snapshot.*; [ -s "$1" ]; do :; done',
    "purge": 'until set -- snapshot.*[0-9a-f]; [ $# -ge 3 ]; do :; done; while :; do for each; do [ -e "$each" ] || break 2; done; done',
}


@pytest.fixture(scope="module")
def guest_system(release, tmp_path_factory):  # noqa: F811
    folder = tmp_path_factory.mktemp("system")
    guest.make_system(folder, *release.glob("*.deb"))
    yield folder
    (folder / "root.img").unlink()


@pytest.fixture
def machine(request, guest_system, tmp_path):
    made = Guest(guest_system, tmp_path, getattr(request, "param", "ext4"))
    yield made
    made.cut_power()
    (tmp_path / "volume.img").unlink()


def tree_limit(machine):
    return int(re.search(r"tree_memory_limit_bytes\t(\d+)", zkwire.four_letter_word("127.0.0.1", machine.port, "mntr", 60))[1]) >> 20


def test_the_server_follows_each_kind_of_limit(machine):
    machine.boot(megabytes=256)
    filler, taken = Filler(machine.attach(is_new=True), "/"), 0
    # The limits, and the megabytes of data between which the server must refuse. The last one is the machine's.
    for limits, least, most in (("MemoryHigh=48M MemoryMax=192M", 15, 40), ("MemoryHigh=infinity MemoryMax=128M", 55, 64),
                                ("MemoryMax=infinity", 80, 200)):
        machine.do(f"systemctl set-property --runtime zookeeper {limits}")
        eventually(lambda least=least, most=most: least < tree_limit(machine) <= most, 60, limits, every=0.5)
        taken += filler.fill(locks=False)
        print(f"{limits}: {taken >> 20} MB of data;", *machine.do("cat /sys/fs/cgroup/system.slice/zookeeper.service/memory.events").split())
        assert least < taken >> 20 <= most
    filler.clear()
    machine.do("systemctl set-property --runtime system.slice MemoryMax=64M")
    eventually(lambda: tree_limit(machine) <= 16, 60, "the limit of the slice", every=0.5)
    assert 8 << 20 < filler.fill() < 20 << 20
    machine.require_one_start()


def test_the_server_waits_for_its_volume(machine):
    machine.boot()
    machine.do("systemctl start network-online.target")
    assert re.search(r"zookeeper.service +start +waiting", machine.do("systemctl --no-pager list-jobs | cat"))
    assert trees.create(machine.attach(is_new=True), "/a") == "/a"
    assert "log.1" in machine.do(f"ls {DATA}/version-2")
    assert "version-2" not in machine.do(f"mount --bind / /mnt; ls /mnt{DATA}")
    machine.do(r"printf '[Unit]\nRequiresMountsFor=/srv\n' >/run/typed; SYSTEMD_EDITOR='cp /run/typed' script -qec 'systemctl edit zookeeper' /dev/null")
    assert {DATA, "/srv"} <= set(machine.do("systemctl show zookeeper --property RequiresMountsFor --value | cat").split())


def content(path):
    return path.encode() * (1 + hash(path) % 100)


def write(session, cut, acknowledged):
    """Creates znodes, with several requests under way, until the connection ends."""
    names = (f"/{cut}-{number}" for number in itertools.count())
    with contextlib.suppress(OSError, zkwire.Disconnected):
        while paths := list(itertools.islice(names, random.randint(1, 8))):
            for path in paths:
                session.send(zkwire.CREATE, zkwire.Out().string(path).buffer(content(path)).acl(zkwire.OPEN_ACL).int(0).bytes())
            for path in paths:
                assert session.read_reply().err == 0
                acknowledged.append(path)


def start(machine, acknowledged):
    """Boots with frequent snapshots and purges, and checks what the volume has kept."""
    machine.boot()
    machine.do("sed -i 's/^autopurge.purgeInterval.*/autopurge.purgeInterval=500ms\\nsnapCount=200/' /etc/zookeeper/conf/zoo.cfg")
    session = machine.attach(is_new=not acknowledged)
    machine.require_one_start()
    assert not set(acknowledged) - {f"/{name}" for name in trees.children(session, "/")}
    assert all(trees.get(session, path)[0] == content(path) for path in acknowledged[-100:])
    return session


@pytest.mark.parametrize("machine", ["ext4", "xfs"], indirect=True)
def test_a_power_cut_loses_no_acknowledged_write(machine):
    acknowledged, lost_controls = [], 0
    session = start(machine, acknowledged)
    for cut, moment in enumerate(itertools.islice(itertools.cycle(MOMENTS), CUTS)):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            try:
                before, writing = len(acknowledged), pool.submit(write, session, cut, acknowledged)
                eventually(lambda before=before: len(acknowledged) > before + 300, 120, "writes")
                time.sleep(random.random())
                machine.do(f"echo unsynced >{DATA}/control{cut}; cd {DATA}/version-2; {MOMENTS[moment]}")
            finally:
                machine.cut_power()
        writing.result()
        session = start(machine, acknowledged)
        lost_controls += "unsynced" not in machine.do(f"cat {DATA}/control{cut} || true")
        print(f"cut {cut + 1}, during {moment}: all {len(acknowledged)} acknowledged writes are there")
    assert lost_controls, "no cut has lost the page cache"
