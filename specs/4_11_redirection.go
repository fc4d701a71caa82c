package specs

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// redirection observes how a server sends its clients to another one. Nothing
// binds it to do so; that a reference stands with the right codes only is a
// standing check.
func redirection(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("4.11 Server redirection", func() {
		It("may turn clients away that connect", v.ID("4.11", "redirect-on-connect"), v.Observation("v5/4.11-server-reference", "v5/3.2.2.2-connack-code-9c"), func() {
			moved := b.Either("redirects")
			c := moved.Open("client")
			c.Send(moved.ConnectPacket())
			a := c.Answer(wire.CONNACK)
			ack, ok := a.Packet.(wire.Connack)
			if !ok {
				probe.Inconclusive("no CONNACK in the set-up")
			}
			to := sentTo(ack.Code, ack.Properties)
			probe.ObserveChoice("v5/4.11-server-reference", to.choice, "a client that connects is %s", to)
		})
		It("may send clients away when the server goes down", v.ID("4.11", "redirect-on-shutdown"), Serial, v.Observation("v5/3.14.2.1-disconnect-code-9d", "v5/3.14.2.1-disconnect-code-8b"), func() {
			if b.Restart == nil {
				probe.SkipFor("needs a way to restart the broker: --start")
			}
			c := b.Connect("client")
			if err := b.Restart(false); err != nil {
				probe.SkipFor("the broker was not restarted: %v", err)
			}
			bye, _ := c.Answer(wire.DISCONNECT).Packet.(wire.Disconnect)
			to := sentTo(bye.Code, bye.Properties)
			probe.ObserveChoice("v5/3.14.2.1-disconnect-code-9d", to.choice, "a client that is connected is %s", to)
			end := howEnded(c)
			probe.ObserveChoice("v5/3.14.2.1-disconnect-code-8b", end.choice, "when the server goes down: %s", end)
		})
	})
}

// sentTo says in words where a code and its properties send a client.
func sentTo(code byte, ps wire.Properties) observed {
	how := map[byte]string{0x9c: "sent to another server for now", 0x9d: "sent to another server for good"}[code]
	if how == "" {
		return observed{"not-redirected", "not sent to another server"}
	}
	if _, named := ps.First(wire.ServerReference); named {
		return observed{codeLevel(code) + "-with-reference", how + ", which is named"}
	}
	return observed{codeLevel(code) + "-without-reference", how + ", which is not named"}
}
