package preflight

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// byVersion answers a CONNECT of each version with its own bytes; "" closes and
// "silence" says nothing.
func byVersion(answers map[wire.Version]string) func(net.Conn) {
	return func(c net.Conn) {
		_, body, err := brokertest.NextFrame(bufio.NewReader(c))
		if err != nil || len(body) < 7 {
			return
		}
		switch answer := answers[wire.Version(body[6])]; answer {
		case "":
			return
		case "silence":
		default:
			_, _ = io.WriteString(c, answer)
		}
		_, _ = io.Copy(io.Discard, c)
	}
}

const (
	ok311 = "\x20\x02\x00\x00"
	ok5   = "\x20\x03\x00\x00\x00"
)

func TestAVersionThatIsNotOfferedHasFiveShapes(t *testing.T) {
	for _, tc := range []struct {
		name    string
		answers map[wire.Version]string
		Offered map[string]bool
		seen    string // of what is not offered
	}{
		{"both", map[wire.Version]string{wire.V311: ok311, wire.V5: ok5}, map[string]bool{"v311": true, "v5": true}, ""},
		{"CONNACK 0x01", map[wire.Version]string{wire.V311: ok311, wire.V5: "\x20\x02\x00\x01"}, map[string]bool{"v311": true, "v5": false}, "CONNACK of 3.1.1, return code 0x01"},
		{"close", map[wire.Version]string{wire.V311: ok311}, map[string]bool{"v311": true, "v5": false}, "closes the connection"},
		{"silence", map[wire.Version]string{wire.V311: ok311, wire.V5: "silence"}, map[string]bool{"v311": true, "v5": false}, "does not answer"},
		{"CONNACK of 3.1.1 with success", map[wire.Version]string{wire.V311: ok311, wire.V5: ok311}, map[string]bool{"v311": true, "v5": false}, "CONNACK of 3.1.1, return code 0x00"},
		{"CONNACK 0x84 in the form of 5.0", map[wire.Version]string{wire.V311: ok311, wire.V5: "\x20\x03\x00\x84\x00"}, map[string]bool{"v311": true, "v5": false}, "reason code 0x84"},
		{"only 5.0, 0x84 to the older", map[wire.Version]string{wire.V311: "\x20\x03\x00\x84\x00", wire.V5: ok5}, map[string]bool{"v311": false, "v5": true}, "0x84"},
		{"only 5.0, 0x01 to the older", map[wire.Version]string{wire.V311: "\x20\x02\x00\x01", wire.V5: ok5}, map[string]bool{"v311": false, "v5": true}, "0x01"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			inVirtualTime(t, func(t testing.TB) {
				target := reaching(t, probe.Target{URL: brokertest.Listen(t, byVersion(tc.answers))})
				o, err := Reach(context.Background(), target, []string{"v311", "v5"})
				if err != nil {
					t.Fatal(err)
				}
				for v, want := range tc.Offered {
					if o.Offered[v] != want {
						t.Errorf("%s offered: %v, want %v", v, o.Offered[v], want)
					}
					if seen, missing := o.NotOffered[v]; missing == want || !want && !strings.Contains(seen, tc.seen) {
						t.Errorf("%s not offered: %q, want %q", v, seen, tc.seen)
					}
				}
			})
		})
	}
}

