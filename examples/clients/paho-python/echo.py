"""An echo client for paho-mqtt 1.6 and 2: it republishes each message on in/X to out/X.

Usage: python3 echo.py URL VERSION KEEPALIVE
"""
import sys
from urllib.parse import urlparse

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

# The will, the login and this filter are not part of the echo. They let mqttcheck validate more kinds of packets.
LONG_FILTER = "extra/" + "x" * 130 + "/+"


def subscribe(client, userdata, flags, reason, properties=None):
    if reason == 0:
        client.subscribe("in/#", qos=2)
        client.subscribe(LONG_FILTER)
        client.unsubscribe(LONG_FILTER)


def echo(client, userdata, message):
    try:  # message.topic raises an exception too, if the topic is not UTF-8
        if message.topic.startswith("in/"):
            client.publish("out/" + message.topic[3:], message.payload, message.qos, message.retain)
    except Exception as error:
        print("not echoed:", error, file=sys.stderr)


url, version, keepalive = urlparse(sys.argv[1]), sys.argv[2], int(sys.argv[3])
options = {"client_id": "echo", "transport": "websockets" if url.scheme in ("ws", "wss") else "tcp"}
if hasattr(mqtt, "CallbackAPIVersion"):  # since 2.0
    options["callback_api_version"] = mqtt.CallbackAPIVersion.VERSION2

if version == "5":
    client = mqtt.Client(protocol=mqtt.MQTTv5, **options)
    session = Properties(PacketTypes.CONNECT)
    session.SessionExpiryInterval = 3600
    client.connect_async(url.hostname, url.port, keepalive, clean_start=False, properties=session)
else:
    client = mqtt.Client(protocol=mqtt.MQTTv311, clean_session=False, **options)
    client.connect_async(url.hostname, url.port, keepalive)

if url.scheme in ("mqtts", "wss"):
    client.tls_set()
client.will_set("status/echo", "offline", qos=1)
client.username_pw_set("example-user", "example-password")
client.on_connect = subscribe
client.on_message = echo
client.reconnect_delay_set(0.1, 0.1)
client.loop_forever(retry_first_connection=True)
