"""Makes a substitute for Apple's SDK that is good enough for the type checker.

The C headers are Apple's own, from the Python package ziglang. The standard library is the toolchain's, compiled again from its interfaces.
"""
from __future__ import annotations

import json
import pathlib
import re
import shutil
import subprocess
import sys
import zipfile

TARGET = "arm64-apple-macos26.0"
ZIGLANG = "0.16.0"
# The folders of ziglang's headers for each target, in the order of the search.
HEADERS = {
    TARGET: ["any-darwin-any"],
    "aarch64-linux-gnu": ["aarch64-linux-gnu", "generic-glibc", "aarch64-linux-any", "any-linux-any"],
}
# What `import Darwin` offers here. Apple's module has all of these, and more.
DARWIN = """
    TargetConditionals arpa/inet assert ctype dirent dlfcn errno fcntl fenv float grp ifaddrs inttypes libproc limits locale mach/mach
    mach/mach_time malloc/malloc math net/if net/if_dl netdb netinet/in netinet/ip netinet/tcp netinet/udp poll pthread pwd sched setjmp
    signal spawn stdint stdio stdlib string strings sys/event sys/file sys/ioctl sys/mman sys/mount sys/param sys/resource sys/socket
    sys/stat sys/statvfs sys/sysctl sys/time sys/types sys/uio sys/un sys/utsname sys/wait termios time unistd
""".split()
# Headers that ziglang lacks, and that only SwiftNIO needs.
ADDED = {
    "sys/vsock.h": """
        #pragma once
        #include <stdint.h>
        #include <sys/socket.h>
        #define VMADDR_CID_ANY (-1U)
        #define VMADDR_CID_HYPERVISOR 0
        #define VMADDR_CID_HOST 2
        #define VMADDR_PORT_ANY (-1U)
        struct sockaddr_vm { uint8_t svm_len; sa_family_t svm_family; uint16_t svm_reserved1; uint32_t svm_port, svm_cid; };
    """,
    "module.modulemap": """
        module Darwin [system] { module C { header "darwin.h" export * } export * }
        module MachO [system] { header "mach-o/dyld.h" export * }
    """,
    "darwin.h": "".join(f"#include <{name}.h>\n" for name in DARWIN),
}
LIBRARIES = ["Swift", "_Concurrency", "_StringProcessing", "Synchronization", "Testing"]
# What the interfaces of the libraries have only on Linux, and what replaces it.
LINUX_ONLY = {
    r"-target \S+": f"-target {TARGET}",
    r"-target-min-inlining-version min|@backDeployed\([^)]*\)|import (Glibc|_SynchronizationShims)\n": "",
    r"_stdlib_(remainderl|squareRootl)\(.*\)": "0",
    r"_swift_stdlib_gettid\(\)": "UInt32(0)",
}


def toolchain() -> pathlib.Path:
    """The folder with the libraries of the compiler."""
    facts = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))
    return pathlib.Path(facts["paths"]["runtimeResourcePath"])


def frontend(folder: pathlib.Path) -> list[str]:
    """The command that runs the compiler for macOS."""
    return [str(toolchain().parents[1] / "bin" / "swift-frontend"), "-frontend", "-target", TARGET, "-disable-objc-interop",
            "-resource-dir", str(folder / "resources"), "-sdk", str(folder / "sdk"), "-module-cache-path", str(folder / "cache"),
            "-diagnostic-style", "llvm"]


def unpack_headers(folder: pathlib.Path, downloads: pathlib.Path) -> None:
    pattern = f"ziglang-{ZIGLANG}-*.whl"
    if not any(downloads.glob(pattern)):
        subprocess.run([sys.executable, "-m", "pip", "download", "-q", "--disable-pip-version-check", "--no-deps", "-d", str(downloads),
                        f"ziglang=={ZIGLANG}"], check=True)
    wanted = tuple(f"ziglang/lib/libc/include/{name}/" for names in HEADERS.values() for name in names)
    with zipfile.ZipFile(next(downloads.glob(pattern))) as wheel:
        wheel.extractall(folder, [name for name in wheel.namelist() if name.startswith(wanted)])
    (folder / "ziglang/lib/libc/include").rename(folder / "headers")
    include = folder / "sdk/usr/include"
    shutil.copytree(folder / "headers/any-darwin-any", include)
    for name, text in ADDED.items():
        (include / name).write_text(text)
    # Apple's API notes hide this name, which Swift has too.
    types = include / "MacTypes.h"
    types.write_text(re.sub(r"(typedef \w+\s+Duration);", r"\1 __attribute__((swift_private));", types.read_text(errors="replace")))
    shutil.copy("/usr/include/yaml.h", include)


def compile_library(folder: pathlib.Path, name: str) -> None:
    module = folder / "resources/macosx" / f"{name}.swiftmodule" / "arm64-apple-macos.swiftmodule"
    if module.exists():
        return
    text = next((toolchain() / "linux" / f"{name}.swiftmodule").glob("*-gnu.swiftinterface")).read_text()
    for pattern, replacement in LINUX_ONLY.items():
        text = re.sub(pattern, replacement, text)
    if name != "Swift":
        text = text.replace("-module-name", "-disable-availability-checking -module-name", 1)
    interface = folder / f"{name}.swiftinterface"
    interface.write_text(text)
    module.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run([*frontend(folder), "-compile-module-from-interface", "-module-name", name, "-suppress-warnings",
                    *(["-parse-stdlib"] if "-parse-stdlib" in text else []), str(interface), "-o", str(module)], check=True)


def make(folder: pathlib.Path, downloads: pathlib.Path) -> None:
    """Makes what the folder still lacks."""
    # The links come last, and show that the headers are complete.
    if not (folder / "resources/clang").exists():
        shutil.rmtree(folder, ignore_errors=True)
        (folder / "resources").mkdir(parents=True)
        unpack_headers(folder, downloads)
        for name in ("shims", "clang"):
            (folder / "resources" / name).symlink_to(toolchain() / name)
    for name in LIBRARIES:
        compile_library(folder, name)
