name: aedes
brokers:
  - {target: aedes, from: npm}
  - {target: aedes-2, from: npm}
about: |
  `Aedes.createBroker()` with its default options, on one TCP listener. Version 1 supports MQTT 3.1.1,
  and version 2 also MQTT 5.0.

incidents:
  - kind: died
    only: aedes-2
    text: |
      Some checks crash version 2. They are not named here, since no public report of the crash is known.
      mqttcheck restarts the broker, goes on, and exits with 3.

arguments:
  - title: Strings with ill-formed UTF-8 or U+0000 are accepted and forwarded
    fail: [v311/MQTT-1.5.3-1, v311/MQTT-1.5.3-2, v311/MQTT-3.1.3-4, v311/MQTT-3.1.3-10, v311/MQTT-3.1.3-11,
      v311/MQTT-3.3.2-1, v311/MQTT-3.8.3-1, v311/MQTT-3.10.3-1, v311/MQTT-4.7.3-2, v5/MQTT-1.5.4-1,
      v5/MQTT-1.5.4-2, v5/MQTT-1.5.7-1, v5/MQTT-3.1.3-4, v5/MQTT-3.1.3-11, v5/MQTT-3.1.3-12]
    text: |
      A client publishes on `t/b` with a U+0000 after it: the message reaches a subscriber of `t/#`, with
      that Topic Name. The statement requires that a receiver of such a string close the connection, and a
      sender not send it. The same holds for ill-formed UTF-8, and for the strings of CONNECT, which the
      server has to validate (MQTT-3.1.4-1).

  - title: PUBACK and PUBCOMP of 0 or 1 byte are ignored
    fail: [v311/2.2.3-short-packet]
    text: |
      The packet ends before its Packet Identifier does. That is a protocol violation, which has to close
      the connection (MQTT-4.8.0-1).

  - title: An acknowledgement of the wrong type completes a delivery
    fail: [v311/MQTT-4.3.2-1, v311/MQTT-4.3.3-1]
    text: |
      A client answers a PUBLISH at QoS 2 with PUBACK or PUBCOMP, or one at QoS 1 with PUBREC or
      PUBCOMP. The connection stays open, and the PUBLISH is not retransmitted when the Session is
      resumed. Both statements have the sender treat it as unacknowledged until the packet of the
      right type arrives. A server that takes the wrong packet for a protocol violation has to
      close the connection instead (MQTT-4.8.0-1).

  - title: A CONNECT of level 127 gets no CONNACK, and the connection ends
    fail: [v311/MQTT-3.1.2-2]
    only: aedes
    text: |
      The statement requires CONNACK with return code 1 before the close.

  - title: A CONNECT with Will QoS 3, surplus bytes, or flags that do not match its payload is accepted
    fail: [v311/MQTT-3.1.2-11, v311/MQTT-3.1.2-14, v311/MQTT-3.1.2-18, v311/MQTT-3.1.2-20,
      v311/MQTT-3.1.2-22, v311/MQTT-3.1.4-1, v5/MQTT-3.1.2-12, v5/MQTT-3.1.2-16, v5/MQTT-3.1.2-18,
      v5/MQTT-3.1.4-1]
    text: |
      Each gets CONNACK 0. MQTT-3.1.4-1 requires the server to validate CONNECT and close the connection.

  - title: Session Present is 0 for a Session without subscriptions
    fail: [v311/3.1.2.4-session-without-content, v5/MQTT-3.2.2-3, v311/MQTT-3.2.2-2]
    text: |
      A client connects with Clean Session 0, gets CONNACK, and connects again with the same Client
      Identifier and Clean Session 0: CONNACK has Session Present 0. The state of a Session is also that
      it exists, even if the rest is empty (3.1.2.4).

      The flag is also 0 when the broker goes on to retransmit an in-flight message of that Session,
      which shows that the Session was stored.

  - title: An empty Client Identifier with Clean Session 0 is accepted
    fail: [v311/MQTT-3.1.3-8]
    only: aedes
    text: |
      It gets CONNACK 0, where the specification requires CONNACK 2 and the close.

  - title: A retransmitted message has DUP 0
    fail: [v311/MQTT-3.3.1-1, v5/MQTT-3.3.1-1]
    text: |
      A delivery that was not acknowledged is sent again when the Session is resumed, with its Packet
      Identifier and DUP 0. Every retransmission has to have DUP 1.

  - title: DUP of a publication is forwarded
    fail: [v311/MQTT-3.3.1-2, v311/MQTT-3.3.1-3, v311/MQTT-4.3.1-1, v5/MQTT-3.3.1-2, v5/MQTT-3.3.1-3,
      v5/MQTT-4.3.1-1]
    text: |
      A PUBLISH at QoS 1 that a client sends with DUP 1 reaches a subscriber with DUP 1, as its first
      delivery. DUP of an incoming message is not propagated; an outgoing one has a DUP of its own. A
      PUBLISH at QoS 0 with DUP 1, which the broker should not have accepted, is forwarded with DUP 1 too.

  - title: A queued or retransmitted message keeps the RETAIN flag of its publisher
    fail: [v311/MQTT-3.3.1-9, v5/MQTT-3.3.1-12]
    text: |
      A message that matches an existing subscription has to be sent with RETAIN 0, unless a subscription
      of MQTT 5.0 has Retain As Published. Live deliveries are correct.

  - title: A will on a topic with a wildcard is published
    fail: [v311/MQTT-3.3.2-2, v311/MQTT-4.7.1-1, v5/MQTT-3.3.2-2, v5/MQTT-4.7.0-1]
    text: |
      A subscriber gets a PUBLISH with the Topic Name `t/#`. The broker is the sender of that packet, and
      the requirement on a sender is unconditional.

  - title: Overlapping subscriptions do not deliver at their highest QoS
    fail: [v311/MQTT-3.3.5-1, v5/MQTT-3.3.4-2]
    text: |
      A message that matches several subscriptions of a client is delivered once, at QoS 0, although
      another of them was granted more. The specification requires the highest QoS of all that match.

  - title: SUBACK has two codes for three filters, two of which are the same
    fail: [v311/MQTT-3.8.4-4, v311/MQTT-3.8.4-5, v5/MQTT-3.8.4-5, v5/MQTT-3.8.4-6]
    text: |
      SUBSCRIBE with the same Topic Filter twice gets `90 03 00 04 01`, a SUBACK with one code. Each pair
      of Topic Filter and QoS has a code, in their order.

  - title: Messages are delivered at a higher QoS than was granted
    fail: [v311/MQTT-3.8.4-6, v5/MQTT-3.8.4-8]
    text: |
      A message that is retained at QoS 2 is sent at QoS 2 to a subscription that was granted QoS 0.
      It is the same for a queued message, and a live one on `t` for `t/#`. A delivery has the lower of
      the QoS of the publication and that granted.

  - title: UNSUBSCRIBE without a Topic Filter is answered
    fail: [v311/MQTT-3.10.3-2]
    text: |
      The statement calls the packet a protocol violation, which has to close the connection
      (MQTT-4.8.0-1).

  - title: "# delivers retained and queued messages on topics that begin with $"
    fail: [v311/MQTT-4.7.2-1, v5/MQTT-4.7.2-1, v311/MQTT-3.3.2-3, v5/MQTT-3.3.2-3]
    text: |
      A filter that begins with a wildcard must match no such topic. Live messages are not delivered.

      The Topic Name of such a delivery matches no filter of its receiver, which MQTT-3.3.2-3 forbids.

  - title: A retransmitted QoS 2 PUBLISH is forwarded again
    fail: [v311/MQTT-4.3.3-2]
    text: |
      A client sends a PUBLISH at QoS 2 and, in the same write, twice more with DUP 1. The subscriber gets
      the message more than once. Until PUBREL the receiver must not deliver a duplicate.

  - title: A message is delivered twice right after a Session is resumed
    fail: [v311/MQTT-4.3.3-2, v5/MQTT-4.3.3-10]
    occurs: race
    text: |
      A message at QoS 2 is published just after the CONNACK of a resumed Session. It arrives twice,
      with two Packet Identifiers, although QoS 2 means exactly once.

  - title: A DISCONNECT before CONNACK does not discard the will
    fail: [v311/MQTT-3.14.4-3, v5/MQTT-3.14.4-3]
    occurs: race
    text: |
      A client sends CONNECT with a will and, without waiting for CONNACK, DISCONNECT. The broker
      publishes the will. A client need not wait for CONNACK (section 3.1.4), and DISCONNECT has to
      discard the will.

  - title: A retained message that is in flight is not retransmitted
    fail: [v311/MQTT-4.4.0-1, v5/MQTT-4.4.0-1]
    text: |
      A client with a stored Session subscribes at QoS 1, gets a retained message, and loses the
      connection before it acknowledges it. When it resumes the Session, the message is not sent. Section
      4.4 makes no exception for retained messages.

  - title: PUBREC for a retained message closes the connection
    fail: [v311/MQTT-4.1.0-2, v5/MQTT-4.1.0-1, v311/MQTT-4.3.3-1]
    occurs: scenario
    text: |
      A client with a stored Session subscribes at QoS 2, gets a retained message and sends PUBREC. The
      broker closes the connection and sends no PUBREL. It has not kept the delivery, which is Session
      State (section 4.1) and has to last while the connection is open.

  - title: A message with an empty last level closes the connection of a subscriber with +
    fail: [v5/MQTT-3.3.4-1]
    only: aedes-2
    occurs: scenario
    text: |
      A client with a stored Session subscribes to `a/b/+` at QoS 1, and publishes on `a/b/` at QoS 2. The
      broker closes the connection and sends no PUBREC. The PUBLISH is valid, because section 4.7.1.1
      permits an empty level, so it has to be answered.

  - title: "+ does not find a retained message with an empty last level"
    fail: [v311/MQTT-3.3.1-6, v5/MQTT-3.3.1-9]
    occurs: scenario
    text: |
      A message is retained at QoS 1 on `a/b/`. A new subscription to `a/b/+` is granted and does not
      get it. By section 4.7.1, `+` also matches an empty level, and a new subscription has to get each
      retained message that matches.

  - title: A new message overtakes the retransmitted ones
    fail: [v311/MQTT-4.6.0-6, v5/MQTT-4.6.0-5]
    occurs: race
    text: |
      A message that is published just after a Session was resumed is delivered before earlier ones of the
      same publisher, topic and QoS that are being retransmitted. Section 4.6 requires the order of
      arrival.

  - title: A message is sent twice on a connection that resumes a Session
    fail: [v5/MQTT-4.4.0-1]
    only: aedes-2
    occurs: race
    text: |
      A message that is published just after a Session was resumed arrives twice, with the same Packet
      Identifier. MQTT 5.0 permits a retransmission only when a client has reconnected.

  - title: PUBREC is answered with the PUBREL of another message
    fail: [v311/MQTT-4.3.3-1, v5/MQTT-4.3.3-4]
    occurs: scenario
    text: |
      Two QoS 2 deliveries follow each other closely in a stored Session, and the client sends PUBREC for
      each. It gets PUBREL twice for the second and never for the first. Each PUBREC has to be answered
      with a PUBREL of the same Packet Identifier.

  - title: PUBLISH is retransmitted after its PUBREL
    fail: [v5/MQTT-4.3.3-6]
    only: aedes-2
    occurs: scenario
    text: |
      Two deliveries at QoS 2 have reached PUBREL when the client disconnects. On the resumed Session
      the broker sends the PUBREL of the second message, and then its PUBLISH again. A sender must not
      repeat a PUBLISH once it has sent the PUBREL.

  - title: PUBREC with Packet Identifier 0 is answered with PUBREL 0
    warn: [v311/MQTT-2.3.1-6, v5/MQTT-2.2.1-5]
    occurs: scenario
    text: |
      No PUBLISH can have Packet Identifier 0, so the client's PUBREC is invalid. The answer shows that
      the broker has not detected this error, which the specification only implies.

  - title: A Packet Identifier of the old Session suppresses a message of the new one
    fail: [v311/MQTT-3.1.2-6, v5/MQTT-3.1.2-4, v311/MQTT-4.5.0-1, v5/MQTT-4.5.0-1]
    only: aedes-2
    text: |
      A client leaves an exchange at QoS 2 in flight under identifier 7, and connects with a clean
      start. A new message under 7 gets PUBREC and PUBCOMP, and reaches nobody: the received identifier is not
      discarded with the Session.

      The broker has acknowledged the message, so it owes it to each matching subscription
      (MQTT-4.5.0-1).

  - title: A queued message is lost in two quick reconnects
    fail: [v5/MQTT-4.5.0-1]
    only: aedes-2
    occurs: scenario
    text: |
      A QoS 1 message is queued for an offline client. The client resumes its Session with a Session
      Expiry Interval of 0, and at once takes that connection over. Both CONNACK packets have Session
      Present 1, and a later message arrives, but the queued one never does. The broker has acknowledged
      the message, so it owes it to each matching subscription (MQTT-4.5.0-1).

  - title: The Receive Maximum of the client is exceeded
    fail: [v5/MQTT-3.3.4-9, v5/MQTT-4.9.0-1, v5/MQTT-4.9.0-2]
    only: aedes-2
    text: |
      Five unacknowledged deliveries are sent to a client with a Receive Maximum of 1 (3.3.4, 4.9).
       The source says that the limit is
      stored and not yet applied.

  - title: Packets larger than the client's Maximum Packet Size are sent
    fail: [v5/MQTT-3.1.2-24]
    only: aedes-2
    text: |
      PUBLISH, SUBACK, UNSUBACK and CONNACK alike. The statement applies to the sender unconditionally.

  - title: A single copy has only one of several Subscription Identifiers
    fail: [v5/MQTT-3.3.4-3, v5/MQTT-3.3.4-4, v5/3.3.4-subscription-id-same-value]
    only: aedes-2
    text: |
      Three subscriptions with the identifiers 1, 2 and 3 match a message. It is delivered once, with one
      of them. The one copy has to have all.

  - title: A queued message lacks its Subscription Identifier
    fail: [v5/3.8.4-subscription-ids-in-session]
    only: aedes-2
    text: |
      The identifiers are part of the Session, and go with each message that their subscriptions match.

  - title: User Properties change their order, and some are lost
    fail: [v5/MQTT-3.3.2-17, v5/MQTT-3.3.2-18, v5/MQTT-3.1.3-10, v5/3.3.1.3-retained-properties-kept]
    only: aedes-2
    text: |
      They are kept by name: b, a, b arrives as b, b, a. Of two pairs with an empty name one is left.
      The server has to forward all of them, in their order.

  - title: A will is delivered with its Will Delay Interval
    fail: [v5/2.2.2-server-packets-properties]
    only: aedes-2
    text: |
      PUBLISH has no such property (Table 2-4): a client that checks treats it as malformed.

  - title: A property that is duplicated in a PUBLISH is forwarded twice
    fail: [v5/3.3.2.3.5-publish-response-topic-twice, v5/3.3.2.3.6-publish-correlation-data-twice,
      v5/3.3.2.3.9-publish-content-type-twice]
    only: aedes-2
    text: |
      A PUBLISH with two Response Topics, Correlation Data or Content Types is accepted, which is tolerated
      (4.13.1), and forwarded unchanged, which makes the broker the sender of a Protocol Error.

  - title: A message that was sent expires
    fail: [v5/MQTT-4.3.3-7]
    only: aedes-2
    text: |
      A PUBLISH at QoS 2 has been sent when the connection breaks. Its interval expires, and it is not
      retransmitted when the client resumes its Session. Expiry must not be applied once a PUBLISH was sent.

  - title: DISCONNECT 0x80 discards the will
    fail: [v5/3.14-will-unless-normal]
    only: aedes-2
    text: |
      Of the codes of a client only 0x04 causes the will to be published. It is only 0x00 that may suppress it.

  - title: Messages and PINGRESP follow the server's DISCONNECT
    fail: [v5/MQTT-3.14.4-1]
    only: aedes-2
    occurs: race
    text: |
      A client whose connection is taken over gets DISCONNECT 0x8E, and what was in transit after it. Nothing
      may be sent after DISCONNECT.
