"""What happens in an operator's life. A step returns False, and does nothing, if it does not fit the ensemble."""
import copy
import os
import shutil
import signal
import subprocess
import time

from .. import closed, places, trees
from ..full import Filler
from ..launcher import steps_until
from ..waiting import eventually
from .slips import wrong_current_ensemble, wrong_folder, wrong_order
from .world import World


def any_server(world: World) -> dict:
    return world.random.choice(world.aviary.status()["servers"])


def host_of(row: dict) -> int:
    return int(row["client"].partition(":")[0].rpartition(".")[2])


def present_servers(world: World) -> list[dict]:
    """Gives the spec the ids of today, as `aviary spec` would."""
    world.spec["servers"] = [{"id": row["id"], "host": world.hosts.address(host_of(row))} for row in world.aviary.status()["servers"]]
    return world.spec["servers"]


def free_hosts(world: World) -> list[str]:
    taken = [each["host"] for each in world.spec["servers"]]
    return [host for number in world.hosts.all if (host := world.hosts.address(number)) not in taken and number not in world.lost_hosts]


def edit_setting(world: World) -> None:
    """The first key needs restarts, and the second one none."""
    world.spec["config"][world.random.choice(["tickTime", "maxClientCnxns"])] += 10


def edit_size(world: World) -> None:
    if not world.hosts:
        world.spec["servers"] = world.random.choice([count for count in (3, 4, 5) if count != world.spec["servers"]])
    elif len(servers := present_servers(world)) > 3:
        servers.remove(world.random.choice(servers))
    elif free_hosts(world):
        servers.append({"id": world.last_id + 1, "host": free_hosts(world)[0]})


def apply(world: World) -> None:
    world.random.choice([edit_setting, edit_size])(world)
    world.do("apply", world.write_spec())


def scale(world: World) -> bool | None:
    if world.hosts:
        return False
    edit_size(world)
    world.do("scale", world.spec["servers"])
    world.write_spec()


def replace(world: World) -> None:
    world.do("replace", any_server(world)["id"])


def tidy_up(world: World) -> None:
    """The operator replaces a server, and later names it again."""
    old = any_server(world)["id"]
    world.do("replace", old)
    for verb in ("stop", "kill", "restart"):
        assert world.type(verb, old)[0] == 64
    world.do("remove", old)


