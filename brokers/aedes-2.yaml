# aedes 2 with its default options.
name: aedes
url: mqtt://127.0.0.1:25431
start: ./start aedes-2 25431
start-timeout: 5m  # the first start may install it
