<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="17" failures="4" errors="1" skipped="6" time="41.700">
  <testsuite name="mqttcheck" package="mqttcheck.run" tests="2" failures="1" errors="0" skipped="0" time="0.000" timestamp="2026-11-30T02:40:00">
    <properties>
      <property name="mqttcheck.version" value="0.1.0"></property>
      <property name="broker" value="acme 2.4.1 \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;aler …"></property>
      <property name="seed" value="1790000000"></property>
    </properties>
    <testcase name="stalled v5/3.3/is-lost" classname="mqttcheck.run" time="0.000">
      <failure message="The broker stopped answering its clients after the check v5/3.3/is-lost, and was restarted" type="failure">&#xA;  Observed    no CONNACK \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066&#xA;              &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold** [x](http://evil.test) @everyone\r&#xA;              \u003a:error::boom\x00\xff&lt;/details&gt;\u2028end&#xA;                  0.0 ms  pub → broker  CONNECT v5 clean &#34;pub&#34; user=***&#xA;              0000  10 13 00 04 4d 51 54 54  05 c2 00 3c 00 00 03 70  |....MQTT...&lt;...p|&#xA;              0010  75 62 2a 2a 2a 2a                                 |ub****|&#xA;                  0.8 ms  pub ← broker  CONNACK Session Present 0, 0x00 Success&#xA;                  1.4 ms  sub → broker  SUBSCRIBE id 1, &#34;t/1&#34;, QoS 2&#xA;                  2.1 ms  sub ← broker  SUBACK id 1, 0x02 Granted QoS 2&#xA;&gt; trigger         4.2 ms  pub → broker  PUBLISH QoS 3, &#34;t/1&#34;, id 1, payload &#34;hi&#34;&#xA;              0000  36 0a 00 03 74 2f 31 00  01 00 68 69              |6...t/1...hi|&#xA;                  5.1 ms  pub ← broker  PUBREC id 1&#xA;                  5.4 ms  sub ← broker  PUBLISH QoS 2, &#34;t/1&#34;, id 1, payload&#xA;                                        &#34;hi\x01#Eg\x89\xab\xcd\xef\x01#Eg\x89\xab\xcd\xef…&#34; (4031&#xA;                                        bytes)&#xA;              … 1000 ms later&#xA;               1005.0 ms  pub           still open after 1000 ms&#xA;  Occurs      only after a client has violated the protocol&#xA;  Concerns    v5/MQTT-3.3.2-1&#xA;  Read        https://docs.oasis-open.org/mqtt/mqtt/v5.0/os/mqtt-v5.0-os.html#_Toc3901107&#xA;  Checks      v5/3.3/is-lost&#xA;  Run it      mqttcheck run &#34;${MQTTCHECK_URL:?}&#34; v5/3.3/is-lost -P &#34;${MQTTCHECK_PASSWORD:?}&#34; --seed 1790000000&#xA;  Before that Set MQTTCHECK_URL and MQTTCHECK_PASSWORD. Reports leave out such values, which may&#xA;              contain credentials.&#xA;</failure>
    </testcase>
    <testcase name="the run finished" classname="mqttcheck.run" time="0.000">
      <system-out>Not conformant: the broker violates 3 of 8 tested statements (4 findings); 1 with warnings, 4 undecided, 6 not tested. 18 statements: 3 violated, 1 with warnings, 3 passed, 1 implementation-defined, 4 undecided, 2 skipped, 1 not supported by the broker, 3 without a check that ran.</system-out>
    </testcase>
  </testsuite>
  <testsuite name="MQTT 5.0 · 1.5 Data representation" package="mqtt5.1_5_Data_representation" tests="1" failures="1" errors="0" skipped="0" time="0.000" timestamp="2026-11-30T02:40:00">
    <properties>
      <property name="mqttcheck.version" value="0.1.0"></property>
      <property name="broker" value="acme 2.4.1 \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;aler …"></property>
      <property name="seed" value="1790000000"></property>
    </properties>
    <testcase name="MQTT-1.5.4-1 v5/all/packet-format" classname="mqtt5.1_5_Data_representation" time="0.000">
      <failure message="expected: every packet from the broker keeps the rule; observed: client &#34;sub&#34;: Topic Name is ill-formed: \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold** [x](http://evil.test) @everyone\r \u003a:error::boom\x00�&lt;/details&gt;\u2028end" type="MUST">&#xA;  Rule        Every UTF-8 string field must hold valid UTF-8, and surrogate code points (D800 to&#xA;              DFFF) must not be encoded in it.&#xA;  Check       standing: every packet the broker sends (fail)&#xA;  Check id    v5/all/packet-format&#xA;  Reason      seen in the check &#34;3.3 PUBLISH of 3 closes the connection and is not forwarded&#34;&#xA;  Expected    every packet from the broker keeps the rule&#xA;  Observed    client &#34;sub&#34;: Topic Name is ill-formed: \x1b[31mred\x1b]0;title\x07 \u009b2J&#xA;              \u202egnp.exe\u2066 &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold**&#xA;              [x](http://evil.test) @everyone\r&#xA;              \u003a:error::boom\x00�&lt;/details&gt;\u2028end&#xA;                  0.0 ms  pub → broker  CONNECT v5 clean &#34;pub&#34; user=***&#xA;              0000  10 13 00 04 4d 51 54 54  05 c2 00 3c 00 00 03 70  |....MQTT...&lt;...p|&#xA;              0010  75 62 2a 2a 2a 2a                                 |ub****|&#xA;                  0.8 ms  pub ← broker  CONNACK Session Present 0, 0x00 Success&#xA;                  1.4 ms  sub → broker  SUBSCRIBE id 1, &#34;t/1&#34;, QoS 2&#xA;                  2.1 ms  sub ← broker  SUBACK id 1, 0x02 Granted QoS 2&#xA;                  4.2 ms  pub → broker  PUBLISH QoS 3, &#34;t/1&#34;, id 1, payload &#34;hi&#34;&#xA;              0000  36 0a 00 03 74 2f 31 00  01 00 68 69              |6...t/1...hi|&#xA;                  5.1 ms  pub ← broker  PUBREC id 1&#xA;&gt; violation       5.4 ms  sub ← broker  PUBLISH QoS 2, &#34;t/1&#34;, id 1, payload&#xA;                                        &#34;hi\x01#Eg\x89\xab\xcd\xef\x01#Eg\x89\xab\xcd\xef…&#34; (4031&#xA;                                        bytes), Packet size 4042 bytes&#xA;              0000  34 c7 1f 00 03 74 2f 31  00 01 00 68 69 01 23 45  |4....t/1...hi.#E|&#xA;              0010  67 89 ab cd ef 01 23 45  67 89 ab cd ef           |g.....#Eg....|&#xA;              … the first 29 of 4042 bytes&#xA;  Seen in     v5/3.3/of-3-closes&#xA;  Source      specs/3_03_publish.go:2&#xA;</failure>
      <system-out>check: standing: every packet the broker sends</system-out>
    </testcase>
  </testsuite>
  <testsuite name="MQTT 5.0 · 2 Control packet format" package="mqtt5.2_Control_packet_format" tests="1" failures="0" errors="0" skipped="0" time="0.000" timestamp="2026-11-30T02:40:00">
    <properties>
      <property name="mqttcheck.version" value="0.1.0"></property>
      <property name="broker" value="acme 2.4.1 \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;aler …"></property>
      <property name="seed" value="1790000000"></property>
    </properties>
    <testcase name="MQTT-2.1.3-1 v5/all/packet-format" classname="mqtt5.2_Control_packet_format" time="0.000">
      <system-out>check: standing: every packet the broker sends</system-out>
    </testcase>
  </testsuite>
  <testsuite name="MQTT 5.0 · 3.2 CONNACK" package="mqtt5.3_2_CONNACK" tests="1" failures="1" errors="0" skipped="0" time="0.000" timestamp="2026-11-30T02:40:00">
    <properties>
      <property name="mqttcheck.version" value="0.1.0"></property>
      <property name="broker" value="acme 2.4.1 \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;aler …"></property>
      <property name="seed" value="1790000000"></property>
    </properties>
    <testcase name="MQTT-3.2.0-1 v5/all/history" classname="mqtt5.3_2_CONNACK" time="0.000">
      <failure message="expected: a CONNACK; observed: a PUBLISH \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold** [x](http://evil.test) @everyone\r \u003a:error::boom\x00�&lt;/details&gt;\u2028end" type="MUST">&#xA;  Rule        A server must send a successful CONNACK before any packet other than AUTH; the only&#xA;              alternative is to refuse with CONNACK and close the connection.&#xA;  Check       the history of every check, set-up included (fail)&#xA;  Check id    v5/all/history&#xA;  Reason      seen in the check &#34;3.3 PUBLISH is lost&#34;&#xA;  Expected    a CONNACK&#xA;  Observed    a PUBLISH \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066&#xA;              &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold** [x](http://evil.test) @everyone\r&#xA;              \u003a:error::boom\x00�&lt;/details&gt;\u2028end&#xA;                  0.0 ms  pub → broker  CONNECT v5 clean &#34;pub&#34; user=***&#xA;              0000  10 13 00 04 4d 51 54 54  05 c2 00 3c 00 00 03 70  |....MQTT...&lt;...p|&#xA;              0010  75 62 2a 2a 2a 2a                                 |ub****|&#xA;&gt; violation       0.8 ms  pub ← broker  CONNACK Session Present 0, 0x00 Success&#xA;              0000  20 03 00 00 00                                    | ....|&#xA;  Seen in     v5/3.3/is-lost&#xA;  Source      specs/3_03_publish.go:4&#xA;</failure>
      <system-out>check: the history of every check, set-up included</system-out>
    </testcase>
  </testsuite>
  <testsuite name="MQTT 5.0 · 3.3 PUBLISH" package="mqtt5.3_3_PUBLISH" tests="8" failures="1" errors="1" skipped="2" time="0.074" timestamp="2026-11-30T02:40:00">
    <properties>
      <property name="mqttcheck.version" value="0.1.0"></property>
      <property name="broker" value="acme 2.4.1 \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;aler …"></property>
      <property name="seed" value="1790000000"></property>
    </properties>
    <testcase name="MQTT-3.3.1-1 v5/3.3/is-0-on" classname="mqtt5.3_3_PUBLISH" time="0.012">
      <system-out>check: 3.3 PUBLISH is 0 on the first delivery, whatever the publisher sent</system-out>
    </testcase>
    <testcase name="MQTT-3.3.1-3 v5/3.3/is-0-on" classname="mqtt5.3_3_PUBLISH" time="0.000">
      <system-out>check: 3.3 PUBLISH is 0 on the first delivery, whatever the publisher sent</system-out>
    </testcase>
    <testcase name="MQTT-3.3.1-4 v5/3.3/of-3-closes" classname="mqtt5.3_3_PUBLISH" time="0.012">
      <failure message="expected: connection pub closed within 1000 ms (a DISCONNECT may come first); sub gets nothing; observed: pub still open after 1000 ms; sub got PUBLISH \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold** [x](http://evil.test) @everyone\r \u003a:error::boom\x00�&lt;/details&gt;\u2028end" type="MUST">&#xA;  Rule        QoS 3 (both QoS bits set) is not allowed in a PUBLISH.&#xA;  Check       3.3 PUBLISH of 3 closes the connection and is not forwarded (fail)&#xA;  Check id    v5/3.3/of-3-closes&#xA;  Expected    connection pub closed within 1000 ms&#xA;              (a DISCONNECT may come first); sub gets nothing&#xA;  Observed    pub still open after 1000 ms;&#xA;              sub got PUBLISH \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066&#xA;              &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold** [x](http://evil.test) @everyone\r&#xA;              \u003a:error::boom\x00�&lt;/details&gt;\u2028end&#xA;                  0.0 ms  pub → broker  CONNECT v5 clean &#34;pub&#34; user=***&#xA;              0000  10 13 00 04 4d 51 54 54  05 c2 00 3c 00 00 03 70  |....MQTT...&lt;...p|&#xA;              0010  75 62 2a 2a 2a 2a                                 |ub****|&#xA;                  0.8 ms  pub ← broker  CONNACK Session Present 0, 0x00 Success&#xA;                  1.4 ms  sub → broker  SUBSCRIBE id 1, &#34;t/1&#34;, QoS 2&#xA;                  2.1 ms  sub ← broker  SUBACK id 1, 0x02 Granted QoS 2&#xA;&gt; trigger         4.2 ms  pub → broker  PUBLISH QoS 3, &#34;t/1&#34;, id 1, payload &#34;hi&#34;&#xA;              0000  36 0a 00 03 74 2f 31 00  01 00 68 69              |6...t/1...hi|&#xA;                  5.1 ms  pub ← broker  PUBREC id 1&#xA;&gt; violation       5.4 ms  sub ← broker  PUBLISH QoS 2, &#34;t/1&#34;, id 1, payload&#xA;                                        &#34;hi\x01#Eg\x89\xab\xcd\xef\x01#Eg\x89\xab\xcd\xef…&#34; (4031&#xA;                                        bytes), Packet size 4042 bytes&#xA;              0000  34 c7 1f 00 03 74 2f 31  00 01 00 68 69 01 23 45  |4....t/1...hi.#E|&#xA;              0010  67 89 ab cd ef 01 23 45  67 89 ab cd ef           |g.....#Eg....|&#xA;              … the first 29 of 4042 bytes&#xA;              … 1000 ms later&#xA;               1005.0 ms  pub           still open after 1000 ms&#xA;&gt; missing                 pub           a close \x1b[31mred\x1b]0;title\x07 \u009b2J&#xA;                                        \u202egnp.exe\u2066 &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code`&#xA;                                        **bold** [x](http://evil.test)&#xA;                                        @everyone\r\n::error::boom\x00�&lt;/details&gt;\u2028end&#xA;  Second run  confirmed: it was missing again, with a longer wait&#xA;  Source      specs/3_03_publish.go:2&#xA;</failure>
      <system-out>check: 3.3 PUBLISH of 3 closes the connection and is not forwarded</system-out>
    </testcase>
    <testcase name="MQTT-3.3.1-5 v5/3.3/panics" classname="mqtt5.3_3_PUBLISH" time="0.012">
      <error message="panic at specs/probe/client.go:42: Test Panicked: index out of range \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold** [x](http://evil.test) @everyone\r \u003a:error::boom\x00?&lt;/details&gt;\u2028end" type="MUST">&#xA;  Rule        A PUBLISH from a client with RETAIN 1 becomes the retained message of its topic in&#xA;              place of any older one.&#xA;  Check       3.3 PUBLISH panics (error)&#xA;  Check id    v5/3.3/panics&#xA;  Reason      panic at specs/probe/client.go:42: Test Panicked: index out of range&#xA;              \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt;&#xA;              | `code` **bold** [x](http://evil.test) @everyone\r&#xA;              \u003a:error::boom\x00?&lt;/details&gt;\u2028end&#xA;  Graded by   suite-fault&#xA;  Source      specs/3_03_publish.go:6&#xA;</error>
      <system-out>check: 3.3 PUBLISH panics</system-out>
    </testcase>
    <testcase name="MQTT-3.3.1-8 v5/3.3/answers-with-0x90" classname="mqtt5.3_3_PUBLISH" time="0.012">
      <skipped message="inconclusive: the check &#34;3.3 PUBLISH answers with 0x90&#34; says nothing about this statement: it ended in warn for v5/MQTT-3.3.1-9"></skipped>
      <system-out>check: 3.3 PUBLISH answers with 0x90</system-out>
    </testcase>
    <testcase name="MQTT-3.3.1-9 v5/3.3/answers-with-0x90" classname="mqtt5.3_3_PUBLISH" time="0.000">
      <system-out>check: 3.3 PUBLISH answers with 0x90&#xA;warning: expected: 0x90; observed: 0x80 \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold** [x](http://evil.test) @everyone\r \u003a:error::boom\x00�&lt;/details&gt;\u2028end</system-out>
    </testcase>
    <testcase name="MQTT-3.3.2-1 v5/3.3/is-lost" classname="mqtt5.3_3_PUBLISH" time="0.012">
      <skipped message="inconclusive: blocked by v5/MQTT-3.2.0-1: CONNECT of sub got no CONNACK: \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;alert(1)&lt;/script&gt; ]]&gt; | `code` **bold** [x](http://evil.test) @everyone\r \u003a:error::boom\x00�&lt;/details&gt;\u2028end"></skipped>
      <system-out>check: 3.3 PUBLISH is lost</system-out>
    </testcase>
    <testcase name="MQTT-3.3.4-2 v5/3.3/delivers-overlapping-subscriptions" classname="mqtt5.3_3_PUBLISH" time="0.012">
      <system-out>check: 3.3 PUBLISH delivers overlapping subscriptions</system-out>
    </testcase>
  </testsuite>
  <testsuite name="MQTT 5.0 · 4.8 Subscriptions" package="mqtt5.4_8_Subscriptions" tests="1" failures="0" errors="0" skipped="1" time="0.012" timestamp="2026-11-30T02:40:00">
    <properties>
      <property name="mqttcheck.version" value="0.1.0"></property>
      <property name="broker" value="acme 2.4.1 \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;aler …"></property>
      <property name="seed" value="1790000000"></property>
    </properties>
    <testcase name="MQTT-4.8.2-1 v5/3.3/uses-shared-subscriptions" classname="mqtt5.4_8_Subscriptions" time="0.012">
      <skipped message="unsupported: CONNACK says: Shared Subscription Available 0"></skipped>
      <system-out>check: 3.3 PUBLISH uses shared subscriptions</system-out>
    </testcase>
  </testsuite>
  <testsuite name="MQTT 5.0 · 4.13 Handling errors" package="mqtt5.4_13_Handling_errors" tests="1" failures="0" errors="0" skipped="1" time="0.000" timestamp="2026-11-30T02:40:00">
    <properties>
      <property name="mqttcheck.version" value="0.1.0"></property>
      <property name="broker" value="acme 2.4.1 \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;aler …"></property>
      <property name="seed" value="1790000000"></property>
    </properties>
    <testcase name="MQTT-4.13.1-1 v5/3.3/of-3-closes" classname="mqtt5.4_13_Handling_errors" time="0.000">
      <skipped message="inconclusive: the check &#34;3.3 PUBLISH of 3 closes the connection and is not forwarded&#34; says nothing about this statement: it ended in fail for v5/MQTT-3.3.1-4"></skipped>
      <system-out>check: 3.3 PUBLISH of 3 closes the connection and is not forwarded</system-out>
    </testcase>
  </testsuite>
  <testsuite name="MQTT 5.0 · 6 WebSocket" package="mqtt5.6_WebSocket" tests="2" failures="0" errors="0" skipped="2" time="0.012" timestamp="2026-11-30T02:40:00">
    <properties>
      <property name="mqttcheck.version" value="0.1.0"></property>
      <property name="broker" value="acme 2.4.1 \x1b[31mred\x1b]0;title\x07 \u009b2J \u202egnp.exe\u2066 &lt;script&gt;aler …"></property>
      <property name="seed" value="1790000000"></property>
    </properties>
    <testcase name="MQTT-6.0.0-1 v5/3.3/comes-in-a" classname="mqtt5.6_WebSocket" time="0.012">
      <skipped message="skip: needs a WebSocket listener"></skipped>
      <system-out>check: 3.3 PUBLISH comes in a binary frame</system-out>
    </testcase>
    <testcase name="MQTT-6.0.0-2 v5/3.3/comes-in-a" classname="mqtt5.6_WebSocket" time="0.000">
      <skipped message="skip: needs a WebSocket listener"></skipped>
      <system-out>check: 3.3 PUBLISH comes in a binary frame</system-out>
    </testcase>
  </testsuite>
</testsuites>
