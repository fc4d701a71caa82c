name: mosquitto
brokers:
  - {target: mosquitto, from: Debian}
  - {target: mosquitto-conda, from: conda-forge}
about: |
  Debian's build runs with listeners for TCP, TLS and WebSocket, and in each variant that it can be
  configured to. That of conda-forge has one anonymous TCP listener, so a fault that it does not show
  may need another set-up.

arguments:
  - title: Wrong flag bits do not close the connection
    fail: [v311/MQTT-2.2.2-2]
    text: |
      A client sends `C1 00`, a PINGREQ with the flag bits 0001, and gets `D0 00`
      back; it sends `4F 02 ...`, a PUBACK with the flag bits 1111, and stays
      connected, as it does after such a PUBREC or PUBCOMP. Section 2.2.2 fixes the bits
      of these packets at 0000 and the statement itself applies to the receiver: it has to
      close the connection. CONNECT, SUBSCRIBE, UNSUBSCRIBE and PUBREL with wrong bits are
      refused, so the rule is known to the broker and these four packets are exceptions.

      The statement has no condition that would exempt the broker: the basis is
      *explicit*.

  - title: A second CONNECT loses the will
    fail: [v311/3.1.2.5-will-on-protocol-error, v5/3.1.2.5-will-on-server-close]
    text: |
      A client connects with a will and then sends a second CONNECT on the same
      connection, without a will. The broker closes the connection, as it has to
      (MQTT-3.1.0-2), and the will is never published. Section 3.1.2.5 names the close
      of the server for a protocol error among the cases in which it is, and nothing
      but a DISCONNECT of the client lets the server discard it (v311/MQTT-3.1.2-8,
      v5/MQTT-3.1.2-8). Other errors, a PUBLISH at QoS 3 or a SUBSCRIBE with wrong flag
      bits, do cause the will to be published.

  - title: Overlapping subscriptions deliver at QoS 0
    fail: [v311/MQTT-3.3.5-1]
    text: |
      A client subscribes to `t/b` at QoS 0, to `t/#` at QoS 2 and to `t/+` at QoS 1;
      all three are granted as asked. A message published to `t/b` at QoS 2 arrives
      once, at QoS 0. The statement demands the highest QoS of the matching
      subscriptions, here 2. Further copies, one for each subscription, would be
      permitted; that one copy at least arrives at QoS 2 is not optional. The order in
      which the filters are subscribed decides which QoS is used, so the check sends
      that of QoS 0 first. To a client that was offline the message is delivered once, at QoS 1.

      By default (`allow_duplicate_messages false`) the broker delivers a message to a
      client by the first subscription that matches and skips the others, regardless of
      their QoS.

  - title: The third PUBLISH with an in-flight identifier closes the connection
    fail: [v311/MQTT-4.3.3-2]
    text: |
      A client publishes at QoS 2 with identifier 9 and, in the same write, sends the
      PUBLISH twice more with DUP 1: it has read no PUBREC and need not send PUBREL yet. The
      first retransmission gets PUBREC, as it should; at the second the broker closes the
      connection. MQTT 3.1.1 does not forbid a client to retransmit on a live connection
      (section 4.4 only says when it has to), and a receiver has to answer every PUBLISH
      with an identifier that awaits PUBREL with PUBREC. MQTT 5.0 forbids the retransmission
      to the client (MQTT-4.4.0-1), so it is not checked there. The fault is mild: a client that retransmits more than
      once without a reconnection is rare.

  - title: WebSocket text frames are read like binary ones
    fail: [v311/MQTT-6.0.0-1, v5/MQTT-6.0.0-1]
    text: |
      With a listener of `protocol websockets` a client sends CONNECT, whose bytes are
      all ASCII, in one text frame (opcode 1) and gets CONNACK with code 0. A client
      that was accepted by a binary frame sends `30 ...`, a PUBLISH at QoS 0, in a
      text frame: the message is delivered, and the connection stays open. Section 6
      of both versions demands of the recipient of any other data frame than a binary
      one that it closes the Network Connection; the basis is *explicit*. What the
      broker sends itself arrives in binary frames, and frames and packets may have
      different boundaries.

      mosquitto accepts what libwebsockets passes to it without checking whether the frame is
      binary.

  - title: An in-flight QoS 2 delivery ends when its message expires
    fail: [v5/MQTT-4.3.3-7]
    text: |
      A client with a stored Session gets a QoS 2 PUBLISH with Message Expiry Interval
      1, does not answer it, and loses its connection. When it resumes the Session three
      seconds later (Session Present 1), the PUBLISH is not retransmitted. The same
      happens after PUBREC: the in-flight PUBREL is not retransmitted either. A control client
      whose interval is 60 gets both, in the same run. Section 4.3.3 forbids the
      sender to apply expiry once a PUBLISH packet has been sent.

      The broker drops expired messages of a client's in-flight list when it
      reconnects, regardless of their state.

  - title: The expired QoS 2 delivery is not retransmitted
    fail: [v5/MQTT-4.4.0-1]
    occurs: scenario
    text: |
      Expiry does not apply to a QoS 2 message that was sent (MQTT-4.3.3-7). It is therefore still
      unacknowledged when the Session is resumed, and section 4.4 requires its retransmission.

  - title: Messages queued after an expired message are overtaken
    fail: [v5/MQTT-4.6.0-5]
    text: |
      A client with Receive Maximum 1 leaves a message unacknowledged; `short` (Message
      Expiry Interval 1), `long` (60) and, three seconds later, `next` are published at
      QoS 1 and queued. Then the client sends PUBACK: `short` has expired and is
      discarded, as it should, but neither of the others is sent, although the window is
      free. When the same publisher then publishes `later` on the same topic, `later` is
      delivered first, and the others after its PUBACK. Section 4.6 requires messages of
      one publisher, topic and QoS to be delivered in the order in which the server
      received them. The same happens when a Session is resumed whose in-flight message has
      expired: the next one waits until a third is published.

  - title: Messages queued after an expired message are stuck
    fail: [v5/MQTT-4.5.0-1]
    text: |
      In the same exchange, if nothing further is published, `long` never arrives, although the client
      is connected and has no message in flight. The broker has acknowledged the message, so it owes it
      to each matching subscription (MQTT-4.5.0-1). A message is lost in the same way after one that is
      too large, and for a subscription whose No Local was cleared.

  - title: Messages for a Shared Subscription are stuck too
    fail: [v5/4.8.2-one-member-gets-it]
    occurs: scenario
    text: |
      The only member of a group has Receive Maximum 1, and a message that waits for it expires. The
      next message reaches no member, although section 4.8.2 gives each message to one.

  - title: No will when a Session is taken over
    fail: [v311/3.1.2.5-will-on-takeover]
    text: |
      A client with a stored Session and a will is connected; a second connection with its
      Client Identifier resumes the Session (Session Present 1). The first connection is
      closed, and its will is never published. MQTT 3.1.1 requires the will to be
      published when the connection is closed unless there was a DISCONNECT
      (MQTT-3.1.2-8), and none was sent; it defines no delay and no reconnection that
      cancels a will. With a clean start the will is published.

      The broker clears the will when a Session is carried over to a new connection.
      In MQTT 5.0 the same is a warning
      (v5/3.1.4-takeover-will).

  - title: A will with a delay is not published when its Session ends
    fail: [v5/3.1.3.2.2-will-at-session-end]
    text: |
      A client without a Session Expiry Interval has a will with a Will Delay Interval of
      two hours, and drops the connection. The Session ends with it, and the will has to
      be published when its delay is over or the Session ends, whichever happens first
      (3.1.3.2.2, MQTT-3.1.2-8). It is not published then: the broker waits for the whole
      delay, as one of four seconds shows. Where the Session lasts longer than the
      connection by a second, the will is published at its end.

      That the will is prompt is a SHOULD (3.1.2.5), but which of the two moments counts
      is stated without one. A clean start that takes over a
      connection with a delayed will publishes no will at all: that rests on a
      non-normative comment in the specification, and is a warning
      (v5/3.1.3.2.2-will-on-takeover-clean-start).

  - title: DISCONNECT with an error code suppresses the will
    fail: [v5/3.14-will-unless-normal]
    text: |
      A client with a will sends DISCONNECT 0x80 (or 0x81, 0x82 ...) and closes. The will
      is not published. Section 3.14 and MQTT-3.1.2-8 except only DISCONNECT 0x00. After
      0x04 the will is published: the broker recognises that one code and treats every
      other as 0x00.

  - title: DISCONNECT with an undefined code suppresses the will
    fail: [v5/MQTT-3.1.2-8]
    text: |
      A client with a will sends `E0 01 01`, or `E0 02 FF 00`, and closes: DISCONNECT
      with a code that section 3.14.2.1 does not have. No will is published, in eight seconds.
      After DISCONNECT 0x04, and after a dropped connection, it is published.

      The statement requires the will to be published when the connection closes, and excepts one
      case: a DISCONNECT with the code 0x00 (MQTT-3.1.2-10, MQTT-3.14.4-3). Whether the
      broker treats the packet as malformed or as a DISCONNECT is up to the broker; by
      either reading the code is not 0x00. That the packet is
      accepted at all is the warning of v5/MQTT-3.14.2-1.

  - title: Packets arrive that are a byte larger than the client accepts
    fail: [v5/MQTT-3.1.2-24]
    text: |
      A client connects with Maximum Packet Size 120 and subscribes. A message whose
      PUBLISH has 121 bytes in all is delivered to it, at every QoS, and so are a
      SUBACK and an UNSUBACK a byte above the limit; a PUBLISH of 122 bytes is not.
      Section 2.1.4 counts the whole packet, the fixed header included. That fits a
      count of the Remaining Length and the bytes that encode it, without the first
      byte of the packet. A client that enforces its limit ends the connection with
      DISCONNECT 0x95 over such a packet. It is the same for a message that was retained
      or queued or is retransmitted, for a will and in a shared subscription, from a publisher of
      either version.

      The statement applies to the sender unconditionally.

  - title: A message that is too large uses up the Receive Maximum
    fail: [v5/MQTT-3.1.2-25]
    text: |
      A client connects with Maximum Packet Size 120 and Receive Maximum 1 and
      subscribes at QoS 1, or 2. Two messages of about 150 bytes and a small one are
      published. None of the three arrives, although the client is connected and has
      nothing in flight: a message that was never sent, and so is never acknowledged,
      holds the only slot, and no acknowledgement can ever free it.
      With a larger Receive Maximum as many messages get lost in that way before the
      client gets nothing any more. The statement demands that a discarded message
      counts as sent in full, so that the next takes its place.

  - title: A SUBSCRIBE that ends with an empty Topic Filter without options is accepted
    fail: [v311/2.2.3-short-packet]
    warn: [v5/2.1.4-packet-shorter-than-fields]
    text: |
      A SUBSCRIBE has one valid filter with its options, and then the bytes `00 00`. The broker
      grants the first filter and keeps the connection. Section 3.8.3 makes the payload a list
      of pairs, so the packet ends before its last field, and its last filter is empty as well
      (MQTT-4.7.3-1). In MQTT 3.1.1 a protocol violation has to close the connection
      (MQTT-4.8.0-1). MQTT 5.0 leaves the depth of validation to the server: hence a warning.

  - title: One PUBACK releases two deliveries
    fail: [v5/MQTT-3.3.4-9]
    text: |
      A client with Receive Maximum 2 has two deliveries in flight, with the identifiers 1
      and 2, while more messages are queued for it. It sends PUBACK for the first and
      PINGREQ; before PINGRESP the broker sends the deliveries 3 and 4, so that three are
      in flight. The more messages are queued, the more are in flight: with Receive
      Maximum 10 the number reaches 19. With Receive Maximum 1 no more than one is in
      flight. On a connection that resumes the Session with Receive Maximum 2 the two
      in-flight deliveries are retransmitted, and PUBACK for both releases the deliveries
      3, 4 and 5.

      The statement counts the PUBLISH packets at QoS 1 and 2 for which the server has
      got no PUBACK, PUBCOMP or failing PUBREC, and allows no exception. The client
      acknowledges none of the new ones before the last has arrived, so that it does not
      depend on packets that cross in transit.

      Retained messages are no exception: twelve of them at QoS 1, found by one
      SUBSCRIBE of a client with Receive Maximum 3, arrive three at first; the first
      PUBACK releases several.

  - title: In-flight messages are retransmitted whatever the Receive Maximum is
    fail: [v5/MQTT-3.3.4-9]
    text: |
      A client with Receive Maximum 10 leaves six deliveries at QoS 1 and 2 unacknowledged,
      drops the connection and resumes its Session with Receive Maximum 1. All six
      PUBLISH packets are retransmitted at once, before any acknowledgement.

      Section 4.4 requires in-flight messages to be retransmitted with the old identifiers, and sets
      no time; sections 3.3.4 and 4.9 say that the Receive Maximum is that of the
      current network connection. Both are satisfied by retransmitting as far as the window
      allows; section 4.9 says that each PUBLISH at QoS 1 and 2 uses quota and excepts none
      that is retransmitted. The packet validation of MQTT-3.3.4-9 sees the same packets. It is the
      same for two messages at QoS 1 from a publisher of MQTT 3.1.1.

  - title: No Local of the first SUBSCRIBE stays
    fail: [v5/MQTT-3.8.4-3, v5/MQTT-3.8.3-3]
    text: |
      A client subscribes to `t` at QoS 1, gets SUBACK, and subscribes to `t` again
      with No Local (options byte 05); SUBACK grants it. What it then publishes to `t`
      itself is delivered to it. The other way round, with No Local first and without
      it afterwards, its own message is acknowledged and does not arrive. A changed QoS
      or Subscription Identifier is applied.

      The statement requires the subscription to be replaced by the new one, and section 3.8.4
      adds that the options may be different; No Local is one of them, and forbids
      the delivery unconditionally (MQTT-3.8.3-3). Nothing was queued from before
      the change.

      After a SUBSCRIBE that sets No Local, the client still gets its own messages, which MQTT-3.8.3-3
      forbids.

  - title: A shared subscription delivers retained messages
    fail: [v5/3.8.4-no-retained-for-shared-new, v5/3.8.4-no-retained-for-shared-existing, v5/4.8.2-no-retained]
    text: |
      A message is retained on `t`. A client without any other subscription subscribes to
      `$share/g/t`, of which there is no member, with Retain Handling 0 or 1. After SUBACK
      it gets the message with RETAIN 1. Section 3.8.4 says of a shared subscription, a
      new one as well as one that exists, that no retained messages are sent, so Retain
      Handling applies only to the others. The sentence has no number, and is not a
      comment: it says what the server does, unconditionally.

      It is the same for a client that joins a group, of which section 4.8.2 says it once more.

  - title: A message in the last second of its lifetime loses its Message Expiry Interval
    fail: [v5/MQTT-3.3.2-6]
    occurs: scenario
    text: |
      A message with the interval 1 is delivered within the same second, without the property, so that it
      would never expire at its next receiver. The statement requires the received value less the waiting
      time, which is 0 or 1 here. Most such messages keep the property, which fits a clock of whole
      seconds that advances in between.

  - title: Shared Subscriptions are lost in a restart
    fail: [v5/MQTT-3.1.2-23]
    occurs: scenario
    text: |
      With `persistence true` a client with a Shared Subscription resumes its Session after an orderly
      restart. CONNACK has Session Present 1, but the subscription delivers nothing. A server may lose a
      Session, but one that it reports as present includes its subscriptions (4.1).

  - title: A restored Session never expires
    fail: [v5/MQTT-4.1.0-2]
    only: mosquitto
    occurs: scenario
    text: |
      With `persistence true` a client with a Session Expiry Interval of 2 s disconnects, and the broker is
      restarted in an orderly way. More than 20 s after the restart, CONNACK still has Session Present 1.
      Without the restart the Session ends in time. A server has to discard a Session when its interval has
      passed. Its clock may stand still while it is down, but it has been running for ten times the interval.

  - title: A PUBACK for an unknown identifier raises the send quota
    fail: [v5/4.9-quota-not-above-initial]
    only: mosquitto-conda
    text: |
      A client with Receive Maximum 1 has one delivery in flight, and sends PUBACK with an identifier that
      is not in use. The broker sends the next message, so that two are unacknowledged. It may close the
      connection over that PUBACK, but must not exceed the Receive Maximum (4.9).

  - title: Refused QoS 2 messages use up the send quota
    fail: [v5/4.9-quota-pubrec-error]
    occurs: race
    text: |
      In 2.0.20, with Receive Maximum 1, the first such refusal stops the deliveries. In 2.0.11:
      a connected subscriber answers each QoS 2 message with PUBREC 0x80, which ends the exchange
      (section 4.3.3) and returns its send quota (section 4.9). The broker acknowledges the 21st message
      to its publisher and never sends it.

  - title: A new message overtakes a backlog of mixed QoS
    fail: [v311/MQTT-4.6.0-6]
    occurs: scenario
    text: |
      A client subscribes at QoS 2 and holds back its acknowledgements. Another client
      publishes one message at QoS 1, 20 at QoS 2 and 22 at QoS 1, all on one topic. The
      subscriber sends a few PUBACK packets. A message that is now published at QoS 1 arrives
      before older ones at QoS 1 that are still queued. Messages of one publisher with the
      same topic and QoS have to be forwarded in the order of their arrival.

  - title: Over WebSocket, packets after a refused CONNECT are answered with DISCONNECT
    fail: [v5/MQTT-3.14.0-1, v5/MQTT-3.14.4-1]
    only: mosquitto
    occurs: scenario
    text: |
      A client sends a CONNECT with an unknown Authentication Method, a PUBLISH and a
      SUBSCRIBE in one WebSocket message. The broker refuses it with CONNACK 0x8C, and then
      sends DISCONNECT 0x82 twice. A server may send DISCONNECT only after a successful
      CONNACK, and no packet after its DISCONNECT. Over TCP the broker sends neither.

  - title: An acknowledgement with a third byte is accepted
    warn: [v311/3.4-fixed-lengths]
    occurs: scenario
    text: |
      A client acknowledges a delivery with a PUBACK whose Remaining Length is 3, and stays connected.
      MQTT 3.1.1 gives the length as 2 but does not say what a receiver does about another, so the
      basis is *derived*.

  - title: A connection that is taken over gets no DISCONNECT
    warn: [v5/MQTT-3.1.4-3]
    text: |
      A second client connects with the same Client Identifier, and the first connection
      is closed without a packet. The statement says that the server sends DISCONNECT 0x8E
      first. Only the close is a MUST, so this is a warning.

  - title: An in-flight message of a group is lost with its member
    warn: [v5/4.8.2-qos1-redelivery-after-session-end]
    text: |
      One of two members of a group gets a message at QoS 1, does not acknowledge it,
      and its Session ends: with the connection, by DISCONNECT, by Clean Start or when
      it expires. The other member, connected all the time, never gets the message.
      Section 4.8.2 says to send it to another member, as a SHOULD: a warning.

  - title: With max_packet_size a packet of one byte more is accepted
    warn: [v5/MQTT-3.2.2-15, v5/3.2.2.3.6-packet-too-large]
    text: |
      With `max_packet_size 512` CONNACK says Maximum Packet Size 512, and a PUBLISH of 513 bytes is accepted and
      forwarded; larger ones end the connection. It is the count of v5/MQTT-3.1.2-24
      again. Section 3.2.2.3.6 calls the packet a Protocol Error, but how closely a
      server checks what it receives is left to it (section 4.13.1): hence a warning.

  - title: Topic Alias 0 gets DISCONNECT 0x81
    warn: [v5/3.3.2.3.4-alias-zero, v5/4.13.1-code-choice]
    text: |
      Section 3.3.4 names 0x94 for a Topic Alias of 0. The broker ends the connection
      as it should, with the code for a malformed packet.

      Section 4.13.1 prefers the more specific code.

  - title: A PUBLISH beyond the Receive Maximum does not end the connection
    warn: [v5/MQTT-3.3.4-7, v5/3.3.4-receive-maximum-exceeded]
    text: |
      CONNACK announces Receive Maximum 20. A client publishes 20 messages at QoS 2,
      gets 20 times PUBREC, sends no PUBREL, and publishes a 21st at QoS 1 or 2: that is
      refused with PUBACK or PUBREC 0x97, and the connection stays open. The statement
      applies to the client; section 3.3.4 says that the server uses DISCONNECT 0x93, and section
      4.13.1 leaves the depth of validation to the implementation.

  - title: An interval of 0 is treated as no interval
    warn: [v5/3.3.2.3.3-expiry-zero]
    text: |
      A message with Message Expiry Interval 0 is queued for an offline client, and is
      delivered three seconds later without the property. That 0 leaves a message no
      time in the server is not stated explicitly, so it is a warning.

  - title: A Response Topic with a wildcard is forwarded
    warn: [v5/MQTT-3.3.2-14]
    text: |
      A PUBLISH whose Response Topic has a wildcard is accepted. The specification applies to the sender
      and names no reaction; how deeply a receiver checks is implementation-defined (4.13.1).

  - title: Payload Format Indicator 2 is accepted, also in a will
    warn: [v5/3.3.2.3.2-payload-format-value, v5/3.1.3.2.3-will-payload-format-value]
    text: |
      A PUBLISH with that value is forwarded. The specification defines 0 and 1, and does not say
      what a server does about others.

  - title: No will when a Session is taken over
    warn: [v5/3.1.4-takeover-will]
    text: |
      What is sent is that of v311/3.1.2.5-will-on-takeover, with no Will Delay Interval.
      Section 3.1.4 requires the will to be published as section 3.1.2.5 says, and that
      section lets a new connection that is opened before the delay is over cancel the
      will: on a take-over it is opened before the old one is even closed. That a delay of
      0 is no such case is said in comments only (3.1.3.2.2, 3.1.4). As they are
      unambiguous, the verdict is a warning.

  - title: No will with a delay when a clean start takes over
    warn: [v5/3.1.3.2.2-will-on-takeover-clean-start]
    text: |
      The delayed will is lost with its Session, and is not published when its delay is over
      either. That the will is sent on a take-over rests on non-normative comments.

  - title: SUBACK, UNSUBACK and PINGRESP from a client are ignored
    warn: [v311/2.2.1-server-only-types, v5/2.1.2-pingresp-from-client, v5/2.1.2-suback-from-client,
      v5/2.1.2-unsuback-from-client]
    text: |
      A client sends `90 03 00 01 00`, `B0 02 00 01` and `D0 00` and stays connected. The table of
      section 2.2.1 lets these packets flow from the server to the client only; that the reverse is
      a protocol violation, which would have to close the connection (MQTT-4.8.0-1), is implied.
      CONNACK from a client does close it. The broker has the handlers because it can be a client
      itself, as a bridge.

  - title: DUP at QoS 0 is accepted
    warn: [v311/MQTT-3.3.1-2, v5/MQTT-3.3.1-2]
    text: |
      A PUBLISH with the first byte 38, DUP 1 at QoS 0, leaves the connection open in
      both versions. The statement applies to the client, and says nothing of what the
      server does.

  - title: An empty Response Topic is accepted
    warn: [v5/MQTT-4.7.3-1]
    text: |
      A PUBLISH with the Response Topic `08 00 00` is acknowledged. Section 3.3.2.3.5
      makes the Response Topic a Topic Name, and those have at least one character; no
      reaction is named.

  - title: A padded Remaining Length is accepted
    warn: [v5/1.5.5-vbi-not-minimal]
    text: |
      `C0 80 00` is answered with PINGRESP, and so is a PUBLISH whose Remaining Length has
      a byte more than it needs; a padded Property Length or Subscription Identifier
      closes the connection. MQTT-1.5.5-1 requires the sender to use as few bytes as
      possible; that the receiver has to check is implied at best.

  - title: A byte after the last field of an acknowledgement is accepted
    warn: [v5/2.1.4-surplus-bytes]
    text: |
      PUBACK, PUBREC, PUBREL and PUBCOMP with properties and one byte after them leave the
      connection open; SUBSCRIBE and UNSUBSCRIBE close it. No field of the packet has the
      byte, so that the length contradicts the contents. The specification does not state
      this explicitly.

  - title: Wrong flag bits of PINGREQ, PUBACK, PUBREC and PUBCOMP go unnoticed
    warn: [v5/MQTT-2.1.3-1, v5/2.1.3-invalid-flags]
    text: |
      `C1 00` is answered with `D0 00`, and a PUBACK with the flags 1111 is accepted: see
      v311/MQTT-2.2.2-2. MQTT 5.0 calls the packet malformed, and requires the server to
      close only where it detects that (MQTT-4.13.1-1).

  - title: Authentication Data alone is accepted
    warn: [v5/3.1.2.11.10-data-without-method]
    text: |
      A CONNECT with Authentication Data and no Authentication Method gets CONNACK 0x00.
      Section 3.1.2.11.10 calls it a Protocol Error; no reaction is named for it.

  - title: A Subscription Identifier from a client is accepted
    warn: [v5/MQTT-3.3.4-6]
    text: |
      A PUBLISH with the property 0x0B gets PUBACK, and the connection stays open. The
      statement applies to the client. The identifier is not forwarded to subscribers.

  - title: Acknowledgements with undefined codes are accepted
    warn: [v5/3.4-ack-undefined-code]
    text: |
      PUBACK, PUBREC, PUBREL and PUBCOMP with codes such as 0x01, 0x91 or 0xFF are accepted
      like any other. The sender has to use the codes of the tables; what the receiver
      does is not said.

  - title: No Local on a shared subscription is granted
    warn: [v5/MQTT-3.8.3-4, v5/3.8.3.1-no-local-shared]
    text: |
      A SUBSCRIBE to `$share/g/t` with the options byte 05 gets SUBACK 0x01. It is a
      Protocol Error by the statement, and how deeply a server checks is implementation-defined (4.13.1).

  - title: A PINGREQ with a body is answered
    warn: [v311/3.12-pingreq-length, v5/3.12.1-pingreq-with-body]
    text: |
      A client sends `C0 01 00` and gets `D0 00`. Section 3.12.1 gives PINGREQ the
      Remaining Length 0, and has no variable header and no payload that the byte could
      belong to: that the packet is malformed is implied, and said nowhere. A DISCONNECT with
      a body does close the connection.

  - title: DISCONNECT with an undefined code is accepted
    warn: [v5/MQTT-3.14.2-1]
    text: |
      After DISCONNECT with 0x01, 0x7F or 0xFF and others the connection ends without a
      DISCONNECT 0x81 or 0x82, and the client's will is not published: the packet was
      treated as a normal one. The statement applies to the sender.

  - title: DISCONNECT with a server-only code is accepted
    warn: [v5/3.14.2.1-server-codes-from-client]
    text: |
      DISCONNECT with 0x8E, for one, is treated as a normal one. That a client must not send it
      is implied by the table of section 3.14.2.1.

  - title: "0x81 is sent where 0x82 would fit"
    warn: [v5/3.14.2.1-disconnect-code-82]
    text: |
      On a SUBSCRIBE or UNSUBSCRIBE without a Topic Filter, and on Retain Handling 3, the
      broker sends DISCONNECT 0x81 and closes. The specification calls these Protocol Errors,
      whose code is 0x82; another code than the one that fits is a warning at most.

  - title: Some errors end the connection without DISCONNECT
    warn: [v5/4.13.1-disconnect-with-code]
    text: |
      On a second CONNECT, on AUTH where CONNECT named no method, and on a PUBREL with
      wrong flag bits the connection is closed and no DISCONNECT arrives. The close is
      what the server has to do; DISCONNECT before it is a SHOULD.

  - title: An empty ShareName is granted
    warn: [v5/MQTT-4.8.2-1]
    text: |
      `$share//t` gets SUBACK 0x01. The statements apply to the filter, and no reaction is
      named; a code of 0x8F would refuse it (section 3.9.3).

  - title: A wildcard in the ShareName, or no filter after it, is granted
    warn: [v5/MQTT-4.8.2-2, v5/4.8.2-bad-share-filter]
    text: |
      `$share/+/t`, `$share/g` and `$share/g/` get SUBACK 0x01, too.

