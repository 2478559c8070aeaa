"""The runner of the tests: its order, its record of what has passed, and its refusal of skips."""
import os
import re
import subprocess
import sys

import pytest
from harness import places
from runner import plans, stages
from runner.stages import Command, Stage

pytestmark = pytest.mark.ours

TESTS = """
import os, pytest
@pytest.fixture
def untidy():
    yield
    assert os.environ.get("MENDED")
def test_good(): pass
def test_bad(): assert os.environ.get("MENDED")
def test_teardown(untidy): pass
def test_skipped(): pytest.skip("there is no helm")
"""


@pytest.fixture
def inner(tmp_path):
    """inner(words…, **variables) runs pytest in a small checkout, and returns the outcome of each test that has run."""
    folder = tmp_path / "checkout"
    subprocess.run(["git", "init", "-q", folder], check=True)
    (folder / "test_a.py").write_text(TESTS)
    (folder / "test_b.py").write_text("def test_page(): open('PAGE.md')\n")
    (folder / "PAGE.md").touch()

    def run(*words, **variables):
        ran = subprocess.run([sys.executable, "-B", "-m", "pytest", "-rA", "-p", "no:cacheprovider", *words], cwd=folder, text=True,
                             capture_output=True, env={**os.environ, "PYTHONPATH": f"{places.ROOT}/Tests:{places.INTEROP}", **variables})
        assert ran.returncode in (0, 1), ran.stdout + ran.stderr
        return {name or "skipped": outcome for outcome, name in re.findall(r"^([A-Z]+) (?:\S+::test_(\w+)|\[1\])", ran.stdout, re.M)}
    run.folder = folder
    return run


def test_a_stage_continues_after_its_last_good_command(tmp_path, monkeypatch):
    monkeypatch.setattr(stages, "LOGS", tmp_path)
    monkeypatch.setattr(stages, "RECORD", tmp_path / "record")
    source, calls, mended = (tmp_path / name for name in ("source", "calls", "mended"))

    def run():
        calls.write_text("")
        plan = [Stage("a", lambda: [Command("sh", "-c", f"echo 1 >>{calls}"), Command("sh", "-c", f"echo 2 >>{calls}; test -e {mended}")],
                      inputs=lambda: [source]),
                Stage("needs", list, needs=("a",)), Stage("after", lambda: [Command("sh", "-c", f"echo after >>{calls}")], after=("a",))]
        stages.run(plan)
        return calls.read_text().split(), [stage.result for stage in plan]
    source.touch()
    assert run() == (["1", "2", "after"], ["FAILED", "not run", "passed"])
    mended.touch()
    assert run() == (["2", "after"], ["passed"] * 3)
    assert run()[0] == ["after"]
    source.write_text("changed")
    assert run()[0] == ["1", "2", "after"]


def test_a_second_call_runs_only_what_has_not_passed_with_these_files(inner, tmp_path):
    words = "-p", "runner.continuing", f"--record={tmp_path / 'record'}"
    everything = {"good", "bad", "teardown", "skipped", "page"}
    assert inner(*words, "-n", "1").keys() == everything
    assert inner(*words, MENDED="1").keys() == {"bad", "teardown", "skipped"}
    for file, again in (("PAGE.md", {"page", "skipped"}), ("test_a.py", everything - {"page"}), ("main.swift", everything)):
        with open(inner.folder / file, "a") as changed:
            changed.write("\n")
        assert inner(*words, MENDED="1").keys() == again, file


@pytest.mark.parametrize(("allowed", "outcome"), [("", "FAILED"), ("cgroups", "FAILED"), ("cgroups|no helm", "SKIPPED")])
def test_an_unexpected_skip_fails(inner, allowed, outcome):
    assert inner("-p", "harness.skips", "--strict-skips", "-k", "skipped", ALLOWED_SKIPS=allowed) == {"skipped": outcome}


def test_the_full_run_builds_first_and_ends_with_the_tests_that_run_alone():
    plan = {stage.name: stage for stage in plans.plan("all", "linux")}
    builds = {name for name, stage in plan.items() if stage.is_build}
    assert all(set(plan[name].needs) >= builds for name in plan.keys() - builds - {"style", "python", "types"})
    assert {*plan["alone"].needs, *plan["alone"].after} == plan.keys() - {"alone"}


@pytest.mark.parametrize("part", plans.PLANS)
def test_stages_wait_only_for_earlier_stages(part):
    earlier = set()
    for stage in plans.plan(part, "linux"):
        assert {*stage.needs, *stage.after} <= earlier
        earlier.add(stage.name)
