package campaign

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// serveEnv makes the test binary a broker: the address, its defects, and its
// policies, NAME=VALUE. data=DIR makes it durable.
const serveEnv = "MQTTCHECK_FUZZ_SERVE"

func TestMain(m *testing.M) {
	if address, defects, ok := strings.Cut(os.Getenv(serveEnv), " "); ok {
		serve(address, strings.Fields(defects))
		return
	}
	os.Exit(m.Run())
}

func serve(address string, settings []string) {
	o := reference.Options{Listen: []string{"mqtt://" + address}, Policies: map[string]string{}}
	for _, s := range settings {
		if name, value, policy := strings.Cut(s, "="); name == "data" {
			o.Data = value
		} else if policy {
			o.Policies[name] = value
		} else {
			o.Defects = append(o.Defects, s)
		}
	}
	b, err := reference.Start(o)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	over := make(chan os.Signal, 1)
	signal.Notify(over, os.Interrupt, syscall.SIGTERM)
	<-over
	_ = b.Close()
}

// child is the reference broker in a process of its own.
func child(t testing.TB, settings ...string) (wire.Address, *proc.Command) {
	t.Helper()
	port, err := proc.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	address := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	return wire.Address{URL: "mqtt://" + address}, &proc.Command{
		Args: []string{os.Args[0]}, Env: []string{serveEnv + "=" + address + " " + strings.Join(settings, " ")},
		Address: address, Grace: time.Second, Ready: generous,
	}
}

// onNetworkFor runs a test in virtual time, unless its broker has to be a process.
func onNetworkFor(t *testing.T, process bool, f func(*testing.T, network.Network)) {
	if process {
		f(t, network.System)
	} else {
		virtual.Test(t, f)
	}
}

// virtualRate limits the test cases per second of virtual time. Without it the search would play
// thousands while a finding is confirmed with pauses.
const virtualRate = 10

// needsProcess tells whether a defect crashes the broker, hangs it or shows in its resources.
func needsProcess(t *testing.T, defect string) bool {
	d, err := core.LookupDefect(defect)
	if err != nil {
		t.Fatal(err)
	}
	return d.Shows == core.Fuzz
}

// planted are faults of the reference broker that the fuzzer has to find, with
// what it finds, the packets that its smallest script may have, and the
// conversations that it may take. Those of every plain run of the tests are
// marked.
var planted = []struct {
	defect, oracle, key string
	packets             int
	most                int
	plain               bool
}{
	{"crash-subscribe-without-options", oracle.Crash, "process-", 2, 3000, true},
	{"crash-property-length", oracle.Crash, "process-", 2, 3000, false},
	{"crash-before-connect", oracle.Crash, "process-", 1, 3000, false},
	{"crash-share-without-filter", oracle.Crash, "process-", 2, 3000, false},
	{"crash-takeover-with-qos2-in-flight", oracle.Crash, "process-", 3, 3000, false},
	{"crash-unknown-alias", oracle.Crash, "process-", 2, 6000, false},
	{"hang-deep-filter", oracle.Hang, "broker", 2, 3000, false},
	{"hang-empty-unsubscribe-filter", oracle.Hang, "broker", 2, 12000, false},
	{"hang-share-without-member", oracle.Hang, "broker", 4, 3000, false},
	{"hang-busy-after-half-close", oracle.Hang, Busy, 1, 3000, false},
	{"leak-inbound-qos2", oracle.Leak, "memory", 3, 6000, false},
	{"leak-unsubscribed", oracle.Leak, "memory", 5, 12000, false},
	{"leak-will", oracle.Leak, "memory", 4, 12000, false},
	{"leak-descriptor", oracle.Leak, "descriptors", 2, 6000, false},

	{"delivered-at-granted-qos", oracle.Model, "qos-too-high", 6, 1000, false},
	{"unsubscribe-ignored", oracle.Model, "undue-delivery", 8, 3000, false},
	{"plus-many-levels", oracle.Model, "undue-delivery", 6, 3000, false},
	{"suback-missing", oracle.Model, "unanswered-suback", 4, 1000, false},
	{"qos1-unacknowledged", oracle.Model, "unanswered-puback", 4, 1000, false},
	{"session-present-always", oracle.Model, "session-present-unknown", 4, 1000, false},
	{"no-local-ignored", oracle.Model, "no-local", 4, 3000, true},
	{"dup-always", oracle.Model, "dup-first", 4, 1000, false},
	{"always-clean", oracle.Model, "session-lost", 3, 3000, false},
	{"will-after-disconnect", oracle.Model, "will-after-disconnect", 5, 6000, false},
	{"qos1-forgotten", oracle.Model, "not-sent-again", 6, 3000, false},
	{"qos2-forgotten-on-drop", oracle.Model, "too-many-copies", 6, 12000, false},
	{"session-subscriptions-lost", oracle.Model, "lost-on-resume", 6, 6000, false},
	{"user-properties-sorted", oracle.Model, "property-user-property", 4, 6000, false},
	{"takeover-ignored", oracle.Model, "takeover-ignored", 3, 6000, false},
}

