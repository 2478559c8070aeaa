"""Idle connections, which take most places on a server's deciding thread. Without them no client would reach an I/O thread."""
import contextlib
import socket
import threading
import time

COUNT = 7


def hold(host: str, port: int) -> None:
    while True:
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            held = [stack.enter_context(socket.create_connection((host, port), 5)) for _ in range(COUNT)]
            held[0].recv(1)
        time.sleep(0.05)


def start(host: str, port: int) -> None:
    """Keeps the connections until the process ends, also after restarts of the server."""
    threading.Thread(target=hold, args=(host, port), daemon=True).start()
