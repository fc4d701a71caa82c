#!/bin/bash
# Writes the stored files into the current, empty folder with a released mqttcheck:
#   write.sh MQTTCHECK
# The program must be named mqttcheck. Needs jq.
set -eu
PATH=$(dirname "$(realpath "$1")"):$PATH

# serve starts the reference broker and sets url. stop ends it.
serve() {
	coproc broker { exec mqttcheck serve --listen "${scheme:-mqtt}://127.0.0.1:0" "$@" 2>&1; }
	pid=$broker_PID
	read -r _ _ url <&"${broker[0]}"
}
stop() { kill "$pid"; wait "$pid" || true; pid=; }
trap 'test -z "${pid:-}" || stop' EXIT

# exits CODE ARGUMENT... runs mqttcheck and demands an exit code.
exits() {
	local code=0
	mqttcheck "${@:2}" >/dev/null 2>&1 || code=$?
	test "$code" = "$1" || { echo "exit code $code, want $*" >&2; return 1; }
}

# Results of run: with new failures, with known ones and limits, and of a broker that stops routing.
faulty=(run --defect dup-forwarded --defect pingresp-flags v311/MQTT-3.3.1-3 v5/MQTT-3.3.1-3 v5/3.12)
exits 1 "${faulty[@]}" --json result.json --write-baseline baseline.txt
sed -i '/^known v311/s/$/  # a reason/' baseline.txt
exits 0 "${faulty[@]}" -V 3.1.1 --baseline baseline.txt --json result-known.json --name Acme \
	--topic-prefix acme/ --id-prefix acme --max-connections 50 --connect-rate 500 --reconnect-gap 1ms
exits 1 run --defect share-without-filter-poisons -V 5 v5/4.13.1-other-sessions-unharmed --timeout 500ms \
	--json result-incident.json
exits 0 report result-incident.json --write-baseline baseline-incident.txt

# A recorded baseline with faults, choices, passing checks and scenarios, and the result that has its recording.
exits 1 run v5/MQTT-3.3.1-3 v5/3.12 v5/3.2.2/announced-limits v311/sweep/websocket --timeout 20s --no-reduce \
	--defect dup-forwarded --json result-recorded.json --write-baseline baseline-recorded.txt

# A baseline with every hand-written check: that of a quick run in which all are set to fail.
# Without its recording, a result gives a list of failures.
mqttcheck run --depth quick --json - 2>/dev/null | jq 'del(.recording) | .statements[].checks[].verdict = "fail"' |
	mqttcheck report - --write-baseline baseline-every-check.txt

exits 1 soak --defect rare-loss --clients 6 --messages 30000 --timeout 100ms \
	--json result-soak.json --write-baseline baseline-soak.txt

# One file that run and soak share.
cp baseline.txt baseline-shared.txt
exits 0 report result-soak.json --write-baseline baseline-shared.txt

serve --defect delivered-at-granted-qos
exits 1 fuzz "$url" --max-conversations 100 --workers 1 --out . --json fuzz.json --write-baseline baseline-fuzz.txt
exits 0 init "$url" --topic-prefix acme/ --timeout 20s --out init.yaml
stop

# Results of client and replay, with their baselines.
exits 1 client --defect qos2-delivered-twice v5/MQTT-4.3.3-10 --json result-client.json --write-baseline baseline-client.txt
exits 1 replay ../../94d49c97/user-files/scripts --defect dup-never --json result-replay.json --write-baseline baseline-replay.txt

# The other formats of a result.
mkdir reports
exits 0 report result.json --html reports/report.html --junit reports/report.junit --markdown reports/report.markdown \
	--reproducers reports/reproducers
rm reports/reproducers/*.py reports/reproducers/*.md

serve
exits 0 fuzz "$url" --seed 7 --max-conversations 1 --workers 1 --corpus corpus
stop
find corpus -type f ! -name next-7 ! -name '*-fresh-connect-legal.mqr' ! -name answer-CONNACK-00-A -delete

# talk sends packets on a connection of its own, gives the broker time, and drops it.
talk() {
	exec 3<>"/dev/tcp/127.0.0.1/${url##*:}"
	for packet; do printf "$packet" >&3; sleep 0.2; done
	exec 3>&-
}
mkdir data
serve --data data
# "five", MQTT 5.0, never expires: subscribes to q/# at QoS 2 with Subscription Identifier 7,
# and leaves its own message "in flight" on q/1 unacknowledged.
talk '\x10\x16\0\4MQTT\5\0\0\0\5\x11\xff\xff\xff\xff\0\4five' '\x82\x0b\0\1\2\x0b\7\0\3q/#\2' '\x32\x11\0\3q/1\0\2\0in flight'
# "three", MQTT 3.1.1: subscribes to q/2 at QoS 1, and sends no PUBREL for Packet Identifier 9.
talk '\x10\x11\0\4MQTT\4\0\0\0\0\5three' '\x82\x08\0\1\0\3q/2\1' '\x34\x0b\0\3r/2\0\x09open'
# Queues "queued" for both, and retains "retained" on r/1 with a Content Type.
talk '\x10\x0e\0\4MQTT\5\2\0\0\0\0\1p' '\x32\x0e\0\3q/2\0\1\0queued' '\x33\x17\0\3r/1\0\2\7\3\0\4textretained'
stop

gzip -9n result*.json baseline-every-check.txt fuzz.json summary.json data/broker.db reports/report.*
