"""Bytes that belong to no protocol of the server."""
import socket
import struct

GARBAGE = [b"\x00", b"\xff" * 4, b"\x7f\xff\xff\xff", b"\x80\x00\x00\x00", b"\x00\x00\x00\x00", b"\x00\x00\x00\x04abcd",
           b"GET / HTTP/1.1\r\n\r\n", b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", bytes(range(256)) * 16,
           struct.pack(">i", 44) + b"\xff" * 44, struct.pack(">iiqiqi", 44, 0, 0, 1000, 0, -7) + b"\0" * 16,
           struct.pack(">iiqiqi", 28, 0, 0, 30000, 0, 0x7fffffff), b"\xff\xf4\xff\xfd\x06"]


def shout(host, port, data):
    """Sends bytes to a port, and reads until the server closes the connection or sends nothing for a while."""
    try:
        with socket.create_connection((host, port), timeout=5) as s:
            s.settimeout(0.3)
            s.sendall(data)
            while s.recv(4096):
                pass
    except OSError:
        pass
