"""Real applications and old clients meet a full tree and a full quota, and work again without a restart."""
import concurrent.futures
import contextlib
import json
import re
import shutil
import sys
import time

import pytest

from harness import applications, closed, logs, partners, places
from harness.applications.clickhouse import ClickHouse
from harness.applications.curator import Curator
from harness.applications.patroni import Patroni
from harness.applications.spark import Spark
from harness.full import REFUSED, Filler
from harness.launcher import aviary  # noqa: F401
from harness.sidecar import sidecar
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(600)]
WRITES = ("create", "multi")
LIMITS = {"tree": "tree_memory_refusal_count", "quota": "quota_exceeded_error_per_namespace"}


class Site:
    """One server with the applications `own`, which has a quota, and `greedy`."""

    def __init__(self, launcher, folder, path):
        applications.prepare()
        self.launcher, self.file, self.path = launcher, folder / "spec.yaml", path
        launcher.do("up", self.spec(), "-d")
        self.address = launcher.addresses()
        self.own, self.greedy = (closed.application(launcher.do, folder / name) for name in ("own", "greedy"))

    def spec(self, has_own=True):
        own = {"own": {"path": self.path, "quota": {"bytes": "1MB"}}} if has_own else {}
        self.file.write_text(json.dumps({"servers": 1, "tls": "auto", "config": {"aviary.memoryLimitMb": 32},
                                         "applications": {"greedy": {"path": "/greedy"}, **own}}))
        return self.file

    def filler(self, limit):
        options, path = (self.greedy, "/greedy") if limit == "tree" else (self.own, self.path)
        return Filler(closed.session(self.address, options), path)

    def refusals(self, limit):
        with closed.connect(self.address, self.greedy) as stream, stream.makefile() as answer:
            stream.sendall(b"mntr")
            return sum(map(int, re.findall(rf"{LIMITS[limit]}\t(\d+)", answer.read())))


def meet(limit, site, application, pool):
    """Keeps the limit full until the application is refused, and ten seconds more."""
    filler = site.filler(limit)
    filler.fill()
    checking = pool.submit(application.check)

    def refused():
        filler.fill()
        return site.refusals(limit) - filler.refusals
    application.wait(refused, f"a refusal by the {limit}")
    end = time.monotonic() + 10
    application.wait(lambda: refused() and time.monotonic() > end, "the end of the shortage")
    print(f"{limit}: {refused()} refusals")
    filler.clear()
    checking.result()
    application.check()
    print(f"{limit}: {application.noticed()}")


class RefusedSpark(Spark):
    def require_known(self, application, state):
        # A refused driver registers again and gets a new id, but the master lists it under the first one.
        assert len(state["activeapps"]) == 1


class GrowingPatroni(Patroni):
    def check(self):
        # The new configuration is longer than the old one.
        self.work_mem *= 10
        super().check()


@pytest.mark.parametrize("kind, path, chroot", [
    pytest.param(ClickHouse, "/clickhouse", "", id="clickhouse"), pytest.param(RefusedSpark, "/spark", "", id="spark"),
    pytest.param(Curator, "/shop", "/shop", id="curator"),
    pytest.param(GrowingPatroni, "/service", "", id="patroni", marks=pytest.mark.skipif(not shutil.which("micromamba"), reason="needs micromamba"))])
def test_an_application_survives(kind, path, chroot, aviary, tmp_path):  # noqa: F811
    site = Site(aviary, tmp_path, path)
    with (concurrent.futures.ThreadPoolExecutor() as pool, sidecar(site.address, site.own) as address,
          contextlib.closing(kind(tmp_path, address + chroot)) as application):
        try:
            application.start()
            application.check()
            for limit in LIMITS:
                meet(limit, site, application, pool)
            if kind is ClickHouse:
                aviary.do("apply", site.spec(has_own=False))
                application.wait(lambda: application.logged("Not authenticated"), "the refusal of a stranger")
                aviary.do("apply", site.spec())
                application.check()
            assert application.exits == 0
        except BaseException as error:
            application.faults.append(error)
            print(*map(logs.ending, application.services), sep="\n")
            raise


@pytest.mark.parametrize("client", ["kazoo-2.8", "c"])
def test_an_old_client_survives(client, aviary, tmp_path):  # noqa: F811
    site = Site(aviary, tmp_path, "/shop")
    with sidecar(site.address, site.own) as address, contextlib.ExitStack() as later:
        kazoo = ["env", f"PYTHONPATH={applications.OLD_KAZOO}", sys.executable, applications.PROGRAMS / "kazoo_writes.py", address]
        program = partners.Program(*([places.CCLIENT, address, "asked"] if client == "c" else kazoo), "/shop")
        later.callback(program.end)
        for limit in LIMITS:
            filler = site.filler(limit)
            filler.fill()
            assert [int(program.ask(kind)) for kind in WRITES] == [REFUSED, REFUSED]
            filler.clear()
            assert [program.ask(kind) for kind in WRITES] == ["0", "0"]
        aviary.do("apply", site.spec(has_own=False))
        for kind in WRITES:
            # Each refusal closes the connection, so some writes only lose that.
            assert any(program.ask(kind) == "-102" for _ in range(100))
        aviary.do("apply", site.spec())
        eventually(lambda: [program.ask(kind) for kind in WRITES] == ["0", "0"], 60, "writes of the application")
