"""A plugin of pytest: it records each test that passes, and leaves out those of the record.

A test depends on every file of the checkout, except for the other test files. It depends on the manual only if its file names a page.
"""
from __future__ import annotations

import pathlib
import re

import pytest

from .record import Record, fingerprint, tracked

# Of the tests in Swift and the simulator, pytest runs only the tests of the client. No test reads the measured ratios.
SWIFT_TESTS = r"(Tests/(?!Client/|Interop/)|Sources/Testing/).*\.swift|bench/ratios\.json"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--record", type=pathlib.Path, help="the file of the tests that have passed")


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(PassedTests(config))


class PassedTests:
    def __init__(self, config: pytest.Config) -> None:
        self.config, self.record = config, Record(config.getoption("--record"))
        self.not_passed: set[str] = set()
        self.called: set[str] = set()
        root = pathlib.Path.cwd()
        files = {file for file in tracked(root) if not re.fullmatch(SWIFT_TESTS, str(file.relative_to(root)))}
        tests, pages = ({file for file in files if file.match(pattern)} for pattern in ("test_*.py", "*.md"))
        common, manual = fingerprint(files - tests - pages), fingerprint(pages)
        self.inputs = {file: common + fingerprint([file]) + (manual if re.search(r"\.md[\"']|Documentation", file.read_text()) else "")
                       for file in tests}

    def line(self, test: str) -> str:
        return f"{self.inputs[self.config.rootpath / test.partition('::')[0]]} {test}"

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        self.config.hook.pytest_deselected(items=[item for item in items if self.line(item.nodeid) in self.record])
        items[:] = [item for item in items if self.line(item.nodeid) not in self.record]

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if not report.passed:
            self.not_passed.add(report.nodeid)
        elif report.when == "call":
            self.called.add(report.nodeid)
        # A worker of xdist sends its reports to the main process.
        elif report.when == "teardown" and report.nodeid in self.called - self.not_passed and not hasattr(self.config, "workerinput"):
            self.record.add(self.line(report.nodeid))
