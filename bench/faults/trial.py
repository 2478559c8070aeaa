"""One row on one system. It needs a process of its own, because it changes the namespaces of that process."""
from __future__ import annotations

import asyncio
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import time
from dataclasses import asdict, dataclass, field
from time import monotonic as now

from peers import places

from .clients import Client, EtcdClient, ask, waits
from .machine import Machine
from .network import address
from .rows import ROWS
from .world import World

RESULT = "result.json"
# When the doctor is asked, in seconds after the fault has begun. The first answer is due within ten.
DIAGNOSES = (7, 20)


@dataclass
class Result:
    # For the clients that began at the "sick" server and for the "others": p50, p99, longest, disconnects and expired.
    groups: dict[str, dict[str, float]]
    epochs: int
    # The longest delay of the rig itself.
    noise_ms: int
    facts: dict[str, object] = field(default_factory=dict)

    @staticmethod
    def load(path: pathlib.Path) -> Result:
        return Result(**json.loads(path.read_text()))


@dataclass(frozen=True)
class Trial:
    row: str
    system: str
    seconds: float
    config: list[str]
    # A folder for the logs, and for what an operator was told during the fault.
    keep: pathlib.Path | None

    def run(self) -> Result:
        # Other work of the machine must not be the fault. The nice value counts only within a session.
        with contextlib.suppress(OSError):
            os.setsid()
            os.setpriority(os.PRIO_PROCESS, 0, -10)
            pathlib.Path("/proc/self/autogroup").write_text("-10")
        with Machine() as machine:
            world = World(machine, self.system, ROWS[self.row].needs, self.config)
            with world.healing:
                result = asyncio.run(self.measure(world))
            if self.keep:
                self.keep.mkdir(parents=True, exist_ok=True)
                zero = next(moment for moment, text in world.notes if text.startswith("the fault begins"))
                (self.keep / "notes.txt").write_text("".join(f"{moment - zero:6.2f} {text}\n" for moment, text in world.notes if moment >= zero))
                for path in [*map(world.log_path, world.ids), *world.folder.glob("*.txt")]:
                    shutil.copy(path, self.keep)
                (self.keep / RESULT).write_text(json.dumps(asdict(result)))
        return result

    async def begin(self, world: World) -> list[asyncio.Task[None]]:
        """Starts the servers, and at each of them one writer and three idle clients."""
        for server in reversed(world.ids):
            world.start(server)
        if await world.serving(world.ids, 90) is None:
            raise SystemExit("the servers do not start:\n" + world.log_path(1).read_text()[-2000:])
        world.leader = world.ids[[await world.role(server) for server in world.ids].index("leader")]
        world.followers = [server for server in world.ids if server != world.leader]
        world.sick = world.followers[-1] if self.row.startswith("follower") else world.leader
        if world.needs.megabytes:
            filler = await world.client(world.leader)
            for number in range(world.needs.megabytes * 10):
                await filler.create(f"/big{number}", os.urandom(100_000))
        kind, count = (EtcdClient, 1) if self.system == "etcd" else (Client, 4)
        world.clients = [kind(server, world.ids, world.needs.session, world.note) for server in world.ids for _ in range(count)]
        tasks = [asyncio.create_task(client.run(None if number % count else world.needs.write_size))
                 for number, client in enumerate(world.clients)]
        await asyncio.sleep(4)
        for client in world.clients:
            client.forget()
        return tasks

    async def measure(self, world: World) -> Result:
        tasks = await self.begin(world)
        epoch, end, noise = max(client.epoch for client in world.clients), now() + self.seconds, 0.0
        world.note(f"the fault begins at {time.strftime('%T')}.{int(time.time() % 1 * 1000):03}; leader {world.leader}, sick {world.sick}")
        fault = asyncio.ensure_future(ROWS[self.row].fault(world) or asyncio.sleep(0))
        if self.keep and self.system == "aviary":
            tasks += [asyncio.create_task(diagnose(world, after)) for after in DIAGNOSES]
        while (before := now()) < end:
            await asyncio.sleep(0.05)
            noise = max(noise, now() - before - 0.05)
        if not fault.cancel():
            fault.result()
        groups = {"others": [client for client in world.clients if client.home != world.sick],
                  "sick": [client for client in world.clients if client.home == world.sick]}
        figures = {name: waits(group) for name, group in groups.items()}
        world.facts |= {"sick": world.sick, "sick is": await world.role(world.sick)}
        world.facts["last writes at others, ms"] = [round(client.times[-1] * 1000) for client in groups["others"] if client.times]
        world.healing.close()
        world.note("the fault ends")
        exits = {server: process.poll() for server, process in world.processes.items() if process.poll() is not None}
        world.facts |= {"exits": exits, "healed after": await world.serving([each for each in world.ids if each not in exits], 25)}
        # A client learns only now that its session has expired.
        await asyncio.sleep(3)
        for name, group in groups.items():
            figures[name].update(disconnects=sum(client.disconnects for client in group), expired=sum(client.expiries for client in group))
        return Result(figures, max(client.epoch for client in world.clients) - epoch, round(noise * 1000), world.facts)


async def diagnose(world: World, after: int) -> None:
    """Notes what an operator is told."""
    async def command(verb: str) -> None:
        servers = ",".join(f"{address(server)}:2181" for server in world.ids)
        process = world.machine.spawn([places.aviary_binary(), verb, "-s", servers], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                      env={"HOME": world.folder})
        while process.poll() is None:
            await asyncio.sleep(0.1)
        world.note(f"{verb}, asked at {after} s:\n{process.communicate()[0].decode()}exit {process.returncode}")

    async def figures(server: int) -> None:
        (world.folder / f"{server}.mntr-{after}.txt").write_text(await ask(server, 2181, "mntr"))

    async def readiness() -> None:
        answer = await ask(world.sick, 8080, "GET /readyz HTTP/1.0\r\n\r\n", 5)
        world.note(f"/readyz of the sick server, asked at {after} s: {answer[9:12]}")
    await asyncio.sleep(after)
    await asyncio.gather(command("status"), command("doctor"), readiness(), *map(figures, world.ids))
