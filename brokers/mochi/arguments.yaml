name: mochi-mqtt
brokers:
  - {target: mochi, from: Go module}
about: |
  The library `github.com/mochi-mqtt/server/v2` with its default options, one TCP listener and the
  hook that allows all clients. Much of what it does is nondeterministic, such as the order of
  in-flight messages. The checks repeat often enough to reach the same verdicts, but for the races
  that are marked.

incidents:
  - kind: died
    report: https://github.com/mochi-mqtt/server/issues/501
    statements: [v5/MQTT-4.13.1-1, v5/2.1.4-packet-shorter-than-fields]
    text: |
      A SUBSCRIBE of MQTT 5.0 whose last Topic Filter has no byte of options after it crashes the whole
      broker: its decoder indexes beyond the packet (`SubscribeDecode`), and nothing recovers the panic.
      mqttcheck runs these checks last, restarts the broker, and exits with 3.

arguments:
  - title: A malformed CONNECT is answered with CONNACK 0x82, or accepted
    fail: [v311/MQTT-3.1.4-1, v5/MQTT-3.1.4-1]
    text: |
      CONNECTs with the reserved flag set, Will QoS 3 or Will Retain without a will get
      `20 02 00 82`, and then the connection is closed. MQTT 3.1.1 requires a malformed CONNECT
      to end the connection without a CONNACK. (The close satisfies v311/MQTT-3.1.2-3, -14 and
      -15, which are therefore not counted as violated.) A CONNECT with two bytes after its
      password, inside the Remaining Length, is accepted. The basis is *explicit*.

      MQTT 5.0 requires the same validation, and the surplus bytes are accepted there too.

  - title: CONNACK of MQTT 3.1.1 has the codes 0x80 and 0x82
    fail: [v311/MQTT-3.2.2-6]
    text: |
      The codes are those of MQTT 5.0; the table of section 3.2.2.3 ends at 5 and requires the
      server to close without a CONNACK where no code fits. The broker translates a few of its
      codes (`V5CodesToV3`), and not these.

  - title: An empty Client Identifier with Clean Session 0 gets code 0x80
    fail: [v311/MQTT-3.1.3-8, v311/MQTT-3.1.3-9]
    text: |
      CONNECT with an empty Client Identifier and Clean Session 0 is refused, as it has to
      be, but with `20 02 00 80`. Both statements demand return code 2.

  - title: An unknown protocol level gets CONNACK 0x82
    fail: [v311/MQTT-3.1.2-2]
    text: |
      CONNECT with level 127 gets `20 02 00 82`, and the connection is closed. MQTT 3.1.1
      demands code 1; a CONNACK in the form of MQTT 5.0 with 0x84, and a plain close of a
      server that supports that version also pass. This one has the form of 3.1.1
      and a code that 3.1.1 does not define.

  - title: CONNECTs whose flags and payload do not match are accepted
    fail: [v311/MQTT-3.1.2-11, v311/MQTT-3.1.2-13, v311/MQTT-3.1.2-18, v311/MQTT-3.1.2-20,
      v311/MQTT-3.1.2-22, v5/MQTT-3.1.2-11, v5/MQTT-3.1.2-16, v5/MQTT-3.1.2-18]
    text: |
      Accepted with code 0 are: will fields, a user name or a password whose flag is 0
      (their bytes are left over at the end of the packet); Will QoS 1 and 2 with the Will
      Flag 0; a password without a user name. Each is forbidden in the payload or the
      flags of CONNECT, and MQTT-3.1.4-1 requires the server to validate them: the basis is
      *explicit*.

  - title: A User Name that is not UTF-8 is accepted
    fail: [v311/MQTT-3.1.3-11, v5/MQTT-3.1.3-12]
    text: |
      CONNECT with FF, ED A0 80 or U+0000 in the User Name gets CONNACK 0x00: the field is
      read as bytes. The statement demands a UTF-8 encoded string, and MQTT-3.1.4-1 that
      CONNECT is validated.

  - title: A client of MQTT 3.1.1 is sent DISCONNECT
    fail: [v311/2.2.1-client-only-types]
    text: |
      A client whose connection is taken over gets `E0 00` before the close. In MQTT 3.1.1
      DISCONNECT flows from client to server only (table of 2.2.1).

  - title: A PUBLISH from the client deletes the delivery with its identifier
    fail: [v311/2.3.1-directions-independent, v5/2.2.1-identifier-directions-independent, v311/MQTT-4.4.0-1]
    text: |
      A delivery with identifier 1 is in flight, and its client publishes a message with
      identifier 1 of its own; PUBACK arrives. When the connection breaks and the Session is
      resumed, the delivery is not retransmitted: there is one table for both directions, and
      `processPublish` deletes the entry in it. Client and server assign identifiers
      independently (2.3.1; in MQTT 5.0 2.2.1). A message at QoS 1 or 2 is lost.

      The deleted delivery was never acknowledged, so MQTT-4.4.0-1 requires its retransmission when the
      Session is resumed.

  - title: A PUBCOMP from the client ends its own exchange with that identifier
    fail: [v5/MQTT-4.3.3-10]
    occurs: race
    text: |
      A delivery and a PUBLISH of the client both have Packet Identifier 3. After the client completes
      the delivery, its PUBREL gets PUBCOMP 0x92. The server has to know the identifier until that
      PUBREL.

  - title: SUBACK has code 0x91
    fail: [v311/MQTT-3.9.3-2]
    text: |
      With one table of identifiers for both directions, a SUBSCRIBE whose identifier is that of an in-flight delivery is refused
      with SUBACK 0x91, in MQTT 3.1.1 too, which defines 0x00 to 0x02 and 0x80 only.

  - title: An UNSUBSCRIBE is acknowledged and has no effect
    fail: [v311/MQTT-3.10.4-2]
    occurs: scenario
    text: |
      A client unsubscribes with the Packet Identifier of a delivery that is in flight to it. It gets UNSUBACK,
      and later messages still arrive: `processUnsubscribe` finds the identifier in the one table for both
      directions and removes nothing. Client and server assign identifiers independently (2.3.1).

  - title: SUBACK has code 0x82
    fail: [v5/MQTT-3.9.3-2]
    text: |
      A SUBSCRIBE with No Local on a shared subscription gets SUBACK 0x82, which is not a code
      of SUBACK. That the connection stays open is v5/MQTT-3.8.3-4, a warning.

  - title: "a/# does not deliver the retained message of a"
    fail: [v311/3.8.4-new-subscription-retained]
    text: |
      Messages are retained on `t/a`, `t/a/b` and `t/c`. A SUBSCRIBE of `t/a/#` and `t/c`
      delivers `t/a/b` and `t/c`. `#` includes the parent level (4.7.1.2), so `t/a` matches as
      well.

  - title: Retained messages of the parent level are missing in both versions
    fail: [v311/MQTT-3.3.1-6, v5/MQTT-3.3.1-9]
    occurs: scenario
    text: |
      A message is retained at QoS 1 on `a`, and a new subscription to `a/#` does not get it. The filter
      matches its parent level (section 4.7.1.2), and a new subscription has to get each retained
      message that matches.

  - title: "+/# does not match the parent level"
    fail: [v311/4.7.1-wildcards-combined, v5/4.7.1-wildcards-combined]
    text: |
      A client subscribes to `+/x/t/+/#`. Of messages on `m/x/t/a/b` and `m/x/t/a` only the
      first arrives; `t/a/#` with a plain level does match `t/a`. Section 4.7.1.2 makes no
      exception for a `+` before the `#`; `scanSubscribers` makes one.

  - title: Faults of matching and of the send quota lose messages
    fail: [v311/MQTT-4.5.0-1, v5/MQTT-4.5.0-1, v5/4.8.2-one-member-gets-it]
    occurs: scenario
    text: |
      A QoS 1 message on `t/` never reaches `t/+/#`, nor any member of a Shared Subscription with that
      filter. With Receive Maximum 1, a queued message never arrives although the client has
      acknowledged all others. The broker has acknowledged the message, so it owes it to each matching
      subscription (MQTT-4.5.0-1). Section 4.8.2 says the same of one member of each group.

  - title: A will on a topic with a wildcard is published
    fail: [v311/MQTT-3.3.2-2, v311/MQTT-4.7.1-1, v5/MQTT-3.3.2-2, v5/MQTT-4.7.0-1]
    text: |
      CONNECT with the Will Topic `t/#` or `t/+` is accepted, and when the connection breaks
      the subscriber of `t/#` gets a PUBLISH with that Topic Name. The broker is the sender of
      that packet, and the requirement on a sender is unconditional. PUBLISH packets with a wildcard
      are refused.

  - title: A Remaining Length of five bytes is accepted
    fail: [v311/MQTT-4.8.0-1, v311/2.2.3-remaining-length-max]
    text: |
      `C0 80 80 80 80 00` gets PINGRESP: `DecodeLength` bounds the value and not the number of
      bytes. Section 2.2.3 allows four. A malformed packet is a protocol violation, which
      closes the connection.

  - title: Messages of a resumed Session arrive in any order
    fail: [v311/MQTT-4.6.0-1, v311/MQTT-4.6.0-6, v5/MQTT-4.6.0-5]
    text: |
      Twenty messages of one publisher on one topic at QoS 1 are queued for an offline client,
      or are in flight when its connection breaks. When the Session is resumed they arrive as
      12, 10, 17, 7, 19 and so on, in a different order each time: the table of in-flight
      messages, a Go map, is sorted by the second of their creation. Five messages arrive in
      order half the time, twenty do not. The first two statements require retransmissions to
      keep their original order; the last requires all messages of an Ordered Topic to be
      delivered in the order in which they were received.

  - title: Messages queued for an offline client arrive with DUP 1
    fail: [v311/MQTT-3.3.1-3, v5/MQTT-3.3.1-3]
    text: |
      A client with a stored Session sends DISCONNECT and the server closes the connection. A
      second later two messages are published with DUP 0, the client reconnects, and each
      arrives with DUP 1, at QoS 1 and at QoS 2. None of them has been sent before, and the
      statement requires the flag to indicate only that. `publishToClient` puts what is
      published meanwhile among the in-flight deliveries, and `ResendInflightMessages` sets the
      flag on all of these.

  - title: The first attempt to deliver a queued message has DUP 1
    fail: [v311/MQTT-4.3.2-1, v5/MQTT-4.3.2-2]
    occurs: scenario
    text: |
      This is the same fault at QoS 1, where the sender has to send a new message with DUP 0.

  - title: An acknowledgement of the wrong type completes a delivery
    fail: [v311/MQTT-4.3.2-1, v311/MQTT-4.3.3-1]
    text: |
      A client answers a PUBLISH at QoS 2 with PUBACK or PUBCOMP, or one at QoS 1 with PUBREC or
      PUBCOMP. The connection stays open, and the PUBLISH is not retransmitted when the Session is
      resumed. Both statements have the sender treat it as unacknowledged until the packet of the
      right type arrives. A server that takes the wrong packet for a protocol violation has to
      close the connection instead (MQTT-4.8.0-1).

  - title: A will loses its properties
    fail: [v5/3.1.3.2-will-properties-forwarded, v5/MQTT-3.3.2-4, v5/MQTT-3.3.2-15, v5/MQTT-3.3.2-16,
      v5/MQTT-3.3.2-20]
    text: |
      A will with Payload Format Indicator, Content Type, Response Topic and Correlation Data
      is published without any of them; User Properties do arrive. The broker keeps only the User
      Properties of a will. All properties of an ordinary message are forwarded, except a Correlation Data
      or Content Type of length 0, which is left out. The properties of the will are those of the
      message (3.1.3.2), and the statements require each of them to be forwarded unaltered.

  - title: Request Problem Information 0 strips User Properties from messages
    fail: [v5/MQTT-3.3.2-17]
    text: |
      A client connects with Request Problem Information 0; messages are delivered to it without
      the User Properties that they were published with. That property keeps them out of
      responses, and does not affect PUBLISH (3.1.2.11.7, MQTT-3.1.2-29); with a message all of
      them have to be forwarded.

  - title: A message without Message Expiry Interval gets one
    fail: [v5/3.3.2.3.3-no-expiry, v5/3.1.3.2.4-will-expiry-absent]
    text: |
      A PUBLISH without the property is delivered with Message Expiry Interval 86400, and
      expires after a day; so does a will. Section 3.3.2.3.3 says that without it a message
      does not expire, and 3.1.3.2.4 that then none is sent with the will. The check reads the
      interval; it does not wait for the expiry. The option
      `MaximumMessageExpiryInterval` has that default.

  - title: A Message Expiry Interval of 0 becomes a day
    fail: [v5/MQTT-3.3.2-6]
    text: |
      A message published with the interval 0 is queued, and delivered with one of nearly 86400.
      The server has to send the received value less the time that the message has waited.

  - title: A Packet Identifier stays in use after a PUBREC with an error code
    fail: [v5/MQTT-4.3.3-9]
    text: |
      A client retransmits a PUBLISH at QoS 2 in its resumed Session and gets PUBREC 0x91. After a
      code of 0x80 or above the next PUBLISH with that identifier is a new message, but it gets
      0x91 too.

  - title: The Message Expiry Interval is lost
    fail: [v5/3.1.3.2.4-will-expiry-sent, v5/MQTT-3.3.2-5]
    text: |
      A will with Message Expiry Interval 60 is published with 86400, and arrives without an
      interval when it was retained; one that was delayed is published with 1: the field for the
      expiry holds the moment of publication. A message whose interval elapsed while it was held
      back by the Receive Maximum of its client is still delivered (MQTT-3.3.2-5): the same
      field then marks it as queued (`out.Expiry = -1`).

  - title: A will with a delay is not published when its Session ends
    fail: [v5/3.1.3.2.2-will-at-session-end]
    text: |
      A client without a Session Expiry Interval has a will with a Will Delay Interval of two
      hours and drops the connection. The Session ends with it and the will has to be published
      then (3.1.3.2.2). It waits for the whole delay, as one of four seconds shows: the delay is
      shortened to the Session Expiry Interval only where CONNECT has that property.

  - title: DISCONNECT with a code suppresses the will
    fail: [v5/3.14-will-unless-normal, v5/3.14.2.1-disconnect-with-will, v5/MQTT-3.1.2-8]
    text: |
      A client with a will sends `E0 01 04` (or 0x80, 0x81 ...) and closes; no will is
      published. A DISCONNECT of Remaining Length 1 has a Reason Code and no properties
      (3.14.2.2.1), and the broker treats it as 0x00: it reads the code only if the Remaining
      Length is 2 or more. Error codes suppress the will in either form, and so do codes that
      are undefined for DISCONNECT (0xBA, 0xFF), whatever else such a packet contains. Section
      3.14 and MQTT-3.1.2-8 except 0x00 only.

  - title: A message that is too large uses up the Receive Maximum
    fail: [v5/MQTT-3.1.2-25]
    text: |
      With Maximum Packet Size 120 and Receive Maximum 1, two messages of about 150 bytes and
      a small one are published. The large ones are correctly not sent, but hold
      the quota: the small one does not arrive. A discarded message counts as sent in full. For
      the same reason such a message arrives, with DUP 1, on a later connection without the limit.

  - title: More deliveries are in flight than the Receive Maximum
    fail: [v5/MQTT-3.3.4-9]
    text: |
      A Session is resumed with Receive Maximum 1, 2 or 3, and everything that is in flight or queued
      is sent at once: two, five, six, seven messages, from a publisher of either version.
      Also on one connection, when quota is available
      because of its faulty count, a queued message is sent in addition to one that is in flight. The statement
      forbids more unacknowledged deliveries than the Receive Maximum of this connection. The quota itself is set as v5/MQTT-4.9.0-1 requires;
      `ResendInflightMessages` does not check it.

  - title: Acknowledgements do not restore quota
    fail: [v5/4.9-quota-puback-error, v5/4.9-quota-pubrec-error]
    text: |
      With Receive Maximum 1, PUBREC 0x80 is followed by nothing, although other messages are
      queued. A message that was queued is deleted when it is sent, so the broker treats its
      PUBACK as that of an unknown message: it restores no quota, whatever its code, and the
      next one does not arrive. Nor does it after the PUBACK of a message that has expired since
      it was sent. Section 4.9 requires each PUBACK, PUBCOMP and PUBREC of 0x80 or above to
      restore one unit of quota. (What MQTT-4.9.0-3 says, that requests are processed meanwhile,
      is satisfied: a message at QoS 0 arrives on a new subscription.)

  - title: A message is sent twice on one connection, as a new one
    fail: [v5/MQTT-3.3.1-1, v5/MQTT-4.4.0-1]
    text: |
      After a Session was resumed a PUBLISH arrives with DUP 1 and, after the next PINGREQ of
      the client, again with DUP 0 and the same identifier, which is in use: it was not
      acknowledged. It is the same message, so DUP has to be 1; and MQTT 5.0 lets a message be
      retransmitted only when a client has reconnected. On a busy machine that is also violated
      by a message that is published right after the CONNACK of a resumed Session: it arrives
      with DUP 0, and from `ResendInflightMessages` with DUP 1.

  - title: The second copy has a Packet Identifier that is in use
    fail: [v5/MQTT-2.2.1-4]
    occurs: race
    text: |
      After a resume, a queued message arrives with DUP 1 and then as a new PUBLISH with the same Packet
      Identifier, before the client has acknowledged it. A new PUBLISH needs an unused identifier.

  - title: An in-flight QoS 2 delivery ends when its message expires
    fail: [v5/MQTT-4.3.3-7]
    text: |
      A PUBLISH that was sent is not retransmitted on the resumed Session when
      its Message Expiry Interval is over. The statement forbids expiry once it was sent.

  - title: PUBREL is answered with DISCONNECT where the answer is too large
    fail: [v5/MQTT-4.3.3-11]
    text: |
      PUBREL of an unknown identifier gets PUBCOMP 0x92 with a Reason String, 36 bytes in all.
      With Maximum Packet Size 35 it gets DISCONNECT 0x95. A sender leaves a Reason String out
      that makes the packet too large (3.7.2.2.2); without it the PUBCOMP fits, and it has to
      arrive.

  - title: PUBACK has code 0x01
    fail: [v5/MQTT-3.4.2-1]
    text: |
      Where PUBACK has properties (User Properties of the PUBLISH are copied into it), its code
      is 0x01, "granted QoS 1", which is a code of SUBACK and not of PUBACK.

  - title: A retained message has no Subscription Identifier
    fail: [v5/MQTT-3.3.4-3]
    text: |
      SUBSCRIBE with Subscription Identifier 5 delivers the retained message without it; a live
      one has it. The statement requires it in messages published as the result of the
      subscription, and retained messages are.

  - title: A Topic Alias of an earlier connection is used
    fail: [v5/3.3.2.3.4-alias-unknown]
    text: |
      A client with Topic Alias Maximum 5 resumes its Session and gets PUBLISH packets with an
      empty Topic Name and Topic Alias 1, which was never set on this connection: stored
      messages keep the form in which they were first sent. An alias lives as long as its
      connection (3.3.2.3.4); the client cannot know the topic. An alias also counts as set by a
      message that was too large to be sent.

  - title: A retransmission keeps its Topic Alias for a client that allows none
    fail: [v5/MQTT-3.1.2-27]
    occurs: scenario
    text: |
      A message with Topic Alias 1 is in flight, and the client resumes its Session with a CONNECT that
      has no Topic Alias Maximum. The message is retransmitted as it was first sent, with the alias.
      Without that property the server must not send any.

  - title: A client of MQTT 3.1.1 gets an empty Topic Name
    fail: [v311/MQTT-4.7.3-1]
    occurs: race
    text: |
      A message with a Topic Alias is in flight when its Session is resumed in MQTT 3.1.1. It is
      retransmitted with an empty Topic Name, which has to have at least one character.

  - title: A PUBACK stays in the buffer behind a message that is too large
    fail: [v5/MQTT-3.3.4-1]
    occurs: race
    text: |
      A client with a Maximum Packet Size publishes at QoS 1 to its own subscription, and the messages
      are too large for it. A PUBACK does not arrive. While a delivery is queued, `WritePacket` leaves
      the answer in the buffer for that delivery to flush, and one that is too large returns before it does.

  - title: Other answers stay in the buffer too
    fail: [v5/MQTT-3.8.4-1, v5/MQTT-3.10.4-4, v5/MQTT-3.12.4-1]
    occurs: race
    text: |
      A client sends itself messages above its Maximum Packet Size, and then SUBSCRIBE, UNSUBSCRIBE or
      PINGREQ. The required answer does not arrive.

  - title: Reserved bits of the Subscription Options are ignored
    fail: [v5/MQTT-3.8.3-5]
    text: |
      SUBSCRIBE with options `41` or `81` gets SUBACK 0x01. The statement requires the server to treat
      it as malformed: the basis is *explicit*.

  - title: A client in two Shared Subscriptions gets one copy
    fail: [v5/4.8.2-groups-independent, v5/4.8.2-shared-and-plain]
    text: |
      A client subscribes to `$share/g/t`, `$share/h/t` and `t`; a message on `t` arrives once.
      Section 4.8.2 requires each Shared Subscription to process a message independently and the
      non-shared one to deliver another copy. The broker merges all subscriptions of a client.
      Where two clients are in two groups, a message arrives once or twice, depending on which
      member is selected: of twenty, some arrive once.

  - title: A CONNECT with an unknown Authentication Method is accepted
    fail: [v5/MQTT-4.12.0-1, v5/MQTT-4.12.0-5]
    text: |
      CONNECT with Authentication Method "no-such-method" gets CONNACK 0x00 without a method.
      A server that does not support the method has to close the connection; a CONNACK of
      success has to name the method. Without a hook for it the broker ignores the property.

  - title: "# delivers the retained message of a topic that begins with $"
    fail: [v311/MQTT-4.7.2-1, v5/MQTT-4.7.2-1, v311/MQTT-3.3.2-3, v5/MQTT-3.3.2-3]
    text: |
      A message is retained on `$mqttcheck/.../r`, and a client subscribes to `#`: SUBACK, and
      then that message. Live messages on such topics are not delivered to `#`; the search of the
      retained ones makes an exception for `$SYS` only. A Shared Subscription to `#` gets live
      ones too. A filter that begins with a wildcard must match no topic that begins with `$`.

      The Topic Name of such a delivery matches no filter of its receiver, which MQTT-3.3.2-3 forbids.

  - title: A Session that has expired leaves its subscriptions
    fail: [v5/MQTT-4.1.0-2, v5/4.8.2-leave-on-session-end]
    text: |
      A client with Session Expiry Interval 1 subscribes, and its connection ends. Three seconds
      later it reconnects: Session Present is 0, and yet what is published to its old filter is
      delivered to it, without a SUBSCRIBE. A Shared Subscription keeps routing messages to the
      expired Session: the remaining member gets two of ten. The clients that have expired are
      removed from the list of clients (`clearExpiredClients`), but not from the topic tree. A
      Session whose interval is over has ended, with its subscriptions (4.1, 3.1.2.11.2). (One check warns: a Session that ends with its connection is found
      by the connection that takes that over. Only the order of the steps in 3.1.4 says that it
      has ended by then.)

  - title: A message precedes CONNACK
    fail: [v311/MQTT-3.2.0-1, v5/MQTT-3.2.0-1]
    occurs: race
    text: |
      A message is published while its subscriber resumes its Session, and now and then the PUBLISH arrives
      before CONNACK: `attachClient` starts the loop that writes and registers the client before it sends CONNACK.

  - title: A message follows DISCONNECT
    fail: [v5/MQTT-3.14.4-1]
    occurs: race
    text: |
      Messages are streaming to a client that sends a SUBSCRIBE without a Topic Filter.
      DISCONNECT 0x82 arrives, and in about one run of fifty a PUBLISH after it:
      `DisconnectClient` writes the packet and then closes, and between the two the loop that
      sends deliveries keeps running. After DISCONNECT nothing may be sent. It is a race of
      microseconds that no number of tries triggers reliably. (More often DISCONNECT is still in the buffer when the connection is closed, and
      does not arrive. The check then tries again.)

  - title: The end of a connection that was taken over deletes the new Session
    fail: [v5/MQTT-4.1.0-1, v311/MQTT-4.1.0-2]
    occurs: race
    text: |
      A client with a clean start takes over a connection whose Session ends with it, and
      subscribes. It gets SUBACK and PINGRESP, but no message: that happens in 9 of 9000 take-overs of
      MQTT 5.0 on a busy machine. `inheritClientSession` closes the older connection before it marks
      it as taken over. Where `attachClient` of the older one looks for the mark between the two, it
      goes on to delete the Client Identifier from the list of clients, which by then may be the entry
      of the newer one; the code is the same for both versions. Session State must not be discarded
      while its connection is open.

  - title: PUBREC with Packet Identifier 0 is answered with PUBREL 0
    warn: [v311/MQTT-2.3.1-6, v5/MQTT-2.2.1-5]
    occurs: scenario
    text: |
      No PUBLISH can have Packet Identifier 0, so the client's PUBREC is invalid. The answer shows that
      the broker has not detected this error, which the specification only implies.

      In MQTT 5.0 that PUBREL has Reason Code 0x92.

  - title: An acknowledgement with a third byte is accepted
    warn: [v311/3.4-fixed-lengths]
    occurs: scenario
    text: |
      A client acknowledges a delivery with a PUBACK whose Remaining Length is 3, and stays connected.
      MQTT 3.1.1 gives the length as 2 but does not say what a receiver does about another, so the
      basis is *derived*.

  - title: A long Keep Alive runs out after seconds
    warn: [v311/MQTT-3.1.2-24, v5/MQTT-3.1.2-22]
    text: |
      A silent client with Keep Alive 43692 is disconnected after two seconds: `refreshDeadline` adds half
      the Keep Alive in 16 bits. A server may disconnect a client at any time, so the verdict is a warning.

  - title: A retransmitted QoS 2 PUBLISH gets PUBREC 0x91
    warn: [v5/MQTT-4.3.3-10]
    occurs: scenario
    text: |
      A publisher loses its connection before PUBREL, resumes its Session and retransmits the
      PUBLISH. The broker refuses it with 0x91, Packet Identifier in use, so the publisher
      considers its message lost. The statement demands a PUBREC and names no Reason Code: the
      verdict is a warning.

  - title: "The filters a# and a/b#, where # is not a level of its own, are granted"
    warn: [v311/MQTT-4.7.1-2, v5/MQTT-4.7.1-1]

  - title: Filters with + beside other characters are granted
    warn: [v311/MQTT-4.7.1-3, v5/MQTT-4.7.1-2]

  - title: A Remaining Length or a Property Length of five bytes is accepted
    warn: [v5/1.5.5-vbi-max-four-bytes]

  - title: Lengths and Subscription Identifiers with a byte more than they need are accepted
    warn: [v5/1.5.5-vbi-not-minimal]

  - title: A byte after the last field of PUBACK, PUBREC, PUBREL and PUBCOMP is accepted
    warn: [v5/2.1.4-surplus-bytes]

  - title: A Property Length beyond the packet is accepted
    warn: [v5/2.2.2-property-length-beyond-packet]

  - title: Properties that are truncated are accepted
    warn: [v5/2.2.2-property-value-wrong-size]

  - title: A property that appears twice is accepted
    warn: [v5/3.1.2.11.2-connect-session-expiry-interval-twice, v5/3.1.2.11.3-connect-receive-maximum-twice,
      v5/3.1.2.11.4-connect-maximum-packet-size-twice, v5/3.1.2.11.5-connect-topic-alias-maximum-twice,
      v5/3.1.2.11.6-connect-request-response-information-twice,
      v5/3.1.2.11.7-connect-request-problem-information-twice, v5/3.1.3.2.2-will-will-delay-interval-twice,
      v5/3.1.3.2.3-will-payload-format-indicator-twice, v5/3.1.3.2.4-will-message-expiry-interval-twice,
      v5/3.1.3.2.5-will-content-type-twice, v5/3.1.3.2.6-will-response-topic-twice,
      v5/3.1.3.2.7-will-correlation-data-twice, v5/3.3.2.3.2-publish-payload-format-indicator-twice,
      v5/3.3.2.3.3-publish-message-expiry-interval-twice, v5/3.3.2.3.4-publish-topic-alias-twice,
      v5/3.3.2.3.5-publish-response-topic-twice, v5/3.3.2.3.6-publish-correlation-data-twice,
      v5/3.3.2.3.9-publish-content-type-twice, v5/3.4.2.2.2-puback-reason-string-twice,
      v5/3.5.2.2.2-pubrec-reason-string-twice, v5/3.6.2.2.2-pubrel-reason-string-twice,
      v5/3.7.2.2.2-pubcomp-reason-string-twice, v5/3.8.2.1.2-subscribe-subscription-identifier-twice,
      v5/3.14.2.2.2-disconnect-session-expiry-interval-twice, v5/3.14.2.2.3-disconnect-reason-string-twice]
    text: |
      The last value is kept, and only that is checked. How deeply a server of MQTT 5.0 checks what it
      receives is left to it (4.13.1).

  - title: Receive Maximum 0 is accepted
    warn: [v5/3.1.2.11.3-receive-maximum-zero]

  - title: Maximum Packet Size 0 is accepted
    warn: [v5/3.1.2.11.4-maximum-packet-size-zero]

  - title: The value 2 is accepted for a property that is 0 or 1
    warn: [v5/3.1.2.11.6-request-response-information-value,
      v5/3.1.2.11.7-request-problem-information-value, v5/3.1.3.2.3-will-payload-format-value,
      v5/3.3.2.3.2-payload-format-value]

  - title: Authentication Data without a method is accepted
    warn: [v5/3.1.2.11.10-data-without-method]

  - title: A clean start that takes a connection over loses its delayed will; only a non-normative comment says that it should be published
    warn: [v5/3.1.3.2.2-will-on-takeover-clean-start]

  - title: A will with an empty payload is called a Protocol Error
    warn: [v5/3.1.3.4-will-payload-binary]
    text: |
      A CONNECT with a will whose payload has no bytes gets 0x82, with the Reason String "will
      flag no payload". The payload of a will is binary data of zero or more bytes, and an empty
      one is how a retained message is deleted. A server may refuse it as a restriction of its
      own (3.1.4), so MQTT-3.1.4-5 is satisfied, and in MQTT 3.1.1 only the code is wrong
      (v311/MQTT-3.2.2-6). But 0x82 says that the packet violates the protocol, which it does not.
      The refusal is permitted and its code does not fit: the verdict is a warning.

  - title: An empty password is called a Protocol Error
    warn: [v5/3.1.3.6-password-binary]
    text: |
      CONNECT with the Password Flag and a password of length 0 gets 0x82 ("password flag set
      but no value"). A password is binary data, of 0 to 65535 bytes. The field is there, with
      its length; the password need not be correct, but the packet is well-formed. In MQTT 3.1.1, whose codes do not distinguish this from other refusals, the
      check of v311/3.1.3.5-password-binary ends as unsupported.

  - title: A Topic Alias is accepted although CONNACK announces none
    warn: [v5/MQTT-3.2.2-18]

  - title: A Response Topic with a wildcard is forwarded unchanged
    warn: [v5/MQTT-3.3.2-14]

  - title: Acknowledgements with undefined codes are accepted
    warn: [v5/3.4-ack-undefined-code]

  - title: Subscription Identifier 0 is accepted
    warn: [v5/3.8.2.1.2-subscription-id-zero]

  - title: No Local on a shared subscription is refused, and the connection stays open
    warn: [v5/MQTT-3.8.3-4]

  - title: Retain Handling 3 is accepted
    warn: [v5/3.8.3.1-retain-handling-3]

  - title: A PINGREQ with a body is answered
    warn: [v311/3.12-pingreq-length, v5/3.12.1-pingreq-with-body]

  - title: A DISCONNECT with an undefined code is accepted
    warn: [v5/MQTT-3.14.2-1]

  - title: A DISCONNECT with a code that only servers send is accepted
    warn: [v5/3.14.2.1-server-codes-from-client]

  - title: PUBACK completes a delivery at QoS 2, PUBCOMP one at QoS 1; the reaction is implied only
    warn: [v5/4.3-wrong-ack-type]

  - title: Retransmissions arrive in any order, as in v311/MQTT-4.6.0-1; 4.6 names the client
    warn: [v5/4.6-server-resend-order]

  - title: Some errors end the connection without DISCONNECT
    warn: [v5/4.13.1-disconnect-with-code]
    text: |
      On a PUBLISH at QoS 3, a PUBREL with wrong flag bits, a Topic Name that is ill-formed and a
      property that is not defined the connection is closed, and no DISCONNECT arrives. The close is
      what the server has to do; DISCONNECT before it is a SHOULD.

  - title: An empty Response Topic is forwarded
    warn: [v5/MQTT-4.7.3-1]

  - title: "$share// is granted"
    warn: [v5/MQTT-4.8.2-1]

  - title: "$share/g/ is granted"
    warn: [v5/MQTT-4.8.2-2]

  - title: A message that was in flight when the Session of its member ended is not redelivered; it is a SHOULD
    warn: [v5/4.8.2-qos1-redelivery-after-session-end]

  - title: AUTH on a connection without a method is ignored
    warn: [v5/MQTT-4.12.0-7]

  - title: CONNACK for level 127 has the code 0x82, not 0x84; the connection is closed, as it has to be
    warn: [v5/MQTT-3.1.2-2]

  - title: UNSUBACK says 0x00 of a filter that only others, or other groups, hold
    warn: [v5/3.11.3-unsuback-code-11]

  - title: Reason Codes deny or claim a Packet Identifier, against the history
    warn: [v5/3.6.2.1-pubrel-pubcomp-code-92, v5/3.9.3-suback-code-91, v5/3.11.3-unsuback-code-91]
    occurs: scenario
    text: |
      A QoS 2 message that has waited for send quota is delivered, and the client's PUBREC gets
      PUBREL 0x92. A SUBSCRIBE or UNSUBSCRIBE with the identifier of a delivery in flight gets 0x91,
      although each side has its own identifiers (2.2.1). No statement forbids the choice of a code: hence
      a warning.

notes:
  - title: An acknowledged message is lost when its receiver reconnects at that moment (v5/MQTT-4.5.0-1, v5/MQTT-4.4.0-1)
    text: |
      No verdict: the checks wait for the broker to settle before they resume a Session.

      A client with a stored Session is offline, a message at QoS 1 for it is published, and as soon
      as PUBACK arrives the client reconnects: of 3000 such messages 14 did not arrive. With a
      PINGREQ of the publisher between PUBACK and CONNECT none was lost.
      `processPublish` sends PUBACK before it looks up the subscribers, and while a connection
      takes the Session over (`inheritClientSession`) the message may be put into the list of the
      old one, which has been copied already and is then emptied. At another moment it is sent to
      the new connection, and once more with DUP 1 by `ResendInflightMessages`. With a stream of
      1000 messages, all acknowledged, during which the receiver reconnects 20 times, some were
      lost in five of ten tries, and some were sent twice on one connection in each.

  - title: Expired messages are sent for up to two seconds longer (v5/3.3.1.3-retained-message-expiry)
    text: |
      No verdict: the checks wait three seconds for an interval of one second to be over.

      A message is retained with a Message Expiry Interval of one second. Two seconds later a new
      subscriber may still get it, with an interval of 1: expired messages are removed once a
      second, by a clock of whole seconds, and expiry is not checked when a message is sent.

  - title: A Session is found just after its connection was closed (v5/MQTT-3.2.2-3)
    text: |
      No verdict: the checks wait for some round trips before the client reconnects.

      A client whose Session ends with its connection sends DISCONNECT, sees the close, and
      reconnects at once with the same Client Identifier: sometimes CONNACK has Session
      Present 1. The broker closes a connection before it deletes the Session.

  - title: UNSUBSCRIBE fails for an identifier of the other direction (v5/2.2.1-identifier-directions-independent)
    text: |
      Found by `mqttcheck fuzz`, oracle model, key undue-delivery.

      A client with in-flight deliveries, of which one has the identifier 4, sends UNSUBSCRIBE with
      identifier 4. UNSUBACK says 0x91, "packet identifier in use", and the subscription stays.
      The identifiers of client and server are independent of each other (2.2.1); in MQTT
      3.1.1, whose UNSUBACK has no code, the client cannot see it.

  - title: PINGRESP stays in the broker after a message that is too large (v5/MQTT-3.12.4-1)
    text: |
      Found by `mqttcheck fuzz`, oracle hang, key connection.

      A client with Maximum Packet Size 32 subscribes to a topic, four messages of 38 bytes are
      published there, and a PINGREQ follows at once:

      ```
      A open 5
      A > 10 12 00 04 "MQTT" 05 02 02 58 05 27 00 00 00 20 00 00
      A fence
      A > 82 07 00 01 00 00 01 "x" 00
      A fence
      A > 30 24 00 01 "x" 00 61*32 30 24 00 01 "x" 00 61*32 30 24 00 01 "x" 00 61*32 30 24 00 01 "x" 00 61*32 c0 00
      A fence
      ```

      The messages are correctly discarded (MQTT-3.1.2-25). PINGRESP does not arrive either, not
      within two seconds, while the connection stays open. It is a race, which four of five
      replays show. While deliveries are queued, `WritePacket` puts an answer into
      the client's buffer and leaves it to the next delivery to send both. A delivery that is
      too large returns before it does. The answer then waits until something else is sent to
      the client, and a client that receives nothing considers the connection dead. A server has
      to answer PINGREQ (3.12.4).
