"""The pytest plug-in. Pytest finds it through the wheel's entry point."""
from collections.abc import Iterator

import pytest

from aviary_zk import Ensemble, ensemble


@pytest.fixture
def zookeeper() -> Iterator[Ensemble]:
    """Three ZooKeeper servers for this test alone: their connect string, with kill, start, pause, resume, wait and leader."""
    with ensemble() as servers:
        yield servers
