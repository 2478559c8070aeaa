"""A Spark master with a standby, a worker and a driver. Each check submits an application, which the next check must still find."""
import json
import re
from http.client import HTTPException
from typing import Any

from .. import places
from . import JAVA, PROGRAMS, SPARK
from .application import Application, Noticed, Service, http

# Executors get the options of Java from the environment of their worker.
ENVIRONMENT = {"SPARK_HOME": str(SPARK), "SPARK_SCALA_VERSION": "2.13", "SPARK_LOCAL_IP": "127.0.0.1", "SPARK_LOCAL_HOSTNAME": "127.0.0.1",
               "JAVA_TOOL_OPTIONS": " ".join(JAVA[1:])}


class Spark(Application):
    def java(self, name: str, *words: object) -> Service:
        folder = self.folder / name
        options = ["-Xmx1g", "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", f"-Djava.io.tmpdir={folder}", "-cp", SPARK / "jars" / "*"]
        self.services.append(Service(folder, ["java", *options, *words], ENVIRONMENT))
        return self.services[-1]

    def start(self) -> str:
        ports, self.pages = ([places.free_port() for _ in range(2)] for _ in range(2))
        for number in (0, 1):
            self.java(f"master{number}", "-Dspark.deploy.recoveryMode=ZOOKEEPER", f"-Dspark.deploy.zookeeper.url={self.addresses}",
                      f"-Dspark.master.rest.port={places.free_port()}", "org.apache.spark.deploy.master.Master",
                      "--port", ports[number], "--webui-port", self.pages[number])
        self.wait(self.active, "a master and a standby")
        self.forbid_two_leaders(self.leads, *self.pages)
        masters = "spark://" + ",".join(f"127.0.0.1:{port}" for port in ports)
        self.java("worker", "org.apache.spark.deploy.worker.Worker", "--webui-port", places.free_port(),
                  "--work-dir", self.folder / "worker", masters)
        self.driver = self.java("driver", PROGRAMS / "SparkApplications.java", masters)
        return f"Spark {re.findall(r'Running Spark version (.+)', self.services[0].log)[0]}"

    def active(self) -> Any:
        """Returns the state of the active master, if the other one is its standby."""
        states = {state["status"]: state for state in (json.loads(http(port, "/json/")) for port in self.pages)}
        assert set(states) == {"ALIVE", "STANDBY"}
        return states["ALIVE"]

    def leads(self, port: int) -> bool:
        try:
            return bool(json.loads(http(port, "/json/"))["status"] != "STANDBY")
        except (OSError, ValueError, HTTPException):
            return False

    def results(self) -> list[tuple[str, str]]:
        return re.findall(r"^(app-\S+) counted (\d+)\n", self.driver.log, re.MULTILINE)

    def require_known(self, application: str, state: Any) -> None:
        assert application in [each["id"] for each in state["activeapps"]], "the master has lost the running application"

    def check(self) -> None:
        earlier = self.results()
        state = self.wait(self.active, "a master and a standby")
        if earlier:
            # A driver registers only once, so a new master can know its application only from ZooKeeper.
            self.require_known(earlier[-1][0], state)
        # Each application needs more room in ZooKeeper than the one before.
        print("count" + "-" * 500 * len(earlier), file=self.driver.process.stdin, flush=True)
        _, count = self.wait(lambda: self.results()[len(earlier)], "the result of a new application")
        assert count == "3"

    def noticed(self) -> Noticed:
        return Noticed(disconnects=self.logged("State change: SUSPENDED"), lost_sessions=self.logged("State change: LOST"),
                       failed_writes=self.logged("submission failed"), failovers=self.logged("I have been elected leader"),
                       exits=self.exits)
