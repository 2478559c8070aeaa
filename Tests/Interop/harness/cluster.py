"""A real Kubernetes with three nodes and a DNS cache of 30 s (kubernetes/cluster.sh), and the ensembles that tests install there."""
import base64
import contextlib
import fcntl
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Iterator

import pytest

from . import places
from .chart import CHART
from .waiting import eventually

FILES = pathlib.Path(__file__).with_name("kubernetes")
FOLDER = pathlib.Path(os.environ.get("AVIARY_CLUSTER") or places.TOOLS / "cluster")
IMAGE = {"Env": ["PATH=/usr/local/bin:/bin", "container=oci"], "User": "1000:1000", "WorkingDir": "/home/zookeeper",
         "Entrypoint": ["aviary", "entrypoint"], "Cmd": ["zkServer.sh", "start-foreground"]}
# The words that run a command in the cluster's network.
INSIDE = [str(FILES / "cluster.sh"), "exec", str(FOLDER)]
# It exists if this run has started the cluster. Workers inherit the variable.
STARTED = FOLDER / "state" / os.environ.setdefault("AVIARY_TEST_RUN", uuid.uuid4().hex)


def say(line: str) -> None:
    """Writes a measured time to standard error; pytest shows it with -s."""
    os.write(2, f"\nkubernetes: {line}\n".encode())


def obstacle() -> str | None:
    """Returns why no cluster can start on this machine."""
    if sys.platform != "linux" or os.geteuid() != 0:
        return "a cluster needs Linux and root"
    if not os.path.isdir("/sys/fs/cgroup/memory") and not os.access("/sys/fs/cgroup/cgroup.subtree_control", os.W_OK):
        return "a cluster needs cgroups that it may write"
    if not (FOLDER / "tools" / "bin" / "coredns").exists() and not shutil.which("micromamba"):
        return "the cluster's programs come from conda-forge, and there is no micromamba"
    if subprocess.run(["unshare", "--net", "--mount", "--pid", "--cgroup", "--fork", "true"], capture_output=True).returncode:
        return "this machine allows no namespaces"
    # Without it, the rules of kube-proxy do not see packets between pods. Docker no longer loads it.
    if not os.path.exists("/proc/sys/net/bridge") and subprocess.run("modprobe br_netfilter", shell=True, capture_output=True).returncode:
        return "a cluster needs the kernel module br_netfilter, and 'modprobe br_netfilter' fails"
    return None


def script(verb: str, *words: object) -> None:
    ran = subprocess.run([FILES / "cluster.sh", verb, FOLDER, *map(str, words)], text=True, capture_output=True,
                         env={**os.environ, "NODES": "3", "VOLUMES": "300"})
    assert ran.returncode == 0, ran.stdout + ran.stderr


def add_image(binary: str, *names: str, tool: pathlib.Path | None = None) -> None:
    with tempfile.TemporaryDirectory() as root:
        os.chmod(root, 0o755)
        subprocess.run([places.ROOT / "docker" / "assemble.sh", binary, root], check=True)
        if tool:
            shutil.copy(tool, f"{root}/usr/local/bin")
        for name in names:
            script("image", name, root, json.dumps(IMAGE))


def prepare() -> None:
    if not obstacle():
        script("install")


def start() -> None:
    """Starts a cluster that has the binary under test as aviary:VERSION and aviary:new. It replaces one that a killed run has left."""
    script("down")
    script("up")
    version = re.search("^appVersion: (.*)", (CHART / "Chart.yaml").read_text(), re.M)
    assert version
    add_image(places.aviary_binary(), f"aviary:{version[1]}", "aviary:new")


@contextlib.contextmanager
def running() -> Iterator[None]:
    try:
        start()
        yield
    finally:
        script("down")


