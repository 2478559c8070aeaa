#!/usr/bin/env bash
# Gets Debian's packages for the longer tests.
#
#   debian.sh install PACKAGE...   installs those that are missing, with sudo. Only for libraries and tools: a package with a
#                                  daemon would leave a service on the machine.
#   debian.sh unpack PACKAGE...    unpacks these packages below .build-interop/daemons, without what they depend on. It needs no root.
set -euo pipefail
tools=$(cd "$(dirname "$0")/../.." && pwd)/.build-interop
verb=$1
shift
command -v apt-get >/dev/null || { echo "These tests need Debian 12, for the packages $*. 'make test' needs none of them." >&2; exit 1; }
mkdir -p "$tools"
# Tests that run side by side may need the same package.
exec 9>"$tools/debian.lock"
flock 9

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

install() {
    local package missing=()
    for package; do
        [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
    done
    [ ${#missing[@]} != 0 ] || return 0
    echo "setup: installing with apt-get, as root: ${missing[*]}"
    as_root apt-get update -qq
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends --no-remove "${missing[@]}" >"$tools/apt.log" 2>&1 ||
        { tail -n 40 "$tools/apt.log" >&2; exit 1; }
}

unpack() {
    local package missing=() root=$tools/daemons state=$tools/apt
    for package; do [ -e "$root/unpacked/$package" ] || missing+=("$package"); done
    [ ${#missing[@]} != 0 ] || return 0
    echo "setup: unpacking into .build-interop/daemons: ${missing[*]}"
    rm -rf "$state" && mkdir -p "$state/lists/partial" "$root/unpacked" && cd "$state"
    local apt=(apt-get -qq -o "Dir::State::lists=$state/lists" -o "Dir::Cache=$state" -o "APT::Sandbox::User=$(id -un)")
    "${apt[@]}" update
    "${apt[@]}" download "${missing[@]}"
    for package in "${missing[@]}"; do
        dpkg-deb --extract "${package}"_*.deb "$root"
        touch "$root/unpacked/$package"
    done
    rm -rf "$state"
}

case $verb in
install) install "$@" ;;
unpack) unpack "$@" ;;
*) exit 64 ;;
esac
