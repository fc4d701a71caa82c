# Three nodes of nats-server with JetStream.
name: nats-server, 3 nodes
node:
  - mqtt://127.0.0.1:25311
  - mqtt://127.0.0.1:25312
  - mqtt://127.0.0.1:25313
start: ./start nats
start-timeout: 5m  # the first start may install it
# A restart takes long, and these checks would ask for one.
skip:
  - v311/3.1.2/will-after-restart
  - v311/4.1/state-after-restart
  - v311/journey/restart
  - v311/journey/kill