class Namespace:
    """A namespace at the level `restricted`, with one StatefulSet."""

    def __init__(self, inside: list[str] = INSIDE) -> None:
        self.inside, self.namespace, self.name = inside, f"test-{uuid.uuid4().hex[:6]}", "zk-zookeeper"
        self.writers: list[Writer] = []
        # Only clients that use the pods' names need a roll that waits for DNS.
        self.values: dict = {"dnsCacheSeconds": 0}
        self.client: dict = {}  # further arguments of kazoo, for `ask` and new writers
        self.kubectl("create", "namespace", self.namespace)
        self.kubectl("label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")

    def run(self, *words: object, text: str | None = None, check: bool = True) -> str:
        ran = subprocess.run([*self.inside, *map(str, words)], input=text or "", text=True, capture_output=True, timeout=400)
        assert not check or ran.returncode == 0, f"{words}: {ran.stdout}{ran.stderr}"
        return ran.stdout if check else ran.stdout + ran.stderr

    def kubectl(self, *words: object, text: str | None = None, check: bool = True) -> str:
        return self.run("kubectl", "-n", self.namespace, *words, text=text, check=check)

    def get(self, *words: object) -> dict:
        return json.loads(self.kubectl("get", *words, "-o", "json"))

    def helm(self, values: dict, chart: pathlib.Path = CHART) -> None:
        """Installs or upgrades the release `zk`, with the command of the manual."""
        values = self.values | values
        self.run("helm", "-n", self.namespace, "upgrade", "--install", "zk", chart, "-f", "-", text=json.dumps(values))

    def apply(self, manifests: str) -> None:
        self.kubectl("apply", "-f", "-", text=manifests)

    def pod(self, ordinal: int) -> str:
        return f"{self.name}-{ordinal}"

    def pods(self) -> dict[int, dict]:
        found = {each["metadata"]["name"].removeprefix(self.name + "-"): each for each in self.get("pods")["items"]}
        return {int(ordinal): each for ordinal, each in found.items() if ordinal.isdigit()}

    def starts(self) -> dict[int, tuple[str, int]]:
        """Returns what changes when the server of a pod restarts."""
        return {ordinal: (each["metadata"]["uid"], each["status"]["containerStatuses"][0]["restartCount"])
                for ordinal, each in self.pods().items()}

    def aviary(self, ordinal: int, *words: object, check: bool = True) -> str:
        return self.kubectl("exec", self.pod(ordinal), "--", "aviary", *words, check=check)

    def program(self, name: str) -> list[str]:
        return ["env", f"KAZOO={json.dumps(self.client)}", sys.executable, str(FILES / name)]

    def ask(self, ordinal: int, *words: object) -> dict:
        """Asks one server with a session of kazoo, and returns its mode, members and the data of the znodes in `words`."""
        return json.loads(self.run(*self.program("ask.py"), self.pods()[ordinal]["status"]["podIP"], *words))

    def leader(self) -> int:
        return eventually(lambda: [each for each in self.pods() if self.ask(each)["mode"] == "leader"], 60, "a leader")[0]

    def events(self) -> list[str]:
        return [each["message"] for each in self.get("events", "--field-selector", "involvedObject.kind=StatefulSet")["items"]]

    def is_ready(self, count: int) -> bool:
        """Whether there are exactly this many pods, all ready and of the newest template."""
        whole = self.get("statefulset", self.name)
        status = whole["status"]
        if status.get("observedGeneration") != whole["metadata"]["generation"]:
            return False
        if [status.get(key, 0) for key in ("replicas", "readyReplicas", "updatedReplicas")] != [count] * 3:
            return False
        pods = self.pods()
        return sorted(pods) == list(range(count)) and not any(
            each["metadata"].get("deletionTimestamp") or not each["status"]["containerStatuses"][0]["ready"] for each in pods.values())

    def wait_ready(self, count: int, seconds: int = 240) -> None:
        eventually(lambda: self.is_ready(count), seconds, f"{count} ready pods", every=1.5)

    def wait_members(self, count: int, seconds: int = 240) -> None:
        self.wait_ready(count, seconds)
        eventually(lambda: self.ask(0)["members"] == list(range(1, count + 1)), 60, f"{count} members", every=1.5)

    def wait_secret(self, is_on: bool = True, phases: tuple[str, ...] = ("required", "complete")) -> str:
        """Waits until all servers require one secret from each other, or none, and returns its id."""
        def agreed() -> str | None:
            addresses = [each["status"]["podIP"] for each in self.pods().values()]
            found = json.loads(self.run("env", f"PYTHONPATH={places.INTEROP}", *self.program("stranger.py"), *addresses))
            ids = {each["id"] for each in found}
            is_done = all(each["phase"] in phases and each["open"] != is_on for each in found)
            return ids.pop() if is_done and len(ids) == 1 else None
        return eventually(agreed, 240, "the secret of all servers", 1)

    def lose(self, *ordinals: int) -> None:
        """Deletes pods with their volumes, and waits until new ones have taken their places."""
        old = {each: self.get("pvc", f"data-{self.pod(each)}")["metadata"]["uid"] for each in ordinals}
        self.kubectl("delete", "pvc", *(f"data-{self.pod(each)}" for each in ordinals), "--wait=false")
        self.kubectl("delete", "pod", *map(self.pod, ordinals), *(["--grace-period=1"] if len(ordinals) * 2 > len(self.pods()) else []))
        for each, uid in old.items():
            eventually(lambda each=each, uid=uid: self.get("pvc", f"data-{self.pod(each)}")["metadata"]["uid"] != uid, 90, "a new claim", 0.5)

    def certify(self, folder: pathlib.Path, name: str) -> dict:
        """Gives an application its Secret with the command of the manual, and returns the arguments of kazoo."""
        self.apply(self.aviary(0, "tls", "secret", name))
        for file, content in self.get("secret", f"{self.name}-tls-{name}")["data"].items():
            (folder / f"{name}-{file}").write_bytes(base64.b64decode(content))
        own = str(folder / f"{name}-client.pem")
        return {"use_ssl": True, "ca": str(folder / f"{name}-ca.pem"), "certfile": own, "keyfile": own}

    @contextlib.contextmanager
    def down(self, ordinal: int) -> Iterator[None]:
        """Keeps a pod terminating without its server, as on a silent node."""
        self.kubectl("patch", "pod", self.pod(ordinal), "-p", '{"metadata": {"finalizers": ["example.com/silent"]}}')
        try:
            self.kubectl("delete", "pod", self.pod(ordinal), "--wait=false")
            eventually(lambda: self.pods()[ordinal]["status"]["phase"] != "Running", 120, "the end of the server", 1)
            yield
        finally:
            self.kubectl("patch", "pod", self.pod(ordinal), "-p", '{"metadata": {"finalizers": null}}')

    def kill(self, ordinal: int) -> None:
        """Kills the server of a pod, without the API server."""
        self.run("sh", "-c", f"for pid in $(pgrep -f '^aviary entrypoint'); do grep -qz '^HOSTNAME={self.pod(ordinal)}$' /proc/$pid/environ "
                 f"&& grep -qF .{self.namespace}.svc /proc/$pid/root/etc/hosts && kill -9 $pid; done", check=False)

    def names(self, count: int = 3) -> str:
        """Returns the connect string with the names of the pods."""
        return ",".join(f"{self.pod(each)}.{self.name}-headless.{self.namespace}.svc.cluster.local:2181" for each in range(count))

    def event(self, words: str, seconds: int = 120) -> str:
        """Waits for an event with these words, and returns its text."""
        return eventually(lambda: [each for each in self.events() if words in each], seconds, f"the event '{words}'", 2)[-1]

    def writer(self, hosts: str | None = None) -> "Writer":
        self.writers.append(Writer(self, hosts))
        return self.writers[-1]

    def report(self) -> str:
        parts = [self.kubectl("get", "pods,pvc", "-o", "wide", check=False), self.kubectl("events", check=False)[-5000:]]
        for pod in self.kubectl("get", "pods", "-o", "name").split():
            lines = [line for line in self.kubectl("logs", pod, check=False).splitlines() if not line.startswith("zoo.cfg: ")]
            parts.append(f"--- {pod}\n" + "\n".join(lines[-40:]))
        return "\n".join(parts + [each.log() for each in self.writers])

    def close(self) -> None:
        for each in self.writers:
            each.close()
        self.kubectl("delete", "statefulsets,deployments", "--all")
        self.kubectl("delete", "pods", "--all", "--grace-period=1", check=False)


