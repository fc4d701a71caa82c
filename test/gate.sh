#!/usr/bin/env bash
# gate.sh MQTTCHECK [NAME...]: measures the gate on real brokers, which brokers/NAME.yaml start.
# It records a baseline of each broker beside one busy loop. The unchanged broker then has to pass beside each number
# of busy loops in LOADS, and an older release of the broker has to fail. Reports go to OUT.
set -uo pipefail
program=$(realpath "${1:?write the path of mqttcheck}")
shift
[ $# -gt 0 ] || set -- mosquitto-conda aedes mochi nats
cd "$(dirname "$0")/.."
out=${OUT:-mqttcheck-out/gate}
mkdir -p "$out"
older=$PWD/brokers/.installed/older
status=0

loops=()
calm() {
  [ ${#loops[@]} -eq 0 ] || kill "${loops[@]}"
  loops=()
}
trap calm EXIT

# run NAME WHAT LOOPS FLAG...: one run beside some busy loops. It prints a line, and returns the exit code.
run() {
  local name=$1 what=$2 load=$3 began=$SECONDS code
  shift 3
  for _ in $(seq "$load"); do
    while :; do :; done &
    loops+=($!)
  done
  "$program" run --config "brokers/$name.yaml" --max-time 30m --json "$out/$name-$what.json" "$@" \
    >"$out/$name-$what.txt" 2>"$out/$name-$what.log"
  code=$?
  calm
  echo "$name, $what, $load busy loops: exit $code after $((SECONDS - began)) s. $(grep -h '^GATE' "$out/$name-$what.txt")"
  return $code
}

# older NAME: installs an older release, and prints the command that starts it on the port of the current one.
older() {
  mkdir -p "$older"
  case $1 in
  mosquitto-conda)
    brokers/install mosquitto >&2 && echo "exec /usr/sbin/mosquitto -c '$PWD/brokers/mosquitto/conda.conf'"
    ;;
  aedes)
    npm install --prefix "$older" --ignore-scripts --no-audit --no-fund aedes@1.0.0 >&2 &&
      echo "cd '$older' && exec node --input-type=module - 25430 <'$PWD/brokers/aedes/serve.mjs'"
    ;;
  mochi)
    sed "s|=> \.\./\.\.|=> $PWD|" test/peers/go.mod >"$older/go.mod" && cp test/peers/go.sum "$older" &&
      go mod edit -require github.com/mochi-mqtt/server/v2@v2.6.6 "$older/go.mod" &&
      go build -C test/peers -buildvcs=false -mod=mod -modfile "$older/go.mod" -o "$older/mochi" ./serve &&
      echo "exec '$older/mochi' 127.0.0.1:25420"
    ;;
  esac
}

for name; do
  baseline=$out/$name.baseline
  rm -f "$baseline"
  run "$name" recording 1 --no-reduce --write-baseline "$baseline"
  echo "$name: the baseline has $(wc -c <"$baseline") bytes" || status=1
  n=0
  for load in ${LOADS:-0 0 1 3 4}; do
    n=$((n + 1))
    run "$name" "rerun-$n" "$load" --baseline "$baseline" || status=1
  done
  start=$(older "$name") || status=1
  if [ -n "$start" ]; then
    run "$name" older 0 --no-reduce --baseline "$baseline" --start "$start"
    grep -q '^GATE FAILED' "$out/$name-older.txt" || status=1
  fi
done
exit $status