func TestPlantedFaultsAreFound_Integration(t *testing.T) {
	tier.Integration(t)
	if testing.Short() {
		t.Skip("it takes seconds")
	}
	if !*all {
		t.Parallel()
	}
	for _, p := range planted {
		if !*all && !p.plain {
			continue
		}
		t.Run(p.defect, func(t *testing.T) {
			onNetworkFor(t, needsProcess(t, p.defect), func(t *testing.T, nw network.Network) {
				found, s, o := seek(t, nw, p.defect, p.oracle, p.key, uint64(p.most), *all)
				if found == nil {
					t.Fatalf("%d conversations in %.0f s, not found; found: %+v", s.Conversations, s.Seconds, s.Findings)
				}
				if n := found.Script.Packets(); n > p.packets {
					t.Errorf("%d packets are left, more than %d", n, p.packets)
				}
				t.Logf("after %d conversations and %.0f s: %s, %s, %d packets, %d bytes\n%s", s.Conversations, s.Seconds, found.About, found.Minimised, found.Script.Packets(), found.Script.Size(), found.Script)
				t.Logf("minimiser: %s: %d packets, the smallest known script has %d; %d plays", p.defect, found.Script.Packets(), smallest(t, p.defect).Packets(), found.Plays)
				replays := 10
				if !*all {
					replays = 2
				}
				for n := range replays {
					again, err := Replay(t.Context(), *found, o)
					if err != nil || !again.Happened {
						t.Fatalf("playing %d: it does not happen: %v\n%s", n+1, err, again.Observed)
					}
				}
			})
		})
	}
}

// seek has conversations with a broker that has a defect until it is found. It
// returns how a finding is to be played again. Only asShipped has the waits and limits
// of the command line.
func seek(t *testing.T, nw network.Network, defect, oracle, key string, most uint64, asShipped bool) (*finding.File, Summary, ReplayOptions) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	o := Options{Seed: 1, Most: most}
	if !asShipped {
		o.Patience, o.Shrink, o.timing = generous, 5*time.Minute, quick()
	}
	if needsProcess(t, defect) {
		o.Address, o.Start = child(t, defect)
	} else {
		o.Address, o.Rate = start(t, nw, reference.Options{Defects: []string{defect}}), virtualRate
	}
	var mu sync.Mutex
	var found *finding.File
	o.Found = func(f finding.File) {
		mu.Lock()
		defer mu.Unlock()
		if f.Oracle == oracle && strings.HasPrefix(f.Key, key) && found == nil {
			found = &f
			stop()
		}
	}
	s, err := Run(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	r := ReplayOptions{Address: o.Address, Start: o.Start, Patience: o.Patience, Times: 1, timing: o.timing}
	if asShipped {
		r.Patience, r.Times = time.Second, 3
	}
	return found, s, r
}
