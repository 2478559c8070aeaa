"""What a program without the servers' secret can get, and what a server says about its secret."""
import socket
import struct

from conformance import zkwire


def figures(address: str) -> dict[str, str]:
    host, _, port = address.rpartition(":")
    return dict(line.split("\t", 1) for line in zkwire.four_letter_word(host, int(port), "srvr?aviary?", 5).splitlines())


def phase(address: str) -> str:
    """Returns the phase of a server, or `off`."""
    found = figures(address)
    return "off" if found["zk_secret_phase"] == "complete" and found["zk_secret_id"] == "x0" else found["zk_secret_phase"]


def usual_password(session: int) -> bytes:
    """Returns the password that follows from the id of a session in Apache ZooKeeper."""
    state, result = (session ^ 0xB3415C00 ^ 0x5DEECE66D) % 2**48, b""
    for _ in range(4):
        state = (state * 0x5DEECE66D + 11) % 2**48
        result += struct.pack("<I", state >> 16)
    return result


def can_take(address: str, session: int) -> bool:
    """Whether a client that knows only the id of a session can continue it."""
    host, _, port = address.rpartition(":")
    other = zkwire.Session(host, int(port), session=(session, usual_password(session)))
    other.abandon()
    return other.id == session


def answers_strangers(election_port: int, host: str = "127.0.0.1") -> bool:
    """Whether a server sends its vote to a caller that introduces itself as server 99 and votes."""
    address = b"127.0.0.1:1"
    vote = struct.pack(">iqqqqii", 0, 99, 0, 1, 0, 2, 0)
    with socket.create_connection((host, election_port), timeout=10) as stream:
        stream.sendall(struct.pack(">qqi", -65536, 99, len(address)) + address + struct.pack(">i", len(vote)) + vote)
        try:
            return stream.recv(1) != b""
        except ConnectionResetError:
            return False


def admits_observers(quorum_port: int, host: str = "127.0.0.1") -> bool:
    """Whether a leader answers a caller that introduces itself as the observer 99; such a caller would get all data."""
    introduction = struct.pack(">qiq", 99, 0x10000, 0)
    with socket.create_connection((host, quorum_port), timeout=10) as stream:
        stream.sendall(struct.pack(">iqi", 16, 0, len(introduction)) + introduction + struct.pack(">i", -1))
        try:
            return stream.recv(1) != b""
        except ConnectionResetError:
            return False
