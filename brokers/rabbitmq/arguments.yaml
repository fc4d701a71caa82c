name: RabbitMQ
brokers:
  - {target: rabbitmq, from: conda-forge}
about: |
  One node with the plugin `rabbitmq_mqtt` and its default settings. RabbitMQ documents some of these
  failures as limits: no QoS 2, retained messages for exact filters only, no `.` and `*` in topics.
  The specification does not permit them, so the verdict is the same.

arguments:
  - title: A PUBLISH at QoS 2 is answered with PUBACK
    fail: [v311/MQTT-3.3.4-1, v311/MQTT-4.3.3-2]
    text: |
      A server may grant a subscription less than it asks for. What a PUBLISH is answered with
      depends on its own QoS, and 3.3.4 requires PUBREC for QoS 2.

  - title: A filter with a wildcard gets no retained messages
    fail: [v311/MQTT-3.3.1-6, v311/3.8.4-new-subscription-retained,
      v5/3.8.4-retained-for-new-subscription, v5/MQTT-3.3.1-9, v5/MQTT-3.3.1-10]
    text: |
      Messages that are retained on `t/x/b/c`, `t/y/b/c` and `t/z/b/c` are delivered for none of `t/#`,
      `t/+/b/c`, `t/+/#` and others, within two seconds after SUBACK, nor is one for `#`. For
      the exact filter each is delivered. The specification requires the last message of each matching topic to be sent.

  - title: ". is treated as /, and * as +"
    fail: [v311/MQTT-4.7.3-4, v5/MQTT-4.7.3-4, v311/MQTT-3.3.2-3, v5/MQTT-3.3.2-3, v311/MQTT-4.5.0-1, v5/MQTT-4.5.0-1]
    text: |
      A subscription to `t/a.b` gets what is published to `t/a/b`; one to `t/*/x` gets `t/a/x` and
      `t//x`. A server may not replace characters when it matches.

      The Topic Name of such a delivery matches no filter of its receiver, which MQTT-3.3.2-3 forbids.
      An UNSUBSCRIBE of `a.b` also removes `a/b`, whose next message is then lost. The broker has
      acknowledged the message, so it owes it to each matching subscription (MQTT-4.5.0-1).

  - title: Messages are delivered with a wildcard in their Topic Name
    fail: [v311/MQTT-3.3.2-2, v311/MQTT-4.7.1-1, v5/MQTT-3.3.2-2, v5/MQTT-4.7.0-1]
    text: |
      A PUBLISH or a will on `t/#` is accepted, and delivered under that name. The broker is the sender of
      these packets, and the requirement on a sender is unconditional.

  - title: A message with an empty Topic Name is delivered
    fail: [v311/MQTT-4.7.3-1, v5/MQTT-4.7.3-1]
    occurs: race
    text: |
      The broker accepts an empty Topic Name and an empty Topic Filter. If the two checks overlap, it
      delivers the message. A sender must not use an empty Topic Name.

  - title: "# and + match topics that begin with $"
    fail: [v311/MQTT-4.7.2-1, v5/MQTT-4.7.2-1]
    text: |
      Live messages and wills on `$mqttcheck/t/x` are delivered to `#`, `+/#` and `+/t/x`. A filter that begins
      with a wildcard must match no such topic.

  - title: Session Present is 0 for a Session without subscriptions
    fail: [v311/3.1.2.4-session-without-content, v5/MQTT-3.2.2-3]
    text: |
      Session Present is 0. That there is a Session is part of its state in 3.1.2.4, also where
      the other parts are empty.

  - title: CONNECTs with wrong flags are accepted
    fail: [v311/MQTT-3.1.2-3, v311/MQTT-3.1.2-13, v311/MQTT-3.1.2-15, v5/MQTT-3.1.2-3, v5/MQTT-3.1.2-11,
      v5/MQTT-3.1.2-13]
    text: |
      The reserved flag set; Will QoS 1 or 2, or Will Retain, with the Will Flag clear: each gets CONNACK 0. 3.1.4-1 requires the server to check the form of CONNECT and close.

  - title: A password without a user name gets a CONNACK
    fail: [v311/MQTT-3.1.4-1]
    text: |
      CONNACK 4, then the close: it is treated as a login that failed. The flags themselves
      violate 3.1.2.9, and such a CONNECT is to be closed without a CONNACK.

  - title: Wrong fixed header flags are ignored
    fail: [v311/MQTT-2.2.2-2, v311/MQTT-3.8.1-1, v311/MQTT-3.10.1-1, v311/MQTT-3.14.1-1, v5/MQTT-3.8.1-1,
      v5/MQTT-3.10.1-1, v5/MQTT-3.14.1-1]
    text: |
      SUBSCRIBE with the flags 0011 gets SUBACK, and UNSUBSCRIBE, DISCONNECT, PINGREQ and PUBACK with
      wrong flags are processed too. These statements themselves require the receiver to close the
      connection.

  - title: Reserved bits of the Subscription Options are ignored
    fail: [v311/MQTT-3.8.3-4, v5/MQTT-3.8.3-5]
    text: |
      A SUBSCRIBE with a reserved bit set is granted. Both statements require the server to treat it as
      malformed.

  - title: UNSUBSCRIBE without a whole Topic Filter is accepted
    fail: [v311/MQTT-3.10.3-2, v311/2.2.3-short-packet]
    text: |
      An UNSUBSCRIBE that has no Topic Filter, or ends within one, leaves the connection open. Both are
      protocol violations, which have to close it (MQTT-4.8.0-1).

  - title: Strings with ill-formed UTF-8 or U+0000 are accepted and forwarded
    fail: [v311/MQTT-1.5.3-1, v311/MQTT-1.5.3-2, v311/MQTT-3.1.3-4, v311/MQTT-3.1.3-10, v311/MQTT-3.3.2-1,
      v311/MQTT-3.8.3-1, v311/MQTT-3.10.3-1, v311/MQTT-4.7.3-2, v5/MQTT-1.5.4-1, v5/MQTT-1.5.4-2,
      v5/MQTT-1.5.7-1, v5/MQTT-3.1.3-4, v5/MQTT-3.1.3-11]
    text: |
      Strings that are not UTF-8, with surrogates or with U+0000, are accepted as Client Identifier,
      Will Topic, Topic Name and Topic Filter, in SUBSCRIBE and UNSUBSCRIBE, and what is published
      under a name with U+0000 is delivered under it. A receiver of MQTT 3.1.1 has to close (1.5.3). In
      MQTT 5.0 the server has to validate CONNECT (MQTT-3.1.4-1), and must not send such a string itself.

  - title: In-flight messages are not retransmitted with their Packet Identifiers
    fail: [v311/MQTT-4.4.0-1, v5/MQTT-4.4.0-1, v5/MQTT-2.2.1-4]
    text: |
      On a resumed Session the identifiers start at 1 again: a message that was in flight with identifier
      2 is retransmitted with 1. A retained message that was in flight is not retransmitted at all. Section 4.4
      requires every unacknowledged PUBLISH to be retransmitted with its original identifier.

  - title: A new message gets the Packet Identifier of one in flight
    fail: [v311/MQTT-2.3.1-4, v311/MQTT-4.3.2-1, v5/MQTT-4.3.2-1]
    occurs: race
    text: |
      Since the identifiers of a resumed Session start at 1 again, a message can get the identifier of
      another one that is still unacknowledged. The statements require an identifier that is not in use.

  - title: A new message for a resumed Session has DUP 1
    fail: [v311/MQTT-3.3.1-3, v5/MQTT-3.3.1-3]
    occurs: race
    text: |
      A client closes its connection and resumes its Session at once. A message that is published after
      the CONNACK arrives with DUP 1, although it was never sent to the client. The flag must only say
      whether the packet is a retransmission.

  - title: A delayed will is not retained
    fail: [v5/MQTT-3.1.2-15]
    text: |
      A will with Will Retain 1 and a Will Delay Interval is delivered to existing subscribers, but a
      later subscriber to its exact topic gets nothing. The statement requires it to be published as a
      retained message, whatever its delay.

  - title: The will is published after PINGREQ, DISCONNECT and FIN
    fail: [v5/MQTT-3.14.4-3]
    occurs: race
    text: |
      A client sends PINGREQ and DISCONNECT in one write, ends its half of the connection, and goes on
      reading. The broker publishes the will. No reset or other network error occurred, so the broker
      has received the DISCONNECT and had to discard the will.

  - title: A client that follows the protocol is disconnected
    fail: [v5/MQTT-4.1.0-1]
    occurs: scenario
    text: |
      A client subscribes to the topic of a retained will that had a Will Delay Interval. After SUBACK
      the broker closes the connection without DISCONNECT, which discards a Session that is in use. It
      also closes the connection of a client that publishes to a filter of its former Session right
      after that Session has ended.

  - title: A delayed will is published although the Session was resumed in time
    fail: [v5/MQTT-3.1.3-9]
    occurs: race
    text: |
      A client with a Will Delay Interval loses its connection, and has the CONNACK of its resumed Session
      before the delay is over. The will is published all the same, after about three of four take-overs
      on an idle broker. The statement forbids that once a new connection to the Session is made.

  - title: The Will Delay Interval is added to the will's Message Expiry Interval
    fail: [v5/3.1.3.2.4-will-expiry-sent, v5/MQTT-3.3.2-6]
    occurs: scenario
    text: |
      A will has a Message Expiry Interval of 600 and a long Will Delay Interval. Its Session ends with the
      connection, so it is published at once, and arrives with a Message Expiry Interval of 1199.
      Section 3.1.3.2.4 has the server send the interval that the client gave.

      MQTT-3.3.2-6 lets the interval of a delivery only decrease.

  - title: Retain Handling 1 sends retained messages to an existing subscription
    fail: [v5/MQTT-3.3.1-10]
    text: |
      A client subscribes to `t`, and again with Retain Handling 1: it gets the retained message a second
      time. With that option the server must not send it if the subscription existed.

  - title: A retained message has no Subscription Identifier
    fail: [v5/MQTT-3.3.4-3]
    text: |
      SUBSCRIBE with Subscription Identifier 5 delivers the retained message without it; a live one has
      it. The statement requires it in messages published as the result of the subscription, and retained
      messages are.

  - title: Retained messages exceed the Receive Maximum
    fail: [v5/MQTT-3.3.4-9]
    text: |
      A client with Receive Maximum 3 subscribes to the topics of more retained messages at QoS 1, and
      gets all of them before it acknowledges any. The statement counts every PUBLISH at QoS 1 and 2.

  - title: A Topic Alias is used that was never sent
    fail: [v5/3.3.2.3.4-alias-unknown]
    text: |
      A message that exceeds the Maximum Packet Size of the client is correctly discarded, but its Topic
      Alias counts as set. The next message has that alias and an empty Topic Name, which is a Protocol
      Error (3.3.2.3.4): the client cannot know the topic.
