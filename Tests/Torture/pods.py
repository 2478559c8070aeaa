#!/usr/bin/env python3
"""Deletes, evicts, kills, scales and rolls the pods of the Helm chart by a seed, and loses volumes. checker.py judges the clients.

    Tests/Torture/pods.py --seconds 1800 --seed 7

It starts a cluster of its own, and so needs what Tests/Interop/harness/kubernetes/cluster.sh needs.
"""
import argparse
import collections
import json
import pathlib
import random
import subprocess
import sys
import tempfile
import threading
import time
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Interop"))

from conformance import zkwire as w  # noqa: E402
from harness import cluster as clusters  # noqa: E402
from harness.waiting import Late, eventually  # noqa: E402
from torture import Run  # noqa: E402
from world import World  # noqa: E402


class PodServer:
    def __init__(self, address: str) -> None:
        self.address = address

    def session(self, **more: float) -> w.Session:
        return w.Session(self.address, 2181, **more)


class Pods(World):
    """The ensemble, as a run of the torture program needs it. Clients reach it through its service."""

    def __init__(self) -> None:
        self.space, self.count = clusters.Namespace(inside=[]), 3
        self.network = types.SimpleNamespace(client=2181, prefix_of_clients=[])
        self.space.helm({"replicaCount": self.count})
        self.service = self.space.get("service", self.space.name)["spec"]["clusterIP"]

    def door(self, number: int) -> str:
        return self.service

    def wait_ready(self, seconds: int = 300) -> None:
        self.space.wait_members(self.count, seconds)
        self.servers = {ordinal + 1: PodServer(each["status"]["podIP"]) for ordinal, each in sorted(self.space.pods().items())}


