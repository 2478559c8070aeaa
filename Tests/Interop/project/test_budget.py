"""The time limit of a test ends a test that hangs, and gives it more time on a busy machine."""
import os
import subprocess
import sys

import pytest

from harness import places

pytestmark = pytest.mark.ours

# A process of its own, because this one has only one timer, and the budget of this test uses it.
HANGING = """
import os, sys, time
from harness.budget import budget
from harness.waiting import eventually
os.getloadavg = lambda: (float(sys.argv[1]), 0, 0)
with budget(0.25, step=0.125):
    try:
        eventually(lambda: time.sleep(1), 60)
    finally:
        time.sleep(60)
"""


@pytest.mark.parametrize(("processes_per_core", "seconds"), [(0, 0.25), (1, 0.25), (2, 0.5)])
def test_a_test_that_hangs_ends_later_on_a_busy_machine(processes_per_core, seconds):
    ran = subprocess.run([sys.executable, "-c", HANGING, str(processes_per_core * os.cpu_count())], cwd=places.INTEROP,
                         text=True, capture_output=True)
    assert ran.returncode == 1
    # The test hangs, and then its cleanup does.
    for each in (seconds, 2 * seconds):
        assert f"over its budget of 0.25 s, after {each:g} s by the clock" in ran.stderr, ran.stderr
