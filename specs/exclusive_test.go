package specs_test

import (
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// exclusiveChecks use a name that another client may have.
var exclusiveChecks = []string{
	"v311/3.1.3/client-id-one-character", "v5/3.1.3/client-id-one-character",
	"v311/4.7.2/sys-impersonation", "v5/4.7.2/sys-impersonation",
	"v311/4.7.3/slash-only-topic", "v5/4.7.3/slash-only-topic",
}

func TestSharedBrokerKeepsItsOtherClients(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url := startReference(t, nil)
		var others []*wire.Conn
		for _, id := range []string{"m", "f", "0123456789abcdefghijklm"} {
			others = append(others, otherClient(t, url, id, "/", "$", "$x", "a", "will"))
		}
		ownNames := []string{
			"v5/3.1.3/client-id-23-characters", "v5/4.7.2/root-wildcard-live/hash", "v5/4.7.2/root-wildcard-live/plus",
			"v311/4.8/garbage-before-connect-isolation", "v311/4.8/garbage-after-connect-isolation",
		}

		ran, _ := runChecks(t, runner.Config{URL: url}, append(ownNames, exclusiveChecks...)...)

		for _, id := range exclusiveChecks {
			if found := ran[id]; found.Verdict != reports.Skip || !strings.Contains(found.Reason, "--exclusive") {
				t.Errorf("%s: got %+v, want a skip that names --exclusive", id, found)
			}
		}
		for _, id := range ownNames {
			if ran[id].Verdict != reports.Pass {
				t.Errorf("%s is %s: %s", id, ran[id].Verdict, ran[id].Reason)
			}
		}
		for _, c := range others {
			exchange(t, c, wire.Pingreq{}, wire.PINGRESP)
			for _, r := range c.All() {
				if r.Type == wire.PUBLISH {
					t.Errorf("another client got %s", r.Packet)
				}
			}
		}
	})
}

func TestExclusiveBrokerGetsEveryCheck(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		ran, _ := runChecks(t, runner.Config{URL: startReference(t, nil), Exclusive: true}, exclusiveChecks...)
		for _, id := range exclusiveChecks {
			if check := ran[id]; check.Verdict != reports.Pass && check.Verdict != reports.Info {
				t.Errorf("%s is %s: %s", id, check.Verdict, check.Reason)
			}
		}
	})
}

// otherClient connects a client that is not of the suite, and subscribes it.
func otherClient(t testing.TB, url, id string, filters ...string) *wire.Conn {
	t.Helper()
	address := wire.Address{URL: url}
	network.Set(&address, brokertest.NetworkOf(t))
	c, err := wire.Dial(t.Context(), address, wire.Options{Name: id, Version: wire.V311})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	exchange(t, c, wire.Connect{ClientID: id, CleanStart: true}, wire.CONNACK)
	request := wire.Subscribe{ID: 1}
	for _, filter := range filters {
		request.Subscriptions = append(request.Subscriptions, wire.Subscription{Filter: filter})
	}
	exchange(t, c, request, wire.SUBACK)
	return c
}

func exchange(t testing.TB, c *wire.Conn, request wire.Packet, answer wire.Type) {
	t.Helper()
	if err := c.Send(request); err != nil {
		t.Fatalf("another client cannot send %s: %v", request, err)
	}
	if _, status := c.Take(time.Now().Add(time.Minute), func(r wire.Received) bool { return r.Type == answer }); status != wire.Got {
		t.Fatalf("another client gets no %s", answer)
	}
}
