package brokertest

import (
	"net"
	"sync"
	"testing"
	"time"
)

// Distant returns the URL of a forwarder to the broker at an mqtt:// URL, which stands
// for a link with that round trip. It delays bytes and closes, and limits no bandwidth.
// The TCP handshake ends at the forwarder and takes no round trip.
func Distant(t testing.TB, url string, roundTrip time.Duration) string {
	t.Helper()
	return Listen(t, func(client net.Conn) {
		broker, err := dial(NetworkOf(t), url)
		if err != nil {
			return
		}
		defer broker.Close()
		var both sync.WaitGroup
		both.Go(func() { delay(broker, client, roundTrip/2) })
		both.Go(func() { delay(client, broker, roundTrip/2) })
		both.Wait()
	})
}

// delay copies one direction of a connection, and then its end.
func delay(to, from net.Conn, by time.Duration) {
	type segment struct {
		data []byte
		due  time.Time
		last bool
	}
	inFlight := make(chan segment, 256)
	go func() {
		defer close(inFlight)
		for buf := make([]byte, 16<<10); ; {
			n, err := from.Read(buf)
			inFlight <- segment{append([]byte(nil), buf[:n]...), time.Now().Add(by), err != nil}
			if err != nil {
				return
			}
		}
	}()
	for s := range inFlight {
		time.Sleep(time.Until(s.due))
		_, _ = to.Write(s.data) // the other direction reads that the connection is broken
		if s.last {
			closeWrite(to)
		}
	}
}
