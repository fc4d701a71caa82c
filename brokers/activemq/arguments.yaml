name: ActiveMQ
brokers:
  - {target: activemq, from: Debian}
about: |
  ActiveMQ Classic with one MQTT connector and its store in memory. It supports MQTT 3.1.1.

arguments:
  - title: Session Present is always 0
    fail: [v311/MQTT-3.2.2-2]
    text: |
      A client resumes its Session, whose subscription still delivers, and CONNACK has Session Present 0.
      A server that has stored the Session has to set the flag.

  - title: Subscriptions at QoS 0 are not part of the Session
    fail: [v311/MQTT-3.1.2-4]
    text: |
      A client with Clean Session 0 subscribes to one topic at QoS 0 and to another at QoS 1, and
      reconnects. Of the messages that are published then, only those on the second are delivered. The
      subscriptions are part of the Session, whatever their QoS (3.1.2.4).

  - title: A take-over with Clean Session 1 keeps the old subscriptions
    fail: [v311/MQTT-3.1.2-6]
    occurs: scenario
    text: |
      A persistent client subscribes. A connection with Clean Session 1 takes it over, and is taken over
      in turn by one with Clean Session 0. That connection receives messages for the first subscription,
      which Clean Session 1 had to discard.

  - title: No will is published when a connection is taken over
    fail: [v311/3.1.2.5-will-on-takeover]
    text: |
      The older connection ends without DISCONNECT, and its will is never published. Only DISCONNECT lets
      the server discard a will (3.1.2.5, MQTT-3.1.2-8).

  - title: SUBSCRIBE and UNSUBSCRIBE discard the in-flight messages of their filter
    fail: [v311/MQTT-3.8.4-3, v311/MQTT-3.10.4-3]
    text: |
      A client has unacknowledged deliveries, replaces or deletes their subscription, and resumes its
      Session: they are not retransmitted, although they are without that step. Replacing a subscription
      must not interrupt the flow of messages, and deliveries that began before UNSUBSCRIBE have to be
      completed.

  - title: PUBLISH is retransmitted in place of PUBREL
    fail: [v311/MQTT-4.3.3-1, v311/MQTT-4.4.0-1]
    text: |
      A subscriber has sent PUBREC and got PUBREL when its connection ends. On the resumed Session it gets
      the PUBLISH again, and no PUBREL. The sender must not retransmit a PUBLISH once it has sent PUBREL,
      and has to retransmit that.

  - title: An acknowledgement of the wrong type completes a delivery
    fail: [v311/MQTT-4.3.2-1]
    text: |
      A client answers a PUBLISH at QoS 1 with PUBCOMP. The connection stays open, and the PUBLISH is not
      retransmitted when the Session is resumed. The sender has to treat it as unacknowledged until PUBACK
      arrives. A server that takes the wrong packet for a protocol violation has to close the connection
      instead (MQTT-4.8.0-1).

  - title: A retransmitted QoS 2 PUBLISH is forwarded again
    fail: [v311/MQTT-4.3.3-2]
    text: |
      A publisher retransmits a PUBLISH at QoS 2 before PUBREL, on the same connection or a resumed
      Session, and the subscriber gets the message once for each. Until PUBREL the receiver must not
      deliver a duplicate.

  - title: A resumed Session is sent the retained messages again
    fail: [v311/MQTT-3.3.1-9]
    text: |
      A client resumes its Session and, without a SUBSCRIBE, gets a message with RETAIN 1. That flag is
      for the messages that a new subscription causes; a delivery to an existing one has RETAIN 0.

  - title: Some characters of topics have a special meaning
    fail: [v311/MQTT-4.7.3-4, v311/MQTT-3.3.2-3]
    text: |
      A subscription to `t/{a}:[b]?` gets the message on `t/{a}:[b]`, and not the one on its own topic.
      Apart from wildcards, a filter has to match character for character.

      A subscription to `a` followed by a space also gets the message on `a`, which its filter does not
      match.

  - title: PUBREC with Packet Identifier 0 is answered with PUBREL 0
    warn: [v311/MQTT-2.3.1-6]
    occurs: scenario
    text: |
      No PUBLISH can have Packet Identifier 0, so the client's PUBREC is invalid. The answer shows that
      the broker has not detected this error, which the specification only implies.

  - title: Packets are answered before CONNECT
    fail: [v311/MQTT-3.2.0-1]
    text: |
      A connection that begins with PUBREC or PUBREL gets PUBREL or PUBCOMP. The first packet that a
      server sends has to be CONNACK, whatever the client has sent.

  - title: Strings with ill-formed UTF-8 or U+0000 are accepted
    fail: [v311/MQTT-1.5.3-1, v311/MQTT-1.5.3-2, v311/MQTT-3.1.3-4, v311/MQTT-3.1.3-10, v311/MQTT-3.1.3-11,
      v311/MQTT-3.3.2-1, v311/MQTT-3.8.3-1, v311/MQTT-3.10.3-1, v311/MQTT-4.7.3-2]
    text: |
      CONNECT, PUBLISH, SUBSCRIBE and UNSUBSCRIBE with such a string are processed, and a Topic Name with
      U+0000 is forwarded. The receiver has to close the connection (1.5.3).

  - title: Wrong fixed header flags are ignored
    fail: [v311/MQTT-2.2.2-2, v311/MQTT-3.6.1-1, v311/MQTT-3.8.1-1, v311/MQTT-3.10.1-1, v311/MQTT-3.14.1-1]
    text: |
      CONNECT with the flags 0001 gets CONNACK 0, and SUBSCRIBE, UNSUBSCRIBE, PUBREL and others with wrong
      flags are processed too. These statements themselves require the receiver to close the connection.

  - title: Malformed lengths are accepted
    fail: [v311/2.2.3-remaining-length-max, v311/2.2.3-short-packet, v311/MQTT-4.8.0-1]
    text: |
      A Remaining Length of five bytes, and a PUBACK or PUBLISH that ends within a field, leave the
      connection open. They are protocol violations, which have to close it (MQTT-4.8.0-1).

  - title: Invalid CONNECTs are accepted
    fail: [v311/MQTT-3.1.2-3, v311/MQTT-3.1.2-11, v311/MQTT-3.1.2-13, v311/MQTT-3.1.2-14,
      v311/MQTT-3.1.2-15, v311/MQTT-3.1.2-18, v311/MQTT-3.1.2-20, v311/MQTT-3.1.4-1]
    text: |
      The reserved flag, Will QoS 3, Will QoS or Will Retain without a will, fields that no flag announces
      and surplus bytes each get CONNACK 0. MQTT-3.1.4-1 requires the server to validate CONNECT and close
      the connection.

  - title: SUBSCRIBE and UNSUBSCRIBE without a Topic Filter are accepted
    fail: [v311/MQTT-3.8.3-3, v311/MQTT-3.10.3-2]
    text: |
      The connection stays open. Both statements call the packet a protocol violation, which has to close
      it (MQTT-4.8.0-1).

  - title: A will on a topic with a wildcard is published
    fail: [v311/MQTT-3.3.2-2, v311/MQTT-4.7.1-1]
    text: |
      A subscriber gets a PUBLISH with the Topic Name `t/#`. The broker is the sender of that packet, and
      the requirement on a sender is unconditional.
