# One node of RabbitMQ with its MQTT plugin.
name: RabbitMQ
url: mqtt://127.0.0.1:25460
start: ./start rabbitmq
start-timeout: 5m  # the first start may install it
# It takes long to start. These checks would restart it, in addition to the two that observe what survives.
skip:
  - v311/3.1.2/will-after-restart
  - v5/3.1.2/will-after-restart
  - v5/4.1/state-after-restart/stopped
  - v5/4.1/state-after-restart/killed
  - v311/journey/restart
  - v5/journey/restart
  - v311/journey/kill
  - v5/journey/kill
  - v5/4.11/redirect-on-shutdown
