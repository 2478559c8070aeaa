"""A relay that keeps the bytes that clients send."""
import contextlib
import queue
import socket

from .delay import Delay


class Recorder(Delay):
    """Relays to the port `target` without delay. `sent` has the client's bytes of each connection."""

    def __init__(self, target: int) -> None:
        self.sent: list[bytearray] = []
        super().__init__(target, 0)
        self.address = f"127.0.0.1:{self.port}"

    def write(self, sink: socket.socket, held: queue.Queue[tuple[float, bytes] | None], is_answer: bool) -> None:
        record = bytearray()
        if not is_answer:
            self.sent.append(record)
        with contextlib.suppress(OSError):
            for _, piece in iter(held.get, None):
                record += piece
                sink.sendall(piece)
            sink.shutdown(socket.SHUT_RDWR)
