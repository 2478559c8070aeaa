"""A container engine and the image. If no engine runs, the tests start one and stop it at the end.

With AVIARY_ENGINE=FOLDER they use no other engine, and theirs keeps its data there. That is for a container that has the socket of its host.
Do not set it beside an engine in the same network: both would write the same firewall rules.
"""
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile

from . import places
from .waiting import eventually

SETUP = places.ROOT / "Tests" / "Interop" / "setup-engine.sh"
MARK = f"aviary-interop-{os.getpid()}"
# The sockets of our own engine. Their paths must be short, and a later run finds an engine that a killed run has left.
SOCKETS = pathlib.Path("/run/aviary-test-engine")


class NoEngine(Exception):
    """The reason why this machine cannot run containers."""


class Engine:
    """Docker, and everything that the tests start with it. All of it is removed at the end."""

    def __init__(self):
        self.daemon = None
        self.former_host = os.environ.get("DOCKER_HOST")
        self.projects = []
        self.networks = []
        ran = subprocess.run([str(SETUP)], capture_output=True, text=True, timeout=400)
        if ran.returncode:
            raise NoEngine(f"no container engine: {(ran.stderr.strip().splitlines() or ['?'])[-1]}")
        # The client of the distribution can build images by itself. Other clients need a plugin for this.
        self.client = str(places.DAEMONS / "usr/bin/docker")
        if os.environ.get("AVIARY_ENGINE") or not self.answers():
            self.start_daemon()
        words = [[shutil.which("docker-compose") or "", ], [self.client, "compose"]]
        self.compose_words = next((each for each in words if each[0] and subprocess.run(
            [*each, "version"], capture_output=True).returncode == 0), None)

    def answers(self):
        return subprocess.run([self.client, "info"], capture_output=True, timeout=20).returncode == 0

    def start_daemon(self):
        if os.geteuid() != 0 or not shutil.which("dockerd"):
            raise NoEngine("no container engine runs, and only root can start one")
        # The launcher, compose and Testcontainers read this variable too.
        host = os.environ["DOCKER_HOST"] = f"unix://{SOCKETS}/docker.sock"
        if self.answers():
            return
        SOCKETS.mkdir(exist_ok=True)
        data = pathlib.Path(os.environ.get("AVIARY_ENGINE") or "/var/lib/aviary-test-engine").resolve()
        words = ["dockerd", "--host", host, "--data-root", data, "--exec-root", SOCKETS, "--pidfile", SOCKETS / "pid"]
        log = open(places.TOOLS / "dockerd.log", "w")
        self.daemon = subprocess.Popen(words, stdout=log, stderr=subprocess.STDOUT)

        def up():
            assert self.daemon.poll() is None, "dockerd has ended"
            return self.answers()
        try:
            eventually(up, 60, "the engine", every=0.2)
        except AssertionError as error:
            self.stop_daemon()
            raise NoEngine(f"dockerd cannot run here: {error}; see {log.name}") from None

    def stop_daemon(self):
        os.environ.pop("DOCKER_HOST", None)
        if self.former_host:
            os.environ["DOCKER_HOST"] = self.former_host
        if self.daemon:
            self.daemon.terminate()
            self.daemon.wait(60)

    def __call__(self, *words, seconds=60, check=True):
        """Runs a command of the client and returns its output."""
        ran = subprocess.run([self.client, *words], text=True, capture_output=True, timeout=seconds)
        assert not check or ran.returncode == 0, f"docker {' '.join(words)}: {ran.stdout}{ran.stderr}"
        return (ran.stdout if check else ran.stdout + ran.stderr).strip()

    # The image

    def build(self, folder):
        """Builds the last stage of docker/Dockerfile with the binary under test, and returns the name of the image."""
        root = pathlib.Path(folder) / "root"
        subprocess.run([str(places.ROOT / "docker" / "assemble.sh"), places.aviary_binary(), str(root)], check=True)
        tar = subprocess.Popen(["tar", "-C", folder, "-c", "--transform", "s,^root,image,", "root"], stdout=subprocess.PIPE)
        subprocess.run([self.client, "import", "-", f"{MARK}-root"], stdin=tar.stdout, check=True, capture_output=True)
        assert tar.wait() == 0
        empty = pathlib.Path(folder) / "context"
        empty.mkdir()
        environment = dict(os.environ, DOCKER_BUILDKIT="1")
        ran = subprocess.run([self.client, "build", "-q", "--build-arg", f"BUILT={MARK}-root", "--target", "runtime", "-t", MARK,
                              "-f", str(places.ROOT / "docker" / "Dockerfile"), str(empty)],
                             env=environment, text=True, capture_output=True, timeout=120)
        assert ran.returncode == 0, ran.stdout + ran.stderr
        return MARK

    # Containers

    def run(self, *words):
        """Starts a container in the background, which is removed at the end. `words` are the options, the image and its command."""
        return Container(self, self("run", "-d", "--label", MARK, *words))

    def network(self, *options):
        name = f"{MARK}-{len(self.networks)}"
        self("network", "create", *options, name)
        self.networks.append(name)
        return name

    def compose(self, text, folder):
        """Returns a project for the text of a compose file."""
        project = Project(self, f"{MARK.replace('-', '')}x{len(self.projects)}", text, folder)
        self.projects.append(project)
        return project

    def tidy(self):
        """Removes the projects, containers and networks of a test."""
        while self.projects:
            self.projects.pop().down()
        left = self("ps", "-aq", "--filter", f"label={MARK}").split()
        if left:
            self("rm", "-fv", *left)
        while self.networks:
            self("network", "rm", self.networks.pop())

    def close(self):
        self.tidy()
        self("rmi", "-f", MARK, f"{MARK}-root", check=False)
        self.stop_daemon()


