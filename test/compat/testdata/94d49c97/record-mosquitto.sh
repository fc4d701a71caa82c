#!/bin/bash
# Writes mosquitto-baseline.txt.gz into the current folder with a released mqttcheck:
#   record-mosquitto.sh MQTTCHECK
# The stored file is of Debian 12's mosquitto 2.0.11-1.2+deb12u2, on two idle cores.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
printf 'listener 25990 127.0.0.1\nallow_anonymous true\n' >"$work/mosquitto.conf"

# This mosquitto violates some statements, so the run exits with 1.
code=0
"$1" run mqtt://127.0.0.1:25990 --start "exec /usr/sbin/mosquitto -c '$work/mosquitto.conf'" \
	--max-time 20m --write-baseline "$work/baseline.txt" || code=$?
test "$code" = 1 || { echo "exit code $code, want 1" >&2; exit 1; }
gzip -9n <"$work/baseline.txt" >mosquitto-baseline.txt.gz
