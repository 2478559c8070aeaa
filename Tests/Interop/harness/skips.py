"""With `--strict-skips`, a skipped test fails: a run that lacks a tool must not look like one that has tested everything."""
import os
import re

import pytest


def pytest_addoption(parser):
    parser.addoption("--strict-skips", action="store_true", help="fail a skipped test, unless ALLOWED_SKIPS matches its reason")


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    if not item.config.getoption("--strict-skips") or not report.skipped or hasattr(report, "wasxfail"):
        return
    reason, allowed = report.longrepr[2], os.environ.get("ALLOWED_SKIPS")
    if not (allowed and re.search(allowed, reason)):
        report.outcome = "failed"
        report.longrepr = f"{reason}\nIf this machine cannot run the test, set ALLOWED_SKIPS to a regular expression for that reason."
