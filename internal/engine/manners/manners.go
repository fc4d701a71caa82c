// Package manners turns what the user says about the care that a broker needs into the limits
// of a run.
package manners

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Settings are the flags of the same names. Zero stands for one that is not given.
type Settings struct {
	Safe           bool
	Preset         string
	MaxConnections int
	ConnectRate    int
	ReconnectGap   time.Duration
}

// The ranges of the settings. One permit of each kind is for control round trips.
const (
	least      = 2
	most       = 100_000
	longestGap = 10 * time.Second
)

// Apply returns a target with the limits. What is not given comes from the preset.
func (s Settings) Apply(t probe.Target) (probe.Target, error) {
	p, known := presets[s.Preset]
	switch {
	case !known && s.Preset != "":
		return t, fmt.Errorf("--preset %q: write one of %s", s.Preset, strings.Join(Presets(), ", "))
	case s.MaxConnections != 0 && (s.MaxConnections < least || s.MaxConnections > most):
		return t, fmt.Errorf("--max-connections %d: between %d and %d; one connection watches the broker beside the checks", s.MaxConnections, least, most)
	case s.ConnectRate != 0 && (s.ConnectRate < least || s.ConnectRate > most):
		return t, fmt.Errorf("--connect-rate %d: between %d and %d connections per second", s.ConnectRate, least, most)
	case s.ReconnectGap < 0 || s.ReconnectGap > longestGap:
		return t, fmt.Errorf("--reconnect-gap %s: between 0 and %s", s.ReconnectGap, longestGap)
	}
	size := permit.Size{Connections: cmp.Or(s.MaxConnections, p.load.Connections), Rate: cmp.Or(s.ConnectRate, p.load.Rate)}
	t.Exclusive = t.Exclusive && !s.Safe
	p.service.Preset = s.Preset
	t.Rules, t.Permits = guard.Rules{Safe: s.Safe, Service: p.service}, permit.New(size)
	t.ReconnectGap, t.Settle = cmp.Or(s.ReconnectGap, p.gap), cmp.Or(t.Settle, p.settle)
	return t, nil
}

// Divide splits the permits of a run into those of its control round trips and those of its
// checks, so that neither waits for the other. The error is that of ctx.
func Divide(ctx context.Context, all *permit.Pool) (control, checks *permit.Pool, err error) {
	size := all.Size()
	own := permit.Size{Connections: 1 + min(size.Connections/32, 1), Rate: min(max(size.Rate/8, 1), 24)}.Within(size)
	if control, err = all.Split(ctx, own); err == nil {
		checks, err = all.Split(ctx, permit.Size{Connections: size.Connections - own.Connections, Rate: size.Rate - own.Rate})
	}
	return control, checks, err
}

// Resolver looks up the addresses of a host, as net.Resolver does.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// lookupTime bounds the look-up of one name for the notice.
const lookupTime = 2 * time.Second

// Notice says what a run will do to a broker that is not on a loopback address, and is empty
// for one that is.
func Notice(ctx context.Context, r Resolver, t probe.Target) string {
	for _, url := range slices.Concat([]string{t.URL}, t.Also, t.Nodes, slices.Sorted(maps.Values(t.Variants))) {
		a, err := target.Parse(url)
		switch {
		case err != nil || !remote(ctx, r, a):
		case t.Rules.Safe:
			return fmt.Sprintf("%s is not a loopback address. With --safe this run sends only valid packets, below %s%s/, "+
				"and removes what it stores. --max-connections and --connect-rate bound its thousands of connections.", a.Host, t.TopicRoot(), t.RunID)
		default:
			return a.Host + " is not a loopback address. This run opens thousands of connections, sends malformed packets and " +
				"wrong credentials, and may subscribe to all topics; it can stall or crash the broker. For a broker in use, stop it and add --safe."
		}
	}
	return ""
}

// remote tells whether connections may go elsewhere than to loopback. To a name that does not
// exist none will.
func remote(ctx context.Context, r Resolver, a target.Address) bool {
	if _, err := netip.ParseAddr(a.Host); a.Local() || err == nil {
		return !a.Local()
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	found, err := r.LookupNetIP(ctx, "ip", a.Host)
	if lookup := (*net.DNSError)(nil); err != nil {
		return !errors.As(err, &lookup) || !lookup.IsNotFound
	}
	return slices.ContainsFunc(found, func(ip netip.Addr) bool { return !ip.Unmap().IsLoopback() })
}
