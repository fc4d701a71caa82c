#!/bin/sh
# Measures the fuzzer as a gate: gate.sh MQTTCHECK TRIES. It fails if fewer than nine in ten
# campaigns stay within the baseline, if a defect of the reference broker does, or if fewer than
# nine in ten replays of a finding fail.
# PORT is where it listens. URL and START choose another broker than mosquitto.
set -u
program=$1 tries=$2 status=0
port=${PORT:-18990}
url=${URL:-mqtt://127.0.0.1:$port} start=${START:-exec mosquitto -p $port}
PATH=$PATH:/usr/sbin
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

# count CODE WHAT COMMAND...: runs the command for each try, which is its last argument.
count() {
	code=$1 what=$2 n=0
	shift 2
	for try in $(seq "$tries"); do
		"$@" "$try"
		[ $? -ne "$code" ] || n=$((n + 1))
	done
	echo "$what: exit $code in $n of $tries tries"
	[ $((10 * n)) -ge $((9 * tries)) ] || status=1
}
campaign() { "$program" fuzz "$url" --start "$start" --duration 30s --seed $(($1 + 1)) --baseline "$dir/known.txt" --quiet; }
replay() { "$program" replay "$1" "$url" --start "$start" >/dev/null; }

"$program" fuzz "$url" --start "$start" --duration 1m --write-baseline "$dir/known.txt" --out "$dir" | grep -E '^  (Test cases|Time) '
cat "$dir/known.txt" || exit 1
count 0 "another seed" campaign
"$program" fuzz "mqtt://127.0.0.1:$port" --start "exec '$program' serve --listen 127.0.0.1:$port --defect no-local-ignored" \
	--duration 30s --seed 2 --baseline "$dir/known.txt" --quiet
code=$?
echo "a defect: exit $code"
[ $code -eq 1 ] || status=1
for file in "$dir"/findings/*.mqr; do
	if [ -f "$file" ] && ! grep -q '^recurs: .*not reproducible' "$file"; then
		count 1 "${file##*/}" replay "$file"
	fi
done
exit $status
