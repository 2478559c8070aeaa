"""A pod does not flood an API server that is in trouble. The API server is a mock."""
import http.server
import json
import os
import ssl
import subprocess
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
