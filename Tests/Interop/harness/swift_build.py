"""Finds the build of the Swift tests, for tests that run the Swift client."""
import pathlib

import pytest

from harness import places


@pytest.fixture(scope="module")
def build():
    """The folder with the unit tests and the modules of the package, which 'make test' builds first."""
    folders = [pathlib.Path(places.aviary_binary()).parent, places.QUICK]
    found = next((folder for folder in folders if (folder / "aviaryPackageTests.xctest").exists()), None)
    return found or pytest.skip("the unit tests are not built: 'make unit' builds them")
