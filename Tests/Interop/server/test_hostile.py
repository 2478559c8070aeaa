"""Invalid handshakes and frame lengths: the server answers like Apache ZooKeeper 3.9.5, and keeps running."""
import socket
import struct

from conformance import zkwire as w
from harness import trees

PASSWORD = bytes(16)
LONGEST = 2**31 - 1


def hello(protocol=0, zxid=0, timeout=30000, session=0, password=PASSWORD, length=None, read_only=b"\0", more=b""):
    """Returns a handshake. `length` is the value of the password's length field, if it must be wrong."""
    body = struct.pack(">iqiq", protocol, zxid, timeout, session)
    body += struct.pack(">i", len(password or b"") if length is None else length) + (password or b"") + read_only + more
    return struct.pack(">i", len(body)) + body


def handshakes():
    for protocol in (1, -1, LONGEST, -LONGEST):
        yield f"protocol {protocol}", hello(protocol=protocol)
    for zxid in (1, -1, 2**32, 2**63 - 1, -2**63):
        yield f"zxid {zxid}", hello(zxid=zxid)
    for timeout in (0, 1, -1, LONGEST, -LONGEST - 1):
        yield f"timeout {timeout}", hello(timeout=timeout)
    for session in (1, -1, 2**63 - 1, -2**63):
        yield f"session {session}", hello(session=session)
    for password in (b"", bytes(15), bytes(17), bytes(1000)):
        yield f"password of {len(password)}", hello(password=password)
        yield f"password of {len(password)} and a session", hello(session=1, password=password)
    for length in (-1, -2, 15, 17, 18, 1000, LONGEST, -LONGEST - 1):
        yield f"password said to be {length}", hello(length=length)
    for read_only in (b"", b"\1", b"\2", b"\xff"):
        yield f"read only {read_only}", hello(read_only=read_only)
    yield "more behind it", hello(more=b"abcdef")
    whole = hello()[4:]
    for size in (0, 1, 4, 12, 16, 20, 24, 27, 28, 36, 43):
        yield f"{size} of its bytes", struct.pack(">i", size) + whole[:size]
    for length in (-1, -2, -LONGEST - 1, LONGEST, 1 << 20, (1 << 20) - 1):
        yield f"a length of {length}", struct.pack(">i", length)
    yield "half a length", b"\0\0"
    yield "telnet's farewell", b"\xff\xf4\xff\xfd\x06"
    yield "an unknown word", b"abcd"


def answer(server, data, patience=0.5):
    """Sends `data` and returns the answer without its random parts, or `closed` or `quiet` if there is no complete answer."""
    with socket.create_connection((server.host, server.client_port), 5) as one:
        one.settimeout(patience)
        came = b""
        try:
            one.sendall(data)
            while len(came) < 4 or len(came) < 4 + struct.unpack(">i", came[:4])[0]:
                part = one.recv(4096)
                if not part:
                    return "closed", came
                came += part
        except TimeoutError:
            return "quiet", came
        except OSError:
            return "closed", came
    body = w.In(came[4:])
    protocol, timeout, session, password = body.int(), body.int(), body.long(), body.buffer()
    return protocol, timeout, session != 0, len(password), body.data[body.at:]


def test_server_answers_invalid_handshakes_like_apache(make_server, under_test):
    said, servers = [], []
    for kind in (under_test, "apache"):
        server = make_server(kind, folder=f"{kind}-{len(said)}").start().wait_serving()
        servers.append(server)
        said.append({name: answer(server, data) for name, data in handshakes()})
        assert trees.create(server.session(), "/still-there") == "/still-there" and server.alive
    # A slow server may be quiet for half a second before it answers. A true difference remains when the test waits longer.
    again = {name: [answer(server, data, patience=8) for server in servers]
             for name, data in handshakes() if said[0][name] != said[1][name]}
    different = {name: (ours, theirs) for name, (ours, theirs) in again.items() if ours != theirs}
    assert not different
