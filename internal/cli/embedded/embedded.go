// Package embedded joins the suite with the reference broker and client, which do not know
// each other.
package embedded

import (
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// Start starts the reference broker with all its variants, and points the
// configuration at it. The caller closes the fleet.
func Start(c *runner.Config, defects []string, policies map[string]string) (*reference.Fleet, error) {
	const free = "mqtt://127.0.0.1:0"
	o := reference.Options{Listen: []string{free, free}, Defects: defects, Policies: policies, Second: c.Second}
	network.Set(&o, network.Of(c))
	fleet, err := reference.StartVariants(o)
	if err != nil {
		return nil, err
	}
	c.URL, c.Also, c.Variants, c.TLS.CA = fleet.URL(), fleet.Also(), fleet.Variants(), fleet.CA()
	c.Exclusive, c.ChecksPasswords, c.Origin.Embedded = true, true, true
	if len(defects) == 0 {
		scheduler.RuleOutLateDeaths(c)
	}
	c.Users = &probe.Users{
		Username: reference.Username, Password: reference.Password,
		DeniedPublish: []string{reference.DeniedTopic}, DeniedSubscribe: []string{reference.DeniedFilter},
		Other: &probe.Login{Username: reference.OtherUsername, Password: reference.Password},
	}
	c.AuthMethods = []probe.AuthMethod{
		{Name: reference.AuthMethod, Password: reference.AuthSecret},
		{Name: reference.ScramMethod, Username: reference.Username, Password: reference.Password},
	}
	return fleet, nil
}
