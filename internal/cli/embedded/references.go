package embedded

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/reduce"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// witnesses are the policies of the reference brokers on which a script has to pass. They differ where real
// brokers do, so that an assertion about implementation-defined behaviour fails on one of them.
var witnesses = []map[string]string{
	nil,
	{
		"overlap": "each", "window": "20", "retained-order": "newest-first", "retained-delivery": "before-suback",
		"packet-ids": "lowest", "acknowledges": "first", "qos2-onward": "pubrel", "diagnostics": "always",
		"disconnects": "never", "answer-forms": "long", "outgoing-aliases": "never", "share-dispatch": "sticky",
		"announce": "all", "unknown-level": "close",
	},
	{
		"window": "1", "qos0-offline": "keep", "diagnostics": "none", "malformed-connect": "close", "closes": "reset",
		"no-matching-subscribers": "success", "reason-codes": "general", "share-offline": "counted",
		"unsubscribe-buffered": "drop", "identifier-in-use": "refused", "resent-identifiers": "current",
	},
	{
		"wills": "periodic", "disconnect-detection": "later", "retained-delivery": "later", "acknowledges": "early",
		"clock": "seconds",
	},
}

// CheckScripts has a run try each script of a finding on healthy reference brokers. Without that, findings
// get no scripts.
func CheckScripts(c *runner.Config) { reduce.SetReferences(c, startWitnesses) }

func startWitnesses(n network.Network, second time.Duration) (urls []string, stop func(), err error) {
	var started []*reference.Broker
	stop = func() {
		for _, b := range started {
			_ = b.Close() // it has no store, so nothing can be lost
		}
	}
	for _, policies := range witnesses {
		o := reference.Options{Listen: []string{"mqtt://127.0.0.1:0"}, Policies: policies, Second: second}
		network.Set(&o, n)
		b, err := reference.Start(o)
		if err != nil {
			stop()
			return nil, nil, err
		}
		started, urls = append(started, b), append(urls, b.URL())
	}
	return urls, stop, nil
}
