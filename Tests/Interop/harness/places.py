"""Finds the repository, the tools that setup.sh has installed, the binary under test, and free ports."""
import os
import pathlib
import random
import socket

ROOT = pathlib.Path(__file__).resolve().parents[3]
INTEROP = ROOT / "Tests" / "Interop"
TORTURE = ROOT / "Tests" / "Torture"
TOOLS = ROOT / ".build-interop"
CCLIENT = TOOLS / "cclient"
CURATOR = TOOLS / "curator"
ZKCLI = pathlib.Path("/usr/share/zookeeper/bin/zkCli.sh")
QUICK = ROOT / ".build" / "quick" / "debug"
DEBIAN = INTEROP / "debian.sh"
# The packages that debian.sh has unpacked. Tests and the programs that they start find them by PATH.
DAEMONS = TOOLS / "daemons"
if str(DAEMONS) not in os.environ["PATH"]:
    os.environ["PATH"] += f":{DAEMONS}/usr/bin:{DAEMONS}/usr/sbin"


def aviary_binary():
    """Returns the path in AVIARY_BIN, or else the release build, a debug build or the quick build."""
    named = os.environ.get("AVIARY_BIN")
    candidates = [pathlib.Path(named)] if named else [ROOT / ".build" / kind / "aviary" for kind in ("release", "debug", QUICK)]
    for each in candidates:
        if each.exists():
            return str(each.resolve())
    raise FileNotFoundError(f"no aviary binary at {' or '.join(map(str, candidates))}: run `swift build --product aviary`")


_next = random.Random(os.getpid()).randrange(12000, 28000)


def free_port(host="127.0.0.1"):
    """Returns a free port. It is below the range from which the system takes the ports of outgoing connections."""
    global _next
    for _ in range(4000):
        _next = _next + 1 if _next < 30000 else 12000
        with socket.socket() as probe:
            try:
                probe.bind((host, _next))
                return _next
            except OSError:
                continue
    raise OSError("no free port between 12000 and 30000")
