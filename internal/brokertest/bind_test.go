package brokertest

import (
	"net"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference"
)

func TestBindWaitsOnlyForAnAddressInUse(t *testing.T) {
	held, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	tries := []reference.Options{{Listen: []string{"mqtt://" + held.Addr().String()}}, {Defects: []string{"no-such-defect"}}}

	_, err = Bind(func() (*reference.Broker, error) {
		o := tries[0]
		tries = tries[1:]
		return reference.Start(o)
	})

	if err == nil || len(tries) > 0 {
		t.Errorf("got %v, want the error of the second try", err)
	}
}
