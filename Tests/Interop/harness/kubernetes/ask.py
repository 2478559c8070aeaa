"""Prints what the server at an address says, as JSON: its mode, its members, and the data of the named znodes."""
import json
import os
import re
import sys

from kazoo.client import KazooClient

options = json.loads(os.environ.get("KAZOO", "{}"))
client = KazooClient(sys.argv[1], timeout=10, **options)
client.start(10)
client.sync("/")
config = client.get("/zookeeper/config")[0].decode()
answer = {path: client.get(path)[0].decode() if client.exists(path) else None for path in sys.argv[2:]}
# With TLS, kazoo's own `command` raises an AttributeError.
options.pop("sasl_options", None)
with client.handler.create_connection(client.hosts[0], timeout=10, **options) as connection:
    connection.sendall(b"srvr")
    summary = connection.recv(8192).decode()
print(json.dumps({"mode": re.findall("Mode: (.*)", summary)[0], "config": config,
                  "members": sorted(map(int, re.findall(r"^server\.(\d+)=", config, re.M))), **answer}))
client.stop()
