name: nats-server
brokers:
  - {target: nats, from: Go module}
about: |
  One node with JetStream and an `mqtt` listener. It supports MQTT 3.1.1.

arguments:
  - title: Unacknowledged messages are not retransmitted when a Session is resumed
    fail: [v311/MQTT-4.4.0-1]
    text: |
      A client with Clean Session 0 has a delivery in flight, drops the connection and connects again:
      Session Present is 1, and nothing is delivered, at QoS 1 and at QoS 2. The specification requires the server
      to retransmit when the client reconnects. The broker waits for a timer of its own, of 30 seconds.
      It does keep the message, so the checks of what a Session stores are blocked and do not fail.

  - title: A Packet Identifier of the old Session suppresses a message of the new one
    fail: [v311/MQTT-3.1.2-6, v311/MQTT-4.5.0-1]
    text: |
      A client leaves an exchange at QoS 2 in flight under identifier 7, and connects with Clean
      Session 1. A new message under 7 gets PUBREC and PUBCOMP, and reaches nobody. State must
      not be used again in a later Session.

      The broker has acknowledged the message, so it owes it to each matching subscription
      (MQTT-4.5.0-1).

  - title: No will is published when a connection is taken over
    fail: [v311/3.1.2.5-will-on-takeover]
    text: |
      The older connection ends without DISCONNECT, and its will is never published. Only DISCONNECT lets
      the server discard a will (3.1.2.5, MQTT-3.1.2-8).

  - title: CONNECTs whose flags and payload do not match are accepted
    fail: [v311/MQTT-3.1.2-11, v311/MQTT-3.1.2-18, v311/MQTT-3.1.2-20, v311/MQTT-3.1.4-1]
    text: |
      Will fields with the Will Flag clear, a user name and a password with their flags clear:
      whatever follows the last field that the flags announce is ignored. MQTT-3.1.4-1 requires the server
      to validate CONNECT and close the connection.

  - title: "# delivers the retained message of a topic that begins with $"
    fail: [v311/MQTT-4.7.2-1]
    text: |
      Live messages on such topics are not delivered to `#`, but retained ones are. A filter that begins with
      a wildcard must match neither.

  - title: "After UNSUBSCRIBE of t/# messages on t are still delivered"
    fail: [v311/MQTT-3.10.4-2]
    text: |
      A client subscribes to `t/#`, unsubscribes from it and gets UNSUBACK. What is published to
      `t` at QoS 0 still reaches it until its connection ends, and what is published at QoS 1 as
      well if the subscription had QoS 0. With a subscription to `#` beside it a message on `t`
      is delivered twice. A deleted subscription must not deliver new messages.

      In NATS `t.>` does not match `t`, so the server makes a second subscription for that, with
      the name `t fwc`. `mqttProcessUnsubs` gives the name to `processUnsub`, which splits its argument
      at spaces, as the NATS protocol does, and looks for `t`. `t fwc` stays.

  - title: "> and * in a filter match other topics"
    fail: [v311/MQTT-4.7.3-4, v311/MQTT-3.3.2-3]
    text: |
      `t/a/>` matches `t/a/b` and `t/a/b/c`, `t/*/x` matches `t/a/x`: the wildcards of NATS show
      through. In MQTT they are characters.

      The Topic Name of such a delivery matches no filter of its receiver, which MQTT-3.3.2-3 forbids.

notes:
  - title: Packet Identifiers begin again while a connection is taken over (v311/MQTT-2.3.1-4)
    text: |
      Found by `mqttcheck fuzz`.

      A client with Clean Session 1 has deliveries at QoS 1 in flight under the identifiers 1 to 60,
      and more messages arrive for it. Another connection is made with its Client Identifier: the old one
      gets some more messages before it ends, with DUP 0 and under 1, 2, 3. With eight
      subscriptions and a message every 0.3 ms it happened 20 times of 20. Identifiers that are in
      use may not be given to other messages.

      `mqttProcessConnect` clears the Session, and with it the in-flight messages and the latest identifier,
      before it takes the Session from the old connection. In between the consumers are deleted
      one by one, which takes milliseconds, and those that are left go on delivering.

  - title: A Topic Name of 65531 bytes ends the connection
    text: |
      A PUBLISH at QoS 2 with such a name is stored with the name in a header of NATS, which has
      a limit of 64 kB. MQTT 3.1.1 has no answer that refuses a PUBLISH, and requires a server to end the
      connection where it cannot process a packet (4.8). The fuzzer tolerates that.
