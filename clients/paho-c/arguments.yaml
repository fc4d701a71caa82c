name: Eclipse Paho C
clients:
  - {target: paho-c, from: Debian}
about: |
  [The echo client](../../examples/clients/paho-c/echo.c) uses the asynchronous API with automatic reconnect
  and without persistence.

arguments:
  - title: The Server Keep Alive is ignored
    fail: [v5/MQTT-3.1.2-21, v5/MQTT-3.2.2-21]
    text: |
      CONNECT has Keep Alive 60, and CONNACK has Server Keep Alive 5. The client then sends nothing for 9.5
      s. The value of the server replaces that of the client, and a server closes such a connection after
      7.5 s. The library sends the PINGREQ packets, and the echo client leaves them to it.

  - title: Retransmissions exceed a lower Receive Maximum
    fail: [v5/MQTT-3.3.4-7, v5/MQTT-4.9.0-2]
    text: |
      Three QoS 1 messages are unacknowledged when the connection breaks. The next CONNACK has Receive
      Maximum 1, and the client retransmits all three at once. New messages do stay within the limit.

      The duty to retransmit (MQTT-4.4.0-1) sets no deadline, so a client can meet both rules by waiting for
      each PUBACK. Section 4.9 starts a new send quota on each connection, and counts every PUBLISH above
      QoS 0.

  - title: A PUBLISH with QoS 3 does not close the connection
    fail: [v311/MQTT-3.3.1-4]
    warn: [v5/3.3.1.2-qos-3]
    text: |
      The client neither acknowledges the packet nor closes the connection. The statement names the client
      as well as the server, and ignoring the packet does not satisfy it.

  - title: Topic Names with ill-formed UTF-8 or U+0000 are accepted
    fail: [v311/MQTT-1.5.3-1, v311/MQTT-1.5.3-2]
    warn: [v5/1.5.4-ill-formed-utf8-malformed, v5/1.5.4-nul-malformed]
    text: |
      The client stays connected after a Topic Name with a surrogate code point, and delivers a message
      whose Topic Name contains U+0000. Both statements name the client as well as the server, and require
      it to close the connection.

  - title: PUBREL and SUBACK with wrong flag bits are accepted
    fail: [v311/MQTT-2.2.2-2]
    warn: [v5/2.1.3-invalid-flags]
    text: |
      The client answers a PUBREL whose first byte is 0x60 with PUBCOMP, and stays connected after a SUBACK
      whose first byte is 0x92. MQTT 3.1.1 requires any receiver of wrong flag bits to close the connection,
      so the rule binds a client too.

  - title: A wildcard in a Topic Name, Packet Identifier 0 and packet type 0 are accepted
    fail: [v311/MQTT-4.8.0-1]
    warn: [v5/2.1.2-packet-type-0]
    text: |
      The client stays connected after a PUBLISH on `in/t/+`, and after the bytes `00 00`. It answers a QoS
      1 PUBLISH with Packet Identifier 0 with a PUBACK for identifier 0. The packets violate MQTT-3.3.2-2,
      the table of packet types in section 2.2.1, and MQTT-2.3.1-1. The duty to close comes from the general
      rule for protocol violations, which binds both sides. No statement expressly tells a client to look
      for these three faults.

  - title: A Topic Name with a wildcard is published
    warn: [v311/MQTT-3.3.2-2, v311/MQTT-4.7.1-1]
    text: |
      The echo client republishes an invalid message that the library has delivered, and the library sends
      it. This is a warning, because the application chose the Topic Name.

  - title: Maximum QoS, Retain Available and Maximum Packet Size are not enforced
    warn: [v5/MQTT-3.2.2-11, v5/MQTT-3.2.2-14, v5/MQTT-3.2.2-15]
    text: |
      The library sends a PUBLISH or a long SUBSCRIBE that CONNACK has ruled out. These are warnings, because
      the application asked for that packet and could have read the limits.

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

notes:
  - title: Several packets in one WebSocket frame are not all processed
    text: |
      The stored result is for TCP. With `--transport ws` the library also fails MQTT-6.0.0-2: of three
      packets in one frame it processes only the first within the timeout.
