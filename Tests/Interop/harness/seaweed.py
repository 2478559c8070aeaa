"""SeaweedFS, an S3 server that checks rights."""
import shutil
import subprocess

from . import places

WEED = places.TOOLS / "seaweedfs/bin/weed"


def prepare() -> None:
    """Installs it from conda-forge, once."""
    if not WEED.exists() and shutil.which("micromamba"):
        subprocess.run(["micromamba", "create", "-y", "-q", "-p", WEED.parents[1], "-c", "conda-forge", "seaweedfs"], check=True)
