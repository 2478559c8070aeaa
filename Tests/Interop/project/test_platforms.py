"""What `make test` does on macOS, as far as Linux can show it."""
from __future__ import annotations

import subprocess
from typing import Any

import pytest
from harness import places
from runner import plans

pytestmark = pytest.mark.ours

TESTS = places.ROOT / "Tests"


def stages(part: str, system: str) -> dict[str, Any]:
    return {stage.name: stage for stage in plans.plan(part, system)}


@pytest.mark.parametrize("part", ["first", "all"])
def test_a_mac_runs_what_needs_no_linux_and_names_the_rest(part: str) -> None:
    mac, linux = stages(part, "darwin"), stages(part, "linux")
    running = {name for name, stage in mac.items() if not stage.needs_linux}
    assert running == {"build", "unit", "style", "smoke", *(["optimized", "simulations"] if part == "all" else [])}
    assert all(set(mac[name].needs) <= running for name in running)
    assert mac.keys() - {"smoke"} == linux.keys()
    for name in mac.keys() - running:
        mac[name].run(mac)
        assert mac[name].result == "not run: needs Linux"
    assert not any(stage.needs_linux for stage in linux.values())
    assert ("platforms" in linux) == (part == "all")


def test_the_smoke_run_passes() -> None:
    done = subprocess.run([TESTS / "Platforms" / "smoke.sh", places.aviary_binary()], text=True, capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr
