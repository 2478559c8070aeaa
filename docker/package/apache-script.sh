#!/bin/sh
# zkServer.sh and zkCli.sh. They are in no usual PATH, where they could hide those of Apache ZooKeeper.
script=$(readlink -f "$0")
export ZOOKEEPER_PREFIX="${script%/bin/*}"
exec "$ZOOKEEPER_PREFIX/../../bin/aviary" "${script##*/}" "$@"
