"""Creates a child of PATH for each line of the standard input, "create" or "multi", and prints the error code.

Arguments: the connect string, PATH
"""
import logging
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import ZookeeperError

# A warning from kazoo's thread could land in the middle of an answer.
logging.disable(logging.WARNING)
client = KazooClient(sys.argv[1])
client.start()
prefix, data = sys.argv[2] + "/n-", b"x" * 100


def in_multi():
    transaction = client.transaction()
    transaction.create(prefix, data, sequence=True)
    return transaction.commit()[0]


for line in sys.stdin:
    try:
        result = in_multi() if line.strip() == "multi" else client.create(prefix, data, sequence=True)
    except ZookeeperError as error:
        result = error
    print("=", getattr(result, "code", 0), flush=True)
