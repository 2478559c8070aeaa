"""A relay that delays the answers of a port on this machine, so that a server behind it lags behind its leader."""
import contextlib
import queue
import socket
import threading
import time

from . import places


def spawn(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()


class Delay:
    """Listens at `port`. Bytes reach `target` at once, and its answers return after `seconds`."""

    def __init__(self, target, seconds):
        self.target, self.seconds, self.port = target, seconds, places.free_port()
        self.listener = socket.create_server(("127.0.0.1", self.port))
        self.sockets = [self.listener]
        self.open = threading.Event()
        self.open.set()
        spawn(self.accept)

    @contextlib.contextmanager
    def held(self):
        """No answer returns during this time."""
        self.open.clear()
        try:
            yield
        finally:
            self.open.set()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, _ = self.listener.accept()
                try:
                    far = socket.create_connection(("127.0.0.1", self.target))
                except OSError:
                    near.close()
                    continue
                self.sockets += [near, far]
                for source, sink, seconds in ((near, far, 0), (far, near, self.seconds)):
                    held = queue.Queue()
                    spawn(self.read, source, held, seconds)
                    spawn(self.write, sink, held, sink is near)

    @staticmethod
    def read(source, held, seconds):
        with contextlib.suppress(OSError):
            while piece := source.recv(65536):
                held.put((time.monotonic() + seconds, piece))
        held.put(None)

    def write(self, sink, held, is_answer):
        with contextlib.suppress(OSError):
            for due, piece in iter(held.get, None):
                time.sleep(max(0, due - time.monotonic()))
                if is_answer:
                    self.open.wait()
                sink.sendall(piece)
            sink.shutdown(socket.SHUT_RDWR)

    def close(self):
        for each in self.sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
            each.close()
