"""The layout of the Python tests: what several files share is in the harness, and each test file is in the folder of its group."""
import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import places

pytestmark = pytest.mark.ours

GROUPS = {"applications", "client", "server", "launcher", "operations", "command_line", "project"}


def imported_names(file: Path) -> Iterator[str]:
    """Each part of each name in the file's import statements, also inside functions."""
    for node in ast.walk(ast.parse(file.read_text())):
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            for name in [getattr(node, "module", None) or "", *(alias.name for alias in node.names)]:
                yield from name.split(".")


def test_no_file_imports_a_test() -> None:
    files = [*places.INTEROP.rglob("*.py"), *places.TORTURE.glob("*.py"), *(places.ROOT / "bench").glob("*.py")]
    tests = {file.stem for file in files if file.name.startswith("test_")}
    found = [f"{file.relative_to(places.ROOT)} imports {name}" for file in files for name in imported_names(file) if name in tests]
    assert not found, "move what they share to Tests/Interop/harness"


def test_each_test_file_is_in_the_folder_of_a_group() -> None:
    assert {str(file.parent.relative_to(places.INTEROP)) for file in places.INTEROP.rglob("test_*.py")} == GROUPS


def test_tests_install_packages_in_one_place_and_kill_nothing_by_its_name() -> None:
    """debian.sh says what it installs. A pattern can match a process of the user."""
    files = [file for folder in ("Tests", "bench") for file in (places.ROOT / folder).rglob("*") if file.suffix in (".py", ".sh")]
    banned = re.compile(r"""^[^#`]*(["' ;](pkill|killall)["' ]|apt-get\W+install\W+-)""", re.MULTILINE)
    assert [file.name for file in files if file.name != "test_layout.py" and banned.search(file.read_text())] == ["debian.sh"]