class Faults:
    """Each fault comes while earlier ones may still go on. Only the loss of volumes waits until all members have the data."""

    def __init__(self, pods: Pods, seed: int, run: Run) -> None:
        self.pods, self.space, self.run, self.random = pods, pods.space, run, random.Random(seed)
        self.complaints: list[str] = []
        self.counts: collections.Counter[str] = collections.Counter()
        self.notes: collections.Counter[str] = collections.Counter()
        self.found_nothing: dict[str, int] = {}
        self.over = threading.Event()

    def go_on(self, seconds: float) -> None:
        watcher = threading.Thread(target=self.watch_histories)
        watcher.start()
        try:
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                fault = self.random.choice((self.delete, self.evict, self.kill, self.scale, self.scale, self.roll, self.lose_volumes,
                                            self.mistype, self.change_port, self.replace, self.lose_rights, self.roll_by_names, self.go_back))
                self.run.say(f"{fault.__name__} {fault(self.random.randrange(self.pods.count))}")
                self.counts[fault.__name__] += 1
                time.sleep(self.random.uniform(0, 12))
        finally:
            self.over.set()
            watcher.join()

    def delete(self, ordinal: int) -> str:
        return self.space.kubectl("delete", "pod", self.space.pod(ordinal), "--wait=false", check=False).strip()

    def evict(self, ordinal: int) -> str:
        name = self.space.pod(ordinal)
        eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})
        path = f"/api/v1/namespaces/{self.space.namespace}/pods/{name}/eviction"
        return name + (" refused", "")["Success" in self.space.kubectl("create", "--raw", path, "-f", "-", text=eviction, check=False)]

    def kill(self, ordinal: int) -> str:
        self.space.kill(ordinal)
        return self.space.pod(ordinal)

    def scale(self, ordinal: int) -> str:
        self.pods.count = self.random.choice([each for each in (1, 3, 3, 4, 5, 5) if each != self.pods.count])
        self.space.kubectl("scale", "statefulset", self.space.name, "--replicas", self.pods.count)
        return f"to {self.pods.count}" + (self.roll(ordinal) if self.random.random() < 0.3 else "")

    def roll(self, ordinal: int) -> str:
        count = self.random.randrange(500, 5000)
        self.space.kubectl("set", "env", f"statefulset/{self.space.name}", f"ZOO_CFG_snapCount={count}")
        return f" with snapCount={count}"

    def lose_volumes(self, ordinal: int) -> str:
        self.pods.wait_ready()
        lost = self.random.sample(range(self.pods.count), (self.pods.count - 1) // 2)
        if lost:
            self.space.lose(*lost)
            self.pods.wait_ready()
        return str(lost)

    def mistype(self, ordinal: int) -> str:
        """A roll to a wrong image, while another pod is down."""
        if self.pods.count < 3:
            return "not with one pod"
        self.pods.wait_ready()
        image, writer = self.space.pods()[0]["spec"]["containers"][0]["image"], self.space.writer()
        with self.space.down(0):
            self.space.kubectl("set", "image", f"statefulset/{self.space.name}", "zookeeper=aviary:mistyped")
            time.sleep(20)
            self.space.kubectl("set", "image", f"statefulset/{self.space.name}", f"zookeeper={image}")
        return self.judge(writer)

    def go_back(self, ordinal: int) -> str:
        """A roll whose template fails at one ordinal, and `rollout undo`."""
        if self.pods.count < 3:
            return "not with one pod"
        self.pods.wait_ready()
        own, writer = self.space.pods()[0]["spec"]["containers"][0], self.space.writer()
        check = {"name": "check", "image": own["image"], "securityContext": own["securityContext"],
                 "command": ["sh", "-c", f"test $HOSTNAME != {self.space.pod(ordinal)}"]}
        self.space.kubectl("patch", "statefulset", self.space.name, "-p", json.dumps({"spec": {"template": {"spec": {"initContainers": [check]}}}}))
        eventually(lambda: "initContainers" in self.space.pods()[ordinal]["spec"], 300, "the failed pod", 1)
        self.space.kubectl("rollout", "undo", "statefulset", self.space.name)
        return f"from {self.space.pod(ordinal)} {self.judge(writer)}"

    def change_port(self, ordinal: int) -> str:
        self.pods.wait_ready()
        [old] = [each["value"] for each in self.space.pods()[0]["spec"]["containers"][0]["env"] if each["name"] == "AVIARY_POD_ADDRESS"]
        for address, seconds in ((old.replace(";2181", ";2182"), 12), (old, 0)):
            self.space.kubectl("set", "env", f"statefulset/{self.space.name}", f"AVIARY_POD_ADDRESS={address}")
            time.sleep(seconds)
        return "and back"

    def replace(self, ordinal: int) -> str:
        """Empties the record and the password, as a replace by Helm does."""
        self.pods.wait_ready()
        password = self.space.get("secret", f"{self.space.name}-operator")["data"]
        for kind, name in (("ConfigMap", "ensemble"), ("Secret", "operator")):
            self.space.kubectl("replace", "-f", "-", text=json.dumps({"apiVersion": "v1", "kind": kind, "metadata": {"name": f"{self.space.name}-{name}"}}))
        eventually(lambda: self.space.get("secret", f"{self.space.name}-operator").get("data") == password, 60, "the old password", 1)
        return "healed"

    def lose_rights(self, ordinal: int) -> str:
        binding = self.space.get("rolebinding", self.space.name) | {"metadata": {"name": self.space.name}}
        self.space.kubectl("delete", "rolebinding", self.space.name)
        time.sleep(self.random.uniform(5, 30))
        self.space.apply(json.dumps(binding))
        return "and back"

    def roll_by_names(self, ordinal: int) -> str:
        """A roll that waits for DNS, beside a client that uses the names of the pods."""
        if self.pods.count != 3:
            return "only with three pods"
        self.pods.wait_ready()
        self.space.kubectl("annotate", "statefulset", self.space.name, "aviary/dns-cache-seconds=30", "--overwrite")
        # DNS may still have addresses from before the last fault.
        time.sleep(35)
        writer = self.space.writer(self.space.names())
        self.roll(ordinal)
        result = self.judge(writer)
        self.space.kubectl("annotate", "statefulset", self.space.name, "aviary/dns-cache-seconds=0", "--overwrite")
        return result

    def judge(self, writer: clusters.Writer) -> str:
        self.pods.wait_ready()
        pause = writer.pause()
        try:
            writer.check()
        except AssertionError as error:
            self.complaints.append(f"a writer has noticed a roll: {error}")
        return f"with a pause of {pause} s"

    def watch_histories(self) -> None:
        """Every server that grants a session must have the first znode of the run, from the same transaction."""
        first = None
        while not self.over.wait(2):
            for ordinal, pod in self.space.pods().items():
                try:
                    session = PodServer(pod["status"]["podIP"]).session(timeout_ms=4000, io_timeout=1)
                    reply = session.call(w.EXISTS, w.Out().string("/r").bool(False).bytes())
                    session.close()
                except (KeyError, OSError, EOFError, w.Disconnected):
                    continue
                seen = reply.err or w.In(reply.body).stat().ctime
                first = first or seen
                self.notes["histories compared"] += 1
                if seen != first and seen not in (-4, -112, -118):
                    self.complaints.append(f"{self.space.pod(ordinal)} serves another history: {seen} in place of {first}")

    def heal(self) -> None:
        """Kubernetes and the pods do that."""

    def wait_healed(self) -> None:
        self.pods.wait_ready()

    def needless_elections(self) -> int:
        """Every fault may cause one."""
        return 0


def run_inside(seed: int, seconds: float) -> int:
    folder = tempfile.mkdtemp(prefix=f"aviary-pods-{seed}-")
    run = Run({"seed": seed, "kinds": ["aviary"], "processes": 2, "clients": 2, "session": 10000, "pause": 0.1, "keys": 6}, folder, seconds)
    run.world = pods = Pods()
    run.nemesis = Faults(pods, seed, run)
    try:
        pods.wait_ready()
        run.prepare()
        run.start_clients()
        run.nemesis.go_on(seconds)
        run.end()
    except Late as error:
        run.complaints.append(str(error))
    finally:
        run.let_clients_go()
    report = run.judge()
    print(json.dumps(report, indent=1))
    if report["complaints"]:
        print(pods.space.report(), f"The faults and the history are in {folder}", sep="\n")
    pods.space.close()
    return 1 if report["complaints"] else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=300)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--inside", action="store_true", help="this process is in the network of a running cluster")
    options = parser.parse_args()
    if options.inside:
        return run_inside(options.seed, options.seconds)
    if reason := clusters.obstacle():
        sys.exit(reason)
    with clusters.running():
        return subprocess.run([*clusters.INSIDE, sys.executable, __file__, *sys.argv[1:], "--inside"]).returncode


if __name__ == "__main__":
    sys.exit(main())
