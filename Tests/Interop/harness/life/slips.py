"""Slips of the operator: a purge that is meant for another ensemble, or servers in the wrong order. The advice must bring all data back."""
import json
import re
import shlex
import subprocess

from .. import places
from .world import World


def advice(said: str, purpose: str) -> list[str]:
    return shlex.split(re.search(rf"^To {purpose}: aviary (.*)", said, re.MULTILINE)[1])


def start_trial(world: World) -> None:
    """Starts the ensemble that the operator means later. Its spec has the same file name, in another folder."""
    file = world.folder / "trial" / world.file.name
    file.parent.mkdir(exist_ok=True)
    file.write_text(json.dumps({"ensemble": "trial", "servers": 1, "ports": places.free_port()}))
    world.do("up", file, "--detach")


def purge_and_undo(world: World, *words: str, restarts: bool = False) -> None:
    world.stop_application()
    code, out, said = world.type("down", *words, "--purge")
    assert code == 0 and out.startswith(f"{world.spec['ensemble']} is down"), out
    world.do("down", "trial", "--purge", "--no-undo")
    if restarts := restarts or world.random.random() < 0.5:
        world.do("up", world.write_spec(), "--detach")
    code, _, said = world.type(*advice(said, "bring everything back"))
    assert code == 0
    if restarts:
        world.do(*advice(said, "free the space now"))
    world.start_application()


def wrong_folder(world: World) -> None:
    start_trial(world)
    world.write_spec()
    machine, wrapper = world.aviary, world.aviary.wrapper
    machine.wrapper = ("env", "--chdir", world.folder, *wrapper)
    try:
        purge_and_undo(world, world.file.name)
    finally:
        machine.wrapper = wrapper


def wrong_current_ensemble(world: World) -> None:
    start_trial(world)
    world.do("use", world.spec["ensemble"])
    purge_and_undo(world)


def wrong_order(world: World) -> None:
    """The operator keeps one server's data, empties the others, and starts those first."""
    world.stop_application()
    rows = world.aviary.status()["servers"]
    kept = next(row for row in rows if row["mode"] == "leader")
    name = world.spec["ensemble"]
    world.do("down", "--ensemble", name)
    for row in rows:
        if row is not kept:
            host = world.hosts.state(int(row["client"].partition(":")[0].rpartition(".")[2])) if world.hosts else world.aviary.folder / "home"
            subprocess.run(["rm", "-r", host / name / str(row["id"]) / "data/version-2"], check=True)
    assert world.type("start", *(row["id"] for row in rows if row is not kept), "--ensemble", name)[0] == 69
    # Empty servers that found an ensemble wait two seconds for the others.
    assert world.type("wait", "--for", "leader", "--ensemble", name, "--timeout", 4)[0] == 69, "the empty servers have begun a history"
    assert world.type("start", kept["id"], "--ensemble", name)[0] == 69
    code, out, err = world.type("status", "--ensemble", name)
    assert code == 69, "the empty servers have begun a history"
    for _ in range(2):
        words = shlex.split(re.findall(r"aviary (recover[^\n'.#]*)", out + err)[-1])
        _, out, err = world.type(*words)
    # EMERGENCY.md has the step after the plan.
    assert "serves again" in world.do(*[word.replace("--plan", "--accept-loss") for word in words])
    world.start_application()
