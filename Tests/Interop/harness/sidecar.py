"""A proxy that adds TLS and a client certificate, so that any client can be one of an ensemble's applications."""
import contextlib
import select
import socket
import socketserver
import ssl
import threading
from collections.abc import Iterator

from . import closed


def relay(plain: socket.socket, secure: socket.socket) -> None:
    while True:
        for source in select.select([plain, secure], [], [])[0]:
            # A record of TLS can be without data. One with data has at most 16 KiB, so this read leaves nothing behind.
            source.setblocking(False)
            try:
                data = source.recv(1 << 16)
            except ssl.SSLWantReadError:
                continue
            finally:
                source.setblocking(True)
            if not data:
                return
            (secure if source is plain else plain).sendall(data)


@contextlib.contextmanager
def sidecar(address: str, options: closed.Options) -> Iterator[str]:
    """Yields the plain address."""
    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError), closed.connect(address, options) as secure:
                for each in (self.request, secure):
                    each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                relay(self.request, secure)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()
