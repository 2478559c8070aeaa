#!/usr/bin/env bash
# Brings in a container engine, which the tests start and stop themselves, and the tools that put the image together.
set -euo pipefail
debian=$(dirname "$0")/debian.sh
"$debian" install iptables libdevmapper1.02.1 libseccomp2 tini binutils ca-certificates
command -v busybox >/dev/null || "$debian" install busybox-static
"$debian" unpack docker.io containerd runc
command -v docker-compose >/dev/null || docker compose version >/dev/null 2>&1 || "$debian" install docker-compose
