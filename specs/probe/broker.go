// Package probe is the scripted raw client that the specs drive a broker with.
//
// What a spec needs on the way (Connect, Subscribe, Publish, Delivery) ends it
// as inconclusive when the broker does not play along: set-up accuses nobody.
// What a spec is about it reads raw (Answer, Take, BeClosed) and judges with
// Expect.
package probe

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Broker is the broker under test, in one version of the protocol.
type Broker struct {
	Target
	Version wire.Version

	spec    *spec
	family  *spec // of a Stage: the spec that plays it
	witness *witness
	topics  string // how the Topic Names of the batch begin
	count   *int   // numbers topics and Client Identifiers
	pacer   *pacer
	variant bool     // the profile is that of another configuration
	direct  bool     // its clients connect to URL, and are not spread over the nodes
	stage   string   // in the Client Identifiers of a Stage; empty for a spec
	offer   []string // subprotocols of WebSocket; nil stands for mqtt
}

// New returns the broker at a target, spoken to in one version.
func New(t Target, v wire.Version) *Broker {
	t = t.withDefaults()
	t.Restart = recordingRestarts(t.Restart)
	topics := fmt.Sprintf("%s%s/%d-", t.TopicRoot(), t.RunID, t.Shard)
	return &Broker{Target: t, Version: v, witness: witnessAt(t, v), topics: topics, count: new(int), pacer: new(pacer)}
}

// Key returns the key of a statement in the version of the broker, for specs
// that both versions share: "MQTT-3.3.1-1" becomes "v5/MQTT-3.3.1-1".
func (b *Broker) Key(id string) string { return Prefix(b.Version) + "/" + id }

// V5 tells whether the broker is spoken to in MQTT 5.0.
func (b *Broker) V5() bool { return b.Version == wire.V5 }

// In returns the same broker spoken to in another version.
func (b *Broker) In(v wire.Version) *Broker {
	other := *b
	other.Version = v
	return &other
}

// speaking is In for a caller that does not change the result. It spares the copy if it can.
func (b *Broker) speaking(v wire.Version) *Broker {
	if v == b.Version {
		return b
	}
	return b.In(v)
}

// Variant returns the broker of the same kind with another configuration. The
// spec ends as a skip where there is none.
func (b *Broker) Variant(name string) *Broker {
	url, given := b.Variants[name]
	variant, _ := setup.VariantNamed(name)
	if !given {
		SkipFor("needs a broker that %s: %s", variant.Does, setup.AddVariant(name))
	}
	if why := b.unfit(name); why != "" {
		SkipFor("needs a broker that %s, but the variant %s %s: %s", variant.Does, name, why, setup.CorrectVariant(name))
	}
	other := *b
	other.URL = url
	if name == setup.Users || name == setup.Auth { // they have logins of their own
		other.Username, other.Password = "", nil
	}
	// Another configuration may have what this one lacks, but fixes nothing that is broken.
	other.Lacks, other.Features, other.variant = nil, maps.Clone(b.Features), true
	maps.DeleteFunc(other.Features, func(_ string, s Support) bool { return s.State != Broken && s.State != profile.Deferred })
	return &other
}

// unfit says why a variant cannot be used in the broker's version, if it cannot.
func (b *Broker) unfit(name string) string { return b.Unfit[Prefix(b.Version)+":"+name] }

// Either returns the variant where there is one, and otherwise the broker
// itself: for specs whose matter most brokers do not show by default.
func (b *Broker) Either(name string) *Broker {
	if _, ok := b.Variants[name]; ok && b.unfit(name) == "" {
		return b.Variant(name)
	}
	return b
}

// At returns the same broker at another of its addresses.
func (b *Broker) At(url string) *Broker {
	other := *b
	other.URL, other.direct = url, true
	return &other
}

// Lacking ends the spec as unsupported when the broker has not the feature
// ("retain", "wildcard", "shared", "subscription-ids", "qos1", "qos2", "sys"), and as
// Require does when the profile has it as absent or broken.
func (b *Broker) Lacking(features ...string) {
	for _, f := range features {
		if why, ok := b.Lacks[Prefix(b.Version)+":"+f]; ok {
			Unsupported("%s", why)
		}
	}
	for _, f := range features {
		b.Require(Feature(f))
	}
}

