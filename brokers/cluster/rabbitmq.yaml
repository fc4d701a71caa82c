# Two nodes of RabbitMQ with its MQTT plugin.
name: RabbitMQ, 2 nodes
node:
  - mqtt://127.0.0.1:25341
  - mqtt://127.0.0.1:25342
start: ./start rabbitmq
start-timeout: 5m  # the first start may install it
# A restart takes long, and these checks would ask for one.
skip:
  - v311/3.1.2/will-after-restart
  - v5/3.1.2/will-after-restart
  - v311/4.1/state-after-restart
  - v5/4.1/state-after-restart
  - v5/4.11/redirect-on-shutdown
  - v311/journey/restart
  - v5/journey/restart
  - v311/journey/kill
  - v5/journey/kill
