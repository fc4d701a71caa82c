package preflight

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Unfit measures the variant at the target's URL. It returns, by the keys of those
// versions in which the variant is not as its name says, a text that continues "the
// variant NAME". The error says that it cannot be used at all.
func Unfit(ctx context.Context, t probe.Target, variant setup.Variant, versions []string) (map[string]string, error) {
	v5 := probe.Prefix(wire.V5)
	if variant.Name == setup.Redirects || variant.Name == setup.Auth { // they may refuse an ordinary client
		if r := greet(ctx, t, wire.V5); r.shape == unreachable || r.shape == foreign {
			return nil, fmt.Errorf("cannot reach %s: %s", target.Mask(t.URL), r.seen)
		}
		return nil, nil
	}
	if variant.Property != "" && variant.Name != setup.NoWildcards {
		if !slices.Contains(versions, v5) {
			return nil, nil
		}
		versions = []string{v5}
	}
	o, err := Run(ctx, t, versions)
	if err != nil {
		return nil, err
	}
	unfit := map[string]string{}
	for _, v := range versions {
		if why := o.contradicts(variant, t.URL, protocol.Of(v)); why != "" {
			unfit[v] = why
		}
	}
	return unfit, nil
}

// contradicts says how a profile differs from what the name of a variant says, if it does.
func (o Profile) contradicts(variant setup.Variant, url string, v protocol.Version) string {
	address, _ := target.Parse(url)
	state := func(f probe.Feature) probe.SupportState { return o.Features[f.Key(v.Wire)].State }
	switch {
	case !o.Offered[v.Key]:
		return "does not offer MQTT " + v.Number
	case variant.Name == setup.WebSocket && !address.WebSocket(), variant.Name == setup.TLS && !address.Secure():
		return "has the scheme " + address.Scheme
	case variant.Property == "":
		return ""
	case v.Wire != wire.V5:
		if state(probe.Wildcards) == probe.Works {
			return "serves wildcards in MQTT " + v.Number
		}
		return ""
	case variant.Name == setup.MaxQoS0 && state(probe.QoS1) == probe.Broken, variant.Name == setup.MaxQoS1 && state(probe.QoS2) == probe.Broken:
		return "" // it has the limit, and a check shows that it does not announce it
	}
	return variant.Contradiction(o.Announced)
}

// Admits tells whether the broker accepts the target's login.
func Admits(ctx context.Context, t probe.Target, v wire.Version) bool {
	c := admit(ctx, t, v, plainConnect(t))
	if c != nil {
		c.leave()
	}
	return c != nil
}

// Forwards tells whether the broker treats a message on a topic as any other: it forwards
// it, and gives its publisher no sign of a refusal.
func Forwards(ctx context.Context, t probe.Target, v wire.Version, topic string) bool {
	var clients [2]*client
	all := t.Permits
	var err error
	if t.Permits, err = all.Split(ctx, permit.Size{Connections: len(clients), Rate: len(clients)}); err != nil {
		return false
	}
	defer all.Join(t.Permits)
	for i := range clients {
		if clients[i] = admit(ctx, t, v, plainConnect(t)); clients[i] == nil {
			return false
		}
		defer clients[i].leave()
	}
	sub, pub, payload := clients[0], clients[1], newID(t)
	if code, answered := sub.subscribe(wire.Subscription{Filter: topic, QoS: 1}); !answered || code >= 0x80 {
		return false
	}
	if ack, answered := pub.publish(wire.Publish{Topic: topic, QoS: 1, Payload: payload}, t.Timeout); !answered || refuses(ack) {
		return false
	}
	_, came := sub.await(t.Timeout, carrying(payload))
	return came
}

// LacksMethod says why the broker does not seem to offer an Authentication Method, if it does not.
func LacksMethod(ctx context.Context, t probe.Target, m probe.AuthMethod) string {
	if t.Rules.Safe { // no check will use it
		return ""
	}
	t.Username, t.Password = "", nil
	var data []byte
	if len(m.Steps) > 0 {
		data = m.Steps[0]
	} else if strings.HasPrefix(m.Name, "SCRAM-") {
		data = []byte("n,,n=" + strings.NewReplacer("=", "=3D", ",", "=2C").Replace(m.Username) + ",r=" + newID(t))
	}
	switch r, came := beginMethod(ctx, t, m.Name, data); {
	case !came:
		return "the broker does not answer a CONNECT with " + m.Name
	case r.Type == wire.AUTH:
	case !succeeds(r):
		return fmt.Sprintf("the broker refuses %s at once: %s", m.Name, r.Packet)
	default:
		if r, came := beginMethod(ctx, t, "no-such-method", nil); came && r.Type == wire.CONNACK && succeeds(r) {
			return "the broker accepts " + m.Name + " without an exchange, as it does a method that does not exist"
		}
	}
	return ""
}

// beginMethod returns the answer to a CONNECT with an Authentication Method.
func beginMethod(ctx context.Context, t probe.Target, method string, data []byte) (wire.Received, bool) {
	o := wire.Options{Name: "preflight", Version: wire.V5, MaxPacket: replyLimit, Guard: t.Guard(wire.V5)}
	conn, err := dial(ctx, t, o, max(t.Timeout, probe.DefaultTimeout))
	if err != nil {
		return wire.Received{}, false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	c, p := &client{conn: conn}, plainConnect(t)
	p.Properties = (&probe.Exchange{Method: probe.AuthMethod{Name: method}}).Properties(data)
	c.send(p)
	defer c.send(wire.Disconnect{})
	return c.await(max(t.Timeout, refusalWait), func(r wire.Received) bool { return r.Type == wire.AUTH || r.Type == wire.CONNACK })
}
