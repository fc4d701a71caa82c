package brokertest

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
)

// On returns a test for which the functions of this package use n in place of the system's network.
func On(t testing.TB, n network.Network) testing.TB { return onNetwork{t, n} }

type onNetwork struct {
	testing.TB
	network network.Network
}

// NetworkOf returns the network that [On] has given to a test, or the system's.
func NetworkOf(t testing.TB) network.Network {
	if on, ok := t.(onNetwork); ok {
		return on.network
	}
	return network.System
}
