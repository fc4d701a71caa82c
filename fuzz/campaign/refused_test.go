package campaign

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// serving is a server that answers each packet by its type, acknowledgements after a
// while. It ends a connection on which so many packets have come that enough says so.
func serving(t *testing.T, nw network.Network, answers map[wire.Type]string, late time.Duration, enough func(packets int) bool) wire.Address {
	serve := func(nc net.Conn) {
		b := make([]byte, 1000)
		for have, packets := 0, 0; ; {
			n, err := nc.Read(b[have:])
			if err != nil {
				return
			}
			have += n
			for size, ok := wire.FrameSize(b[:have]); ok && size <= have; size, ok = wire.FrameSize(b[:have]) {
				kind := wire.Type(b[0] >> 4)
				have = copy(b, b[size:have])
				if packets++; enough(packets) {
					return
				}
				answer := func() { _, _ = nc.Write([]byte(answers[kind])) }
				if kind == wire.CONNECT || kind == wire.PINGREQ {
					answer()
					continue
				}
				time.AfterFunc(late, answer)
			}
		}
	}
	return at(nw, brokertest.Listen(brokertest.On(t, nw), serve))
}

func endless(int) bool { return false }

// TestABystanderMayBeSentAwayOnce has a server that ends the connections of those who
// stay, the first one only and each.
func TestABystanderMayBeSentAwayOnce(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		const enough = 20 // further packets of the bystander, which show that it is left in peace
		for often, want := range map[int32]int{1: 0, 1000: 1} {
			ctx, cancel := context.WithTimeout(t.Context(), generous)
			defer cancel()
			c, err := begin(ctx, Options{Address: start(t, nw, reference.Options{}), Patience: generous, Found: func(finding.File) { cancel() }})
			if err != nil {
				t.Fatal(err)
			}
			var seen atomic.Int32
			c.timing.healthEvery = 5 * time.Millisecond
			c.o.Versions = []wire.Version{wire.V311}
			c.o.Address = serving(t, nw, map[wire.Type]string{
				wire.CONNECT: "\x20\x02\x00\x00", wire.SUBSCRIBE: "\x90\x03\x00\x01\x02", wire.PUBLISH: "\x50\x02\x00\x02", wire.PUBREL: "\x70\x02\x00\x02", wire.PINGREQ: "\xd0\x00",
			}, 0, func(packets int) bool {
				if packets <= 6 {
					return false
				}
				n := seen.Add(1)
				if n > often+enough {
					cancel()
				}
				return n <= often
			})
			c.watch(ctx)
			if errors.Is(ctx.Err(), context.DeadlineExceeded) || len(c.records) != want {
				t.Errorf("sent away %d times: %+v, %v", min(often, seen.Load()), c.snapshot().Findings, ctx.Err())
			}
		}
	})
}

// TestARefusalIsAnAnswer holds a server that is full against the oracles of health.
func TestARefusalIsAnAnswer(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		c, err := begin(t.Context(), Options{Address: start(t, nw, reference.Options{}), Patience: generous})
		if err != nil {
			t.Fatal(err)
		}
		c.o.Versions = []wire.Version{wire.V5}
		c.o.Address = serving(t, nw, map[wire.Type]string{wire.CONNECT: "\x20\x03\x00\x97\x00"}, 0, endless)
		if f := c.ill(t.Context()); len(f) > 0 || c.unwell(t.Context()) {
			t.Errorf("a server that is full is ill: %v", f)
		}
		if n := len(slices.DeleteFunc(c.summary.Notes, func(s string) bool { return !strings.Contains(s, "0x97") })); n != 1 {
			t.Errorf("%d notes say so", n)
		}
	})
}

// TestWhatIsLeftIsClearedAwayInTheEnd ends a conversation in the middle, as the time
// of a campaign does.
func TestWhatIsLeftIsClearedAwayInTheEnd(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		b := brokertest.Reference(brokertest.On(t, nw), reference.Options{})
		c, err := begin(t.Context(), Options{Address: at(nw, b.URL()), Patience: generous})
		if err != nil {
			t.Fatal(err)
		}
		s, err := script.Parse(strings.NewReader("A open 3.1.1\n" + resume311 + "A fence\npause 10s"))
		if err != nil {
			t.Fatal(err)
		}
		k := generate.Case{Script: s, Prefix: "a"}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go every(ctx, 10*time.Millisecond, func() {
			if slices.Contains(b.Holding().Sessions, "a") {
				cancel()
			}
		})
		c.play(ctx, k, oracle.Options{Address: c.o.Address, Patience: generous})
		k.Script = s[:3]
		if found := c.play(t.Context(), k, oracle.Options{Address: c.o.Address, Patience: generous}).found; len(found) > 0 {
			t.Errorf("the next conversation meets the Session: %v", found)
		}
	})
}

