# yaml-language-server: $schema=../docs/target-file.schema.json
#
# mosquitto 2 on loopback, with every variant that it can be configured to. From the root of the
# repository: mqttcheck run --config brokers/mosquitto.yaml
# It needs the Debian packages mosquitto and openssl. $MOSQUITTO names another build.

url: mqtt://127.0.0.1:25050
also:
  - ws://127.0.0.1:25051/mqtt
  - mqtts://127.0.0.1:25052
insecure: true # the certificate is made at the start
start: mosquitto/start main

# The variant "users" is set up with these, by mosquitto/users.dynsec.
second-username: second-user
second-password: second-password
denied-publish: [denied/publish]
denied-subscribe: [denied/subscribe]

# mosquitto has no setting for no-wildcards, no-shared, no-subscription-ids or redirects, and
# auth would need a plugin that it does not come with.
variants:
  users:
    url: mqtt://127.0.0.1:25053
    start: mosquitto/start users
    username: mqttcheck
    password: first-password
  max-qos-0:
    url: mqtt://127.0.0.1:25054
    start: mosquitto/start max-qos-0
  max-qos-1:
    url: mqtt://127.0.0.1:25055
    start: mosquitto/start max-qos-1
  no-retain:
    url: mqtt://127.0.0.1:25056
    start: mosquitto/start no-retain
  no-topic-aliases:
    url: mqtt://127.0.0.1:25057
    start: mosquitto/start no-topic-aliases
  small-packets:
    url: mqtt://127.0.0.1:25058
    start: mosquitto/start small-packets
  small-window:
    url: mqtt://127.0.0.1:25059
    start: mosquitto/start small-window
  no-assigned-ids:
    url: mqtt://127.0.0.1:25060
    start: mosquitto/start no-assigned-ids
  overlap-each:
    url: mqtt://127.0.0.1:25061
    start: mosquitto/start overlap-each
