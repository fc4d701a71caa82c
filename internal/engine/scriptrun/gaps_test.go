package scriptrun_test

import (
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
)

func TestARefusedClientProvesNothing(t *testing.T) {
	refuses := setting{policy: "empty-client-id=refuse"}
	const refused = "c > CONNECT client-id=\"\" keep-alive=2\n"
	testVerdicts(t, map[string]verdictCase{
		"never": {
			refuses, refused + "c never PUBLISH",
			reports.Inconclusive, 0, "line 2: the broker refused C",
		},
		"no assertion": {
			refuses, refused,
			reports.Inconclusive, 0, "refused",
		},
		"a close after an unsent packet": {
			refuses, refused + "pause 1s\nc > bytes c1 00\nc must close",
			reports.Inconclusive, 0, "refused",
		},
		"a close after an unread packet": {
			refuses, refused + "c > bytes c1 00\nc must close",
			reports.Inconclusive, 0, "refused",
		},
		"a close for Keep Alive": {
			refuses, refused + "c must close within=5s",
			reports.Inconclusive, 0, "refused",
		},
		"the never of another client": {
			refuses, subscribed + refused + "c > PUBLISH topic=a/b\nsub never PUBLISH",
			reports.Inconclusive, 0, "refused",
		},
		"a demanded close": {
			refuses, refused + "c must close",
			reports.Pass, 0, "",
		},
		"an expected refusal": {
			refuses, refused + "c > PINGREQ\nc < CONNACK code=0x85\nc never PINGRESP",
			reports.Pass, 0, "",
		},
		"a statement about refusals": {
			refuses, "statement: v5/MQTT-3.1.4-6\n" + refused + "c > PINGREQ\nc never PINGRESP",
			reports.Pass, 0, "",
		},
		"a forbidden acceptance": {
			refuses, refused + "c never CONNACK code=0",
			reports.Pass, 0, "",
		},
	})
}

func TestAnUnexpectedCloseIsReported(t *testing.T) {
	closes := setting{defect: "qos2-third-copy-closes"}
	const thrice = `c > CONNECT v=3.1.1
c < CONNACK
c > PUBLISH topic={run} qos=2 id=9
c > PUBLISH topic={run} qos=2 id=9 dup=1
c > PUBLISH topic={run} qos=2 id=9 dup=1
`
	testVerdicts(t, map[string]verdictCase{
		"no close": {
			setting{}, thrice,
			reports.Pass, 0, "",
		},
		"unexpected": {
			closes, thrice,
			reports.Inconclusive, 0, "line 6: the broker closed the connection of C",
		},
		"forbidden": {
			closes, thrice + "c never close",
			reports.Fail, 1, "",
		},
		"expected": {
			closes, thrice + "c < close",
			reports.Pass, 0, "",
		},
		"before its cause": {
			closes, thrice + "pause 1s\nc > bytes c1 00\nc must close",
			reports.Inconclusive, 0, "closed the connection",
		},
		"a take-over": {
			setting{}, "a > CONNECT client-id={run}\na < CONNACK\nb > CONNECT client-id={run}",
			reports.Pass, 0, "",
		},
		"Keep Alive": {
			setting{}, "c > CONNECT keep-alive=1\npause 3s",
			reports.Pass, 0, "",
		},
	})
}

func TestAWillIsAwaited(t *testing.T) {
	loses := setting{defect: "will-never-published"}
	atOnce := strings.Replace(will, " will-delay-interval=2", "", 1)
	atSessionEnd := strings.Replace(will, "interval=2", "interval=600", 1) + "c > CONNECT"
	testVerdicts(t, map[string]verdictCase{
		"published": {
			setting{}, will,
			reports.Pass, 0, "",
		},
		"lost": {
			loses, strings.Replace(atOnce, "\n", "\nsub < CONNACK\n", 1),
			reports.Fail, 1, "MQTT-3.1.2-8",
		},
		"lost after its delay": {
			loses, will,
			reports.Inconclusive, 1, "MQTT-3.1.2-8",
		},
		"published at the end of the Session": {
			setting{}, atSessionEnd,
			reports.Pass, 0, "",
		},
		"lost at the end of the Session": {
			loses, atSessionEnd,
			reports.Inconclusive, 0, "the will of C did not arrive",
		},
		"cancelled": {
			setting{}, will + "c > CONNECT clean-start=0",
			reports.Pass, 0, "",
		},
		"discarded": {
			setting{}, strings.Replace(atOnce, "c rst", "c > DISCONNECT", 1),
			reports.Pass, 0, "",
		},
	})
}

func TestIdleAssertionsAndOrder(t *testing.T) {
	const early = subscribed + "sub never PUBLISH payload=x\npub > PUBLISH topic=a/b qos=1 payload=x\n"
	const two = delivered + "pub > PUBLISH topic=a/b qos=1 payload=two\n"
	testVerdicts(t, map[string]verdictCase{
		"only a never before its message": {
			setting{}, early,
			reports.Inconclusive, 0, "it ends before line 7",
		},
		"beside another assertion": {
			setting{}, early + "sub must PUBLISH",
			reports.Pass, 0, "6: this assertion could not fail",
		},
		"after a message that does not arrive": {
			setting{}, delivered + "sub never PUBLISH after=helo",
			reports.Pass, 0, "after= names",
		},
		"successive waits": {
			setting{}, two + "sub must PUBLISH payload=two\nsub must PUBLISH payload=hello",
			reports.Pass, 0, "9: this packet arrived before that of line 8",
		},
		"the right order": {
			setting{}, two + "sub must PUBLISH payload=two after=hello",
			reports.Pass, 0, "",
		},
		"the wrong order": {
			setting{}, two + "sub must PUBLISH payload=hello after=two",
			reports.Fail, 1, "",
		},
	})
}

func TestDeadlinesAndRounds(t *testing.T) {
	const takeOver = `a > CONNECT client-id={run} session-expiry-interval=60
a hold
a > SUBSCRIBE filter={run} qos=1
a < SUBACK
a > PUBLISH topic={run} qos=1 payload=x
a < PUBLISH
b > CONNECT client-id={run} clean-start=0
`
	const should = "statement: v5/4.8.2-qos1-redelivery-after-session-end\n"
	testVerdicts(t, map[string]verdictCase{
		"a missed deadline": {
			setting{}, will + "sub must PUBLISH within=500ms",
			reports.Fail, 1, "within 500ms",
		},
		"a met deadline": {
			setting{}, will + "sub must PUBLISH within=3s",
			reports.Pass, 0, "",
		},
		"a wrong field needs no second play": {
			setting{}, delivered + "sub must PUBLISH payload=hello qos=2",
			reports.Fail, 1, "[{Script :7}]",
		},
		"one miss warns": {
			setting{defect: "takeover-race", times: 60}, takeOver + "b must PUBLISH dup=1",
			reports.Warn, 1, "intermittent",
		},
		"a second miss fails": {
			setting{defect: "takeover-race", times: 100}, takeOver + "b must PUBLISH dup=1",
			reports.Fail, 1, "with a longer wait",
		},
		"a standing warning ends no round": {
			setting{defect: "takeover-race", times: 100}, should + takeOver + "b never CONNACK",
			reports.Fail, 2, "v5/MQTT-4.4.0-1",
		},
		"a packet that is always late only warns": {
			setting{times: 5}, will + "sub must PUBLISH",
			reports.Warn, 1, "late, not lost",
		},
	})
}
