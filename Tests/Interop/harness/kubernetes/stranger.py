"""Prints for each named pod, as JSON, what it says about its secret, and whether it answers a caller without one at its election port."""
import json
import sys

from harness import secret

found = []
for host in sys.argv[1:]:
    figures = secret.figures(f"{host}:2181")
    found.append({"id": figures["zk_secret_id"], "phase": figures["zk_secret_phase"], "open": secret.answers_strangers(3888, host)})
print(json.dumps(found))
