"""Prints, as JSON, what a caller without a credential gets from a server that a test has started.

    python -m harness.exposure PID HOST:CLIENT_PORT FOLDER...

It runs as root in the network of that process, and sees the folders as the process does.
"""
import contextlib
import json
import os
import pathlib
import re
import stat
import sys
import urllib.error
import urllib.request
from collections.abc import Iterator

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.security import make_digest_acl

from harness import secret

CONTENT = b"only for the owner"


def listening(pid: int) -> list[int | str]:
    """Returns the TCP and UDP ports of a process, and the names of its listening Unix sockets."""
    sockets = set()
    for each in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            sockets.add(os.readlink(each).removeprefix("socket:[").removesuffix("]"))

    def rows(*names: str) -> list[list[str]]:
        files = [pathlib.Path(f"/proc/{pid}/net/{name}") for name in names]
        return [line.split() for file in files if file.exists() for line in file.read_text().splitlines()[1:]]
    bound = [row for row in rows("tcp", "tcp6") if row[3] == "0A"] + [row for row in rows("udp", "udp6") if row[3] == "07"]
    ports = sorted({int(row[1][-4:], 16) for row in bound if row[9] in sockets})
    return [*ports, *(row[-1] for row in rows("unix") if row[6] in sockets and int(row[3], 16) & 0x10000)]


def at_client_port(address: str, owner: KazooClient) -> Iterator[str]:
    other = KazooClient(address)
    other.start(30)
    other.add_auth("digest", "super:invented")
    other.sync("/")
    attempts = {"open znodes": lambda: other.get_children("/"), "closed znodes": lambda: other.get("/closed"),
                "the list of members": lambda: other.set("/zookeeper/config", b"")}
    for name, attempt in attempts.items():
        with contextlib.suppress(KazooException):
            attempt()
            yield name
    other.stop()
    if secret.can_take(address, owner.client_id[0]):
        yield "sessions"


def get(host: str, port: int, path: str) -> bytes:
    request = urllib.request.Request(f"http://{host}:{port}{path}", headers={"Authorization": "digest super:invented"})
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30).read()
    except urllib.error.HTTPError as refusal:
        return refusal.read()


def at_admin_port(host: str, port: int) -> Iterator[str]:
    if b"znode_count" in get(host, port, "/commands/monitor"):
        yield "metrics"
    if any(CONTENT in get(host, port, path) for path in ("/commands/snapshot?streaming=true", "/console/data/znode?path=/closed")):
        yield "closed znodes"


def ports(pid: int, address: str) -> dict[str, list[str]]:
    host, _, client = address.rpartition(":")
    owner = KazooClient(address, auth_data=[("digest", "owner:password")])
    owner.start(30)
    if not owner.exists("/closed"):
        owner.create("/closed", CONTENT, acl=[make_digest_acl("owner", "password", all=True)])
    members = re.findall(r"^server\.\d+=[^:]+:(\d+):(\d+)", owner.get("/zookeeper/config")[0].decode(), re.M)
    found = {}
    for port in listening(pid):
        if str(port) == client:
            found["client"] = list(at_client_port(address, owner))
        elif any(str(port) == quorum for quorum, _ in members):
            found["quorum"] = ["closed znodes"] * secret.admits_observers(int(port), host)
        elif any(str(port) == election for _, election in members):
            found["election"] = ["votes"] * secret.answers_strangers(int(port), host)
        elif isinstance(port, int) and "admin" not in found and b'"ruok"' in get(host, port, "/commands/ruok"):
            found["admin"] = list(at_admin_port(host, port))
        else:
            found[str(port)] = []
    owner.stop()
    return found


def files(pid: int, folders: list[str]) -> dict[str, str]:
    """Returns the text of each file in these folders that other users can read; the folders above them do not count."""
    def below(path: pathlib.Path) -> Iterator[pathlib.Path]:
        with contextlib.suppress(FileNotFoundError):
            mode = path.lstat().st_mode
            if stat.S_ISDIR(mode) and mode & stat.S_IXOTH:
                for each in path.iterdir():
                    yield from below(each)
            elif stat.S_ISREG(mode) and mode & (stat.S_IROTH | stat.S_IWOTH):
                yield path
    tops = [pathlib.Path(f"/proc/{pid}/root{folder}") for folder in folders]
    assert all(each.is_dir() for each in tops), tops
    return {str(path): path.read_text(errors="replace") for top in tops for path in below(top)}


if __name__ == "__main__":
    process = int(sys.argv[1])
    print(json.dumps({"ports": ports(process, sys.argv[2]), "files": files(process, sys.argv[3:])}))
