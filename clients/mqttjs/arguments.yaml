name: MQTT.js
clients:
  - {target: mqttjs, from: npm}
about: |
  [The echo client](../../examples/clients/mqttjs/echo.js) uses the package `mqtt` with its default stores.
  It subscribes on each connection itself, with `resubscribe: false`.

arguments:
  - title: The Receive Maximum of the server is ignored
    fail: [v5/MQTT-3.3.4-7, v5/MQTT-4.9.0-1, v5/MQTT-4.9.0-2]
    text: |
      CONNACK has Receive Maximum 2, and the client has three unacknowledged messages in flight, at QoS 1
      and at QoS 2. A server may close the connection for that, with Reason Code 0x93.

      The echo client publishes without waiting for acknowledgements, but `publish` neither delays nor
      refuses the third message. The library uses `receiveMaximum` only for the messages that it receives.

  - title: Topic Names with ill-formed UTF-8 or U+0000 are accepted
    fail: [v311/MQTT-1.5.3-1, v311/MQTT-1.5.3-2]
    warn: [v5/1.5.4-ill-formed-utf8-malformed, v5/1.5.4-nul-malformed]
    text: |
      The application gets a message whose Topic Name contains U+0000. A surrogate code point reaches it as
      U+FFFD, because `mqtt-packet` decodes strings without validating them. Both statements name the client
      as well as the server, and require it to close the connection.

  - title: A wildcard in a Topic Name and Packet Identifier 0 are accepted
    fail: [v311/MQTT-4.8.0-1]
    text: |
      The client stays connected after a PUBLISH on `in/t/+`. It also accepts a QoS 1 PUBLISH with Packet
      Identifier 0, and answers with a PUBACK for identifier 0. The packets violate MQTT-3.3.2-2 and
      MQTT-2.3.1-1. The duty to close comes from the general rule for protocol violations, which binds both
      sides. No statement expressly tells a client to look for these two faults.

  - title: A Topic Name with a wildcard or U+0000 is published
    warn: [v311/MQTT-3.3.2-2, v311/MQTT-4.7.1-1, v311/MQTT-3.3.2-1, v311/MQTT-4.7.3-2, v5/MQTT-1.5.4-2, v5/MQTT-3.3.2-1, v5/MQTT-4.7.3-2]
    text: |
      The echo client republishes an invalid message that the library has delivered, and the library sends
      it. This is a warning, because the application chose the Topic Name.

  - title: Maximum Packet Size is not enforced for SUBSCRIBE
    warn: [v5/MQTT-3.2.2-15]
    text: |
      The library sends a SUBSCRIBE of 147 bytes after a CONNACK that allows 64. This is a warning, because the
      application asked for that packet and could have read the limit.

  - title: Session Present 1 is accepted without a Session
    warn: [v5/MQTT-3.2.2-4]
    text: |
      A new client gets Session Present 1 and stays connected. This is only a warning, because the
      application has asked to resume a Session and can read the flag.

  - title: The connection stays open after a DISCONNECT with an error
    warn: [v5/MQTT-4.13.2-1]
    text: |
      The library emits the event `disconnect` and leaves the close to the server. The statement does not
      say which side closes, and a real server does so at once.