class Writer:
    """kubernetes/writer.py, connected to the service for clients."""

    def __init__(self, space: Namespace, hosts: str | None) -> None:
        self.errors = tempfile.TemporaryFile("w+")
        self.process = subprocess.Popen([*space.inside, *space.program("writer.py"), hosts or f"{space.name}.{space.namespace}:2181"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.errors, text=True)
        self.pause()

    def ask(self, word: str) -> str:
        assert self.process.stdin and self.process.stdout
        print(word, file=self.process.stdin, flush=True)
        return self.process.stdout.readline()

    def pause(self) -> float:
        """Returns the longest pause since the last call, in seconds."""
        return json.loads(self.ask("pause"))

    def check(self) -> None:
        """Ends the writes. All acknowledged ones must be there, and the session must be the first one."""
        result = json.loads(self.ask("end"))
        assert result["writes"] > 0 and result["missing"] == 0 and result["session"], result

    def log(self) -> str:
        self.errors.seek(0)
        return "--- writer\n" + self.errors.read()[-3000:]

    def close(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()
        self.process.wait(90)


@pytest.fixture(scope="module")
def module_cluster() -> None:
    """All tests of a run share one cluster, also those of other workers. A test that disturbs it needs the marker `alone`."""
    if reason := obstacle():
        pytest.skip(reason)
    FOLDER.mkdir(parents=True, exist_ok=True)
    with open(FOLDER / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not STARTED.exists():
            with contextlib.ExitStack() as after_failure:
                after_failure.callback(script, "down")
                start()
                STARTED.touch()
                after_failure.pop_all()


def pytest_sessionfinish(session: pytest.Session) -> None:
    if not hasattr(session.config, "workerinput") and os.path.exists(STARTED):
        script("down")


@pytest.fixture
def cluster(module_cluster: None, request: pytest.FixtureRequest) -> Iterator[Namespace]:
    """A namespace of its own. If the test fails, its events and the ends of its logs are printed."""
    space = Namespace()
    yield space
    if getattr(request.node, "report_call", None) is None or request.node.report_call.failed:
        print(space.report())
    space.close()
