"""What a program without the servers' secret can get, and what a server says about its secret."""
import socket
import struct

from conformance import zkwire


def phase(address: str) -> str:
    """Returns the phase of a server, or `off`."""
    host, _, port = address.rpartition(":")
    figures = dict(line.split("\t", 1) for line in zkwire.four_letter_word(host, int(port), "srvr?aviary?", 5).splitlines())
    return "off" if figures["zk_secret_phase"] == "complete" and figures["zk_secret_id"] == "x0" else figures["zk_secret_phase"]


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


def answers_strangers(election_port: int) -> bool:
    """Whether a server sends its vote to a caller that introduces itself as server 99 and votes."""
    address = b"127.0.0.1:1"
    vote = struct.pack(">iqqqqii", 0, 99, 0, 1, 0, 2, 0)
    with socket.create_connection(("127.0.0.1", election_port), timeout=10) as stream:
        stream.sendall(struct.pack(">qqi", -65536, 99, len(address)) + address + struct.pack(">i", len(vote)) + vote)
        try:
            return stream.recv(1) != b""
        except ConnectionResetError:
            return False
