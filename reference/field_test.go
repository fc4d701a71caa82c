package reference

import (
	"strings"
	"testing"
	"time"
)

func TestACrashedBrokerFreesItsAddress(t *testing.T) {
	o := Options{Defects: []string{"huge-filter-kills-later"}, Second: 20 * time.Millisecond, Policies: map[string]string{"connect-timeout": "0"}}
	o.Listen = []string{"mqtt://127.0.0.1:0"}
	b, err := Start(o)
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	bystander, culprit := join(t, b.URL(), 5, "bystander"), join(t, b.URL(), 4, "culprit")

	culprit.send(subscribe(4, strings.Repeat("/", 65535), 0))

	select {
	case err := <-b.Failed():
		if !strings.Contains(err.Error(), o.Defects[0]) {
			t.Errorf("the error does not name the defect: %v", err)
		}
	case <-time.After(patience):
		t.Fatal("the broker runs on")
	}
	bystander.ends() // without DISCONNECT
	o.Listen = b.URLs()
	again, err := Start(o)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	join(t, again.URL(), 5, "bystander").pings()
}

// A sleep never ends early, so load cannot break this bound.
func TestThroughputIsSharedByAllClients(t *testing.T) {
	const clients, cost = 5, 10 * time.Millisecond
	b, err := Start(Options{Listen: []string{"mqtt://127.0.0.1:0"}, Policies: map[string]string{"throughput": "100"}})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	began := time.Now()

	for range clients {
		join(t, b.URL(), 4, "")
	}

	if took := time.Since(began); took < (clients-1)*cost {
		t.Errorf("%d clients were served in %v: one did not wait for the other", clients, took)
	}
}