notes:
  - title: With 20 QoS 2 messages in flight a QoS 1 message is acknowledged and lost (v311/MQTT-4.5.0-1)
    text: |
      Found by `mqttcheck fuzz`, oracle model, key lost-message.

      A client of MQTT 3.1.1 sends 20 PUBLISH packets at QoS 2 and leaves them in flight:
      each has its PUBREC, none has a PUBREL. Then it publishes a message at QoS 1 on
      another topic, gets PUBACK, and the message reaches nobody, also not after the 20
      were released and delivered; with 19 in flight it is delivered. A client that is
      connected throughout subscribes to both topics at QoS 1. With PUBACK the server
      has accepted ownership of the message (4.3.2), and it adds such a message to each
      Session with a matching subscription. MQTT 3.1.1 has no Receive Maximum that the
      client could have exceeded, and the option `max_inflight_messages`, which is 20 by
      default, is not announced to it.

  - title: Silent clients are disconnected late (v311/MQTT-3.1.2-24)
    text: |
      A client with a Keep Alive of one second is disconnected up to five seconds
      after the 1.5 seconds are over: the broker checks its clients every five
      seconds. The statement says that the server has to disconnect a client that was
      silent for one and a half times the Keep Alive, not how soon after that. The
      checks grant a margin and pass, and the delay is an observation.
