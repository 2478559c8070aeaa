"""The settings of the Prometheus endpoint, and a real Prometheus."""
import contextlib
import json
import shutil
import subprocess
import urllib.parse

from harness import places
from harness.admin import ask
from harness.waiting import eventually

PROVIDER = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"


@contextlib.contextmanager
def scraping(folder, **jobs):
    """Runs a Prometheus with the ports of each job, and yields a function that returns the result of a query."""
    assert shutil.which("prometheus"), "prometheus is missing. Tests/Interop/setup.sh installs it"
    configs = [{"job_name": job, "static_configs": [{"targets": [f"127.0.0.1:{port}" for port in ports]}]} for job, ports in jobs.items()]
    (folder / "prometheus.yml").write_text(json.dumps({"global": {"scrape_interval": "1s", "scrape_timeout": "1s"}, "scrape_configs": configs}))
    port = places.free_port()
    with open(folder / "prometheus.log", "wb") as log:
        process = subprocess.Popen(
            ["prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/tsdb",
             f"--web.listen-address=127.0.0.1:{port}", "--log.level=warn"], stdout=log, stderr=log)

    def query(expression):
        status, _, body = ask(port, "/api/v1/query?query=" + urllib.parse.quote(expression))
        assert status == 200, body
        return json.loads(body)["data"]["result"]
    try:
        eventually(lambda: ask(port, "/-/ready")[0] == 200, 30, "the start of Prometheus")
        yield query
    finally:
        process.terminate()
        process.wait(20)
