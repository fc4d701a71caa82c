package proof

import (
	"bytes"
	"io"
	"net"
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// forger changes the server signature of SCRAM in a CONNACK.
type forger struct{ io.Writer }

func (f forger) Write(b []byte) (int, error) {
	if i := bytes.Index(b, []byte("v=")); i > 0 && wire.Type(b[0]>>4) == wire.CONNACK {
		b = bytes.Clone(b)
		copy(b[i:], "v=AAAAAAAA")
	}
	return f.Writer.Write(b)
}

func TestAWrongServerSignatureIsNoSuccess(t *testing.T) {
	const check = "v5/4.12/method-repeated"
	virtual.Suite(t, func(t *testing.T, n network.Network) {
		c := runner.Config{Select: []string{check}}
		network.Set(&c, n)
		fleet, err := embedded.Start(&c, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer fleet.Close()
		on, honest := brokertest.On(t, n), c.Variants["auth"]
		c.Variants["auth"] = brokertest.Listen(on, func(c net.Conn) { brokertest.Relay(on, honest, c, forger{c}) })

		result, err := runner.Run(t.Context(), c)

		if got := inconclusive(result); err != nil || !slices.Contains(got, check) {
			t.Errorf("the inconclusive checks are %q, and the error is %v", got, err)
		}
	})
}