class Container:
    def __init__(self, engine, identity):
        self.engine, self.id = engine, identity

    def inspect(self):
        return json.loads(self.engine("inspect", self.id))[0]

    @property
    def addresses(self):
        return [each["IPAddress"] for each in self.inspect()["NetworkSettings"]["Networks"].values()]

    @property
    def log(self):
        return self.engine("logs", self.id, check=False)

    def exec(self, *words, check=True):
        return self.engine("exec", self.id, *words, check=check)

    def health(self, question="--ready"):
        return self.exec("aviary", "health", question, "--timeout", "5000", check=False)

    def wait_ready(self, seconds=60):
        try:
            eventually(lambda: self.health().startswith("ready"), seconds, "ready")
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.health()}; the end of its log:\n{self.log[-2500:]}") from None
        return self

    def ended(self, seconds=40):
        """Waits until the container has ended, and returns its exit code."""
        return int(self.engine("wait", self.id, seconds=seconds))


class Project:
    """A compose file and its containers."""

    def __init__(self, engine, name, text, folder):
        self.engine, self.name, self.text = engine, name, text
        self.file = pathlib.Path(folder) / f"{name}.yaml"
        self.ports = {}

    def __call__(self, *words, seconds=90):
        self.file.write_text(self.text)
        ran = subprocess.run([*self.engine.compose_words, "-p", self.name, "-f", str(self.file), *words], text=True,
                             capture_output=True, timeout=seconds)
        assert ran.returncode == 0, f"compose {' '.join(words)}: {ran.stdout}{ran.stderr}"
        return ran.stdout.strip()

    def free_ports(self):
        """Replaces published ports that are already in use on this machine, and prints the new ones."""
        def freed(match):
            port = int(match[1])
            with socket.socket() as probe:
                try:
                    probe.bind(("0.0.0.0", port))
                    self.ports[port] = port
                except OSError:
                    self.ports[port] = places.free_port()
                    print(f"port {port} is taken on this machine: published as {self.ports[port]}")
            return f"{self.ports[port]}:2181"
        self.text = re.sub(r"(?<![\d.])(\d+):2181\b", freed, self.text)
        return self

    def container(self, service):
        return Container(self.engine, self("ps", "-q", service))

    def down(self):
        self("down", "-v", "-t", "2")


def folder():
    return tempfile.TemporaryDirectory(prefix="aviary-image-")
