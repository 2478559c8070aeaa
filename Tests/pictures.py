#!/usr/bin/env python3
"""Makes the pictures of the README from a running ensemble: 'make pictures'.

It writes the output of its first commands into README.md, and a screenshot of the console into Documentation/Pictures. The usual ports must
be free. AVIARY_BIN names another program than the release.
"""
from __future__ import annotations

import math
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).parent / "Interop"))

from harness import browser, places, transcript  # noqa: E402
from kazoo.client import KazooClient  # noqa: E402

PICTURE = places.ROOT / "Documentation/Pictures/console.png"
# The graphs of the console show about this much.
SECONDS = 60


def aviary(*words: str) -> str:
    return subprocess.run([places.aviary_binary(), *words], check=True, text=True, stdout=subprocess.PIPE).stdout


def work(number: int, ended: threading.Event) -> None:
    """One client of an application: it registers, reads its settings, and takes turns with the others."""
    client = KazooClient(f"localhost:{2181 + number % 3}")
    client.start()
    client.create(f"/orders/workers/worker-{number}", ephemeral=True, makepath=True)
    client.ensure_path("/orders/settings")
    while not ended.wait(0.06 + 0.04 * math.sin(time.monotonic() / 4)):
        for _ in range(5):
            client.get("/orders/settings")
        with client.Lock("/orders/lock", f"worker-{number}"):
            client.set("/orders/settings", b"{}")
    client.stop()


def photograph() -> None:
    ended = threading.Event()
    clients = [threading.Thread(target=work, args=(number, ended)) for number in range(7)]
    window = browser.start(1280, 755)
    window.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
    try:
        for each in clients:
            each.start()
        window.get(aviary("console", "--print").strip())
        time.sleep(SECONDS)
        PICTURE.parent.mkdir(exist_ok=True)
        window.save_screenshot(str(PICTURE))
    finally:
        ended.set()
        window.quit()
    for each in clients:
        each.join()


def main() -> None:
    with tempfile.TemporaryDirectory() as home:
        os.environ["AVIARY_HOME"] = home
        try:
            shown = transcript.typed(dict(os.environ))
        finally:
            aviary("down", "--purge", "--no-undo")
        aviary("up", "--detach")
        try:
            if "localhost:2181,localhost:2182,localhost:2183" not in shown:
                sys.exit("pictures.py: another program has one of the ports 2181 to 2183. Stop it first")
            photograph()
        finally:
            aviary("down", "--purge", "--no-undo")
    transcript.README.write_text(transcript.BLOCK.sub(lambda _: shown, transcript.README.read_text()))


if __name__ == "__main__":
    main()
