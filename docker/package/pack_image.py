"""Makes the container image as an OCI archive, without a container engine and without root.

The files come from assemble.sh, and the settings from the last stage of the Dockerfile.
"""
from __future__ import annotations

import gzip
import hashlib
import io
import json
import os
import pathlib
import platform
import re
import subprocess
import tarfile
import tempfile
import time

import package

DOCKER = package.ROOT / "docker"
MEDIA = "application/vnd.oci.image."
# One process tree does both, because fakeroot forgets the owners when it ends.
ASSEMBLE = '"$1" "$2" "$3" >&2 && tar -C "$3" --sort=name --format=gnu --numeric-owner --mtime="@$4" -cf - .'


def health_check(text: str) -> dict[str, object]:
    """The arguments of HEALTHCHECK, with durations in nanoseconds."""
    options, _, command = text.partition("CMD ")
    check: dict[str, object] = {"Test": ["CMD", *json.loads(command)]}
    for name, number, unit in re.findall(r"--([a-z-]+)=(\d+)(\w*)", options):
        check[name.title().replace("-", "")] = int(number) * {"": 1, "s": 10**9, "m": 60 * 10**9}[unit]
    return check


def settings(dockerfile: str) -> dict[str, object]:
    """The `config` of the image that the last stage of this Dockerfile makes."""
    config: dict[str, object] = {}
    for line in dockerfile.rpartition("\nFROM ")[2].splitlines()[1:]:
        word, _, rest = line.partition(" ")
        if word in ("", "#") or line == "COPY --from=built /image/ /":
            continue
        if word in ("USER", "WORKDIR", "STOPSIGNAL"):
            new: dict[str, object] = {{"USER": "User", "WORKDIR": "WorkingDir", "STOPSIGNAL": "StopSignal"}[word]: rest}
        elif word in ("ENTRYPOINT", "CMD"):
            new = {word.title(): json.loads(rest)}
        elif word == "ENV":
            new = {"Env": rest.split()}
        elif word == "VOLUME":
            new = {"Volumes": {each: {} for each in json.loads(rest)}}
        elif word == "EXPOSE":
            new = {"ExposedPorts": {f"{each}/tcp": {} for each in rest.split()}}
        elif word == "HEALTHCHECK":
            new = {"Healthcheck": health_check(rest)}
        else:
            new = {}
        if not new or new.keys() & config.keys():
            raise package.Unfit(f"pack_image.py does not know this line of the Dockerfile, or has seen its instruction before: {line}")
        config |= new
    return config


def layer(program: pathlib.Path, epoch: int) -> bytes:
    """The root file system as a tar archive."""
    with tempfile.TemporaryDirectory() as scratch:
        words = ["sh", "-c", ASSEMBLE, "sh", str(DOCKER / "assemble.sh"), str(program), f"{scratch}/root", str(epoch)]
        if os.geteuid() != 0:
            # In a user namespace, a real chown fails in a way that fakeroot does not hide.
            words = ["env", "FAKEROOTDONTTRYCHOWN=1", "fakeroot", *words]
        return subprocess.run(words, check=True, stdout=subprocess.PIPE).stdout


def pack(program: pathlib.Path, name: str, epoch: int, packed: pathlib.Path) -> pathlib.Path:
    """Writes the archive `packed`. An engine that loads it calls the image `name`, as in aviary:1.0.0, and aviary."""
    files: dict[str, bytes] = {}

    def blob(kind: str, content: bytes) -> dict[str, object]:
        digest = hashlib.sha256(content).hexdigest()
        files[f"blobs/sha256/{digest}"] = content
        return {"mediaType": MEDIA + kind, "digest": f"sha256:{digest}", "size": len(content)}

    def encode(value: object) -> bytes:
        return json.dumps(value, sort_keys=True).encode()

    root = layer(program, epoch)
    system = {"os": "linux", "architecture": package.DEBIAN_ARCHITECTURES[platform.machine()]}
    created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(epoch))
    config = blob("config.v1+json", encode({
        **system, "created": created, "config": settings((DOCKER / "Dockerfile").read_text()),
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(root).hexdigest()}"]},
        "history": [{"created": created, "created_by": "docker/assemble.sh"}],
    }))
    layers = [blob("layer.v1.tar+gzip", gzip.compress(root, compresslevel=6, mtime=epoch))]
    config_path, layer_path = files
    manifest = {"schemaVersion": 2, "mediaType": MEDIA + "manifest.v1+json", "config": config, "layers": layers}
    names = {"io.containerd.image.name": f"docker.io/library/{name}", "org.opencontainers.image.ref.name": name.partition(":")[2]}
    entry = blob("manifest.v1+json", encode(manifest)) | {"platform": system, "annotations": names}
    latest = {"io.containerd.image.name": f"docker.io/library/{name.partition(':')[0]}:latest", "org.opencontainers.image.ref.name": "latest"}
    files["index.json"] = encode({"schemaVersion": 2, "mediaType": MEDIA + "index.v1+json", "manifests": [entry, entry | {"annotations": latest}]})
    files["oci-layout"] = encode({"imageLayoutVersion": "1.0.0"})
    # Docker without containerd's image store reads only this list.
    files["manifest.json"] = encode([{"Config": config_path, "RepoTags": [name, name.partition(":")[0] + ":latest"], "Layers": [layer_path]}])
    with tarfile.open(packed, "w", format=tarfile.USTAR_FORMAT) as archive:
        for path in ("blobs", "blobs/sha256", *files):
            member = tarfile.TarInfo(path)
            member.mtime, member.size = epoch, len(files.get(path, b""))
            member.type, member.mode = (tarfile.REGTYPE, 0o644) if path in files else (tarfile.DIRTYPE, 0o755)
            archive.addfile(member, io.BytesIO(files.get(path, b"")))
    return packed
