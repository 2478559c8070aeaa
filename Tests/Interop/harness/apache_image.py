"""A container image with Apache ZooKeeper. It has this machine's Java, because the real images cannot be had everywhere."""
import os
import pathlib
import re
import shutil
import subprocess

from . import places

START = """#!/bin/sh
echo "$ZOO_MY_ID" >/data/myid
exec /jvm/bin/java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '/zookeeper/*' \
org.apache.zookeeper.server.quorum.QuorumPeerMain /conf/zoo.cfg
"""


def libraries(files):
    """Returns the paths of all libraries that the programs need from outside of the Java folder."""
    shown = subprocess.run(["ldd", *files], text=True, capture_output=True).stdout
    return {path for path in re.findall(r"(/\S+) \(0x", shown) if "/jvm/" not in path}


def assemble(folder):
    """Returns the root of the image: Java in /jvm, the jars in /zookeeper, and a shell."""
    root = pathlib.Path(folder) / "apache"
    java = pathlib.Path(os.path.realpath(shutil.which("java"))).parents[1]
    shutil.copytree(java, root / "jvm", symlinks=False, ignore_dangling_symlinks=True,
                    ignore=shutil.ignore_patterns("src.zip", "jmods", "docs", "man", "include", "legal"))
    for library in libraries([java / "bin" / "java", *java.glob("lib/*.so"), *java.glob("lib/server/*.so")]):
        target = root / library.lstrip("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(library, target)
    shutil.copytree(pathlib.Path(places.TOOLS) / "zookeeper-3.9.5", root / "zookeeper", ignore=shutil.ignore_patterns("bin", "docs"))
    for each in ("bin", "data", "conf", "tmp"):
        (root / each).mkdir(exist_ok=True)
    shutil.copy(shutil.which("busybox"), root / "bin" / "sh")
    (root / "start.sh").write_text(START)
    (root / "start.sh").chmod(0o755)
    (root / "tmp").chmod(0o1777)
    os.chown(root / "data", 1000, 1000)
    return root


def build(engine, folder, name, has_volume=True):
    """Makes the image. Like the official one, it reads /conf/zoo.cfg and ZOO_MY_ID, and has its data in the volume /data."""
    root = assemble(folder)
    tar = subprocess.Popen(["tar", "-C", str(root), "-c", "."], stdout=subprocess.PIPE)
    changes = [word for change in ("USER 1000:1000", 'VOLUME ["/data"]', 'ENTRYPOINT ["/start.sh"]', "EXPOSE 2181")
               if has_volume or not change.startswith("VOLUME") for word in ("-c", change)]
    subprocess.run([engine.client, "import", *changes, "-", name], stdin=tar.stdout, check=True, capture_output=True)
    assert tar.wait() == 0
    shutil.rmtree(root)
    return name
