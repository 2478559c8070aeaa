"""Three pods with a mock of the API server, which fails and ends watches without an event. It runs as root of new namespaces.

One pod is down, and a second one is told to stop. The quorum needs that one, so it must hold. The arguments are a folder with
the API server's ca.crt and api.key, and the program.
"""
import collections
import http.server
import json
import os
import pathlib
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Callable

TOP, BINARY = pathlib.Path(sys.argv[1]), sys.argv[2]
NETWORK = """mount -t tmpfs none /run; ip link set lo up; ip link add pods type bridge; ip address add 10.9.0.254/24 dev pods; ip link set pods up
for n in 0 1 2; do ip netns add p$n; ip link add v$n type veth peer name eth0 netns p$n; ip link set v$n master pods up
    ip -n p$n address add 10.9.0.1$n/24 dev eth0; ip -n p$n link set eth0 up; ip -n p$n link set lo up; done"""
AS_POD = """mount -t tmpfs none /var/run; mount -t tmpfs none /dev/shm; hostname $1; account=/var/run/secrets/kubernetes.io/serviceaccount
mount --bind "$2/hosts" /etc/hosts; mkdir -p $account; cp "$2/ca.crt" $account; echo default >$account/namespace; exec "$0" entrypoint"""
endpoints = [{"addresses": [f"10.9.0.1{n}"], "targetRef": {"name": f"zk-{n}"}, "conditions": {}} for n in range(3)]
objects = {
    "statefulsets": {"metadata": {"uid": "1", "generation": 1}, "status": {"observedGeneration": 1, "updatedReplicas": 3},
                     "spec": {"replicas": 3, "template": {"spec": {"terminationGracePeriodSeconds": 300}}}},
    "endpointslices": {"metadata": {"name": "zk"}, "addressType": "IPv4", "endpoints": endpoints},
    "configmaps": {"metadata": {"resourceVersion": "1"}}, "secrets": {"metadata": {"resourceVersion": "1"}},
}
lock = threading.Lock()
# What the watches of zk-1 meet, and how often its watch of the StatefulSet has met that.
trouble, met = None, collections.Counter()


class API(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_: object) -> None:
        pass

    def answer(self, status: int, value: object) -> None:
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    @property
    def kind(self) -> str:
        return self.path.split("/default/")[1].replace("?", "/").split("/")[0]

    @property
    def trouble(self) -> str | None:
        return trouble if self.client_address[0] == "10.9.0.11" else None

    def do_GET(self) -> None:
        if "watch=1" not in self.path:
            return self.answer(200, objects[self.kind]) if self.kind in objects else self.answer(404, {})
        met[self.trouble] += self.kind == "statefulsets"
        if self.trouble == "error":
            return self.answer(500, {})
        self.send_response(200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        sent, end = None, time.monotonic() + 60
        while time.monotonic() < end and not self.trouble:
            with lock:
                line = json.dumps({"type": "MODIFIED", "object": objects[self.kind]}).encode() + b"\n"
            if line != sent:
                self.wfile.write(b"%x\r\n%s\r\n" % (len(line), line))
            sent = line
            time.sleep(0.1)
        self.wfile.write(b"0\r\n\r\n")

    def do_PATCH(self) -> None:
        patch, known = json.loads(self.rfile.read(int(self.headers["Content-Length"]))), objects[self.kind]
        with lock:
            if patch["metadata"].pop("resourceVersion") != known["metadata"]["resourceVersion"]:
                return self.answer(409, {})
            known["data"] = {key: value for key, value in {**known.get("data", {}), **patch["data"]}.items() if value is not None}
            known["metadata"].update(patch["metadata"], resourceVersion=str(int(known["metadata"]["resourceVersion"]) + 1))
            self.answer(200, known)

    def do_POST(self) -> None:
        self.answer(201, json.loads(self.rfile.read(int(self.headers["Content-Length"]))))


def start(number: int) -> subprocess.Popen:
    folder = TOP / str(number)
    folder.mkdir()
    variables = {"PATH": os.environ["PATH"], "AVIARY_STATEFUL_SET": "zk", "KUBERNETES_SERVICE_HOST": "10.9.0.254",
                 **dict.fromkeys(("ZOO_DATA_DIR", "ZOO_DATA_LOG_DIR", "ZOO_CONF_DIR"), str(folder))}
    with open(TOP / f"{number}.log", "w") as log:
        return subprocess.Popen(["ip", "netns", "exec", f"p{number}", "unshare", "-mu", "sh", "-ec", AS_POD, BINARY, f"zk-{number}", TOP],
                                env=variables, stdout=log, stderr=log)


def serves(number: int) -> bool:
    try:
        with socket.create_connection((f"10.9.0.1{number}", 2181), 5) as link:
            link.sendall(b"srvr")
            return b"Mode: " in link.makefile("rb").read()
    except OSError:
        return False


def wait(condition: Callable[[], object], what: str) -> None:
    """The test's budget ends a wait in vain."""
    while not condition():
        assert pods[1].poll() is None, f"zk-1 has exited before {what}:\n{(TOP / '1.log').read_text()[-2000:]}"
        time.sleep(0.1)


subprocess.run(["sh", "-ec", NETWORK], check=True)
(TOP / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"10.9.0.1{n} zk-{n}.zk zk-{n}\n" for n in range(3)))
api, context = http.server.ThreadingHTTPServer(("10.9.0.254", 443), API), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
api.handle_error = lambda *_: None
context.load_cert_chain(TOP / "ca.crt", TOP / "api.key")
api.socket = context.wrap_socket(api.socket, server_side=True)
threading.Thread(target=api.serve_forever, daemon=True).start()
pods = [start(number) for number in range(3)]
wait(lambda: all(map(serves, range(3))), "all pods serve")
pods[2].kill()
pods[2].wait()
trouble = "error"
wait(lambda: met["error"] >= 2 and serves(0) and serves(1), "two pods serve")
pods[1].send_signal(signal.SIGTERM)
wait(lambda: "serves on for at most" in (TOP / "1.log").read_text(), "it holds")
trouble = "empty"
# A pod pauses for a second after each of them, and one that is released exits after four seconds.
wait(lambda: met["empty"] >= 8 and serves(0) and serves(1), "the eighth empty watch")
