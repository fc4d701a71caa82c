url: {env: MQTTCHECK_COMPAT_BROKER}
username: tester
password: {file: password.txt}
name: Acme
topic-prefix: acme/
timeout: 20s
protocol-version: [5]
select: [v5/3.12.4/pingresp, v5/MQTT-3.2.2-13]
baseline: ../stored/baseline.txt
seed: 3
variants:
  no-retain:
    url: {env: MQTTCHECK_COMPAT_VARIANT}

run:
  timeout: 30s
  strict: true
fuzz:
  seed: 7
  max-conversations: 3
soak:
  seed: 9
  clients: 6
  messages: 100
  faults: [none]
