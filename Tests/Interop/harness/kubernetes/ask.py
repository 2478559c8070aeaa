"""Prints what the server at an address says, as JSON: its mode, its members, and the data of the named znodes."""
import json
import re
import sys

from kazoo.client import KazooClient

client = KazooClient(sys.argv[1], timeout=10)
client.start(10)
client.sync("/")
config = client.get("/zookeeper/config")[0].decode()
answer = {path: client.get(path)[0].decode() if client.exists(path) else None for path in sys.argv[2:]}
print(json.dumps({"mode": re.findall("Mode: (.*)", client.command(b"srvr"))[0], "config": config,
                  "members": sorted(map(int, re.findall(r"^server\.(\d+)=", config, re.M))), **answer}))
client.stop()
