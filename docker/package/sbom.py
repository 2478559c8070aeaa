"""Lists what is linked into the program, as an SPDX document."""
from __future__ import annotations

import json
import pathlib
import re
import subprocess
import time
from dataclasses import dataclass

SWIFT = "Apache-2.0 WITH Swift-exception"


@dataclass(frozen=True)
class Part:
    """Something that is linked in, and where it comes from."""

    name: str
    version: str
    source: str
    licence: str
    # Its name for programs that look for known faults.
    purl: str


def packages(root: pathlib.Path) -> list[Part]:
    """The Swift packages at their resolved versions."""
    found = []
    for pin in json.loads((root / "Package.resolved").read_text())["pins"]:
        source = pin["location"].removesuffix(".git")
        version = pin["state"]["version"]
        text = (root / ".build/checkouts" / pin["identity"] / "LICENSE.txt").read_text()
        licence = SWIFT if "Runtime Library Exception" in text else "Apache-2.0"
        found.append(Part(pin["identity"], version, source, licence, f"pkg:swift/{source.removeprefix('https://')}@{version}"))
    return found


def copies(checkouts: pathlib.Path) -> list[Part]:
    """Libraries in C whose sources are inside Swift packages."""
    found = []
    for package, folder in (("swift-crypto", "CCryptoBoringSSL"), ("swift-nio-ssl", "CNIOBoringSSL")):
        text = (checkouts / package / "Sources" / folder / "hash.txt").read_text()
        revision = text.split()[-1]
        source = "https://boringssl.googlesource.com/boringssl"
        found.append(Part(f"boringssl-in-{package}", revision, source, "NOASSERTION", f"pkg:generic/boringssl@{revision}"))
    header = (checkouts / "swift-nio/Sources/CNIOLLHTTP/include/c_nio_llhttp.h").read_text()
    version = ".".join(re.findall(r"define LLHTTP_VERSION_\w+ (\d+)", header))
    found.append(Part("llhttp", version, "https://github.com/nodejs/llhttp", "MIT", f"pkg:github/nodejs/llhttp@v{version}"))
    return found


def libraries(runtime: str) -> list[Part]:
    """The archives of Swift and of this system; `runtime` is the version of GCC's."""
    told = subprocess.run(["swiftc", "--version"], check=True, text=True, capture_output=True).stdout
    swift = re.findall(r"Swift version (\S+)", told)[0]
    found = [Part("swift", swift, "https://github.com/swiftlang/swift", SWIFT, f"pkg:github/swiftlang/swift@swift-{swift}-RELEASE")]
    for package, licence in (("libyaml-dev", "MIT"), ("zlib1g-dev", "Zlib"),
                             (f"libgcc-{runtime}-dev", "GPL-3.0-or-later WITH GCC-exception-3.1"),
                             (f"libstdc++-{runtime}-dev", "GPL-3.0-or-later WITH GCC-exception-3.1")):
        words = ["dpkg-query", "-W", "-f", "${source:Package} ${source:Version}", package]
        source, version = subprocess.run(words, check=True, text=True, capture_output=True).stdout.split()
        found.append(Part(package, version, "NOASSERTION", licence, f"pkg:deb/debian/{source}@{version}?arch=source"))
    return found


def entry(part: Part) -> dict[str, object]:
    return {
        "SPDXID": "SPDXRef-" + re.sub(r"[^A-Za-z0-9.-]", "-", part.name),
        "name": part.name,
        "versionInfo": part.version,
        "downloadLocation": part.source,
        "filesAnalyzed": False,
        "licenseConcluded": "NOASSERTION",
        "licenseDeclared": part.licence,
        "copyrightText": "NOASSERTION",
        "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl", "referenceLocator": part.purl}],
    }


def document(root: pathlib.Path, version: str, commit: str, epoch: int, system: list[Part]) -> str:
    aviary = entry(Part("aviary", version, "NOASSERTION", "Apache-2.0", f"pkg:generic/aviary@{version}"))
    aviary["sourceInfo"] = f"commit {commit}"
    parts = [entry(each) for each in [*packages(root), *copies(root / ".build/checkouts"), *system]]
    relations = [("SPDXRef-DOCUMENT", "DESCRIBES", aviary["SPDXID"])]
    relations += [(str(aviary["SPDXID"]), "STATIC_LINK", each["SPDXID"]) for each in parts]
    return json.dumps({
        "spdxVersion": "SPDX-2.3",
        "dataLicense": "CC0-1.0",
        "SPDXID": "SPDXRef-DOCUMENT",
        "name": f"aviary-{version}",
        "documentNamespace": f"https://spdx.org/spdxdocs/aviary-{version}-{commit}",
        "creationInfo": {"created": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(epoch)), "creators": ["Tool: docker/package/sbom.py"]},
        "packages": [aviary, *parts],
        "relationships": [{"spdxElementId": a, "relationshipType": kind, "relatedSpdxElement": b} for a, kind, b in relations],
    }, indent=2) + "\n"
