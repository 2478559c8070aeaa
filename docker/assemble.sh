#!/bin/sh
# Puts the root of the image together: assemble.sh AVIARY_BINARY DIRECTORY
# It holds the program, the few libraries that it uses, a bundle of CAs, and two shells, busybox and a few commands
# for the health checks and start scripts of existing compose files. Run it as root, or in fakeroot.
set -eu
umask 022
# The order of files in the bundle of CAs is the same for all users, and ldconfig is in their path.
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
if [ $# != 2 ]; then
    echo "usage: assemble.sh AVIARY_BINARY DIRECTORY" >&2
    exit 1
fi
binary=$1 root=$2
sources=$(dirname "$0")

# name, and the package that has it in Debian
missing=$(while read -r name package; do
    command -v "$name" >/dev/null || printf ' %s' "$package"
done <<END
strip binutils
dash dash
bash bash
busybox busybox-static
update-ca-certificates ca-certificates
END
)
# The program loads this library only for Kerberos, so ldd does not list it. It is beside the C library.
gssapi=$(LD_PRELOAD='' ldd /bin/sh | sed -n 's/.*=> \(\/.*\)\/libc\.so\.6 .*/\1/p')/libgssapi_krb5.so.2
[ -f "$gssapi" ] || missing="$missing libgssapi-krb5-2"
if [ -n "$missing" ]; then
    echo "assemble.sh: a program that the image needs is not installed. Type: apt-get install$missing" >&2
    exit 1
fi
if [ ! -f "$binary" ]; then
    echo "assemble.sh: there is no file $binary. Make it: make build" >&2
    exit 1
fi

mkdir -p "$root/bin" "$root/usr/local/bin" "$root/etc" "$root/conf" "$root/data" "$root/datalog" "$root/logs" \
    "$root/tmp" "$root/home/zookeeper" "$root/bitnami/zookeeper/data" "$root/var/lib/zookeeper/data" \
    "$root/var/lib/zookeeper/log" "$root/backup" "$root/shared"
# The program of a release has no symbols, and stays the same bytes.
if readelf --sections --wide "$binary" | grep -q ' \.symtab '; then
    strip -o "$root/usr/local/bin/aviary" "$binary"
else
    cp "$binary" "$root/usr/local/bin/aviary"
fi
chmod 755 "$root/usr/local/bin/aviary"

# Busybox's own shell takes its own nc before any in PATH, so sh is another one. Bash is for scripts that are written for it.
cp -L "$(command -v dash)" "$root/bin/sh"
cp -L "$(command -v bash)" "$root/bin/bash"
cp -L "$(command -v busybox)" "$root/bin/busybox"
for name in $("$root/bin/busybox" --list); do
    case $name in busybox | nc | sh | ash) ;; *) ln -s busybox "$root/bin/$name" ;; esac
done
# Many scripts begin with '#!/usr/bin/env bash'.
ln -s ../bin "$root/usr/bin"

# Each library at the path by which the loader is known to find it, the loader at its own.
for program in "$binary" "$root/bin/sh" "$root/bin/bash" "$root/bin/busybox" "$gssapi"; do
    # Otherwise ldd would list the library of fakeroot.
    LD_PRELOAD='' ldd "$program" 2>/dev/null || true
done | sed -n 's/.*=> \(\/[^ ]*\).*/\1/p; s/^[[:space:]]*\(\/[^ ]*\) (.*/\1/p' | sort -u | while read -r library; do
    mkdir -p "$root$(dirname "$library")"
    cp -L "$library" "$root$library"
done
cp -L "$gssapi" "$root$gssapi"
# Without a cache the loader looks into a few folders only; this names the one in use.
dirname "$(ldd "$binary" | sed -n 's/.*libc\.so\.6 => \(\/[^ ]*\).*/\1/p')" >"$root/etc/ld.so.conf"
ldconfig -r "$root"
# So that bash can edit its lines in the terminals that people have.
for terminal in l/linux s/screen s/screen-256color t/tmux t/tmux-256color v/vt100 x/xterm x/xterm-256color; do
    [ -f "/lib/terminfo/$terminal" ] || continue
    mkdir -p "$root/lib/terminfo/${terminal%/*}"
    cp -L "/lib/terminfo/$terminal" "$root/lib/terminfo/$terminal"
done

# swift-nio-ssl looks here first. The bundle of this machine is not copied, because it may have private CAs.
mkdir -p "$root/etc/ssl/certs"
awk 1 /usr/share/ca-certificates/mozilla/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"

# The licences of Debian's parts, and those of the program if it comes from the tarball.
# Scanners make the SBOM of an image without dpkg from status.d.
mkdir -p "$root/usr/share/doc" "$root/var/lib/dpkg/status.d"
for package in bash busybox-static ca-certificates dash libc6 libgcc-s1 libtinfo6 \
    libgssapi-krb5-2 libkrb5-3 libk5crypto3 libkrb5support0 libcom-err2 libkeyutils1; do
    dpkg-query -s "$package" >"$root/var/lib/dpkg/status.d/$package" 2>/dev/null || rm "$root/var/lib/dpkg/status.d/$package"
    [ ! -f "/usr/share/doc/$package/copyright" ] || install -D -m 644 "/usr/share/doc/$package/copyright" "$root/usr/share/doc/$package/copyright"
