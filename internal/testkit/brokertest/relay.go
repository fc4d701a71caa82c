package brokertest

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
)

// Relay joins a client to the broker at a URL, and returns when the broker has closed the
// connection. The end of the client's data is passed on as a half-close. So a client that waits
// for the close knows that the broker has read everything, as it does without a relay.
func Relay(t testing.TB, url string, fromClient io.Reader, toClient io.Writer) {
	broker, err := dial(NetworkOf(t), url)
	if err != nil {
		return
	}
	defer broker.Close()
	go func() {
		_, _ = io.Copy(broker, fromClient)
		closeWrite(broker)
	}()
	_, _ = io.Copy(toClient, broker)
}

func dial(n network.Network, url string) (net.Conn, error) {
	_, address, _ := strings.Cut(url, "://")
	address, _, _ = strings.Cut(address, "/")
	return n.Dial(context.Background(), address)
}

func closeWrite(c net.Conn) { _ = c.(interface{ CloseWrite() error }).CloseWrite() }
