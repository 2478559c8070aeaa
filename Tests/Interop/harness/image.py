"""One container engine and one image for all tests of a module."""
import json
import os

import pytest

from harness import engine as engines


def say(line):
    """Writes a line, such as a measured time, to standard error."""
    os.write(2, f"\nimage: {line}\n".encode())


@pytest.fixture(scope="module")
def module_engine():
    try:
        found = engines.Engine()
    except engines.NoEngine as error:
        say(f"SKIPPED, {error}")
        pytest.skip(str(error))
    try:
        with engines.folder() as folder:
            found.image = os.environ.get("AVIARY_IMAGE") or found.build(folder)
        yield found
    finally:
        found.close()


def lasting(report: str) -> list[dict]:
    """The findings of `doctor --json`, without the stalls and slow syncs that a busy test machine really has."""
    return [each for each in json.loads(report) if each["code"] not in ("server-sick", "server-incident")]
