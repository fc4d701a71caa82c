// Package client is the reference client: an MQTT 3.1.1 and 5.0 client that follows the echo
// contract, and that can be given deliberate defects to prove that a check of clients can fail.
//
// Under the echo contract a client connects with a persistent Session and reconnects after any loss
// or refusal. It subscribes to in/# at QoS 2 whenever the server has no Session for it. It publishes
// each message on in/X again on out/X, with the same payload, QoS and RETAIN.
//
// A [Policy] selects among the behaviours that the specification permits. A [Defect] violates the
// specification. Without defects the client obeys every MUST and SHOULD that binds a client.
package client

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// Config says where the client connects and how it behaves.
type Config struct {
	// URL is the address of the server. Its scheme is mqtt, mqtts, ws or wss.
	URL string
	// Version is the version of MQTT.
	Version packet.Version
	// KeepAlive is the Keep Alive of CONNECT, in seconds.
	KeepAlive uint16
	// CAFile names a PEM file of the authorities that TLS trusts; "" trusts those of the system.
	CAFile string
	// Defects are deliberate faults, by name; see [Defects].
	Defects []string
	// Policies are values of policies, by name; see [Policies]. A value that a defect needs takes
	// precedence.
	Policies map[string]string

	onNetwork
}

// onNetwork is embedded where tests replace the network. It exports nothing.
type onNetwork = network.Setting

// Validate reports an unknown defect, policy or value of a policy. It looks at no other field.
func (c Config) Validate() error {
	for _, name := range c.Defects {
		if _, err := findDefect(name); err != nil {
			return err
		}
	}
	return validatePolicies(c.Policies)
}

// Run follows the echo contract until ctx ends, and then returns nil. It returns an error only for
// a wrong Config.
func Run(ctx context.Context, c Config) error {
	cl, err := newClient(c)
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		if link, err := cl.dialer.dial(ctx, &cl.faults); err == nil {
			newConnection(cl, link).run(ctx)
		}
		select {
		case <-ctx.Done():
		case <-time.After(cl.policy.reconnectDelay):
		}
	}
	return nil
}

// client is what survives a connection. Only the goroutine of Run uses it.
type client struct {
	version          packet.Version
	keepAliveSeconds uint16
	dialer           *dialer
	policy           policy
	faults           faults

	id          string // the key to the Session [v5/MQTT-3.1.3-2] [v311/MQTT-3.1.3-2]
	session     session
	startClean  bool   // the next CONNECT asks for a new Session
	lastID      uint16 // the Packet Identifier that was given out last
	connections int    // how many were opened, including the current connection
}

func newClient(c Config) (*client, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if c.Version != packet.V311 && c.Version != packet.V5 {
		return nil, fmt.Errorf("protocol level %d is neither 4 (MQTT 3.1.1) nor 5 (MQTT 5.0)", c.Version)
	}
	dialer, err := newDialer(c)
	if err != nil {
		return nil, err
	}
	cl := &client{version: c.Version, keepAliveSeconds: c.KeepAlive, dialer: dialer, session: newSession()}

	chosen := map[string]string{}
	maps.Copy(chosen, c.Policies)
	for _, d := range defects {
		if d.isAmong(c.Defects) && d.appliesTo(c.Version) {
			maps.Copy(chosen, d.policies())
			d.apply(&cl.faults)
		}
	}
	cl.policy = newPolicy(c.Version, chosen)
	cl.startClean, cl.lastID = cl.policy.firstClean, cl.policy.idBeforeFirst
	if !cl.policy.emptyClientID {
		cl.id = newClientID()
	}
	return cl, nil
}

// newClientID returns an identifier that every server accepts, and that no earlier run has used.
func newClientID() string { return "echo" + rand.Text()[:12] }

func (cl *client) v5() bool { return cl.version == packet.V5 }

func ptr[T any](v T) *T { return &v }

// valueOr returns the value of a property, or its default where it is absent.
func valueOr[T any](property *T, absent T) T {
	if property == nil {
		return absent
	}
	return *property
}
