# mosquitto from conda-forge, with one anonymous listener.
name: mosquitto
url: mqtt://127.0.0.1:25410
start: ./start mosquitto-conda
start-timeout: 5m  # the first start may install it
