# A target file of mqttcheck: mqttcheck run --config FILE
# Each flag is a key of the same name. Flags override the environment, which overrides this file.
# Paths are relative to this file's folder, and commands run there. Any value can be {env: NAME}
# or {file: PATH}. Remove the # in front of a key to use it.
#
# What mqttcheck init saw:
#   A round trip takes 0.3 ms.
#   MQTT 3.1.1 is offered.
#   MQTT 5.0 is offered.
#   CONNACK announces Maximum Packet Size 4194304.
#   CONNACK announces Topic Alias Maximum 10.

url: mqtt://127.0.0.1:34383
topic-prefix: acme/
timeout: 20s

# A user, which also lets the checks of wrong and missing credentials run.
#username: tester
#password: {env: MQTTCHECK_PASSWORD}

# Authentication is the broker's choice, so accepting a wrong password fails only with this.
#checks-passwords: true

# Access rules that the broker has for that user, and another user.
#denied-publish: [denied/publish]
#denied-subscribe: [denied/subscribe]
#second-username: other
#second-password: {env: MQTTCHECK_SECOND_PASSWORD}

# The Authentication Methods that the broker offers to that user.
#auth-methods: [SCRAM-SHA-256]

# Further listeners of the broker, for the checks of WebSocket and TLS.
#also: [ws://localhost:8080/mqtt, mqtts://localhost:8883]

# A command that runs the broker in the foreground, for the checks across a restart.
#start: ./broker --port 1883

# Nobody else uses the broker, so the checks that could disturb a client may run. start implies it.
#exclusive: true

# The same broker in other configurations: a URL, or {url: URL, start: COMMAND}.
#variants:
#  max-qos-0: mqtt://localhost:PORT # a broker that announces Maximum QoS 0
#  max-qos-1: mqtt://localhost:PORT # a broker that announces Maximum QoS 1
#  no-retain: mqtt://localhost:PORT # a broker that announces Retain Available 0
#  no-wildcards: mqtt://localhost:PORT # a broker that announces Wildcard Subscription Available 0
#  no-shared: mqtt://localhost:PORT # a broker that announces Shared Subscription Available 0
#  no-subscription-ids: mqtt://localhost:PORT # a broker that announces Subscription Identifiers Available 0
#  no-topic-aliases: mqtt://localhost:PORT # a broker that announces Topic Alias Maximum 0, or none
#  small-packets: mqtt://localhost:PORT # a broker that announces a Maximum Packet Size of at most 1 MiB
#  small-window: mqtt://localhost:PORT # a broker that announces a Receive Maximum of at most 100
#  no-assigned-ids: mqtt://localhost:PORT # a broker that refuses an empty Client Identifier
#  overlap-each: mqtt://localhost:PORT # a broker that sends a copy of a message for each matching subscription
#  redirects: mqtt://localhost:PORT # a broker that refuses each client with a Server Reference

# The section of a command overrides the keys above for that command.
#run:
#  baseline: known-failures.txt
#  html: report.html
#fuzz:
#  duration: 5m
