"""Real applications with default settings go through leader moves, a killed leader, a roll and scaling. `-s` prints what they noticed."""
import contextlib
import dataclasses
import json
import shutil
import time

import pytest

from harness import applications, logs, places
from harness.applications.application import PATIENCE
from harness.applications.clickhouse import ClickHouse
from harness.applications.curator import Curator
from harness.applications.patroni import Patroni
from harness.applications.solr import Solr
from harness.applications.spark import Spark
from harness.launcher import aviary  # noqa: F401

pytestmark = [pytest.mark.ours, pytest.mark.budget(600)]


def steps(launcher):
    """Changes the ensemble, and yields the name of each change. The killed leader stays down until the application works again."""
    def do(*words):
        code, out, err = launcher(*words, seconds=PATIENCE)
        assert code == 0, f"{words}\n{out}\n{err}"
    for _ in range(20):
        do("leader", "move", launcher.leader() % 3 + 1)
    yield "moves"
    leader = launcher.leader()
    do("kill", leader)
    launcher.leader()
    yield "kill"
    do("start", leader)
    launcher.ready()
    do("roll")
    yield "roll"
    for step, count in (("grow", 5), ("shrink", 3)):
        do("scale", count)
        assert len(launcher.ready()["servers"]) == count
        yield step
    # The changes are quicker than a session timeout, which is at most 40 s. A session that they have harmed would expire only now.
    time.sleep(45)
    yield "afterwards"


@pytest.fixture
def scenario(aviary, tmp_path, record_property):  # noqa: F811
    """scenario(kind) checks an application after each step, and returns a `Noticed` for the name of each step."""
    def go_through(application):
        name = application.start()
        record_property("application", name)
        application.check()
        record, before = {}, application.noticed()
        for step in steps(aviary):
            began = time.monotonic()
            application.check()
            now = application.noticed()
            record[step], before = now - before, now
            counts = json.dumps(dict(dataclasses.asdict(record[step]), check_seconds=round(time.monotonic() - began)))
            record_property(step, counts)
            print(f"{name}, {step}: {counts}")
        assert not application.faults
        assert not any(dataclasses.astuple(record["moves"])), "the application has noticed a move of the leader"
        assert record["roll"].disconnects, "a roll ends every connection, so the test misreads the application's log"
        assert f"| {name} |" in (places.ROOT / "Documentation/Reference/COMPATIBILITY.md").read_text(), f"the manual lacks {name}"
        return record

    def run(kind):
        applications.prepare()
        aviary.do("up", "--detach")
        with contextlib.closing(kind(tmp_path, aviary.addresses())) as application:
            try:
                return go_through(application)
            except BaseException:
                print(*map(logs.ending, application.services), aviary("logs")[1][-8000:], sep="\n")
                raise
    return run


def test_clickhouse_with_two_replicas(scenario):
    for step, noticed in scenario(ClickHouse).items():
        assert noticed.exits == 0, step


def test_spark_with_a_standby_master(scenario):
    for step, noticed in scenario(Spark).items():
        assert noticed.lost_sessions == 0, step


@pytest.mark.skipif(not shutil.which("micromamba"), reason="needs micromamba to install PostgreSQL")
def test_patroni_with_a_replica(scenario):
    for step, noticed in scenario(Patroni).items():
        assert noticed.lost_sessions == noticed.exits == 0, step


@pytest.mark.skipif(not shutil.which("micromamba"), reason="needs micromamba to install Solr")
def test_solr_with_two_replicas(scenario):
    for step, noticed in scenario(Solr).items():
        assert noticed.lost_sessions == noticed.exits == 0, step


def test_curator_with_a_latch_and_a_mutex(scenario):
    for step, noticed in scenario(Curator).items():
        assert noticed.lost_sessions == noticed.exits == 0, step
