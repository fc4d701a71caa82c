package brokertest

import (
	"io"
	"net"
	"strings"
)

// Relay joins a client to the broker at a URL, and returns when the broker has closed the
// connection. The end of the client's data is passed on as a half-close. So a client that waits
// for the close knows that the broker has read everything, as it does without a relay.
func Relay(url string, fromClient io.Reader, toClient io.Writer) {
	_, address, _ := strings.Cut(url, "://")
	address, _, _ = strings.Cut(address, "/")
	broker, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer broker.Close()
	go func() {
		_, _ = io.Copy(broker, fromClient)
		_ = broker.(*net.TCPConn).CloseWrite()
	}()
	_, _ = io.Copy(toClient, broker)
}