done
# The copyright files refer to these texts.
[ ! -d /usr/share/common-licenses ] || cp -R /usr/share/common-licenses "$root/usr/share/"
# A scanner checks no packages unless it finds the name of their system.
for name in os-release debian_version; do
    [ ! -f "/etc/$name" ] || cp -L "/etc/$name" "$root/etc/"
done
cat >"$root/usr/share/doc/SOURCES" <<END
Besides Aviary, this image has unchanged files of the source packages below, as NAME=VERSION.
To get the source code, type 'apt-get source NAME=VERSION' on the system that /etc/os-release names, with deb-src in apt's sources.
Debian keeps earlier versions at https://snapshot.debian.org/package/NAME/VERSION/

END
# Built-Using names what is linked into a static program, such as busybox.
for status in "$root"/var/lib/dpkg/status.d/*; do
    [ ! -f "$status" ] || dpkg-query -W -f '${source:Package}=${source:Version},${Built-Using},' "${status##*/}"
done | tr -d ' ()' | tr -s , '\n' | sort -u >>"$root/usr/share/doc/SOURCES"
documents=$(dirname "$binary")/../share/doc/aviary
[ ! -d "$documents" ] || cp -R "$documents" "$root/usr/share/doc/"

# The program acts as each of ZooKeeper's scripts that it is started as, and as the nc and curl that health checks want.
for name in zkServer.sh zkCli.sh zkCleanup.sh docker-entrypoint.sh nc curl; do ln -s aviary "$root/usr/local/bin/$name"; done
ln -s usr/local/bin/aviary "$root/docker-entrypoint.sh"
cp "$sources"/commands/* "$root/usr/local/bin/"
ln -s zookeeper-shell "$root/usr/local/bin/zookeeper-shell.sh"
ln -s gosu "$root/usr/local/bin/su-exec"
# Where Confluent's image has them.
for name in cub dub zookeeper-shell; do ln -s ../usr/local/bin/$name "$root/bin/$name"; done

# ZooKeeper's folder, wherever another image has it. The official image is in it when a command begins.
ln -s ../../usr/local/bin "$root/home/zookeeper/bin"
ln -s ../../conf "$root/home/zookeeper/conf"
for version in 3.4.8 3.4.9 3.4.10 3.4.11 3.4.12 3.4.13 3.4.14 3.5.3-beta 3.5.4-beta; do
    ln -s home/zookeeper "$root/zookeeper-$version"
done
for version in 3.5.5 3.5.6 3.5.7 3.5.8 3.5.9 3.5.10 3.6.0 3.6.1 3.6.2 3.6.3 3.6.4 3.7.0 3.7.1 3.7.2 \
    3.8.0 3.8.1 3.8.2 3.8.3 3.8.4 3.8.5 3.8.6 3.8.7 3.9.0 3.9.1 3.9.2 3.9.3 3.9.4 3.9.5 3.9.6 3.10.0 3.10.1 3.10.2; do
    ln -s home/zookeeper "$root/apache-zookeeper-$version-bin"
done

# The scripts that Bitnami's and Confluent's images are started and examined with.
script() {
    mkdir -p "$root$(dirname "$1")"
    printf '#!/bin/sh\nexec %s\n' "$2" >"$root$1"
    chmod 755 "$root$1"
}
script /opt/bitnami/scripts/zookeeper/entrypoint.sh 'docker-entrypoint.sh "$@"'
script /opt/bitnami/scripts/zookeeper/run.sh 'zkServer.sh start-foreground'
# shellcheck disable=SC2016 # The script expands the variable.
script /opt/bitnami/scripts/zookeeper/healthcheck.sh 'aviary health --live --timeout "${ZOO_HC_TIMEOUT:-5}000"'
script /etc/confluent/docker/run 'zkServer.sh start-foreground'
ln -s opt/bitnami/scripts/zookeeper/entrypoint.sh "$root/entrypoint.sh"
ln -s opt/bitnami/scripts/zookeeper/run.sh "$root/run.sh"
ln -s ../../home/zookeeper "$root/opt/bitnami/zookeeper"

cat >"$root/etc/passwd" <<END
root:x:0:0:root:/:/bin/sh
zookeeper:x:1000:1000:zookeeper:/home/zookeeper:/bin/sh
END
cat >"$root/etc/group" <<END
root:x:0:
zookeeper:x:1000:
END
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"

# Any user of group 0 may write, too: some clusters choose the user themselves. A new volume gets the owner and the mode
# of the folder below it, so the folders of other images' volumes are here as well; they are used where one is mounted.
chown -R 1000:0 "$root/conf" "$root/data" "$root/datalog" "$root/logs" "$root/home/zookeeper" "$root/bitnami" \
    "$root/var/lib/zookeeper" "$root/backup" "$root/shared"
chmod 775 "$root/backup" "$root/shared" "$root/conf" "$root/data" "$root/datalog" "$root/logs" "$root/bitnami" "$root/bitnami/zookeeper" \
    "$root/bitnami/zookeeper/data" "$root/var/lib/zookeeper" "$root/var/lib/zookeeper/data" "$root/var/lib/zookeeper/log"
chmod 1777 "$root/tmp"
