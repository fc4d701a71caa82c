name: Eclipse Paho Python
clients:
  - {target: paho-python, from: conda-forge}
about: |
  [The echo client](../../examples/clients/paho-python/echo.py) uses the package `paho-mqtt` and runs
  `loop_forever` with the default options.

arguments:
  - title: The Receive Maximum of the server is ignored
    fail: [v5/MQTT-3.3.4-7, v5/MQTT-4.9.0-1, v5/MQTT-4.9.0-2]
    text: |
      CONNACK has Receive Maximum 2, and the client has three unacknowledged messages in flight, at QoS 1
      and at QoS 2. It also exceeds the limit with its retransmissions after a reconnect. A server may close
      the connection for that, with Reason Code 0x93.

      The library never reads the property. It has a limit of its own, `max_inflight_messages`, which is 20
      by default.

  - title: The Server Keep Alive is ignored
    fail: [v5/MQTT-3.1.2-21, v5/MQTT-3.2.2-21]
    text: |
      CONNECT has Keep Alive 60, and CONNACK has Server Keep Alive 5. The client then sends nothing for 9.5
      s. The value of the server replaces that of the client, and a server closes such a connection after
      7.5 s. The library sends the PINGREQ packets, and never reads the property.

  - title: Packets of a lost Session are retransmitted
    fail: [v5/MQTT-3.2.2-5]
    text: |
      After Session Present 0 the client sends its unacknowledged PUBLISH again, with DUP 1 and the old
      Packet Identifier, or sends the old PUBREL. It had to discard them or close the connection.
      `_handle_connack` passes the flag to the application, and retransmits whatever its value is.

  - title: Topic Names with ill-formed UTF-8 or U+0000 are accepted
    fail: [v311/MQTT-1.5.3-1, v311/MQTT-1.5.3-2]
    warn: [v5/1.5.4-ill-formed-utf8-malformed, v5/1.5.4-nul-malformed]
    text: |
      The application gets both messages, and the client stays connected. Both statements name the client as
      well as the server, and require it to close the connection.

      For ill-formed UTF-8, `_handle_publish` catches the decoding error on purpose. The error is raised
      again if the application reads `message.topic`, and the echo client catches it there. An application
      that does not catch it leaves `loop_forever` with an exception.

  - title: PUBREL and SUBACK with wrong flag bits are accepted
    fail: [v311/MQTT-2.2.2-2]
    warn: [v5/2.1.3-invalid-flags]
    text: |
      The client stays connected after a PUBREL whose first byte is 0x60, and after a SUBACK whose first
      byte is 0x92. MQTT 3.1.1 requires any receiver of wrong flag bits to close the connection, so the rule
      binds a client too.

  - title: A wildcard in a Topic Name and Packet Identifier 0 are accepted
    fail: [v311/MQTT-4.8.0-1]
    text: |
      The client stays connected after a PUBLISH on `in/t/+`. It also accepts a QoS 1 PUBLISH with Packet
      Identifier 0, and answers with a PUBACK for identifier 0. The packets violate MQTT-3.3.2-2 and
      MQTT-2.3.1-1. The duty to close comes from the general rule for protocol violations, which binds both
      sides. No statement expressly tells a client to look for these two faults.

  - title: A Topic Name with U+0000 is published
    warn: [v311/MQTT-3.3.2-1, v311/MQTT-4.7.3-2, v5/MQTT-1.5.4-2, v5/MQTT-3.3.2-1, v5/MQTT-4.7.3-2]
    text: |
      The echo client republishes an invalid message that the library has delivered, and the library sends
      it. This is a warning, because the application chose the Topic Name.

  - title: Maximum QoS, Retain Available and Maximum Packet Size are not enforced
    warn: [v5/MQTT-3.2.2-11, v5/MQTT-3.2.2-14, v5/MQTT-3.2.2-15]
    text: |
      The library sends a PUBLISH or a long SUBSCRIBE that CONNACK has ruled out. These are warnings, because
      the application asked for that packet and could have read the limits.

  - title: A PUBREC with an error is answered with PUBREL
    warn: [v5/MQTT-4.4.0-2]
    text: |
      PUBREC 0x87 ends the exchange, and the client continues it. No statement expressly forbids the PUBREL.

  - title: Session Present 1 is accepted without a Session
    warn: [v5/MQTT-3.2.2-4]
    text: |
      A new client gets Session Present 1 and stays connected. This is only a warning, because the
      application has asked to resume a Session and can read the flag.

  - title: A DISCONNECT with wrong flag bits is not reported as malformed
    warn: [v5/MQTT-3.14.1-1]
    text: |
      The client does not answer `e1 00` with DISCONNECT 0x81. The statement refers to section 4.13, which
      only recommends that answer.
