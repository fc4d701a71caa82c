#!/bin/bash
# Writes the stored files into the current folder with a released mqttcheck:
#   write.sh MQTTCHECK
# Needs jq.
set -eu
PATH=$(dirname "$(realpath "$1")"):$PATH

# serve starts the reference broker and sets url. stop ends it.
serve() {
	coproc broker { exec mqttcheck serve --listen 127.0.0.1:0 "$@" 2>&1; }
	pid=$broker_PID
	read -r _ _ url <&"${broker[0]}"
}
stop() { kill "$pid"; wait "$pid" || true; }

# findings exits 0 when a command ends with findings or failures.
findings() { "$@" >/dev/null 2>&1 || test $? = 1; }

findings mqttcheck run --defect dup-forwarded --defect pingresp-flags v311/MQTT-3.3.1-3 v5/MQTT-3.3.1-3 v5/3.12 \
	--json result.json --write-baseline baseline.txt

# A baseline with every check name: that of a whole result in which all are set to fail.
mqttcheck run --json - 2>/dev/null | jq '.statements[].checks[].verdict = "fail"' |
	mqttcheck report - --write-baseline baseline-every-check.txt

serve --defect delivered-at-granted-qos
findings mqttcheck fuzz "$url" --max-conversations 100 --workers 1 --out . --json fuzz.json
stop

findings mqttcheck fuzz "$url" --max-conversations 400 --workers 1 --out . \
	--start "mqttcheck serve --listen $url --defect crash-subscribe-without-options"
# The stack trace holds paths of this machine.
sed -i '/^-- observed --$/,$d' findings/crash-*.mqr

serve
mqttcheck fuzz "$url" --seed 7 --max-conversations 1 --workers 1 --corpus corpus >/dev/null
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

gzip -9n result.json baseline-every-check.txt fuzz.json data/broker.db
