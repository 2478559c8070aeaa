#!/bin/sh
# Installs the Debian packages that 'make release' needs and this machine lacks. A Mac needs none.
set -eu
[ "$(uname)" = Linux ] || exit 0
if ! command -v dpkg-query >/dev/null; then
    echo "tools.sh: on Linux, 'make release' works on Debian 12. See Documentation/Internals/PACKAGES.md." >&2
    exit 1
fi
missing=
for package in python3 binutils rpm busybox-static ca-certificates fakeroot libgssapi-krb5-2; do
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing="$missing $package"
done
[ -n "$missing" ] || exit 0
echo "installing$missing"
sudo=$([ "$(id -u)" = 0 ] || echo sudo)
$sudo apt-get update -qq
# shellcheck disable=SC2086 # Each name is an argument.
$sudo env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends $missing >/dev/null
