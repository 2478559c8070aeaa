"""The allocations of a request in the cores of three servers. No clock and no thread takes part, so each run counts the same."""
import struct
import subprocess

import pytest

from conformance import zkwire as w
from harness import places

pytestmark = pytest.mark.ours

SIMULATE = places.ROOT / ".build/simulations/debug/simulate"
DATA, COUNT = bytes(100), 400


def create(path, data=DATA):
    return w.CREATE, w.Out().string(path).buffer(data).int(1).int(31).string("world").string("anyone").int(0).bytes()


def delete(path):
    return w.DELETE, w.Out().string(path).int(-1).bytes()


def multi(*parts):
    return w.MULTI, b"".join(struct.pack(">i?i", kind, False, -1) + body for kind, body in parts) + struct.pack(">i?i", -1, True, -1)


SET = w.SET_DATA, w.Out().string("/shop").buffer(DATA).int(-1).bytes()
TREE = [create("/shop"), create("/bank"), create("/zookeeper/quota/bank"),
        create("/zookeeper/quota/bank/zookeeper_limits", b"count=-1,bytes=-1=;byteHardLimit=100000;countHardLimit=100"),
        create("/zookeeper/quota/bank/zookeeper_stats", b"count=0,bytes=0")]
# The requests, and their most allocations. These include the simulated disks, and a release allocates less. Lower a number when you have saved some.
CASES = {
    "get": ([(w.GET_DATA, w.Out().string("/shop").bool(False).bytes())], 0),
    "set": ([SET], 54),
    "create-delete": ([create("/shop/a"), delete("/shop/a")], 123),
    "create-delete-quota": ([create("/bank/a"), delete("/bank/a")], 145),
    "multi": ([multi(create("/shop/a"), SET, delete("/shop/a"))], 96),
}


@pytest.mark.parametrize("name", CASES)
def test_allocations_do_not_grow(tmp_path, name):
    if not SIMULATE.exists():
        pytest.skip("'make test-rest' builds the optimized simulator")
    requests, limit = CASES[name]
    library, counter = tmp_path / "allocations.so", tmp_path / "count"
    subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", library, places.ROOT / "bench/allocations.c"], check=True)

    def allocations(rounds):
        frames = [struct.pack(">iqiqi16s", 0, 0, 30000, 0, 16, b""), *(struct.pack(">ii", xid, kind) + body
                                                                       for xid, (kind, body) in enumerate(TREE + requests * rounds, 1))]
        counter.write_bytes(bytes(8))
        shown = subprocess.check_output([SIMULATE, "--serve"], input=b"".join(struct.pack(">i", len(each)) + each for each in frames),
                                        env={"LD_PRELOAD": library, "ALLOCATIONS": counter, "SWIFT_DETERMINISTIC_HASHING": "1"})
        assert int(shown) == len(frames) - 1
        return struct.unpack("Q", counter.read_bytes())[0]
    fewer = allocations(2 * COUNT)
    assert fewer > 0 and round((allocations(3 * COUNT) - fewer) / COUNT) <= limit
