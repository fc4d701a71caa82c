name: libmosquitto
clients:
  - {target: libmosquitto, from: Debian}
about: |
  [The echo client](../../examples/clients/libmosquitto/echo.c) runs `mosquitto_loop_forever` with the
  default options. The loop returns after a protocol error, and the program then reconnects. This version
  has no WebSocket transport.

arguments:
  - title: After a retransmitted QoS 2 message, a later message is lost and the old one is delivered twice
    fail: [v311/MQTT-4.3.3-2, v5/MQTT-4.3.3-10, v5/MQTT-4.3.3-12]
    text: |
      The server sends message A at QoS 2, and the connection breaks before PUBREL. The server retransmits A
      on the next connection, and the exchange ends with PUBCOMP. The server then sends message B with the
      same Packet Identifier. The client acknowledges B, but gives A to the application a second time.

      The server does nothing unusual: it must retransmit a PUBLISH whose PUBREC it has not received, and an
      identifier is free after PUBCOMP. A receiver must deliver A once and treat B as new. The echo client
      keeps no messages, so the second A comes from the library.

  - title: A QoS 2 message of a lost Session is delivered in place of a new one
    fail: [v5/MQTT-3.2.2-5]
    text: |
      The client has sent PUBREC for message A when the connection breaks. The next CONNACK has Session
      Present 0. The server sends message B with the same Packet Identifier, and the application gets A
      instead of B. A client that stays connected after Session Present 0 must discard its Session State,
      which includes QoS 2 messages that it has not completely received.

  - title: Packets of a lost Session are retransmitted
    fail: [v5/MQTT-3.2.2-5]
    text: |
      After Session Present 0 the client sends its unacknowledged PUBLISH again, with DUP 1 and the old
      Packet Identifier, or sends the old PUBREL. It had to discard them or close the connection. An
      application may publish the same payload as a new message, but that PUBLISH would have DUP 0, and no
      PUBREL would come without it.

  - title: A retransmission that has waited for the send quota has DUP 0
    fail: [v5/MQTT-3.3.1-1]
    text: |
      The client has sent three QoS 1 messages when the connection breaks. The next CONNACK has Session
      Present 1 and Receive Maximum 1. The client retransmits the first message with DUP 1. After the PUBACK
      it retransmits the second message with its old Packet Identifier, but with DUP 0. The server has
      received that PUBLISH before, so this is a redelivery and must have DUP 1.

  - title: A SUBACK with wrong flag bits is accepted
    fail: [v311/MQTT-2.2.2-2]
    warn: [v5/2.1.3-invalid-flags]
    text: |
      The client stays connected after a SUBACK whose first byte is 0x92. MQTT 3.1.1 requires any receiver
      of wrong flag bits to close the connection, so the rule binds a client too.

  - title: A wildcard in a Topic Name is accepted
    fail: [v311/MQTT-4.8.0-1]
    text: |
      The client stays connected after a PUBLISH on `in/t/+`, which violates MQTT-3.3.2-2. The duty to close
      comes from the general rule for protocol violations, which binds both sides. No statement expressly
      tells a client to look for this fault.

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

  - title: The Maximum Packet Size of an earlier connection still applies
    warn: [v5/MQTT-3.2.2-15]
    text: |
      One CONNACK has a Maximum Packet Size of 64, and the next CONNACK has none. The client still refuses
      to publish a longer message. This is only a warning, because no statement obliges a client to publish.

notes:
  - title: A Packet Identifier in flight is reused after 65,535 messages
    text: |
      `--depth deep` leaves one PUBLISH unacknowledged and acknowledges all later ones. When the identifiers
      wrap around, a new message gets the identifier of the unacknowledged one. That violates MQTT-2.3.1-2
      of MQTT 3.1.1 and MQTT-2.2.1-3 of MQTT 5.0. The results on this page are from the default depth.

  - title: MQTT 3.1.1 loses a message after Session Present 0 too
    text: |
      The library delivers the QoS 2 message of a lost Session in place of a new one in both versions. MQTT
      3.1.1 does not say what a client must do after Session Present 0, so the report only has an
      observation.
