"""Makes the tests' virtual environment, and installs packages into it: python3 packages.py FOLDER PACKAGE...

Debian's Python has neither pip nor ensurepip, and a user without root cannot add them. Then pip comes from PyPI, as the packages do.
"""
from __future__ import annotations

import hashlib
import importlib.util
import os
import pathlib
import re
import subprocess
import sys
import urllib.parse
import urllib.request

PIP, PIP_SHA256 = "pip-25.3-py3-none-any.whl", "9655943313a94722b7774661c21049070f6bbb0a1516bf02f7c8d5d9201514cd"


def download_pip(folder: pathlib.Path) -> pathlib.Path:
    page = os.environ.get("PIP_INDEX_URL", "https://pypi.org/simple").rstrip("/") + "/pip/"
    link = re.search(rf'href="([^"#]*{re.escape(PIP)})', urllib.request.urlopen(page, timeout=60).read().decode())
    wheel = urllib.request.urlopen(urllib.parse.urljoin(page, link[1]), timeout=60).read() if link else b""
    if hashlib.sha256(wheel).hexdigest() != PIP_SHA256:
        raise SystemExit(f"{page} has no {PIP} with the expected checksum")
    (folder / PIP).write_bytes(wheel)
    return folder / PIP


def main(name: str, *packages: str) -> None:
    if sys.version_info < (3, 10):  # noqa: UP036 (the message is for the user of an older Python)
        raise SystemExit(f"The tests need Python 3.10 or later. python3 is {sys.version.split()[0]}.")
    folder = pathlib.Path(name)
    python, install = folder / "bin" / "python", ("install", "--quiet", "--disable-pip-version-check", "--no-cache-dir")
    if not (folder / "bin" / "pip").exists():
        has_pip = importlib.util.find_spec("ensurepip")
        subprocess.run([sys.executable, "-m", "venv", "--clear", *([] if has_pip else ["--without-pip"]), folder], check=True)
        if not has_pip:
            wheel = download_pip(folder)
            subprocess.run([python, wheel / "pip", *install, wheel], check=True)
    raise SystemExit(subprocess.run([python, "-m", "pip", *install, *packages]).returncode)


if __name__ == "__main__":
    main(*sys.argv[1:])