// Lack ends the spec as unsupported since the broker has not the feature, and spares the
// specs that this batch still runs the wait for it.
func (b *Broker) Lack(feature, why string) {
	if b.Lacks == nil {
		b.Lacks = map[string]string{}
	}
	b.Lacks[Prefix(b.Version)+":"+feature] = why
	Unsupported("%s", why)
}

// Topic returns a Topic Name that no other spec uses. The parts are appended
// as further levels; without any it has one level of its own.
func (b *Broker) Topic(parts ...string) string {
	*b.count++
	topic := fmt.Sprintf("%s%d", b.topics, *b.count)
	return strings.Join(append([]string{topic}, parts...), "/")
}

// DollarTopic returns a Topic Name that starts with a $ and that no other
// spec uses.
func (b *Broker) DollarTopic(parts ...string) string { return "$" + b.Topic(parts...) }

// ClientID returns a Client Identifier that no other spec uses. Without an IDPrefix it has
// at most 23 letters and digits, which every server has to take [v311/MQTT-3.1.3-5].
func (b *Broker) ClientID() string {
	*b.count++
	return fmt.Sprintf("%s%s%d", b.clientIDs(), b.stage, *b.count)
}

// longestID is the length up to which every server takes a Client Identifier.
const longestID = 23

// clientIDs returns how the Client Identifiers of the batch begin.
func (b *Broker) clientIDs() string { return fmt.Sprintf("%s%sx%dx", b.IDRoot(), b.RunID, b.Shard) }

// Option changes the CONNECT of an ordinary client.
type Option func(b *Broker, p *wire.Connect)

// Persistent asks for a session that outlives the connection: Clean Session 0,
// in MQTT 5.0 with a Session Expiry Interval of an hour.
func Persistent(b *Broker, p *wire.Connect) {
	p.CleanStart = false
	if b.V5() {
		p.Properties = append(p.Properties, wire.Property{ID: wire.SessionExpiryInterval, Int: 3600})
	}
}

// ID sets the Client Identifier.
func ID(id string) Option { return func(_ *Broker, p *wire.Connect) { p.ClientID = id } }

// WithWill sets the will message.
func WithWill(w wire.Will) Option { return func(_ *Broker, p *wire.Connect) { p.Will = &w } }

// KeepAlive sets the Keep Alive in seconds of the protocol.
func KeepAlive(seconds uint16) Option {
	return func(_ *Broker, p *wire.Connect) { p.KeepAlive = seconds }
}

// Properties adds properties of MQTT 5.0 to the CONNECT.
func Properties(ps ...wire.Property) Option {
	return func(_ *Broker, p *wire.Connect) { p.Properties = append(p.Properties, ps...) }
}

// Credentials sets user name and password.
func Credentials(user, password string) Option {
	return func(_ *Broker, p *wire.Connect) { p.Username, p.Password = &user, []byte(password) }
}

// ConnectPacket returns the CONNECT of an ordinary client, for specs that
// send it themselves: a new clean session, a Keep Alive that no spec outlasts. One
// that asks for a stored Session first lets the broker pass on what was published.
func (b *Broker) ConnectPacket(options ...Option) wire.Connect {
	p := b.plainConnect(b.ClientID())
	for _, o := range options {
		o(b, &p)
	}
	if !p.CleanStart {
		b.spec.passedOn()
	}
	return p
}

func (b *Broker) plainConnect(id string) wire.Connect {
	return peer.Connect(id, b.OrdinaryKeepAlive(b.Version), b.Username, b.Password)
}

// Connect opens a connection, sends CONNECT and waits until it is accepted.
func (b *Broker) Connect(name string, options ...Option) *Client {
	c := b.Open(name)
	c.Send(b.ConnectPacket(options...))
	answer := c.Answer(wire.CONNACK)
	ack, ok := answer.Packet.(wire.Connack)
	if answer.Closed || ok && ack.Code != 0 {
		b.takesSize(name, c.connect)
	}
	if answer.Closed || ok && (NoRoom(b.Version, ack.Code) || ack.Code != 0 && b.tookPlainConnect()) {
		b.spec.turnAway(len(options) == 0) // else it may be for what the CONNECT asks
	}
	if !ok {
		Inconclusive("%s: the set-up needs CONNACK, but %s", name, answer.GomegaString())
	}
	if ack.Code == packetTooLarge && b.V5() {
		Unsupported("%s: the broker accepts no CONNECT as long as this one: CONNACK has code 0x%02x", name, ack.Code)
	}
	if w := c.connect.Will; ack.Code != 0 && !NoRoom(b.Version, ack.Code) && w != nil && len(w.Payload) == 0 { // [v5/3.1.4]
		Unsupported("%s: the broker refuses a will without a payload: CONNACK has code 0x%02x", name, ack.Code)
	}
	if ack.Code != 0 {
		Inconclusive("%s: the set-up needs an accepted CONNECT, but CONNACK has code 0x%02x", name, ack.Code)
	}
	c.Lasts()
	return c
}

