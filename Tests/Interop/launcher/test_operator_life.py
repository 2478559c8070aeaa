"""Random lives of an ensemble (harness/life). `--lives 1-40` runs more seeds, and `-s` shows each command."""
import os
import pathlib

import pytest

from harness.hosts import Hosts
from harness.life.members import BAD_HOST, Walk
from harness.life.slips import purge_and_undo, start_trial, wrong_current_ensemble, wrong_folder, wrong_order
from harness.life.steps import complete_backup, cure, go_back, live, patch, restore, run_a_job, tidy_up, use_standby
from harness.life.world import World

pytestmark = [pytest.mark.ours, pytest.mark.budget(1200), pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount a full disk")]


def pytest_generate_tests(metafunc):
    first, _, last = metafunc.config.getoption("--lives").partition("-")
    if "seed" in metafunc.fixturenames:
        metafunc.parametrize("seed", range(int(first), int(last or first) + 1))


def test_a_short_life(tmp_path):
    live(World(0, "process", tmp_path, None, None), 3)


@pytest.mark.parametrize("step", [cure, go_back])
def test_one_step_again_and_again(step, tmp_path):
    world = World(0, "process", tmp_path, None, None)
    world.spec |= {"tls": "auto", "supervise": True, "backup": {"folder": str(world.backup)}}
    try:
        world.begin()
        for _ in range(4):
            step(world)
            world.check()
    finally:
        world.end()


@pytest.mark.parametrize("runtime", ["process", "ssh"])
def test_retries_and_work_on_hosts(runtime: str, request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> None:
    if runtime == "ssh":
        request.getfixturevalue("launcher")
    world = World(0, runtime, tmp_path, request.getfixturevalue("machines") if runtime == "ssh" else None, None)
    world.spec |= {"tls": "auto", "backup": {"folder": str(world.backup)}}
    try:
        world.begin()
        world.is_strict = True
        for step in (tidy_up, patch, run_a_job):
            step(world)
            world.check()
    finally:
        world.end()


@pytest.mark.parametrize("runtime", ["process", "ssh", pytest.param("docker", marks=pytest.mark.machine)])
def test_slips(runtime: str, request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> None:
    if runtime == "ssh":
        request.getfixturevalue("launcher")
    world = World(0, runtime, tmp_path, request.getfixturevalue("machines") if runtime == "ssh" else None,
                  request.getfixturevalue("module_engine").image if runtime == "docker" else None)
    world.spec |= {"tls": "auto", "supervise": True, "backup": {"folder": str(world.backup)}}
    try:
        world.begin()
        # The other runtimes prove that a slip can happen twice.
        again = () if runtime == "docker" else (wrong_folder, wrong_current_ensemble)
        for step in (wrong_folder, wrong_current_ensemble, wrong_order, *again):
            step(world)
            world.check()
        complete_backup(world)
    finally:
        world.end()


def test_a_restore_after_the_undo_of_a_purge_takes_the_newest_backup(tmp_path: pathlib.Path) -> None:
    world = World(0, "process", tmp_path, None, None)
    world.spec |= {"backup": {"folder": str(world.backup)}}
    try:
        world.begin()
        complete_backup(world)
        start_trial(world)
        purge_and_undo(world, str(world.file), restarts=True)
        world.check()
        assert list(world.backup.glob("earlier-*"))
        restore(world)
        world.check()
    finally:
        world.end()


def test_processes(seed, tmp_path):
    live(World(seed, "process", tmp_path, None, None), 15)


def test_hosts(seed, machines, launcher, tmp_path):
    live(World(seed, "ssh", tmp_path, machines, None), 15)


@pytest.mark.machine
def test_containers(seed, module_engine, tmp_path):
    live(World(seed, "docker", tmp_path, None, module_engine.image), 15)


def test_the_backup_goes_on_when_a_new_server_has_the_lowest_byte_of_its_id(tmp_path):
    world = World(0, "process", tmp_path, None, None)
    world.spec |= {"backup": {"folder": str(world.backup)}}
    (world.backup / "observer").mkdir(parents=True)
    (world.backup / "observer/id").write_text("1056824313017083396\n")
    try:
        world.begin()
        complete_backup(world)
        for words in (["replace", 1], ["leader", "move", 4]):
            world.do(*words)
        restore(world)
        world.check()
    finally:
        world.end()


def test_one_file_with_processes(seed, tmp_path):
    Walk(seed, "process", tmp_path).live(10)


def test_one_file_with_hosts(seed, tmp_path):
    hosts = Hosts(tmp_path, BAD_HOST)
    try:
        Walk(seed, "ssh", tmp_path, hosts).live(10)
    finally:
        hosts.close()


@pytest.mark.machine
def test_one_file_with_containers(seed, module_engine, tmp_path):
    Walk(seed, "docker", tmp_path, image=module_engine.image).live(10)


def test_a_standby_takes_the_backup_over(machines, launcher, tmp_path):
    world = World(0, "ssh", tmp_path, machines, None)
    world.spec |= {"tls": "auto", "backup": {"folder": str(world.backup)}}
    try:
        world.begin()
        use_standby(world)
        world.check()
    finally:
        world.end()
