# ActiveMQ Classic with an MQTT connector.
name: ActiveMQ
url: mqtt://127.0.0.1:25470
start: ./start activemq
start-timeout: 2m
# It takes long to start, and these checks would restart it.
skip:
  - v311/3.1.2/will-after-restart
  - v5/3.1.2/will-after-restart
  - v311/4.1/state-after-restart/stopped
  - v311/4.1/state-after-restart/killed
  - v5/4.1/state-after-restart/stopped
  - v5/4.1/state-after-restart/killed
  - v311/journey/restart
  - v5/journey/restart
  - v311/journey/kill
  - v5/journey/kill
