"""A pod neither floods an API server that is in trouble, nor gives up the quorum for it. The API server is a mock."""
import http.server
import json
import os
import ssl
import subprocess
import sys
import threading
import time

import pytest

from harness import places
from harness.certificates import Authority
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(60)]
AS_POD = """mount -t tmpfs none /var/run; hostname zk-0; account=/var/run/secrets/kubernetes.io/serviceaccount
mkdir -p $account; cp "$1" $account/ca.crt; echo default >$account/namespace; exec "$0" entrypoint"""


@pytest.mark.parametrize("status, least", [(200, 1), (429, 3)], ids=["410-in-a-watch", "retry-after"])
def test_a_pod_pauses_after_a_refusal(status, least, tmp_path):
    asked = {}

    class API(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            asked.setdefault(self.path, []).append(time.monotonic())
            body = json.dumps({"type": "ERROR", "object": {"code": 410, "message": "too old resource version"}}).encode() + b"\n"
            self.send_response(status)
            self.send_header("Retry-After", str(least))
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
    authority, context = Authority(tmp_path), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.issue("api", "/CN=api"))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), API) as api:
        api.socket = context.wrap_socket(api.socket, server_side=True)
        threading.Thread(target=api.serve_forever, daemon=True).start()
        variables = {"PATH": os.environ["PATH"], "AVIARY_STATEFUL_SET": "zk", "KUBERNETES_SERVICE_HOST": "127.0.0.1",
                     "KUBERNETES_SERVICE_PORT": str(api.server_port), **dict.fromkeys(("ZOO_DATA_DIR", "ZOO_DATA_LOG_DIR", "ZOO_CONF_DIR"), str(tmp_path))}
        with subprocess.Popen(["unshare", "-rmu", "sh", "-ec", AS_POD, places.aviary_binary(), authority.certificate], env=variables) as pod:
            try:
                pauses = eventually(lambda: [b - a for each in list(asked.values()) for a, b in zip(each, each[1:])], 50, "a second watch")
            finally:
                pod.kill()
                api.shutdown()
    assert min(pauses) >= least


@pytest.mark.budget(120)
def test_a_pod_holds_for_the_quorum_through_errors_and_empty_watches(tmp_path):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=api", "-addext",
                    "subjectAltName=IP:10.9.0.254", "-keyout", tmp_path / "api.key", "-out", tmp_path / "ca.crt"], check=True, capture_output=True)
    # All pods end with the first process of the namespace. They are not its children, so they keep the rights of root.
    ran = subprocess.run(["unshare", "-rnmpf", "--mount-proc", "--kill-child", "sh", "-c", '"$@"; exit', "sh", sys.executable,
                          places.ROOT / "Tests/Interop/harness/kubernetes/holding.py", tmp_path, places.aviary_binary()], capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
