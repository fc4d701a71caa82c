name: Eclipse paho.golang
clients:
  - {target: paho-golang, from: Go module}
about: |
  [The echo client](../../examples/clients/paho-golang/echo.go) uses the package `autopaho` with its Session
  State in memory, and publishes with `PublishViaQueue`. The library supports only MQTT 5.0.

arguments:
  - title: Retransmissions exceed a lower Receive Maximum
    fail: [v5/MQTT-3.3.4-7, v5/MQTT-4.9.0-2]
    text: |
      Three QoS 1 messages are unacknowledged when the connection breaks. The next CONNACK has Receive
      Maximum 1, and the client retransmits all three at once. New messages do stay within the limit.

      The duty to retransmit (MQTT-4.4.0-1) sets no deadline, so a client can meet both rules by waiting for
      each PUBACK. Section 4.9 starts a new send quota on each connection, and counts every PUBLISH above
      QoS 0. The source has both opinions: a comment in `state.go` calls retransmissions exempt, and the
      comment on `sendQuota.Retransmit` says that this does not comply.

  - title: An AUTH with wrong flag bits is accepted
    fail: [v5/MQTT-3.15.1-1]
    text: |
      The client stays connected after `f1 00`. Its decoder stores the flag bits and does not compare them,
      and the client ignores an AUTH that it did not ask for. MQTT 5.0 only recommends that a client closes
      the connection after most malformed packets. For the flags of AUTH it has a numbered requirement that
      names the client.

  - title: Ill-formed Topic Names, and wrong flag bits in PUBREL and SUBACK, are accepted
    warn: [v5/1.5.4-ill-formed-utf8-malformed, v5/1.5.4-nul-malformed, v5/2.1.3-invalid-flags]

  - title: A Topic Name with ill-formed UTF-8 or U+0000 is published
    warn: [v5/MQTT-1.5.4-1, v5/MQTT-1.5.4-2, v5/MQTT-3.3.2-1, v5/MQTT-4.7.3-2]
    text: |
      The echo client republishes an invalid message that the library has delivered, and the library sends
      it. This is a warning, because the application chose the Topic Name.

  - title: Maximum Packet Size is not enforced
    warn: [v5/MQTT-3.2.2-15]
    text: |
      The library sends a SUBSCRIBE of 147 bytes after a CONNACK that allows 64. This is a warning, because the
      application asked for that packet and could have read the limit.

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
