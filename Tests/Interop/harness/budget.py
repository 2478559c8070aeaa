"""A time limit that ends a test that hangs, and spares one that only shares the processor with many others."""
import contextlib
import os
import signal
from collections.abc import Iterator

import pytest


def share() -> float:
    """The part of a core that a busy process gets at present: 1 on a machine with a core to spare."""
    cores = os.cpu_count() or 1
    return cores / max(cores, os.getloadavg()[0])


@contextlib.contextmanager
def budget(seconds: float, step: float = 5) -> Iterator[None]:
    """Fails the running test after `seconds`. Each `step` of time counts only as much as `share` says."""
    used = elapsed = 0.0

    def count(*_: object) -> None:
        nonlocal used, elapsed
        used += step * share()
        elapsed += step
        if used >= seconds:
            # The cleanup may wait for the same thing, so it gets a budget too.
            used = 0
            # This is no Exception, which `eventually` would take for "not yet".
            pytest.fail(f"over its budget of {seconds:g} s, after {elapsed:g} s by the clock")
    signal.signal(signal.SIGALRM, count)
    signal.setitimer(signal.ITIMER_REAL, step, step)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
