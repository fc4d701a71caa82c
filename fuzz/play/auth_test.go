package play

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/auth"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestThePlayerCompletesAnAuthentication(t *testing.T) {
	virtual.Test(t, func(t *testing.T, nw network.Network) {
		address := start(t, nw, reference.Options{
			Users: []core.User{{Name: "user", Password: "secret"}}, Policies: map[string]string{"auth-secret": reference.AuthSecret},
		})
		methods := auth.Methods{{Name: reference.ScramMethod, Username: "user", Password: "secret"}, {Name: reference.AuthMethod, Password: reference.AuthSecret}}
		for _, name := range methods.Names() {
			ps := wire.Properties{{ID: wire.AuthenticationMethod, Str: name}}
			l := Play(t.Context(), script.Script{
				{Op: script.Open, Version: wire.V5},
				{Op: script.Send, Bytes: wire.Bytes(wire.V5, wire.Connect{ClientID: "a", Properties: ps})},
				{Op: script.Send, Bytes: wire.Bytes(wire.V5, wire.Auth{Code: reauthenticate, Properties: ps})},
			}, Options{Address: address, Login: &Login{Enhanced: methods}, Patience: generous})
			var got []string
			for _, e := range l.Events {
				if e.Kind == Received && e.Packet.Type != wire.PINGRESP {
					got = append(got, fmt.Sprintf("%s %x", e.Packet.Type, wire.Codes(e.Packet.Packet)))
				}
				if e.Kind == Sent && wire.Type(e.Bytes[0]>>4) != wire.PINGREQ && !bytes.HasSuffix(bytes.TrimSuffix(e.Bytes, []byte("\x00\x01a")), []byte(name)) {
					t.Errorf("%s: the log has Authentication Data: %q", name, e.Bytes)
				}
			}
			if want := []string{"AUTH 18", "CONNACK 00", "AUTH 18", "AUTH 00"}; !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	})
}
