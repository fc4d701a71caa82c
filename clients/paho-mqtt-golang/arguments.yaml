name: Eclipse paho.mqtt.golang
clients:
  - {target: paho-mqtt-golang, from: Go module}
about: |
  [The echo client](../../examples/clients/paho-mqtt-golang/echo.go) uses automatic reconnect and the
  default store in memory. The library does not support MQTT 5.0.

arguments:
  - title: A retransmitted QoS 2 message is delivered twice
    fail: [v311/MQTT-4.3.3-2]
    text: |
      The server sends a QoS 2 PUBLISH, and sends it again with DUP 1 before any PUBREL. The application
      gets the message twice. This happens after a reconnect, where a server must retransmit if the PUBREC
      was lost, and also within one connection.

      A receiver may deliver a message as soon as the PUBLISH arrives, but must then recognise its Packet
      Identifier until PUBREL. The two echoes have different Packet Identifiers and DUP 0, so the second is
      no retransmission of the first.

  - title: A QoS 2 PUBLISH is retransmitted after its PUBREL
    fail: [v311/MQTT-4.3.3-1]
    text: |
      The client has sent PUBREL, and the connection breaks before PUBCOMP. On the next connection it sends
      the PUBLISH again, and not the PUBREL. The statement forbids that: a server that has processed the
      PUBREL takes the PUBLISH for a new message, and subscribers get it twice.

      The client had read the PUBREC, since it answered it. The library does not write that PUBREL to its
      store (`startIncomingComms`), so the PUBLISH stays there.

  - title: Messages are retransmitted in random order
    fail: [v311/MQTT-4.6.0-1]
    text: |
      After a reconnect, the unacknowledged messages are not sent in the order in which they were first
      sent. The check compares both orders on the wire, so the order of the application's calls does not
      matter. The default store returns the keys of a Go map (`MemoryStore.All`). The library also has
      `NewOrderedMemoryStore`, which an application must select.

  - title: A PUBLISH with QoS 3 is accepted
    fail: [v311/MQTT-3.3.1-4]
    text: |
      The application gets the message with QoS 3, and the library also sends the echo with QoS 3. The
      statement forbids such a packet, and requires a client that receives one to close the connection.

  - title: PUBREL and SUBACK with wrong flag bits are accepted
    fail: [v311/MQTT-2.2.2-2]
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

  - title: A Topic Name with a wildcard is published
    warn: [v311/MQTT-3.3.2-2, v311/MQTT-4.7.1-1]
    text: |
      The echo client republishes an invalid message that the library has delivered, and the library sends
      it. This is a warning, because the application chose the Topic Name.
