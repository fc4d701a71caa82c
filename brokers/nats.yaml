# nats-server with JetStream.
name: nats-server
url: mqtt://127.0.0.1:25440
start: ./start nats
start-timeout: 5m  # the first start may install it
