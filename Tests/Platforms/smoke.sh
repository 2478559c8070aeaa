#!/usr/bin/env bash
# Runs the job of the README with the program in $1, and pauses a server. It needs nothing but the program, so it also runs on macOS.
set -euxo pipefail
aviary=$1
AVIARY_HOME=$(mktemp -d)
export AVIARY_HOME
trap '"$aviary" down --purge; rm -rf "$AVIARY_HOME"' EXIT

"$aviary" up --detach
"$aviary" status | grep leader
"$aviary" cli create /greeting hello
"$aviary" cli get /greeting | grep -x hello
# Only the system can tell a paused server from one that hangs.
"$aviary" pause 1
{ "$aviary" status || true; } | grep '^ *1 .* paused '
"$aviary" resume 1