def patch(world: World) -> None:
    """A server is stopped for work on its host, while a job applies the spec and a loop goes on too early."""
    rows = world.aviary.status()["servers"]
    first, *others = world.random.sample([row["id"] for row in rows], len(rows))
    world.do("stop", first)
    world.check_status()
    world.do("apply", world.write_spec())
    if world.hosts or world.spec.keys() & {"tls", "backup", "supervise"}:
        assert world.type("stop", *others[:(len(rows) - 1) // 2])[0] == 1 and world.look().has_majority
    world.do("start", first)
    world.do("restart", *others)


def run_a_job(world: World) -> bool | None:
    """A fresh machine applies the spec, and leaves no supervisor behind."""
    if not world.hosts:
        return False
    own, world.aviary = world.aviary, world.new_machine()
    assert "aviary attach" in world.type(world.random.choice(["plan", "apply", "check"]), world.write_spec())[2]
    world.do("attach", world.file, "--key", world.key)
    world.do("apply", world.file)
    assert world.aviary.status()["supervisor"]["pid"] is None
    world.aviary = own


def move(world: World) -> bool | None:
    if not world.hosts or not free_hosts(world):
        return False
    world.random.choice(present_servers(world))["host"] = free_hosts(world)[0]
    world.do("apply", world.write_spec())


def roll(world: World) -> None:
    world.do("roll")


def move_leader(world: World) -> None:
    world.do("leader", "move", any_server(world)["id"])


def upgrade(world: World) -> bool | None:
    if world.runtime == "docker":
        return False
    program = shutil.copy(places.aviary_binary(), world.folder / f"aviary-{world.random.getrandbits(32)}")
    world.do("roll", "--binary", program)
    if world.hosts:
        os.unlink(program)


def renew(world: World) -> bool | None:
    if "tls" not in world.spec:
        return False
    world.do("tls", "replace-ca")
    world.withdrawn.append(world.options)
    world.start_application(is_new=True)
    world.do("tls", "replace-ca", "--finish")
    world.guests.clear()


def share(world: World) -> bool | None:
    """Gives /guest to a new application, or to none. Its former owner loses it."""
    if "tls" not in world.spec:
        return False
    world.spec["applications"] = {"shop": {"path": "/shop", "certificate": [f"CN=shop{number}" for number in range(16)], "quota": {"znodes": 10**6}}}
    world.guests = [(options, False) for options, _ in world.guests[-2:]]
    if world.random.random() < 0.7:
        name = f"guest{world.random.getrandbits(32)}"
        world.spec["applications"][name] = {"path": "/guest"}
        world.guests.append((closed.application(world.do, world.folder / name), True))
    world.do("apply", world.write_spec())


def revoke(world: World) -> bool | None:
    if "tls" not in world.spec:
        return False
    old = closed.application(world.do, world.folder / str(world.random.getrandbits(32)) / f"shop{len(world.withdrawn)}")
    world.do("tls", "revoke", old["certfile"])
    world.guests.append((old, False))


def cure(world: World) -> bool | None:
    """A new application fills the tree or its quota. Its owner changes the quota, revokes it, restores its subtree and removes it."""
    if share(world) is False:
        return False
    name = f"greedy{world.random.getrandbits(32):x}"
    own = world.spec["applications"][name] = {"path": f"/{name}", "quota": {"bytes": world.random.choice(["1MB", "1GB"])}}
    world.do("apply", world.write_spec())
    options = closed.application(world.do, world.folder / name)
    session = closed.session(any_server(world)["client"], options)
    good = Filler(session, own["path"])
    good.paths.append(path := trees.create(session, f"/{name}/good", b"x" * 50_000))
    moment = trees.get(session, path)[1].mzxid
    good.clear()
    good.fill(locks=False)
    own["quota"] = {"bytes": "500KB", "znodes": 1000}
    for words in world.random.sample([["apply", world.write_spec()], ["tls", "revoke", name]], 2):
        world.do(*words)
    assert not closed.reads(any_server(world)["client"], options, own["path"])
    del world.spec["applications"][name]
    for words in world.random.sample([["apply", world.write_spec()], ["restore", "--to", hex(moment), "--path", own["path"]]], 2):
        world.do(*words)
    assert world.do("cli", "ls", own["path"]) == "[good]\n"
    world.guests.append((options, False))


def complete_backup(world: World) -> None:
    """A restore keeps only what the backup has, so the application stops first."""
    world.stop_application()
    stopped = time.time()

    def has_all() -> bool:
        now, backup = time.time(), world.aviary.status()["backup"]
        assert now - backup["behindMs"] / 1000 > stopped + 2, backup
        return True
    eventually(has_all, 90, "a complete backup", every=0.5)


def restore(world: World) -> bool | None:
    if "backup" not in world.spec:
        return False
    complete_backup(world)
    restore_backup(world)


def restore_backup(world: World) -> None:
    for words in (["down"], ["restore"], ["up", "--detach"]):
        world.do(*words)
    world.start_application()


def interrupt(world: World) -> None:
    world.random.choice([edit_setting, edit_size])(world)
    command = world.aviary.begin("apply", world.write_spec())
    world.say(f"  interrupted after {steps_until(command, world.random.randint(2, 4))}")
    command.send_signal(world.random.choice([signal.SIGKILL, signal.SIGINT]))
    world.follow_advice(command.communicate(timeout=120)[1].partition("interrupted")[2])


def go_back(world: World) -> None:
    """Applies an edit, whole or in part, and then the former spec."""
    if world.hosts:
        present_servers(world)
    former = copy.deepcopy(world.spec)
    world.random.choice([edit_setting, edit_size])(world)
    if takes_data := "tls" in former and world.random.random() < 0.5:
        world.spec["applications"] = {"mistake": {"path": "/shop"}}
        world.stop_application()
    command = world.aviary.begin("apply", world.write_spec())
    world.say(f"  going back after {steps_until(command, world.random.choice([2, 4, 1000]))}")
    command.kill()
    command.communicate()
    world.spec = former
    world.last_id += 1
    world.do("apply", world.write_spec(), *(["--undo-acls"] if takes_data and "applications" not in former else []))
    if takes_data:
        world.start_application()


def kill(world: World) -> None:
    world.do("kill", any_server(world)["id"])


def lose_host(world: World) -> bool | None:
    if not world.hosts or not free_hosts(world):
        return False
    server = world.random.choice(present_servers(world))
    number = int(server["host"].rpartition(".")[2])
    world.hosts.crash(number)
    world.lost_hosts.add(number)
    server.update(id=world.last_id + 1, host=free_hosts(world)[0])
    world.do("apply", world.write_spec())


def bring_host_back(world: World) -> bool | None:
    if not world.lost_hosts:
        return False
    number = world.lost_hosts.pop()
    world.hosts.boot(number)
    world.follow_advice()
    eventually(lambda: not world.hosts.processes_of(number), 30, "the end of the former server")


def fill_disk(world: World) -> bool | None:
    """The server's data moves to a disk without room. EMERGENCY.md says to replace the server."""
    if world.runtime == "docker":
        return False
    row = any_server(world)
    there = ["nsenter", "-m", "-t", str(world.hosts.processes[host_of(row)].pid)] if world.hosts else []
    home = "/var/lib/aviary/orders" if world.hosts else world.aviary.folder / "home/orders"
    data = f"{home}/{row['id']}/data"
    world.do("stop", row["id"])
    subprocess.run([*there, "sh", "-ec", f"mv {data} {data}.old; mkdir {data}; mount -t tmpfs -o size=32m full {data}; "
                    f"cp -a --sparse=always {data}.old/. {data}; rm -r {data}.old; ! cat /dev/zero >{data}/filler 2>/dev/null"], check=True)
    try:
        world.type("start", row["id"])
        world.do("replace", row["id"])
    finally:
        subprocess.run([*there, "sh", "-c", f"umount -lq {data} {home}/removed/{row['id']}-*/data"], capture_output=True)


def lose_folder(world: World) -> bool | None:
    if world.runtime == "docker" or not world.hosts and "backup" not in world.spec:
        return False
    if not world.hosts:
        complete_backup(world)
    world.aviary.switch_off()
    shutil.rmtree(world.aviary.folder)
    world.aviary = world.new_machine()
    if world.hosts:
        world.follow_advice(world.type("status", world.file)[2])
    else:
        world.do("attach", world.backup, "--key", world.key)
        restore_backup(world)


def copy_folder(world: World) -> None:
    world.copies.append(world.new_machine())
    world.aviary.copy_to(world.copies[-1])


def use_old_copy(world: World) -> bool | None:
    if not world.copies:
        return False
    old = world.copies.pop(0)
    copy_folder(world)
    world.aviary.switch_off()
    world.aviary = old
    world.do("up", "--detach")


def two_machines(world: World) -> bool | None:
    if not world.hosts:
        return False
    copy_folder(world)
    first = world.aviary.begin("roll")
    steps_until(first, 1)
    first.send_signal(signal.SIGSTOP)
    try:
        code, _, err = world.copies[-1]("roll")
    finally:
        first.send_signal(signal.SIGCONT)
    said = first.communicate(timeout=300)
    assert code == 1 and f"process {first.pid}" in err, f"two changes have run at once: {err}"
    assert first.returncode == 0, said


def use_standby(world: World) -> bool | None:
    """The supervisor of another machine takes over. The first machine returns, and must not restore its frozen backup."""
    if not world.hosts or "backup" not in world.spec:
        return False
    complete_backup(world)
    first, world.aviary = world.aviary, world.new_machine()
    world.do("attach", world.file, "--key", world.key)
    world.do("supervise", "--detach")
    first.switch_off()
    world.start_application()
    world.check()
    complete_backup(world)
    assert first.status()["backup"]["elsewhere"]
    world.do("down")
    code, _, err = first("restore")
    assert code == 1 and "keeps the backup. Restore on" in err, err
    restore_backup(world)


STEPS = (apply, scale, replace, move, roll, upgrade, renew, restore, interrupt, kill, lose_host, bring_host_back, fill_disk, lose_folder,
         use_old_copy, two_machines, move_leader, share, revoke, cure, use_standby, go_back, wrong_folder, wrong_current_ensemble,
         wrong_order, tidy_up, patch, run_a_job)


def live(world: World, count: int) -> None:
    try:
        world.begin()
        world.is_strict = True
        if world.hosts:
            copy_folder(world)
        while count:
            step = world.random.choice(STEPS)
            if step(world) is not False:
                world.say(f"that was: {step.__name__}")
                world.check()
                count -= 1
    finally:
        world.end()
