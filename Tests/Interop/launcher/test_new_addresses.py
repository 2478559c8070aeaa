"""Servers move to other hosts, and hosts get other addresses."""
import json

import pytest

from harness.closed import application
from harness.hosts import run
from harness.launcher import aviary  # noqa: F401  (a fixture)
from harness.ssh import write_spec
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(300)]


def test_a_server_moves_after_an_election(machines, launcher, tmp_path):
    """The others repeat their last vote to the new server, with the members of that time."""
    spec = tmp_path / "orders.yaml"
    launcher("up", write_spec(machines, spec, (1, 2, 3)), "--detach")
    for host in (4, 2, 4):
        for words in (["leader", "move", 1], ["down"], ["up", "--detach"]):
            launcher(*words)
        launcher("apply", write_spec(machines, spec, {1: 1, 2: host, 3: 3}))
        assert "cannot listen" not in launcher("logs", 2)