// This test replays a leak on a broker that can be
// started once.
func TestABrokerThatDoesNotComeBackIsNotJudged_Integration(t *testing.T) {
	tier.Integration(t)
	address, start := child(t)
	start.Args = append(proc.Shell(`test ! -e once && touch once && exec "$0"`), start.Args...)
	start.Dir = t.TempDir()
	f, err := finding.Read(strings.NewReader("mqttcheck-replay 1\noracle: leak\nkey: descriptors\nprefix: a\n-- script --\nA open 5\nA fin"))
	if err != nil {
		t.Fatal(err)
	}
	r, err := Replay(t.Context(), f, ReplayOptions{Address: address, Start: start, Patience: generous, Times: 1})
	if err == nil {
		t.Errorf("it happens: %v, %v", r.Happened, err)
	}
}

// This test begins with a broker that closes the
// connection of a client that publishes at QoS 2.
func TestALimitOnQoSIsNotAnnouncedInMQTT311_Integration(t *testing.T) {
	tier.Integration(t)
	proc.Need(t, "mosquitto")
	p, url, err := proc.StartMosquitto(t.Context(), t.TempDir(), "max_qos 1")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = p.Stop() }()
	c, err := begin(t.Context(), Options{Address: wire.Address{URL: url}, Patience: generous})
	if err != nil || len(c.o.Versions) != 2 {
		t.Errorf("spoken are %v, %v", c.o.Versions, err)
	}
}

// TestASlowAnswerIsAwaited has a server that takes longer for each acknowledgement than
// the fuzzer waits while it makes findings small, and one that never sends any.
func TestASlowAnswerIsAwaited(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		s, err := script.Parse(strings.NewReader("A open 3.1.1\n" + connect311 + publish1))
		if err != nil {
			t.Fatal(err)
		}
		answers := map[wire.Type]string{wire.CONNECT: "\x20\x02\x00\x00", wire.PINGREQ: "\xd0\x00", wire.PUBLISH: "\x40\x02\x00\x02"}
		for late, want := range map[time.Duration]int{500 * time.Millisecond: 0, time.Hour: 1} {
			c, err := begin(t.Context(), Options{Address: start(t, nw, reference.Options{}), Patience: generous, Shrink: time.Millisecond, timing: quick()})
			if err != nil {
				t.Fatal(err)
			}
			if want == 0 {
				c.timing.lateEnd = 3 * late
			}
			c.o.Address = serving(t, nw, answers, late, endless)
			k := generate.Case{Script: s, Prefix: "a"}
			p := c.play(t.Context(), k, oracle.Options{Address: serving(t, nw, answers, time.Hour, endless), Patience: generous})
			if len(p.found) != 1 {
				t.Fatalf("at first %v is found", p.found)
			}
			c.examine(t.Context(), p.sighting(p.found[0]), &family{})
			if n := len(c.records); n != want {
				t.Errorf("acknowledged after %s: %d findings, want %d", late, n, want)
			}
		}
	})
}

// This test has a broker that keeps something of each
// connection, whatever is said on it, as a pool does.
func TestWhatRisesAnywayIsNoLeakOfAConversation_Integration(t *testing.T) {
	tier.Integration(t)
	s, err := script.Parse(strings.NewReader("A open 3.1.1\n" + connect311 + subscribe1 + "A fin"))
	if err != nil {
		t.Fatal(err)
	}
	address, start := child(t, "leak-descriptor")
	c, err := begin(t.Context(), Options{Address: address, Start: start, Patience: generous, timing: quick()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.process.Stop() }()
	pool := metrics[0]
	pool.key = "pool"
	if each, leaks := c.leaks(t.Context(), s, "a", pool, 0); !leaks || !c.grows(t.Context(), s, "a", pool, each) {
		t.Errorf("it rises: %v, each time by %d, and is taken for a leak of the conversation", leaks, each)
	}
}
