# ejabberd with mod_mqtt, over TCP and WebSocket.
name: ejabberd
url: mqtt://127.0.0.1:25450
start: ./start ejabberd
start-timeout: 2m
also: [ws://127.0.0.1:25451/mqtt]
# Anonymous authentication wants a password, and accepts any.
username: tester
password: any-password-will-do
checks-passwords: false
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
