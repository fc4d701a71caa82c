# aedes 1 with its default options.
name: aedes
url: mqtt://127.0.0.1:25430
start: ./start aedes 25430
start-timeout: 5m  # the first start may install it
