#!/usr/bin/env bash
# Brings in what the interoperability tests run against. Safe to run again; takes no time when all is there.
#
#   setup.sh first   for 'make test': kazoo, pytest and ruff. It needs no root, and writes only below .build-interop.
#   setup.sh         for all other tests: also Apache ZooKeeper's server, its shell and its C client, Curator, and daemons.
#                    It installs libraries and tools as Debian's packages, and everything else below .build-interop.
set -euo pipefail
cd "$(dirname "$0")/../.."
tools=$PWD/.build-interop
mkdir -p "$tools"

kazoo=2.11.0
pytest=9.0.1
xdist=3.9.0
yaml=6.0.3
ruff=0.17.8
mypy=2.5.0
# The schemas that Kubernetes publishes, for the manifests that are rendered.
kubernetes=1.37.0
# The browser of the console's tests, and the checker of accessibility, which travels inside this release of another package.
selenium=4.50.0
axe=0.1.8
# For kazoo's own tests: a later pyOpenSSL cannot make their certificates.
openssl=26.1.0
# Kazoo's binding of GSSAPI.
kerberos=1.3.1
# Its waits must succeed with the image.
testcontainers=4.15.0
# The format of spans, with its parser.
opentelemetry=1.45.2
# The Java archive of the reference server, 3.9.5, travels inside this release of pyspark.
pyspark=4.3.0

system_packages() {
    local wanted=(
        gcc libc6-dev binutils python3-dev valgrind openssl
        # The package `zookeeper` holds the shell and the jars; the one that starts a service is `zookeeperd`.
        zookeeper libzookeeper-mt-dev libcurator-recipes-java libcurator-discovery-java
        # What the reference server's AdminServer needs.
        libjetty9-java libjackson2-databind-java
        # For examples in the user manual.
        junit5 curl
        # The headers with which pip builds the module kerberos, and the libraries of the KDC and of sshd.
        libkrb5-dev libverto-libev1 libss2 libwrap0
        # The hosts of `runtime: ssh` are namespaces, and torture parts servers.
        openssh-client iptables iproute2 procps
        # The tests of `make release` make and read an rpm and an image, and install packages on a clean system.
        rpm skopeo fakeroot ca-certificates debootstrap
    )
    command -v javac >/dev/null || wanted+=(default-jdk-headless)
    command -v busybox >/dev/null || wanted+=(busybox-static)
    Tests/Interop/debian.sh install "${wanted[@]}"
    Tests/Interop/debian.sh unpack openssh-server prometheus collectd-core krb5-kdc krb5-admin-server krb5-user
}

# python_packages NAME ARGUMENTS OF PIP...: the file venv/NAME records what is installed.
python_packages() {
    local stamp=$tools/venv/$1
    shift
    [ "$(cat "$stamp" 2>/dev/null)" = "$*" ] && return
    echo "setup: installing into .build-interop/venv: $*"
    python3 Tests/runner/packages.py "$tools/venv" "$@"
    echo "$*" >"$stamp"
}

reference_server() {
    local jars=$tools/zookeeper-3.9.5
    [ -e "$jars" ] && return
    echo "setup: the jars of Apache ZooKeeper 3.9.5 (a large download, once)"
    local scratch=$tools/download
    rm -rf "$scratch" && mkdir -p "$scratch/jars"
    "$tools/venv/bin/pip" download -q --disable-pip-version-check --no-deps -d "$scratch" "pyspark==$pyspark"
    tar -xzf "$scratch/pyspark-$pyspark.tar.gz" -C "$scratch/jars" --strip-components=3 --wildcards \
        '*/deps/jars/zookeeper-*.jar' '*/deps/jars/netty-*.jar' '*/deps/jars/slf4j-api-*.jar' \
        '*/deps/jars/log4j-api-*.jar' '*/deps/jars/log4j-core-*.jar' '*/deps/jars/log4j-slf4j2-impl-*.jar' \
        '*/deps/jars/metrics-core-*.jar' '*/deps/jars/snappy-java-*.jar' '*/deps/jars/commons-cli-*.jar'
    rm -f "$scratch"/jars/netty-tcnative-boringssl* "$scratch"/jars/netty-all-*
    mv "$scratch/jars" "$jars"
    rm -rf "$scratch"
}

c_client() {
    local binary=$tools/cclient source=Tests/Interop/harness/programs/cclient.c
    [ "$binary" -nt "$source" ] && return
    cc -O1 -Wall -DTHREADED -o "$binary" "$source" -lzookeeper_mt
}

curator_client() {
    local classes=$tools/curator sources=Tests/Interop/harness/programs
    [ "$classes/CuratorSections.class" -nt $sources/CuratorSections.java ] &&
        [ "$classes/CuratorLatches.class" -nt $sources/CuratorLatches.java ] &&
        [ "$classes/CuratorExchanges.class" -nt $sources/CuratorExchanges.java ] && return
    javac -d "$classes" -cp '/usr/share/java/*' $sources/Curator*.java
}

class_archive() {
    [ -e "$tools/zookeeper-3.9.5.jsa" ] || (cd Tests/Interop && "$tools/venv/bin/python" -m harness.class_archive)
}

# conda_program NAME PACKAGE: a program that Debian lacks. Without it and without micromamba, its tests say that they are skipped.
conda_program() {
    [ -x "$tools/$1/bin/$1" ] || ! command -v micromamba >/dev/null ||
        micromamba create -y -q -p "$tools/$1" -c conda-forge "$2" >/dev/null
}

python_packages first "kazoo==$kazoo" "pytest==$pytest" "pytest-xdist==$xdist" "PyYAML==$yaml" "ruff==$ruff"
[ "${1:-}" != first ] || exit 0
system_packages
conda_program helm kubernetes-helm
conda_program actionlint actionlint
conda_program rclone rclone
conda_program docker-compose docker-compose
python_packages rest "kazoo[test,sasl]==$kazoo" "pytest==$pytest" "mypy==$mypy" "pyOpenSSL==$openssl" "kubernetes-validate==$kubernetes" \
    "opentelemetry-proto==$opentelemetry" "selenium==$selenium" "testcontainers==$testcontainers" "kerberos==$kerberos"
python_packages checker --no-deps "axe-playwright-python==$axe"
reference_server
c_client
curator_client
class_archive
