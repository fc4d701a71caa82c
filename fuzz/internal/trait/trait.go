// Package trait says in a few stable words what a script does. The traits of a minimised
// script are the conditions of its finding: a test case that has them all may show it again.
// The words are stored in baselines, and are never changed.
package trait

import (
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Set is the traits of a script.
type Set struct {
	has      map[string]bool
	breaches []string // in the order in which they are sent
}

// BeforeConnect is the trait of a connection that begins with another packet than CONNECT.
const BeforeConnect = "before-connect"

// routes are the ways of a message that brokers implement separately.
var routes = []string{
	"alias", "disconnect-code", "expiry", "overlap", "qos2", "reconnect", "restart", "resubscribe", "retain", "second-connect",
	"share", "size-limit", "unsubscribe", "wildcard", "will", "will-delay", "window",
}

// Has tells whether the script has all of some traits.
func (s Set) Has(traits []string) bool {
	return !slices.ContainsFunc(traits, func(t string) bool { return !s.has[t] })
}

// Routes returns the special ways that messages take in the script.
func (s Set) Routes() []string {
	return slices.DeleteFunc(slices.Clone(routes), func(t string) bool { return !s.has[t] })
}

// Trigger returns what sets the script apart from harmless ones, if it kills a broker: its
// violations of the protocol or, without any, all that it does.
func (s Set) Trigger() []string {
	if len(s.breaches) > 0 {
		return slices.Compact(slices.Sorted(slices.Values(s.breaches)))
	}
	return slices.Sorted(maps.Keys(s.has))
}

// LastBreach returns the last violation of the protocol; nothing if there is none.
func (s Set) LastBreach() []string { return slices.Clone(s.breaches[max(0, len(s.breaches)-1):]) }

// Of returns the traits of a script.
func Of(s script.Script) Set {
	set := Set{has: map[string]bool{}}
	for _, st := range s {
		set.note("hold", st.Op == script.Hold || st.Op == script.HoldPubcomp)
		set.note("stall", st.Op == script.Stall)
		set.note("restart", st.Op == script.Restart)
		set.note("frames", len(st.Frames) > 0)
		set.note("pause", st.Op == script.Pause && st.Pause >= time.Second)
		set.note("rst", st.Op == script.Reset)
	}
	sessions, filtersOn := map[string]map[string]bool{}, map[*stream]map[string]bool{}
	for _, f := range Frames(s) {
		if breach := f.breach(); breach != "" {
			set.has[breach], set.breaches = true, append(set.breaches, breach)
		}
		if f.Packet == nil {
			continue
		}
		set.has[f.kind().String()] = true
		switch p := f.Packet.(type) {
		case wire.Connect:
			again := f.first && p.ClientID != "" && sessions[p.ClientID] != nil
			set.note("reconnect", again)
			if !again || p.CleanStart {
				sessions[p.ClientID] = map[string]bool{}
			}
			filtersOn[f.on] = sessions[p.ClientID]
			set.note("persistent", !p.CleanStart || has(p.Properties, wire.SessionExpiryInterval))
			set.note("size-limit", has(p.Properties, wire.MaximumPacketSize))
			set.note("window", has(p.Properties, wire.ReceiveMaximum))
			if w := p.Will; w != nil {
				set.has["will"] = true
				set.note("will-delay", w.Properties.Number(wire.WillDelayInterval, 0) > 0)
				set.message(w.QoS, w.Retain, w.Properties)
			}
		case wire.Publish:
			set.message(p.QoS, p.Retain, p.Properties)
			set.note("large", len(p.Payload) > 256)
		case wire.Subscribe:
			for _, sub := range p.Subscriptions {
				set.note("share", strings.HasPrefix(sub.Filter, "$share/"))
				set.note("wildcard", strings.ContainsAny(sub.Filter, "+#"))
				if filters := filtersOn[f.on]; filters != nil {
					set.note("resubscribe", filters[sub.Filter])
					filters[sub.Filter] = true
					set.note("overlap", len(filters) > 1)
				}
			}
			set.note("subscription-id", has(p.Properties, wire.SubscriptionIdentifier))
		case wire.Unsubscribe:
			set.has["unsubscribe"] = true
			for _, filter := range p.Filters {
				delete(filtersOn[f.on], filter)
			}
		case wire.Disconnect:
			const withWill = 0x04
			set.note("disconnect-code", p.Code != 0 && p.Code != withWill)
		}
	}
	return set
}

func (s Set) note(trait string, holds bool) {
	if holds {
		s.has[trait] = true
	}
}

func (s Set) message(qos byte, retain bool, ps wire.Properties) {
	s.note("acknowledged", qos > 0)
	s.note("qos2", qos == 2)
	s.note("retain", retain)
	s.note("properties", len(ps) > 0)
	s.note("alias", has(ps, wire.TopicAlias))
	s.note("expiry", has(ps, wire.MessageExpiryInterval))
}

func has(ps wire.Properties, id wire.PropertyID) bool {
	_, ok := ps.First(id)
	return ok
}

// breach names the way in which a frame violates the protocol, or is at its limits.
func (f Frame) breach() string {
	switch {
	case !f.whole:
		return "unfinished-packet"
	case f.first && f.kind() != wire.CONNECT:
		return BeforeConnect
	case !f.first && f.kind() == wire.CONNECT:
		return "second-connect"
	}
	if how := f.flaw(); how != "" {
		return strings.ReplaceAll(f.kind().String(), " ", "-") + ":" + how
	}
	return ""
}

func (f Frame) flaw() string {
	if f.err != nil {
		for _, kind := range [][2]string{{"ropert", "properties"}, {"surplus", "surplus"}, {"ends", "short"}} {
			if strings.Contains(f.err.Error(), kind[0]) {
				return kind[1]
			}
		}
		return "malformed"
	}
	const deep = 64
	for _, name := range f.Topics() {
		group, shared := strings.CutPrefix(name, "$share")
		switch p, publishes := f.Packet.(wire.Publish); {
		case name == "" && publishes && has(p.Properties, wire.TopicAlias):
		case name == "":
			return "empty-topic"
		case !utf8.ValidString(name) || strings.ContainsRune(name, 0):
			return "text"
		case strings.Count(name, "/") > deep:
			return "deep-topic"
		case shared && (strings.Count(group, "/") < 2 || strings.HasSuffix(group, "/") && strings.Count(group, "/") == 2 || strings.HasPrefix(group, "//")):
			return "share"
		}
	}
	switch p := f.Packet.(type) {
	case wire.Publish:
		if f.strangeAlias {
			return "alias"
		}
		if p.Properties = nil; !legal(f.raw, f.Version) && f.raw[0] == wire.Bytes(f.Version, p)[0] && legal(wire.Bytes(f.Version, p), f.Version) {
			return "property-value"
		}
	case wire.Auth:
		return ""
	}
	if f.raw[0] != wire.Bytes(f.Version, f.Packet)[0] {
		return "flags"
	}
	if !legal(f.raw, f.Version) {
		return "invalid"
	}
	return ""
}

func legal(raw []byte, v wire.Version) bool {
	_, ok := transcript.Legal(raw, v, "")
	return ok
}