func TestAKeepAliveThatIsRefusedIsShortened(t *testing.T) {
	for _, tc := range []struct {
		name       string
		connack5   string
		most, want uint16
	}{
		{"to the Server Keep Alive", "\x20\x06\x00\x00\x03\x13\x00\x1e", 30, 30},
		{"to a minute", "\x20\x02\x00\x01", 120, 60},
		{"not if that is refused too", ok5, 5, 0},
		{"not without a refusal", ok5, 600, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			inVirtualTime(t, func(t testing.TB) {
				target := reaching(t, probe.Target{URL: brokertest.Listen(t, func(c net.Conn) {
					_, body, err := brokertest.NextFrame(bufio.NewReader(c))
					answer := ok311
					switch {
					case err != nil || len(body) < 10:
						return
					case wire.Version(body[6]) == wire.V5:
						answer = tc.connack5
					case uint16(body[8])<<8|uint16(body[9]) > tc.most:
						answer = "\x20\x02\x00\x02"
					}
					_, _ = io.WriteString(c, answer)
					_, _ = io.Copy(io.Discard, c)
				})})
				asked := []string{"v311", "v5"}
				results := greetAll(t.Context(), target, asked)

				got := shortenKeepAlive(t.Context(), target, results)

				o, err := offers(t.Context(), target, asked, results)
				if got != tc.want || err != nil || o.Offered["v311"] != (tc.most >= 10) {
					t.Errorf("Keep Alive %d, want %d; offered: %v, %v", got, tc.want, o.Offered, err)
				}
			})
		})
	}
}

func TestABrokerWithoutTheVersionIsABroker(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		target := reaching(t, probe.Target{URL: brokertest.Listen(t, byVersion(map[wire.Version]string{wire.V311: ok311}))})

		_, err := Run(context.Background(), target, []string{"v5"})

		if !errors.Is(err, ErrNoVersion) || !strings.Contains(err.Error(), "5.0: it closes the connection") {
			t.Errorf("got %v, want ErrNoVersion with what was seen", err)
		}
	})
}

func TestAnnouncementsAreLearned(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		ack := wire.Connack{Properties: wire.Properties{
			{ID: wire.MaximumQoS, Int: 0},
			{ID: wire.RetainAvailable, Int: 0},
			{ID: wire.SharedSubscriptionAvailable, Int: 1},
			{ID: wire.ReceiveMaximum, Int: 20},
		}}
		target := reaching(t, probe.Target{URL: brokertest.Listen(t, byVersion(map[wire.Version]string{
			wire.V311: ok311, wire.V5: string(ack.Append(nil, wire.V5)),
		}))})

		o, err := Reach(context.Background(), target, []string{"v5"})
		if err != nil {
			t.Fatal(err)
		}

		if o.Announced["Receive Maximum"] != "20" || o.Announced["Maximum QoS"] != "0" {
			t.Errorf("announced %v", o.Announced)
		}
		for feature, lacking := range map[string]bool{"v5:qos1": true, "v5:qos2": true, "v5:retain": true, "v5:shared": false, "v5:wildcard": false} {
			if _, ok := o.Lacks[feature]; ok != lacking {
				t.Errorf("lacks %s: %v, want %v", feature, ok, lacking)
			}
		}
	})
}

// TestThePreflightBelievesNoLength gives it a CONNACK of 256 megabytes that
// never ends.
func TestThePreflightBelievesNoLength(t *testing.T) {
	t.Parallel()
	sent := make(chan int64, 2)
	url := brokertest.Listen(t, func(c net.Conn) {
		n, _ := io.WriteString(c, "\x20\xff\xff\xff\x7f")
		total := int64(n)
		for {
			n, err := c.Write(make([]byte, 64<<10))
			if total += int64(n); err != nil {
				sent <- total
				return
			}
		}
	})

	_, err := Run(context.Background(), probe.Target{URL: url}, []string{"v311", "v5"})

	if err == nil || !strings.Contains(err.Error(), "is not a CONNACK") {
		t.Errorf("got %v, want that this is no CONNACK", err)
	}
	for range 2 {
		if total := <-sent; total > 64<<20 {
			t.Errorf("%d bytes were taken", total)
		}
	}
}

func TestAnInterruptEndsThePreflight(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		ctx, cancel := context.WithCancel(context.Background())
		time.AfterFunc(100*time.Millisecond, cancel)
		target := reaching(t, probe.Target{URL: brokertest.Listen(t, brokertest.Silence), Timeout: time.Hour})

		_, err := Run(ctx, target, []string{"v311"})

		if !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the error of the context", err)
		}
	})
}