// tookPlainConnect tells whether the profile was measured in this version, and so with
// CONNECT packets that the broker accepted.
func (b *Broker) tookPlainConnect() bool {
	_, measured := b.Features[QoS1.Key(b.Version)]
	return measured && !b.variant
}

// takesSize ends the spec where a client is turned away for its Maximum Packet Size: a
// server may ask for room for more than that. [v5/3.1.4]
func (b *Broker) takesSize(name string, p wire.Connect) {
	size, given := p.Properties.First(wire.MaximumPacketSize)
	if !given {
		return
	}
	taken := func(p wire.Connect) bool {
		p.ClientID = b.ClientID()
		twin := b.Open(name + " again")
		twin.Send(p)
		ack, ok := twin.Answer(wire.CONNACK).Packet.(wire.Connack)
		return ok && ack.Code == 0
	}
	free := p
	free.Properties = slices.DeleteFunc(slices.Clone(p.Properties), func(q wire.Property) bool { return q.ID == wire.MaximumPacketSize })
	if taken(free) && !taken(p) { // else there was no room for a moment
		Unsupported("%s: the broker accepts no client with a Maximum Packet Size of %d", name, size.Int)
	}
}

// packetTooLarge is a code of CONNACK. [v5/3.2.2.2-connack-code-95]
const packetTooLarge = 0x95

// Open opens a network connection and sends nothing on it.
func (b *Broker) Open(name string) *Client {
	c, err := b.dial(b.URL, name, b.spec.trace)
	if sockerr.Exhausted(err) {
		Inconclusive("this machine is out of ports or file descriptors: %v", err)
	}
	if err != nil {
		Inconclusive("the broker is gone: %v", err)
	}
	b.enlist(c)
	return c
}

// enlist takes a connection into the bookkeeping of the spec.
func (b *Broker) enlist(c *Client) {
	if !b.spec.enlist(c) {
		_ = c.conn.Close()
		rest()
	}
}

func (b *Broker) dial(url, name string, trace *wire.Trace) (*Client, error) {
	if b.Rules.Safe && b.offer != nil && !slices.Contains(b.offer, wire.Subprotocol) {
		b.refuse(guard.Unsafe("open a WebSocket without the subprotocol mqtt"))
	}
	ctx, done := b.permit(context.Background())
	defer done()
	ctx, cancel := context.WithTimeout(ctx, b.Timeout+DefaultTimeout)
	defer cancel()
	return b.dialContext(ctx, url, name, trace)
}

func (b *Broker) dialContext(ctx context.Context, url, name string, trace *wire.Trace) (*Client, error) {
	if b.spec != nil && trace == b.spec.trace {
		name = b.spec.distinct(name)
	}
	return b.dialWith(ctx, url, wire.Options{Name: name, Trace: trace})
}

func (b *Broker) dialWith(ctx context.Context, url string, o wire.Options) (*Client, error) {
	o.Version, o.Guard = b.Version, b.Guard(b.Version)
	address := b.Address()
	address.URL, address.Subprotocols = url, b.offer
	if o.Node = b.nodeFor(url, o.Trace != nil); o.Node > 0 {
		address.URL = b.Nodes[o.Node-1]
	}
	conn, err := wire.Dial(ctx, address, o)
	if sockerr.Exhausted(err) && b.spec != nil && o.Name != cleanerName {
		b.spec.shortage.Store(true)
	}
	if err != nil {
		return nil, err
	}
	return &Client{b: b, name: o.Name, url: url, node: o.Node, conn: conn, guard: o.Guard, granted: map[string]byte{}}, nil
}

// Seconds returns n seconds of the protocol as time.
func (b *Broker) Seconds(n float64) time.Duration { return time.Duration(n * float64(b.Second)) }

// ServerKeepAlive tells whether the CONNACK that a client got replaces the
// Keep Alive that it asked for.
func (b *Broker) ServerKeepAlive(c *Client) bool {
	seconds, given := c.Announced(wire.ServerKeepAlive)
	return given && uint16(seconds) != c.connect.KeepAlive
}
