package child

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	_ "github.com/mqttcheck/mqttcheck/specs/client" // it sets testserver.RegisterChecks
)

// ClientGrace is how long an interrupted check of a client may take to end its program.
const ClientGrace = 10 * time.Second

func registerAllClientChecks() {
	for _, v := range protocol.All {
		testserver.RegisterChecks(nil, testserver.Target{}, v.Key)
	}
}

// runClientBatch is runBatch for the checks of a client.
func (c *executor) runClientBatch(b Batch) error {
	register := func() { testserver.RegisterChecks(&c.server, *b.Client, b.Version) }
	err := runSpecs(b, register, c.enough.Load, c.host.began, func(name string, a record.Attempt) {
		_ = c.write(Line{End: name, Attempt: &a, Profile: &c.server.Measured})
	})
	if err != nil {
		return c.write(Line{Fault: err.Error(), Done: true})
	}
	return c.write(Line{Done: true})
}
