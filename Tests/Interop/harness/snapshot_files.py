"""Reads and writes the uncompressed snapshots of Apache ZooKeeper, as far as tests need it."""
from __future__ import annotations

import pathlib
import zlib

from conformance import zkwire as w

END = w.Out().string("/").bytes()
STAT_SIZE = 60


def zxid_of(file: pathlib.Path) -> int:
    return int(file.name.split(".")[1], 16)


def files(folder: pathlib.Path, kind: str) -> list[pathlib.Path]:
    """Returns the logs or the snapshots of a data directory, oldest first."""
    return sorted((folder / "version-2").glob(f"{kind}.*"), key=zxid_of)


def without_acl(snapshot: pathlib.Path) -> list[str]:
    """Returns the znodes whose ACL is not in the snapshot's table. Raises EOFError for a snapshot that is still being written."""
    body = w.In(snapshot.read_bytes(), 16)
    sessions = body.int()
    body.at += 12 * sessions
    table = {-1} | {(body.long(), body.acl())[0] for _ in range(body.int())}
    found = []
    while (path := body.string()) != "/":
        body.buffer()
        if body.long() not in table:
            found.append(path)
        body.at += STAT_SIZE
    # The checksum of the body, and the digest with its own one.
    body.at += 13 + 20 + 8
    body.string()
    return found


def write(file: pathlib.Path, acl_indexes: dict[str, int]) -> None:
    """Writes a snapshot with an empty table of ACLs, and with these znodes below the root."""
    body = w.Out().raw(b"ZKSN").int(2).long(-1).int(0).int(0)
    for path, index in {"": -1, **acl_indexes}.items():
        body.string(path).buffer(b"data").long(index).raw(bytes(STAT_SIZE))
    content = body.bytes() + END
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content + w.Out().long(zlib.adler32(content)).bytes() + END)
