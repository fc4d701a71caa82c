# mochi-mqtt with its default options, open to all clients.
name: mochi-mqtt
url: mqtt://127.0.0.1:25420
start: ./start mochi 25420
start-timeout: 5m  # the first start may install it
