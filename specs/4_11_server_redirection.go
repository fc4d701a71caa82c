package specs

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// serverRedirection holds the checks of section 4.11, Server redirection.
func serverRedirection(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("4.11 Server redirection:", func() {
		It("the server may redirect a connecting client", v.ID("4.11", "redirect-on-connect"), v.Observation("v5/4.11-server-reference", "v5/3.2.2.2-connack-code-9c"), func() {
			moved := b.Either("redirects")
			c := moved.Open("client")
			c.Send(moved.ConnectPacket())
			a := c.Answer(wire.CONNACK)
			ack, ok := a.Packet.(wire.Connack)
			if !ok {
				probe.Inconclusive("no CONNACK in the set-up")
			}
			to := scenario.DescribeRedirect(ack.Code, ack.Properties)
			probe.ObserveChoice("v5/4.11-server-reference", to.Choice, "a client that connects is %s", to)
		})

		It("the server may redirect connected clients when it shuts down", v.ID("4.11", "redirect-on-shutdown"), Serial, v.Observation("v5/3.14.2.1-disconnect-code-9d", "v5/3.14.2.1-disconnect-code-8b"), func() {
			b.NeedRestart(false)
			c := b.Connect("client")
			scenario.Restarted(b.Restart(false))
			bye, _ := c.Answer(wire.DISCONNECT).Packet.(wire.Disconnect)
			to := scenario.DescribeRedirect(bye.Code, bye.Properties)
			probe.ObserveChoice("v5/3.14.2.1-disconnect-code-9d", to.Choice, "a client that is connected is %s", to)
			end := scenario.HowEnded(c)
			probe.ObserveChoice("v5/3.14.2.1-disconnect-code-8b", end.Choice, "when the server shuts down: %s", end)
		})
	})
}
