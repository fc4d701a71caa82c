name: ejabberd
brokers:
  - {target: ejabberd, from: Debian}
about: |
  One node with `mod_mqtt` over TCP and WebSocket, anonymous authentication, and access to all topics.
  It has no shared subscriptions, as CONNACK says. It requires a password that is not empty, also
  where it accepts any.

arguments:
  - title: The first message for an offline client keeps its Message Expiry Interval
    fail: [v5/MQTT-3.3.2-6, v311/MQTT-3.3.1-3, v5/MQTT-3.3.1-3]
    text: |
      A client with a stored Session is offline, and a message with Message Expiry Interval 60 is queued
      for it. Seconds later it is delivered with 60, while a second one has 57: the broker treats the first
      as in flight. The server has to send the received value less the time that the message has waited.

      The flag must only say whether the packet is a retransmission (MQTT-3.3.1-3).

  - title: The first message for an offline client has DUP 1
    fail: [v311/MQTT-4.3.2-1, v5/MQTT-4.3.2-2]
    occurs: scenario
    text: |
      A client disconnects, and a message at QoS 1 is published after that. When the Session is resumed, it
      arrives with DUP 1, although it was never sent before; a second one has DUP 0. The first
      attempt to deliver a message has to have DUP 0.

  - title: A filter that ends in a slash gets no retained message
    fail: [v311/MQTT-3.3.1-6, v5/MQTT-3.3.1-9]
    occurs: scenario
    text: |
      A message is retained on `a/`. A new subscription to `a/#` gets it, and one to `a/` does not.
      An empty last level is a level like any other (4.7.1.1), so the filter matches.

  - title: The largest Message Expiry Interval is not forwarded
    fail: [v5/MQTT-3.3.2-6, v5/3.1.3.2.4-will-expiry-sent]
    occurs: scenario
    text: |
      A message with the interval 4294967295 is delivered without the property. Unlike the Session Expiry
      Interval, this one has no value that means "never", so the statement requires it to be sent.

      A will with that interval also arrives without the property.

  - title: A repeated UNSUBSCRIBE ends another client's subscription
    fail: [v5/MQTT-4.5.0-1]
    occurs: scenario
    text: |
      A client unsubscribes from a filter, and a second client subscribes to the same filter. The first
      client resumes its Session and unsubscribes again. The next message is acknowledged with 0x10, No
      matching subscribers, and the second client never receives it.

  - title: The Maximum Packet Size of the client is ignored
    fail: [v5/MQTT-3.1.2-24, v5/MQTT-3.14.2-3]
    text: |
      A client with Maximum Packet Size 120 gets messages of 121 and of 150 bytes, also those that
      are retained, were queued, or are retransmitted. SUBACK, UNSUBACK, CONNACK and DISCONNECT have
      no limit either. That the Reason String is left out where it does not fit is a statement
      of its own.

  - title: Empty Correlation Data and an empty Content Type are not forwarded
    fail: [v5/MQTT-3.3.2-16, v5/MQTT-3.3.2-20]
    text: |
      `09 00 00` in a PUBLISH, and `03 00 00`, do not reach the subscriber; other values do. Both
      have to be forwarded unaltered. For Correlation Data the specification says what it means that there is
      none (3.3.2.3.6), so that an empty value is something else.

  - title: An empty Client Identifier with Clean Session 0 is accepted
    fail: [v311/MQTT-3.1.3-8]
    text: |
      It gets CONNACK 0, where the specification requires CONNACK 2 and the close. The checks that need a CONNECT
      that is refused are inconclusive as a result.

  - title: Clients of MQTT 3.1.1 get codes of MQTT 5.0
    fail: [v311/MQTT-3.2.2-6, v311/MQTT-3.9.3-2]
    text: |
      Codes of MQTT 5.0 reach clients of 3.1.1: CONNACK 0x80 where the Will Topic begins with `$`,
      SUBACK 0x8F where a filter has more levels than `max_topic_depth`. The broker may refuse
      both; MQTT 3.1.1 has a close without CONNACK for the one, and the code 0x80 for the other.

  - title: Reserved bits of the requested QoS are ignored
    fail: [v311/MQTT-3.8.3-4]
    text: |
      The byte 04 is granted as QoS 0. In MQTT 5.0 the bit is No Local, in 3.1.1 it is reserved, and
      the packet has to end the connection. Other reserved bits do.

  - title: SUBSCRIBE and UNSUBSCRIBE without a Topic Filter are answered
    fail: [v311/MQTT-3.8.3-3, v311/MQTT-3.10.3-2]
    text: |
      `82 02 00 09` gets `90 02 00 09`, a SUBACK without a code, and UNSUBSCRIBE likewise. Both are
      named protocol violations, which end the connection (4.8). In MQTT 5.0 these are warnings.

  - title: WebSocket text frames are read like binary ones
    fail: [v311/MQTT-6.0.0-1, v5/MQTT-6.0.0-1]
    text: |
      A PUBLISH in a text frame is delivered, and the connection stays open. Section 6 requires the recipient of any
      other data frame than a binary one to close it.

  - title: All subprotocols that a client offers are returned
    fail: [v311/MQTT-6.0.0-4, v5/MQTT-6.0.0-4]
    text: |
      A client that offers `mqtt, x-other` gets `Sec-WebSocket-Protocol: mqtt, x-other`, one that
      offers `x-other` alone gets that. The server has to pick one name, and it has to be `mqtt`.

  - title: A ping within a fragmented message ends the connection
    warn: [v311/MQTT-6.0.0-2, v5/MQTT-6.0.0-2]
    text: |
      A binary message in five frames, with a ping after the first, ends the connection. Without the
      ping it is accepted, and so are packets that begin and end anywhere in frames. That a ping may appear
      there is said by RFC 6455 (5.4) and not by MQTT: hence a warning.

  - title: Properties of other packets are accepted
    warn: [v5/2.2.2-property-not-for-acks, v5/2.2.2-property-not-for-connect,
      v5/2.2.2-property-not-for-disconnect, v5/2.2.2-property-not-for-publish,
      v5/2.2.2-property-not-for-subscribe, v5/2.2.2-property-not-for-unsubscribe,
      v5/2.2.2-property-not-for-will]
    text: |
      Any property that is defined is accepted in any packet, except a Subscription Identifier.

  - title: Fragments of an incomplete packet keep the connection alive
    warn: [v311/MQTT-3.1.2-24, v5/MQTT-3.1.2-22]

  - title: UNSUBACK has 0x00 where there was no subscription
    warn: [v5/3.11.3-unsuback-code-11]

notes:
  - title: One message is in flight at a time
    text: |
      One message at QoS 1 or 2 is in flight to a client at a time, and retained messages are delivered in the
      order of their topics, not in that in which they were published. Both are permitted (4.9,
      4.6).
